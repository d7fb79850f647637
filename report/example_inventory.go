package report

// This file adds an inventory to a fix that cannot be completed while the nodes' roles are unknown.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/invocation"
)

// placeExampleInventory gives the inventory to the first entry whose fix needs it, because it serves them all.
func placeExampleInventory(entries []*problemEntry) {
	for _, entry := range entries {
		results := entry.resultsToFix()
		if i := slices.IndexFunc(results, func(result Result) bool { return result.exampleInventory != "" }); i >= 0 {
			entry.exampleInventory = results[i].exampleInventory
			return
		}
	}
}

// inventoryCommand returns the command that repeats the run with the example inventory in place of the list of names.
func (r Report) inventoryCommand() string {
	r.options.Invocation.Command = r.options.Invocation.InventoryCommand
	if r.options.Invocation.Command != "" {
		return r.checkCommand(playbookFile)
	}

	r.Run.Inventories = []string{invocation.InventoryPath}
	return r.checkCommand(playbookFile, "--listen")
}

// inventorySteps returns the steps that write the entry's inventory and use it, or nil if the entry has none.
func (d describer) inventorySteps(entry *problemEntry) checks.Remedy {
	if entry.exampleInventory == "" {
		return nil
	}

	return checks.Remedy{
		{
			Summary: `Unless you have one, save this example as the file "` + invocation.InventoryPath + `", and fill in your own roles.`,
			Run:     entry.exampleInventory,
			IsText:  true,
		},
		{
			Summary: "Put each name below the groups that you want for it, and keep the empty groups. A video server needs " +
				"public_ip_address=ADDRESS after its name, and a Chats server in [workStreamServers]. Then check again.",
			Run: d.inventoryCommand,
		},
	}
}
