package diagnosis

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

// This file warns of a waiver that expires soon or is no longer needed. The warning is reported under the check that the
// waiver names. A separate check for waivers would show up as skipped on every platform that has none.

// waiverExpiryWarningPeriod is how long before its expiry a waiver causes a warning.
const waiverExpiryWarningPeriod = 14 * 24 * time.Hour

// waiverRepair is true however a warning ends: by an edit of the waiver, by its expiry, or by the end of its problem.
const waiverRepair = "the warning about a waiver has ended"

// addWaiverWarnings adds the warnings that applyWaivers has prepared.
func (d *diagnosis) addWaiverWarnings() {
	isNode := judged.NodeNames(d.Scope)
	for _, warning := range d.waiverWarnings {
		judged.FillNode(&warning, isNode)
		warning.Marks.Add(mark.AboutWaiver)
		d.graph.Add(warning.WithSources(platform.SourcePolicy))
	}
}

// staleWaiverWarning returns a warning if the waiver should be renewed or removed.
func (d *diagnosis) staleWaiverWarning(waiver checks.Waiver, isMatched bool) (checks.Finding, bool) {
	check := d.Suite.Check(waiver.Check)
	basis := checks.Inferred("")
	remaining := waiver.Until.End().Sub(d.Started)

	switch {
	case isMatched && remaining > 0 && remaining <= waiverExpiryWarningPeriod:
		warning := check.Warn(basis, waiver.Target, "the waiver for this check expires on %s", waiver.Until).
			WithRemedy(checks.Fixf("Fix the problem, or extend the waiver by setting until to a later date in the configuration."))
		lastDay := waiver.Until.End().Add(-time.Second).Format(headline.DayLayout)
		return headline.Mark(warning, "a waiver expires on "+lastDay, waiverRepair), true

	case !isMatched && d.isWaivedCheckFullyJudged(waiver) && !d.areWaivedFindingsSkipped(waiver):
		warning := check.Warn(basis, waiver.Target, "the waiver for this check matches no finding").
			WithRemedy(checks.Fixf("Remove the waiver from the configuration, or correct its target and vantage."))
		return headline.Mark(warning, "a waiver is no longer needed", waiverRepair), true
	}
	return checks.Finding{}, false
}

// isWaivedCheckFullyJudged reports whether the waiver's check was judged on every node that the waiver applies to,
// with no unknown finding. Only then does the lack of a matching finding prove that the waiver is not needed.
func (d *diagnosis) isWaivedCheckFullyJudged(waiver checks.Waiver) bool {
	if name := custom.NameIn(waiver.Check, waiver.Target); name != "" && !d.Scope.IsSelected(custom.ID(name)) {
		return false
	}

	isVantage := map[string]bool{}
	for _, vantage := range d.Scope.Vantages {
		isVantage[vantage.Node] = true
	}
	for _, node := range d.Scope.Topology.Nodes {
		if waiver.MatchesVantage(node.Name) && !isVantage[node.Name] {
			return false
		}
	}

	anyJudged := false
	for _, finding := range d.graph.Vertices {
		if finding.Check.ID != waiver.Check {
			continue
		}
		if finding.Status == checks.Unknown {
			return false
		}
		anyJudged = anyJudged || finding.Status != checks.Skip
	}
	return anyJudged
}

// areWaivedFindingsSkipped reports whether a waiver is for findings that do not apply. Such a waiver is not stale: it
// was right when it was written, and may be needed again with other data.
//
// A skip without a target stands for all targets of the check on its node. Most checks have such skips on the nodes
// of other components, so these count only if the waiver is for those nodes alone.
func (d *diagnosis) areWaivedFindingsSkipped(waiver checks.Waiver) bool {
	var isSkippedOnNode, isJudgedOnNode, namesSkippedNode, namesJudgedFinding bool
	for _, finding := range d.graph.Vertices {
		if finding.Check.ID != waiver.Check || !waiver.MatchesVantage(finding.Vantage) {
			continue
		}

		switch {
		case finding.Marks.Has(mark.HasTransientTargets):
			return true
		case finding.Status != checks.Skip:
			isJudgedOnNode = true
			namesJudgedFinding = namesJudgedFinding || waiver.Matches(*finding.Finding)
		case finding.Target == "":
			isSkippedOnNode = true
			namesSkippedNode = namesSkippedNode || waiver.Matches(*finding.Finding)
		case waiver.Matches(*finding.Finding):
			return true
		}
	}
	return isSkippedOnNode && !isJudgedOnNode || namesSkippedNode && !namesJudgedFinding
}
