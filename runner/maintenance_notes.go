package runner

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// UnknownMaintenanceNodeNotes returns a note for each active maintenance window whose node is not in the inventory.
func (m MergedRun) UnknownMaintenanceNodeNotes() []string {
	if m.Scope.Topology.InventoryOrList() == nil {
		return nil
	}
	nodeNames := xslices.Map(m.Scope.Topology.Nodes, func(node platform.Node) string { return node.Name })

	var notes []string
	for _, window := range checks.MaintenanceWindowsSetting.Value(m.Scope) {
		if !window.IsActive(m.Run.Started) || slices.ContainsFunc(nodeNames, window.AppliesTo) {
			continue
		}

		note := "maintenance is configured for " + window.Node + ", which is not in the inventory"
		if nearest := platform.NearestWord(window.Node, nodeNames); nearest != "" {
			note += ": did you mean " + nearest + "?"
		}
		notes = append(notes, note)
	}
	return notes
}
