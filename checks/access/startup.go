package access

import (
	"context"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/platform"
)

// warmUpTime covers the ten seconds for which nginx avoids a mailbox that was down (zimbraMailProxyReconnectTimeout).
const warmUpTime = 15 * time.Second

// observeStartingUnits returns which of nginx, the mailbox and saslauthd are being started or restarted on this node.
func observeStartingUnits(ctx context.Context, host checks.Host, _ localTarget) ([]string, error) {
	wanted := []*programs.Program{programs.Nginx, programs.Mailbox, programs.Saslauthd}
	node, err := runstate.Read(ctx, host, wanted...)

	starting := []string{}
	for _, program := range wanted {
		if node.StatusOf(program).State == runstate.Starting || program == programs.Mailbox && node.IsWarmingUp(program, warmUpTime) {
			starting = append(starting, program.Unit)
		}
	}
	return starting, err
}

// findUnsteadyLoginProgram returns the name of a program on this node that verifies passwords, and is starting or has just started.
// It returns "" if there is none, or if systemd does not know.
func findUnsteadyLoginProgram(ctx context.Context, host checks.Host, self platform.Node) string {
	wanted := []*programs.Program{programs.LDAP, programs.Mailbox}
	node, _ := runstate.Read(ctx, host, wanted...)

	for _, program := range wanted {
		// A program that zmcontrol runs counts as stopped, so other checks must find a stop.
		state := node.StatusOf(program).State
		if self.Has(program.Components...) && (state == runstate.Starting || state == runstate.Crashing || node.IsWarmingUp(program, warmUpTime)) {
			return program.Name
		}
	}
	return ""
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
