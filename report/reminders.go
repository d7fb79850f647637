package report

// This file presents what a run has left open. The omissions and the reminders share one paragraph below the verdict.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// maxReminderRows is how many rows the reminders may add to the omissions, which are never shortened.
const maxReminderRows = 2

// drawUnchecked draws the longest wording whose reminders fit into maxReminderRows. A verbose page has no such limit.
func (p *terminalPage) drawUnchecked(report Report) {
	countRows := func(limit verdictLimit) int {
		draft := *p
		draft.Canvas = terminal.NewCanvas(p.term)
		draft.drawVerdictLimit(verdictLimit{text: limit.text})
		return draft.RowCount(draft.Width())
	}

	withoutReminders := report
	withoutReminders.Run.Reminders = nil
	if report.options.ShowsOnlyProblems {
		report = withoutReminders
	}

	maxRows := maxReminderRows
	for _, omissions := range describeUnchecked(withoutReminders) {
		maxRows += countRows(omissions)
	}

	versions := describeUnchecked(report)
	for i, version := range versions {
		if p.isVerbose || countRows(version) <= maxRows || i == len(versions)-1 {
			p.drawVerdictLimit(version)
			return
		}
	}
}

// describeUnchecked returns ever shorter wordings of what the run has left open, or nil if that is nothing.
func describeUnchecked(report Report) []verdictLimit {
	reminders := slices.Clone(report.Run.Reminders)
	if report.Verdict == runner.VerdictNothingChecked {
		// The undecided checks stand first. They may be the reason why nothing was checked.
		reminders = reminders[:min(len(report.undecided), len(reminders))]
	}
	if len(reminders) > 0 {
		return xslices.Map(shortenReminders(report, reminders), report.withDecidingCommand)
	}

	if text := joinUnchecked(report, nil); text != "" {
		return []verdictLimit{{text: text}}
	}
	return nil
}

// shortenReminders returns ever shorter wordings with the reminders, which it modifies. The hints go first, then the
// reasons, and last the names.
func shortenReminders(report Report, reminders []preinstall.Reminder) []string {
	versions := []string{joinUnchecked(report, reminders)}
	for i := range reminders {
		reminders[i].Hint = ""
		if len(reminders[i].FailsOn) > 0 {
			reminders[i].Reason = "" // Its clause is complete without one.
		}
	}
	versions = append(versions, joinUnchecked(report, reminders))

	for _, last := range slices.Backward(slices.Clone(reminders)) {
		for i := range reminders {
			if reminders[i].Reason == last.Reason {
				reminders[i].Reason = ""
			}
		}
		versions = append(versions, joinUnchecked(report, reminders)+"; see -v")
	}
	for shown := len(reminders) - 1; shown > 0; shown-- {
		versions = append(versions, fmt.Sprintf("%s; -v shows %d more", joinUnchecked(report, reminders[:shown]), len(reminders)-shown))
	}
	return versions
}

// joinUnchecked returns the report's omissions with the reminders, as in
// "video cannot use the S3 bucket; not checked: SPF and DMARC (split DNS)".
func joinUnchecked(report Report, reminders []preinstall.Reminder) string {
	shortNames := english.ShortenNodeNames(report.AllNodeNames())

	var clauses []string
	unchecked := slices.Clone(report.Run.NotChecked)
	for _, reminder := range reminders {
		reason := reminder.Reason
		if reminder.Hint != "" {
			reason += "; " + reminder.Hint
		}
		if len(reminder.FailsOn) == 0 {
			unchecked = append(unchecked, preinstall.Omission{Name: reminder.Name, Reason: reason})
			continue
		}

		nodes := xslices.Map(reminder.FailsOn, func(node string) string { return cmp.Or(shortNames[node], node) })
		clauses = append(clauses, withReason(listWithAnd(nodes, maxNamesInList)+" cannot use "+reminder.Name, reason))
	}

	if len(unchecked) > 0 {
		clauses = append(clauses, "not checked: "+describeOmissions(unchecked))
	}
	if missingRoot := describeMissingRoot(report); missingRoot != "" {
		clauses = append(clauses, missingRoot)
	}
	return strings.Join(clauses, "; ")
}

func withReason(text, reason string) string {
	if reason == "" {
		return text
	}
	return text + " (" + reason + ")"
}
