package report

// This file makes every string in a report safe to display. See [terminal.SanitizeLine] for what is replaced.

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// sanitizeInPlace sanitizes each of the strings as a single line.
func sanitizeInPlace(fields ...*string) {
	for _, field := range fields {
		*field = terminal.SanitizeLine(*field)
	}
}

// sanitizeLines returns a copy of the strings, each sanitized as a single line. The result is never nil.
func sanitizeLines(lines []string) []string {
	sanitized := make([]string, len(lines))
	for i, line := range lines {
		sanitized[i] = terminal.SanitizeLine(line)
	}
	return sanitized
}

func sanitizeRunInfo(run RunInfo) RunInfo {
	sanitizeInPlace(&run.ID, &run.Tool, &run.Release, &run.Upgrade, &run.Inventory, &run.Assumed, &run.NodeSource, &run.Guess.Caveat, &run.Guess.Condition)
	for _, list := range []*[]string{&run.Config, &run.Asked, &run.Skipped, &run.Notes, &run.SkipNotes, &run.Unexamined, &run.Caveats} {
		*list = sanitizeLines(*list)
	}

	run.Scenario = checks.Scenario(terminal.SanitizeLine(string(run.Scenario)))
	run.Edition = checks.Edition(terminal.SanitizeLine(string(run.Edition)))
	if discovery := run.Discovery; discovery != nil {
		run.Discovery = &DiscoveryInfo{
			Complete: discovery.Complete,
			Sources:  sanitizeLines(discovery.Sources),
			Gaps:     sanitizeLines(discovery.Gaps),
		}
	}

	run.Premises = slices.Clone(run.Premises)
	for i := range run.Premises {
		p := &run.Premises[i]
		sanitizeInPlace((*string)(&p.Name), &p.Value, &p.Origin)
	}
	run.NotChecked = slices.Clone(run.NotChecked)
	for i := range run.NotChecked {
		omission := &run.NotChecked[i]
		sanitizeInPlace(&omission.Name, &omission.Check, &omission.Reason)
	}
	run.Reminders = slices.Clone(run.Reminders)
	for i := range run.Reminders {
		reminder := &run.Reminders[i]
		sanitizeInPlace(&reminder.Name, &reminder.Check, &reminder.Reason, &reminder.Hint)
	}
	run.FailingMethods = slices.Clone(run.FailingMethods)
	for i := range run.FailingMethods {
		failing := &run.FailingMethods[i]
		sanitizeInPlace((*string)(&failing.Method))
		failing.Checks = sanitizeLines(failing.Checks)
	}

	vantages := make([]checks.Vantage, len(run.Vantages))
	for i, vantage := range run.Vantages {
		sanitizeInPlace(&vantage.Node, &vantage.ReleaseFrom)
		vantage.Phase = checks.Phase(terminal.SanitizeLine(string(vantage.Phase)))
		vantage.Edition = checks.Edition(terminal.SanitizeLine(string(vantage.Edition)))
		vantage.OS = checks.OS{
			ID:       terminal.SanitizeLine(vantage.OS.ID),
			Version:  terminal.SanitizeLine(vantage.OS.Version),
			Codename: terminal.SanitizeLine(vantage.OS.Codename),
			Like:     terminal.SanitizeLine(vantage.OS.Like),
			Pretty:   terminal.SanitizeLine(vantage.OS.Pretty),
		}
		vantages[i] = vantage
	}
	run.Vantages = vantages
	return run
}

func sanitizeSummaries(summaries map[string]string) map[string]string {
	sanitized := map[string]string{}
	for subject, line := range summaries {
		sanitized[subject] = terminal.SanitizeLine(line)
	}
	return sanitized
}

func sanitizeCoverage(coverage runner.Coverage) runner.Coverage {
	skipped := map[string]int{}
	for reason, count := range coverage.Skipped {
		skipped[terminal.SanitizeLine(reason)] += count
	}
	coverage.Skipped = skipped
	return coverage
}

