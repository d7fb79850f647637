package system

import (
	"carbonio-check/checks"
)

// A judgeInput holds the description of the platform (scope) and the probe results of all nodes.
type judgeInput struct {
	scope        checks.Scope
	observations checks.Observations
	// installations lacks the nodes that have not observed the signs of their installation.
	installations map[string]nodeInstallation
}

func newJudgeInput(scope checks.Scope, observations checks.Observations) judgeInput {
	return judgeInput{scope, observations, findInstallations(scope, observations)}
}

// usesPlaybooks reports whether Carbonio's Ansible playbooks install and upgrade the platform.
// A single server without an inventory is installed by a script, or by hand. A list of names leaves the method open.
func usesPlaybooks(scope checks.Scope) bool {
	return !scope.IsSingleServer() && scope.Topology.HostList == nil || scope.Topology.Inventory != nil
}
