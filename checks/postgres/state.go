package postgres

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
)

type patroniResult = checks.ProbeResult[patroniParams, patroniData]

// A clusterMember is one database node, with the data that its Patroni and its PostgreSQL reported.
type clusterMember struct {
	patroniResult
	patroniData
	// patroniName is the member's name in Patroni, which may differ from the node name.
	patroniName string
	// sql is the state read in a PostgreSQL session.
	// It is empty if no login is configured or PostgreSQL did not respond.
	sql           sqlSessionData
	sqlProvenance checks.Provenance
	// applyDelay is the member's recovery_min_apply_delay, as read from any node. It is nil if it is unknown.
	applyDelay *time.Duration

	// listedAs is the entry from which a remote run has taken the status of a member that is out of its reach.
	listedAs *listedMember
	// isLost is set if a remote run gets no status from the member, and the cluster does not list it either.
	isLost bool
}

// Node returns the name of the node that the member runs on.
func (m clusterMember) Node() string { return m.Target.Node }

// hasStatus reports whether Patroni returned the member's status.
func (m clusterMember) hasStatus() bool { return m.Status != nil }

// lacksStatus reports whether Patroni did not return the member's status.
func (m clusterMember) lacksStatus() bool { return m.Status == nil }

// hasSQLData reports whether the probe logged in to the member's PostgreSQL and read its state.
func (m clusterMember) hasSQLData() bool { return m.sql.Version > 0 }

// hasResponded reports whether Patroni returned the member's status or its list of the cluster.
func (m clusterMember) hasResponded() bool { return m.Status != nil || m.Cluster != nil }

// hasOnlyPostgres reports whether PostgreSQL has answered, but Patroni has returned no status.
func (m clusterMember) hasOnlyPostgres() bool {
	return m.lacksStatus() && (m.PostgresContact.State == peer.Open || m.IsPostgresPort)
}

// postgresVersion returns PostgreSQL's version number, or 0 if it is unknown, and the probe from which that number
// comes.
func (m clusterMember) postgresVersion() (int, checks.Provenance) {
	if m.hasStatus() && m.Status.ServerVersion > 0 {
		return m.Status.ServerVersion, m.Proof()
	}
	return m.sql.Version, m.sqlProvenance
}

// isPostgresDown reports whether, according to Patroni, PostgreSQL is neither running nor changing its state.
func (m clusterMember) isPostgresDown() bool { return m.hasStatus() && m.latestStatus().isDown() }

// isPostgresHanging reports whether PostgreSQL does not answer a new client, although its Patroni responds. If all of its
// processes hang, Patroni returns the member list, but no status.
func (m clusterMember) isPostgresHanging() bool {
	return m.hasResponded() && !m.isOutOfReach() && m.PostgresContact.State == peer.AcceptsButSilent
}

// timeSinceDCSContact returns how long the member had been without contact to Consul, Patroni's distributed
// configuration store (DCS), when it responded to the probe. It also returns whether that is known. The member's own
// clock gives both the time of the contact and the time of the response, so clock skew does not matter.
func (m clusterMember) timeSinceDCSContact() (time.Duration, bool) {
	if m.lacksStatus() || m.Status.DCSLastSeen <= 0 || m.Date.IsZero() {
		return 0, false
	}
	return max(0, m.Date.Sub(time.Unix(m.Status.DCSLastSeen, 0))), true
}

// A clusterState is the database cluster as observed from one node. A firewall may hide different members from
// different nodes.
type clusterState struct {
	// expectedDatabases holds what the connectors' nodes have found out about the services' databases.
	expectedDatabases []expectedDatabase
	// instances holds what the database nodes have found out about their own servers.
	instances instancesByNode
	// isSplit is set if any node has seen several leaders. Only its own node may see a primary whose Patroni is silent.
	isSplit bool
	cluster.View[clusterMember]
	scope checks.Scope
	// provenance records where and when the data behind cluster-wide findings was observed.
	// It combines every probe that returned data.
	provenance checks.Provenance
}

