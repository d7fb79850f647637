package mail

import (
	"carbonio-check/checks"
	"carbonio-check/internal/traffic/postfixlog"
	"carbonio-check/platform"
)

type targetWithoutParams = checks.Target[checks.NoParams]

// localMTATargets returns a function that tells a probe what to examine.
// On an MTA, the function returns the local node with the given address. On any other node, it returns nothing.
func localMTATargets(address string) func(checks.Scope, checks.Host) ([]targetWithoutParams, error) {
	return func(scope checks.Scope, _ checks.Host) ([]targetWithoutParams, error) {
		self := scope.Node(scope.Self().Node)
		if !self.Has(platform.ComponentMTA) {
			return nil, nil
		}
		return []targetWithoutParams{{Name: self.Name, Node: self.Name, Address: address}}, nil
	}
}

// localMailstoreTargets returns the local node with its LMTP address, if it is a mailstore.
func localMailstoreTargets(scope checks.Scope, _ checks.Host) ([]targetWithoutParams, error) {
	self := scope.Node(scope.Self().Node)
	if !self.Has(platform.ComponentMailstore) {
		return nil, nil
	}
	return []targetWithoutParams{{Name: self.Name, Node: self.Name, Address: self.AddressWithPort(lmtpPort)}}, nil
}

// acceptanceTargets returns the local node with its SMTP address, if it is an MTA.
func acceptanceTargets(scope checks.Scope, host checks.Host) ([]targetWithoutParams, error) {
	return localMTATargets(scope.Node(scope.Self().Node).AddressWithPort(smtpPort))(scope, host)
}

// logTargets returns the local node with what it takes to read its mail log, if it is an MTA.
func logTargets(scope checks.Scope, _ checks.Host) ([]logTarget, error) {
	self := scope.Node(scope.Self().Node)
	if !self.Has(platform.ComponentMTA) {
		return nil, nil
	}
	return []logTarget{{Name: self.Name, Node: self.Name, Ask: postfixlog.SiteOf(scope)}}, nil
}

// openRelayTargets returns every MTA except the local node, because an MTA always relays for itself.
func openRelayTargets(scope checks.Scope, _ checks.Host) ([]targetWithoutParams, error) {
	var targets []targetWithoutParams
	for _, mta := range scope.Topology.NodesWith(platform.ComponentMTA) {
		if mta.Name != scope.Self().Node {
			targets = append(targets,
				targetWithoutParams{Name: mta.Name, Node: mta.Name, Address: mta.AddressWithPort(smtpPort)})
		}
	}
	return targets, nil
}
