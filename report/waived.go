package report

import (
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

// A group is all that does not count for one reason.
type group struct {
	why      Waived
	size     int // with the consequences, which have no remarks
	statuses []checks.Status
	remarks  []*remark // one for each of the statuses, the worst first
}

// waived makes the groups, in the order of their first findings: condensed, unless each node is to
// have its say.
func waived(findings []Result, each bool) []*group {
	var groups []*group
	by := map[Waived]*group{}
	for _, f := range findings {
		if f.Waived == nil {
			continue
		}
		if by[*f.Waived] == nil {
			by[*f.Waived] = &group{why: *f.Waived}
			groups = append(groups, by[*f.Waived])
		}
		by[*f.Waived].size++
	}
	for _, g := range groups {
		for _, status := range []checks.Status{checks.Fail, checks.Unknown, checks.Warn} {
			for _, e := range fold(findings, status, func(f Result) bool { return f.Waived != nil && *f.Waived == g.why }) {
				if !each {
					e.remarks = condensed(e.remarks)
				}
				for _, r := range e.remarks {
					g.statuses, g.remarks = append(g.statuses, status), append(g.remarks, r)
				}
			}
		}
	}
	return groups
}

// waived draws what does not count, and why.
func (p *page) waived(findings []Result) {
	groups := waived(findings, p.detail == everything)
	if len(groups) == 0 {
		return
	}
	p.Blank()
	p.Flow(0, 0, terminal.Span{Text: "WAIVED", Style: terminal.Bold})
	for _, g := range groups {
		p.Flow(2, 4, terminal.Span{Text: g.why.String()}, terminal.Span{Text: fmt.Sprintf("  ×%d", g.size), Style: terminal.Dim})
		for i, r := range g.remarks {
			if i == p.detail.remarks {
				p.omitted = true
				p.Flow(4, 6, terminal.Span{Text: fmt.Sprintf("and %d more", len(g.remarks)-i), Style: terminal.Dim})
				break
			}
			p.Flow(4, 8, mark(g.statuses[i]), terminal.Span{Text: " " + r.check + "  " + p.say(r), Style: terminal.Dim})
		}
	}
}

// waived lists what does not count, and why.
func (m *markdown) waived(findings []Result) {
	for i, g := range waived(findings, false) {
		if i == 0 {
			m.out.WriteString("\n## Waived\n")
		}
		fmt.Fprintf(&m.out, "\n%s\n\n", escape(g.why.String()))
		for k, r := range g.remarks {
			fmt.Fprintf(&m.out, "- %s: %s %s\n", g.statuses[k], r.check, escape(m.located(r, mostNames)))
		}
	}
}
