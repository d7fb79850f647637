package english_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/words/english"
)

func TestCount(t *testing.T) {
	assert.Equal(t, "0 nodes", english.Count(0, "node"))
	assert.Equal(t, "1 node", english.Count(1, "node"))
	assert.Equal(t, "2 nodes", english.Count(2, "node"))
}

func TestListsAreCutOnlyAboveTheLimit(t *testing.T) {
	items := []string{"a", "b", "c"}

	assert.Equal(t, "a, b, c", english.ListUpTo(items, 3))
	assert.Equal(t, "a, b and 1 more", english.ListUpTo(items, 2))

	assert.Equal(t, []string{"a", "b", "c"}, english.Truncate(items, 3))
	assert.Equal(t, []string{"a", "and 2 more"}, english.Truncate(items, 1))
	assert.Equal(t, []string{"a", "b", "c"}, items)
}

func TestWordsAgreeWithTheNumberOfItems(t *testing.T) {
	assert.Empty(t, english.List(nil))
	assert.Equal(t, "port 25", english.Named("port", []string{"25"}))
	assert.Equal(t, "ports 25, 465 and 587", english.Named("port", []string{"25", "465", "587"}))
	assert.Equal(t, "both", english.All(2))
	assert.Equal(t, "all 3", english.All(3))
}

func TestAddressesAreNotShortened(t *testing.T) {
	assert.Equal(t, map[string]string{"10.0.0.11": "10.0.0.11", "svc2.example.com": "svc2"},
		english.ShortenNodeNames([]string{"10.0.0.11", "svc2.example.com"}))
}
