package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// maxFindingsPerEntry limits the findings listed under one entry, because a page of many megabytes opens slowly.
const maxFindingsPerEntry = 500

// An htmlEntry is a problemEntry prepared for the template "entry".
type htmlEntry struct {
	Status checks.Status
	ID     string // the anchor for links from elsewhere: the check's ID, plus a number if an earlier entry has the same check
	Number int    // the problem's number, which is the same in all formats
	IsOpen bool   // the entry is expanded when the page loads

	Heading       string
	Check         string   // the check's ID; empty if the entry covers several checks
	Suffix        string   // names the nodes that saw the problem, and counts the other messages
	BlockedChecks []string // the checks that the problem blocks
	Lines         []htmlListItem
	Rows          []htmlEvidence // the shared evidence, the other problems of the incident, their effects, and why it matters

	DetailsLabel string // the label of the collapsed details, which counts their findings and sources
	Findings     []htmlListItem
	Sources      []Source

	// Remedy holds the steps of all remedies for the problem. If there are many remedies, it holds only the steps of
	// the first remedy.
	Remedy []htmlStep
	// FixCount is the number of remedies, and AllFixes is their full text.
	// Both are set only if there are too many remedies to show at once.
	FixCount int
	AllFixes []htmlStep

	entry *problemEntry
}

// An htmlStep is one block of a remedy: its prose, followed by edits, commands or text.
type htmlStep struct{ fixtext.Block }

// newHTMLSteps returns the remedies in the terminal's form.
func (p *htmlPage) newHTMLSteps(remedies []checks.Remedy) []htmlStep {
	return xslices.Map(p.arrangeFix(remedies), func(block fixtext.Block) htmlStep { return htmlStep{block} })
}

// Edits returns the step's lines if they show the changes to a file.
func (s htmlStep) Edits() []fixtext.EditLine {
	if s.Kind != fixtext.Edits {
		return nil
	}
	return xslices.Map(s.Lines, func(line string) fixtext.EditLine { return fixtext.EditLine(line) })
}

// An htmlListItem is one item of a list on the page.
type htmlListItem struct {
	Status      checks.Status
	Check, Text string
	Evidence    []htmlEvidence
}

// An htmlEvidence is one named piece of evidence, split into lines.
type htmlEvidence struct {
	Name  string
	Lines []string
	// OtherCauses holds the numbers of the other entries that have caused the outage that the lines describe.
	OtherCauses []int
}

func (p *htmlPage) newHTMLRows(rows []detailRow) []htmlEvidence {
	return xslices.Map(rows, func(row detailRow) htmlEvidence {
		numbers := xslices.Map(row.otherCauses, func(cause string) int { return p.entryNumbers[cause] })

		return htmlEvidence{
			Name:        row.label,
			Lines:       strings.Split(row.textWithCheck(), "\n"),
			OtherCauses: xslices.Filter(xslices.SortedUnique(numbers), func(number int) bool { return number > 0 }),
		}
	})
}

func (p *htmlPage) newHTMLEntry(entry *problemEntry) *htmlEntry {
	if entry.hasSingleCheck() {
		entry = entry.withLines(summarizeLocalFaults(entry.lines))
	}
	first := entry.lines[0]
	results := entry.results()
	sharedEvidence := entry.sharedEvidence()
	if len(entry.rootCauses) > 1 {
		sharedEvidence[diagnosis.CausesEvidence] = strings.Join(entry.rootCauses, "\n")
	}

	prepared := &htmlEntry{
		Status:        entry.status,
		Number:        entry.number,
		IsOpen:        entry.status == checks.Fail || p.Summary.Fail == 0,
		Heading:       strings.TrimSpace(entry.dangerMark() + " " + p.sentence(first, maxPreviewItems)),
		Check:         first.check,
		Rows:          p.newHTMLRows(p.rowsOfEntry(entry, sharedEvidence)),
		BlockedChecks: entry.blockedCheckIDs(),
		Sources:       results[0].Sources,
		entry:         entry,
	}

	switch {
	case entry.hasSingleCheck():
		prepared.Suffix = p.witnessSuffix(first, maxPreviewItems) + similarSuffix(len(entry.lines)-1)
	case entry.isOutage():
		prepared.Suffix = fmt.Sprintf(" (and %d more with the same cause)", len(entry.lines)-1)
	default: // The entry covers several checks that are unknown for the same reason, so that reason is the heading.
		prepared.Heading = p.summarizeEntry(entry)
		prepared.Check = ""
	}

	if len(entry.lines) > 1 {
		prepared.Lines = listItemsUpTo(entry.lines, maxPreviewItems, "", func(line *entryLine) htmlListItem {
			return p.listItemForLine(entry, line)
		})
	}

	p.addRemedies(prepared, p.remediesOfEntry(entry))
	p.addDetails(prepared, entry.allResults(), sharedEvidence)
	return prepared
}

