package network

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// testDiagnosis returns a diagnosis of the nodes n0, n1, … with the given links and no causes yet.
func testDiagnosis(nodeCount int, links linksByPair) *networkDiagnosis {
	var nodes []platform.Node
	for i := range nodeCount {
		nodes = append(nodes, testNode(i).Node)
	}

	none := checks.NewObservations(nil)
	d := diagnose(newPlatformIndex(checkstest.Scope(nodes...), none), none)
	d.links = links.matrix(nodeCount)
	d.pingSelected = true
	return d
}

func TestDescribeFault(t *testing.T) {
	silent := linkState{failed: sshTraffic}
	rejected := linkState{failed: sshTraffic, blocker: blockerTargetFirewall}
	noSSH := linkState{passed: trafficAnyPingAnswered, failed: sshTraffic}

	// The fault is at node n1, and explains every failed link.
	tests := map[string]linksByPair{
		"network.ping [n1] n1 reached the other nodes but did not respond to them": {{0, 1}: silent, {2, 1}: silent},
		"network.ping [n1:22/tcp] a firewall is preventing the other nodes from reaching n1": {
			{0, 1}: rejected,
			{2, 1}: rejected,
		},
		"network.port [firewall on n1] a firewall is preventing n0 from reaching n1 on 22/tcp": {
			{0, 1}: noSSH,
			{2, 1}: {passed: sshTraffic},
		},
		"network.ping [firewall on n1] a firewall is preventing n0 from reaching n1 by ping": {
			{0, 1}: {passed: sshTraffic, failed: trafficAnyPingAnswered},
		},
		"network.port [connections on n1] connections between n1 and the other nodes fail in both directions on 22/tcp": {
			{0, 1}: noSSH,
			{1, 2}: noSSH,
		},
		"network.port [n1:22/tcp] a firewall is preventing n0 from reaching n1 on 22/tcp": {
			{0, 1}: {passed: trafficAnyPingAnswered, failed: sshTraffic, blocker: blockerSenderFirewall},
		},
	}

	for want, links := range tests {
		d := testDiagnosis(3, links)
		f := d.describeFault(networkFault{faultAtNode, 1}, d.links.failedEdges())
		assert.Equal(t, checks.Fail, f.Status, want)
		assert.Contains(t, fmt.Sprintf("%s [%s] %s", f.Check.ID, f.Target, f.Message), want)
	}
}

func TestBlackHolesAndPacketLossAreFailures(t *testing.T) {
	diagnosis := testDiagnosis(3, nil)
	edges := []trafficEdge{{0, 1, trafficLargePacket}, {0, 2, trafficLargePacket}}
	diagnosis.largePacketLosses = map[trafficEdge]*largePacketLoss{
		{from: 0, to: 1}: {triedBytes: 1500, arrivedBytes: 1450},
		{from: 0, to: 2}: {triedBytes: 1500, arrivedBytes: 1400},
	}

	for _, kind := range []faultKind{faultPartition, faultPlatformWide, faultAtNode} {
		finding := diagnosis.describeMTUBlackHole(networkFault{kind: kind}, edges)
		assert.Equal(t, checks.Fail, finding.Status, kind)
		assert.Contains(t, finding.Evidence["seen"].String(), "above 1400 bytes", kind)
		assert.Contains(t, finding.Remedy.String(), "to 1400, and set policy.mtu to the same value", kind)
	}
	assert.Equal(t, checks.Fail, diagnosis.describePacketLoss(diagnosis.nodes[0], edges).Status)
}

func TestBlockedNodeWithOnlyLostReplies(t *testing.T) {
	d := testDiagnosis(2, linksByPair{
		{0, 1}: {failed: sshTraffic},
		{1, 0}: {failed: sshTraffic, blocker: blockerRouter},
	})
	finding := d.describeBlockedNode(d.nodes[0], []trafficEdge{{0, 1, sshTraffic}})
	assert.Equal(t, "n0 cannot reach n1", finding.Message.String())
}

