package checks_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

const maxErrorDetailBytes = 1 << 10

// Planning refuses a target that is too large for an observations file, or is listed twice.
func TestTargetsAreBoundedAndUnique(t *testing.T) {
	a, b := checks.Target[string]{Name: "a", Address: "1"}, checks.Target[string]{Name: "a", Address: "2"}
	long := strings.Repeat("x", 1<<20)
	tests := map[string][]checks.Target[string]{
		"": {a, b},
		"port a: a defect in carbonio-check, please report it: the target is listed twice": {a, b, a},
		"port a: the parameters have 1048578 bytes, more than 1048576":                     {{Name: "a", Ask: long}},
		"port " + long[:maxErrorDetailBytes] + "…: the name is longer than 4096 bytes":     {{Name: long}},
	}

	for wantErr, targets := range tests {
		probe := checks.Probe[string, int]{
			Kind:    "port",
			Targets: func(checks.Scope, checks.Host) ([]checks.Target[string], error) { return targets, nil },
		}

		planned, err := probe.Plan(checks.Scope{}, checks.Host{})
		if wantErr == "" {
			require.NoError(t, err)
			require.Len(t, planned, 2)
			continue
		}

		require.EqualError(t, err, wantErr)
	}
}

// A server's long error text is cut at a character boundary.
func TestErrorDetailIsTruncated(t *testing.T) {
	probeError := checks.ClassifyError(errors.New("x" + strings.Repeat("é", maxErrorDetailBytes)))
	require.LessOrEqual(t, len(probeError.Words), maxErrorDetailBytes+len("…"))
	require.True(t, utf8.ValidString(probeError.Words))
	require.True(t, strings.HasSuffix(probeError.Words, "é…"))
}

func TestWithTimeFraction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left := func(ctx context.Context) time.Duration {
			part, cancel := checks.WithTimeFraction(ctx, 0.5)
			defer cancel()
			deadline, ok := part.Deadline()
			require.True(t, ok)
			return time.Until(deadline)
		}

		whole, cancel := context.WithTimeout(t.Context(), 8*time.Second)
		defer cancel()
		require.Equal(t, 4*time.Second, left(whole))

		time.Sleep(6 * time.Second) // The clock is fake, so this takes no real time.
		require.Equal(t, time.Second, left(whole))
		require.Equal(t, 2500*time.Millisecond, left(t.Context()), "without a deadline, the default applies")
	})
}
