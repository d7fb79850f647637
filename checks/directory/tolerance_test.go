package directory

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

func upServer(node string, replica bool) *serverState {
	m := serverWithCSNs(node)
	m.Replica = replica
	return m
}

func downServer(node string, replica bool) *serverState {
	return &serverState{
		Name:    node,
		Replica: replica,
		LDAP:    portResult{Contact: peer.Contact{State: peer.NoResponse}},
	}
}

func unprobedServer(node string, replica bool) *serverState {
	return &serverState{
		Name:    node,
		Replica: replica,
		LDAP:    portResult{ProbeError: checks.ProbeError{Code: checks.CodeOverloaded}},
	}
}

func TestTolerance(t *testing.T) {
	cluster := func(service string, members, able, unknown []string) checks.Cluster {
		return checks.Cluster{
			Check:   failureToleranceCheck,
			Vantage: firstMaster,
			Service: service,
			Needs:   1,
			Members: members,
			Able:    append([]string{}, able...),
			Unseen:  append([]string{}, unknown...),
		}
	}

	list := strings.Fields

	tests := map[string]struct {
		members    []*serverState
		status     checks.Status
		wantOutage bool
		want       []checks.Cluster
	}{
		"two": {
			members:    []*serverState{upServer("a", false), upServer("b", false)},
			status:     checks.Pass,
			wantOutage: false,
			want:       []checks.Cluster{cluster("directory", list("a b"), list("a b"), nil)},
		},
		"one of two": {
			members:    []*serverState{upServer("a", false), downServer("b", false)},
			status:     checks.Fail,
			wantOutage: false,
			want:       []checks.Cluster{cluster("directory", list("a b"), list("a"), nil)},
		},
		"none": {
			members:    []*serverState{downServer("a", false), downServer("b", false)},
			status:     checks.Fail,
			wantOutage: true,
			want:       []checks.Cluster{cluster("directory", list("a b"), nil, nil)},
		},
		"only the replica": {
			members:    []*serverState{downServer("a", false), upServer("b", true)},
			status:     checks.Fail,
			wantOutage: true,
			want: []checks.Cluster{
				cluster("directory", list("a b"), list("b"), nil),
				cluster("directory writes", list("a"), nil, nil),
			},
		},
		"one master left": {
			members:    []*serverState{upServer("a", false), downServer("b", false), upServer("c", true)},
			status:     checks.Fail,
			wantOutage: false,
			want: []checks.Cluster{
				cluster("directory", list("a b c"), list("a c"), nil),
				cluster("directory writes", list("a b"), list("a"), nil),
			},
		},
		"the only master": {
			members:    []*serverState{upServer("a", false), upServer("b", true)},
			status:     checks.Pass,
			wantOutage: false,
			want: []checks.Cluster{
				cluster("directory", list("a b"), list("a b"), nil),
				cluster("directory writes", list("a"), list("a"), nil),
			},
		},
		"alone": {
			members:    []*serverState{upServer("a", false)},
			status:     checks.Skip,
			wantOutage: false,
			want:       []checks.Cluster{cluster("directory", list("a"), list("a"), nil)},
		},
		"one not probed": {
			members:    []*serverState{upServer("a", false), unprobedServer("b", false)},
			status:     checks.Unknown,
			wantOutage: false,
			want:       []checks.Cluster{cluster("directory", list("a b"), list("a"), list("b"))},
		},
		"none probed": {
			members:    []*serverState{unprobedServer("a", false), unprobedServer("b", false)},
			status:     checks.Unknown,
			wantOutage: false,
			want:       []checks.Cluster{cluster("directory", list("a b"), nil, list("a b"))},
		},
		"enough without the unprobed server": {
			members:    []*serverState{upServer("a", false), upServer("b", false), unprobedServer("c", false)},
			status:     checks.Pass,
			wantOutage: false,
			want:       []checks.Cluster{cluster("directory", list("a b c"), list("a b"), list("c"))},
		},
		"a master not probed": {
			members:    []*serverState{unprobedServer("a", false), upServer("b", true), upServer("c", true)},
			status:     checks.Unknown,
			wantOutage: false,
			want: []checks.Cluster{
				cluster("directory", list("a b c"), list("b c"), list("a")),
				cluster("directory writes", list("a"), nil, list("a")),
			},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			finding, clusters := stateWithInventory(t, test.members...).judgeFailureTolerance()
			require.Equal(t, test.status, finding.Status, finding.Message)
			require.Equal(t, test.wantOutage, finding.Stopped)

			for i, want := range test.want {
				test.want[i].Requires = failoverNeeds(want.Vantage).Of(want.Members)
			}
			for i := range clusters {
				clusters[i].Statuses = nil // The recorded cases compare them.
			}
			require.Equal(t, test.want, clusters)
		})
	}
}

