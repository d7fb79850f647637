package movedports

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/provisioning"
)

// TablesByNode holds the tables of the nodes that have a moved port, by their names in lower case.
type TablesByNode map[string]Table

// NewPeerProbe returns the probe with which a judge learns the moved ports of nodes that ran no probes.
func NewPeerProbe() *checks.LocalProbe[TablesByNode] {
	return &checks.LocalProbe[TablesByNode]{
		Kind:     "moved-peer-ports",
		Optional: true,
		Root:     provisioning.RootReason,
		Timeout:  checks.CarbonioCommandTimeout,
		Targets:  peerTargets,
		Observe:  observePeers,
		Certain:  checks.AlwaysConclusive[TablesByNode],
	}
}

// peerTargets returns the local node, if it is installed and not alone.
func peerTargets(scope checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
	if scope.Self().Phase != checks.Health || len(scope.Topology.Nodes) < 2 {
		return nil, nil
	}
	return checks.ThisNode(scope, host)
}

func observePeers(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (TablesByNode, error) {
	tables := TablesByNode{}
	snapshot, err := provisioning.Read(ctx, host)
	if errors.Is(err, fs.ErrNotExist) {
		return tables, nil
	}
	if err != nil {
		return nil, err
	}

	ports := slices.Collect(maps.Keys(attributesByPort))
	for _, peer := range snapshot.Peers {
		if moved := findMoved(peer, ports); len(moved) > 0 {
			tables[peer.Name] = moved
		}
	}
	return tables, nil
}
