package runner

// This file applies the stage of each node's installation. A node that is unfinished, or has only remains, is probed and
// judged as before the installation. That one change keeps its services from counting as outages, there and on the other
// nodes, and lets fixes change its name. Observations and reports keep the node's phase.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/x/xslices"
)

// withPhasesOfStages returns the scope in which probes are planned and judged.
func withPhasesOfStages(scope checks.Scope) checks.Scope {
	scope.Vantages = xslices.Map(scope.Vantages, func(vantage checks.Vantage) checks.Vantage {
		if vantage.Stage.IsPartial() {
			vantage.Phase = checks.Preinstall
		}
		return vantage
	})
	return scope
}

// withStageChecks returns the selection with the check of each partial stage that leaves nothing of a requested subject
// or check. So "carbonio-check mail" fails before the bootstrap and says why, while "carbonio-check dns" may pass.
func (s Selection) withStageChecks(suite checks.Suite, scope checks.Scope) Selection {
	for _, vantage := range scope.Vantages {
		if !vantage.Stage.IsPartial() {
			continue
		}

		hasChecks := func(name string, node checks.Vantage) bool {
			return slices.ContainsFunc(suite.Checks(), func(check *checks.Check) bool {
				return namesIncludeCheck([]string{name}, check.ID) && exclusionByPhase(check, scope, node).reason == ""
			})
		}
		isLeftEmpty := func(name string) bool {
			return hasChecks(name, checks.Vantage{Phase: checks.Health}) && !hasChecks(name, vantage)
		}

		for _, check := range suite.Checks() {
			if check.ReportsStage == vantage.Stage && !s.Has(check.ID) && slices.ContainsFunc(s.requested, isLeftEmpty) {
				s.implied = append(slices.Clip(s.implied), check.ID)
			}
		}
	}
	return s
}

// adoptStages gives the run the partial stages that only its observations show, and reports whether there were any.
// Releases up to 0.5.0 stored no stage, and probed such a node as an installed one. Those results are dropped.
func adoptStages(suite checks.Suite, run *MergedRun, facts checks.Facts) bool {
	run.Scope.Vantages = slices.Clone(run.Scope.Vantages)

	hasAdopted := false
	for i, vantage := range run.Scope.Vantages {
		if found := facts.About(vantage.Node).Stage; vantage.Stage == "" && found.IsPartial() {
			run.Scope.Vantages[i].Stage = found
			hasAdopted = true
			if vantage.Phase == checks.Health {
				// The name may be in use, and what such a node has discovered is no platform.
				run.Scope.Vantages[i].IsNamed = found == stage.Unfinished
				if len(run.Scope.Vantages) == 1 {
					run.Scope.Topology.Discovery = nil
				}
				run.Observations = withoutServiceProbes(suite, run.Observations, vantage.Node)
			}
		}
	}
	return hasAdopted
}

// withoutServiceProbes returns the observations without those that the node makes only once it is installed. The probes of
// a check that wants a setting are among them, because they then examine what is deployed, such as certificates.
func withoutServiceProbes(suite checks.Suite, observations []checks.Observation, node string) []checks.Observation {
	isKept := map[string]bool{}
	for _, module := range suite.Modules() {
		probes := slices.Clone(module.GuardProbes[checks.Preinstall])
		for _, check := range module.Checks {
			appliesEarly := len(check.Phases) == 0 || slices.Contains(check.Phases, checks.Preinstall)
			if appliesEarly && check.Wants == nil || check.ReportsStage != "" {
				probes = append(probes, check.Probes...)
			}
		}
		for _, probe := range probes {
			isKept[qualifiedProbeKind(module.Name, probe.Name())] = true
		}
	}

	return xslices.Filter(observations, func(observation checks.Observation) bool {
		return observation.Vantage != node || isKept[qualifiedProbeKind(observation.Subject, probeKindOf(&observation))]
	})
}
