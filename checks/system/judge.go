package system

import (
	"carbonio-check/checks"
)

// A judgeInput holds the description of the platform (scope) and the probe results of all nodes.
type judgeInput struct {
	scope        checks.Scope
	observations checks.Observations
}

// usesPlaybooks reports whether Carbonio's Ansible playbooks install and upgrade the platform.
// A single server without an inventory is installed by a script, or by hand.
func usesPlaybooks(scope checks.Scope) bool {
	return !scope.IsSingleServer() || scope.Topology.Inventory != nil
}
