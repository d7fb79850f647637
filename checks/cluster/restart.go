package cluster

import (
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// LeavesNoNodeWith reports whether a batch of restarting nodes includes all nodes that have the component.
func LeavesNoNodeWith(nodes, batch []platform.Node, component platform.Component) bool {
	hasComponent := func(node platform.Node) bool { return node.Has(component) }
	restarting := xslices.Filter(batch, hasComponent)
	return len(restarting) > 0 && len(restarting) == len(xslices.Filter(nodes, hasComponent))
}
