package runner

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A fakeTarget is the target of a test probe. It has no params.
type fakeTarget = checks.Target[checks.NoParams]

type observeFunc func(context.Context, fakeTarget) (any, error)

// newProbe returns a probe of kind "look" that calls observe for each of n local targets.
func newProbe(n int, observe observeFunc) *checks.Probe[checks.NoParams, any] {
	targets := make([]fakeTarget, n)
	for i := range targets {
		targets[i] = fakeTarget{Name: fmt.Sprintf("t%d", i)}
	}
	return newProbeFor(targets, observe)
}

func newProbeFor(targets []fakeTarget, observe observeFunc) *checks.Probe[checks.NoParams, any] {
	return &checks.Probe[checks.NoParams, any]{
		Kind:    "look",
		Targets: func(checks.Scope, checks.Host) ([]fakeTarget, error) { return targets, nil },
		Observe: func(ctx context.Context, _ checks.Host, t fakeTarget) (any, error) { return observe(ctx, t) },
	}
}

// newRemoteProbe returns a probe that calls observe for each of n targets. Target i is at address(i).
func newRemoteProbe(n int, address func(i int) string, observe observeFunc) *checks.Probe[checks.NoParams, any] {
	targets := make([]fakeTarget, n)
	for i := range targets {
		targets[i] = fakeTarget{Name: fmt.Sprintf("t%d", i), Address: address(i)}
	}
	return newProbeFor(targets, observe)
}

func observeConstant(context.Context, fakeTarget) (any, error) { return 1, nil }

var testSource = platform.Source{Title: "the source", Address: "https://example.com"}

// newCheck returns a valid check that is judged from one probe.
func newCheck(id string, probe checks.AnyProbe, needs ...*checks.Check) *checks.Check {
	return &checks.Check{
		ID:      id,
		Title:   "t",
		Why:     "w",
		Manual:  "m",
		Remedy:  checks.Remedy{{Run: "the remedy"}},
		Sources: []platform.Source{testSource},
		Probes:  []checks.AnyProbe{probe},
		Needs:   needs,
	}
}

// newModule returns the module "m" with the given checks. A nil judge returns no findings.
func newModule(
	judge func(checks.Scope, checks.Observations) []checks.Finding,
	moduleChecks ...*checks.Check,
) *checks.Module {
	return &checks.Module{
		Name:   "m",
		Checks: moduleChecks,
		Judge: func(scope checks.Scope, r checks.Observations) ([]checks.Finding, []checks.Cluster) {
			if judge == nil {
				return nil, nil
			}
			return judge(scope, r), nil
		},
	}
}

// constantJudge returns a judge that always returns the given findings.
func constantJudge(findings ...checks.Finding) func(checks.Scope, checks.Observations) []checks.Finding {
	return func(checks.Scope, checks.Observations) []checks.Finding { return findings }
}

func newSuite(t testing.TB, modules ...*checks.Module) checks.Suite {
	t.Helper()
	s, err := checks.Assemble(modules...)
	require.NoError(t, err)
	return s
}

var testScope = checks.Scope{Vantages: []checks.Vantage{{Node: "n1", Phase: checks.Preinstall}}}

// observeAll plans and runs the probe, and returns its observations.
func observeAll(ctx context.Context, t testing.TB, probe checks.AnyProbe, opts Options) []checks.Observation {
	t.Helper()
	suite := newSuite(t, newModule(nil, newCheck("m.a", probe)))
	plan := NewPlan(ctx, suite, Selection{}, testScope, checks.Host{}, time.Second)
	return Observe(ctx, plan, checks.Host{}, "n1", opts)
}

// judgeModule returns the findings of one module for the given observations.
func judgeModule(
	t testing.TB,
	m *checks.Module,
	scope checks.Scope,
	observations ...checks.Observation,
) []checks.Finding {
	t.Helper()
	suite := newSuite(t, m)
	return Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: scope, Observations: observations})).Findings
}

// withAllProbesPlanned returns the run with a plan for each vantage that has every probe of the suite.
func withAllProbesPlanned(suite checks.Suite, run MergedRun) MergedRun {
	planned := PlannedTargets{}
	for _, m := range suite.Modules() {
		for _, probe := range m.Probes() {
			planned[m.Name+"."+probe.Name()] = nil
		}
	}

	run.nodes = map[string]Node{}
	for _, v := range run.Scope.Vantages {
		run.nodes[v.Node] = Node{Asked: run.Asked, Planned: planned}
	}

	return run
}

// fromVantage returns the basis for a finding from the given vantage.
func fromVantage(node string) checks.Provenance { return checks.Inferred(node) }

// skipReasonFor returns why the check of an ordinary module does not apply to the vantage, or "" if it applies.
func skipReasonFor(check *checks.Check, selection Selection, scope checks.Scope, vantage checks.Vantage) string {
	return newProbingNode(scope, vantage).exclusionOf(&checks.Module{}, check, selection, scope).reason
}