func TestSenderIsSuspectedOnlyIfNobodyReportsTheBlock(t *testing.T) {
	for blocker, wantSuspected := range map[packetBlocker]bool{blockerUnknown: true, blockerRouter: false} {
		d := testDiagnosis(2, linksByPair{{0, 1}: {passed: gossipTCPTraffic, failed: sshTraffic, blocker: blocker}})
		finding := d.describeBlockedNode(d.nodes[0], d.links.failedEdges())
		assert.Equal(t, wantSuspected, strings.Contains(finding.Remedy.String(), "drops outgoing packets"))
		assert.Equal(t, "no access to 22/tcp", finding.Evidence["seen"].String())
	}
}

func TestDeadLinkRemedyNeedsTheSenderAddress(t *testing.T) {
	diagnosis := testDiagnosis(2, linksByPair{{0, 1}: {failed: sshTraffic, blocker: blockerTargetFirewall}})
	assert.Contains(t, diagnosis.deadLinkRemedy(trafficEdge{from: 0, to: 1}).String(),
		"rule that blocks 10.0.0.1")

	diagnosis.nodes[0].Address = netip.Addr{}
	assert.NotContains(t, diagnosis.deadLinkRemedy(trafficEdge{from: 0, to: 1}).String(), "rule that blocks")
}

func TestLooksLikePacketLoss(t *testing.T) {
	tests := map[string]struct {
		lossyEdges, otherEdges, lossyInPlatform int
		want                                    bool
	}{
		"loss to two nodes":                {lossyEdges: 2, otherEdges: 0, lossyInPlatform: 2, want: true},
		"loss to one node":                 {lossyEdges: 1, otherEdges: 0, lossyInPlatform: 1, want: false},
		"a third of the platform's loss":   {lossyEdges: 2, otherEdges: 0, lossyInPlatform: 6, want: true},
		"less than a third of it":          {lossyEdges: 2, otherEdges: 0, lossyInPlatform: 7, want: false},
		"half of the node's failures":      {lossyEdges: 2, otherEdges: 2, lossyInPlatform: 2, want: true},
		"less than half of those failures": {lossyEdges: 2, otherEdges: 3, lossyInPlatform: 2, want: false},
	}

	for name, test := range tests {
		var edges []trafficEdge
		for i := range test.lossyEdges {
			edges = append(edges, trafficEdge{0, i + 1, trafficAllPingsAnswered})
		}

		for i := range test.otherEdges {
			edges = append(edges, trafficEdge{i + 1, 0, sshTraffic})
		}

		d := networkDiagnosis{lossyLinkCount: test.lossyInPlatform}
		assert.Equal(t, test.want, d.looksLikePacketLoss(0, edges), name)
	}
}

func TestOneLostPingIsNotACause(t *testing.T) {
	d := testDiagnosis(2, nil)
	d.addFault(networkFault{faultAtNode, 0}, []trafficEdge{{0, 1, trafficAllPingsAnswered}})
	assert.Empty(t, d.causes)
}

func TestMergeLinkIgnoresOnlyFailuresAtAnotherAddress(t *testing.T) {
	diagnosis := testDiagnosis(2, nil)
	from := diagnosis.nodes[0]
	to := diagnosis.nodes[1]
	diagnosis.mergeLink(from, to, "192.168.7.2", linkState{failed: sshTraffic})
	diagnosis.mergeLink(from, to, "192.168.7.2", linkState{passed: trafficAnyPingAnswered})

	assert.Equal(t, linkState{passed: trafficAnyPingAnswered}, diagnosis.links[0][1])

	to.Address = netip.Addr{}
	diagnosis.mergeLink(from, to, "192.168.7.2", linkState{failed: sshTraffic})
	assert.Equal(t, sshTraffic, diagnosis.links[0][1].failed, "the node has no other known address")
}