// Unreachable servers are not an outage if another node reaches one of them.
func TestStopped(t *testing.T) {
	tests := map[string]struct {
		fromFirst, fromSecond []*serverState
		wantOutage            bool
	}{
		"nobody sees any": {
			fromFirst:  []*serverState{downServer("a", false), downServer("b", false)},
			fromSecond: []*serverState{downServer("a", false), downServer("b", false)},
			wantOutage: true,
		},
		"another sees one": {
			fromFirst:  []*serverState{downServer("a", false), downServer("b", false)},
			fromSecond: []*serverState{downServer("a", false), upServer("b", false)},
			wantOutage: false,
		},
		"another did not see": {
			fromFirst:  []*serverState{downServer("a", false), downServer("b", false)},
			fromSecond: []*serverState{unprobedServer("a", false), unprobedServer("b", false)},
			wantOutage: true,
		},
		"another sees a master": {
			fromFirst:  []*serverState{downServer("a", false), upServer("b", true)},
			fromSecond: []*serverState{upServer("a", false), downServer("b", true)},
			wantOutage: false,
		},
		"another sees the replica": {
			fromFirst:  []*serverState{downServer("a", false), upServer("b", true)},
			fromSecond: []*serverState{downServer("a", false), upServer("b", true)},
			wantOutage: true,
		},
		"nobody but the other does": {
			fromFirst:  []*serverState{downServer("a", false), downServer("b", true)},
			fromSecond: []*serverState{downServer("a", false), upServer("b", true)},
			wantOutage: false,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var observations []checks.Observation
			membersByVantage := map[string][]*serverState{firstMaster: test.fromFirst, secondMaster: test.fromSecond}

			for vantage, members := range membersByVantage {
				observations = append(observations, checks.Observation{
					Kind:    serversProbe.Kind,
					Vantage: vantage,
					Data:    mustMarshal(t, directorySnapshot{Members: members}),
				})
			}

			findings, _ := judgeDirectory(newTestPlatform(t).scope, checks.NewObservations(observations))
			i := slices.IndexFunc(findings, func(f checks.Finding) bool {
				return f.Check == failureToleranceCheck && f.Vantage == firstMaster
			})

			require.Equal(t, checks.Fail, findings[i].Status)
			require.Equal(t, test.wantOutage, findings[i].Stopped, findings[i].Message)
		})
	}
}

// Without an inventory, the verdicts on the known servers stay the same. Only the failure tolerance becomes unknown.
func TestSeveralWithoutInventory(t *testing.T) {
	for _, testCase := range checkstest.ReadCases(t, Module, "testdata") {
		readsSeveralServers := len(listLDAPServers(testCase.Scope.Topology)) > 1 &&
			slices.ContainsFunc(testCase.Seen, func(o checks.Observation) bool { return o.Kind == serversProbe.Kind })
		if testCase.Scope.Topology.Inventory == nil || !readsSeveralServers {
			continue
		}

		known, _ := judgeDirectory(testCase.Scope, checks.NewObservations(testCase.Seen))
		want := problemStatuses(known)
		want["tolerance "+directoryTarget] = checks.Unknown

		testCase.Scope.Topology.Inventory = nil
		findings, clusters := judgeDirectory(testCase.Scope, checks.NewObservations(testCase.Seen))
		require.Equal(t, want, problemStatuses(findings), testCase.Name)
		require.Empty(t, clusters, testCase.Name)
		require.NotContains(t, checkstest.RenderFindings(findings), "STOPPED", testCase.Name)
	}
}

