package remote

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestDescribeSharedHosts(t *testing.T) {
	var scope checks.Scope
	for name, address := range map[string]string{"a:1": "10.0.0.1", "a:2": "10.0.0.1", "alias": "10.0.0.1", "b": "10.0.0.2", "c:1": "", "d": ""} {
		node := platform.Node{Name: name, ListedIn: []platform.DiscoverySource{platform.DiscoveredOnCommandLine}}
		node.Address, _ = netip.ParseAddr(address)
		scope.Topology.Nodes = append(scope.Topology.Nodes, node)
	}

	for members, want := range map[string]string{
		"a:1":           "",
		"a:1 b c:1 d":   "",
		"a:1 a:2":       "both share one host",
		"a:1 a:3 alias": "all share one host",
		"c:1 c:2":       "both share one host",
		"a:1 a:2 b":     "the 3 members share 2 hosts",
	} {
		assert.Equal(t, want, DescribeSharedHosts(scope, strings.Fields(members)), members)
	}
	assert.Empty(t, DescribeSharedHosts(checks.Scope{}, []string{"a:1", "a:2"}), "without --servers")
}

func TestHostOfRemovesOnlyAPort(t *testing.T) {
	for name, want := range map[string]string{"a:1": "a", "[::1]:1": "::1", "::1": "::1", "a:\nBcc": "a:\nBcc", "broker 2": "broker 2"} {
		assert.Equal(t, want, HostOf(name))
	}
}
