package report

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// A gathering is what becomes one case of JUnit.
type gathering struct {
	wording
	name         Ref
	findings     []Result
	consequences []Result // of those
}

var lineNumber = regexp.MustCompile(`:\d+( |$)`)

// caseName leaves out the number of a line, which changes with each line that is added above.
func caseName(f Result) Ref {
	if f.lines {
		return Ref{f.Check, lineNumber.ReplaceAllString(f.Target, "$1")}
	}
	return Ref{f.Check, f.Target}
}

// gather sorts the findings into cases, in the order of their first ones.
func gather(r Report) []*gathering {
	var all []*gathering
	by, words := map[Ref]*gathering{}, newWording(r)
	applies := map[string]bool{}
	for _, f := range r.Findings {
		applies[f.Check] = applies[f.Check] || weight(f) != inapplicable
	}
	for _, f := range r.Findings {
		if f.Target == "" && weight(f) == inapplicable && applies[f.Check] {
			continue // that a check of the MTAs is not for the other nodes is no skipped test
		}
		name := caseName(f)
		if by[name] == nil {
			by[name] = &gathering{wording: words, name: name}
			all = append(all, by[name])
		}
		by[name].findings = append(by[name].findings, f)
		by[Ref{f.Check, f.Target}] = by[name]
	}
	for _, f := range r.Findings {
		if cause := f.cause(); cause != nil && by[*cause] != nil {
			by[*cause].consequences = append(by[*cause].consequences, f)
		}
	}
	return all
}

// cause is what the finding is a consequence of, or nil.
func (r Result) cause() *Ref { return cmp.Or(r.BlockedBy, r.CausedBy) }

// What a finding is to its case, which goes by the last of these that it has.
const (
	inapplicable = iota
	passing
	consequent
	excused
	warning
	undetermined
	failing
)

func weight(f Result) int {
	switch {
	case f.cause() != nil:
		return consequent
	case f.Waived != nil:
		return excused
	case f.Status == checks.Skip:
		return inapplicable
	case f.Status == checks.Pass:
		return passing
	case f.Status == checks.Warn:
		return warning
	case f.Status == checks.Fail:
		return failing
	}
	return undetermined
}

func (g *gathering) testcase(opts Options) junitCase {
	slices.SortStableFunc(g.findings, func(a, b Result) int { return weight(b) - weight(a) })
	f := g.findings[0]
	longest := slices.MaxFunc(g.findings, func(a, b Result) int { return cmp.Compare(a.Took, b.Took) })
	c := junitCase{Class: "carbonio." + f.Subject(), Name: f.Check, Time: seconds(longest.Took)}
	if g.name.Target != "" {
		c.Name += "[" + g.name.Target + "]"
	}
	outcome := func(message, text string) *junitOutcome {
		return &junitOutcome{f.Check, message, junitText{lined(text)}}
	}
	switch w := weight(f); {
	case w == inapplicable:
		c.Skipped = outcome(f.Message, f.Message)
	case w == consequent:
		c.Skipped = outcome(f.unsummed().Message, "a consequence of "+f.cause().String()+"\n"+witnesses(g.troubles()))
	case w == excused:
		c.Skipped = outcome(f.Waived.String(), f.Waived.String()+"\n"+string(f.Status)+": "+g.details())
	case w == failing, w == warning && opts.FailOnWarn:
		c.Failure = outcome(f.Message, g.details())
	case w == warning:
		c.Out = &junitText{lined("warning: " + g.details())}
	case w == undetermined:
		c.Error = outcome(f.Message, g.details())
	}
	return c
}

// troubles are the findings that the text of the case is about: all that count, or else those
// that are like the first.
func (g *gathering) troubles() []Result {
	least := min(weight(g.findings[0]), warning)
	return slices.DeleteFunc(slices.Clone(g.findings), func(f Result) bool { return weight(f) < least })
}

// witnesses is a line that names the nodes which found something; none for the platform's word.
func witnesses(findings []Result) string {
	var nodes []string
	for _, f := range findings {
		if f.Vantage != "" {
			nodes = append(nodes, f.Vantage)
		}
	}
	if len(nodes) == 0 {
		return ""
	}
	return "seen from: " + list(slices.Compact(nodes), mostNames) + "\n"
}

// details are what a reader of a failed case wants to know. GitLab shows nothing else, and
// so they begin with the message.
func (g *gathering) details() string {
	var b strings.Builder
	remarks := overVantages(g.troubles())
	for _, r := range remarks[:min(len(remarks), mostNames)] {
		f := r.findings[0]
		if f.Target != g.name.Target {
			fmt.Fprintf(&b, "%s: ", f.Target)
		}
		fmt.Fprintf(&b, "%s\n%s", f.Message, witnesses(r.findings))
		for _, name := range slices.Sorted(maps.Keys(f.Evidence)) {
			fmt.Fprintf(&b, "%s: %s\n", name, f.Evidence[name])
		}
		if fix := g.fix(r.findings); fix != "" {
			fmt.Fprintf(&b, "fix: %s\n", fix)
		}
	}
	if more := len(remarks) - mostNames; more > 0 {
		fmt.Fprintf(&b, "and %d more\n", more)
	}
	g.writeConsequences(&b)
	for _, s := range g.findings[0].Sources {
		fmt.Fprintf(&b, "source: %s (%s)\n", s.Title, s.Address)
	}
	return b.String()
}

func (g *gathering) writeConsequences(b *strings.Builder) {
	e, stopped := &entry{}, map[string]bool{}
	for _, c := range g.consequences {
		if text := c.Check + ": " + c.Message; !c.Stopped {
			e.block(c.Check)
		} else if !stopped[text] {
			stopped[text] = true
			fmt.Fprintf(b, "stopped: %s\n", text)
		}
	}
	if len(e.blocked) > 0 {
		fmt.Fprintln(b, alsoBlocks(e.blocks(), e.blocked))
	}
}
