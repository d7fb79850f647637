package runner

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestBlockedChecksAreRetriedWithTheirRootCause(t *testing.T) {
	probe := newProbe(1, observeConstant)
	a := newCheck("m.a", probe)
	b, c := newCheck("m.b", probe, a), newCheck("m.c", probe)
	judge := constantJudge(a.Fail(fromVantage("n1"), "t0", "down"), b.Fail(fromVantage("n1"), "t0", "closed"),
		c.Pass(fromVantage("n1"), "t0", "fine"))

	assert.Equal(t, []string{"m.a", "m.b"},
		Judgement{Findings: judgeModule(t, newModule(judge, a, b, c), testScope)}.ChecksToRetry())
}

func TestRetryReplacesAllObservationsOfItsProbes(t *testing.T) {
	probe := newProbe(0, observeConstant)
	targets := []fakeTarget{{Name: "stays"}, {Name: "goes"}}
	probe.Targets = func(s checks.Scope, _ checks.Host) ([]fakeTarget, error) {
		assert.True(t, s.IsSelected("m.b"), "m.b is judged from the same probe")
		return targets, nil
	}

	observe := func(selection Selection) Node {
		return ObserveNode(t.Context(), newSuite(t, newModule(nil, newCheck("m.a", probe), newCheck("m.b", probe))),
			selection, testScope, checks.Host{}, Options{}, time.Now())
	}

	node := observe(Selection{})
	targets = targets[:1]
	node.ApplyRetry(observe(node.Asked.ForRetry([]string{"m.a"})))
	assert.Len(t, node.Observations, 1)
}
