package cluster

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// DescribeRestartImpact returns a comma-separated list of what is unavailable while the nodes in batch restart. The
// list names the mailboxes on those nodes, and the components that no node outside the batch has. The callback
// stopsByDesign can add one more service for each restarting node.
func DescribeRestartImpact(nodes, batch []platform.Node, stopsByDesign func(node string) string) string {
	var stopped []string
	for _, node := range batch {
		if node.Has(platform.ComponentMailstore) {
			stopped = append(stopped, "access to the mailboxes on "+node.Name)
		}
		if service := stopsByDesign(node.Name); service != "" && !slices.Contains(stopped, service) {
			stopped = append(stopped, service)
		}
	}

	for _, info := range platform.Components {
		if LeavesNoNodeWith(nodes, batch, info.Component) {
			stopped = append(stopped, info.Name)
		}
	}
	return cmp.Or(strings.Join(stopped, ", "), "nothing stops")
}

// LeavesNoNodeWith reports whether a batch of restarting nodes includes all nodes that have the component.
func LeavesNoNodeWith(nodes, batch []platform.Node, component platform.Component) bool {
	hasComponent := func(node platform.Node) bool { return node.Has(component) }
	restarting := xslices.Filter(batch, hasComponent)
	return len(restarting) > 0 && len(restarting) == len(xslices.Filter(nodes, hasComponent))
}
