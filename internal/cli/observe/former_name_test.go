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
