package runner

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/probe/timerdelay"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Plan lists the probes to run, once for each target, in the order of the modules and their targets.
type Plan struct {
	// kinds lists each probe that was asked for its targets, as its module and kind, such as "network.port".
	kinds    []string
	probes   []scheduledProbe
	failures []checks.Observation // an error observation for each probe that could not list its targets

	// knownSecrets holds the secrets that the probes read while they listed their targets.
	knownSecrets *secrets.Set
	// logins refers to the secrets that the configuration names.
	logins []platform.SecretRef
	// secondLooks lists the clusters for whose silent members the run waits.
	secondLooks []secondLook
}

// Len returns the number of probe runs in the plan.
func (p Plan) Len() int { return len(p.probes) }

// A scheduledProbe is one probe of a module, bound to one target.
type scheduledProbe struct {
	subject string
	checks.PlannedProbe
}

// qualifiedProbeKind returns a module name and a probe kind joined by a dot, such as "network.port".
// The result identifies a probe across modules.
func qualifiedProbeKind(subject, kind string) string { return subject + "." + kind }

func (p scheduledProbe) qualifiedKind() string { return qualifiedProbeKind(p.subject, p.Kind) }

// isLocal reports whether the probe examines this machine: its target has no address, or a path as its address.
func (p scheduledProbe) isLocal() bool {
	return p.Target.Address == "" || strings.HasPrefix(p.Target.Address, "/")
}

// targetHost returns the host whose concurrency limit the probe counts against. It is "" if no such limit applies.
func (p scheduledProbe) targetHost() string {
	if host, _, err := net.SplitHostPort(p.Target.Address); err == nil {
		return host
	}
	if !p.isLocal() {
		return p.Target.Address
	}
	return p.Target.Node
}

// startOrder returns the indexes of the probes in the order in which they start.
//
// Remote probes start first, because they mostly wait, while local probes keep the CPUs busy. Among remote probes
// the kinds with few targets start first, so that a few probes do not queue behind a thousand others.
func (p Plan) startOrder() []int {
	targetCounts := map[string]int{}
	for _, probe := range p.probes {
		targetCounts[probe.qualifiedKind()]++
	}

	rank := func(i int) int {
		if probe := p.probes[i]; !probe.isLocal() {
			return targetCounts[probe.qualifiedKind()]
		}
		return len(p.probes)
	}

	indexes := make([]int, len(p.probes))
	for i := range indexes {
		indexes[i] = i
	}
	slices.SortStableFunc(indexes, func(a, b int) int { return rank(a) - rank(b) })
	return indexes
}

// KindPlanFailure is the kind of the observation that stands in for a probe whose targets could not be listed.
// Such an observation stores the failed probe's kind as its target name.
const KindPlanFailure = "plan"

// probeKindOf returns the kind of the probe that made the observation.
// For the record of a planning failure, it returns the kind of the probe that could not list its targets.
func probeKindOf(observation *checks.Observation) string {
	if observation.Kind == KindPlanFailure {
		return observation.Target.Name
	}
	return observation.Kind
}

func namedTarget(name string) checks.Target[json.RawMessage] {
	return checks.Target[json.RawMessage]{Name: name}
}

// PlannedTargets maps each probe, named like "network.port", to its targets. A complete observations file has an
// observation for each target. A probe without targets has an empty list, and a probe without an entry was not planned.
type PlannedTargets map[string][]PlannedTarget

// A PlannedTarget identifies a target, without its params, in the plan of an observations file.
type PlannedTarget struct {
	Name    string `json:"name"`
	Node    string `json:"node,omitempty"`
	Address string `json:"address,omitempty"`
}

func newPlannedTarget(target checks.Target[json.RawMessage]) PlannedTarget {
	return PlannedTarget{Name: target.Name, Node: target.Node, Address: target.Address}
}

// addPlanFailure records that the targets of a probe are unknown.
func (p PlannedTargets) addPlanFailure(subject, kind string) {
	key := qualifiedProbeKind(subject, KindPlanFailure)
	p[key] = append(p[key], PlannedTarget{Name: kind})
}

// Targets returns the targets of the plan.
func (p Plan) Targets() PlannedTargets {
	targets := PlannedTargets{}
	for _, kind := range p.kinds {
		targets[kind] = []PlannedTarget{}
	}
	for _, failure := range p.failures {
		targets.addPlanFailure(failure.Subject, failure.Target.Name)
	}

	for _, probe := range p.probes {
		kind := probe.qualifiedKind()
		targets[kind] = append(targets[kind], newPlannedTarget(probe.Target))
	}
	return targets
}

