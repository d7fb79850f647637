package recent

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyTheNewestAreKept(t *testing.T) {
	var list []int
	entries := Map[int, int]{Limit: 3}

	for i := range 20 {
		list = Append(list, i, 3)
		entries.Put(i, -i)

		value, found := entries.Get(max(i-2, 0))
		assert.True(t, found)
		assert.Equal(t, -max(i-2, 0), value)
		_, found = entries.Get(i - 6)
		assert.False(t, found)
	}
	assert.Equal(t, []int{17, 18, 19}, list)

	entries.Put(17, 1)
	entries.Delete(17)
	_, found := entries.Get(17)
	assert.False(t, found)
}
