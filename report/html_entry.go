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
	ID     string // the HTML id: the check's ID, plus a number if an earlier entry has the same check
	Number int    // the problem's number, which is the same in all formats
	IsOpen bool   // the entry is expanded when the page loads

	Heading       string
	Check         string   // the check's ID; empty if the entry covers several checks
	Suffix        string   // names the nodes that saw the problem, and counts the other messages
	Why           string   // one sentence on why the problem matters
	BlockedChecks []string // the checks that the problem blocks
	Risks         []string // what the problem means for the redundancy of clusters
	Lines         []htmlListItem
	Evidence      []htmlEvidence // the evidence that all findings of the entry share
	Related       []htmlEvidence // the error lines, and the other problems of the incident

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

// An htmlStep is one step of a remedy, in the order of its parts. Any of them may be missing.
type htmlStep struct {
	Sentence       string
	Edits          []fixtext.EditLine
	Node, Commands string
}

// newHTMLSteps returns the remedies in the form for a person.
func newHTMLSteps(remedies []checks.Remedy) []htmlStep {
	blocks := slices.Concat(xslices.Map(slices.Concat(remedies...), fixtext.BlocksByHand)...)

	return xslices.Map(blocks, func(block fixtext.Block) htmlStep {
		step := htmlStep{Sentence: block.Prose}
		if block.Kind == fixtext.Edits {
			step.Edits = xslices.Map(block.Lines, func(line string) fixtext.EditLine { return fixtext.EditLine(line) })
			return step
		}

		if block.HasCommands() && block.Kind != fixtext.Run && block.Kind != fixtext.Inspect {
			step.Sentence = strings.TrimSpace(block.Prose + " " + string(block.Kind) + ":")
		}
		step.Node, step.Commands = strings.Join(block.Nodes, ", "), strings.Join(block.Lines, "\n")
		return step
	})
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
}

func newHTMLEvidence(evidence map[string]string) []htmlEvidence {
	return newHTMLRows(allEvidenceRows(evidence))
}

func newHTMLRows(rows []detailRow) []htmlEvidence {
	return xslices.Map(rows, func(row detailRow) htmlEvidence {
		return htmlEvidence{Name: row.label, Lines: strings.Split(row.textWithCheck(), "\n")}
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
		Evidence:      newHTMLEvidence(sharedEvidence),
		Why:           entry.whyItMatters(),
		BlockedChecks: entry.blockedCheckIDs(),
		Risks:         p.describeRisks(entry),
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

	related := p.relatedRows(entry, maxNamesInList)
	if row, ok := entry.errorLinesRow(); ok {
		related = slices.Insert(related, 0, row)
	}
	prepared.Related = newHTMLRows(related)

	prepared.addRemedies(p.remediesOfEntry(entry))
	p.addDetails(prepared, entry.allResults(), sharedEvidence)
	return prepared
}

func (e *htmlEntry) addRemedies(remedies []checks.Remedy) {
	if len(remedies) <= maxDetailedItems {
		e.Remedy = newHTMLSteps(remedies)
		return
	}

	e.Remedy = newHTMLSteps(remedies[:1])
	e.FixCount = len(remedies)
	e.AllFixes = newHTMLSteps(remedies)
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

	return htmlListItem{Text: p.describeLine(mergeAcrossNodes([]Result{result})[0], 1), Evidence: newHTMLEvidence(evidence)}
}

// allEntries returns the entries of all sections, the most urgent first.
func (p *htmlPage) allEntries() []*htmlEntry {
	var entries []*htmlEntry
	for _, section := range p.Sections {
		entries = append(entries, section.Entries...)
	}
	return entries
}

// UrgentEntries returns the first few entries, which the page lists under "Start here".
func (p *htmlPage) UrgentEntries() []*htmlEntry {
	entries := p.allEntries()
	return entries[:min(len(entries), maxPreviewItems)]
}

// RemainingEntries returns the entries that come after the urgent ones.
func (p *htmlPage) RemainingEntries() []*htmlEntry { return p.allEntries()[len(p.UrgentEntries()):] }

// assignEntryIDs gives each problem on the page a unique HTML id.
func (p *htmlPage) assignEntryIDs() {
	entries := p.allEntries()
	entriesPerCheck := map[string]int{}

	for _, entry := range entries {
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
