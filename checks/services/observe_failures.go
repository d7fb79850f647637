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
	"carbonio-check/internal/read/runstate"
)

const (
	// maxFailedJournals limits how many journals are read. A single server has about thirty sidecars, which fail together.
	maxFailedJournals = 40
	// failedJournalsTimeout allows for that many journals on a machine that restart loops keep busy.
	failedJournalsTimeout = 30 * time.Second
	// fatalLinesPeriod is how far back fatal lines are searched if no run of a unit limits them.
	fatalLinesPeriod = 15 * time.Minute
)

// unitFailure describes why a unit is not running steadily.
type unitFailure struct {
	runstate.History
	// PortHolders are the listeners on the ports that the unit has reported to be in use.
	PortHolders []checks.Listener `json:"port_holders,omitempty"`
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

	states := runstate.Node{Units: data.Units}

	var failed, others []systemd.UnitDetails
	for _, unit := range data.Units {
		switch service := data.statusOfUnit(unit, states); {
		case !strings.HasSuffix(unit.Name, ".service"), unit.Name == programs.InitScriptUnit:
		case service.hasFailed():
			failed = append(failed, unit)
		case service.problem == problemStopped && !service.IsSidecar(), runstate.NeedsHistory(unit) && service.state != runStateNotNeeded:
			others = append(others, unit)
		}
	}
	units := append(failed, others...)

	// The failures only explain other findings, so those that were read in time are a complete result.
	ctx, cancel := checks.WithTimeFraction(ctx, 0.8)
	defer cancel()

	failures := failuresByUnit{}
	for _, unit := range units[:min(len(units), maxFailedJournals)] {
		if history, hasFailed := runstate.ReadHistory(ctx, host, unit); hasFailed {
			failures[programs.ByUnit(unit.Name).Unit] = unitFailure{history, findListenersOn(ctx, host, history.ErrorLines.BusyPorts())}
		}
	}

	if runstate.IsInitScriptOverdue(ctx, host, data.Units) {
		failures[runstate.InitScript.Unit] = unitFailure{IsOverdue: true}
	}
	if runstate.IsMariaDBRecovering(ctx, host) {
		failures[programs.MariaDB.Unit] = unitFailure{IsRecovering: true}
	}
	return failures, nil
}

// findListenersOn returns the known programs that listen on any of the TCP ports.
func findListenersOn(ctx context.Context, host checks.Host, ports []int) []checks.Listener {
	if len(ports) == 0 {
		return nil
	}
	listeners, _ := listProgramsOn(ctx, host, func(port int) bool { return slices.Contains(ports, port) })
	return listeners
}