// buildClusterStates returns the state of the cluster for each node that ran the Patroni probe, keyed by that node.
func buildClusterStates(scope checks.Scope, observations checks.Observations) map[string]clusterState {
	type loginKey struct{ vantage, node string }
	logins := map[loginKey]loginResult{}
	applyDelays := map[string]*time.Duration{}
	for result := range loginProbe.Results(observations) {
		logins[loginKey{result.Vantage, result.Target.Node}] = result
		if sql, _ := result.Data(); sql.Work != nil && sql.Work.Replication != nil && !sql.Work.Replication.hasFailed() {
			applyDelays[result.Target.Node] = new(toDuration(sql.Work.Replication.ApplyDelaySeconds))
		}
	}

	newMember := func(result patroniResult) clusterMember {
		data, _ := result.Data()
		login := logins[loginKey{result.Vantage, result.Target.Node}]
		sql, _ := login.Data()
		return clusterMember{
			patroniResult: result,
			patroniData:   data,
			sql:           sql,
			sqlProvenance: login.Proof(),
			applyDelay:    applyDelays[result.Target.Node],
		}
	}

	states := map[string]clusterState{}
	for _, view := range cluster.ViewsByVantage(observations, patroniProbe, newMember) {
		for i, member := range view.Members {
			view.Members[i].patroniName = findPatroniName(member, view.Members)
		}

		state := clusterState{View: view, scope: scope, provenance: combineProvenance(view.Members)}
		if remote.IsRun(scope) {
			state.completeFromMemberList()
		}
		states[view.Vantage] = state
	}
	return states
}

// findPatroniName returns the member's name in Patroni. It prefers the member's own status, then any member's list of
// the cluster, and falls back to the node name.
func findPatroniName(member clusterMember, members []clusterMember) string {
	if member.hasStatus() && member.Status.Patroni.Name != "" {
		return member.Status.Patroni.Name
	}

	for _, reporter := range append([]clusterMember{member}, members...) {
		if name := reporter.findListedMember(member.Target).Name; name != "" {
			return name
		}
	}
	return member.Node()
}

// combineProvenance merges the records of where and when the members were probed.
// It uses only the probes that returned data or, if none did, all of them.
func combineProvenance(members []clusterMember) checks.Provenance {
	var withData []checks.Provenance
	for _, member := range members {
		if _, ok := member.Data(); ok {
			withData = append(withData, member.Proof())
		}
		if member.hasSQLData() {
			withData = append(withData, member.sqlProvenance)
		}
	}

	if len(withData) == 0 {
		return checks.Combine(members...)
	}
	return checks.Combine(withData...)
}

func (c clusterState) filterMembers(keep func(clusterMember) bool) []clusterMember {
	return xslices.Filter(c.Members, keep)
}

func (c clusterState) hasMemberWith(matches func(clusterMember) bool) bool {
	return slices.ContainsFunc(c.Members, matches)
}

// apiPortOf returns the port on which a member's REST API was queried.
func (c clusterState) apiPortOf(member clusterMember) int {
	return remote.Patroni.PortOn(c.scope.Node(member.Node()))
}

// membersThatListedCluster returns the members that returned their list of the cluster.
func (c clusterState) membersThatListedCluster() []clusterMember {
	return c.filterMembers(func(m clusterMember) bool { return m.Cluster != nil })
}

// isMissingFromMemberLists reports whether the member is absent from every member list that Patroni returned.
// It returns false if there are no lists.
func (c clusterState) isMissingFromMemberLists(member clusterMember) bool {
	listsMember := func(reporter clusterMember) bool {
		return slices.ContainsFunc(reporter.Cluster.Members, func(listed listedMember) bool {
			return strings.EqualFold(listed.Name, member.patroniName)
		})
	}

	reporters := c.membersThatListedCluster()
	return len(reporters) > 0 && !slices.ContainsFunc(reporters, listsMember)
}

