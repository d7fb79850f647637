package checkstest

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// An attempt that fails on a busy machine is repeated until it passes.
func TestRetryIfOverloaded(t *testing.T) {
	attempts := 0
	RetryIfOverloaded(t, 0, func(t *Attempt) { // nobody waits for less than no time
		attempts++
		require.Equal(t, 3, attempts)
	})
	require.Equal(t, 3, attempts)
	a := Attempt{}
	a.run(func(t *Attempt) { require.Fail(t, "seen"); attempts = 0 })
	require.Len(t, a.failures, 1)
	require.Equal(t, 3, attempts, "an attempt ends where it fails")
	if runtime.GOOS == "linux" {
		require.Positive(t, schedulerWaitTime())
	}
}
