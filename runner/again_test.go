package runner

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestWhatIsBlockedIsRetriedWithItsCause(t *testing.T) {
	look := looking(1, nothing)
	a := check("m.a", look)
	b, c := check("m.b", look, a), check("m.c", look)
	judge := said(a.Fail(from("n1"), "t0", "down"), b.Fail(from("n1"), "t0", "closed"), c.Pass(from("n1"), "t0", "fine"))
	assert.Equal(t, []string{"m.a", "m.b"}, Judgement{Findings: judged(t, module(judge, a, b, c), scope)}.Failing())
}

func TestARetryReplacesItsLooksWhole(t *testing.T) {
	look, targets := looking(0, nothing), []lookTarget{{Name: "stays"}, {Name: "goes"}}
	look.Targets = func(s checks.Scope, _ checks.Host) ([]lookTarget, error) {
		assert.True(t, s.IsSelected("m.b"), "it is judged from the same look")
		return targets, nil
	}
	observe := func(sel Selection) Node {
		return ObserveNode(t.Context(), suiteOf(t, module(nil, check("m.a", look), check("m.b", look))), sel, scope, checks.Host{}, Options{}, time.Now())
	}
	node := observe(Selection{})
	targets = targets[:1]
	node.Retried(observe(node.Asked.Again([]string{"m.a"})))
	assert.Len(t, node.Observations, 1)
}
