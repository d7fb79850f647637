package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// judgeMembership checks that Patroni on one node responds and belongs to this cluster.
func (c clusterState) judgeMembership(member clusterMember) checks.Finding {
	node := member.Node()
	switch {
	case remote.IsRun(c.scope) && member.isSilent():
		return c.silenceOf(member).Mark(c.judgeSilentServer(memberListAgreementCheck, member))
	case member.Target.Address == "":
		return memberListAgreementCheck.UnknownAddress(member, node, node)
	case member.lacksStatus() && member.Contact.State != "":
		return c.judgeUnresponsivePatroni(member)
	case member.lacksStatus():
		return memberListAgreementCheck.UnknownFromProbe(member, node)
	}

	status := member.Status
	reference := c.leaderOrMajorityStatus()
	remedy := memberListAgreementCheck.Remedy.OnNode(node)

	switch {
	case status.hasOtherSystemID(reference):
		finding := memberListAgreementCheck.Fail(member, node, "%s holds a different database than the other nodes", node).
			Got("system identifier %s", status.SystemID).
			Want("%s", reference.SystemID).
			WithRemedy(remedy.Then(otherDatabaseAdvice))
		return headline.Mark(finding, "Patroni is outside its cluster", "Patroni is back in its cluster")
	case status.Patroni.Scope != reference.Patroni.Scope:
		finding := memberListAgreementCheck.Fail(member, node, "%s belongs to a different Patroni cluster", node).
			Got("scope %s", status.Patroni.Scope).
			Want("scope %s", reference.Patroni.Scope).
			WithRemedy(remedy)
		return headline.Mark(finding, "Patroni is outside its cluster", "Patroni is back in its cluster")
	case c.isMissingFromMemberLists(member):
		finding := memberListAgreementCheck.Fail(member, node,
			"Patroni on %s is responding but is missing from the cluster's member list", node).
			Got("a member list without this node").
			Want("a member named %s", member.patroniName).
			WithRemedy(remedy)
		finding = headline.Mark(finding, "Patroni is outside its cluster", "Patroni is back in its cluster")
		// A member that cannot reach Consul (Patroni's DCS) cannot renew its registration, and so drops off the member
		// list.
		if c.hasLostDCS(member) {
			return finding.CausedBy(leaderLockCheck.Ref(node))
		}
		return finding
	case member.Cluster == nil:
		return memberListAgreementCheck.Unknown(member, node,
			"the Patroni member list could not be read from %s because %s", node, member.ClusterError).
			WithRemedy(c.lostDCSRemedy(node)).
			CausedBy(leaderLockCheck.Ref(node), checks.MeshLeaderRef("mesh"), checks.MeshAgentRef(node))
	}
	return memberListAgreementCheck.Pass(member, node, "Patroni on %s is a member of %s", node, status.Patroni.Scope).
		WithEvidence("version", "Patroni %s", status.Patroni.Version)
}

// judgeUnresponsivePatroni returns the failure for a member whose Patroni gave no usable response.
func (c clusterState) judgeUnresponsivePatroni(member clusterMember) checks.Finding {
	node := member.Node()
	if member.isPostgresHanging() {
		return c.reportHangingPostgres(memberListAgreementCheck, node, member)
	}

	finding := memberListAgreementCheck.Fail(member, node, "Patroni on %s %s", node, member.Contact).
		Got("%s", member.Contact).
		Want("a response on port %s", strconv.Itoa(c.apiPortOf(member))).
		WithRemedy(checks.Fixf("Find out why Patroni does not respond.").
			InspectOn(node, "systemctl status patroni\n%s", showJournalCommand)).
		CausedBy(checks.PingRef(node))
	finding = headline.Mark(finding, "Patroni does not respond", "Patroni responds again")
	finding = fault.MarkUnresponsive(finding, node, member.Contact, patroniPort, postgresPort).CausedBy(dataDiskRef(node))
	if member.Contact.State == peer.AcceptsButSilent {
		finding.Remedy = finding.Remedy.Then(checks.Fixf("If it hangs, restart it. On a former leader, first back up %s, because "+
			"Patroni discards the commits that the new leader lacks.", c.leaderDataDir()).
			RunOn(node, "%s", safecmd.Commented(programs.Patroni.Command(c.scope.Vantage(node).OS, programs.Restart))))

		// Patroni's REST API waits for Consul while Patroni tries in vain to reach it.
		return finding.CausedBy(fault.NoPathToConsul.On(node).Ref(), checks.MeshLeaderRef("mesh"), checks.MeshAgentRef(node))
	}
	if member.Contact.State != peer.Refused {
		return finding
	}

	// If PostgreSQL runs on its own and may accept writes, Patroni would discard them when it starts.
	if c.isLeader(member) == cluster.No {
		start := c.startPatroniRemedy(checks.Fixf("Start Patroni, unless it was stopped on purpose."),
			node, fix.StartUnit{Unit: programs.Patroni.UnitFile()}.Command())
		finding = finding.WithRemedy(start.Then(
			checks.Fixf("Read Patroni's log.").InspectOn(node, "%s", showJournalCommand),
			fault.RejectingFirewallAdvice(node, c.Vantage, patroniPort)))
	}
	return finding.CausedBy(fault.StoppedPatroni.On(node).Ref())
}