func TestFindCause(t *testing.T) {
	// n0 cannot reach SSH on n1, large packets from n0 to n2 are dropped, and n3 loses packets.
	diagnosis := testDiagnosis(4, linksByPair{{0, 1}: {passed: trafficAnyPingAnswered, failed: sshTraffic}})
	firewall := &rootCause{finding: checks.Finding{Check: portCheck}}
	loss := &rootCause{finding: checks.Finding{Check: pingCheck}}
	diagnosis.addCause(firewall, []trafficEdge{{0, 1, sshTraffic}})
	diagnosis.addCause(&rootCause{finding: checks.Finding{Check: mtuCheck}}, []trafficEdge{{0, 2, trafficLargePacket}})
	diagnosis.lossCauseByNode[3] = loss

	tests := map[string]struct {
		check   *checks.Check
		status  checks.Status
		to      int
		traffic trafficSet
		want    *rootCause
	}{
		"the blocked port": {check: portCheck, status: checks.Fail, to: 1, traffic: sshTraffic, want: firewall},
		"a pass":           {check: portCheck, status: checks.Pass, to: 1, traffic: sshTraffic, want: nil},
		"a skip":           {check: portCheck, status: checks.Skip, to: 1, traffic: sshTraffic, want: nil},
		"an unknown port beside it": {
			check:   portCheck,
			status:  checks.Unknown,
			to:      1,
			traffic: gossipUDPTraffic,
			want:    firewall,
		},
		"a stopped service beside it": {
			check:   portCheck,
			status:  checks.Fail,
			to:      1,
			traffic: gossipTCPTraffic,
			want:    nil,
		},
		"an unknown port beside a black hole": {
			check:   portCheck,
			status:  checks.Unknown,
			to:      2,
			traffic: gossipUDPTraffic,
			want:    nil,
		},
		"a slow ping to the lossy node": {
			check:   pingCheck,
			status:  checks.Warn,
			to:      3,
			traffic: trafficAnyPingAnswered,
			want:    loss,
		},
		"a failed ping to the lossy node": {
			check:   pingCheck,
			status:  checks.Fail,
			to:      3,
			traffic: trafficAnyPingAnswered,
			want:    nil,
		},
		"a small MTU to the lossy node": {
			check:   mtuCheck,
			status:  checks.Warn,
			to:      3,
			traffic: trafficLargePacket,
			want:    nil,
		},
	}

	for name, test := range tests {
		got := diagnosis.findCause(checks.Finding{Check: test.check, Status: test.status},
			trafficEdge{from: 0, to: test.to}, test.traffic)
		assert.Same(t, test.want, got, name)
	}
}

func TestIsolationJoinsTheFirstOfTwoEqualCauses(t *testing.T) {
	diagnosis := testDiagnosis(3, nil)
	for to, target := range []string{"first", "second"} {
		diagnosis.addCause(&rootCause{finding: pingCheck.Fail(inferredFromAllNodes, target, "fails")},
			[]trafficEdge{{0, to + 1, sshTraffic}})
	}

	assert.Equal(t, pingCheck.Ref("first"),
		diagnosis.groupIsolationUnderCause(checks.Finding{}, diagnosis.nodes[0]).Whole)
}

func TestACauseMustExplainTwoProblems(t *testing.T) {
	for problems, want := range []int{0, 0, 1} {
		cause := &rootCause{
			fault:        networkFault{kind: faultAtNode},
			memberCounts: map[checks.Status]int{checks.Fail: problems},
		}
		d := networkDiagnosis{causes: []*rootCause{cause}}
		assert.Len(t, d.rootCauseFindings(), want, "%d problems", problems)
	}
}

func TestPingIsSelectedEvenIfNoPingCouldBeSent(t *testing.T) {
	for pings, want := range map[int]bool{1: false, pingCount: true} {
		diagnosis := testDiagnosis(2, nil)
		diagnosis.pingSelected = false

		diagnosis.buildLinkMatrices(checks.NewObservations([]checks.Observation{{
			Kind:    pingTraceMTUProbe.Kind,
			Vantage: "n0",
			Target: checks.Target[json.RawMessage]{
				Name: "n1",
				Node: "n1",
				Ask:  fmt.Appendf(nil, `{"pings":%d}`, pings),
			},
			Data: json.RawMessage(`{"echo_unseen":{"code":"denied"}}`),
		}}))

		assert.Equal(t, want, diagnosis.pingSelected, "%d pings", pings)
	}
}

