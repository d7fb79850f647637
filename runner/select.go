package runner

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A Selection is the set of checks that a run is about. The zero value is all.
type Selection struct {
	words   []string // as they were asked for
	with    []string // the checks that they bring along
	skipped []string // subjects and checks that are left out all the same
	again   []string // on a retry, the only checks whose looks are made
}

// All is the word for every subject.
const All = "all"

// Select reads words such as "all", "dns" or "dns.forward". What is concluded brings
// along what it is concluded from: the checks before it that hand up clusters, or are
// concluded themselves. The error for an unknown word names the nearest known one.
func Select(suite checks.Suite, words []string) (Selection, error) {
	words, err := today(suite, words)
	if err != nil || len(words) == 0 || slices.Contains(words, All) {
		return Selection{}, err
	}
	sel := Selection{words: words}
	sel.with = along(suite, sel)
	return sel, nil
}

// today are words by the names of this release, each of which must be known.
func today(suite checks.Suite, words []string) ([]string, error) {
	known := []string{All}
	for _, m := range suite.Modules() {
		known = append(known, m.Name)
		for _, c := range m.Checks {
			known = append(known, c.ID)
		}
	}
	var out []string
	for _, w := range words {
		if w, _ = checks.CurrentName(w, ""); !slices.Contains(known, w) {
			return nil, unknownWord(w, known)
		}
		out = append(out, w)
	}
	return out, nil
}

// Without leaves out what the other selection asks for by name.
func (s Selection) Without(o Selection) Selection {
	s.skipped = union(s.skipped, o.words)
	return s
}

// Skipped are the words for what is left out.
func (s Selection) Skipped() []string { return s.skipped }

// along are the checks that the selected ones are concluded from: those that they name,
// or, without looks of their own, all before them that hand up clusters or are concluded
// themselves.
func along(suite checks.Suite, sel Selection) []string {
	var out, before []string
	for _, m := range suite.Modules() {
		for _, c := range m.Checks {
			if !sel.Has(c.ID) {
				continue
			}
			out = append(out, c.From...)
			if concluded(c) && len(c.From) == 0 {
				out = append(out, before...)
			}
		}
		for _, c := range m.Checks {
			if c.Clusters || concluded(c) {
				before = append(before, c.ID)
			}
		}
	}
	return out
}

func concluded(c *checks.Check) bool { return len(c.Probes) == 0 }

func unknownWord(w string, known []string) error {
	what := "subject"
	if strings.Contains(w, ".") {
		what = "check"
	}
	if n := platform.Nearest(w, known); n != "" {
		return fmt.Errorf("unknown %s %q: did you mean %s?", what, w, n)
	}
	return fmt.Errorf("unknown %s %q: see carbonio-check list", what, w)
}

// All says whether everything is selected, but for what is skipped.
func (s Selection) All() bool { return len(s.words) == 0 }

// Asked are the words that the user gave; none means everything.
func (s Selection) Asked() []string { return s.words }

// Only says whether nothing but these subjects is selected.
func (s Selection) Only(subjects ...string) bool {
	return !s.All() && !slices.ContainsFunc(slices.Concat(s.words, s.with), func(id string) bool {
		subject, _, _ := strings.Cut(id, ".")
		return !slices.Contains(subjects, subject)
	})
}

// anywhere are the subjects that can be looked at on a machine that is no node of the
// platform, such as the one that the playbooks are run from.
var anywhere = []string{"inventory", "control"}

// Anywhere says whether all that is selected can be looked at on a machine that is no node of
// the platform.
func (s Selection) Anywhere() bool { return s.Only(anywhere...) }

// Has says whether the check is selected.
func (s Selection) Has(checkID string) bool {
	return s.AskedFor(checkID) || slices.Contains(s.with, checkID) && !among(s.skipped, checkID)
}

// AskedFor says whether the check is selected for its own sake.
func (s Selection) AskedFor(checkID string) bool {
	return (s.All() || among(s.words, checkID)) && !among(s.skipped, checkID)
}

// among says whether one of the words is the check, or its subject.
func among(words []string, checkID string) bool {
	subject, _, _ := strings.Cut(checkID, ".")
	return slices.Contains(words, checkID) || slices.Contains(words, subject)
}

// Named says whether the check, or its subject, was asked for by its name.
func (s Selection) Named(checkID string) bool { return !s.All() && s.Has(checkID) }

// join selects what either of the two does.
func (s Selection) join(o Selection) Selection {
	skipped := slices.DeleteFunc(union(s.skipped, o.skipped), func(word string) bool { return s.Has(word) || o.Has(word) })
	if s.All() || o.All() {
		return Selection{skipped: skipped}
	}
	return Selection{words: union(s.words, o.words), with: union(s.with, o.with), skipped: skipped}
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
