package network

import (
	"encoding/json"
	"net/netip"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// threeNodes returns a platform whose first node is the vantage, and whose last node has no address.
func threeNodes() checks.Scope {
	scope := checkstest.Scope(
		checkstest.Node("svc1.example.com", "10.0.0.11", platform.ComponentMesh, platform.ComponentKafka),
		checkstest.Node("svc2.example.com", "10.0.0.12", platform.ComponentMesh, platform.ComponentKafka),
		checkstest.Node("mbox1.example.com", "", platform.ComponentMailstore),
	)

	scope.Vantages[0].Node = "SVC1.example.com"
	scope.Vantages[0].Phase = checks.Preinstall
	return scope
}

func TestTargets(t *testing.T) {
	scope := threeNodes()
	minMTUSetting.Set(scope.Settings, 1400)
	alwaysTraceSetting.Set(scope.Settings, true)

	others, err := pingTraceMTUTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []checks.Target[pingTraceMTUParams]{
		{
			Name:    "svc2.example.com",
			Node:    "svc2.example.com",
			Address: "10.0.0.12",
			Ask:     pingTraceMTUParams{Pings: pingCount, MTU: 1400, Trace: true},
		},
		{
			Name: "mbox1.example.com",
			Node: "mbox1.example.com",
			Ask:  pingTraceMTUParams{Pings: pingCount, MTU: 1400, Trace: true},
		},
	}, others)

	selectOnly := func(ids ...string) pingTraceMTUParams {
		others, err := pingTraceMTUTargets(scope.WithSelectedChecks(func(id string) bool {
			return slices.Contains(ids, id)
		}), checks.Host{})
		require.NoError(t, err)
		return others[0].Ask
	}

	open := portsByProtocol{protocolTCP: []int{22, 8301, 20000, 21255, 8300, 8302, 8600, 9092, 9093}}
	require.Equal(t, pingTraceMTUParams{Pings: 1}, selectOnly(checks.NetworkPortID),
		"the reply shows that the node is up")
	require.Equal(t, pingTraceMTUParams{Pings: pingCount, Ports: open}, selectOnly(checks.NetworkPingID))
	require.Equal(t, pingTraceMTUParams{Trace: true, Ports: open}, selectOnly(pathCheckID))

	alwaysTraceSetting.Set(scope.Settings, false)
	require.Equal(t, pingTraceMTUParams{Pings: 1, Ports: open}, selectOnly(pathCheckID),
		"the path to an unresponsive node is traced")
	require.Equal(t, pingTraceMTUParams{Pings: 1, MTU: 1400, Ports: open}, selectOnly(mtuCheckID))

	probes, err := portTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []checks.Target[portsByProtocol]{
		{
			Name:    "svc2.example.com",
			Node:    "svc2.example.com",
			Address: "10.0.0.12",
			Ask: portsByProtocol{
				protocolTCP: []int{22, 8301, 20000, 21255, 8300, 8302, 8600, 9092, 9093},
				protocolUDP: []int{8301, 8302, 8600},
			},
		},
		{
			Name: "mbox1.example.com",
			Node: "mbox1.example.com",
			Ask:  portsByProtocol{protocolTCP: []int{22, 8301, 20000, 21255}, protocolUDP: []int{8301}},
		},
	}, probes, "no 2888: KRaft since 25.9")

	self, err := interfacesTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []checks.Target[checks.NoParams]{{Name: "svc1.example.com", Node: "svc1.example.com"}}, self)
}

// An observation that cannot be decoded makes every check that depends on it unknown.
func TestUnreadable(t *testing.T) {
	raw := func(kind, name, data string) checks.Observation {
		return checks.Observation{
			Subject: "network",
			Kind:    kind,
			Vantage: "svc1.example.com",
			Data:    json.RawMessage(data),
			Target:  checks.Target[json.RawMessage]{Name: name, Node: "svc2.example.com", Address: "10.0.0.12"},
		}
	}

	scope := threeNodes()
	outboundSetting.Set(scope.Settings, outboundSetting.Default[:1])

	findings, _ := judge(scope, checks.NewObservations([]checks.Observation{
		raw("node", "svc2.example.com", `{"echo":"three"}`),
		raw("ports", "svc2.example.com", `{"state":"open"}`),
		raw("outbound", "repo.zextras.io:443", `[]`),
		raw("interfaces", "svc1.example.com", `{"resolved":["no address"]}`),
	}))

	require.Len(t, findings, 3+12+1+1)

	for _, finding := range findings {
		require.Equal(t, checks.Unknown, finding.Status, finding.Target)
		require.Contains(t, finding.Message.String(), "not checked because the collected data is unreadable", finding.Check.ID)
	}
}

// The vantage is recognized as a node, although its name differs in case from the topology.
func TestObserveAndJudge(t *testing.T) {
	network := healthyNetwork()
	network.DialFunc = dialRefused
	network.LookupFunc = lookupSucceeds

	host := checks.Host{
		Files:   checkstest.FakeFiles(nil),
		Run:     printingSettings("", ""),
		Network: network,
		Machine: checkstest.FakeMachine{
			Links: []checks.Interface{
				{Name: "eth0", MTU: 1500, Addresses: []netip.Prefix{netip.MustParsePrefix("192.0.2.1/24")}},
			},
		},
	}

	byStatus := map[checks.Status]int{}
	for _, finding := range checkstest.ObserveAndJudge(t, Module, threeNodes(), host) {
		byStatus[finding.Status]++
	}

	// The passes are svc2's ping, its MTU, its 12 ports and the route. mbox1 has no address, which gives the unknown and the skips.
	// The outside services fail because they refuse, as does their group. The warning is about the vantage's own address.
	require.Equal(t, map[checks.Status]int{
		checks.Pass:    15,
		checks.Unknown: 1,
		checks.Skip:    7,
		checks.Fail:    4,
		checks.Warn:    1,
	}, byStatus)
}
