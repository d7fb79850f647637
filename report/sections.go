package report

// This file puts the entries of a report into sections, in the order in which to fix them, and numbers them.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checklist"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// arrangeSections fills in the sections, and numbers their entries.
func (o *overview) arrangeSections(entries []*problemEntry, services []serviceResult) {
	o.sortByHarmToUsers(entries, services)
	others := xslices.Filter(entries, func(entry *problemEntry) bool { return !entry.isUpgradeStep() })

	for _, section := range problemSections {
		o.addSection(section, section.selectEntries(others))
	}
	slices.SortStableFunc(o.sections, func(a, b overviewSection) int { return severityOf(b.status) - severityOf(a.status) })

	for _, stage := range checklist.Stages {
		o.addSection(problemSection{string(stage) + " the upgrade", checks.Warn}, selectUpgradeSteps(entries, stage))
	}
	for i, entry := range o.entries() {
		entry.number = i + 1
	}
}

func (o *overview) addSection(section problemSection, entries []*problemEntry) {
	if len(entries) > 0 {
		o.sections = append(o.sections, overviewSection{section, entries})
	}
}

// sortByHarmToUsers puts the entries first that break the most services, then the other outages, and then those that
// degrade a service or cast doubt on it. Ties keep their order.
func (o *overview) sortByHarmToUsers(entries []*problemEntry, services []serviceResult) {
	broken, touched := map[*problemEntry]int{}, map[*problemEntry]int{}
	for _, service := range services {
		entry := o.entryOfService(service)
		touched[entry]++
		if service.State == userservice.Broken {
			broken[entry]++
		}
	}

	involvesOutage := map[*problemEntry]bool{}
	for _, entry := range entries {
		involvesOutage[entry] = entry.involvesOutage()
	}

	slices.SortStableFunc(entries, func(a, b *problemEntry) int {
		return cmp.Or(
			compareBool(a.isConsequence(), b.isConsequence()),
			cmp.Compare(broken[b], broken[a]),
			compareBool(involvesOutage[b], involvesOutage[a]),
			cmp.Compare(touched[b], touched[a]),
		)
	})
}

// entryOfService returns the entry that explains the state of the service, or nil.
func (o *overview) entryOfService(service serviceResult) *problemEntry {
	if service.problem == nil || service.Waived != nil {
		return nil
	}
	return o.entryOf(service.problem)
}

// urgentEntries returns the entries that have the worst status, which decides the verdict.
func (o *overview) urgentEntries() []*problemEntry {
	entries := o.entries()
	return xslices.Filter(entries, func(entry *problemEntry) bool { return entry.status == entries[0].status })
}

// selectUpgradeSteps returns the steps of one stage, the dangerous ones first.
func selectUpgradeSteps(entries []*problemEntry, stage checklist.Stage) []*problemEntry {
	steps := xslices.Filter(entries, func(entry *problemEntry) bool {
		return entry.isUpgradeStep() && entry.headline().checklist.Stage == stage
	})
	slices.SortStableFunc(steps, func(a, b *problemEntry) int {
		first, second := a.headline().checklist, b.headline().checklist
		return cmp.Or(compareBool(second.IsDangerous, first.IsDangerous), cmp.Compare(first.Position, second.Position))
	})
	return steps
}

// isUpgradeStep reports whether the entry is an item of the checklist, which has no room for related problems.
func (e *problemEntry) isUpgradeStep() bool {
	return e.headline().checklist.Stage != "" && len(e.related) == 0
}

// dangerMark returns the word that stands before a dangerous step of an upgrade, or "" for any other entry.
func (e *problemEntry) dangerMark() string {
	if e.headline().checklist.IsDangerous {
		return "DANGER:"
	}
	return ""
}