// isLeader reports whether the member is a leader, according to its Patroni or its PostgreSQL.
//
// A member may still accept writes even if its Patroni does not respond, or if its Patroni cannot query PostgreSQL. A
// member is ruled out as a leader only if its PostgreSQL is in recovery, refuses connections, or streams from another
// member.
func (c clusterState) isLeader(member clusterMember) cluster.Tristate {
	status := member.latestStatus()
	if status.isRunningLeader() || member.hasSQLData() && !member.sql.InRecovery {
		return cluster.Yes
	}

	isDown := member.sql.Contact.State == peer.Refused || member.PostgresContact.State == peer.Refused
	if remote.IsRun(c.scope) {
		// A refusal may come from a firewall in front of the cluster.
		isDown = member.isLost && member.PostgresContact.State != peer.Open
	}
	if member.hasSQLData() || isDown || c.replicationState(member) == stateStreaming {
		return cluster.No
	}

	if member.lacksStatus() || status.hasLeaderRole() && status.isInTransition() {
		return cluster.Unknown
	}
	return cluster.No
}

// groupByLeadership returns the members grouped by whether they are leaders.
func (c clusterState) groupByLeadership() cluster.PollResult[clusterMember] {
	return cluster.Poll(c.Members, c.isLeader)
}

// soleLeader returns the leader and true if exactly one member is known to lead.
// Otherwise it returns an empty member and false.
func (c clusterState) soleLeader() (clusterMember, bool) {
	leaders := c.groupByLeadership().Yes
	if len(leaders) != 1 {
		return clusterMember{}, false
	}
	return leaders[0], true
}

// describeLeaderProblem returns a clause that explains why a check has no single leader to rely on.
func (c clusterState) describeLeaderProblem() string {
	leaders := c.groupByLeadership().Yes
	switch {
	case len(leaders) == 0:
		return "no PostgreSQL leader was found"
	case len(leaders) > 1:
		return "PostgreSQL has more than one leader"
	case leaders[0].lacksStatus():
		return "the PostgreSQL leader did not report its status"
	}
	return "PostgreSQL may have a second leader"
}

// lockHolder returns the member that holds the leader lock.
// It returns false if no member does, or if the members disagree about the holder.
func (c clusterState) lockHolder() (clusterMember, bool) {
	reporters := c.membersThatListedCluster()
	holders := c.filterMembers(func(member clusterMember) bool {
		return slices.ContainsFunc(reporters, func(reporter clusterMember) bool {
			return strings.EqualFold(reporter.Cluster.lockHolder(), member.patroniName)
		})
	})

	if len(holders) != 1 {
		return clusterMember{}, false
	}
	return holders[0], true
}

// leaderOrMajorityStatus returns the leader's status. If there is no leader, it returns the status that most members
// agree with. Callers compare each member with this status, to find members that belong to another cluster.
func (c clusterState) leaderOrMajorityStatus() memberStatus {
	if leader, _ := c.soleLeader(); leader.hasOwnStatus() {
		return *leader.Status
	}

	var reference memberStatus
	largestGroup := 0
	members := c.filterMembers(clusterMember.hasOwnStatus)
	for _, member := range members {
		group := xslices.Filter(members, func(other clusterMember) bool {
			return other.Status.SystemID == member.Status.SystemID && !other.Status.isFromOtherClusterThan(*member.Status)
		})
		if len(group) > largestGroup {
			reference, largestGroup = *member.Status, len(group)
		}
	}
	return reference
}

// isFromOtherCluster reports whether the member's status shows that it belongs to another cluster or holds another
// database.
func (c clusterState) isFromOtherCluster(member clusterMember) bool {
	return member.hasOwnStatus() && member.Status.isFromOtherClusterThan(c.leaderOrMajorityStatus())
}

// acceptsWrites reports whether the cluster has exactly one leader, and that leader can commit transactions.
func (c clusterState) acceptsWrites() bool {
	leader, ok := c.soleLeader()
	return ok && !c.isStandbyCluster() && !leader.IsFull && !leader.isPostgresHanging() && !c.leaderRefusesWrites() && !c.areCommitsBlocked()
}

