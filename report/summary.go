package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/runner"
)

// headline is the verdict in a word or two: "NOT READY".
func headline(r Report) string {
	if to := r.Run.Upgrade; to != "" {
		switch r.Verdict {
		case runner.Ready:
			return "FIT TO UPGRADE to " + to
		case runner.NotReady:
			return "NOT FIT TO UPGRADE to " + to
		}
	}
	return strings.ToUpper(strings.ReplaceAll(string(r.Verdict), "-", " "))
}

// facts are what the header says of a run.
func facts(r Report) []string {
	var out []string
	members := r.members()
	looked := len(members)
	switch nodes := many(len(r.Platform.Nodes), "node"); {
	case looked > 1:
		out = append(out, fmt.Sprintf("%s, seen from %d", nodes, looked))
	case len(r.Platform.Nodes) > 0:
		out = append(out, nodes)
	}
	if looked > 0 {
		out = append(out, phase(members))
	}
	if r.Run.Release != "" {
		out = append(out, "Carbonio "+r.Run.Release+sign(r.Run.Release, members))
	}
	return out
}

// members are the vantages that are nodes of the platform, if any is: the machine that the
// playbooks are run from is none.
func (r Report) members() []checks.Vantage {
	return checks.FilterPlatformVantages(r.Run.Vantages, func(node string) bool {
		return slices.ContainsFunc(r.Platform.Nodes, func(n Node) bool { return n.Name == node })
	})
}

// sign is what the release was read from; where nodes differ, on how many it is.
func sign(release string, members []checks.Vantage) string {
	with, from := 0, map[string]bool{}
	for _, v := range members {
		if v.Release.String() == release {
			with++
			from[v.ReleaseFrom] = true
		}
	}
	switch all := len(members); {
	case with < all:
		return fmt.Sprintf(" on %d of %d", with, all)
	case len(from) == 1 && !from[""]:
		for f := range from {
			return " (" + f + ")"
		}
	}
	return ""
}

// phase is the moment in the life of the nodes that looked.
func phase(vantages []checks.Vantage) string {
	installed := 0
	for _, v := range vantages {
		if v.Phase == checks.Health {
			installed++
		}
	}
	switch all := len(vantages); installed {
	case 0:
		return "before installation"
	case all:
		return "installed"
	default:
		return fmt.Sprintf("installed on %d of %d", installed, all)
	}
}

// extent is what the verdict is about, where that is not everything.
func extent(r Report) string {
	looked, nodes := len(r.members()), len(r.Platform.Nodes)
	switch asked, skipped := r.Run.Asked, r.Run.Skipped; {
	case r.Verdict == runner.Ready && looked > 1 && looked < nodes:
		return fmt.Sprintf(" (%d of %s)", looked, many(nodes, "node"))
	case r.Verdict == runner.NothingChecked:
	case len(asked) > 0 && len(skipped) > 0:
		return " (only " + list(asked, mostNames) + ", without " + list(skipped, mostNames) + ")"
	case len(asked) > 0:
		return " (only " + list(asked, mostNames) + ")"
	case len(skipped) > 0:
		return " (without " + list(skipped, mostNames) + ")"
	}
	return ""
}

// took is how long the run lasted.
func took(run Run) string {
	s := fmt.Sprintf("%.1f s", max(run.Duration, 0).Seconds())
	if run.Interrupted {
		s += ", interrupted"
	}
	return s
}

// notConfigured names what was skipped because only the user can make it possible.
func notConfigured(r Report) string {
	var out []string
	for _, reason := range slices.Sorted(maps.Keys(r.Coverage.Skipped)) {
		if what, ok := strings.CutPrefix(reason, "not configured: "); ok {
			name, _, _ := strings.Cut(what, " ")
			out = append(out, name)
		}
	}
	return strings.Join(out, ", ")
}

// counts are those of the summary.
func counts(r Report) string {
	if r.Verdict == runner.NothingChecked {
		return why(r.Coverage.Skipped)
	}
	var out []string
	add := func(n int, what string) {
		if n > 0 {
			out = append(out, what)
		}
	}
	s := r.Summary
	causes := many(s.Causes, "cause")
	switch {
	case s.Blocked > 0:
		causes += fmt.Sprintf(" (%d failed, %d blocked)", s.Fail, s.Blocked)
	case s.Fail != s.Causes:
		causes += fmt.Sprintf(" (%d failed)", s.Fail)
	}
	warnings := many(s.Warn, "warning")
	if r.options.FailOnWarn {
		warnings += " (--fail-on warn)"
	}
	add(s.Fail, causes)
	add(s.Unknown, fmt.Sprintf("%d unknown", s.Unknown))
	add(s.Warn, warnings)
	add(s.Waived, fmt.Sprintf("%d waived", s.Waived))
	return strings.Join(append(out, fmt.Sprintf("%d passed", s.Pass)), ", ")
}

// why names the reasons for which nothing was checked, the most frequent first.
func why(skipped map[string]int) string {
	reasons := byCount(skipped)
	if len(reasons) == 0 {
		return "nothing was requested"
	}
	return strings.Join(reasons[:min(len(reasons), 2)], "; ")
}

// byCount are the reasons, the most frequent first.
func byCount(skipped map[string]int) []string {
	return slices.SortedStableFunc(maps.Keys(skipped), func(a, b string) int {
		return cmp.Or(cmp.Compare(skipped[b], skipped[a]), cmp.Compare(a, b))
	})
}

// A sum is what became of a check, or of those of a subject, everywhere.
type sum struct {
	Summary
	Name   string
	Checks []*sum
	passed []string // what the check said where it passed
}

// sumUp counts findings by subject and check, in the order of their first ones.
func sumUp(findings []Result) []*sum {
	var subjects []*sum
	known := map[string]*sum{}
	find := func(name string, among *[]*sum) *sum {
		if known[name] == nil {
			known[name] = &sum{Name: name}
			*among = append(*among, known[name])
		}
		return known[name]
	}
	for _, f := range findings {
		subject := find(f.Subject(), &subjects)
		check := find(f.Check, &subject.Checks)
		subject.add(f)
		check.add(f)
		if f.Status == checks.Pass && f.Waived == nil {
			check.passed = append(check.passed, f.Message)
		}
	}
	return subjects
}

// worst is the status that a reader must know of first.
func (s Summary) worst() checks.Status {
	switch {
	case s.Fail > 0:
		return checks.Fail
	case s.Unknown > 0:
		return checks.Unknown
	case s.Warn > 0:
		return checks.Warn
	case s.Pass > 0:
		return checks.Pass
	}
	return checks.Skip
}
