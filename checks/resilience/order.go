package resilience

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// order puts the nodes into rounds: those of one can be down together.
func (r report) order(nodes []platform.Node) checks.Finding {
	switch down := r.down(); {
	case len(r.unseen()) > 0:
		return order.Skip(r.basis(), everything, "not every cluster could be checked")
	case len(down) > 0:
		return order.Skip(r.basis(), everything, "first bring back %s", strings.Join(down, ", "))
	}
	var rounds [][]platform.Node
next:
	for _, n := range nodes {
		for i, round := range rounds {
			if with := append(slices.Clip(round), n); r.bears(nodes, with) {
				rounds[i] = with
				continue next
			}
		}
		rounds = append(rounds, []platform.Node{n})
	}
	var lines []string
	for i, round := range rounds {
		stops := cluster.DescribeRestartImpact(nodes, round, func(node string) string { return r.lose(node).String() })
		lines = append(lines, fmt.Sprintf("%d. %s: %s", i+1, strings.Join(names(round), ", "), stops))
	}
	return order.Pass(r.basis(), everything, "%d rounds; before each, carbonio-check must find the platform healthy", len(rounds)).
		Got("%s", strings.Join(lines, "\n"))
}

// bears says whether nodes can be down together: nothing stops that does not stop with one of
// them alone, and of each component that several nodes have, one is left.
func (r report) bears(all, round []platform.Node) bool {
	more := r.lose(names(round)...)
	for _, n := range round {
		more = more.without(r.lose(n.Name))
	}
	for _, info := range platform.Components {
		holds := func(n platform.Node) bool { return n.Has(info.Component) }
		if len(xslices.Filter(round, holds)) > 1 && cluster.LeavesNoNodeWith(all, round, info.Component) {
			return false
		}
	}
	return more.none()
}

func names(nodes []platform.Node) []string {
	out := make([]string, len(nodes))
	for i, n := range nodes {
		out[i] = n.Name
	}
	return out
}
