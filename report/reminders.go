package report

// This file presents what a run has left open. The omissions and the reminders share one paragraph below the verdict.

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// maxReminderRows is how many rows the reminders may add to the omissions, which are never shortened.
const maxReminderRows = 2

// withUncheckedSubjects returns the run with the subjects as its first omissions, in place of their reminders.
func (r RunInfo) withUncheckedSubjects(subjects []preinstall.Omission) RunInfo {
	r.NotChecked = slices.Concat(subjects, r.NotChecked)
	r.Reminders = slices.DeleteFunc(slices.Clone(r.Reminders), func(reminder preinstall.Reminder) bool {
		return slices.ContainsFunc(subjects, func(subject preinstall.Omission) bool {
			return checkid.SubjectOf(subject.Check) == checkid.SubjectOf(reminder.Check)
		})
	})
	return r
}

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
// "not checked: SPF and DMARC (split DNS)".
func joinUnchecked(report Report, reminders []preinstall.Reminder) string {
	unchecked := slices.Clone(report.Run.NotChecked)
	for _, reminder := range reminders {
		reason := reminder.Reason
		if reminder.Hint != "" {
			reason += "; " + reminder.Hint
		}
		unchecked = append(unchecked, preinstall.Omission{Name: reminder.Name, Reason: reason})
	}

	var clauses []string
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