// leaderRefusesWrites reports whether a login has shown that the leader is read-only, has no transaction IDs left, or
// waits for a standby that was configured without Patroni's synchronous mode.
func (c clusterState) leaderRefusesWrites() bool {
	leader, ok := c.soleLeader()
	return ok && (leader.sql.ReadOnly && !c.isStandbyCluster() || c.hasExhaustedIDs(leader) || c.isMissingUnmanagedStandby(leader))
}

// isMissingUnmanagedStandby reports whether the leader's commits wait for a standby that Patroni did not choose.
func (c clusterState) isMissingUnmanagedStandby(leader clusterMember) bool {
	return leader.sql.replication().isMissingStandbys() && !c.isSynchronous()
}

// hasExhaustedIDs reports whether the leader has no transaction IDs left. Without a login to the leader, any replica
// shows that as well.
func (c clusterState) hasExhaustedIDs(leader clusterMember) bool {
	if leader.hasSQLData() {
		return leader.sql.hasExhaustedIDs()
	}
	return c.hasMemberWith(func(m clusterMember) bool { return m.sql.hasExhaustedIDs() })
}

// isStandbyCluster reports whether the leader replicates from another cluster.
func (c clusterState) isStandbyCluster() bool {
	leader, _ := c.soleLeader()
	return leader.latestStatus().Role == roleStandbyLeader
}

// isSynchronous reports whether Patroni's synchronous mode is on. A standby cluster ignores the setting
// (is_synchronous_mode in https://github.com/patroni/patroni/blob/v4.1.5/patroni/global_config.py).
func (c clusterState) isSynchronous() bool {
	return c.isPatroniModeEnabled("synchronous_mode") && !c.isStandbyCluster()
}

// isStrictlySynchronous reports whether commits must wait for a synchronous standby even when there is none.
func (c clusterState) isStrictlySynchronous() bool {
	return c.isSynchronous() && c.isPatroniModeEnabled("synchronous_mode_strict")
}

// areCommitsBlocked reports whether every commit waits for a synchronous standby that does not exist.
//
// It trusts the leader's own list of replication connections over the member list in Consul, which can mislead in two
// ways. Consul lists no standby until Patroni has chosen one, although any streaming replica can confirm commits until
// then. Consul also keeps listing a lost standby for a while.
func (c clusterState) areCommitsBlocked() bool {
	leader, ok := c.soleLeader()
	if !ok || !c.isStrictlySynchronous() {
		return false
	}

	status := leader.latestStatus()
	reportsSyncStates := xslices.All(status.Replication, func(s walSender) bool { return s.SyncState != "" })
	if !status.isRunningLeader() || !reportsSyncStates || leader.isOutOfReach() {
		return len(c.membersThatListedCluster()) > 0 && !c.listsSynchronousStandby()
	}
	return !slices.ContainsFunc(status.Replication, func(s walSender) bool {
		return s.SyncState == "sync" || s.SyncState == "quorum"
	})
}

// listsSynchronousStandby reports whether the member list in Consul has at least one synchronous standby.
func (c clusterState) listsSynchronousStandby() bool {
	// All members read the member list from the same Consul, so the first member's copy is enough.
	reporters := c.membersThatListedCluster()
	return len(reporters) > 0 && slices.ContainsFunc(reporters[0].Cluster.Members, listedMember.isSynchronousStandby)
}

// isReplicaStarting reports whether the node is a replica whose PostgreSQL is being copied or started.
// The check postgres.replicas already warns about such a node.
func (c clusterState) isReplicaStarting(node string) bool {
	startingStates := []string{stateCreatingReplica, "starting", "restarting"}
	return c.hasMemberWith(func(member clusterMember) bool {
		status := member.latestStatus()
		return member.Node() == node && !status.hasLeaderRole() && slices.Contains(startingStates, status.State)
	})
}

