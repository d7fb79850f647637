package mesh

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// meshState is the mesh as the agent of one node reports it, with its members mapped to the platform's nodes.
type meshState struct {
	checks.ProbeResult[agentParams, agentReport]
	agentReport

	scope checks.Scope
	// journal holds how often each Consul member failed, according to the log of the probing node's agent.
	journal checks.LocalResult[memberFailureCounts]
	// replication holds the stalled servers. It is the zero value if the node did not run that probe.
	replication checks.ProbeResult[agentParams, replicationReport]
	// nodeIDConflict is the conflict that the probing node's agent has logged, if any.
	nodeIDConflict nodeIDConflict
	// localServers holds what each node knows about its own agent.
	localServers map[string]localserver.Data
	// enabledServicesByNode holds the values of zimbraServiceEnabled, for the nodes that have read their LDAP entry.
	enabledServicesByNode map[string][]string
	// summary combines the reports of all nodes' agents. Every meshState points to the same summary.
	summary *allAgentsSummary

	// nodeByMemberName maps each Consul member name that a node may have, in lower case, to the node's name.
	nodeByMemberName map[string]string
	// membersByNode maps a node's name to its Consul members.
	// A member that belongs to no known node is keyed by its own name.
	membersByNode map[string][]gossipMember
	// matchingAddressCount is the number of nodes whose address in Consul equals their address in the platform's
	// topology.
	matchingAddressCount int

	// servers lists the mesh servers of the inventory or of LDAP. If neither is known, it has those of the member list.
	servers []serverName
	// nonVoters lists the servers that have no vote according to autopilot.
	nonVoters []serverName
	// awaitingVote lists the servers that have no vote only because they rejoined a moment ago.
	awaitingVote []serverName
	// unhealthy lists the servers that autopilot reports as unhealthy.
	unhealthy []serverName
}

// allAgentsSummary combines the reports of all agents. The report of an agent that sees no other member is used only to
// record that a server is down or has no leader.
type allAgentsSummary struct {
	someNodeSeesLeader     bool
	someServerSeesNoLeader bool
	// idleServers lists the servers whose own agent is down or reports that it has no leader.
	idleServers []serverName
	// unhealthy lists the servers that autopilot reports as unhealthy to any node, and the stalled ones.
	unhealthy []serverName
	// stalled lists the servers that any node saw standing still behind the leader.
	stalled []serverName
	// someReplicationProbeFailed is set only by nodes that could read autopilot's report.
	someReplicationProbeFailed    bool
	someReplicationProbeSucceeded bool
	// pendingChecks holds the health checks that had not run yet, according to their own agents.
	pendingChecks map[healthCheckKey]firstRun
	// awaitingVote lists the servers that await their vote according to any node. Only the servers can see that.
	awaitingVote []serverName
}

// serverName identifies a mesh server by its node, or by its address if it belongs to no known node.
type serverName string

// Node returns the server's name as a string. It implements [cluster.Member].
func (n serverName) Node() string { return string(n) }

// host returns the machine on which to run commands for the server: its node, or its address without the port.
func (n serverName) host() string {
	if address, err := netip.ParseAddrPort(string(n)); err == nil {
		return address.Addr().String()
	}
	return string(n)
}

// listServerNames returns the names as a sentence lists them.
func listServerNames(servers []serverName) string {
	return english.List(cluster.NodeNames(servers))
}

func joinServerNames(servers []serverName) string {
	return strings.Join(cluster.NodeNames(servers), ", ")
}

// Node returns the node whose agent reported this state. It implements [cluster.Member].
func (s meshState) Node() string { return s.Vantage }

// buildMeshStates returns the state of the mesh as each node's agent reports it, ordered by node name.
func buildMeshStates(scope checks.Scope, observations checks.Observations) []meshState {
	journals := resultsByVantage(memberFailuresProbe, observations)
	replications := resultsByVantage(replicationProbe, observations)
	nodeIDConflicts := resultsByVantage(nodeIDProbe, observations)
	localServers := localserver.ByNode(localServerProbe, observations)

	enabledServicesByNode := map[string][]string{}
	for result := range ldapProbe.Results(observations) {
		enabledServicesByNode[result.Vantage], _ = result.Data()
	}

	var states []meshState
	summary := &allAgentsSummary{pendingChecks: map[healthCheckKey]firstRun{}}
	for result := range agentProbe.Results(observations) {
		state := newMeshState(scope, result, localServers)
		state.journal = journals[result.Vantage]
		state.replication = replications[result.Vantage]
		state.nodeIDConflict, _ = nodeIDConflicts[result.Vantage].Data()
		state.enabledServicesByNode = enabledServicesByNode
		state.summary = summary

		summary.addAgentReport(state)
		states = append(states, state)
	}
	return states
}

