package runner

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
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
	VerdictUndetermined   Verdict = "undetermined"    // no check failed, but some could not be judged
	VerdictNothingChecked Verdict = "nothing-checked" // none of the selected checks applies here
)

func decideVerdict(run MergedRun, findings []checks.Finding) Verdict {
	var anyFailed, anyUnknown, anyChecked bool
	for _, finding := range findings {
		switch {
		case finding.Status == checks.Pass && finding.Check.Implicit:
			// An implicit check runs without being selected, so its pass says nothing about what the user asked for.
			// It counts only if the user selected nothing but the check's own module.
			anyChecked = anyChecked || run.Asked.HasOnlyModules(checkid.SubjectOf(finding.Check.ID))
		case finding.Waived != nil, finding.Status == checks.Pass, finding.Status == checks.Warn:
			anyChecked = true
		case finding.Status == checks.Skip && finding.Original != nil:
			// A withdrawn promise of redundancy was checked, even if the run does not report its obstacle.
			anyChecked = true
		case finding.Status == checks.Fail:
			anyFailed = true
		case finding.Status == checks.Unknown:
			anyUnknown = true
		}
	}

	allSelected := run.Asked.IsAll() && len(run.Asked.skipped) == 0
	switch {
	case anyFailed && allSelected:
		return VerdictNotReady
	case anyFailed:
		return VerdictFailed
	case anyUnknown, run.Run.Interrupted, run.Partial:
		return VerdictUndetermined
	case !anyChecked:
		return VerdictNothingChecked
	case allSelected:
		return VerdictReady
	}
	return VerdictPassed
}
