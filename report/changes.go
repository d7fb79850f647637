package report

// This file draws the changes between two runs for a terminal.

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// maxNodeNamesInError is how many nodes an error message names before it counts the rest.
const maxNodeNamesInError = 2

// currentChangeKinds lists the kinds of change whose problems are shown in full, because the current report has them.
var currentChangeKinds = []ChangeKind{ChangeNew, ChangeModified, ChangeSettled, ChangeReminder}

// WriteDiff writes the changes between two reports, or nothing if there are none.
// It returns true if any problem is new. At least one node must have run probes in both reports.
func WriteDiff(w io.Writer, before, after Report, term terminal.Terminal) (worse bool, err error) {
	nodesBefore, nodesAfter := before.VantageNames(), after.VantageNames()
	renames := DetectRenames(nodesBefore, after.AllNodeNames())

	haveCommonNode := len(renames) > 0 ||
		slices.ContainsFunc(nodesBefore, func(node string) bool { return slices.Contains(nodesAfter, node) })
	if len(nodesBefore) > 0 && len(nodesAfter) > 0 && !haveCommonNode {
		return false, fmt.Errorf("cannot compare reports from different nodes (%s and %s)",
			listWithAnd(nodesBefore, maxNodeNamesInError), listWithAnd(nodesAfter, maxNodeNamesInError))
	}

	if before.Run.Simulated != after.Run.Simulated {
		return false, errors.New("cannot compare a simulated report with a real one")
	}

	changes := compareReports(before, after, renames)
	worse = len(changesOfKind(changes, ChangeNew)) > 0
	if err := WriteChanges(w, after, before.Run.Started, changes, term); err != nil || len(changes) == 0 || after.Verdict != "" {
		return worse, err
	}

	// A report that was read from a file has no verdict to end with.
	answer := terminal.Span{Text: "NOT WORSE: the newer report has no new problem or warning", Style: terminal.StyleGreen}
	if worse {
		answer = terminal.Span{Text: "WORSE: the newer report has a new problem or warning", Style: terminal.StyleRed}
	}

	ending := terminal.NewCanvas(term)
	ending.WriteNewline()
	ending.WriteParagraph(0, 2, answer)
	if after.Run.Simulated {
		ending.WriteParagraph(2, 2, dimSpan(simulatedCaveat))
	}
	_, err = w.Write(ending.Bytes())
	return worse, err
}

// WriteChanges writes the changes since an earlier run and the ending of the report, or nothing if there are no changes.
// The parameter since is the start of that run; a zero time means that there was no earlier run.
func WriteChanges(w io.Writer, report Report, since time.Time, changes []Change, term terminal.Terminal) error {
	if len(changes) == 0 {
		return nil
	}

	page := newTerminalPage(report, term)
	page.hidesErrorLines = true
	page.repeatsFixes = true // An alert has a fix for each entry.
	page.WriteParagraph(0, 2, boldSpan(changesHeadline(report, changes)), dimSpan(comparedRunSuffix(since, report.Run)))

	if !term.Brief {
		page.drawChanges(report, changes)
	}

	// A report that was read from a file has no verdict.
	if report.Verdict != "" {
		report.Run.Reminders = nil // They are no news.
		page.WriteNewline()
		page.drawEnding(report, ending{})
	}

	_, err := w.Write(page.Bytes())
	return err
}

func (p *terminalPage) drawChanges(report Report, changes []Change) {
	for _, kind := range currentChangeKinds {
		p.drawCurrentProblems(kind, changes, report)
	}
	p.drawPastProblems(ChangeFlapping, checks.Warn, changes)
	p.drawWaived(changedResults(changesOfKind(changes, ChangeWaived)))
	p.drawPastProblems(ChangeUnchecked, checks.Unknown, changes)
	p.drawPastProblems(ChangeGone, checks.Skip, changes)
	p.drawPastProblems(ChangeFixed, checks.Pass, changes)
}

func changesOfKind(changes []Change, kind ChangeKind) []Change {
	return xslices.Filter(changes, func(change Change) bool { return change.Kind == kind })
}

// changedResults returns a copy of the result of each change.
func changedResults(changes []Change) []Result {
	return xslices.Map(changes, func(change Change) Result { return change.Result })
}

// changesHeadline returns a text such as "svc1.example.com: 2 new, 1 fixed".
func changesHeadline(report Report, changes []Change) string {
	vantages := report.platformVantages()
	nodes := english.Count(len(vantages), "node")
	if report.Run.isRemote() {
		nodes = listWithAnd(report.typedNames(), maxNamesInList)
	} else if len(vantages) == 1 {
		nodes = vantages[0].Node
	}

	var counts []string
	for _, kind := range changeKinds {
		results := changedResults(changesOfKind(changes, kind))
		if len(results) == 0 {
			continue
		}

		var count int
		var breakdown string
		if slices.Contains(currentChangeKinds, kind) {
			entries := listChangedEntries(kind, changes, report)
			count = len(entries)
			if kind == ChangeNew {
				breakdown = formatCountsBySection(entries)
			}
		} else {
			count = countEarlierEntries(results)
		}
		counts = append(counts, fmt.Sprintf("%d %s%s", count, kind, breakdown))
	}
	return nodes + ": " + strings.Join(counts, ", ")
}

