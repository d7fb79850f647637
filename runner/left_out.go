package runner

// This file judges what a run of "outages" leaves to a full one; see the packages confine and outages.

import (
	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/owners"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/probe/confine"
)

// skipLeftOut turns each finding that a refusal has left undecided into a skip. A warning or a failure stands, because the
// rest of the probe's data shows it.
func skipLeftOut(findings []checks.Finding) {
	for i, finding := range findings {
		if finding.Status == checks.Unknown && finding.ErrorCode == confine.CodeLeftOut {
			findings[i] = asLeftOut(finding)
		}
	}
}

// skipHarmlessProblems turns the problems of some checks into skips, unless they affect a service or explain another problem.
func skipHarmlessProblems(scope checks.Scope, outputs []judged.Output) {
	owners.Resolve(scope, outputs)

	isProblem := func(finding *checks.Finding) bool {
		return finding.Status != checks.Pass && finding.Status != checks.Skip
	}
	isHarmless := func(finding *checks.Finding) bool {
		return outages.ReportsOnlyHarm(finding.Check.ID) && len(finding.Effects) == 0
	}

	isPossibleCause := map[checks.FindingRef]bool{}
	for finding := range judged.Findings(outputs) {
		if isProblem(finding) && !isHarmless(finding) {
			for _, cause := range finding.Needs {
				isPossibleCause[cause] = true
			}
		}
	}

	for finding := range judged.Findings(outputs) {
		isCause := finding.Status == checks.Fail && isPossibleCause[fault.RefOf(finding)]
		if isProblem(finding) && isHarmless(finding) && !isCause {
			*finding = asLeftOut(*finding)
		}
	}
}

// asLeftOut returns the skip that stands for a finding. It keeps what a full run has found there from counting as fixed.
func asLeftOut(finding checks.Finding) checks.Finding {
	skip := finding.Check.Skip(checks.Unobserved(finding.Vantage), finding.Target, "%s", confine.ErrLeftOut)
	skip.Marks.Add(mark.SawNothing)
	return skip.Shows(finding.Effects...)
}
