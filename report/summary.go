package report

// This file describes a run as a whole: its verdict, its counts and its circumstances.

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

// verdictHeadline returns the verdict in capitals, such as "NOT READY".
func verdictHeadline(report Report) string {
	if release := report.Run.Upgrade; release != "" {
		switch report.Verdict {
		case runner.VerdictReady:
			return "FIT TO UPGRADE to " + release
		case runner.VerdictNotReady:
			return "NOT FIT TO UPGRADE to " + release
		}
	}
	return strings.ToUpper(strings.ReplaceAll(string(report.Verdict), "-", " "))
}

// partialRunSuffix returns a suffix such as " (only dns)" if the verdict does not cover all checks and nodes.
func partialRunSuffix(report Report) string { return describePartialRun(report, maxNamesInList) }

// describePartialRun is like partialRunSuffix, with up to maxNames names in each list.
func describePartialRun(report Report, maxNames int) string {
	observedCount, nodeCount := len(report.platformVantages()), len(report.Platform.Nodes)
	requested, skipped := report.typedNames(), report.Run.Skipped

	switch {
	case report.Verdict == runner.VerdictNothingChecked:
		return ""
	case report.Verdict == runner.VerdictReady && observedCount > 1 && observedCount < nodeCount:
		return fmt.Sprintf(" (%d of %s)", observedCount, english.Count(nodeCount, "node"))
	case report.hasReachedNoNode():
		return " (only the control node)"
	case len(requested) > 0 && len(skipped) > 0:
		return " (only " + listWithAnd(requested, maxNames) +
			", without " + listWithAnd(skipped, maxNames) + ")"
	case len(requested) > 0:
		return " (only " + listWithAnd(requested, maxNames) + ")"
	case len(skipped) > 0:
		return " (without " + listWithAnd(skipped, maxNames) + ")"
	}
	return ""
}

// typedNames returns the subjects and checks as the user has named them, without those that a command has added.
func (r Report) typedNames() []string {
	names := r.Run.Asked
	if r.isOutagesRun() {
		names = append([]string{"outages"}, slices.DeleteFunc(slices.Clone(names), outages.IsStandardCheck)...)
	}

	isImplicit := map[string]bool{}
	for _, module := range r.modules {
		for _, check := range module.Checks {
			isImplicit[check.ID] = check.Implicit && len(names) > 1
		}
	}
	return xslices.Filter(names, func(name string) bool {
		subject := checkid.SubjectOf(name)
		return !isImplicit[name] && (name == subject || !slices.Contains(names, subject))
	})
}

// hasReachedNoNode reports whether "fleet" has results only from the machine on which it was started. The checks of that
// machine then stand in place of those that the user has requested.
func (r Report) hasReachedNoNode() bool {
	return len(r.Run.Vantages) == 1 && slices.ContainsFunc(r.Findings, func(result Result) bool {
		return result.checkDefinition().Implicit && (result.IsProblem() || result.isBlocked()) && slices.Contains(r.Run.Asked, result.Check)
	})
}

// describeCounts returns a text such as "8 problems, 10 warnings". The numbers are those of the entries that the report
// lists. Passes are counted only if nothing failed. If nothing was checked, it returns the reasons instead.
func describeCounts(report Report) string {
	counts := report.overview().counts

	var failures []string
	if counts.problems > 0 {
		failures = append(failures, english.Count(counts.problems, "problem"))
	}
	if counts.outages > 0 {
		failures = append(failures, english.Count(counts.outages, "outage"))
	}
	return addLesserCounts(report, failures)
}

// explainCounts is like describeCounts, but for people; see [explainFailures].
func explainCounts(report Report) string { return addLesserCounts(report, explainFailures(report)) }

