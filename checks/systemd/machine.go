package systemd

import (
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// IsInContainer reports whether the host is a container, by the markers that systemd-detect-virt(1) uses.
func IsInContainer(host checks.Host) bool {
	markers := []string{"run/systemd/container", ".dockerenv", "run/.containerenv"}
	return slices.ContainsFunc(markers, func(marker string) bool {
		exists, _ := host.Exists(marker)
		return exists
	})
}

// FailedUnits returns the names of the units that match one of the glob patterns and are in the state "failed".
func FailedUnits(ctx context.Context, host checks.Host, patterns ...string) ([]string, error) {
	args := []string{"list-units", "--state=failed", "--plain", "--no-legend", "--full"}
	output, err := host.Run(ctx, "systemctl", append(args, patterns...)...)
	if err != nil {
		return nil, err
	}

	var names []string
	for line := range strings.Lines(output) {
		if fields := strings.Fields(line); len(fields) > 0 {
			names = append(names, fields[0])
		}
	}
	return names, nil
}
