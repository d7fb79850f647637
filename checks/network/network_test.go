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

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

// threeNodes is a platform, of which we stand on the first node and the last has
// no address.
func threeNodes() checks.Scope {
	s := checkstest.Scope(
		checkstest.Node("svc1.example.com", "10.0.0.11", platform.Mesh, platform.Kafka),
		checkstest.Node("svc2.example.com", "10.0.0.12", platform.Mesh, platform.Kafka),
		checkstest.Node("mbox1.example.com", "", platform.Mailstore),
	)
	s.Vantages[0].Node, s.Vantages[0].Phase = "SVC1.example.com", checks.Preinstall
	return s
}

func TestTargets(t *testing.T) {
	scope := threeNodes()
	leastMTU.Set(scope.Settings, 1400)
	traceAll.Set(scope.Settings, true)
	others, err := nodeTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []checks.Target[extent]{
		{Name: "svc2.example.com", Node: "svc2.example.com", Address: "10.0.0.12", Ask: extent{Pings: pings, MTU: 1400, Trace: true}},
		{Name: "mbox1.example.com", Node: "mbox1.example.com", Ask: extent{Pings: pings, MTU: 1400, Trace: true}},
	}, others)
	only := func(asked ...string) extent {
		others, err := nodeTargets(scope.WithSelection(func(id string) bool { return slices.Contains(asked, id) }), checks.Host{})
		require.NoError(t, err)
		return others[0].Ask
	}
	open := ports{tcp: []int{22, 8301, 20000, 21255, 8300, 8302, 8600, 9092, 9093}}
	require.Equal(t, extent{Pings: 1}, only(checks.NetworkPortID), "a sign of life")
	require.Equal(t, extent{Pings: pings, Ports: open}, only(checks.NetworkPingID))
	require.Equal(t, extent{Trace: true, Ports: open}, only(pathID))
	traceAll.Set(scope.Settings, false)
	require.Equal(t, extent{Pings: 1, Ports: open}, only(pathID), "the path of those that do not respond")
	require.Equal(t, extent{Pings: 1, MTU: 1400, Ports: open}, only(mtuID))
	probes, err := portTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []checks.Target[ports]{
		{
			Name: "svc2.example.com", Node: "svc2.example.com", Address: "10.0.0.12",
			Ask: ports{tcp: []int{22, 8301, 20000, 21255, 8300, 8302, 8600, 9092, 9093}, udp: []int{8301, 8302, 8600}},
		},
		{Name: "mbox1.example.com", Node: "mbox1.example.com", Ask: ports{tcp: []int{22, 8301, 20000, 21255}, udp: []int{8301}}},
	}, probes, "no 2888: KRaft since 25.9")
	self, err := selfTarget(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []checks.Target[checks.NoParams]{{Name: "svc1.example.com", Node: "svc1.example.com"}}, self)
}

// What cannot be read is unknown, for each check that is judged from it.
func TestUnreadable(t *testing.T) {
	raw := func(kind, name, data string) checks.Observation {
		return checks.Observation{
			Subject: "network", Kind: kind, Vantage: "svc1.example.com", Data: json.RawMessage(data),
			Target: checks.Target[json.RawMessage]{Name: name, Node: "svc2.example.com", Address: "10.0.0.12"},
		}
	}
	scope := threeNodes()
	services.Set(scope.Settings, services.Default[:1])
	findings, _ := judge(scope, checks.NewObservations([]checks.Observation{
		raw("node", "svc2.example.com", `{"echo":"three"}`),
		raw("ports", "svc2.example.com", `{"state":"open"}`),
		raw("outbound", "repo.zextras.io:443", `[]`),
		raw("interfaces", "svc1.example.com", `{"resolved":["no address"]}`),
	}))
	require.Len(t, findings, 3+12+1+1)
	for _, f := range findings {
		require.Equal(t, checks.Unknown, f.Status, f.Target)
		require.Contains(t, f.Message.String(), "could not check: unreadable observation", f.Check.ID)
	}
}

// A node that looked is a node, whatever the case of its name.
func TestWholeRound(t *testing.T) {
	n := healthy()
	n.DialFunc = refused
	n.LookupFunc = resolves
	host := checks.Host{
		Files: checkstest.FakeFiles(nil), Network: n,
		Machine: checkstest.FakeMachine{Links: []checks.Interface{{Name: "eth0", MTU: 1500, Addresses: []netip.Prefix{netip.MustParsePrefix("192.0.2.1/24")}}}},
	}
	byStatus := map[checks.Status]int{}
	for _, f := range checkstest.ObserveAndJudge(t, Module, threeNodes(), host) {
		byStatus[f.Status]++
	}
	// svc2: ping, MTU and 12 ports. mbox1 has no address: unknown once, and 7 skips
	// besides svc2's path. The services refuse, and the address is not the node's.
	require.Equal(t, map[checks.Status]int{checks.Pass: 14, checks.Unknown: 1, checks.Skip: 7, checks.Fail: 3, checks.Warn: 1}, byStatus)
}
