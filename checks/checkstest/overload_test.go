package checkstest

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// An attempt that fails on a busy machine is repeated until it passes.
func TestRetryIfOverloaded(t *testing.T) {
	attempts := 0
	RetryIfOverloaded(t, 0, func(t *Attempt) { // With a limit of 0, the machine always counts as busy.
		attempts++
		require.Equal(t, 3, attempts)
	})

	require.Equal(t, 3, attempts)

	attempt := Attempt{}
	attempt.run(func(t *Attempt) {
		require.Fail(t, "seen")
		attempts = 0
	})
	require.Len(t, attempt.failures, 1)
	require.Equal(t, 3, attempts, "an attempt stops at its first fatal failure")

	if runtime.GOOS == "linux" {
		require.Positive(t, schedulerWaitTime())
	}
}
