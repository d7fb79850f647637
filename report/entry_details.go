package report

// This file selects what the terminal and Markdown show between the heading of an entry and its fix.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/words/english"
)

// detailRows returns the rows between the heading of an entry and its fix.
func (d describer) detailRows(entry *problemEntry) []detailRow {
	return append(d.factRows(entry), d.consequenceRows(entry)...)
}

// factRows returns the entry's causes, its evidence and its related problems.
func (d describer) factRows(entry *problemEntry) []detailRow {
	evidence := entry.sharedEvidence()
	if entry.isConsequence() {
		delete(evidence, diagnosis.CausesEvidence)
	}

	// The expected value of a custom check is the administrator's own description of it.
	if !d.isVerbose && !entry.headline().moduleDefinition().UserNamesTargets {
		evidence = withoutRepeatedValues(evidence, d.describeLine(entry.lines[0], maxNamesInList))
	}

	var rows []detailRow
	if head := entry.omittedHead; head != nil {
		rows = append(rows, detailRow{label: "part of", text: head.check + "  " + d.describeLine(head, maxNamesInList)})
	}
	for _, cause := range entry.rootCauses {
		rows = append(rows, detailRow{label: "cause", text: cause})
	}

	if entry.headline().Status != checks.Unknown || d.isVerbose {
		rows = append(rows, allEvidenceRows(evidence)...)
	} else {
		rows = append(rows, foundAndExpectedRows(evidence)...)
	}

	if row, ok := entry.errorLinesRow(); ok && !d.hidesErrorLines {
		rows = append(rows, row)
	}
	return append(rows, d.limitRows(d.relatedRows(entry, d.limit(maxNamesInList)))...)
}

// consequenceRows returns why the problem matters, what it puts at risk, and the checks that it blocks.
func (d describer) consequenceRows(entry *problemEntry) []detailRow {
	why := detailRow{label: "why", text: entry.whyItMatters()}
	risk := detailRow{label: "risk", text: strings.Join(d.describeRisks(entry), "; ")}
	blocks := detailRow{label: "blocks"}

	switch blocked := entry.blockedCheckIDs(); {
	case len(blocked) == 0:
	case d.isVerbose:
		blocks.text = english.List(blocked)
	case why.text == "":
		blocks.text = english.Count(len(blocked), "check")
	default:
		why.text += " Blocks " + english.Count(len(blocked), "check") + "."
	}
	return slices.DeleteFunc([]detailRow{why, risk, blocks}, func(row detailRow) bool { return row.text == "" })
}

// limitRows returns as many of the rows as an entry may have, and then counts the rest.
func (d describer) limitRows(rows []detailRow) []detailRow {
	limit := d.limit(maxItemsPerEntry)
	if len(rows) <= limit {
		return rows
	}
	return append(rows[:limit], detailRow{label: relationLabels[incident.Related], text: english.AndMore(len(rows) - limit)})
}
