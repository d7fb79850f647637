package network

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
)

// firewallTargets returns this node, if the platform has others that may have to reach it.
func firewallTargets(scope checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
	if len(scope.Topology.Nodes) < 2 {
		return nil, nil
	}
	return checks.ThisNode(scope, host)
}

// observeFirewall returns as much of the firewall's state as this user may read. It drops the error, because a fix can
// be given without the rules.
func observeFirewall(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (firewall.State, error) {
	state, _ := firewall.Read(ctx, host)
	return state, nil
}