// resultsByVantage returns the results of a probe that has one target on each node.
func resultsByVantage[Params, Data any](
	probe *checks.Probe[Params, Data], observations checks.Observations,
) map[string]checks.ProbeResult[Params, Data] {
	results := map[string]checks.ProbeResult[Params, Data]{}
	for result := range probe.Results(observations) {
		results[result.Vantage] = result
	}
	return results
}

// addAgentReport adds the report of one agent to the summary.
func (m *allAgentsSummary) addAgentReport(state meshState) {
	leaderless := state.isLeaderless()
	isServer := slices.Contains(state.servers, serverName(state.Vantage))
	if isServer && (leaderless || state.Contact.State != "") {
		m.idleServers = append(m.idleServers, serverName(state.Vantage))
	}
	for _, check := range state.Services.Value.Failing {
		if check.Pending {
			m.pendingChecks[check.key()] = check.FirstRun
		}
	}
	if state.seesOnlyItself() {
		return
	}

	if state.Leader.Value != "" && !leaderless && !state.isLeaderUnresponsive() {
		m.someNodeSeesLeader = true
	}
	if isServer && leaderless {
		m.someServerSeesNoLeader = true
	}
	stalled := state.stalledServers()
	m.stalled = append(m.stalled, stalled...)
	m.unhealthy = slices.Concat(m.unhealthy, state.unhealthy, stalled)
	if _, ok := state.replication.Data(); ok {
		m.someReplicationProbeSucceeded = true
	} else if state.replication.Vantage != "" && state.Autopilot.Value != nil {
		m.someReplicationProbeFailed = true
	}
	m.awaitingVote = xslices.SortedUnique(slices.Concat(m.awaitingVote, state.awaitingVote))
}

// newMeshState returns the state of the mesh that one agent reports.
// The caller fills in the summary, and the results of the other probes.
func newMeshState(scope checks.Scope, result checks.ProbeResult[agentParams, agentReport], localServers map[string]localserver.Data) meshState {
	report, _ := result.Data()
	slices.Sort(report.Peers.Value)

	state := meshState{ProbeResult: result, agentReport: report, scope: scope, localServers: localServers}
	state.indexMembers()
	state.servers = state.findServers()
	if health := state.Autopilot.Value; health != nil {
		state.classifyServers(health)
	}
	return state
}

// indexMembers matches Consul's members to the platform's nodes.
// It fills in the fields nodeByMemberName, membersByNode and matchingAddressCount.
func (s *meshState) indexMembers() {
	s.nodeByMemberName = map[string]string{}
	for _, node := range s.scope.Topology.Nodes {
		// Carbonio's setup names a member after its role and host name, as in "server-svc1-example-com".
		hostname := strings.ToLower(node.Name)
		dashed := strings.ReplaceAll(hostname, ".", "-")
		for _, memberName := range []string{"server-" + dashed, "agent-" + dashed, hostname} {
			s.nodeByMemberName[memberName] = node.Name
		}
	}

	s.membersByNode = map[string][]gossipMember{}
	for _, member := range s.Members.Value {
		node := s.nodeOfMember(member.Name)
		s.membersByNode[node] = append(s.membersByNode[node], member)
	}

	for _, node := range s.scope.Topology.Nodes {
		if s.preferredMemberOfNode(node.Name).Addr == node.Address.String() {
			s.matchingAddressCount++
		}
	}
}

