package diagnosis

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/outages"
)

// skipHarmlessProblems turns the problems of some checks into skips in a run of "outages", unless they affect a service or
// explain another problem.
func (d *diagnosis) skipHarmlessProblems() {
	if !outages.IsSelectedBy(d.Selection.RequestedNames()) {
		return
	}

	var harmless []*checks.Finding
	isPossibleCause := map[checks.FindingRef]bool{}
	for finding := range judged.Findings(d.Outputs) {
		switch {
		case finding.Status == checks.Pass, finding.Status == checks.Skip:
		case outages.ReportsOnlyHarm(finding.Check.ID) && len(finding.Effects) == 0:
			harmless = append(harmless, finding)
		default:
			for _, cause := range finding.Needs {
				isPossibleCause[cause] = true
			}
		}
	}

	for _, finding := range harmless {
		isCause := finding.Status == checks.Fail && isPossibleCause[fault.RefOf(finding)]
		if finding.Marks.Has(mark.HeadsItsEffects) {
			isCause = slices.ContainsFunc(fault.NamesOf(finding), func(name checks.FindingRef) bool { return isPossibleCause[name] })
		}

		if !isCause {
			*finding = outages.LeaveToFullRun(*finding)
		}
	}
}
