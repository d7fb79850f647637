package xslices_test

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/x/xslices"
)

func isEven(n int) bool { return n%2 == 0 }

func TestFilter(t *testing.T) {
	assert.Equal(t, []int{4, 2}, xslices.Filter([]int{4, 1, 2}, isEven))
	assert.Nil(t, xslices.Filter([]int{1}, isEven))
}

func TestMap(t *testing.T) {
	assert.Equal(t, []string{"2", "1"}, xslices.Map([]int{2, 1}, strconv.Itoa))
	assert.Nil(t, xslices.Map([]int{}, strconv.Itoa))
}

func TestAll(t *testing.T) {
	assert.True(t, xslices.All([]int{2, 4}, isEven))
	assert.True(t, xslices.All(nil, isEven))
	assert.False(t, xslices.All([]int{2, 3}, isEven))
}

func TestSortedUniqueLeavesItsArgumentAlone(t *testing.T) {
	numbers := []int{3, 1, 3}
	assert.Equal(t, []int{1, 3}, xslices.SortedUnique(numbers))
	assert.Equal(t, []int{3, 1, 3}, numbers)
}
