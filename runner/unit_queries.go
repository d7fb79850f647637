package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/singleflight"

	"carbonio-check/checks"
)

// withSharedUnitQueries returns a host on which equal calls of "systemctl show" share one process while they overlap.
// Several probes query all of Carbonio's units, and systemd answers for one unit at a time. No result is kept, because
// a probe may be waiting for a unit to change.
func withSharedUnitQueries(host checks.Host) checks.Host {
	run := host.Run
	if run == nil {
		return host
	}

	var queries singleflight.Group
	host.Run = func(ctx context.Context, name string, args ...string) (string, error) {
		if name != "systemctl" || slices.Index(args, "show") != 0 {
			return run(ctx, name, args...)
		}

		query := func() (any, error) {
			return callWithRecoverAndTimeout(ctx, 0, func() (string, error) { return run(ctx, name, args...) })
		}
		select {
		case <-ctx.Done():
			return "", fmt.Errorf("%s: %w", name, ctx.Err())

		case result := <-queries.DoChan(strings.Join(args, "\x00"), query):
			// A failure is not shared, because the probe that started the process may have had less time.
			if result.Shared && result.Err != nil {
				return run(ctx, name, args...)
			}
			output, _ := result.Val.(string)
			return output, result.Err
		}
	}
	return host
}
