package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"carbonio-check/checks"
)

// A wording puts what was found into words, for every format that people read.
type wording struct {
	run      Run
	nickname map[string]string // of the nodes
	members  []string          // the nodes of the platform that looked, sorted
	listed   []string          // all of its nodes
}

func newWording(r Report) wording {
	w := wording{run: r.Run, nickname: nicknames(r)}
	for _, v := range r.members() {
		w.members = append(w.members, v.Node)
	}
	slices.Sort(w.members)
	for _, n := range r.Platform.Nodes {
		w.listed = append(w.listed, n.Name)
	}
	return w
}

// saying is the message, with the targets where it does not name them itself: so many
// of them.
func (w wording) saying(r *remark, most int) string {
	target, message := r.targets[0], r.message
	switch {
	case len(r.targets) > 1 && strings.Contains(message, checks.Placeholder):
		return message + ": " + names(r.targets, most)
	case len(r.targets) > 1:
		return names(r.targets, most) + ": " + message
	case mentions(message, target), len(w.run.Vantages) == 1 && target == w.run.Vantages[0].Node:
		return message
	}
	return target + ": " + message
}

// mentions says whether a text has a name, and not just as a part of a word: mbox1 is not in mbox12.
func mentions(text, name string) bool {
	words := func(s string) string {
		return " " + strings.Join(strings.FieldsFunc(s, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }), " ") + " "
	}
	return strings.Contains(text, name) && (words(name) == "  " || strings.Contains(words(text), words(name)))
}

// located is the saying with its nodes: in a fleet the node is the first thing to know.
func (w wording) located(r *remark, most int) string { return w.saying(r, most) + w.where(r, most) }

// where names the nodes that make a remark, unless it names them itself: " (on all 15 nodes)".
func (w wording) where(r *remark, most int) string {
	var parts []string
	switch nodes := w.from(r.vantages, most); {
	case nodes == "", len(r.vantages) == 1 && mentions(w.saying(r, most), r.vantages[0]):
	case r.local():
		parts = append(parts, "on "+nodes)
	default:
		parts = append(parts, "from "+nodes)
	}
	if r.similar != nil {
		parts = append(parts, "similar on "+w.from(r.similar, most))
	}
	if parts == nil {
		return ""
	}
	return " (" + strings.Join(parts, "; ") + ")"
}

// from names some of several nodes that looked: so many of them.
func (w wording) from(vantages []string, most int) string {
	switch {
	case len(w.run.Vantages) < 2 || len(vantages) == 0 || vantages[0] == "":
		return ""
	case len(vantages) > 2 && (w.all(vantages) || len(vantages) == len(w.run.Vantages)):
		return fmt.Sprintf("all %d nodes", len(vantages))
	}
	short := make([]string, len(vantages))
	for i, v := range vantages {
		short[i] = w.Short(v)
	}
	return list(short, most)
}

// all says whether these are the nodes of the platform that looked.
func (w wording) all(nodes []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(nodes)), w.members)
}

// Short is what a node is called where there is little room.
func (w wording) Short(node string) string { return cmp.Or(w.nickname[node], node) }

// nicknames are the first labels of the nodes' names, where they differ.
func nicknames(r Report) map[string]string {
	short := map[string]string{}
	taken := map[string]bool{}
	add := func(node string) bool {
		label, _, _ := strings.Cut(node, ".")
		if short[node] != "" {
			return true
		}
		if taken[label] {
			return false
		}
		taken[label] = true
		short[node] = label
		return true
	}
	for _, v := range r.Run.Vantages {
		if !add(v.Node) {
			return nil
		}
	}
	for _, n := range r.Platform.Nodes {
		if !add(n.Name) {
			return nil
		}
	}
	return short
}

// names lists the first few; a single one more is named as well. What many have
// in common, their domain, is written once.
func names(all []string, most int) string {
	domain := sharedDomain(all)
	if len(all) <= detailed || domain == "" {
		return list(all, most)
	}
	short := make([]string, len(all))
	for i, name := range all {
		short[i] = strings.TrimSuffix(name, domain)
	}
	return list(short, most) + " (" + domain + ")"
}

// sharedDomain is that of all names, with its first dot; empty where they differ.
func sharedDomain(all []string) string {
	_, domain, _ := strings.Cut(all[0], ".")
	if slices.ContainsFunc(all, func(n string) bool { return !strings.HasSuffix(n, "."+domain) }) {
		return ""
	}
	return "." + domain
}

func list(all []string, most int) string {
	last := len(all) - 1
	switch {
	case last == 0:
		return all[0]
	case last > most:
		return fmt.Sprintf("%s and %d more", strings.Join(all[:most], ", "), len(all)-most)
	}
	return strings.Join(all[:last], ", ") + " and " + all[last]
}

// alsoBlocks names the consequences of an entry, the most frequent first.
func alsoBlocks(total int, tallies []tally) string {
	tallies = slices.SortedStableFunc(slices.Values(tallies), func(a, b tally) int { return cmp.Compare(b.count, a.count) })
	if len(tallies) == 1 {
		return fmt.Sprintf("also blocks %s: %s", many(total, "check"), tallies[0].check)
	}
	parts := make([]string, len(tallies))
	for i, t := range tallies {
		parts[i] = t.check
		if t.count > 1 {
			parts[i] = fmt.Sprintf("%d %s", t.count, t.check)
		}
	}
	return fmt.Sprintf("also blocks %s: %s", many(total, "check"), strings.Join(parts, ", "))
}

// many is "1 node", "2 nodes".
func many(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
