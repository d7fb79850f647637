package diagnosis

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// skipHarmlessProblems turns the problems of some checks into skips in a run of "outages", unless they affect a service or
// explain another problem.
func (d *diagnosis) skipHarmlessProblems() {
	if d.Selection.Kind() != runkind.Outages {
		return
	}

	var harmless []*checks.Finding
	isPossibleCause := map[checks.FindingRef]bool{}
	for finding := range judged.Findings(d.Outputs) {
		switch {
		case finding.Status == checks.Pass, finding.Status == checks.Skip:
		case outages.IsClusterCheck(finding.Check.ID) && !isStoppedOrSplit(finding):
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
			*finding = outages.HideProblem(*finding)
		}
	}
}

func (d *diagnosis) skipNamesBehindBalancer() {
	if d.Selection.Kind() == runkind.Outages {
		availability.LeaveNamesToFullRun(d.Scope, judged.Findings(d.Outputs))
	}
}

func isStoppedOrSplit(finding *checks.Finding) bool {
	return finding.Stopped || finding.Marks.Has(mark.SeveralLeaders)
}

func showsHurtUsers(finding *checks.Finding) bool {
	return slices.ContainsFunc(finding.Effects, func(effect userservice.Effect) bool { return harmOfEffect(effect) == hurtsUsers })
}

// skipLesserClusterProblems leaves, in a run of "outages", only a stopped or split cluster, a failure that hurts users, and the
// failures behind those. It also leaves a member that is starting, if that explains a failure of another check.
func (d *diagnosis) skipLesserClusterProblems() {
	if d.Selection.Kind() != runkind.Outages {
		return
	}

	var urgent, lesser []*checks.Finding
	for finding := range judged.Findings(d.Outputs) {
		switch {
		case finding.Status == checks.Pass, finding.Status == checks.Skip:
		case !outages.IsClusterCheck(finding.Check.ID), !d.Selection.Has(finding.Check.ID):
		case finding.Marks.Has(mark.InTransition) && d.explainsFailureOutsideClusters(finding):
		case isStoppedOrSplit(finding), showsHurtUsers(finding):
			urgent = append(urgent, finding)
		default:
			lesser = append(lesser, finding)
		}
	}

	// The list grows while it is read, so that the causes of causes stay too. So does a link by which another check's failure folds.
	for i := 0; i < len(urgent); i++ {
		stays := func(finding *checks.Finding) bool {
			isLink := namesCause(finding, urgent[i]) && d.explainsFailureOutsideClusters(finding)
			return finding.Status == checks.Fail && (namesCause(urgent[i], finding) || isLink)
		}
		urgent = append(urgent, xslices.Filter(lesser, stays)...)
		lesser = slices.DeleteFunc(lesser, stays)
	}

	for _, finding := range lesser {
		*finding = skipLesserProblem(*finding)
	}
}

// skipLesserProblem returns the skip for a problem, with what an alert about the end of an outage must know of it.
func skipLesserProblem(problem checks.Finding) checks.Finding {
	skip := outages.HideProblem(problem)
	if problem.Status != checks.Unknown {
		skip.Marks.Add(mark.ShowsNoOutage)
	}
	if problem.Status == checks.Fail {
		skip.Marks.Add(mark.HidesFailure)
	}
	return skip
}

func (d *diagnosis) explainsFailureOutsideClusters(cause *checks.Finding) bool {
	for finding := range judged.Findings(d.Outputs) {
		if finding.Status == checks.Fail && !outages.IsClusterCheck(finding.Check.ID) && namesCause(finding, cause) {
			return true
		}
	}
	return false
}
