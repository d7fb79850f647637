package postgres

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A remoteCluster is what a run with --servers has read from three members.
type remoteCluster [3]patroniData

// newRemoteCluster returns a healthy cluster in which only the replica pg2 responds.
func newRemoteCluster() *remoteCluster {
	status := &memberStatus{State: stateRunning, Role: "replica", ServerVersion: 140001, Timeline: 2, SystemID: "77"}
	status.Patroni.Version = "4.1.0"
	listing := &clusterListing{Members: []listedMember{
		{Name: "pg1", Role: "leader", State: stateRunning, Timeline: 2},
		{Name: "pg2", Role: "replica", State: stateStreaming, Timeline: 2},
		{Name: "pg3", Role: "replica", State: stateStreaming, Timeline: 2},
	}}

	refused := patroniData{Contact: peer.Contact{State: peer.Refused}}
	return &remoteCluster{refused, {Status: status, Cluster: listing}, refused}
}

// longAfter is a time after which the entry of a dead member has expired.
const longAfter = 33 * time.Second

// judge returns the findings of a run in which only pg2 was typed, and whose second look has ended.
func (r *remoteCluster) judge(t *testing.T) []checks.Finding {
	findings, _ := judgePostgres(r.observe(t, longAfter, "pg2"))
	return findings
}

// observe returns a run whose last look at the responding members came the given time after the first attempt.
func (r *remoteCluster) observe(t *testing.T, waited time.Duration, typed ...string) (checks.Scope, checks.Observations) {
	discovery := &platform.Discovery{
		KnownComponents: []platform.Component{platform.ComponentDatabase},
		PatroniMembers:  map[string]platform.PatroniMember{},
	}
	scope := checks.Scope{
		Topology: platform.Topology{Discovery: discovery},
		Release:  platform.Newest,
		Vantages: []checks.Vantage{{Node: remote.VantageName, Phase: checks.Health, IsRemote: true}},
	}

	var observations []checks.Observation
	for i, data := range r {
		node := checkstest.Node(fmt.Sprint("pg", i+1), fmt.Sprint("10.0.0.", i+1), platform.ComponentDatabase)
		if slices.Contains(typed, node.Name) {
			node.ListedIn = []platform.DiscoverySource{platform.DiscoveredOnCommandLine}
		}
		scope.Topology.Nodes = append(scope.Topology.Nodes, node)
		discovery.PatroniMembers[node.Name] = platform.PatroniMember{Name: node.Name}

		observation := newObservation(t, remote.VantageName, patroniProbe.Kind, node.Name, data)
		observation.Target.Address = remote.Patroni.Address(node)
		if data.Status != nil {
			observation.At = observation.At.Add(waited)
		}
		observations = append(observations, observation)
	}

	return scope, checks.NewObservations(observations)
}

func TestMemberListIsHearsayUntilTheTTLHasPassed(t *testing.T) {
	tests := map[string]struct {
		waited      time.Duration
		typed       []string
		state       string // state is what the list says of pg3, or empty if it has dropped that.
		want        []string
		wantAwaited []string
		wantUp      int
	}{
		"a new sign":             {waited: longAfter, state: stateStreaming, wantUp: 3},
		"a new sign, but typed":  {waited: longAfter, state: stateStreaming, typed: []string{"pg3"}, want: []string{"unknown postgres.agreement pg3"}, wantUp: 3},
		"dropped":                {waited: longAfter, want: []string{"fail postgres.agreement pg3"}, wantUp: 2},
		"listed as down":         {waited: longAfter, state: "stopped", want: []string{"fail postgres.replicas pg3"}, wantUp: 2},
		"no second look":         {state: stateStreaming, want: []string{"unknown postgres.agreement pg3"}, wantAwaited: []string{"pg1", "pg3"}, wantUp: 1},
		"just within the ttl":    {waited: 30 * time.Second, state: "starting", want: []string{"unknown postgres.agreement pg1"}, wantAwaited: []string{"pg1", "pg3"}, wantUp: 1},
		"down, and one in doubt": {state: "stopped", want: []string{"fail postgres.replicas pg3"}, wantAwaited: []string{"pg1"}, wantUp: 1},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			servers := newRemoteCluster()
			listing := servers[1].Cluster
			if listing.Members[2].State = test.state; test.state == "" {
				listing.Members = listing.Members[:2]
			}
			scope, observations := servers.observe(t, test.waited, append(test.typed, "pg2")...)

			silent, awaited := findSilentMembers(scope, observations)
			assert.Equal(t, []string{"pg1", "pg3"}, silent)
			assert.ElementsMatch(t, test.wantAwaited, awaited)

			findings, clusters := judgePostgres(scope, observations)
			assert.Subset(t, problemsOf(findings), test.want)
			assert.Equal(t, test.want == nil, problemsOf(findings) == nil, problemsOf(findings))
			assert.Len(t, xslices.Filter(clusters[0].Statuses, func(s member.Status) bool { return s.Presence == member.Up }), test.wantUp)
			assert.NotContains(t, checkstest.RenderFindings(findings), "reinit")
			for _, finding := range findings {
				assert.NotContains(t, finding.Message.String(), "Consul")
			}
		})
	}
}

