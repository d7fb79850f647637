package mail

import (
	"errors"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

type nodeTarget = checks.Target[checks.NoParams]

// localMTATargets returns a function that lists a probe's targets: the given address on the local node if that node is
// an MTA, and nothing otherwise.
func localMTATargets(address string) func(checks.Scope, checks.Host) ([]nodeTarget, error) {
	return func(scope checks.Scope, _ checks.Host) ([]nodeTarget, error) {
		self := scope.Node(scope.Self().Node)
		if !self.Has(platform.ComponentMTA) {
			return nil, nil
		}
		return []nodeTarget{{Name: self.Name, Node: self.Name, Address: address}}, nil
	}
}

// relayTargets returns every MTA except the local node, because an MTA always relays for itself.
func relayTargets(scope checks.Scope, _ checks.Host) ([]nodeTarget, error) {
	var targets []nodeTarget
	for _, mta := range scope.Topology.NodesWith(platform.ComponentMTA) {
		if mta.Name != scope.Self().Node {
			targets = append(targets, nodeTarget{Name: mta.Name, Node: mta.Name, Address: mta.AddressWithPort(smtpPort)})
		}
	}
	return targets, nil
}

// flowTargets returns every MTA, including the local node.
// It returns targets only if --mail-flow is given and the local node is an MTA.
func flowTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[mailAccount], error) {
	if !mailFlowSetting.Value(scope) || !scope.Node(scope.Self().Node).Has(platform.ComponentMTA) {
		return nil, nil
	}

	account := testMailboxSetting.Value(scope)
	if account == (mailAccount{}) {
		return nil, errors.New("the configuration names no mailbox for test messages: set mailbox")
	}

	var targets []checks.Target[mailAccount]
	for _, mta := range scope.Topology.NodesWith(platform.ComponentMTA) {
		targets = append(targets, checks.Target[mailAccount]{
			Name:    mta.Name,
			Node:    mta.Name,
			Address: mta.AddressWithPort(smtpPort),
			Ask:     account,
		})
	}
	return targets, nil
}