// rowsOfEntry returns the labelled rows below the entry's heading. Unlike the terminal, the page has room for all evidence.
func (p *htmlPage) rowsOfEntry(entry *problemEntry, sharedEvidence map[string]string) []detailRow {
	rows := allEvidenceRows(sharedEvidence)
	if row, ok := entry.errorLinesRow(); ok {
		rows = append(rows, row)
	}
	return slices.Concat(rows, p.relatedRows(entry, maxNamesInList), p.impactRows(entry))
}

func (p *htmlPage) addRemedies(entry *htmlEntry, remedies []checks.Remedy) {
	if len(remedies) <= maxDetailedItems {
		entry.Remedy = p.newHTMLSteps(remedies)
		return
	}

	entry.Remedy = p.newHTMLSteps(remedies[:1])
	entry.FixCount = len(remedies)
	entry.AllFixes = p.newHTMLSteps(remedies)
}

// addDetails fills in the collapsed part of an entry, which lists its findings if there are several.
func (p *htmlPage) addDetails(entry *htmlEntry, results []Result, sharedEvidence map[string]string) {
	var counts []string
	if len(results) > 1 {
		counts = append(counts, english.Count(len(results), "finding"))
		entry.Findings = listItemsUpTo(results, maxFindingsPerEntry, " (see the JSON report)",
			func(result Result) htmlListItem { return p.listItemForResult(result, sharedEvidence) })
	}

	counts = append(counts, english.Count(len(entry.Sources), "source"))
	entry.DetailsLabel = joinNonZeroCounts(counts...)
}

// listItemsUpTo converts the first values, at most limit of them, to list items. If there are more values, it adds an
// item such as "and 3 more", followed by the text in hint.
func listItemsUpTo[T any](values []T, limit int, hint string, toItem func(T) htmlListItem) []htmlListItem {
	items := xslices.Map(values[:min(len(values), limit)], toItem)
	if omitted := len(values) - limit; omitted > 0 {
		items = append(items, htmlListItem{Text: english.AndMore(omitted) + hint})
	}
	return items
}

// listItemForLine returns the list item for one of several lines of an entry.
func (p *htmlPage) listItemForLine(entry *problemEntry, line *entryLine) htmlListItem {
	switch {
	case entry.hasSingleCheck():
		return htmlListItem{Text: p.describeLine(line, maxNamesInList)}
	case entry.isOutage():
		return htmlListItem{Check: line.check, Text: p.describeLine(line, maxNamesInList)}
	}
	return htmlListItem{Check: line.check, Text: p.listCheckedTargets(line, maxNamesInList)}
}

// listItemForResult returns the list item for one of an entry's results.
// It omits the evidence that the entry's headline shows.
func (p *htmlPage) listItemForResult(result Result, sharedEvidence map[string]string) htmlListItem {
	evidence := maps.Clone(result.Evidence)
	maps.DeleteFunc(evidence, func(name, value string) bool { return sharedEvidence[name] == value })

	return htmlListItem{
		Text:     p.describeLine(mergeAcrossNodes([]Result{result})[0], 1),
		Evidence: p.newHTMLRows(allEvidenceRows(evidence)),
	}
}

// allEntries returns the entries of all sections, the most urgent first.
func (p *htmlPage) allEntries() []*htmlEntry {
	var entries []*htmlEntry
	for _, section := range p.Sections {
		entries = append(entries, section.Entries...)
	}
	return entries
}

// A startList is the list "Start here": the first entries that have the worst status, and the others that have it.
type startList struct{ Listed, Omitted []*htmlEntry }

// StartList returns the list that stands beside the drawing, or nil if it would only repeat one entry.
func (p *htmlPage) StartList() *startList {
	entries := p.allEntries()
	urgent := xslices.Filter(entries, func(entry *htmlEntry) bool { return entry.Status == entries[0].Status })
	if len(urgent) < 2 {
		return nil
	}

	listed := min(len(urgent), maxPreviewItems)
	return &startList{Listed: urgent[:listed], Omitted: urgent[listed:]}
}

// assignEntryIDs gives each entry an anchor that, unlike its number, is usually the same in the next run.
func (p *htmlPage) assignEntryIDs() {
	entriesPerCheck := map[string]int{}
	for _, entry := range p.allEntries() {
		check := entry.entry.lines[0].check
		entriesPerCheck[check]++
		entry.ID = check
		if entriesPerCheck[check] > 1 {
			entry.ID += fmt.Sprint("-", entriesPerCheck[check])
		}
	}
}

// CauseNames returns the names of the findings that caused this problem. They have no entry, because they are waived.
func (e *htmlEntry) CauseNames() []string { return e.entry.rootCauses }
