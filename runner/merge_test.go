package runner

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestMergeIgnoresAddressesFromTheControlNode(t *testing.T) {
	inv, err := platform.ParseInventory("inventory", strings.NewReader("[mtaServers]\nmta1\n"))
	require.NoError(t, err)
	node := func(name, address string) Node {
		hosts := map[string][]netip.Addr{"mta1": {netip.MustParseAddr(address)}}
		return Node{
			Scope: checks.Scope{
				Topology: inv.Topology().ResolveAddresses(hosts, nil),
				Vantages: []checks.Vantage{{Node: name}},
			},
		}
	}

	r, err := Merge([]Node{node("control", "10.9.0.1"), node("mta1", "10.0.0.1")})
	require.NoError(t, err)
	require.Equal(t, "10.0.0.1", r.Scope.Node("mta1").Address.String())
}

func TestMergeDropsLocalhostFromOldRuns(t *testing.T) {
	inv, err := platform.ParseInventory("inventory", strings.NewReader("127.0.0.1\n[mtaServers]\nmta1\nmta2\n"))
	require.NoError(t, err)
	topology := inv.Topology()
	topology.Nodes = append(topology.Nodes, platform.Node{Name: "127.0.0.1"})

	observation := checks.Observation{Alike: "mta2 10.0.0.2"}
	observation.Target.Name, observation.Target.Node = "127.0.0.1", "127.0.0.1"
	runOn := func(name string) Node {
		scope := checks.Scope{Topology: topology, Vantages: []checks.Vantage{{Node: name}}}
		return Node{Scope: scope, Observations: []checks.Observation{observation}}
	}

	merged, err := Merge([]Node{runOn("127.0.0.1"), runOn("mta1")})
	require.NoError(t, err)
	require.False(t, merged.Partial)
	require.Equal(t, []string{"mta1", "mta2"}, platform.NodeNames(merged.Scope.Topology.Nodes))
	require.Len(t, merged.Observations, 1)
	require.Equal(t, "mta2", merged.Observations[0].Target.Node)
	require.Empty(t, merged.Observations[0].Alike)
}