// addLesserCounts returns the parts about the failures, followed by the counts of all other results.
func addLesserCounts(report Report, parts []string) string {
	if report.Verdict == runner.VerdictNothingChecked {
		return explainNothingChecked(report)
	}

	overview := report.overview()
	counts := overview.counts

	if count := len(overview.waivedOutages); count > 0 {
		parts = append(parts, english.Count(count, "accepted outage"))
	}
	if counts.warnings > 0 {
		warnings := english.Count(counts.warnings, "warning")
		if report.options.FailOnWarn {
			warnings += " (--fail-on warn)"
		}
		parts = append(parts, warnings)
	}
	if counts.unknown > 0 {
		parts = append(parts, fmt.Sprintf("%d unknown", counts.unknown))
	}
	if count := len(report.unchecked); count > 0 {
		parts = append(parts, english.Count(count, "subject")+" not checked")
	}
	if count := report.Summary.Waived; count > 0 {
		parts = append(parts, fmt.Sprintf("%d waived", count))
	}
	if report.Summary.Fail == 0 {
		parts = append(parts, fmt.Sprintf("%d passed", report.Summary.Pass))
	}
	return strings.Join(parts, ", ")
}

// explainNothingChecked returns the two most frequent reasons for which checks were skipped.
func explainNothingChecked(report Report) string {
	reasons := skipReasonsByFrequency(report.Coverage.Skipped)
	if len(reasons) == 0 {
		return "nothing was requested"
	}

	reasons = reasons[:min(len(reasons), 2)]

	// A second setting is of no use without the first.
	ofSettings := xslices.Map(report.skipsForSettings(), func(skip Result) string { return skip.Message })
	if len(cluster.Difference(reasons, ofSettings)) == 0 {
		return reasons[0]
	}
	return strings.Join(reasons, "; ")
}

// skipReasonsByFrequency returns the skip reasons, the most frequent first.
func skipReasonsByFrequency(skipCounts map[string]int) []string {
	return slices.SortedStableFunc(maps.Keys(skipCounts), func(a, b string) int {
		return cmp.Or(cmp.Compare(skipCounts[b], skipCounts[a]), cmp.Compare(a, b))
	})
}

// skipsForSettings returns the results of the checks that lack the setting that they want.
func (r Report) skipsForSettings() []Result {
	return xslices.Filter(r.Findings, func(result Result) bool { return result.lacksSetting })
}

// listMissingSettings returns the flags and settings whose absence made checks skip, separated by commas.
func listMissingSettings(report Report) string {
	names := xslices.Map(report.skipsForSettings(), func(skip Result) string {
		setting := skip.checkDefinition().Wants.About()
		if setting.Flag != "" {
			return "--" + setting.Flag
		}
		return setting.Key
	})
	return strings.Join(xslices.SortedUnique(names), ", ")
}

// describeDuration returns how long the run took, such as "1.2 s" or "0.4 s, interrupted".
func describeDuration(run RunInfo) string {
	text := fmt.Sprintf("%.1f s", max(run.Duration, 0).Seconds())
	if run.Interrupted {
		text += ", interrupted"
	}
	return text
}

// describeRestartPlan returns a summary of the order in which to restart the nodes, followed by one item for each step.
// It returns nil unless the user has asked for such a plan.
func describeRestartPlan(report Report) []string {
	for _, result := range report.Findings {
		if !result.checkDefinition().Plan || result.Status != checks.Pass || !isPlanWanted(report.Run, result) {
			continue
		}

		plan := []string{result.Message}
		for step := range strings.Lines(result.Evidence[evidenceGot]) {
			plan = append(plan, strings.TrimSpace(step))
		}
		return plan
	}
	return nil
}

// isPlanWanted reports whether the user has asked for a plan: by the name of its check or subject, or by asking about
// an upgrade, if the check exists for upgrades.
func isPlanWanted(run RunInfo, plan Result) bool {
	return slices.Contains(plan.checkDefinition().Phases, checks.Upgrade) ||
		slices.Contains(run.Asked, plan.Check) || slices.Contains(run.Asked, plan.Subject())
}
