//go:build !linux

package machine

import (
	"errors"
	"time"

	"carbonio-check/checks"
)

// Supported reports whether [Local] can probe a machine with this operating system.
const Supported = false

// Local returns an error, because only Linux machines can be probed.
func Local(string, time.Duration) (checks.Host, error) {
	return checks.Host{}, errors.New(
		"only Linux machines can be checked; on this system, use inventory -i, judge, diff, list or explain")
}
