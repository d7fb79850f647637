package checkstest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// An errorRecorder collects the errors that a test reports.
type errorRecorder struct {
	testing.TB
	messages string
}

func (*errorRecorder) Helper()             {}
func (f *errorRecorder) Error(args ...any) { f.messages += fmt.Sprintln(args...) }

// Only the differing items are reported, once for each occurrence.
func TestAssertSameItems(t *testing.T) {
	var recorder errorRecorder
	AssertSameItems(&recorder, []string{"a", "b", "b", "c"}, []string{"c", "b", "a", "d", "d", "b"})
	require.Equal(t, "too much: d\ntoo much: d\n", recorder.messages)

	recorder.messages = ""
	AssertSameItems(&recorder, []string{"a", "b", "b"}, []string{"b", "c"}, "of letters")
	require.Equal(t, "of letters\ntoo much: c\nmissing: a\nmissing: b\n", recorder.messages)

	recorder.messages = ""
	AssertSameItems(&recorder, []string{"a", "b"}, []string{"b", "a"})
	require.Empty(t, recorder.messages)
}
