package network

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
)

var (
	sshPort       = transportPort{22, protocolTCP}
	gossipTCPPort = transportPort{8301, protocolTCP}
	gossipUDPPort = transportPort{8301, protocolUDP}

	sshTraffic       = sshPort.asTrafficSet()
	gossipTCPTraffic = gossipTCPPort.asTrafficSet()
	gossipUDPTraffic = gossipUDPPort.asTrafficSet()
)

// testNode returns the node "nI" with the address 10.0.0.(I+1).
func testNode(index int) *indexedNode {
	node := checkstest.Node(fmt.Sprintf("n%d", index), fmt.Sprintf("10.0.0.%d", index+1))
	return &indexedNode{Node: node, index: index}
}

// groupOf returns an outcome group with a single port.
func groupOf(port transportPort, state peer.ContactState) portsWithSameOutcome {
	return portsWithSameOutcome{
		portOutcome{State: state},
		portsByProtocol{port.protocol: {port.number}},
	}
}

func TestMergeKeepsEarlierEvidence(t *testing.T) {
	link := linkState{answeredElsewhere: true, repliesLost: true}
	link.merge(linkState{passed: sshTraffic})
	assert.Equal(t, linkState{passed: sshTraffic, answeredElsewhere: true, repliesLost: true}, link)
}

func TestUDPRefusalCountsUnlessTCPFails(t *testing.T) {
	link := linkState{passed: gossipUDPTraffic, failed: trafficAnyPingAnswered}
	link.ignoreAmbiguousUDPRefusals()
	assert.Equal(t, gossipUDPTraffic, link.passed)
}

func TestTraceCountsOnlyWithoutOtherEvidence(t *testing.T) {
	from := testNode(0)
	to := testNode(1)

	passed := func(ping checks.Echo) trafficSet {
		return linkFromPings(pingTraceMTUData{Ping: &ping, Path: &checks.Path{Reached: true}}, from, to).passed
	}

	assert.Equal(t, trafficTrace, passed(checks.Echo{Sent: 3}))
	assert.Equal(t, trafficAnyPingAnswered|trafficAllPingsAnswered, passed(checks.Echo{Sent: 3, Received: 3}))
	assert.Zero(t, passed(checks.Echo{Sent: 3, Stop: "port unreachable", By: to.Address}), "a firewall replied")
}

func TestLinkFromPorts(t *testing.T) {
	notTried := groupOf(sshPort, "")
	notTried.ProbeError.Code = checks.CodeOverloaded
	rejectedTCP := groupOf(gossipTCPPort, peer.Rejected)
	rejectedTCP.Words = "port unreachable"
	refusedUDP := groupOf(gossipUDPPort, peer.Refused)
	silentUDP := groupOf(gossipUDPPort, peer.NoResponse)
	silentUDP.SilentAfterRetries = true

	tests := map[string]struct {
		groups    []portsWithSameOutcome
		phase     checks.Phase
		listening bool // The target listens on the UDP port.
		heard     bool // The listener got a packet from the sender.
		want      linkState
	}{
		"a probe error proves nothing": {groups: []portsWithSameOutcome{notTried}},
		"a UDP refusal may come from the firewall that rejects TCP": {
			groups: []portsWithSameOutcome{rejectedTCP, refusedUDP},
			want:   linkState{failed: gossipTCPTraffic},
		},
		"a UDP refusal cannot come from a listener": {
			groups:    []portsWithSameOutcome{rejectedTCP, refusedUDP},
			listening: true,
			want:      linkState{failed: gossipTCPTraffic | gossipUDPTraffic, answeredElsewhere: true},
		},
		"a UDP reply passes although a firewall rejects TCP": {
			groups: []portsWithSameOutcome{rejectedTCP, groupOf(gossipUDPPort, peer.Open)},
			want:   linkState{passed: gossipUDPTraffic, failed: gossipTCPTraffic},
		},
		"both ends saw the exchange": {
			groups:    []portsWithSameOutcome{groupOf(gossipUDPPort, peer.Open)},
			listening: true,
			heard:     true,
			want:      linkState{passed: gossipUDPTraffic},
		},
		"a refusal after the listener heard the sender is not from another machine": {
			groups:    []portsWithSameOutcome{refusedUDP},
			listening: true,
			heard:     true,
			want:      linkState{passed: gossipUDPTraffic},
		},
		"UDP silence fails before the installation": {
			groups: []portsWithSameOutcome{silentUDP},
			want:   linkState{failed: gossipUDPTraffic},
		},
		"UDP silence proves nothing after the installation": {
			groups: []portsWithSameOutcome{silentUDP},
			phase:  checks.Health,
		},
		"UDP silence proves nothing beside an open TCP port": {
			groups: []portsWithSameOutcome{groupOf(gossipTCPPort, peer.Open), silentUDP},
			want:   linkState{passed: gossipTCPTraffic},
		},
	}

	for name, test := range tests {
		from := testNode(0)
		to := testNode(1)
		from.vantage.Phase = test.phase
		to.listener = &listenerLog{ports: map[transportPort]bool{gossipUDPPort: test.listening}}

		if test.heard {
			to.listener.clients = map[transportPort][]netip.Addr{gossipUDPPort: {from.Address}}
		}

		assert.Equal(t, test.want, linkFromPorts(newPortResults(test.groups), from, to), name)
	}
}

func TestBlockingNode(t *testing.T) {
	const nobody = -1
	silent := linkState{failed: sshTraffic}
	rejected := linkState{failed: sshTraffic, blocker: blockerTargetFirewall}
	repliesLost := linkState{failed: sshTraffic, repliesLost: true}
	working := linkState{passed: sshTraffic}

	tests := map[string]struct {
		forward, backward linkState
		want              int
	}{
		"the target rejects":                     {rejected, working, 1},
		"the sender rejects the replies":         {silent, rejected, 0},
		"both reject":                            {rejected, rejected, 1},
		"only the way back is rejected":          {working, rejected, nobody},
		"the sender drops the replies":           {repliesLost, silent, 0},
		"both ends get packets and lose replies": {repliesLost, repliesLost, nobody},
	}

	for name, test := range tests {
		matrix := linkMatrix{{{}, test.forward}, {test.backward, {}}}
		node, known := matrix.blockingNode(trafficEdge{from: 0, to: 1})
		if !known {
			node = nobody
		}
		assert.Equal(t, test.want, node, name)
	}
}

func TestHasNoRoute(t *testing.T) {
	tests := map[peer.Contact]bool{
		{State: peer.Unreachable, Words: "no route to host"}:         true,
		{State: peer.Rejected, Words: "network unreachable"}:         true,
		{State: peer.Rejected, Words: "administratively prohibited"}: false,
		{State: peer.WrongProtocol, Words: "host unreachable"}:       false,
	}

	for contact, want := range tests {
		assert.Equal(t, want, portOutcome{Contact: contact}.hasNoRoute(), "%+v", contact)
	}
}
