package network

import (
	"encoding/json"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// ufwAllowing returns a ufw that opens the TCP ports to everyone, and closes all others.
func ufwAllowing(ports ...int) firewall.State {
	rules := xslices.Map(ports, func(port int) firewall.Rule {
		return firewall.Rule{Access: firewall.Open, Ports: []firewall.PortRange{{Protocol: protocolTCP, First: port}}}
	})

	return firewall.State{
		Program:    firewall.UFW,
		Zones:      []firewall.Zone{{IsDefault: true, Rules: rules, Policy: firewall.Closed}},
		Interfaces: []checks.Interface{{Name: "eth0", Addresses: []netip.Prefix{netip.MustParsePrefix("203.0.113.10/24")}}},
	}
}

// fixForHub returns the fix for n0, which needs SSH on n1 and n2, and whose gossip port they need.
func fixForHub(state firewall.State) (*networkDiagnosis, string) {
	outgoing := linkState{passed: trafficAnyPingAnswered, failed: sshTraffic}
	incoming := linkState{passed: trafficAnyPingAnswered, failed: gossipTCPTraffic}

	d := testDiagnosis(3, linksByPair{{0, 1}: outgoing, {0, 2}: outgoing, {1, 0}: incoming, {2, 0}: incoming})
	for _, node := range d.nodes {
		node.firewall = state
	}
	return d, d.describeBlockedNode(d.nodes[0], d.links.failedEdges()).Remedy.String()
}

func TestPortsAreOpenedOnlyToBlockedSenders(t *testing.T) {
	d, fix := fixForHub(ufwAllowing())

	assert.Contains(t, fix, "from "+d.nodes[0].Address.String()+" to any port 22")
	assert.Contains(t, fix, d.nodes[2].Address.String()+"; do\n  ufw allow proto tcp from $node to any port 8301")
	assert.NotContains(t, fix, "from "+d.nodes[2].Address.String()+" to any port 22")
}

func TestSenderIsNotSuspectedIfTheDestinationClosesThePorts(t *testing.T) {
	_, fix := fixForHub(ufwAllowing())
	assert.NotContains(t, fix, "drops outgoing packets")

	_, fix = fixForHub(ufwAllowing(22))
	assert.Contains(t, fix, "drops outgoing packets")
}

// judgeListedFirewalls returns the findings of network.firewall for a list of two names.
func judgeListedFirewalls(t *testing.T, states ...firewall.State) []checks.Finding {
	t.Helper()
	list, err := platform.ReadInventory("a.example.com,b.example.com")
	require.NoError(t, err)
	scope := checks.Scope{Topology: list.Topology(), Release: platform.Newest}

	var all []checks.Observation
	for i, node := range scope.Topology.Nodes {
		scope.Vantages = append(scope.Vantages, checks.Vantage{Node: node.Name, Phase: checks.Preinstall})

		observation := checks.Observation{Subject: Module.Name, Kind: clientPortsProbe.Kind, Vantage: node.Name}
		observation.Target.Name, observation.Target.Node = node.Name, node.Name
		observation.Data, err = json.Marshal(clientPortsData{Firewall: states[i]})
		require.NoError(t, err)
		all = append(all, observation)
	}

	findings, _ := judge(scope, checks.NewObservations(all))
	findings = xslices.Filter(findings, func(f checks.Finding) bool { return f.Check == firewallCheck })
	require.Len(t, findings, len(states))
	return findings
}

func TestClientPortsOfListedNodesAreOpenedOnlyByInventory(t *testing.T) {
	for _, other := range []firewall.State{ufwAllowing(22), {Program: firewall.None}, ufwAllowing(25, 587)} {
		finding := judgeListedFirewalls(t, ufwAllowing(22), other)[0]

		assert.Equal(t, checks.Warn, finding.Status)
		assert.NotContains(t, finding.Remedy.String(), "ufw allow")
		assert.NotEmpty(t, finding.Marks.ExampleInventory())
	}
}

func TestListedNodeMayCloseTheClientPortsThatAnotherOpens(t *testing.T) {
	for _, finding := range judgeListedFirewalls(t, ufwAllowing(25, 587), ufwAllowing(443, 993)) {
		assert.Equal(t, checks.Skip, finding.Status)
		assert.Contains(t, finding.Message.String(), "which another node opens")
	}
}
