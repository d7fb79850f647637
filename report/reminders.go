package report

// This file presents the reminders, which share one short paragraph below the verdict.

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

const maxReminderRows = 2

// drawReminders draws the longest wording that fits into maxReminderRows. A verbose page has no such limit.
func (p *terminalPage) drawReminders(report Report) {
	versions := describeReminders(report)
	for i, text := range versions {
		draft := *p
		draft.Canvas = terminal.NewCanvas(p.term)
		draft.drawVerdictLimit(verdictLimit{text: text})

		if p.isVerbose || draft.RowCount(draft.Width()) <= maxReminderRows || i == len(versions)-1 {
			p.drawVerdictLimit(report.withDecidingCommand(text))
			return
		}
	}
}

// describeReminders returns ever shorter wordings of the reminders. The hints go first, then the reasons, and last the names.
func describeReminders(report Report) []string {
	reminders := slices.Clone(report.Run.Reminders)
	if report.Verdict == runner.VerdictNothingChecked {
		// The undecided checks stand first. They may be the reason why nothing was checked.
		reminders = reminders[:min(len(report.undecided), len(reminders))]
	}
	if len(reminders) == 0 {
		return nil
	}

	shortNames := english.ShortenNodeNames(report.AllNodeNames())
	versions := []string{joinReminders(reminders, shortNames)}
	for i := range reminders {
		reminders[i].Hint = ""
		if len(reminders[i].FailsOn) > 0 {
			reminders[i].Reason = "" // Its clause is complete without one.
		}
	}
	versions = append(versions, joinReminders(reminders, shortNames))

	for _, last := range slices.Backward(slices.Clone(reminders)) {
		for i := range reminders {
			if reminders[i].Reason == last.Reason {
				reminders[i].Reason = ""
			}
		}
		versions = append(versions, joinReminders(reminders, shortNames)+"; see -v")
	}
	for shown := len(reminders) - 1; shown > 0; shown-- {
		versions = append(versions, fmt.Sprintf("%s; -v shows %d more", joinReminders(reminders[:shown], shortNames), len(reminders)-shown))
	}
	return versions
}

// joinReminders returns a text such as "video cannot use the S3 bucket; not checked: SPF and DMARC (split DNS)".
func joinReminders(reminders []preinstall.Reminder, shortNames map[string]string) string {
	var clauses []string
	var unchecked []preinstall.Omission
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
	return strings.Join(clauses, "; ")
}

func withReason(text, reason string) string {
	if reason == "" {
		return text
	}
	return text + " (" + reason + ")"
}
