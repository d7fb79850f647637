package runner

// This file tells the package redundancy, which withdraws promises of redundancy, which checks a run reports.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/diagnosis/redundancy"
)

func (c *findingCollector) IsReported(failure checks.Finding) bool {
	i := slices.IndexFunc(c.vantages, func(vantage probingNode) bool { return vantage.Node == failure.Vantage })
	applies := i < 0 || c.exclusionOf(c.suite.Module(failure.Check), failure.Check, c.vantages[i]).reason == ""
	return applies && c.run.Asked.Has(failure.Check.ID)
}

func (c *findingCollector) IsSkipped(checkID string) bool {
	return namesIncludeCheck(c.run.Asked.skipped, checkID)
}

// collectBystanderWarnings adds a warning for a faulty cluster whose tolerance check applies to no probing node.
func (c *findingCollector) collectBystanderWarnings(output judged.Output, visibility redundancy.Visibility) {
	hasWarned := map[*checks.Check]bool{}
	for _, report := range output.Clusters {
		check := report.Check
		if check == nil || hasWarned[check] || !c.run.Asked.Has(check.ID) {
			continue
		}

		applies := func(vantage probingNode) bool { return c.exclusionOf(output.Module, check, vantage).reason == "" }
		if slices.ContainsFunc(c.vantages, applies) {
			continue
		}

		if warning, found := redundancy.WarnBystander(output, report, visibility); found {
			hasWarned[check] = true
			c.findings = append(c.findings, withCheckDefaults(warning))
		}
	}
}
