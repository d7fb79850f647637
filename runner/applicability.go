package runner

import (
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A probingNode is a node that ran probes, together with its entry in the platform's topology.
type probingNode struct {
	checks.Vantage
	node platform.Node
	// inTopology is false for a machine outside the platform, such as Ansible's control node.
	// The topology entry is then the zero value.
	inTopology bool
}

func newProbingNode(scope checks.Scope, vantage checks.Vantage) probingNode {
	node, inTopology := scope.Topology.Node(vantage.Node)
	return probingNode{Vantage: vantage, node: node, inTopology: inTopology && !pernode.IsUnlisted(scope, vantage.Node)}
}

// An exclusion says why a check does not run on a node. The zero value means that it runs.
type exclusion struct {
	reason string
	// isForOthers is set if the check is for another phase, role or kind of platform, and so leaves nothing open.
	isForOthers bool
	// lacksSetting is set if the check would run with the setting that it wants.
	lacksSetting bool
}

// notConfigured returns the exclusion of a check whose required setting the user has not given.
func notConfigured(required checks.AnySetting) exclusion {
	info := required.About()
	name := info.Key + " in the configuration (-c)"
	if info.Flag != "" {
		name = "--" + info.Flag
	}
	return exclusion{reason: "not configured: " + name, lacksSetting: true}
}

func (e exclusion) finding(check *checks.Check, node string) checks.Finding {
	skip := check.Skip(checks.Unobserved(node), "", "%s", e.reason)
	if e.lacksSetting {
		skip.Marks.Add(mark.LacksSetting)
	}
	if e.isForOthers {
		return pernode.NotApplicable(skip)
	}
	return skip
}

// exclusionOf returns why the check does not apply to this node. A check normally applies only to nodes with certain
// components. That limit is lifted if the user asked for the check by name and also gave the setting that the check requires.
func (v probingNode) exclusionOf(
	module *checks.Module, check *checks.Check, selection Selection, scope checks.Scope,
) exclusion {
	if v.IsRemote {
		if reason := remote.ExplainAbsence(module.Name, scope.Topology); reason != "" {
			return exclusion{reason: reason}
		}
		if check.NeedsNode != "" {
			return exclusion{reason: "can be checked only on the node itself"}
		}
	}
	if excluded := exclusionByPhase(check, scope, v.Vantage); excluded.reason != "" {
		return excluded
	}

	if reason := scenarioSkipReason(check, scope); reason != "" && !isSkippedByTarget(check, scope) {
		return exclusion{reason: reason, isForOthers: scope.Topology.IsMembershipKnown()}
	}

	hasInventory := scope.Topology.InventoryOrList() != nil
	isRequested := check.Wants != nil && selection.IsNamed(check.ID) && check.Wants.Given(scope)
	switch {
	case v.IsRemote:
		return exclusion{}
	case isRequested && (scope.Topology.HostList != nil || len(check.Components) == 0):
		return exclusion{} // This includes the control node, which has the files of a new certificate.
	case hasInventory && !v.inTopology && !module.RunsAnywhere:
		return exclusion{reason: "this machine is not a node of the platform", isForOthers: true}
	case v.waitsToBeNamed(check, scope):
		if named, _ := soleserver.NamedSetting.Value(scope); named == check.Wants.Name() {
			return exclusion{}
		}
		return exclusion{reason: "with a list of names, this runs before the installation only if you name it"}
	case len(check.Components) == 0, v.node.Has(check.Components...), isRequested, v.mayNeed(check, scope):
		return exclusion{}
	case check.Wants != nil && soleserver.MayBe(scope, v.Node) && !check.Wants.Given(scope):
		return notConfigured(check.Wants)
	case len(v.node.Components) == 0 && !scope.Topology.IsMembershipKnown(), soleserver.MayBe(scope, v.Node):
		return exclusion{reason: "the components of this node are unknown without an inventory (-i)"}
	}

	titles := xslices.Map(check.Components, platform.Component.Title)
	return exclusion{reason: "this node has no " + strings.Join(titles, " or "), isForOthers: true}
}

// mayNeed reports whether the check is for components that the node has if it is a single server, while its roles are
// unknown. Such a check runs, but its problems are guesses.
func (v probingNode) mayNeed(check *checks.Check, scope checks.Scope) bool {
	return len(check.Components) > 0 && check.Wants == nil && soleserver.MayBe(scope, v.Node) &&
		soleserver.Node(v.Node).Has(check.Components...)
}

// waitsToBeNamed reports whether the check would try a setting for some components, such as a bucket, on a listed node
// before the installation. The setting's secrets must not go to a node on a guess, not even to the only one of the list.
func (v probingNode) waitsToBeNamed(check *checks.Check, scope checks.Scope) bool {
	return scope.Topology.HostList != nil && v.Phase == checks.Preinstall && triesSettingOfRole(check) && check.Wants.Given(scope)
}

// triesSettingOfRole reports whether the check tries a setting that only some components need.
func triesSettingOfRole(check *checks.Check) bool {
	return check.Wants != nil && len(check.Components) > 0
}

// scenarioSkipReason returns why the check does not apply to the platform's scenario, or "" if it applies.
func scenarioSkipReason(check *checks.Check, scope checks.Scope) string {
	if len(check.Scenarios) == 0 || slices.Contains(check.Scenarios, scope.Scenario()) {
		return ""
	}
	return "not needed in the " + scope.Scenario().Title() + " scenario"
}

// isSkippedByTarget reports whether a check for several servers is judged, and each of its findings then skipped.
// Releases have written these findings for a single server with a partial discovery, and their JUnit names are promised.
func isSkippedByTarget(check *checks.Check, scope checks.Scope) bool {
	return scope.IsSingleServer() && scope.Topology.IsPartlyDiscovered() && checks.ScenarioSetting.Value(scope) == "" &&
		slices.Contains(check.Scenarios, checks.MultiServer) && !slices.Contains(check.Scenarios, checks.SingleServer)
}

// exclusionByPhase returns why the check does not apply in the node's phase, such as before the installation.
func exclusionByPhase(check *checks.Check, scope checks.Scope, vantage checks.Vantage) exclusion {
	switch {
	case len(check.Phases) == 0, slices.Contains(check.Phases, vantage.Phase):
		return exclusion{}
	case vantage.Stage.IsPartial() && check.ReportsStage == vantage.Stage:
		return exclusion{}
	case vantage.Stage == stage.Unfinished && slices.Contains(check.Phases, checks.Health):
		return exclusion{reason: "the installation is not finished"}
	case vantage.Stage != stage.Unfinished && vantage.Phase != checks.Health:
		return exclusion{reason: "Carbonio is not installed yet", isForOthers: true}
	case !slices.Contains(check.Phases, checks.Upgrade):
		return exclusion{reason: "applies only before installation", isForOthers: true}
	case scope.Upgrade.IsZero():
		return exclusion{reason: "applies only before an upgrade (--phase upgrade --to RELEASE)", isForOthers: true}
	}
	return exclusion{}
}

// PredictSkipReasons returns the reason for each selected check that a run on this machine would skip.
//
// To find them, it judges a dry run, which runs only the probes that detect an Ansible control node.
// It therefore misses a skip that depends on the results of other probes.
func PredictSkipReasons(
	ctx context.Context, suite checks.Suite, selection Selection, scope checks.Scope, host checks.Host, options Options,
) (map[*checks.Check]string, error) {
	plan := NewPlan(ctx, suite, selection, scope, host, options.withDefaults().Timeout)
	self := newProbingNode(scope, withPhasesOfStages(scope).Self())

	merged, err := Merge([]Node{{
		Asked:        selection,
		Scope:        scope,
		Planned:      plan.Targets(),
		Observations: Observe(ctx, plan.asDryRun(suite, self.Node), host, self.Node, options),
	}})
	if err != nil {
		return nil, err
	}
	merged.Scope.Settings = scope.Settings

	outcomes := map[*checks.Check]findingsSummary{}
	for _, finding := range Judge(suite, merged).Findings {
		outcomes[finding.Check] = outcomes[finding.Check].withFinding(&finding)
	}

	reasons := map[*checks.Check]string{}
	for check, outcome := range outcomes {
		// A check that is derived from other checks has no meaningful findings in a dry run, so they are ignored.
		if judged.IsDerived(check) {
			reasons[check] = self.exclusionOf(suite.Module(check), check, selection, scope).reason
		} else if !outcome.judged && !outcome.unknown {
			reasons[check] = outcome.skipReason
		}
	}
	return reasons, nil
}

// asDryRun returns a plan that runs only the probes that examine this machine as Ansible's control node.
// It records every other probe as interrupted.
func (p Plan) asDryRun(suite checks.Suite, vantage string) Plan {
	anywhereSubjects := listOffPlatformModules(suite)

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
