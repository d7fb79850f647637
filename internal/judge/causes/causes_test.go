package causes

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
)

func newProblem(status checks.Status, checkID, target, vantage string) checks.Finding {
	return checks.Finding{Check: &checks.Check{ID: checkID}, Target: target, Node: target, Vantage: vantage, Status: status}
}

// explain returns the checks of the findings that explain the first one.
func explain(findings ...checks.Finding) []string {
	explanations := IndexOf(xslices.Pointers(findings)).Explanations(&findings[0], Any)
	return xslices.Map(slices.Collect(explanations), func(cause *checks.Finding) string { return cause.Check.ID })
}

func TestACauseGoesByEachOfItsNames(t *testing.T) {
	alias, stopped := fault.Ref("a.alias", "n1"), fault.Stopped.OnPort("n1", 389)
	cause := stopped.Mark(newProblem(checks.Fail, "a.cause", "n1", "n1").WithAliases(alias))
	effect := newProblem(checks.Fail, "a.effect", "n1", "n1")
	assert.Empty(t, explain(effect, cause))

	for _, name := range []checks.FindingRef{fault.RefOf(&cause), alias, stopped.Ref()} {
		assert.Equal(t, []string{"a.cause"}, explain(effect.CausedBy(name), cause), name)
	}

	effect.Check.Needs = []*checks.Check{cause.Check}
	assert.Equal(t, []string{"a.cause"}, explain(effect, cause))
}

func TestACauseHoldsOnlyForSomeNodes(t *testing.T) {
	effect := newProblem(checks.Fail, "a.effect", "n2", "n1").CausedBy(fault.Ref("a.cause", "n2"))

	for vantage, holds := range map[string]bool{"n1": true, "": true, "n2": true, "n3": false} {
		findings := []checks.Finding{effect, newProblem(checks.Fail, "a.cause", "n2", vantage)}
		assert.Equal(t, holds, len(explain(findings...)) == 1, "found by %q", vantage)
		assert.Len(t, IndexOf(xslices.Pointers(findings)).CausesFromAnyNode(&findings[0], checks.Fail), 1)
	}
}

func TestAProblemOfManyNodesNeedsACauseOnAsMany(t *testing.T) {
	effect := newProblem(checks.Fail, "a.effect", "n9", "").CausedBy(fault.Ref("a.cause", "n9"))
	effect.Nodes = 2
	first, second := newProblem(checks.Fail, "a.cause", "n9", "n1"), newProblem(checks.Fail, "a.cause", "n9", "n2")

	assert.Empty(t, explain(effect, first))
	assert.Len(t, explain(effect, first, second), 2)
}

func TestOnlyAWarningWhoseTargetIsOutOfServicePassesOnAFailure(t *testing.T) {
	disk, direct := newProblem(checks.Fail, "a.disk", "n1", "n1"), newProblem(checks.Fail, "a.direct", "n1", "n1")
	warning := newProblem(checks.Warn, "a.warning", "n1", "n1").CausedBy(fault.RefOf(&disk))
	warning.MayBeConsequence = true
	effect := newProblem(checks.Fail, "a.effect", "n1", "n1").CausedBy(fault.RefOf(&warning), fault.RefOf(&direct))
	assert.Empty(t, explain(effect, warning, disk))

	warning.Marks.Add(mark.OutOfService)
	assert.Empty(t, explain(effect, warning))
	assert.Equal(t, []string{"a.direct", "a.disk"}, explain(effect, warning, disk, direct))

	disk.Status = checks.Unknown
	disk.Marks.Add(mark.InTransition)
	assert.Empty(t, explain(effect, warning, disk), "the entry would lose its worst status")
}
