package report

// This file prepares everything that more than one format shows, so that the formats agree.

import (
	"sync"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/x/xslices"
)

// An overview holds the conclusions of a report. The formats share it, and must not modify it.
type overview struct {
	subjects []*resultTotals
	// screenSubjects is like subjects, for the terminal.
	screenSubjects []*resultTotals
	// sections holds the sections that have at least one problem, the most serious first.
	sections []overviewSection
	// waivedOutages do not count, but the reader must still learn that a service is down.
	waivedOutages []*problemEntry
	counts        entryCounts

	// entriesByKey maps each listed or blocked result to its entry.
	entriesByKey map[string]*problemEntry
	// numbersByRef maps the check and target of each listed result to the number of its entry.
	numbersByRef map[string]int
	// verdictCounts holds, for the check and target of each problem, how many nodes have a verdict on them.
	verdictCounts map[Ref]int
}

// An overviewSection is a section of a report with its entries.
type overviewSection struct {
	problemSection
	entries []*problemEntry
}

// entryCounts holds how many entries of each kind a report lists.
type entryCounts struct {
	// problems counts the failures that need a fix, which includes an outage that has no other cause.
	problems int
	// outages counts the entries that have an outage.
	outages           int
	warnings, unknown int
}

// An overviewCache holds the overview of a report, once a format has asked for it.
type overviewCache struct {
	once     sync.Once
	overview *overview
}

// overview returns the report's conclusions. They are computed once for all formats, unless the report was not made by
// [New] or [Read].
func (r Report) overview() *overview {
	if r.cache == nil {
		return newOverview(r)
	}

	r.cache.once.Do(func() { r.cache.overview = newOverview(r) })
	return r.cache.overview
}

func newOverview(report Report) *overview {
	results := report.Findings
	entries := newEntries(report.Entries, results)
	placeExampleInventory(entries)

	o := &overview{
		subjects:      totalsBySubject(results, report.modules, Result.Subject),
		sections:      splitIntoSections(entries),
		waivedOutages: newEntries(report.acceptedOutages, results),
		counts:        countEntries(report.Entries),
		entriesByKey:  map[string]*problemEntry{},
		numbersByRef:  map[string]int{},
		verdictCounts: countVerdictsOnProblems(results),
	}

	o.screenSubjects = totalsOnScreen(results, report.modules, o.subjects)

	for _, entry := range entries {
		for _, result := range entry.consequences {
			o.entriesByKey[result.Key()] = entry
		}
		for _, result := range entry.allResults() {
			o.entriesByKey[result.Key()] = entry
			o.numbersByRef[result.ref().String()] = entry.number
		}
	}
	return o
}

func countVerdictsOnProblems(results []Result) map[Ref]int {
	counts := map[Ref]int{}
	for result := range xslices.Pointers(results) {
		if result.hasProblemStatus() {
			counts[result.ref()]++
		}
	}

	for result := range xslices.Pointers(results) {
		if result.Status == checks.Pass && counts[result.ref()] > 0 {
			counts[result.ref()]++
		}
	}
	return counts
}

func countEntries(incidents []incident.Incident) entryCounts {
	var counts entryCounts
	for _, listed := range incidents {
		if listed.Outage {
			counts.outages++
		}

		switch {
		case listed.IsConsequence():
		case listed.Status == checks.Fail:
			counts.problems++
		case listed.Status == checks.Warn:
			counts.warnings++
		default:
			counts.unknown++
		}
	}
	return counts
}

// entryOf returns the entry that lists the result or its root cause, or nil if there is none, as for a waived result.
func (o *overview) entryOf(result *Result) *problemEntry { return o.entriesByKey[result.Key()] }

// entries returns the entries of all sections, the most serious first.
func (o *overview) entries() []*problemEntry {
	var entries []*problemEntry
	for _, section := range o.sections {
		entries = append(entries, section.entries...)
	}
	return entries
}
