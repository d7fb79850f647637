package observe

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestTheFormerNameIsNoNeighbour(t *testing.T) {
	link := checks.Interface{Name: "eth0", Addresses: []netip.Prefix{netip.MustParsePrefix("10.0.0.11/24")}}
	host := checks.Host{Machine: checkstest.FakeMachine{Links: []checks.Interface{link}}}

	nodeCountByHostsFile := map[string]int{
		"10.0.0.11 srv1.example.com\n":                             1,
		"10.0.0.12 srv1.example.com\n":                             2,
		"10.0.0.11 srv1.example.com\n10.0.0.12 mail.example.com\n": 2,
		"10.0.0.11 srv1.example.com\n10.0.0.13 srv2.example.com\n": 3,
	}
	for content, want := range nodeCountByHostsFile {
		assert.Len(t, topologyFromHostsFile(host, "mail.example.com", nil, platform.ParseHosts(content)).Nodes, want, content)
	}
}

func TestTheHostsOfReversedLinesAreNodesWithoutAnAddress(t *testing.T) {
	host := checks.Host{Machine: checkstest.FakeMachine{}}
	lines := platform.ParseHosts("core.example.com 10.0.0.1\nvideo.example.com 10.0.0.3\nnas.example.net 10.0.0.4\n" +
		"mbox.example.com 10.0.0.12\n10.0.0.2 mbox.example.com\n")

	assert.Equal(t, []platform.Node{
		{Name: "core.example.com"},
		{Name: "mbox.example.com", Address: netip.MustParseAddr("10.0.0.2"), AddressFrom: "/etc/hosts"},
		{Name: "video.example.com"},
	}, topologyFromHostsFile(host, "core.example.com", nil, lines).Nodes)

	installed := []platform.Component{platform.ComponentMTA}
	assert.Len(t, topologyFromHostsFile(host, "core.example.com", installed, lines).Nodes, 2)
}
