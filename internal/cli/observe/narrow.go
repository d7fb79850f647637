package observe

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// NarrowRequest returns opts.FleetRequest with only the secrets that the node opts.NodeName needs when it runs the named
// modules and checks with these options. It runs on the control node, and predicts what [BuildScope] finds on the node.
func NarrowRequest(suite checks.Suite, opts Options, names []string) (*fleetproto.Request, error) {
	if err := opts.Validate(); err != nil {
		return nil, err
	}
	selection, err := SelectChecks(suite, names, opts.Skip)
	if err != nil {
		return nil, err
	}
	loaded, err := LoadConfig(suite, opts)
	if err != nil {
		return nil, err
	}

	scope := checks.Scope{Topology: opts.FleetRequest.Inventory.Topology(), Release: platform.Newest}
	loaded.ApplyTo(&scope)
	setFleetInputs(&scope.Inputs, opts)
	if opts.Phase == checks.Upgrade {
		// The error is ignored, because the node reports it.
		scope.Upgrade, _ = platform.ParseRelease(opts.UpgradeTo)
	}

	// A node that is not in the inventory keeps an empty name, for which no probe of the platform runs.
	nodeName, _ := findNodeName(scope.Topology, strings.ToLower(opts.NodeName))

	var scopes []checks.Scope
	for _, phase := range possibleNodePhases(opts.Phase) {
		scope.Vantages = []checks.Vantage{{Node: nodeName, Phase: phase, Release: scope.Release}}
		scopes = append(scopes, scope)
		if phase == checks.Health && scope.Topology.HostList != nil {
			scopes = append(scopes, withEveryRole(scope))
		}
	}
	return opts.FleetRequest.Narrow(suite, config.WithoutSkipped(suite, scope, selection), scopes)
}

// withEveryRole returns the scope with all components on each node, because only the nodes can discover their real ones.
func withEveryRole(scope checks.Scope) checks.Scope {
	all := xslices.Map(platform.Components, func(info platform.ComponentInfo) platform.Component { return info.Component })

	scope.Topology.Nodes = xslices.Map(scope.Topology.Nodes, func(node platform.Node) platform.Node {
		node.Components = all
		return node
	})
	return scope
}

// possibleNodePhases returns the phases in which a node may be checked for a value of --phase.
func possibleNodePhases(flag checks.Phase) []checks.Phase {
	switch flag {
	case checks.Preinstall:
		return []checks.Phase{checks.Preinstall}
	case checks.Health, checks.Upgrade:
		return []checks.Phase{checks.Health}
	}
	return []checks.Phase{checks.Preinstall, checks.Health}
}