// hasSharedAPIAddress reports whether all members advertise the same API address, as with Carbonio's 127.0.0.1.
// A member that tries to query another one then queries itself.
func (c clusterState) hasSharedAPIAddress() bool {
	return slices.ContainsFunc(c.membersThatListedCluster(), func(reporter clusterMember) bool {
		listed := reporter.Cluster.Members
		return len(listed) > 1 && xslices.All(listed, func(m listedMember) bool {
			return m.APIURL != "" && m.APIURL == listed[0].APIURL
		})
	})
}

// replicationState returns the state of the member's replication connection, as reported by the sending member.
// It returns "" if no member sends WAL to it.
func (c clusterState) replicationState(member clusterMember) string {
	state := ""
	for _, sender := range c.Members {
		state = cmp.Or(sender.latestStatus().replicationStateOf(member.patroniName), state)
		if state == stateStreaming {
			break
		}
	}
	return cmp.Or(state, c.listedReplicationState(member))
}

// isStreaming reports whether the member on the node receives WAL.
func (c clusterState) isStreaming(node string) bool {
	return c.hasMemberWith(func(m clusterMember) bool { return m.Node() == node && c.replicationState(m) == stateStreaming })
}

// hasLostDCS reports whether the member cannot reach the distributed configuration store (DCS), or reads outdated data
// from it.
func (c clusterState) hasLostDCS(member clusterMember) bool {
	if c.staleLockHolder(member) != "" {
		return true
	}

	status := member.latestStatus()
	sinceContact, _ := member.timeSinceDCSContact()
	return member.hasStatus() &&
		(status.FailsafeActive || sinceContact > c.lockTTL() || status.Unlocked && member.Cluster == nil)
}

// staleLockHolder detects that a member has outdated information on who holds the leader lock. If the member names a
// lock holder that is in fact a running replica, it returns that replica's node. Otherwise it returns "". Outdated
// information can come from a Consul that has lost its quorum but still responds.
func (c clusterState) staleLockHolder(member clusterMember) string {
	if member.Cluster == nil {
		return ""
	}

	for _, other := range c.Members {
		// A leader that cannot reach the DCS steps down before its lock expires, and a new one has the lock before it leads.
		if other.Cluster == nil && other.latestStatus().Unlocked || member.findListedMember(other.Target).Role == rolePromoted {
			continue
		}
		isListedHolder := strings.EqualFold(other.patroniName, member.Cluster.lockHolder())
		if isListedHolder && other.latestStatus().State == stateRunning && c.isLeader(other) == cluster.No {
			return other.Node()
		}
	}
	return ""
}

// lockTTL returns how long a leader keeps the lock without renewing it. Patroni enforces a minimum of 20 seconds.
func (c clusterState) lockTTL() time.Duration {
	return time.Duration(min(max(c.numericPatroniSetting("ttl"), 20), 1<<31)) * time.Second
}

// numericPatroniSetting returns a number from Patroni's cluster-wide configuration. If no member reports a usable value,
// it returns the playbook's value, which is also Patroni's default.
func (c clusterState) numericPatroniSetting(key string) int64 {
	for _, member := range c.Members {
		if value, ok := member.numericSetting(key); ok {
			return value
		}
	}
	return expectedPatroniSettings[key]
}

// isPatroniModeEnabled reports whether any member reports the Patroni mode as on.
// Patroni accepts the booleans of YAML 1.1.
func (c clusterState) isPatroniModeEnabled(key string) bool {
	return c.hasMemberWith(func(member clusterMember) bool {
		value := strings.ToLower(strings.Trim(string(member.Config[key]), `"`))
		return slices.Contains([]string{"true", "on", "yes", "1", "quorum"}, value)
	})
}

// isFailsafeActive reports whether the members currently run without Consul, in Patroni's failsafe mode.
func (c clusterState) isFailsafeActive() bool {
	return c.hasMemberWith(func(m clusterMember) bool { return m.latestStatus().FailsafeActive })
}

// membersReportingPause returns the members that report that automatic failover is paused.
func (c clusterState) membersReportingPause() []clusterMember {
	return c.filterMembers(func(m clusterMember) bool {
		return m.latestStatus().Paused || m.Cluster != nil && m.Cluster.Paused
	})
}