// Otherwise the run would end with lists that disagree.
func TestMemberIsAwaitedUntilEveryListHasDroppedIt(t *testing.T) {
	servers := newRemoteCluster()
	leader := *servers[1].Status
	leader.Role = "primary"
	servers[0] = patroniData{Status: &leader, Cluster: &clusterListing{Members: servers[1].Cluster.Members[:2]}}

	_, awaited := findSilentMembers(servers.observe(t, 20*time.Second, "pg2"))
	assert.Equal(t, []string{"pg3"}, awaited)
}

// A second look ends when the dead leader's lock expires. The other replica then needs a cycle to follow the successor.
func TestReplicaIsNotBlamedDuringAFailover(t *testing.T) {
	promotedAt := time.Date(2027, 1, 9, 15, 0, 0, 0, time.UTC)
	history := [][]any{{2.0, 0.0, "no recovery target specified", promotedAt.Format(time.RFC3339), "pg2"}}

	for name, test := range map[string]struct {
		history [][]any
		since   time.Duration
		want    string
	}{
		"not in the history yet": {want: "warn postgres.replicas pg3"},
		"just now":               {history: history, since: 5 * time.Second, want: "warn postgres.replicas pg3"},
		"a minute ago":           {history: history, since: time.Minute, want: "fail postgres.replicas pg3"},
	} {
		servers := newRemoteCluster()
		successor := &servers[1]
		successor.Cluster.Members = successor.Cluster.Members[1:]
		successor.Cluster.Members[0].Role = "leader"
		successor.Cluster.Members[1].State = stateRunning
		successor.Status.Role, successor.Status.Timeline = "primary", 3
		successor.History, successor.Date = test.history, promotedAt.Add(test.since)

		findings := servers.judge(t)
		assert.Contains(t, problemsOf(findings), test.want, name)
		assert.NotRegexp(t, "has not changed|can lose", checkstest.RenderFindings(findings), name)
	}
}

// The listed lag is seconds old, so it shows neither that WAL arrives, nor that it does not.
func TestListedLagPromisesNothing(t *testing.T) {
	servers := newRemoteCluster()
	servers[1].Cluster.Members[1].Lag, servers[1].Cluster.Members[2].Lag = 500, 500

	findings := servers.judge(t)
	assert.Empty(t, problemsOf(findings))
	assert.Contains(t, checkstest.RenderFindings(findings), "skip postgres.tolerance")
}

func TestRemoteRunReplacesNoDataThatItCannotSee(t *testing.T) {
	for _, replica := range []int{1, 2} {
		servers := newRemoteCluster()
		servers[1].Cluster.Members[replica].State = stateRunning

		rendered := checkstest.RenderFindings(servers.judge(t))
		require.Contains(t, rendered, "is not streaming")
		require.NotContains(t, rendered, "reinit")
	}
}

func TestRemoteRunFindsFaults(t *testing.T) {
	faults := map[string]func(r *remoteCluster, listed []listedMember){
		`on pg3 as "stopped"`:        func(_ *remoteCluster, l []listedMember) { l[2].State = "stopped" },
		"on pg3 is not streaming":    func(_ *remoteCluster, l []listedMember) { l[2].State = stateRunning },
		"on pg3 is on timeline 1":    func(_ *remoteCluster, l []listedMember) { l[2].Timeline = 1 },
		"on pg3 is 2 MiB behind":     func(_ *remoteCluster, l []listedMember) { l[2].Lag = 2 << 20 },
		"on pg3 is 32 MiB behind":    func(_ *remoteCluster, l []listedMember) { l[2].ReplayLag = 32 << 20 },
		"the lag of pg3 as unknown":  func(_ *remoteCluster, l []listedMember) { l[2].Lag = unknownLag },
		"on pg3 needs a restart":     func(_ *remoteCluster, l []listedMember) { l[2].PendingRestart = true },
		"pg3 is missing":             func(r *remoteCluster, l []listedMember) { r[1].Cluster.Members = l[:2] },
		"cluster has no leader":      func(r *remoteCluster, l []listedMember) { r[1].Cluster.Members = l[1:] },
		"no other server responds":   func(r *remoteCluster, _ []listedMember) { r[1] = r[0] },
		"API requires a login":       func(r *remoteCluster, _ []listedMember) { r[1] = classifyUnusableResponse(httpStatusError(401)) },
		"the same member name":       func(r *remoteCluster, _ []listedMember) { r[1].Status.Patroni.Name, r[2] = "pg2", r[1] },
		"different Patroni clusters": func(r *remoteCluster, _ []listedMember) { r[2].Status = &memberStatus{SystemID: "78"} },
	}

	for want, inject := range faults {
		t.Run(want, func(t *testing.T) {
			servers := newRemoteCluster()
			inject(servers, servers[1].Cluster.Members)

			require.Contains(t, checkstest.RenderFindings(servers.judge(t)), want)
		})
	}
}
