package runner

import (
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A vantageNode is a vantage together with its entry in the topology.
type vantageNode struct {
	checks.Vantage
	node       platform.Node
	inTopology bool // false for a machine outside the platform, whose node is the zero value
}

func newVantageNode(scope checks.Scope, vantage checks.Vantage) vantageNode {
	node, inTopology := scope.Topology.Node(vantage.Node)
	return vantageNode{Vantage: vantage, node: node, inTopology: inTopology}
}

// skipReason returns why the check does not apply to this vantage, or "" if it applies.
// A check that the user named and configured runs whatever the node's components are.
func (v vantageNode) skipReason(
	module *checks.Module, check *checks.Check, selection Selection, scope checks.Scope,
) string {
	if reason := phaseSkipReason(check, scope, v.Vantage); reason != "" {
		return reason
	}

	hasInventory := scope.Topology.Inventory != nil
	switch {
	case hasInventory && !v.inTopology && !module.RunsAnywhere:
		return "this machine is not a node of the platform"
	case len(check.Components) == 0, v.node.Has(check.Components...):
		return ""
	case check.Wants != nil && selection.IsNamed(check.ID) && check.Wants.Given(scope):
		return ""
	case len(v.node.Components) == 0 && !hasInventory:
		return "the components of this node are unknown without an inventory (-i)"
	}

	titles := xslices.Map(check.Components, platform.Component.Title)
	return "no " + strings.Join(titles, ", ") + " on this node"
}

// phaseSkipReason returns why the check does not apply in the vantage's phase, or "" if it applies.
func phaseSkipReason(check *checks.Check, scope checks.Scope, vantage checks.Vantage) string {
	switch {
	case len(check.Phases) == 0, slices.Contains(check.Phases, vantage.Phase):
		return ""
	case vantage.Phase != checks.Health:
		return "Carbonio is not installed yet"
	case !slices.Contains(check.Phases, checks.Upgrade):
		return "only before the installation"
	case scope.Upgrade.IsZero():
		return "only before an upgrade (--phase upgrade --to RELEASE)"
	}
	return ""
}

// PredictSkipReasons returns the reason for each selected check that a run on this machine would skip.
//
// It judges a run that is interrupted before it starts. The only probes that do run are those that find out
// whether this machine is a control node. A check that needs other probe results to know that it does not apply
// therefore gets no reason.
func PredictSkipReasons(
	ctx context.Context, suite checks.Suite, selection Selection, scope checks.Scope, host checks.Host, options Options,
) (map[*checks.Check]string, error) {
	plan := NewPlan(ctx, suite, selection, scope, host, options.withDefaults().Timeout)
	self := newVantageNode(scope, scope.Self())

	merged, err := Merge([]Node{{
		Asked:        selection,
		Scope:        scope,
		Planned:      plan.Targets(),
		Observations: Observe(ctx, plan.dryRun(suite, self.Node), host, self.Node, options),
	}})
	if err != nil {
		return nil, err
	}
	merged.Scope.Settings = scope.Settings

	outcomes := map[*checks.Check]checkOutcome{}
	for _, finding := range Judge(suite, merged).Findings {
		outcomes[finding.Check] = outcomes[finding.Check].including(&finding)
	}

	reasons := map[*checks.Check]string{}
	for check, outcome := range outcomes {
		if isConcluded(check) { // Its findings mean nothing, because its inputs were not probed.
			reasons[check] = self.skipReason(suite.Module(check), check, selection, scope)
		} else if !outcome.judged && !outcome.unknown {
			reasons[check] = outcome.skipReason
		}
	}
	return reasons, nil
}

// dryRun returns a plan that runs only the probes that examine this machine as a control node.
// It records every other probe as interrupted.
func (p Plan) dryRun(suite checks.Suite, vantage string) Plan {
	anywhereSubjects := subjectsThatRunAnywhere(suite)

	dry := Plan{failures: p.failures}
	for _, probe := range p.probes {
		if slices.Contains(anywhereSubjects, probe.subject) && probe.isLocal() && probe.Target.Node == "" {
			dry.probes = append(dry.probes, probe)
			continue
		}

		dry.failures = append(dry.failures, checks.Observation{
			Subject: probe.subject,
			Kind:    probe.Kind,
			Target:  probe.Target,
			Vantage: vantage,
			Unseen:  &checks.ProbeError{Code: checks.CodeInterrupted},
		})
	}
	return dry
}
