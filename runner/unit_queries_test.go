package runner

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/xtime"
)

func TestOverlappingUnitQueriesShareOneProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var processes atomic.Int32
		host := withSharedUnitQueries(checks.Host{Run: func(ctx context.Context, _ string, args ...string) (string, error) {
			processes.Add(1)
			xtime.Sleep(ctx, time.Second)
			return args[1], ctx.Err()
		}})
		show := func(unit string) {
			output, err := host.Run(t.Context(), "systemctl", "show", unit)
			assert.NoError(t, err)
			assert.Equal(t, unit, output)
		}

		var probes sync.WaitGroup
		for _, unit := range []string{"a", "a", "a", "b"} {
			probes.Go(func() { show(unit) })
		}
		probes.Wait()
		assert.EqualValues(t, 2, processes.Load())

		show("a")
		assert.EqualValues(t, 3, processes.Load(), "a later query gets a fresh answer")

		// A probe outlives the timeout of the probe whose process it has joined.
		hurried, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		go func() { _, _ = host.Run(hurried, "systemctl", "show", "a") }()
		synctest.Wait()
		show("a")
	})
}
