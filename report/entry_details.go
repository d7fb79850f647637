package report

// This file selects what the terminal and Markdown show between the heading of an entry and its fix.

import (
	"cmp"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// detailRows returns the rows between the heading of an entry and its fix.
func (d describer) detailRows(entry *problemEntry) []detailRow {
	return append(d.factRows(entry), d.impactRows(entry)...)
}

// impactRows returns what the entry puts at risk, and why it matters.
func (d describer) impactRows(entry *problemEntry) []detailRow {
	var rows []detailRow
	for _, risk := range d.describeRisks(entry) {
		rows = append(rows, detailRow{label: labelEffect, text: risk})
	}

	if blocked := entry.blockedCheckIDs(); len(blocked) > 0 && d.isVerbose {
		rows = append(rows, detailRow{label: labelEffect, text: "this blocks the " + english.Named("check", blocked)})
	}
	if why := entry.whyItMatters(); why != "" {
		rows = append(rows, detailRow{label: labelWhy, text: why})
	}
	return rows
}

// factRows returns the entry's causes, its evidence, its related problems, and last their effects.
func (d describer) factRows(entry *problemEntry) []detailRow {
	evidence := entry.sharedEvidence()
	if entry.isConsequence() {
		delete(evidence, diagnosis.CausesEvidence)
	}

	if !d.isVerbose {
		for _, key := range entry.headline().declarations().Marks.VerboseEvidence() {
			delete(evidence, key)
		}
	}

	// The expected value of a custom check is the administrator's own description of it.
	if !d.isVerbose && !entry.headline().moduleDefinition().UserNamesTargets {
		evidence = withoutRepeatedValues(evidence, d.describeLine(entry.lines[0], maxNamesInList))
	}

	var rows []detailRow
	if head := entry.omittedHead; head != nil {
		rows = append(rows, detailRow{label: labelCause, text: d.describeLine(head, maxNamesInList), check: head.check})
	}
	for _, cause := range entry.rootCauses {
		rows = append(rows, detailRow{label: labelCause, text: cause})
	}

	if head := entry.headline(); head.Status != checks.Unknown || head.declarations().Marks.Guess() != nil || d.isVerbose {
		rows = append(rows, allEvidenceRows(evidence)...)
	} else {
		rows = append(rows, foundAndExpectedRows(evidence)...)
	}

	if row, ok := entry.errorLinesRow(); ok && !d.hidesErrorLines {
		rows = append(rows, row)
	}
	rows = append(rows, d.limitRows(d.relatedRows(entry, d.limit(maxNamesInList)))...)

	isEffect := func(row detailRow) bool { return row.label == labelEffect }
	effects := xslices.Filter(rows, isEffect)
	return append(slices.DeleteFunc(rows, isEffect), effects...)
}

// limitRows returns as many of the rows as an entry may have, and then counts the rest.
func (d describer) limitRows(rows []detailRow) []detailRow {
	limit := d.limit(maxItemsPerEntry)
	if len(rows) <= limit {
		return rows
	}
	return append(rows[:limit], detailRow{label: rows[limit-1].label, text: english.AndMore(len(rows) - limit)})
}

// relatedRows returns a row for each line below the entry's headline, with up to maxNames names in each list.
// The units that have the headline's error share one row.
func (d describer) relatedRows(entry *problemEntry, maxNames int) []detailRow {
	risks := d.describeRisks(entry)
	isRisk := func(line *entryLine) bool { return slices.Contains(risks, line.message) }
	isTooBusy := func(line *entryLine) bool { return line.results[0].isTooBusy() }

	var rows []detailRow
	for _, relation := range incident.Relations {
		lines := slices.DeleteFunc(entry.linesRelatedAs(relation), isRisk)
		if busy := xslices.Filter(lines, isTooBusy); len(busy) > 0 && !d.isVerbose {
			rows = append(rows, detailRow{label: labelEffect, text: d.summarizeOverload(entry.withLines(busy))})
			lines = slices.DeleteFunc(lines, isTooBusy)
		}
		if relation == incident.SameError && len(lines) > 0 {
			rows = append(rows, detailRow{label: labelAlso, text: "the same error affects " + d.listTargets(resultsOfLines(lines), maxNames)})
			continue
		}

		label := labelAlso
		if relation == incident.Outage || relation == incident.Unknown {
			label = labelEffect
		}

		if len(lines) > maxNames {
			lines = summarizeLocalFaults(lines)
		}
		for _, alike := range d.groupByBareReason(lines) {
			row := d.describeRelated(entry, alike, maxNames)
			row.label = label
			rows = append(rows, row)
		}
	}
	return rows
}

// describeRelated returns the row, without a label, for one related line or for several that give the same bare reason.
func (d describer) describeRelated(entry *problemEntry, alike []*entryLine, maxNames int) detailRow {
	line := alike[0]
	switch {
	case line.isBareReason() && line.message == entry.lines[0].message && !d.isVerbose:
		return detailRow{text: describeMissingResults(alike) + " for the same reason"}
	case len(alike) > 1:
		return detailRow{text: d.describeUndecided(alike, maxNames)}
	}

	causes := entry.otherCausesOf(line)
	return detailRow{text: d.describeLine(line, maxNames) + d.otherCausesSuffix(causes, maxNames), check: line.check, otherCauses: causes}
}

// groupByBareReason puts the lines that give the same bare reason into one group, unless the page is verbose.
func (d describer) groupByBareReason(lines []*entryLine) [][]*entryLine {
	return xslices.JoinByKeys(lines, func(line *entryLine) []string {
		if d.isVerbose || !line.isBareReason() {
			return nil
		}
		return []string{line.message}
	})
}

// listTargets returns the targets of the results. It names each service once, and then the nodes if there are several.
func (d describer) listTargets(results []Result, maxNames int) string {
	var names, nodes []string
	for _, result := range results {
		names = append(names, cmp.Or(checks.ParseTargetName(result.Target).Service, result.Target))
		nodes = append(nodes, cmp.Or(result.node, result.Vantage))
	}

	text := listWithAnd(xslices.SortedUnique(names), maxNames)
	nodes = xslices.SortedUnique(nodes)
	isNamed := xslices.All(nodes, func(node string) bool { return mentionsName(text, node) })
	if where := d.formatReportingNodes(nodes, maxNames); where != "" && !isNamed {
		text += " on " + where
	}
	return text
}

// otherCausesOf returns the root causes of a related outage that the entry does not list.
func (e *problemEntry) otherCausesOf(line *entryLine) []string {
	var causes []string
	for _, result := range line.results {
		causes = append(causes, result.rootCauses...)
	}
	if len(causes) == 0 {
		return nil
	}

	isListed := map[string]bool{}
	for _, result := range e.allResults() {
		isListed[result.ref().String()] = true
	}
	return xslices.Filter(xslices.SortedUnique(causes), func(cause string) bool { return !isListed[cause] })
}

// otherCausesSuffix returns a suffix such as " (also caused by problem 2)", or "" if there are no causes. It uses their
// checks and targets unless all of them have a numbered entry.
func (d describer) otherCausesSuffix(causes []string, maxNames int) string {
	causes = xslices.Filter(causes, func(cause string) bool { return !d.quotedCauses[cause] })
	if len(causes) == 0 {
		return ""
	}

	names := listWithAnd(causes, maxNames)
	if numbers := xslices.SortedUnique(xslices.Map(causes, func(cause string) int { return d.entryNumbers[cause] })); numbers[0] > 0 {
		names = english.ByCount(len(numbers), "problem ", "problems ") + listWithAnd(xslices.Map(numbers, strconv.Itoa), maxNames)
	}
	return " (also caused by " + names + ")"
}
