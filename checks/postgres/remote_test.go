package postgres

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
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

func (r *remoteCluster) judge(t *testing.T) []checks.Finding {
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
		node.ListedIn = []platform.DiscoverySource{platform.DiscoveredOnCommandLine}
		scope.Topology.Nodes = append(scope.Topology.Nodes, node)
		discovery.PatroniMembers[node.Name] = platform.PatroniMember{Name: node.Name}

		observation := newObservation(t, remote.VantageName, patroniProbe.Kind, node.Name, data)
		observation.Target.Address = remote.Patroni.Address(node)
		observations = append(observations, observation)
	}

	findings, _ := judgePostgres(scope, checks.NewObservations(observations))
	return findings
}

func TestRemoteRunTrustsTheMemberList(t *testing.T) {
	for _, finding := range newRemoteCluster().judge(t) {
		require.Contains(t, []checks.Status{checks.Pass, checks.Skip}, finding.Status, finding.Message.String())
		require.NotContains(t, finding.Message.String(), "Consul")
	}
}

// Patroni lists a dead leader until its lock expires. Its replicas are not to blame, and no data may be copied from it.
func TestRemoteRunBlamesASilentLeaderWithoutFollowers(t *testing.T) {
	servers := newRemoteCluster()
	listed := servers[1].Cluster.Members
	listed[1].State, listed[2].State = stateRunning, stateRunning

	findings := servers.judge(t)
	for _, finding := range findings {
		switch finding.Check {
		case leaderCheck:
			require.Equal(t, checks.Fail, finding.Status)
		case replicasCheck:
			require.Contains(t, finding.Needs, leaderCheck.Ref(clusterTarget))
		}
	}
	require.NotContains(t, checkstest.RenderFindings(findings), "reinit")
}

// Before 3.0.4, Patroni lists a replica as running whether or not its leader is alive.
func TestRemoteRunDoesNotConfirmARefusingLeaderOfAnOldPatroni(t *testing.T) {
	for contact, want := range map[peer.ContactState]checks.Status{peer.Refused: checks.Warn, peer.Open: checks.Pass, peer.NoResponse: checks.Pass} {
		servers := newRemoteCluster()
		servers[0].PostgresContact.State = contact
		servers[1].Status.Patroni.Version = "3.0.2"
		listed := servers[1].Cluster.Members
		listed[1].State, listed[2].State = stateRunning, stateRunning

		findings := servers.judge(t)
		leader := findings[slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == leaderCheck })]
		require.Equal(t, want, leader.Status, contact)
	}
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