// listChangedEntries returns the report's entries that have a change of the given kind, each with only those problems.
func listChangedEntries(kind ChangeKind, changes []Change, report Report) []*problemEntry {
	hasChanged := map[string]bool{}
	for _, change := range changesOfKind(changes, kind) {
		hasChanged[change.Key()] = true
	}

	results, incidents := report.Findings, report.Entries
	parts := incident.Select(incidents, func(member incident.Member) bool { return hasChanged[results[member.Finding].Key()] })

	return xslices.Map(parts, func(part incident.Incident) *problemEntry {
		return newPartialEntry(part, incidents[part.Number-1].Head, results)
	})
}

// countEarlierEntries returns how many entries the results had in an earlier run. Where that is not known, each distinct
// fault counts.
func countEarlierEntries(results []Result) int {
	entries := map[string]bool{}
	var others []Result
	for _, result := range results {
		if result.earlierEntry == "" {
			others = append(others, result)
		} else {
			entries[result.earlierEntry] = true
		}
	}

	markSelfReportedProblems(others) // A file does not store this mark.
	return len(entries) + countFaults(others)
}

// formatCountsBySection returns a suffix such as " (16 problems, 10 warnings)", or "" if the entries are all in one
// section.
func formatCountsBySection(entries []*problemEntry) string {
	var counts []string
	for _, section := range problemSections {
		count := len(section.selectEntries(entries))
		if count == 0 {
			continue
		}

		if noun, isCountable := strings.CutSuffix(strings.ToLower(section.title), "s"); isCountable {
			counts = append(counts, english.Count(count, noun))
		} else {
			counts = append(counts, fmt.Sprintf("%d %s", count, noun))
		}
	}

	if len(counts) < 2 {
		return ""
	}
	return " (" + strings.Join(counts, ", ") + ")"
}

// comparedRunSuffix returns the text that follows the counts of changes, such as "  since 2026-01-31 06:00 UTC". That
// time is the start of the earlier run. If the current run was interrupted, the text says that too.
func comparedRunSuffix(since time.Time, run RunInfo) string {
	suffix := "  (first run)"
	if !since.IsZero() {
		suffix = "  since " + since.UTC().Format("2006-01-02 15:04 UTC")
	}
	if run.Interrupted {
		suffix += ", interrupted before all checks had run"
	}
	return suffix
}

// drawCurrentProblems draws the changes of one kind with their evidence and fixes, in sections such as "NEW: PROBLEMS".
func (p *terminalPage) drawCurrentProblems(kind ChangeKind, changes []Change, report Report) {
	entries := listChangedEntries(kind, changes, report)
	for _, status := range []checks.Status{checks.Fail, checks.Unknown, checks.Warn} {
		section := sectionOfStatus(status)
		p.drawSection(string(kind)+": "+section.title, section.selectEntries(entries))
	}
}

// drawPastProblems briefly lists problems that are no longer reported, such as fixed ones. Each line starts with the
// symbol for symbolStatus, and shows the message from the earlier run. That of a fixed problem stands below what is true
// now. Changes with the same Reason are listed together.
func (p *terminalPage) drawPastProblems(kind ChangeKind, symbolStatus checks.Status, changes []Change) {
	changes = changesOfKind(changes, kind)
	if len(changes) == 0 {
		return
	}
	p.drawHeading(strings.ToUpper(string(kind)))

	isDrawn := map[string]bool{} // the set of reasons whose changes have been drawn
	for _, change := range changes {
		if isDrawn[change.Reason] {
			continue
		}
		isDrawn[change.Reason] = true

		indent := 2
		if change.Reason != "" {
			p.WriteParagraph(indent, 4, plainSpan(change.Reason))
			indent = 4
		}
		sameReason := xslices.Filter(changes, func(other Change) bool { return other.Reason == change.Reason && !other.News.IsDeparture })
		p.drawPastProblemLines(indent, symbolStatus, sameReason)
	}
}

// drawPastProblemLines draws one line for each distinct problem among the changes, with the date on which it began.
func (p *terminalPage) drawPastProblemLines(indent int, symbolStatus checks.Status, changes []Change) {
	firstFound := map[string]time.Time{} // maps a check ID to the time when its oldest problem began
	repairs := map[string]string{}       // maps the key of a fixed problem to what is true now
	for _, change := range changes {
		if change.Kind == ChangeFixed {
			repairs[change.Key()] = cmp.Or(terminal.SanitizeLine(change.News.Headline.Repair), change.Check+" passes again")
		}
		if earliest := firstFound[change.Check]; earliest.IsZero() || change.Since.Before(earliest) {
			firstFound[change.Check] = change.Since
		}
	}

	// This list shows no evidence or remedies. Both fields are cleared, so that two results share a line if they differ
	// only in their evidence or remedy.
	results := changedResults(changes)
	for i := range results {
		results[i].Evidence = nil
		results[i].Steps = nil
	}
	markSelfReportedProblems(results)

	lines := mergeIntoLines(results)
	if !p.isVerbose {
		lines = summarizeLocalFaults(lines)
	}

	for _, line := range lines {
		past := p.lineText(line)
		if since := firstFound[line.check]; !since.IsZero() {
			past += "; first found on " + since.UTC().Format(time.DateOnly)
		}

		repair, isFixed := repairs[line.results[0].Key()]
		text := cmp.Or(repair, "last found: "+past)
		p.WriteParagraph(indent, indent+2, StatusSymbol(symbolStatus), plainSpan(" "+text), checkSpan(text, line.check))
		if isFixed {
			p.WriteParagraph(indent+2, indent+4, dimSpan("no longer true: "+past))
		}
	}
}
