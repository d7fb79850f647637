package postgres

// This file has the findings that only a remote run makes.

import (
	"fmt"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/remoteview"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// restAPIChecks are the checks that a remote run judges from Patroni's REST API.
var restAPIChecks = []*checks.Check{
	memberListAgreementCheck, leaderLockCheck, leaderCheck, replicasCheck, failoverPausedCheck, timelineCheck,
	configurationCheck, pendingRestartCheck, versionCheck, failureToleranceCheck,
}

// judgeUnusableServers returns the findings of a remote run whose servers do not describe one cluster, and otherwise nil.
func (c clusterState) judgeUnusableServers() []checks.Finding {
	switch {
	case remote.IsRun(c.scope) && xslices.All(c.Members, clusterMember.isSilent):
		return remoteview.Unreadable(c.scope, c.explainSilence(), clusterTarget, restAPIChecks)
	case remote.HasTypedServers(c.scope) && c.hasMemberWith(c.isFromOtherCluster):
		return c.reportMixedServers("the servers belong to different Patroni clusters")
	case remote.HasTypedServers(c.scope) && c.hasMemberWith(c.sharesPatroniName):
		return c.reportMixedServers("several servers have the same member name in Patroni")
	}
	return nil
}

func (c clusterState) sharesPatroniName(member clusterMember) bool {
	return member.hasOwnStatus() && c.hasMemberWith(func(other clusterMember) bool {
		return other.hasOwnStatus() && other.Node() != member.Node() && other.patroniName == member.patroniName
	})
}

// reportMixedServers returns one failure, of the first selected check, which leaves the other checks unknown.
func (c clusterState) reportMixedServers(problem string) []checks.Finding {
	identities := xslices.Map(c.filterMembers(clusterMember.hasOwnStatus), func(m clusterMember) string {
		return fmt.Sprintf("%s is the member %s of %s, with the system identifier %s", m.Node(), m.patroniName, m.Status.Patroni.Scope, m.Status.SystemID)
	})
	first := restAPIChecks[max(0, slices.IndexFunc(restAPIChecks, func(check *checks.Check) bool { return c.scope.IsSelected(check.ID) }))]

	return xslices.Map(restAPIChecks, func(check *checks.Check) checks.Finding {
		if check != first {
			return check.CouldNotCheck(c.provenance, clusterTarget, "%s", problem).CausedBy(first.Ref(clusterTarget))
		}

		failure := check.Fail(c.provenance, clusterTarget, "%s", problem).
			Got("%s", multiline.Join(identities)).
			Want("distinct members with one scope and one system identifier").
			WithRemedy(checks.Fixf("Name the servers of only one cluster in --servers. If these should be one cluster, compare " +
				"their Patroni configurations, and back up the data of each before you reinitialize any."))
		return headline.Mark(failure, "Patroni is outside its cluster", "Patroni is back in its cluster")
	})
}

// explainSilence returns the reason why no server has returned anything.
func (c clusterState) explainSilence() checks.Finding {
	finding := remoteview.NoAnswer(memberListAgreementCheck, c.provenance, remote.Patroni, xslices.Map(c.Members, c.silenceOf))

	if guarded := c.filterMembers(func(m clusterMember) bool { return m.RequiredCredential != "" }); len(guarded) > 0 {
		finding.Message = checks.Textf("the REST API requires %s, so the state of PostgreSQL is unknown", guarded[0].RequiredCredential)
		return finding.Want("a Patroni REST API that accepts GET requests without credentials").
			WithRemedy(checks.Fixf("carbonio-check sends no credentials to the REST API. Name Patroni's own port instead of a proxy. " +
				"If Patroni requires client certificates, restapi.verify_client: optional limits that to requests that change something."))
	}
	if servers := c.filterMembers(clusterMember.hasOnlyPostgres); len(servers) > 0 {
		return c.explainMissingPatroni(finding, servers)
	}
	if others := c.filterMembers(func(m clusterMember) bool { return m.Contact.State == peer.WrongProtocol }); len(others) > 0 {
		finding.Message = checks.Textf("port %s does not respond like Patroni's REST API, so the state of PostgreSQL is unknown",
			strconv.Itoa(c.apiPortOf(others[0])))
		return finding.WithRemedy(checks.Fixf("Use --servers HOST:PORT with the port of restapi.listen in Patroni's configuration."))
	}
	return finding
}

// explainMissingPatroni returns the finding with the message and the fix for servers on which only PostgreSQL has answered.
func (c clusterState) explainMissingPatroni(finding checks.Finding, servers []clusterMember) checks.Finding {
	server := servers[max(0, slices.IndexFunc(servers, func(m clusterMember) bool { return m.HasPatroniOnDefaultPort }))]
	host := remote.HostOf(server.Node())
	port := strconv.Itoa(c.apiPortOf(server))

	if server.HasPatroniOnDefaultPort {
		finding.Message = checks.Textf("port %s of %s is PostgreSQL's own, but --servers needs the port of Patroni's REST API", port, host)
		return finding.WithRemedy(checks.Fixf("Use --servers %s, where Patroni responds.", joinHostPort(host, patroniPort)))
	}

	finding.Message = checks.Textf("PostgreSQL responds on %s, but a remote run needs Patroni, which was not found there", host)
	if !remote.HasTypedServers(c.scope) {
		return finding.WithRemedy(showPatroniStatusRemedy(server.Node()))
	}
	return finding.WithRemedy(checks.Fixf("For a Carbonio platform without Patroni, run \"carbonio-check postgres\" on the server itself. " +
		"If there is a Patroni, check that it is running, and name the port of its REST API with --servers HOST:PORT."))
}

func (c clusterState) silenceOf(member clusterMember) remoteview.Silence {
	port := c.apiPortOf(member)
	switch {
	case member.Target.Address == "":
		return remoteview.Silence{Node: member.Node(), Problem: remoteview.DoesNotResolve}
	case member.RequiredCredential != "":
		problem := fmt.Sprintf("requires %s on port %d", member.RequiredCredential, port)
		return remoteview.Silence{Node: member.Node(), Problem: problem, HasAnswered: true}
	case member.IsPostgresPort:
		return remoteview.Silence{Node: member.Node(), Problem: fmt.Sprintf("has PostgreSQL on port %d", port), HasAnswered: true}
	}
	return remoteview.NewSilence(member.Node(), port, member.Contact)
}

// judgeOutOfReach returns the findings of the checks that need the member's own response, with that of its membership first.
func (c clusterState) judgeOutOfReach(member clusterMember) []checks.Finding {
	silence := c.silenceOf(member)
	skip := func(check *checks.Check) checks.Finding {
		return check.Skip(member, member.Node(), "from this machine, %s", silence)
	}

	membership := skip(memberListAgreementCheck) // Another check reports a member that is listed as down.
	if !member.isPostgresDown() {
		membership = remoteview.JudgeListed(c.scope, memberListAgreementCheck, member, remote.Patroni, silence, true)
	}
	return []checks.Finding{membership, skip(leaderLockCheck), skip(versionCheck)}
}

// judgeSilentServer returns the check's finding for a silent server that no member list vouches for.
func (c clusterState) judgeSilentServer(check *checks.Check, member clusterMember) checks.Finding {
	node := member.Node()
	silence := c.silenceOf(member).String()

	var failure checks.Finding
	switch {
	case member.IsPostgresPort:
		return c.explainMissingPatroni(check.Unknown(c.provenance, node, "%s", silence), []clusterMember{member})
	case c.isUnconfirmed(member):
		return remoteview.JudgeListed(c.scope, check, c.provenance, remote.Patroni, c.silenceOf(member), false)
	case member.isLost:
		failure = check.Fail(c.provenance, node, "%s is missing from Patroni's member list", node).
			Got("%s, and Patroni lists only %s", silence, listNames(c.listReporter().Cluster.sortedMemberNames()))
	case c.replicationState(member) == "":
		failure = check.Fail(c.provenance, node, "%s, and no other member can confirm that it is up", silence)
	default:
		return c.addLostDCSCauses(check.Unknown(c.provenance, node, "from this machine, %s", silence))
	}

	showRole := checks.Fixf("If Patroni was killed, PostgreSQL may still run there, even as a second primary.").
		InspectOn(node, "%s", psql("-c 'SELECT pg_is_in_recovery()'"))
	failure = failure.Want("a member that Patroni lists").
		WithRemedy(checks.Fixf("Check that this server belongs to the cluster.").Then(showPatroniStatusRemedy(node)).Then(showRole))
	return headline.Mark(failure, "Patroni does not respond", "Patroni responds again")
}

// judgeStandbyLeader returns the finding for the leader of a standby cluster, which is no fault outside Carbonio unless it has
// lost its source. A leader that restores WAL from an archive is listed as "in archive recovery".
func (c clusterState) judgeStandbyLeader(leader clusterMember) checks.Finding {
	node := leader.Node()
	isDisconnected := c.listsStreaming() && c.entryOf(leader).State == stateRunning && leader.latestStatus().ReplicationState == ""

	if isDisconnected && !leader.hasJustStarted() {
		finding := leaderCheck.Fail(c.provenance, clusterTarget, "%s leads a standby cluster, but is not streaming from the primary cluster", node).
			Got("the state %q in Patroni's member list", stateRunning).
			Want("%s", stateStreaming).
			WithRemedy(checks.Fixf("Check that the server in Patroni's setting standby_cluster is up and accepts the replication login.").
				InspectOn(node, "%s\n%s", patronictl("show-config"), showJournalCommand))
		return headline.Mark(finding, "the standby cluster is not streaming", "the standby cluster streams again")
	}

	finding := leaderCheck.Warn(c.provenance, clusterTarget, "%s leads a standby cluster, which accepts no writes", node).
		Got("%s", c.describeRoles()).
		WithRemedy(checks.Fixf("No change is needed if this cluster is meant to be a standby. Otherwise remove standby_cluster from Patroni's settings."))
	return headline.Mark(finding, "PostgreSQL is a standby cluster", "PostgreSQL is no longer a standby")
}

func showPatroniStatusRemedy(node string) checks.Remedy {
	return checks.Fixf("Find out whether %s is up and runs Patroni.", node).
		InspectOn(node, "systemctl status patroni\n%s", showJournalCommand)
}

// judgeListedLag checks a replica that cannot be compared with its leader, because one of them is out of reach.
// The member list does not show whether a replica makes progress, so a lag is only a warning.
func (c clusterState) judgeListedLag(replica clusterMember, lag lagReading) checks.Finding {
	node := replica.Node()
	distance := amount.BinarySize(lag.unreplayed())

	switch {
	case lag.listed == unknownLag:
		return replicasCheck.Unknown(replica, node, "Patroni lists the lag of %s as unknown", node)
	case lag.isBehind():
		return replicasCheck.Warn(replica, node, "PostgreSQL on %s is %s behind the leader, according to Patroni", node, distance).
			Want("at most %s behind", amount.BinarySize(lag.limits.failover)).
			WithRemedy(showJournalAndDiskRemedy(node))
	}
	return replicasCheck.Pass(replica, node, "Patroni lists %s as a %s replica with a lag of %s", node, c.entryOf(replica).State, distance)
}

// limitToTypedServers returns the findings for a cluster whose member list could not be read. If the lost DCS explains that, it
// also returns the typed servers as a cluster, for the table of members.
func (c clusterState) limitToTypedServers(findings []checks.Finding) ([]checks.Finding, []checks.Cluster) {
	findings = slices.DeleteFunc(findings, func(f checks.Finding) bool { return f.Check == replicasCheck && f.Status == checks.Skip })
	cause := memberListAgreementCheck.Unknown(c.provenance, remoteview.GroupTarget, "no server returned Patroni's member list").
		WithRemedy(c.lostDCSRemedy(c.Members[0].Node()))
	if c.mayHaveStoppedWithoutDCS() {
		findings = append(findings, c.reportNoWritableServer())
	}

	for _, check := range []*checks.Check{replicasCheck, failureToleranceCheck} {
		if !slices.ContainsFunc(findings, func(f checks.Finding) bool { return f.Check == check && f.Target == clusterTarget }) {
			findings = append(findings, c.Unknown(check, "%s", cause.Message))
		}
	}

	if !c.hasMemberWith(c.hasLostDCS) || !c.scope.IsSelected(leaderLockCheck.ID) {
		return remoteview.GroupUnknown(c.scope, cause, findings), nil
	}
	return findings, c.toToleranceClusters(cluster.PollResult[clusterMember]{Unseen: c.Members})
}

// mayHaveStoppedWithoutDCS reports whether a remote run reports a lost DCS and has found no leader, but cannot rule one out.
func (c clusterState) mayHaveStoppedWithoutDCS() bool {
	return remote.IsRun(c.scope) && c.scope.IsSelected(leaderLockCheck.ID) && c.hasMemberWith(c.hasLostDCS) && !c.isFailsafeActive() &&
		len(c.groupByLeadership().Yes) == 0 && c.judgeLeader().Status == checks.Unknown
}

// reportNoWritableServer returns the finding of postgres.tolerance that states the observed effect of a lost DCS.
func (c clusterState) reportNoWritableServer() checks.Finding {
	unseen := "if the cluster has other members, name them in --servers"
	if possibleLeaders := c.groupByLeadership().Unseen; len(possibleLeaders) > 0 {
		unseen = "the role of " + formatNodes(possibleLeaders) + " is unknown"
	}

	finding := failureToleranceCheck.Fail(c.provenance, clusterTarget, "no leader was found, and no server was seen to accept writes; %s", unseen).
		Got("%s", c.describeRoles()).
		Want("one leader")
	return c.addLostDCSCauses(finding)
}

// groupLostDCS returns the findings with one entry for all members that cannot reach the DCS. On a node, the checks of
// Consul supply that common cause.
func (c clusterState) groupLostDCS(findings []checks.Finding) []checks.Finding {
	nodes := cluster.NodeNames(c.filterMembers(func(m clusterMember) bool { return m.hasOwnStatus() && c.hasLostDCS(m) }))
	if len(nodes) < 2 {
		return findings
	}

	group := leaderLockCheck.Fail(c.provenance, clusterTarget,
		"Patroni on %s cannot use %s, which stores the leader lock", listNames(nodes), c.dcsName()).
		Got("%s", c.describeRoles()).
		WithRemedy(c.lostDCSRemedy(nodes[0])).
		AsGroup()
	for i, finding := range findings {
		if finding.Check == leaderLockCheck && slices.Contains(nodes, finding.Target) {
			findings[i] = finding.InGroup(group)
		}
	}
	return append(findings, group)
}

// skipRemoteLogin returns a skip and true if a remote run has no way to a member's PostgreSQL.
// The silence of a typed server stays unknown, and so does that of one for which no Patroni vouches.
func (c clusterState) skipRemoteLogin(result loginResult, data sqlSessionData) (checks.Finding, bool) {
	node := result.Target.Node
	skip := func(name, reason string) (checks.Finding, bool) {
		return remoteview.NotChecked(connectionsCheck.Skip(result, node, "the login was not sent to %s (%s)", node, reason), name, reason), true
	}

	switch {
	case !remote.IsRun(c.scope) || !isPatroniCluster(c.scope):
	case result.Target.Ask.Unconfirmed:
		return skip("SQL on the other members", "not in --servers")
	case result.Target.Address == "":
		return skip("SQL on "+node, "PostgreSQL's address or port is unknown")
	case data.Contact.State != "" && !remote.IsTyped(c.scope.Node(node)):
		return skip("SQL on "+node, "this machine cannot connect")
	}
	return checks.Finding{}, false
}

func skipConvention(check *checks.Check) checks.Finding {
	return check.Skip(checks.Unobserved(remote.VantageName), clusterTarget, "Carbonio's conventions do not apply with --servers")
}

// addRemoteLimits returns the findings with what a remote run has not seen, so that each check states it even if it runs alone.
func (c clusterState) addRemoteLimits(findings []checks.Finding, observations checks.Observations) []checks.Finding {
	var notes []string
	for _, member := range c.filterMembers(clusterMember.isOutOfReach) {
		notes = append(notes, c.judgeOutOfReach(member)[0].Notes...)
	}
	hasUntypedMember := remote.HasTypedServers(c.scope) && !xslices.All(c.scope.Topology.Nodes, remote.IsTyped)

	for finding := range xslices.Pointers(findings) {
		if !slices.Contains(restAPIChecks, finding.Check) || finding.Status == checks.Skip {
			continue
		}
		finding.Notes = append(finding.Notes, notes...)

		switch {
		case finding.Status == checks.Unknown:
			*finding = c.addLostDCSCauses(*finding)
		case lacksMemberList(c.scope):
			*finding = remoteview.NotChecked(*finding, "other members", "no member list")
		case finding.Check == leaderCheck:
			*finding = remoteview.NotChecked(*finding, "disk space", remoteview.OnlyOnNode)
		case finding.Check == failureToleranceCheck:
			*finding = remoteview.NotChecked(*finding, c.dcsKind()+" quorum", remoteview.OnlyOnNode)
		case hasUntypedMember && (finding.Check == memberListAgreementCheck || finding.Check == replicasCheck):
			*finding = remoteview.NotChecked(*finding, "lost members", "not in --servers")
		}
	}

	if len(slices.Collect(loginProbe.Results(observations))) == 0 {
		findings = append(findings, c.skipWithoutLogin()...)
	}
	return findings
}

// skipWithoutLogin returns a skip for each check that a login would add.
func (c clusterState) skipWithoutLogin() []checks.Finding {
	var skips []checks.Finding
	for _, check := range allChecks {
		switch {
		case check == databaseOwnersCheck && remote.HasTypedServers(c.scope):
			skips = append(skips, skipConvention(check))
		case check.Wants != nil, check == versionCheck && !isPatroniCluster(c.scope):
			skip := check.Skip(checks.Unobserved(remote.VantageName), "", "needs logins.postgres in a file that is named with -c")
			if remote.HasTypedServers(c.scope) {
				skip = check.Skip(checks.Unobserved(remote.VantageName), "", "needs a login with --user and --password-file")
			}
			skips = append(skips, remoteview.NotChecked(skip, "writes, locks, slots", "no "+remote.Patroni.LoginOption(c.scope)))
		}
	}
	return skips
}

// dcsKind returns the word for Patroni's distributed configuration store. The REST API does not name the product.
func (c clusterState) dcsKind() string {
	if remote.HasTypedServers(c.scope) {
		return "DCS"
	}
	return "Consul"
}

// dcsName is like dcsKind, with an article if the word needs one.
func (c clusterState) dcsName() string {
	if remote.HasTypedServers(c.scope) {
		return "the DCS"
	}
	return "Consul"
}

func (c clusterState) lostDCSRemedy(node string) checks.Remedy {
	if !remote.HasTypedServers(c.scope) {
		return leaderLockCheck.Remedy.OnNode(node)
	}
	return checks.Fixf("Check that Patroni's distributed configuration store (DCS), such as etcd, has a quorum and that Patroni can reach it.").
		InspectOn(node, "%s", showJournalCommand)
}
