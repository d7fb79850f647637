package services

// This file finds out how the services have failed that are down, still starting, or that systemd has restarted lately.

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/x/xslices"
)

const (
	// maxFailedJournals limits how many journals are read. A single server has about thirty sidecars, which fail together.
	maxFailedJournals = 40
	// failedJournalsTimeout allows for that many journals on a machine that restart loops keep busy.
	failedJournalsTimeout = 30 * time.Second
	// maxRestartEntries is enough for systemd's messages about several runs.
	maxRestartEntries = 50
	// fatalLinesPeriod is how far back fatal lines are searched if no run of a unit limits them.
	fatalLinesPeriod = 15 * time.Minute
)

// unitFailure describes the error that a starting unit repeats, or else the latest run of a unit that has ended, which was
// a failure.
type unitFailure struct {
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	// IsRepeated is set if the lines are an error that the current start repeats.
	IsRepeated bool `json:",omitempty"`
	// StopsStart is set if the start will not get past the repeated error, or if the failed run never became active.
	StopsStart bool `json:",omitempty"`
	// PortHolders are the listeners on the ports that the unit has reported to be in use.
	PortHolders []checks.Listener `json:"port_holders,omitempty"`
	// LongestUptime is how long the unit has stayed active at most in the latest runs of its restart loop.
	// It is nil if that is unknown.
	LongestUptime *time.Duration `json:"longest_uptime,omitempty"`
}

// failuresByUnit maps a unit, without its suffix, to its latest failure.
type failuresByUnit map[string]unitFailure

// observeFailures returns the latest failure of each service that is not running steadily. That includes a stopped one,
// which somebody may have stopped because it kept failing.
func observeFailures(ctx context.Context, host checks.Host, target targetWithoutParams) (failuresByUnit, error) {
	data, err := observeUnits(ctx, host, target)
	if err != nil {
		return nil, err
	}

	var failed, others []systemd.UnitDetails
	for _, unit := range data.Units {
		switch service := data.statusOfUnit(unit); {
		case !strings.HasSuffix(unit.Name, ".service"), unit.Name == programs.InitScriptUnit:
		case service.hasFailed():
			failed = append(failed, unit)
		case service.problem == problemStopped && !service.IsSidecar(), service.problem == problemStarting,
			service.state == runStateInTransition && unit.Restarts > 0:
			others = append(others, unit)
		}
	}
	units := append(failed, others...)

	// The failures only explain other findings, so those that were read in time are a complete result.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.8)
	defer cancel()

	failures := failuresByUnit{}
	for _, unit := range units[:min(len(units), maxFailedJournals)] {
		name := programs.ByUnit(unit.Name).Unit
		failure, hasFailed := readFailure(ctx, host, unit)
		failure.PortHolders = findListenersOn(ctx, host, failure.ErrorLines.BusyPorts())
		if isInRestartLoop(unit) && unit.Active == "active" {
			failure.LongestUptime = readLongestUptime(ctx, host, name)
		}
		if hasFailed || failure.LongestUptime != nil {
			failures[name] = failure
		}
	}
	return failures, nil
}

// readFailure returns the errors of a unit, and whether it has any failure to show.
func readFailure(ctx context.Context, host checks.Host, unit systemd.UnitDetails) (unitFailure, bool) {
	source := errorlines.SourceOf(programs.ByUnit(unit.Name))

	if isStarting := unit.Active == "activating" && !strings.HasPrefix(unit.Sub, "auto-restart"); isStarting {
		if lines, duration := errorlines.Repeated(ctx, host, source); len(lines) > 0 {
			_, isKnown := findKnownError(source.Unit, lines)
			return unitFailure{ErrorLines: lines, IsRepeated: true, StopsStart: isKnown || duration >= maxRetryPeriod}, true
		}
		if unit.Restarts == 0 {
			return unitFailure{}, false // Whoever has started the unit may have corrected its last failure.
		}
	}

	run := errorlines.LastEndedRun(ctx, host, source.Unit)
	if !run.HasFailed {
		return unitFailure{}, false
	}
	return unitFailure{ErrorLines: errorlines.OfRun(ctx, host, source, run), StopsStart: !run.Began.IsZero() && run.Ready.IsZero()}, true
}

// readLongestUptime returns the value of [unitFailure.LongestUptime].
func readLongestUptime(ctx context.Context, host checks.Host, unit string) *time.Duration {
	// A service that has started at last may log so much that a query for all messages would miss the earlier runs.
	excerpt, _ := journal.Read(ctx, host, journal.Query{
		Unit:       unit,
		Matches:    []string{"_PID=1"},
		Period:     errorlines.SinceBoot(host),
		MaxEntries: maxRestartEntries,
	})

	ended := xslices.Filter(excerpt.Runs(), func(run journal.Run) bool { return !run.Began.IsZero() && !run.Ended.IsZero() })
	if len(ended) == 0 {
		return nil
	}

	var longest time.Duration
	for _, run := range ended[max(0, len(ended)-restartLoopThreshold):] {
		// A longer run was no part of a loop.
		if uptime := run.Ended.Sub(run.Ready); !run.Ready.IsZero() && uptime < maxRestartLoopUptime {
			longest = max(longest, uptime)
		}
	}
	return &longest
}

// findListenersOn returns the known programs that listen on any of the TCP ports.
func findListenersOn(ctx context.Context, host checks.Host, ports []int) []checks.Listener {
	if len(ports) == 0 {
		return nil
	}
	listeners, _ := listProgramsOn(ctx, host, func(port int) bool { return slices.Contains(ports, port) })
	return listeners
}