func TestMachinesOutsideTheTopologyHaveNoLinks(t *testing.T) {
	var observations []checks.Observation
	tests := map[string]string{
		pingTraceMTUProbe.Kind: `{"echo":{"sent":3}}`,
		portsProbe.Kind:        `[{"state":"silent","ports":{"tcp":[22]}}]`,
		arpProbe.Kind:          `{"own":["aa"]}`,
	}

	for kind, data := range tests {
		for from, to := range map[string]string{"n0": "outsider", "outsider": "n1"} {
			target := checks.Target[json.RawMessage]{Name: to, Node: to}
			observations = append(observations,
				checks.Observation{Kind: kind, Vantage: from, Target: target, Data: []byte(data)})
		}
	}

	d := testDiagnosis(2, nil)
	d.buildLinkMatrices(checks.NewObservations(observations))
	d.markDuplicateAddressLinks(checks.NewObservations(observations))

	assert.Equal(t, newLinkMatrix(2), d.links)
}

func TestMarkImpostors(t *testing.T) {
	working := linkState{passed: sshTraffic}
	dead := linkState{failed: sshTraffic}
	oneWay := linksByPair{{0, 1}: working, {1, 0}: dead}

	// n0 has learnedMAC for n1, whose real addresses are targetMACs. No other node confirms them.
	tests := map[string]struct {
		learnedMAC string
		targetMACs []string
		links      linksByPair
		want       bool
	}{
		"a foreign MAC, and no way back": {learnedMAC: "ff", targetMACs: []string{"bb"}, links: oneWay, want: true},
		"the right MAC, and no way back": {learnedMAC: "bb", targetMACs: []string{"bb"}, links: oneWay, want: false},
		"the real MAC is not known":      {learnedMAC: "ff", targetMACs: nil, links: oneWay, want: false},
		"a foreign MAC, and nothing replies": {
			learnedMAC: "ff",
			targetMACs: []string{"bb"},
			links:      linksByPair{{0, 1}: dead, {1, 0}: dead},
			want:       false,
		},
		"a second sender knows no MAC": {
			learnedMAC: "ff",
			targetMACs: []string{"bb"},
			links: linksByPair{
				{0, 1}: working,
				{1, 0}: dead,
				{2, 1}: {passed: sshTraffic, answeredElsewhere: true},
				{1, 2}: dead,
			},
			want: true,
		},
	}

	for name, test := range tests {
		var observations []checks.Observation
		tablesByVantage := map[string]arpTable{
			"n0": {LocalMACs: []string{"aa"}, Entries: checks.NodeList(test.learnedMAC + " 10.0.0.2")},
			"n1": {LocalMACs: test.targetMACs},
		}

		for vantage, table := range tablesByVantage {
			data, err := json.Marshal(table)
			require.NoError(t, err)
			observations = append(observations, checks.Observation{Kind: arpProbe.Kind, Vantage: vantage, Data: data})
		}

		d := testDiagnosis(3, test.links)
		d.markDuplicateAddressLinks(checks.NewObservations(observations))
		assert.Equal(t, test.want, d.links[0][1].reachesImpostor, name)
		assert.Equal(t, test.want, d.impostorMACs[1] == "ff", name)
	}
}

func TestOnlySenderThatFailsIsNamed(t *testing.T) {
	dropped := linkState{passed: trafficAnyPingAnswered, failed: sshTraffic | gossipTCPTraffic}
	const advice = "the firewall on n0 blocks outgoing connections to n1"

	d := testDiagnosis(3, linksByPair{{0, 1}: dropped})
	assert.Contains(t, d.describeBlockedNode(d.nodes[1], d.links.failedEdges()).Remedy.String(), advice)
	assert.False(t, d.failsFromOtherNodes(d.nodes[0], d.nodes[1], sshTraffic))

	d = testDiagnosis(3, linksByPair{{0, 1}: dropped, {2, 1}: dropped})
	assert.NotContains(t, d.describeBlockedNode(d.nodes[1], d.links.failedEdges()).Remedy.String(), advice)
	assert.True(t, d.failsFromOtherNodes(d.nodes[0], d.nodes[1], sshTraffic))
}
