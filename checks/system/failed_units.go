package system

import (
	"context"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

var failedUnitsCheck = &checks.Check{
	ID:       "system.failed-units",
	Title:    "No mounts, logging services or cron services have failed",
	Headline: checks.Headline{Problem: "a systemd unit has failed", Repair: "the systemd unit works again"},
	Why: "A failed systemd unit can fill the disk with logs, lose log entries, stop scheduled jobs, or send data to " +
		"the wrong disk. " +
		"The check covers mounts, logrotate, rsyslog and cron. It ignores the mounts in /dev, /proc, /run and /sys, " +
		"some of which always fail in a container.",
	Manual:  "systemctl --failed",
	Remedy:  checks.Fixf("Find the cause in the unit's log, fix it, and restart the unit.").InspectHere("systemctl --failed"),
	Sources: []platform.Source{platform.SourcePolicy},
	Probes:  []checks.AnyProbe{failedUnitsProbe},
	Limits: []string{
		limits.Sentence("At most %s failed units are examined.", maxFailedUnits),
	},
}

var failedUnitsProbe = checks.NewLocalProbe("failed-units", observeFailedUnits)

type failedUnitsData struct {
	HasSystemd bool     `json:"systemd"`
	Failed     []string `json:"failed,omitempty"`
}

const maxFailedUnits = 32

// watchedUnits lists the units by glob pattern, each with the effect of its failure.
var watchedUnits = []struct{ pattern, effect string }{
	{"*.mount", "its file system may be missing"},
	{"*.automount", "its file system may be missing"},
	{"logrotate.*", "some logs may not be rotated"},
	{"rsyslog.service", "the mail log is not written"},
	{"cron.service", "scheduled jobs do not run"},
	{"crond.service", "scheduled jobs do not run"},
}

func observeFailedUnits(ctx context.Context, host checks.Host) (failedUnitsData, error) {
	// This directory exists if systemd is running (sd_booted(3)).
	if hasSystemd, err := host.Exists("/run/systemd/system"); !hasSystemd {
		return failedUnitsData{}, err
	}

	var patterns []string
	for _, unit := range watchedUnits {
		patterns = append(patterns, unit.pattern)
	}
	failed, err := systemd.FailedUnits(ctx, host, patterns...)
	if err != nil {
		return failedUnitsData{}, err
	}

	failed = slices.DeleteFunc(failed, isKernelMountUnit)
	return failedUnitsData{HasSystemd: true, Failed: failed[:min(len(failed), maxFailedUnits)]}, nil
}

// isKernelMountUnit reports whether a unit mounts a file system in /dev, /proc, /run or /sys.
func isKernelMountUnit(unit string) bool {
	topDirectory, _, _ := strings.Cut(unit, "-")
	return slices.Contains([]string{"dev", "proc", "run", "sys"}, topDirectory)
}

func judgeFailedUnits(result pernode.Result[failedUnitsData]) []checks.Finding {
	if !result.Data.HasSystemd {
		return []checks.Finding{failedUnitsCheck.Skip(result, result.Vantage, "systemd is not running")}
	}

	var warnings []checks.Finding
	for _, name := range result.Data.Failed {
		for _, watched := range watchedUnits {
			if isMatch, _ := path.Match(watched.pattern, name); !isMatch {
				continue
			}

			remedy := checks.Fixf("Find the cause in the unit's log, fix it, and restart the unit.").
				InspectHere("journalctl -n 30 -u %s", name)
			warning := failedUnitsCheck.Warn(result, name, "%s has failed, so %s", name, watched.effect).WithRemedy(remedy)
			warnings = append(warnings, headline.Unit(name).Mark(warning, "has failed", "works again"))
		}
	}

	if len(warnings) > 0 {
		return warnings
	}
	return []checks.Finding{failedUnitsCheck.Pass(result, result.Vantage, "no mounts, logging services or cron "+
		"services have failed")}
}
