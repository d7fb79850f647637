package cluster

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// DescribeRestartImpact says what stops while the nodes of one turn restart: mailboxes, what no other node
// has, and what design says of each.
func DescribeRestartImpact(nodes, turn []platform.Node, design func(node string) string) string {
	var out []string
	for _, n := range turn {
		if n.Has(platform.Mailstore) {
			out = append(out, "access to the mailboxes on "+n.Name)
		}
		if stops := design(n.Name); stops != "" && !slices.Contains(out, stops) {
			out = append(out, stops)
		}
	}
	for _, info := range platform.Components {
		if LeavesNoNodeWith(nodes, turn, info.Component) {
			out = append(out, info.Name)
		}
	}
	return cmp.Or(strings.Join(out, ", "), "nothing stops")
}

// LeavesNoNodeWith says whether no node is left with the component while those of a turn restart.
func LeavesNoNodeWith(nodes, turn []platform.Node, c platform.Component) bool {
	has := func(n platform.Node) bool { return n.Has(c) }
	here := xslices.Filter(turn, has)
	return len(here) > 0 && len(here) == len(xslices.Filter(nodes, has))
}
