package connection

import (
	"iter"
	"slices"

	"carbonio-check/checks"
)

// A ModuleOutput is what the judge of one module returned.
type ModuleOutput struct {
	Module   *checks.Module
	Findings []checks.Finding
	Clusters []checks.Cluster
}

// reportsClusters reports whether the module checks a clustered service.
func (o *ModuleOutput) reportsClusters() bool {
	return slices.ContainsFunc(o.Module.Checks, func(check *checks.Check) bool { return check.Clusters })
}

// A Run holds the outputs of all judges. They include the findings of checks that were not selected, which count as
// evidence but are not reported.
type Run struct {
	Scope   checks.Scope
	Outputs []*ModuleOutput
	// IsSelected reports whether the check with the given ID was selected.
	IsSelected func(checkID string) bool
	// UnderMaintenance lists the nodes that are expected not to respond.
	UnderMaintenance []string
}

// Explain modifies the outputs so that an isolated node or a broken connection is reported as one fault, and so that
// no outage is concluded from it.
func Explain(run Run) {
	evidence := collectEvidence(run)

	var groups []checks.Finding
	for _, vantage := range run.Scope.Vantages {
		if evidence.isolated[vantage.Node] {
			groups = append(groups, run.explainIsolation(vantage.Node, evidence)...)
		}
	}
	groups = append(groups, run.explainBrokenPairs(evidence)...)
	groups = append(groups, run.explainSilentNodes(evidence)...)

	// The groups are added last, because the evidence points into the slices of findings.
	for _, group := range groups {
		for _, output := range run.Outputs {
			if slices.Contains(output.Module.Checks, group.Check) {
				output.Findings = append(output.Findings, group)
			}
		}
	}
}

// findings returns the findings of all modules, for modification.
func (r Run) findings() iter.Seq2[*ModuleOutput, *checks.Finding] {
	return func(yield func(*ModuleOutput, *checks.Finding) bool) {
		for _, output := range r.Outputs {
			for i := range output.Findings {
				// A finding without a check is a bug in a judge, which the runner reports.
				if output.Findings[i].Check != nil && !yield(output, &output.Findings[i]) {
					return
				}
			}
		}
	}
}

func refOf(finding *checks.Finding) checks.FindingRef { return finding.Check.Ref(finding.Target) }
