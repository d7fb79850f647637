package mark_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/model/mark"
)

func TestAChangeLeavesTheCopiesAsTheyAre(t *testing.T) {
	var original mark.Set
	for _, node := range []string{"a", "b", "c"} { // Three elements leave room for a fourth.
		original.AddFault(mark.Fault{Node: node})
		original.Add(mark.Trait(node))
	}

	first, second := original, original
	first.AddFault(mark.Fault{Node: "first"})
	first.Add(mark.EndsOtherUse)
	first.SetObstacle(&mark.Obstacle{Check: "network.port"})
	first.SetLayout(mark.Layout{HealthyInstances: []mark.Instance{{Node: "a"}}})
	second.AddFault(mark.Fault{Node: "second"})
	second.Add(mark.TooBusy)

	assert.Equal(t, "first", first.Faults()[3].Node)
	assert.True(t, first.Has(mark.EndsOtherUse))
	assert.Equal(t, "network.port", first.Obstacle().Check)
	assert.Len(t, first.Layout().HealthyInstances, 1)

	assert.Len(t, original.Faults(), 3)
	assert.Len(t, original.Traits(), 3)
	assert.Nil(t, original.Obstacle())
	assert.Nil(t, original.Layout())
}
