package zookeeper

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type serverResult = checks.ProbeResult[checks.NoParams, serverData]

// An ensembleMember is a ZooKeeper server of the platform, together with the state that it reported.
type ensembleMember struct {
	serverResult
	serverData
}

func newEnsembleMember(result serverResult) ensembleMember {
	data, _ := result.Data()
	return ensembleMember{result, data}
}

// Node returns the name of the node that the server runs on.
func (m ensembleMember) Node() string { return m.Target.Node }

// isWorking reports whether the server is part of a working ensemble. The result is unknown if the probe ran on another
// node and could not reach the server's host. That proves no fault, because ZooKeeper's client port is meant only for
// local use.
func (m ensembleMember) isWorking() cluster.Tristate {
	switch {
	case !m.Proof().IsComplete():
		return cluster.Unknown
	case m.Mode != "":
		return cluster.FromBool(m.Mode != modeStandalone)
	case m.Idle:
		return cluster.No
	case m.hasConnectionProblem() && (m.Contact.ReachedHost() || m.Vantage == m.Node()):
		return cluster.No
	}
	return cluster.Unknown
}

// An ensembleState is the ZooKeeper ensemble as observed from one node.
type ensembleState struct {
	cluster.View[ensembleMember]
	scope checks.Scope
	// working groups the servers by whether they are part of a working ensemble.
	working cluster.PollResult[ensembleMember]
	// leaders holds the servers that claim to be the leader.
	leaders []ensembleMember
}

// buildEnsembleStates returns one state for each node that ran the probe. A server may have been probed both remotely
// and from its own node. The result from the server's own node replaces the remote result in two cases: the remote
// result is inconclusive, or the server's own node found the server working. The state records which node the result
// came from.
func buildEnsembleStates(scope checks.Scope, observations checks.Observations) []ensembleState {
	localResults := map[string]ensembleMember{}
	for result := range serverProbe.Results(observations) {
		if result.Target.Node == result.Vantage {
			localResults[result.Vantage] = newEnsembleMember(result)
		}
	}

	preferLocal := func(result serverResult) ensembleMember {
		remote := newEnsembleMember(result)
		local, ok := localResults[remote.Node()]
		if ok && (remote.isWorking() == cluster.Unknown || local.isWorking() == cluster.Yes) {
			return local
		}
		return remote
	}

	var states []ensembleState
	for _, view := range cluster.ViewsByVantage(observations, serverProbe, preferLocal) {
		states = append(states, ensembleState{
			View:    view,
			scope:   scope,
			working: cluster.Poll(view.Members, ensembleMember.isWorking),
			leaders: xslices.Filter(view.Members, func(m ensembleMember) bool { return m.Mode == modeLeader }),
		})
	}
	return states
}

// Proof returns the provenance (which probes ran, where and when) for findings about the whole ensemble. Servers for
// which the probe returned no data are left out, because the results of the others are enough for a verdict.
func (e ensembleState) Proof() checks.Provenance {
	observed := xslices.Filter(e.Members, func(m ensembleMember) bool {
		_, ok := m.Data()
		return ok
	})
	if len(observed) == 0 {
		return checks.Combine(e.Members...)
	}
	return checks.Combine(observed...)
}

// knowsAllServers reports whether every server that should exist was probed, thanks to an inventory or a discovery.
func (e ensembleState) knowsAllServers() bool {
	return e.scope.Topology.KnowsAllNodesWith(platform.ComponentZooKeeper)
}

func (e ensembleState) hasOneLeader() bool { return len(e.leaders) == 1 }

// downServers returns the servers that are known not to run.
func (e ensembleState) downServers() []ensembleMember {
	return xslices.Filter(e.working.No, func(m ensembleMember) bool { return !m.Idle && m.Mode == "" })
}

// lacksMajority reports whether too few servers run to elect a leader.
func (e ensembleState) lacksMajority() bool { return 2*len(e.downServers()) >= len(e.Members) }

// isSingleServer reports whether the platform has only one server, and that server runs standalone.
func (e ensembleState) isSingleServer() bool {
	return e.knowsAllServers() && len(e.Members) == 1 && e.Members[0].Mode == modeStandalone
}

// voterHosts returns the voters that the leader lists. It returns nil unless there is exactly one leader.
func (e ensembleState) voterHosts() []string {
	if !e.hasOneLeader() {
		return nil
	}
	return e.leaders[0].Voters
}

// isVoter reports whether a working server votes in this ensemble.
// Observers have no vote, and neither have servers that are missing from the leader's list of voters.
// A server in a later epoch than the leader follows another leader, so it does not vote here either.
func (e ensembleState) isVoter(member ensembleMember) bool {
	followsOtherLeader := e.hasOneLeader() && e.leaders[0].HasZxid && member.zxidEpoch() > e.leaders[0].zxidEpoch()
	if member.Mode == modeObserver || followsOtherLeader {
		return false
	}

	voters := e.voterHosts()
	return len(voters) == 0 || slices.ContainsFunc(voters, func(host string) bool {
		return strings.EqualFold(host, member.Node()) || host == e.scope.Node(member.Node()).Address.String()
	})
}

// isPlatformHost reports whether host is the name or the address of one of the platform's nodes.
func (e ensembleState) isPlatformHost(host string) bool {
	if _, ok := e.scope.Topology.Node(host); ok {
		return true
	}
	return slices.ContainsFunc(e.scope.Topology.Nodes, func(node platform.Node) bool {
		return node.Address.String() == host
	})
}

// toToleranceCluster describes the ZooKeeper ensemble as a [checks.Cluster], from which the number of servers that may
// fail is computed. A voter that is missing from the inventory counts as a member whose state is unknown.
func (e ensembleState) toToleranceCluster() checks.Cluster {
	nonObservers := xslices.Filter(e.Members, func(m ensembleMember) bool { return m.Mode != modeObserver })
	votes := cmp.Or(len(e.voterHosts()), len(nonObservers))

	summary := checks.Cluster{
		Check:   failureToleranceCheck,
		Vantage: e.Vantage,
		Service: "ZooKeeper",
		Needs:   votes/2 + 1,
		Members: cluster.NodeNames(e.Members),
		Able:    cluster.NodeNames(xslices.Filter(e.working.Yes, e.isVoter)),
		Unseen:  cluster.NodeNames(e.working.Unseen),

		Statuses: xslices.Map(e.Members, e.statusOf),
	}
	summary.Requires = failoverNeeds().Of(summary.Members)
	for _, host := range e.voterHosts() {
		if !e.isPlatformHost(host) {
			summary.Members = append(summary.Members, host)
			summary.Unseen = append(summary.Unseen, host)
		}
	}

	if e.lacksMajority() {
		// A server that only waits for a majority needs no repair.
		waiting := xslices.Filter(e.Members, func(m ensembleMember) bool { return m.Idle })
		summary.Able = append(summary.Able, cluster.NodeNames(waiting)...)
	}
	if e.isSingleServer() {
		summary.Able = summary.Members
	}
	if e.hasOneLeader() {
		summary.Leader = e.leaders[0].Node()
	}
	return summary
}
