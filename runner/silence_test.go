package runner

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/x/xtime"
)

func TestSilentPeerEndsALongProbeAfterTheTimeoutOfTheRun(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{time.Second: DefaultTimeout, 20 * time.Second: 20 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			probe := newProbe(1, func(ctx context.Context, _ fakeTarget) (any, error) {
				ctx, stop := silence.Watch(ctx, xtime.Sleep)
				defer stop()
				derived, cancel := context.WithCancel(ctx)
				defer cancel()

				<-derived.Done()
				return nil, derived.Err()
			})
			probe.Timeout = time.Minute

			observation := observeAll(t.Context(), t, probe, Options{Timeout: timeout})[0]

			assert.Equal(t, checks.CodeTimeout, observation.Unseen.Code)
			assert.Equal(t, want, observation.Took.Truncate(time.Second))
		})
	}
}
