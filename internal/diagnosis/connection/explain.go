package connection

import (
	"iter"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
)

// reportsClusters reports whether the module checks a clustered service.
func reportsClusters(output judged.Output) bool {
	return slices.ContainsFunc(output.Module.Checks, func(check *checks.Check) bool { return check.Clusters })
}

// A Run holds the outputs of all judges. They include the findings of checks that were not selected, which count as
// evidence but are not reported.
type Run struct {
	Scope   checks.Scope
	Outputs []judged.Output
	// IsSelected reports whether the check with the given ID was selected.
	IsSelected func(checkID string) bool
	// UnderMaintenance lists the nodes that are expected not to respond.
	UnderMaintenance []string
}

// Explain modifies the outputs so that an isolated node, a faulty node or a broken connection is reported as one fault, and
// so that no outage is concluded from a node's isolation.
func Explain(run Run) {
	run.explainHungPrograms()

	evidence := collectEvidence(run)
	run.linkToWitnesses(evidence)

	var groups []checks.Finding
	for _, vantage := range run.Scope.Vantages {
		if evidence.isolated[vantage.Node] {
			groups = append(groups, run.explainIsolation(vantage.Node, evidence)...)
		}
	}

	signs := run.collectSigns(evidence)
	states := signs.concludeStates()
	run.doubtFirewalls(signs, states)
	groups = append(groups, run.explainBrokenPairs(evidence, states)...)
	groups = append(groups, run.explainNodes(signs, states)...)

	// The groups are added last, because the evidence points into the slices of findings.
	for _, group := range groups {
		for i, output := range run.Outputs {
			if slices.Contains(output.Module.Checks, group.Check) {
				run.Outputs[i].Findings = append(output.Findings, group)
			}
		}
	}
}

// isInstalled reports whether programs must run on the node. That is so on an installed platform, unless the node itself has
// reported that it is new.
func (r Run) isInstalled(node string) bool {
	isOfInstalled := func(vantage checks.Vantage) bool { return vantage.Phase == checks.Health || vantage.IsRemote }
	return r.Scope.Vantage(node).Phase != checks.Preinstall && slices.ContainsFunc(r.Scope.Vantages, isOfInstalled)
}

// findings returns the findings of all modules, for modification.
func (r Run) findings() iter.Seq2[judged.Output, *checks.Finding] {
	return func(yield func(judged.Output, *checks.Finding) bool) {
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
