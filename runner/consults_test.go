package runner

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

func TestConsultedCheckIsProbedUnlessItIsSkipped(t *testing.T) {
	own, other := newProbe(1, observeConstant), newProbe(1, observeConstant)
	other.Kind = "other"
	plan, units := newCheck("m.plan", own), newCheck("m.units", other)
	plan.Consults = []string{units.ID}
	module := newModule(nil, plan, units)

	selectOnly := func(id string) Selection {
		selection, err := Select(newSuite(t, module), []string{id})
		require.NoError(t, err)
		return selection
	}
	probesOf := func(selection Selection) []string {
		return xslices.Map(RequiredProbes(module, selection, testScope), checks.AnyProbe.Name)
	}

	assert.Equal(t, []string{"look", "other"}, probesOf(selectOnly(plan.ID)))
	assert.Equal(t, []string{"look"}, probesOf(selectOnly(plan.ID).Without(selectOnly(units.ID))))
	assert.False(t, selectOnly(plan.ID).Has(units.ID), "its findings are not reported")
}
