package observe

import (
	"encoding/json"
	"errors"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
)

// NarrowRequest returns opts.FleetRequest with only the secrets that the node opts.NodeName uses when it runs the named
// modules and checks with these options. It runs on the control node. A node that has not reported its scope gets none.
func NarrowRequest(suite checks.Suite, opts Options, names []string) (*fleetproto.Request, error) {
	request := opts.FleetRequest
	if request.NodeScope == nil {
		return request.WithoutSecrets(), nil
	}

	if err := opts.Validate(); err != nil {
		return nil, err
	}
	selection, err := SelectChecks(suite, opts.AddMailFlow(names), opts.Skip)
	if err != nil {
		return nil, err
	}
	loaded, err := LoadConfig(suite, opts)
	if err != nil {
		return nil, err
	}

	scope, err := readNodeScope(opts)
	if err != nil {
		return nil, err
	}
	loaded.ApplyTo(&scope)
	setFleetInputs(&scope.Inputs, opts)
	return request.Narrow(suite, config.WithoutSkipped(suite, scope, selection), scope)
}

// readNodeScope returns the scope that the node has reported. A compromised node could claim anything, so the user's
// statements take precedence: the node's name, the roles in an inventory, and --phase preinstall.
func readNodeScope(opts Options) (checks.Scope, error) {
	var scope checks.Scope
	if err := json.Unmarshal(opts.FleetRequest.NodeScope, &scope); err != nil || len(scope.Vantages) != 1 {
		return checks.Scope{}, errors.New("the node's output does not describe its installation")
	}

	stated := opts.FleetRequest.Inventory.Topology()
	self := &scope.Vantages[0]
	self.IsRemote = false
	// A node that is not in the inventory keeps an empty name, for which no probe of the platform runs.
	self.Node, _ = findNodeName(stated, strings.ToLower(opts.NodeName))
	if opts.Phase == checks.Preinstall {
		self.Phase = checks.Preinstall
	}

	if stated.HostList != nil {
		stated.Nodes, stated.Discovery = scope.Topology.Nodes, scope.Topology.Discovery
	}
	scope.Topology = stated
	return scope, nil
}
