package runner

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestBlockedChecksAreRetriedWithTheirRootCause(t *testing.T) {
	look := newProbe(1, observeConstant)
	a := newCheck("m.a", look)
	b, c := newCheck("m.b", look, a), newCheck("m.c", look)
	judge := constantJudge(a.Fail(seenFrom("n1"), "t0", "down"), b.Fail(seenFrom("n1"), "t0", "closed"), c.Pass(seenFrom("n1"), "t0", "fine"))
	assert.Equal(t, []string{"m.a", "m.b"}, Judgement{Findings: judgeModule(t, newModule(judge, a, b, c), testScope)}.ChecksToRetry())
}

func TestRetryReplacesAllObservationsOfItsProbes(t *testing.T) {
	look, targets := newProbe(0, observeConstant), []fakeTarget{{Name: "stays"}, {Name: "goes"}}
	look.Targets = func(s checks.Scope, _ checks.Host) ([]fakeTarget, error) {
		assert.True(t, s.IsSelected("m.b"), "it is judged from the same look")
		return targets, nil
	}
	observe := func(sel Selection) Node {
		return ObserveNode(t.Context(), newSuite(t, newModule(nil, newCheck("m.a", look), newCheck("m.b", look))), sel, testScope, checks.Host{}, Options{}, time.Now())
	}
	node := observe(Selection{})
	targets = targets[:1]
	node.ApplyRetry(observe(node.Asked.ForRetry([]string{"m.a"})))
	assert.Len(t, node.Observations, 1)
}