// judgeMemberListAgreement checks that all members list the same members and the same lock holder, and that the list
// matches the inventory. It does not compare WAL positions, which change all the time.
func (c clusterState) judgeMemberListAgreement() checks.Finding {
	reporters := c.membersThatListedCluster()
	if len(reporters) == 0 {
		// Patroni reads the list from Consul.
		return c.addLostDCSCauses(c.Unknown(memberListAgreementCheck, "no Patroni node returned the member list")).
			CausedBy(checks.MeshLeaderRef("mesh"))
	}

	distinctListings := map[string]bool{}
	var lines []string
	for _, reporter := range reporters {
		names := reporter.Cluster.sortedMemberNames()
		holder := reporter.Cluster.lockHolder()
		distinctListings[strings.ToLower(strings.Join(names, "\n")+"\n"+holder)] = true
		lines = append(lines, fmt.Sprintf("%s lists %s, with %s as the leader",
			reporter.Node(), cmp.Or(listNames(names), "no members"), cmp.Or(holder, "no member")))
	}
	evidence := multiline.Join(lines)

	if len(distinctListings) > 1 {
		finding := memberListAgreementCheck.Fail(c.provenance, clusterTarget,
			"the Patroni nodes disagree about the member list or the leader").
			Got("%s", evidence).
			Want("the same list on every member")
		if len(c.groupByLeadership().Yes) > 1 {
			finding = finding.CausedBy(leaderCheck.Ref(clusterTarget))
		}
		return c.addLostDCSCauses(finding)
	}

	names := reporters[0].Cluster.sortedMemberNames()
	duplicates := duplicateNames(names)
	unexpected := xslices.Filter(names, func(name string) bool {
		return !c.hasMemberWith(func(m clusterMember) bool { return strings.EqualFold(m.patroniName, name) })
	})

	switch {
	case len(duplicates) > 0:
		return memberListAgreementCheck.Fail(c.provenance, clusterTarget,
			"the Patroni cluster lists %s twice", listNames(duplicates)).
			Got("%s", evidence).
			Want("each member listed once")
	case len(unexpected) > 0 && remote.HasTypedServers(c.scope):
		return c.Unknown(memberListAgreementCheck,
			"these members were not found when the run began, so they were not checked: %s", formatNames(unexpected)).
			Got("%s", evidence)
	case len(unexpected) > 0 && !knowsAllDatabaseNodes(c.scope):
		return c.Unknown(memberListAgreementCheck,
			"no inventory was given, so these cluster members were not checked: %s", formatNames(unexpected)).
			Got("%s", evidence)
	case len(unexpected) > 0 && c.scope.Topology.Inventory == nil:
		return memberListAgreementCheck.Warn(c.provenance, clusterTarget,
			"the Patroni cluster includes %s, but HAProxy's configuration does not", listNames(unexpected)).
			Got("%s", evidence).
			Want("only members that are in haproxy.cfg").
			WithRemedy(checks.Fixf("Add each unexpected member to %s on every database connector, or stop Patroni on that member.",
				cluster.HAProxyConfigPath))
	case len(unexpected) > 0:
		return memberListAgreementCheck.Warn(c.provenance, clusterTarget,
			"the Patroni cluster includes %s, but the inventory does not", listNames(unexpected)).
			Got("%s", evidence).
			Want("only members that are in the inventory").
			WithRemedy(checks.Fixf("Add each unexpected member to postgresServers in the inventory, or stop Patroni on that member.").
				Inspect("%s", listMembersCommand))
	case len(names) == 0:
		return c.Unknown(memberListAgreementCheck, "Patroni returned an empty member list")
	case len(reporters)+len(c.filterMembers(clusterMember.isOutOfReach)) < len(c.Members):
		finding := c.Unknown(memberListAgreementCheck,
			"some Patroni nodes did not return the member list%s", c.missingStatusSuffix())
		withoutList := c.filterMembers(func(m clusterMember) bool { return m.Cluster == nil })
		return cluster.CausedByMembers(c.addLostDCSCauses(finding.Got("%s", evidence)), memberListAgreementCheck, withoutList)
	case len(reporters) < len(c.Members):
		return memberListAgreementCheck.Pass(c.provenance, clusterTarget,
			"the Patroni members are %s, according to %s", listNames(names), formatNodes(reporters))
	}
	return memberListAgreementCheck.Pass(c.provenance, clusterTarget,
		"all Patroni nodes agree on the member list (%s)", listNames(names))
}

