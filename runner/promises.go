package runner

// This file connects the package redundancy, which withdraws promises of redundancy, to the selection, the waivers and
// the root causes of a run.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/redundancy"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/model/fault"
)

// A failureVisibility implements [redundancy.Visibility] for a run.
type failureVisibility struct{ *findingCollector }

func (v failureVisibility) IsReported(failure checks.Finding) bool {
	i := slices.IndexFunc(v.vantages, func(vantage probingNode) bool { return vantage.Node == failure.Vantage })
	applies := i < 0 || v.skipReason(v.suite.Module(failure.Check), failure.Check, v.vantages[i]) == ""
	return applies && v.run.Asked.Has(failure.Check.ID)
}

func (v failureVisibility) IsIgnored(ref checks.FindingRef, vantage string) bool {
	now := v.run.Run.Started
	failure := checks.Finding{Check: &checks.Check{ID: ref.Check()}, Target: ref.Target(), Vantage: vantage, Status: checks.Fail}

	isWaived := slices.ContainsFunc(checks.Waivers.Value(v.run.Scope), func(waiver checks.Waiver) bool {
		return waiver.Matches(failure) && waiver.RefusalReason(failure, now) == ""
	})
	isUnderMaintenance := slices.ContainsFunc(v.activeMaintenance(now), func(window checks.Waived) bool {
		return ref.IsAboutNode(window.Node)
	})
	return isWaived || isUnderMaintenance || namesIncludeCheck(v.run.Asked.skipped, ref.Check())
}

// collectBystanderWarnings adds a warning for a faulty cluster whose tolerance check applies to no probing node.
func (c *findingCollector) collectBystanderWarnings(output judged.Output) {
	hasWarned := map[*checks.Check]bool{}
	for _, report := range output.Clusters {
		check := report.Check
		if check == nil || hasWarned[check] || !c.run.Asked.Has(check.ID) {
			continue
		}

		applies := func(vantage probingNode) bool { return c.skipReason(output.Module, check, vantage) == "" }
		if slices.ContainsFunc(c.vantages, applies) {
			continue
		}

		if warning, found := redundancy.WarnBystander(output, report, failureVisibility{c}); found {
			hasWarned[check] = true
			c.findings = append(c.findings, withCheckDefaults(warning))
		}
	}
}

// attributeWithdrawnPromises makes each withdrawn promise a consequence of its obstacle's root cause, and waives it with
// that cause. If no finding reports the obstacle, the promise has no cause. The other findings must already have
// their root causes.
func attributeWithdrawnPromises(findings []checks.Finding) {
	// A problem that is waived on one node may stand on another, which is then the better cause.
	problems := map[checks.FindingRef]*checks.Finding{}
	for i := range findings {
		finding := &findings[i]
		if status := judged.OwnStatus(finding); status != checks.Fail && status != checks.Warn {
			continue
		}

		ref := fault.RefOf(finding)
		if obstacle, reportsIt := failover.ReportedObstacle(finding); reportsIt {
			ref = obstacle
		}
		if known := problems[ref]; known == nil || known.Waived != nil {
			problems[ref] = finding
		}
	}

	for i := range findings {
		promise := &findings[i]
		ref, isWithdrawn := failover.ObstacleOf(promise)
		if !isWithdrawn {
			continue
		}

		if obstacle := problems[ref]; obstacle != nil {
			promise.Cause = new(judged.RootCauseOf(obstacle))
			promise.Waived = obstacle.Waived
		}
	}
}
