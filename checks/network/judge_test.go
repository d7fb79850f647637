package network

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// On a large platform, plain passes are only counted. That shortcut must never hide a problem.
func TestSlowCountingPassesHidesNoProblem(t *testing.T) {
	for _, base := range checkstest.ReadCases(t, Module, "testdata") {
		for _, c := range append(base.Variants(t, Module), base) {
			require.Equal(t, peerProblems(c, 0), peerProblems(c, checks.MaxListedFindings+1), c.Name)
		}
	}
}

// peerProblems returns the rendered findings about other nodes, except the passes.
// The tally already holds earlierPasses passes of each check that counts them.
func peerProblems(testCase checkstest.Case, earlierPasses int) string {
	testCase.Scope.EveryPass = false
	tally := testCase.Scope.NewTally()

	for _, check := range []*checks.Check{pingCheck, mtuCheck, portCheck} {
		pass := check.Pass(checks.Inferred("earlier"), "earlier", "passes")
		for range earlierPasses {
			tally.Add(pass)
		}
	}

	observations := checks.NewObservations(testCase.Seen)
	vantage := &probingNode{
		networkDiagnosis: diagnose(newPlatformIndex(testCase.Scope, observations), observations),
		tally:            tally,
	}

	for name, vantageObservations := range observations.ByVantage() {
		vantage.loadProbeResults(name, vantageObservations)
		vantage.judgePeersAndPorts()
	}

	return checkstest.RenderFindings(
		xslices.Filter(tally.Findings(), func(f checks.Finding) bool { return f.Status != checks.Pass }),
	)
}

func TestSilentPortsCountOnlyIfAllAreConclusive(t *testing.T) {
	silent := groupOf(sshPort, peer.NoResponse)
	interrupted := groupOf(gossipTCPPort, peer.NoResponse)
	interrupted.ProbeError.Code = checks.CodeInterrupted

	tests := map[string]struct {
		other portsWithSameOutcome
		want  int
	}{
		"another silent port":         {groupOf(gossipTCPPort, peer.NoResponse), 2},
		"an interrupted attempt":      {interrupted, 0},
		"a rejection by a firewall":   {groupOf(gossipTCPPort, peer.Rejected), 0},
		"an open group without ports": {portsWithSameOutcome{portOutcome: groupOf(sshPort, peer.Open).portOutcome}, 0},
	}

	for name, test := range tests {
		var signs lifeSigns
		signs.addPorts([]portsWithSameOutcome{silent, test.other}, checks.Provenance{})
		assert.Equal(t, test.want, signs.silentPorts, name)
	}
}

// interfacesWith returns a node that resolves its own name to resolved, and has addresses on one interface.
func interfacesWith(resolved string, addresses ...string) interfacesData {
	prefixes := xslices.Map(addresses, func(address string) netip.Prefix {
		return netip.MustParsePrefix(address + "/24")
	})
	return interfacesData{
		Interfaces: []checks.Interface{{Name: "eth0", Addresses: prefixes}},
		Resolved:   []netip.Addr{netip.MustParseAddr(resolved)},
	}
}

func TestDetectManagementAddress(t *testing.T) {
	const (
		listed   = "192.168.7.1"
		internal = "10.0.0.1"
	)

	tests := map[string]struct {
		addressFrom string
		interfaces  interfacesData
		want        bool
	}{
		"the name resolves to the other interface": {"ansible_host", interfacesWith(internal, internal, listed), true},
		"the name resolves to the ansible_host":    {"ansible_host", interfacesWith(listed, internal, listed), false},
		"the name resolves to loopback": {
			"ansible_host",
			interfacesWith("127.0.1.1", "127.0.1.1", listed),
			false,
		},
		"the ansible_host is translated":     {"ansible_host", interfacesWith(internal, internal), false},
		"the address is not an ansible_host": {"DNS", interfacesWith(internal, internal, listed), false},
	}

	for name, test := range tests {
		node := testNode(0)
		node.AddressFrom = "/etc/hosts"
		node.detectManagementAddress(platform.Node{Address: netip.MustParseAddr(listed), AddressFrom: test.addressFrom},
			test.interfaces)
		assert.Equal(t, test.want, node.isManagementAddress(listed), name)
	}
}

func TestOnlyProblemsAtAManagementAddressBecomeUnknown(t *testing.T) {
	tests := map[checks.Status]checks.Status{
		checks.Pass: checks.Pass,
		checks.Skip: checks.Skip,
		checks.Fail: checks.Unknown,
	}

	for status, want := range tests {
		d := testDiagnosis(2, nil)
		d.nodes[1].managementAddress = "192.168.7.2"
		vantage := probingNode{networkDiagnosis: d, tally: d.scope.NewTally(), self: d.nodes[0]}

		vantage.reportTrafficFinding(checks.Finding{Check: pingCheck, Target: "n1", Status: status}, "n1",
			"192.168.7.2", trafficAnyPingAnswered)
		assert.Equal(t, want, vantage.tally.Findings()[0].Status)
	}
}

func TestWrongAddressIsAPossibleCause(t *testing.T) {
	index := platformIndex{interfacesByNode: map[string]interfacesData{"n0": interfacesWith("10.0.0.1", "10.0.0.1")}}
	for tried, want := range map[string]bool{"10.0.0.9": true, "10.0.0.1": false, "": false} {
		finding := index.withWrongAddressCause(checks.Finding{}, "n0", tried)
		assert.Equal(t, want, slices.Contains(finding.Needs, checks.HostsAgreementRef("n0")), tried)
	}
}

func TestDescribePathEndWithFewHops(t *testing.T) {
	hops := []checks.Hop{{TTL: 1, Address: netip.MustParseAddr("10.0.0.1")}}
	assert.Equal(t, "traceroute stops after hop 1 at 10.0.0.1", describePathEnd(checks.Path{Hops: hops}).String())
	assert.Equal(t, `traceroute stops after hop 1 at 10.0.0.1 (loop)`,
		describePathEnd(checks.Path{Hops: hops, Stop: traceStopLoop}).String())
}

func TestMissingAdvancedModulesExplainNoOtherPort(t *testing.T) {
	results := newPortResults([]portsWithSameOutcome{groupOf(transportPort{adminSOAPPort, protocolTCP}, peer.Open)})
	assert.NotEmpty(t, results.explainExpectedRefusal(advancedEditionPorts[0]))
	assert.Empty(t, results.explainExpectedRefusal(7025))
}

func TestServiceIsNotRequiredFromItsLastRelease(t *testing.T) {
	scope := threeNodes()
	scope.Topology.Nodes[0].Components = []platform.Component{platform.ComponentZooKeeper}
	scope.Vantages[0].Release = platform.Release25_9
	assert.NotContains(t, outboundTargetNames(t, scope), "dlcdn.apache.org")
}
