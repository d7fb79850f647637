package services

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
)

// dataDiskRefs returns the findings on the disks that hold a unit's data on a node, and the data of what it requires.
// zmcontrol reports the mailbox and MariaDB as one service.
func dataDiskRefs(unit, node string) []checks.FindingRef {
	var refs []checks.FindingRef
	for program := programs.ByUnit(unit); program != nil; program = program.Requires {
		if program.Data != "" {
			refs = append(refs, checks.DataDiskRef(program.Data, node))
		}
	}
	return refs
}

// dataDiskRefsOfUnits is like dataDiskRefs, for those of a node's units that the references point to.
func dataDiskRefsOfUnits(unitRefs []checks.FindingRef, node string) []checks.FindingRef {
	var refs []checks.FindingRef
	for _, program := range programs.All {
		if slices.Contains(unitRefs, program.Ref(node)) {
			refs = append(refs, dataDiskRefs(program.Unit, node)...)
		}
	}
	return refs
}
