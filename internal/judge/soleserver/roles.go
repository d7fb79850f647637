package soleserver

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
)

// These inputs widen the probes of a node whose roles are unknown.
var (
	// NodesListen is set on the nodes of fleet --listen.
	NodesListen = checks.Input[bool]{Name: "nodes listen"}
	// NamedSetting is the key of a setting whose value the command line names, as --bucket does.
	NamedSetting = checks.Input[string]{Name: "named setting"}
)

// MayBe reports whether the node's roles are unknown, so that it may need everything that a single server does. That is
// so before the installation, if the other nodes come from a list of names, or from /etc/hosts.
func MayBe(scope checks.Scope, node string) bool {
	if scope.Topology.Inventory != nil || scope.Topology.Discovery != nil {
		return false
	}

	self, isNode := scope.Topology.Node(node)
	return isNode && len(self.Components) == 0 && scope.Vantage(node).Phase != checks.Health
}

// IsOneOfListed reports whether the node's roles are unknown, but the user has listed it as one of several.
func IsOneOfListed(scope checks.Scope, node string) bool {
	return scope.Topology.HostList != nil && MayBe(scope, node)
}

// HasGuessedPeers reports whether the node's roles are unknown, and its peers are only the hosts in /etc/hosts.
func HasGuessedPeers(scope checks.Scope, node string) bool {
	return scope.Topology.HostList == nil && MayBe(scope, node)
}

// IsScenarioGuessed reports whether nothing but /etc/hosts suggests that the node is one of several.
func IsScenarioGuessed(scope checks.Scope, node string) bool {
	return HasGuessedPeers(scope, node) && checks.ScenarioSetting.Value(scope) == "" && len(scope.Vantages) == 1
}

// UsesPlaybooks reports whether Carbonio's Ansible playbooks install and upgrade the platform. A single server without an
// inventory is installed by a script, or by hand. A list of names leaves the method open, and so does a guess.
func UsesPlaybooks(scope checks.Scope) bool {
	isMethodOpen := scope.IsSingleServer() || scope.Topology.HostList != nil || IsScenarioGuessed(scope, scope.Self().Node)
	return scope.Topology.Inventory != nil || !isMethodOpen
}

// IsAlone reports whether the topology has one node, which is not known to need others.
func IsAlone(scope checks.Scope) bool {
	nodes := scope.Topology.Nodes
	return len(nodes) == 1 && (!nodes[0].HasStatedRoles || scope.IsSingleServer())
}

// CanStateRoles reports whether the run can be repeated with --role, because it has examined one node.
func CanStateRoles(scope checks.Scope) bool { return len(scope.Vantages) == 1 }

// HowToNameRoles returns the end of the remedy for a problem that [MayBe] makes necessary.
func HowToNameRoles(scope checks.Scope) checks.Remedy {
	switch {
	case !CanStateRoles(scope):
		return checks.Fixf("Only some components need this. To check only their nodes, name the components in an inventory (-i).")
	case !IsScenarioGuessed(scope, scope.Self().Node):
		return checks.Fixf("Only some roles need this. To check only this node's roles, name them with --role.")
	}
	return checks.Fixf(`If the platform has several nodes, name this one's roles with --role. If this is the only server, ` +
		`add "--scenario single-server".`)
}

// Reminder returns the note on something that cannot be checked while the node's own roles are unknown.
func Reminder(scope checks.Scope, name string) mark.Reminder {
	if CanStateRoles(scope) {
		return mark.Reminder{Name: name, Reason: "needs --role"}
	}
	return InventoryReminder(name)
}

// InventoryReminder returns the note on something that cannot be checked until the roles of all nodes are known.
func InventoryReminder(name string) mark.Reminder {
	return mark.Reminder{Name: name, Reason: "needs an inventory"}
}

// WithHowToNameRoles returns the finding with [HowToNameRoles] at the end of its remedy.
func WithHowToNameRoles(scope checks.Scope, finding checks.Finding) checks.Finding {
	return finding.WithRemedy(finding.Remedy.Or(finding.Check.Remedy).Then(HowToNameRoles(scope)))
}