// targetNames returns the name, node and address of every target in the plan.
func (p Plan) targetNames() []string {
	var names []string
	for _, probe := range p.probes {
		names = append(names, probe.Target.Name, probe.Target.Node, probe.Target.Address)
	}
	return names
}

// NewPlan lists, in parallel, the targets of every probe that a selected check needs on this node.
// Each probe has the given timeout to list them.
func NewPlan(
	ctx context.Context, suite checks.Suite, selection Selection, scope checks.Scope, host checks.Host,
	timeout time.Duration,
) Plan {
	selection, scope = PreparePlanning(suite, selection, scope)
	timerDelays := timerdelay.Start()
	defer timerDelays.Stop()

	configured, _ := secrets.Configured.Value(scope)
	plan := Plan{knownSecrets: &secrets.Set{}, logins: xslices.AppendMissing(secrets.FindRefs(scope.Settings), configured...)}
	host = secrets.Watch(host, plan.knownSecrets.Add)

	var listings []*targetListingJob
	var pending sync.WaitGroup
	needsGuards := mayOfferChanges(suite, selection, scope)
	for _, module := range suite.Modules() {
		var guards []checks.AnyProbe
		if needsGuards {
			guards = module.GuardProbes[scope.Self().Phase]
		}

		for _, probe := range selection.guards.choose(RequiredProbes(module, selection, scope), guards) {
			listing := &targetListingJob{subject: module.Name, probe: probe}
			listings = append(listings, listing)
			pending.Go(func() { listing.run(ctx, scope, host, timeout, timerDelays) })

			// The recheck of an outages run is its second look.
			if look := module.SecondLook; look != nil && look.Probe == probe && selection.Kind() != runkind.Outages {
				plan.secondLooks = append(plan.secondLooks, secondLook{look, module.Name, scope})
			}
		}
	}
	pending.Wait()

	for _, listing := range listings {
		plan.kinds = append(plan.kinds, qualifiedProbeKind(listing.subject, listing.probe.Name()))
		if listing.err != nil {
			plan.failures = append(plan.failures, listing.failureObservation(scope.Self().Node, timeout))
		}
		for _, planned := range listing.planned {
			plan.probes = append(plan.probes, scheduledProbe{listing.subject, planned})
		}
	}
	return plan
}

// PreparePlanning returns the selection and the scope with which [NewPlan] chooses the probes and lists their targets.
func PreparePlanning(suite checks.Suite, selection Selection, scope checks.Scope) (Selection, checks.Scope) {
	scope = withPhasesOfStages(scope)
	selection = selection.withStageChecks(suite, scope)
	return selection, scope.WithSelectedChecks(selection.examines)
}

// RequiredProbes returns the probes of the module's checks that are selected and apply to the scope's own node.
func RequiredProbes(module *checks.Module, selection Selection, scope checks.Scope) []checks.AnyProbe {
	self := newProbingNode(scope, scope.Self())

	var probes []checks.AnyProbe
	for _, check := range module.Checks {
		if !selection.runsProbesOf(check.ID) || self.exclusionOf(module, check, selection, scope).reason != "" {
			continue
		}
		probes = xslices.AppendMissing(probes, check.Probes...)
	}
	return probes
}

// A targetListingJob is the request to one probe to list its targets, and the result.
type targetListingJob struct {
	subject string
	probe   checks.AnyProbe
	planned []checks.PlannedProbe
	err     error
}

// run lists the targets. If that times out while this machine is overloaded, it tries once more.
func (l *targetListingJob) run(
	ctx context.Context, scope checks.Scope, host checks.Host, timeout time.Duration, timerDelays *timerdelay.Monitor,
) {
	listTargets := func() {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		l.planned, l.err = callWithRecoverAndTimeout(ctx, probeAbandonDelay, func() ([]checks.PlannedProbe, error) {
			return l.probe.Plan(scope, host)
		})
	}

	start := time.Now()
	listTargets()

	if errors.Is(l.err, context.DeadlineExceeded) && wereLateDuringTimeout(timerDelays, start, time.Since(start)) {
		slog.DebugContext(ctx, "listing targets again",
			"subject", l.subject, "kind", l.probe.Name(), "reason", overloadLateTimers)
		listTargets()
	}
}

// failureObservation returns the observation that records why the targets could not be listed.
func (l *targetListingJob) failureObservation(vantage string, timeout time.Duration) checks.Observation {
	probeErr := toProbeError(l.err, timeout)
	if probeErr.Code != checks.CodeDefect {
		probeErr.Code = checks.CodePlanningFailed
	}

	return checks.Observation{
		Subject: l.subject,
		Kind:    KindPlanFailure,
		Vantage: vantage,
		Target:  namedTarget(l.probe.Name()),
		Unseen:  probeErr,
	}
}
