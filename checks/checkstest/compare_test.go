package checkstest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// A failing keeps what a test says.
type failing struct {
	testing.TB
	said string
}

func (*failing) Helper()             {}
func (f *failing) Error(args ...any) { f.said += fmt.Sprintln(args...) }

// Only what differs is said, and how often.
func TestSame(t *testing.T) {
	var f failing
	AssertSameItems(&f, []string{"a", "b", "b", "c"}, []string{"c", "b", "a", "d", "d", "b"})
	require.Equal(t, "too much: d\ntoo much: d\n", f.said)
	f.said = ""
	AssertSameItems(&f, []string{"a", "b", "b"}, []string{"b", "c"}, "of letters")
	require.Equal(t, "of letters\ntoo much: c\nmissing: a\nmissing: b\n", f.said)
	f.said = ""
	AssertSameItems(&f, []string{"a", "b"}, []string{"b", "a"})
	require.Empty(t, f.said)
}
