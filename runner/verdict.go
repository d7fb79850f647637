package runner

// This file decides the verdict, from which the exit status follows.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/diagnosis"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
)

// A Verdict is the overall result of a run.
type Verdict string

// The verdicts. "Ready" and "not ready" describe a whole node or platform, and require that every check was
// selected. "Passed" and "failed" describe a run of only some checks. Waived findings never count.
const (
	VerdictReady          Verdict = "ready"           // all checks were selected, and none failed or is unknown
	VerdictNotReady       Verdict = "not-ready"       // all checks were selected, and at least one failed
	VerdictPassed         Verdict = "passed"          // none of the selected checks failed or is unknown
	VerdictFailed         Verdict = "failed"          // at least one of the selected checks failed
	VerdictUndetermined   Verdict = "undetermined"    // no check failed, but a result is unknown, or a named subject has none
	VerdictNothingChecked Verdict = "nothing-checked" // none of the selected checks applies here
	VerdictInMaintenance  Verdict = "in-maintenance"  // the run would pass, but a maintenance window hides a problem
)

// decideVerdict returns the verdict for all that the report shows. A fault whose weight depends on a guess has the
// status Unknown by now.
func decideVerdict(run MergedRun, result diagnosis.Result, unchecked []preinstall.Omission) Verdict {
	hasStatus := map[checks.Status]bool{}
	var anyChecked, anyHiddenByWindow bool
	for finding := range xslices.Pointers(result.Findings) {
		anyChecked = anyChecked || wasChecked(run.Asked, finding)
		if finding.Waived == nil {
			hasStatus[finding.Status] = true
		} else if finding.Waived.Node != "" {
			anyHiddenByWindow = true
		}
	}

	harmsUsers := func(service availability.Status) bool {
		return service.HarmsUsers() && result.Findings[service.Finding].Waived == nil
	}
	hasFailed := hasStatus[checks.Fail] || slices.ContainsFunc(result.Services, harmsUsers)
	allSelected := run.Asked.IsAll() && len(run.Asked.skipped) == 0

	switch {
	case hasFailed && allSelected:
		return VerdictNotReady
	case hasFailed:
		return VerdictFailed
	case hasStatus[checks.Unknown], anyChecked && len(unchecked) > 0, run.Run.Interrupted, run.Partial:
		return VerdictUndetermined
	case !anyChecked:
		return VerdictNothingChecked
	case anyHiddenByWindow:
		return VerdictInMaintenance
	case allSelected:
		return VerdictReady
	}
	return VerdictPassed
}

// wasChecked reports whether the finding is a result for what the user has selected.
func wasChecked(selection Selection, finding *checks.Finding) bool {
	if finding.Status == checks.Pass && finding.Check.Implicit {
		// An implicit check runs without being selected, so its pass says nothing about what the user asked for.
		// It counts only if the user selected nothing but the check's own module.
		return selection.HasOnlyModules(checkid.SubjectOf(finding.Check.ID))
	}
	return hasResult(finding)
}

// hasResult reports whether the finding is no plain skip. A consequence and a withdrawn promise of redundancy are
// published as skips too.
func hasResult(finding *checks.Finding) bool {
	return finding.Status != checks.Skip || finding.Original != nil
}

// listUncheckedSubjects returns the subjects that the user has named, and whose checks were all skipped. It returns none
// if nothing at all was checked for one reason, because the verdict then gives that reason.
func listUncheckedSubjects(run MergedRun, findings []checks.Finding) []preinstall.Omission {
	if run.Asked.Kind() == runkind.Outages {
		return nil // That command names the checks of all components, whichever the platform has.
	}

	var anyChecked bool
	isChecked := map[string]bool{}
	skips := map[string][]*checks.Finding{}
	for finding := range xslices.Pointers(findings) {
		subject := checkid.SubjectOf(finding.Check.ID)
		anyChecked = anyChecked || wasChecked(run.Asked, finding)
		if hasResult(finding) {
			isChecked[subject] = true
		} else if !finding.Check.Implicit {
			skips[subject] = append(skips[subject], finding)
		}
	}

	var unchecked []preinstall.Omission
	for _, subject := range xslices.SortedUnique(xslices.Map(run.Asked.requested, checkid.SubjectOf)) {
		if len(skips[subject]) > 0 && !isChecked[subject] {
			skip := chooseTellingSkip(run.Scope, skips[subject])
			unchecked = append(unchecked, preinstall.Omission{
				Name:   cluster.DisplayName(subject),
				Check:  skip.Check.ID,
				Reason: cmp.Or(remote.ExplainAbsence(subject, run.Scope.Topology), skip.Message.String()),
			})
		}
	}

	hasOneReason := xslices.All(unchecked, func(subject preinstall.Omission) bool { return subject.Reason == unchecked[0].Reason })
	if !anyChecked && hasOneReason {
		return nil
	}
	return unchecked
}

// chooseTellingSkip returns the skip that best explains why a subject was not checked: that of a node to which it applies, or
// else of any node. The reasons of the control node say nothing about the platform.
func chooseTellingSkip(scope checks.Scope, skips []*checks.Finding) *checks.Finding {
	ofNodes := xslices.Filter(skips, func(skip *checks.Finding) bool {
		_, isNode := scope.Topology.Node(skip.Vantage)
		return isNode
	})
	applicable := xslices.Filter(ofNodes, func(skip *checks.Finding) bool { return !skip.Marks.Has(mark.NotApplicable) })
	return slices.Concat(applicable, ofNodes, skips)[0]
}
