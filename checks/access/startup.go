package access

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/platform"
)

const (
	// initScriptUnit starts all services on Ubuntu 22.04 and RHEL 8, which have no unit for each of them.
	initScriptUnit = "carbonio"
	// warmUpTime covers the ten seconds for which nginx avoids a mailbox that was down (zimbraMailProxyReconnectTimeout).
	warmUpTime = 15 * time.Second
	// restartLoopThreshold is the number of automatic restarts from which a unit is failing, and not starting.
	restartLoopThreshold = 3
)

// observeStartingUnits returns which of nginx, the mailbox and saslauthd are being started or restarted on this node.
func observeStartingUnits(ctx context.Context, host checks.Host, _ localTarget) ([]string, error) {
	units, err := systemd.ShowDetails(ctx, host,
		programs.Nginx.UnitFile(), programs.Mailbox.UnitFile(), programs.Saslauthd.UnitFile(), initScriptUnit+".service")

	starting := []string{}
	for _, unit := range units {
		name := strings.TrimSuffix(unit.Name, ".service")
		isWarmingUp := name == programs.Mailbox.Unit && unit.Active == "active" && unit.For > 0 && unit.For < warmUpTime
		isInTransition := unit.Queued || unit.Active == "activating" || unit.Active == "deactivating"
		isFailing := unit.Restarts >= restartLoopThreshold || strings.HasPrefix(unit.Sub, "auto-restart")

		switch {
		case isFailing || !isWarmingUp && !isInTransition:
		case name == initScriptUnit:
			return []string{programs.Nginx.Unit, programs.Mailbox.Unit, programs.Saslauthd.Unit}, err
		default:
			starting = append(starting, name)
		}
	}
	return starting, err
}

// startingUnits maps a node to its units that are starting.
type startingUnits map[string][]string

func findStartingUnits(observations checks.Observations) startingUnits {
	starting := startingUnits{}
	for result := range startupProbe.Results(observations) {
		starting[result.Vantage], _ = result.Data()
	}
	return starting
}

// hasMailbox reports whether the mailbox is starting on any mailstore.
func (s startingUnits) hasMailbox(scope checks.Scope) bool {
	return slices.ContainsFunc(scope.Topology.NodesWith(platform.ComponentMailstore), func(node platform.Node) bool {
		return slices.Contains(s[node.Name], programs.Mailbox.Unit)
	})
}