// classifyServers records which servers autopilot's report shows as having no vote, as awaiting their vote, or as
// unhealthy.
func (s *meshState) classifyServers(health *autopilotHealth) {
	for _, server := range health.Servers {
		name := s.serverAtAddress(server.Address)
		if !server.Voter {
			s.nonVoters = append(s.nonVoters, name)
		}
		// Autopilot may not notice a quick restart, and then reports the server as stable since before it.
		isJoining := server.Joining || s.localServers[name.Node()].IsNew
		if !server.Voter && isJoining && server.SerfStatus == serfStatusAlive {
			s.awaitingVote = append(s.awaitingVote, name)
		}
		if !server.Healthy && !health.lacksHealthData() {
			s.unhealthy = append(s.unhealthy, name)
		}
	}
}

// findServers returns the mesh servers that the inventory or LDAP lists. If neither is known, it returns the servers in
// Consul's member list. If that list is unavailable too, it returns the nodes that are assumed to be mesh servers.
func (s meshState) findServers() []serverName {
	var servers []serverName
	if s.knowsAllServers() || len(s.Members.Value) == 0 {
		for _, node := range s.scope.Topology.NodesWith(platform.ComponentMesh) {
			servers = append(servers, serverName(node.Name))
		}
		return servers
	}

	for _, member := range s.Members.Value {
		if member.isServer() && member.Status != memberStatusLeft {
			servers = append(servers, serverName(s.nodeOfMember(member.Name)))
		}
	}
	slices.Sort(servers)
	return slices.Compact(servers)
}

func (s meshState) hasInventory() bool { return s.scope.Topology.Inventory != nil }

// knowsAllServers reports whether the inventory or LDAP states which nodes should be mesh servers.
func (s meshState) knowsAllServers() bool {
	return s.scope.Topology.KnowsAllNodesWith(platform.ComponentMesh)
}

// topologySource returns the name of what lists the mesh servers, for use in a message.
func (s meshState) topologySource() string {
	if s.hasInventory() {
		return "the inventory"
	}
	return "LDAP"
}

// nodeOfMember returns the node that a member belongs to, or the member's name if it belongs to no known node.
func (s meshState) nodeOfMember(memberName string) string {
	return cmp.Or(s.nodeByMemberName[strings.ToLower(memberName)], memberName)
}

// preferredMemberOfNode returns the member that represents a node, or the zero value if the node is not in the mesh.
// If the node has several members, it prefers a live one to one that is left from an earlier setup.
func (s meshState) preferredMemberOfNode(node string) gossipMember {
	members := s.membersByNode[node]
	if len(members) == 0 {
		return gossipMember{}
	}
	return slices.MinFunc(members, func(a, b gossipMember) int { return cmp.Compare(a.Status, b.Status) })
}

// serverAtAddress returns the server with the given Raft address. It searches Consul's member list before the
// platform's topology, because the mesh may use other addresses than the inventory. For an unknown address it returns
// the address itself.
func (s meshState) serverAtAddress(address string) serverName {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return serverName(address)
	}

	for _, member := range s.Members.Value {
		if member.Addr == host && member.Status != memberStatusLeft {
			return serverName(s.nodeOfMember(member.Name))
		}
	}

	// Autopilot makes a dead server leave the member list some seconds before Raft and its own report drop the server.
	// A node that has rejoined at another address does not match, because its old Raft address is a stale peer.
	for _, node := range s.scope.Topology.Nodes {
		member := s.preferredMemberOfNode(node.Name)
		isAbsent := member.Name == "" || member.Status == memberStatusLeft
		if isAbsent && (member.Addr == host || node.Address.String() == host) {
			return serverName(node.Name)
		}
	}
	return serverName(address)
}

// isAliveServer reports whether the member list shows the node as a server that is alive.
func (s meshState) isAliveServer(server serverName) bool {
	return slices.ContainsFunc(s.membersByNode[server.Node()], func(member gossipMember) bool {
		return member.isServer() && member.Status == memberStatusAlive
	})
}

// findRequestError returns the first error with the given code among the agent's replies.
func (s meshState) findRequestError(code checks.ErrorCode) (checks.ProbeError, bool) {
	for _, requestErr := range []checks.ProbeError{s.Leader.Err, s.Services.Err, s.Autopilot.Err, s.Members.Err} {
		if requestErr.Code == code {
			return requestErr, true
		}
	}
	return checks.ProbeError{}, false
}
