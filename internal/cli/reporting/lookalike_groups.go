package reporting

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/groupnames"
	"carbonio-check/internal/words/english"
	"carbonio-check/platform"
)

// noteLookalikeGroups returns a note if the inventory, which may be nil, has groups that only look like Carbonio's.
// The checks of those roles are then skipped, so any selection could pass in silence. The note leaves out the groups that
// a finding already reports.
func noteLookalikeGroups(inventory *platform.Inventory, findings []checks.Finding) []string {
	if inventory == nil {
		return nil
	}

	lookalikes := groupnames.FindLookalikes(inventory)

	var typed, intended []string
	for _, name := range groupnames.All() {
		header := "[" + name + "]"
		isAboutGroup := func(f checks.Finding) bool { return f.Check.ID == checkid.InventoryGroups && f.Target == header }

		if lookalikes[name] != "" && !slices.ContainsFunc(findings, isAboutGroup) {
			typed = append(typed, "["+lookalikes[name]+"]")
			intended = append(intended, header)
		}
	}
	if len(typed) == 0 {
		return nil
	}

	return []string{fmt.Sprintf("the inventory has %s instead of Carbonio's %s %s, so it gives no node %s",
		english.List(typed), english.ByCount(len(typed), "group", "groups"), english.List(intended),
		english.ByCount(len(typed), "that role", "those roles"))}
}