// Without an inventory, an unknown server may be a spare, a master or a provider.
func TestUnlisted(t *testing.T) {
	from := func(m *serverState, host string) *serverState {
		m.Config = &replicationConfig{
			Agreements:  []syncAgreement{{RID: "100", Provider: "ldap://" + host + ":389/"}},
			MultiMaster: true,
		}
		return m
	}

	tests := map[string]struct {
		members []*serverState
		judge   func(directoryState) checks.Finding
		want    checks.Status
	}{
		"two at work": {
			members: []*serverState{upServer("a", false), upServer("b", false)},
			judge:   toleranceFinding,
			want:    checks.Unknown,
		},
		"one of two": {
			members: []*serverState{upServer("a", false), downServer("b", false)},
			judge:   toleranceFinding,
			want:    checks.Unknown,
		},
		"none of two": {
			members: []*serverState{downServer("a", false), downServer("b", false)},
			judge:   toleranceFinding,
			want:    checks.Unknown,
		},
		"the only known master": {
			members: []*serverState{upServer("a", false), upServer("b", true)},
			judge:   toleranceFinding,
			want:    checks.Unknown,
		},
		"its server ID": {
			members: []*serverState{upServer("a", false), upServer("b", true)},
			judge:   func(v directoryState) checks.Finding { return v.judgeServerID(v.Members[0]) },
			want:    checks.Unknown,
		},
		"its agreements": {
			members: []*serverState{upServer("a", false), upServer("b", true)},
			judge:   agreementsFindingOf(0),
			want:    checks.Unknown,
		},
		"a replica of it": {
			members: []*serverState{upServer("a", false), from(upServer("b", true), "a")},
			judge:   agreementsFindingOf(1),
			want:    checks.Pass,
		},
		"a replica of another": {
			members: []*serverState{upServer("a", false), from(upServer("b", true), "c")},
			judge:   agreementsFindingOf(1),
			want:    checks.Unknown,
		},
		"with another as well": {
			members: []*serverState{from(upServer("a", false), "c"), from(upServer("b", true), "a")},
			judge:   agreementsFindingOf(0),
			want:    checks.Unknown,
		},
		"not with a known one": {
			members: []*serverState{from(upServer("a", false), "c"), upServer("b", false)},
			judge:   agreementsFindingOf(0),
			want:    checks.Fail,
		},
		"a replica of nobody": {
			members: []*serverState{
				upServer("a", false),
				{Name: "b", Replica: true, Config: &replicationConfig{}},
			},
			judge: agreementsFindingOf(1),
			want:  checks.Fail,
		},
		"a replica that is alone": {
			members: []*serverState{upServer("a", true)},
			judge:   toleranceFinding,
			want:    checks.Unknown,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			v := stateWithInventory(t, test.members...)
			v.knowsAllServers = false
			f := test.judge(v)
			require.Equal(t, test.want, f.Status, f.Message)
			require.False(t, f.Stopped)
		})
	}
}

func toleranceFinding(v directoryState) checks.Finding {
	f, _ := v.judgeFailureTolerance()
	return f
}

func agreementsFindingOf(i int) func(directoryState) checks.Finding {
	return func(v directoryState) checks.Finding { return v.judgeAgreements(v.Members[i]) }
}

// A single server has nothing unknown, whether it was discovered or is only assumed to be alone.
func TestSingleServer(t *testing.T) {
	for _, discovery := range []*platform.Discovery{nil, {KnownComponents: serverComponents}} {
		state := stateWithInventory(t, serverWithCSNs("a"))
		scope := checkstest.Scope(checkstest.Node("a", "10.0.0.1", platform.ComponentDirectory))
		scope.Topology.Discovery = discovery
		state = newDirectoryState(scope, state.serversResult)

		tolerance, _ := state.judgeFailureTolerance()
		for _, finding := range append(state.judgeReplication(), tolerance, state.judgeFutureCSNs()) {
			require.Equal(t, checks.Skip, finding.Status, finding.Check.ID)
		}
	}
}
