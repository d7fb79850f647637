package report

import (
	"fmt"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

// network draws the way from each node to each other one: a row for each node, with its
// cells where there is trouble.
func (p *page) network(r Report) {
	s, nodes := newSurvey(r), r.Platform.Nodes
	fails := func(from Node) bool { return s.fails(from, nodes) }
	if len(r.Run.Vantages) < 2 || !slices.ContainsFunc(nodes, fails) {
		return
	}
	digits, longest := len(strconv.Itoa(len(nodes))), 0
	for _, n := range nodes {
		longest = max(longest, p.Measure(p.Short(n.Name)))
	}
	if 2+digits+1+longest+1+len(nodes)*(digits+1) > p.Width() {
		return // -o html draws larger ones
	}
	p.Blank()
	p.Flow(0, 0, terminal.Span{Text: "NETWORK", Style: terminal.Bold}, terminal.Span{Text: "  from each node to each other one, where something fails"})
	heading := []terminal.Span{{Text: fmt.Sprintf("%*s", digits+1+longest+1, "")}}
	for i := range nodes {
		heading = append(heading, terminal.Span{Text: fmt.Sprintf("%*d", digits+1, i+1), Style: terminal.Dim})
	}
	p.Line(2, heading...)
	for i, from := range nodes {
		name := p.Short(from.Name)
		row := []terminal.Span{{Text: fmt.Sprintf("%*d", digits, i+1), Style: terminal.Dim}, {Text: " " + name}}
		if fails(from) {
			row = append(row, terminal.Span{Text: fmt.Sprintf("%*s", longest-p.Measure(name)+1, "")})
			for _, to := range nodes {
				row = append(row, terminal.Span{Text: fmt.Sprintf("%*s", digits, "")}, s.way(from.Name, to.Name).mark())
			}
		}
		p.Line(2, row...)
	}
}

// fails says whether something fails on the way from a node to any other.
func (s *survey) fails(from Node, nodes []Node) bool {
	return slices.ContainsFunc(nodes, func(to Node) bool {
		p := s.way(from.Name, to.Name)
		return p != nil && p.status == checks.Fail
	})
}

func (p *path) mark() terminal.Span {
	if p == nil {
		return mark(checks.Skip)
	}
	return mark(p.status)
}
