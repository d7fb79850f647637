package runner

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// waiverExpiryWarningPeriod is how long before its expiry a waiver causes a warning.
const waiverExpiryWarningPeriod = 14 * 24 * time.Hour

// applyWaivers marks the findings that a waiver or a maintenance window covers. A waiver may match a finding and still
// not cover it, for example because the waiver has expired. That reason is then appended to the finding's message.
//
// It returns a warning for each waiver that expires soon or is no longer needed. The warning is reported under the
// check that the waiver names. A separate check for waivers would show up as skipped on every platform that has none.
func (c *findingCollector) applyWaivers() []checks.Finding {
	now := c.run.Run.Started
	waivers := checks.Waivers.Value(c.run.Scope)
	maintenance := c.activeMaintenance(now)

	isMatched := make([]bool, len(waivers))
	for i := range c.findings {
		finding := &c.findings[i]
		if finding.Status == checks.Pass || finding.Status == checks.Skip {
			continue
		}

		refusal := ""
		for k, waiver := range waivers {
			if !waiver.Matches(*finding) {
				continue
			}
			isMatched[k] = true
			if reason := waiver.RefusalReason(*finding, now); reason != "" {
				refusal = " (" + reason + ")"
			} else {
				finding.Waived = &checks.Waived{Until: waiver.Until, Reason: waiver.Reason}
			}
		}

		waiveForMaintenance(finding, maintenance)
		if finding.Waived == nil {
			finding.Message = checks.Textf("%s%s", finding.Message, refusal)
		}
	}

	var warnings []checks.Finding
	for k, waiver := range waivers {
		if warning, ok := c.staleWaiverWarning(waiver, isMatched[k], now); ok {
			fillNode(&warning, c.knownNodeNames())
			warnings = append(warnings, warning.WithSources(platform.SourcePolicy))
		}
	}
	return warnings
}

// activeMaintenance returns a record for each node that is under maintenance at the given time. Each record can be
// stored in a finding, to mark the finding as waived.
func (c *findingCollector) activeMaintenance(now time.Time) []checks.Waived {
	var active []checks.Waived
	for _, node := range c.run.Scope.Topology.Nodes {
		for _, window := range checks.MaintenanceWindowsSetting.Value(c.run.Scope) {
			if window.AppliesTo(node.Name) && window.IsActive(now) {
				active = append(active, checks.Waived{Until: window.Until, Reason: window.Reason, Node: node.Name})
			}
		}
	}
	return active
}

// waiveForMaintenance waives a finding from or about a node under maintenance.
// An outage is not waived, unless it is one that an administrator may plan, or only the symptom of one.
func waiveForMaintenance(finding *checks.Finding, maintenance []checks.Waived) {
	if finding.Stopped && !finding.Waivable && !finding.IsSymptom {
		return
	}

	for _, window := range maintenance {
		if finding.Vantage == window.Node || isAboutNode(finding, window.Node) {
			finding.Waived = &window
		}
	}
}

// staleWaiverWarning returns a warning if the waiver should be renewed or removed.
func (c *findingCollector) staleWaiverWarning(
	waiver checks.Waiver, isMatched bool, now time.Time,
) (checks.Finding, bool) {
	check := c.suite.Check(waiver.Check)
	basis := checks.Inferred("")
	remaining := waiver.Until.End().Sub(now)

	switch {
	case isMatched && remaining > 0 && remaining <= waiverExpiryWarningPeriod:
		return check.Warn(basis, waiver.Target, "the waiver for this check expires on %s", waiver.Until).
			WithRemedy(checks.Fixf("Fix the problem, or extend the waiver by setting until to a later date in the configuration.")), true

	case !isMatched && c.isWaivedCheckFullyJudged(waiver) && !c.areWaivedFindingsSkipped(waiver):
		return check.Warn(basis, waiver.Target, "the waiver for this check matches no finding").
			WithRemedy(checks.Fixf("Remove the waiver from the configuration, or correct its target and vantage.")), true
	}
	return checks.Finding{}, false
}

// isWaivedCheckFullyJudged reports whether the waiver's check was judged on every node that the waiver applies to,
// with no unknown finding. Only then does the lack of a matching finding prove that the waiver is not needed.
func (c *findingCollector) isWaivedCheckFullyJudged(waiver checks.Waiver) bool {
	for _, node := range c.run.Scope.Topology.Nodes {
		if waiver.MatchesVantage(node.Name) && !c.isVantage[node.Name] {
			return false
		}
	}

	anyJudged := false
	for _, finding := range c.findings {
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
// was right when it was written, and may be needed again with other data or with an earlier release.
//
// A skip without a target stands for all targets of the check on its node. Most checks have such skips on the nodes
// of other components, so these count only if the waiver is for those nodes alone.
func (c *findingCollector) areWaivedFindingsSkipped(waiver checks.Waiver) bool {
	var isSkippedOnNode, isJudgedOnNode, namesSkippedNode, namesJudgedFinding bool
	for _, finding := range c.findings {
		if finding.Check.ID != waiver.Check || !waiver.MatchesVantage(finding.Vantage) {
			continue
		}

		switch {
		case finding.Marks.Has(mark.MeetsSmallerMinimum) && waiver.Matches(finding):
			return true
		case finding.Status != checks.Skip:
			isJudgedOnNode = true
			namesJudgedFinding = namesJudgedFinding || waiver.Matches(finding)
		case finding.Target == "":
			isSkippedOnNode = true
			namesSkippedNode = namesSkippedNode || waiver.Matches(finding)
		case waiver.Matches(finding):
			return true
		}
	}
	return isSkippedOnNode && !isJudgedOnNode || namesSkippedNode && !namesJudgedFinding
}

// UnknownMaintenanceNodeNotes returns a note for each active maintenance window whose node is not in the inventory.
func (m MergedRun) UnknownMaintenanceNodeNotes() []string {
	if m.Scope.Topology.Inventory == nil {
		return nil
	}
	nodeNames := xslices.Map(m.Scope.Topology.Nodes, func(node platform.Node) string { return node.Name })

	var notes []string
	for _, window := range checks.MaintenanceWindowsSetting.Value(m.Scope) {
		if !window.IsActive(m.Run.Started) || slices.ContainsFunc(nodeNames, window.AppliesTo) {
			continue
		}

		note := "maintenance is configured for " + window.Node + ", which is not in the inventory"
		if nearest := platform.NearestWord(window.Node, nodeNames); nearest != "" {
			note += ": did you mean " + nearest + "?"
		}
		notes = append(notes, note)
	}
	return notes
}
