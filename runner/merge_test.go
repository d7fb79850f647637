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
