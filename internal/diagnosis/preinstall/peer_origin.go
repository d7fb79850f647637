package preinstall

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
)

// A PeerOrigin says how a run knows the nodes other than its own.
type PeerOrigin int

const (
	// PeersKnown means that the user has listed the other nodes, that they were discovered, or that there are none.
	PeersKnown PeerOrigin = iota
	// PeersFromHostsFile means that /etc/hosts names them, and that the node's roles or the scenario are known.
	PeersFromHostsFile
	// PeersGuessed means that nothing but /etc/hosts suggests that the platform has several nodes.
	PeersGuessed
)

// FindPeerOrigin returns the origin as the judges saw it. They take a node in a partial stage for one before the installation.
func FindPeerOrigin(scope checks.Scope) PeerOrigin {
	self := scope.Self()
	if self.Stage.IsPartial() && len(scope.Vantages) == 1 {
		self.Phase = checks.Preinstall
		scope.Vantages = []checks.Vantage{self}
	}

	switch {
	case soleserver.IsScenarioGuessed(scope, self.Node):
		return PeersGuessed
	case soleserver.AreNodesGuessed(scope):
		return PeersFromHostsFile
	}
	return PeersKnown
}
