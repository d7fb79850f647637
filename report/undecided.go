package report

// This file tells the reader of a run of only some checks what a run of all checks might still fail. People run a check
// alone to see whether their repair has worked, so they must not take such a result for a yes.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// maxDecidingChecks is the most checks that a command names. It names the subjects of a longer list.
const maxDecidingChecks = 3

// An undecidedCheck has not failed, but might in a run with further checks.
type undecidedCheck struct {
	id string
	// needs lists those checks, or their subjects.
	needs []string
}

// findUndecidedChecks returns the checks whose deciding checks the run lacks. It does not ask for one that the user has skipped.
func findUndecidedChecks(run RunInfo, findings []checks.Finding) []undecidedCheck {
	hasRun, hasFailed := map[string]bool{}, map[string]bool{}
	for finding := range xslices.Pointers(findings) {
		hasRun[finding.Check.ID] = true
		if judged.OwnStatus(finding) == checks.Fail {
			hasFailed[finding.Check.ID] = true
		}
	}
	isMissing := func(id string) bool {
		return !hasRun[id] && !slices.Contains(run.Skipped, id) && !slices.Contains(run.Skipped, checkid.SubjectOf(id))
	}

	var undecided []undecidedCheck
	for finding := range xslices.Pointers(findings) {
		id, needs := finding.Check.ID, xslices.Filter(finding.Marks.DecidingChecks(), isMissing)
		if len(needs) == 0 || hasFailed[id] || slices.ContainsFunc(undecided, func(check undecidedCheck) bool { return check.id == id }) {
			continue
		}

		if len(needs) > maxDecidingChecks {
			needs = xslices.SortedUnique(xslices.Map(needs, checkid.SubjectOf))
		}
		undecided = append(undecided, undecidedCheck{id, needs})
	}
	return undecided
}

func (c undecidedCheck) reminder() preinstall.Reminder {
	return preinstall.Reminder{Name: "whether " + c.id + ` fails in "all"`, Check: c.id, Reason: "that depends on " + english.List(c.needs)}
}

// withDecidingCommand returns the line of the reminders, with the command that decides the undecided checks.
func (r Report) withDecidingCommand(reminders string) verdictLimit {
	return verdictLimit{text: reminders, purpose: "To decide", command: r.decidingCommand()}
}

// decidingCommand returns the command that repeats the run with the checks that it lacks, or "" if it lacks none.
func (r Report) decidingCommand() string {
	if len(r.undecided) == 0 {
		return ""
	}

	var names []string
	if r.options.Invocation.Command != "" { // For stored observations, the command runs all checks anyway.
		for _, check := range r.undecided {
			names = xslices.AppendMissing(names, check.needs...)
		}
	}

	if r.Run.Login.IsKnown || len(r.Run.Vantages) > 1 {
		return r.checkCommand(playbookFile, names...)
	}
	return r.checkCommand(noFixFile, names...)
}
