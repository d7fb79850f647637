package report

import (
	"cmp"
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/runner"
)

// A standing is what a node has to do with the problems of the report.
type standing struct {
	Own, Suffered []*article // the problems that lie there, and failures elsewhere that affect it
	Silent        bool       // there are no observations from it
	Waived        bool       // a problem there does not count
}

// assign gives each node its standing.
func (v *view) assign() {
	for _, f := range v.Findings {
		if f.Waived != nil {
			for _, node := range v.about(f) {
				v.Standing(node).Waived = true
			}
		}
	}
	for _, a := range v.articles() {
		v.blame(a)
	}
}

// blame tells the nodes where an entry lies, and those that suffer from it.
func (v *view) blame(a *article) {
	findings := slices.DeleteFunc(a.entry.findings(), func(f Result) bool { return f.CausedBy != nil })
	told := map[string]bool{}
	for _, f := range findings {
		nodes := v.about(f)
		if nodes == nil && f.Status == checks.Unknown && v.nodes[f.Vantage] {
			nodes = []string{f.Vantage}
		}
		for _, node := range nodes {
			if s := v.Standing(node); !told[node] {
				told[node], s.Own = true, append(s.Own, a)
			}
		}
	}
	if len(told) == 0 {
		v.Shared = append(v.Shared, a)
	}
	if a.Status != checks.Fail {
		return
	}
	for _, f := range slices.Concat(findings, a.entry.consequences) {
		for _, node := range v.affected(f) {
			if s := v.Standing(node); !told[node] {
				told[node], s.Suffered = true, append(s.Suffered, a)
			}
		}
	}
}

// Standing is that of a node.
func (v *view) Standing(node string) *standing {
	if v.standings[node] == nil {
		v.standings[node] = &standing{Silent: !v.Looked[node] || v.Verdict == runner.NothingChecked}
	}
	return v.standings[node]
}

func (s *standing) count(status checks.Status) int {
	return len(slices.DeleteFunc(slices.Clone(s.Own), func(a *article) bool { return a.Status != status }))
}

// A state is how a node is drawn.
type state struct{ Class, Mark, Meaning string }

var (
	faulty    = state{"fail", "✗", "has a fault"}
	suffering = state{"affected", "◌", "affected by a fault elsewhere"}
	unsure    = state{"unknown", "?", "not fully checked"}
	warned    = state{"warn", "!", "has a warning"}
	leftOut   = state{"skip", "–", "not observed, or waived"}
	sound     = state{"pass", "✓", "no fault found on the node"}

	states = []state{faulty, suffering, unsure, warned, leftOut, sound} // the worst first
)

// State is the worst that is true of the node.
func (s *standing) State() state {
	switch {
	case s.count(checks.Fail) > 0:
		return faulty
	case len(s.Suffered) > 0:
		return suffering
	case s.count(checks.Unknown) > 0:
		return unsure
	case len(s.Own) > 0:
		return warned
	case s.Silent, s.Waived:
		return leftOut
	}
	return sound
}

// Words say all that is true of it.
func (s *standing) Words() string {
	words := []string{many(s.count(checks.Fail), "fault"), fmt.Sprintf("%d unknown", s.count(checks.Unknown)), many(s.count(checks.Warn), "warning")}
	if n := len(s.Suffered); n > 0 {
		words = append(words, "affected by "+many(n, "fault")+" elsewhere")
	}
	if s.Waived {
		words = append(words, "waived problems")
	}
	if s.Silent {
		words = append(words, "not observed")
	}
	return cmp.Or(nonzero(words...), "no problems")
}