// sanitized returns the result with every string made safe to display. An invalid status becomes unknown.
func (r Result) sanitized() Result {
	sanitizeInPlace(&r.Check, &r.Target, &r.Vantage, &r.Message, &r.Pattern, &r.Reason, &r.Fingerprint, &r.Source)
	sanitizeInPlace(&r.messageForm, &r.checkTitle, &r.ownMessage, &r.node)
	r.Remedy = terminal.SanitizeText(r.Remedy)
	r.Steps = sanitizeSteps(r.Steps)
	r.Evidence = sanitizeEvidence(r.Evidence)

	if !slices.Contains(checks.Statuses, r.Status) {
		r.Status = checks.Unknown
	}
	if r.OwnStatus != "" && !slices.Contains(checks.Statuses, r.OwnStatus) {
		r.OwnStatus = checks.Unknown
	}

	for i := range r.Sources {
		sanitizeInPlace(&r.Sources[i].Title)
	}
	for _, cause := range []*Ref{r.BlockedBy, r.CausedBy} {
		if cause != nil {
			sanitizeInPlace(&cause.Check, &cause.Target)
		}
	}

	if r.Waived != nil {
		waived := *r.Waived
		sanitizeInPlace(&waived.Until, &waived.Reason, &waived.Node)
		r.Waived = &waived
	}
	if r.ungrouped != nil {
		r.ungrouped = &ungroupedVerdict{r.ungrouped.status, terminal.SanitizeLine(r.ungrouped.message)}
	}
	return r
}

// sanitizeSteps returns a sanitized copy of the steps.
// If sanitizing alters a command, the command is no longer marked as safe to automate.
func sanitizeSteps(steps checks.Remedy) checks.Remedy {
	steps = slices.Clone(steps)
	for i := range steps {
		step := &steps[i]
		if terminal.SanitizeText(step.Run) != step.Run {
			step.Repeatable = false
			step.ReadOnly = false
			step.Automation = nil
		}

		step.Automation = sanitizeEdits(step.Automation)
		step.Summary = terminal.SanitizeText(step.Summary)
		step.Node = terminal.SanitizeLine(step.Node)
		step.Run = terminal.SanitizeText(step.Run)
		step.Advice = terminal.SanitizeText(step.Advice)
	}
	return steps
}

// sanitizeEdits returns a copy of the automation, which may be nil, with sanitized edits.
func sanitizeEdits(automation *checks.Automation) *checks.Automation {
	if automation == nil {
		return nil
	}

	sanitized := *automation
	sanitized.Edits = xslices.Map(automation.Edits, func(edit checks.Edit) checks.Edit {
		sanitizeInPlace(&edit.Path, &edit.Old, &edit.New, &edit.Remark)
		return edit
	})
	return &sanitized
}

func sanitizeEvidence(evidence map[string]string) map[string]string {
	sanitized := make(map[string]string, len(evidence))
	// Sanitizing may make two names equal, so the names are visited in sorted order to get a deterministic result.
	for _, name := range slices.Sorted(maps.Keys(evidence)) {
		sanitized[terminal.SanitizeLine(name)] = terminal.SanitizeText(evidence[name])
	}
	return sanitized
}

// sanitizeIncidents returns a sanitized copy of the incidents, whose numbers and statuses follow from their content.
func sanitizeIncidents(incidents []incident.Incident) []incident.Incident {
	incidents = slices.Clone(incidents)
	for i := range incidents {
		listed := &incidents[i]
		listed.Number = i + 1
		listed.Head.Relation = ""
		listed.SetProblems(sanitizeMember(listed.Head), xslices.Map(listed.Members, sanitizeMember))

		listed.WaitingMail = xslices.Filter(listed.WaitingMail, func(mta string) bool { return shell.IsPlain(mta) })
		listed.Services = xslices.Filter(listed.Services, func(service incident.Service) bool {
			return slices.Contains(userservice.All, service.Name) && slices.Contains(userservice.States, service.State)
		})
	}
	return incidents
}

func sanitizeMember(member incident.Member) incident.Member {
	sanitizeInPlace(&member.Check, &member.Target, &member.Vantage)
	member.Causes = slices.Clone(member.Causes)
	for i := range member.Causes {
		sanitizeInPlace(&member.Causes[i].Check, &member.Causes[i].Target)
	}
	return member
}
