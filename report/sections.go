package report

// This file puts the entries of a report under the headings of its sections.

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// A problemSection is one of the categories into which reports sort their entries.
type problemSection struct {
	title  string
	status checks.Status
}

// problemSections lists the sections in the order in which headlines count them.
var problemSections = []problemSection{
	{"Problems", checks.Fail},
	{"Warnings", checks.Warn},
	{"Unknown", checks.Unknown},
}

// selectEntries returns the entries that belong in the section.
func (s problemSection) selectEntries(entries []*problemEntry) []*problemEntry {
	return xslices.Filter(entries, func(entry *problemEntry) bool { return entry.status == s.status })
}

// splitIntoSections starts a section wherever the status or the stage of an upgrade changes. It keeps the entries' order.
func splitIntoSections(entries []*problemEntry) []overviewSection {
	var sections []overviewSection
	for _, entry := range entries {
		if section := entry.section(); len(sections) == 0 || sections[len(sections)-1].problemSection != section {
			sections = append(sections, overviewSection{problemSection: section})
		}
		last := &sections[len(sections)-1]
		last.entries = append(last.entries, entry)
	}
	return sections
}

func (e *problemEntry) section() problemSection {
	if e.isUpgradeStep() {
		return problemSection{string(e.headline().checklist.Stage) + " the upgrade", checks.Warn}
	}
	return sectionOfStatus(e.status)
}

func sectionOfStatus(status checks.Status) problemSection {
	return problemSections[slices.IndexFunc(problemSections, func(section problemSection) bool { return section.status == status })]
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

// referToEntries returns a text such as "numbers 2, 3 and warning 4 (repository.pgdg)". The ending does not list the
// warnings of a report that has worse entries, so their numbers alone would mean nothing there.
func (o *overview) referToEntries(entries []*problemEntry) string {
	var numbers, warnings, warnedChecks []string
	for _, entry := range entries {
		if entry.status == checks.Warn && o.sections[0].entries[0].status != checks.Warn {
			warnings = append(warnings, strconv.Itoa(entry.number))
			warnedChecks = xslices.AppendMissing(warnedChecks, entry.headline().Check)
		} else {
			numbers = append(numbers, strconv.Itoa(entry.number))
		}
	}

	label := english.ByCount(len(numbers), "number ", "numbers ")
	if len(warnings) == 0 {
		return label + listWithAnd(numbers, maxPreviewItems)
	}

	named := english.ByCount(len(warnings), "warning ", "warnings ") + listWithAnd(warnings, maxPreviewItems) + " (" + listWithAnd(warnedChecks, 2) + ")"
	switch {
	case len(numbers) == 0:
		return named
	case len(numbers) > maxPreviewItems:
		return label + listWithAnd(numbers, maxPreviewItems) + ", and for " + named
	}
	return label + strings.Join(numbers, ", ") + " and " + named
}