// duplicateNames returns each name that occurs more than once in a sorted list.
func duplicateNames(sortedNames []string) []string {
	var duplicates []string
	for i := 1; i < len(sortedNames); i++ {
		if sortedNames[i] == sortedNames[i-1] {
			duplicates = append(duplicates, sortedNames[i])
		}
	}
	return slices.Compact(duplicates)
}

// judgeDCSAccess checks that a member can reach Patroni's distributed configuration store (DCS), and that some member
// holds the leader lock there. If the DCS works but no member holds the lock, the finding names the missing leader as
// its cause.
func (c clusterState) judgeDCSAccess(member clusterMember) checks.Finding {
	node := member.Node()
	if member.lacksStatus() {
		return leaderLockCheck.Unknown(member, node, "%s did not report the state of its %s connection", node, c.dcsKind()).
			CausedBy(memberListAgreementCheck.Ref(node))
	}

	evidence := checks.Textf("this Patroni version does not report its last contact with %s", c.dcsName())
	if sinceContact, ok := member.timeSinceDCSContact(); ok {
		evidence = checks.Textf("the last contact with %s was %v ago", c.dcsName(), sinceContact)
	}
	status := member.latestStatus()
	staleHolder := c.staleLockHolder(member)

	var failure checks.Finding
	switch {
	case status.FailsafeActive:
		failure = leaderLockCheck.Fail(member, node,
			"Patroni on %s cannot reach %s, so the cluster is running in failsafe mode", node, c.dcsName()).
			CausedBy(checks.MeshLeaderRef("mesh"))
	case staleHolder != "":
		replica := "the replica " + staleHolder
		if staleHolder == node {
			replica = "this replica"
		}
		failure = leaderLockCheck.Fail(member, node,
			"Patroni on %s is reading stale %s data that lists %s as the leader", node, c.dcsKind(), replica).
			CausedBy(checks.MeshLeaderRef("mesh"))
		// A replica that replaces a lost leader takes the lock some seconds before it is promoted.
		failure = cluster.CausedByMembers(failure, memberListAgreementCheck, c.filterMembers(clusterMember.lacksStatus))
	case c.hasLostDCS(member):
		failure = leaderLockCheck.Fail(member, node, "Patroni on %s cannot reach %s, which stores the leader lock", node, c.dcsName()).
			CausedBy(checks.MeshLeaderRef("mesh"), checks.MeshAgentRef(node), checks.MeshMemberRef(node)).
			CausedBy(fault.NoPathToConsul.On(node).Ref())
		if sinceContact, _ := member.timeSinceDCSContact(); sinceContact <= c.lockTTL() {
			evidence = checks.Textf("it sees no leader lock, and cannot read the member list")
		}
	case status.Unlocked, member.Cluster != nil && member.Cluster.lockHolder() == "":
		failure = leaderLockCheck.Fail(member, node, "no Patroni member holds the leader lock, according to %s", node).
			CausedBy(leaderCheck.Ref(clusterTarget))
	default:
		return leaderLockCheck.Pass(member, node, "Patroni on %s can reach %s, and the leader lock is held", node, c.dcsName()).
			Got("%s", evidence)
	}

	failure = failure.
		Got("%s", evidence).
		Want("contact with %s in the last %v, and one member that holds the leader lock", c.dcsName(), c.lockTTL()).
		WithRemedy(c.lostDCSRemedy(node))
	if c.hasLostDCS(member) {
		return c.instances[node].explainLostConsul(node, failure)
	}
	return failure
}
