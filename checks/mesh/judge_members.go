package mesh

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// minFlappingFailures is how often a Consul member must fail within an hour to count as flapping (going down and up
// repeatedly). A single restart cannot explain that many failures.
const minFlappingFailures = 2

// judgeMembers returns a finding for each node of the topology, and a warning for each Consul member that is stale or
// belongs to no node.
func (s meshState) judgeMembers(witnesses []meshState) []checks.Finding {
	if !s.Members.succeeded() {
		return []checks.Finding{s.unknownForFailedRequest(membersCheck, s.Members.Err)}
	}

	losses := s.countLostConnections(witnesses)
	findings := s.judgeFlapping(losses)
	for _, node := range s.scope.Topology.Nodes {
		findings = append(findings, s.judgeNodeMembership(node, losses, witnesses))
	}

	for _, member := range s.Members.Value {
		_, isKnown := s.nodeByMemberName[strings.ToLower(member.Name)]
		isReplaced := isKnown && member.Status == memberStatusFailed &&
			s.preferredMemberOfNode(s.nodeOfMember(member.Name)).Status == memberStatusAlive

		// A member that belongs to no inventory node is reported, unless it has left the mesh. A member that has left
		// needs no action, because Consul forgets it within three days.
		isForeign := !isKnown && s.hasInventory() && member.Status != memberStatusLeft

		switch {
		case isReplaced:
			findings = append(findings, s.judgeStaleMember(member))
		case isForeign:
			findings = append(findings, s.judgeMemberOutsideInventory(member))
		}
	}
	return findings
}

// judgeStaleMember returns the warning for a failed member whose node has rejoined under another name.
func (s meshState) judgeStaleMember(member gossipMember) checks.Finding {
	finding := membersCheck.Warn(s, member.Name,
		"the Consul member %s is stale because its node has rejoined under another name", member.Name).
		Got("%s", formatMemberStatus(member.Status)).
		Want("%s", formatMemberStatus(memberStatusLeft)).
		WithRemedy(s.removeStaleMemberRemedy(member))
	return headline.Mark(finding, "Consul lists a stale member", "Consul's stale member is gone")
}

// judgeMemberOutsideInventory returns the warning for a member that belongs to no node of the inventory.
func (s meshState) judgeMemberOutsideInventory(member gossipMember) checks.Finding {
	remedy := checks.Fixf("If the node at %s is only switched off, add it to the inventory. If it is gone for good, remove "+
		"the member with consul force-leave.", member.Addr)
	if member.Status == memberStatusAlive {
		remedy = checks.Fixf("Add the node at %s to the inventory. If the node is no longer in use, disable service-discover on it instead.",
			member.Addr)
	}

	finding := membersCheck.Warn(s, member.Name,
		`%s is marked as "%s" in Consul but is not in the inventory`, member.Name, formatMemberStatus(member.Status)).
		Got("%s at %s", member.Name, member.Addr).
		Want("only nodes from the inventory").
		WithRemedy(remedy)
	return headline.Mark(finding, "Consul lists a stale member", "Consul's stale member is gone")
}

// judgeNodeMembership returns a finding on whether a node's Consul member is alive without flapping, has the node's
// address, and is a server or a client agent as expected.
func (s meshState) judgeNodeMembership(node platform.Node, losses map[string]int, witnesses []meshState) checks.Finding {
	name := node.Name
	member := s.preferredMemberOfNode(name)
	if member.Name == "" {
		return s.judgeAbsentNode(name)
	}

	isAlive := member.Status == memberStatusAlive
	addressProblem := s.describeWrongAddress(node, member)
	addressIsHarmful := s.describeUnusableAddress(node, member) != "" ||
		addressProblem != "" && s.isUnreachableFromLeader(member)

	switch {
	case !isAlive && addressProblem != "":
		finding := membersCheck.Fail(s, name, `%s is marked as "%s" in Consul and is listed at %s, which is %s`,
			name, formatMemberStatus(member.Status), member.Addr, addressProblem)
		finding = headline.Mark(finding, "Consul lists an unusable node IP", "Consul now lists the node's IP")
		return withMemberAddressRemedy(finding, member).
			CausedBy(unreachableNodeCauses(name)...).
			CausedBy(checks.HostsSelfRef(name))
	case !isAlive:
		return s.judgeDeadMember(name, member, witnesses).CausedBy(unreachableNodeCauses(name)...)
	case addressIsHarmful:
		finding := membersCheck.Fail(s, name, "Consul lists %s at %s, which is %s", name, member.Addr, addressProblem)
		finding = headline.Mark(finding, "Consul lists an unusable node IP", "Consul now lists the node's IP")
		return withMemberAddressRemedy(finding, member).CausedBy(checks.HostsSelfRef(name))

	case losses[member.Name] >= minFlappingFailures:
		remedy := checks.Fixf("Check whether port 8301/udp is blocked, the node is overloaded, or NAT is in use.").
			InspectOn(name, "%sE 'probe|refute'", grepRecentLogCommand)
		finding := membersCheck.Warn(s, name,
			"%s lost its connection to Consul %s in the last hour", name, checks.Amount(english.Times(losses[member.Name]))).
			Got("alive now, but marked as failed %d times", losses[member.Name]).
			Want("no failures").
			WithRemedy(remedy).
			CausedBy(checks.PingRef(name))
		return headline.Mark(finding, "Consul keeps disconnecting", "Consul stays connected again")

	case s.knowsAllServers() && member.isServer() != node.Has(platform.ComponentMesh):
		return s.judgeWrongRole(node, member)

	case s.hasUnexpectedAddress(node, member):
		finding := membersCheck.Warn(s, name, "Consul lists %s at %s, which is %s", name, member.Addr, addressProblem)
		finding = headline.Mark(finding, "Consul lists an unusable node IP", "Consul now lists the node's IP")
		return withMemberAddressRemedy(finding, member)
	}
	return membersCheck.Pass(s, name, "%s is an active member of the Consul cluster", name)
}

// judgeWrongRole returns the failure for a node that runs as a server but should be a client agent, or the reverse.
func (s meshState) judgeWrongRole(node platform.Node, member gossipMember) checks.Finding {
	wantRole := formatServerOrAgent(node.Has(platform.ComponentMesh))
	finding := membersCheck.Fail(s, node.Name,
		"%s is running as %s but is listed as %s in %s",
		node.Name, formatServerOrAgent(member.isServer()), wantRole, s.topologySource()).
		Got("%s", member.Name).
		Want("%s", wantRole)
	finding = headline.Mark(finding, "Consul mixes up server and client", "Consul now runs in its listed role")

	if !s.hasInventory() {
		return finding.WithRemedy(checkLDAPEntryRemedy(node.Name)).CausedBy(ldapServerEntryCheck.Ref(node.Name))
	}
	return finding.WithRemedy(checks.Fixf(
		"Correct [serviceDiscoverServers] in the inventory, or reinstall service-discover on %s as %s.", node.Name, wantRole).
		Then(backUpBeforeSetupAdvice))
}

// judgeAbsentNode returns the finding for a node that is missing from Consul's member list.
func (s meshState) judgeAbsentNode(node string) checks.Finding {
	// Every server in LDAP has a mesh agent. A node that only Kafka or HAProxy names may have none.
	isInLDAP := slices.Contains(s.scope.Node(node).ListedIn, platform.DiscoveredInLDAP)
	if !s.hasInventory() && !isInLDAP {
		return membersCheck.Skip(s, node,
			"the node is not a Consul member, and an inventory is needed to determine whether it should be one")
	}
	if s.scope.IsJoining(node) {
		return membersCheck.Skip(s, node, "%s is being added to the platform, and Carbonio is not installed there yet", node)
	}

	remedy := checks.Fixf("Check whether the Consul agent is set up and running.").
		InspectOn(node, "%s\nls "+pendingSetupsDir, inspectAgentCommand)

	// A server in LDAP whose name does not even resolve may be retired, which the check hosts.nodes reports.
	causes := append(unreachableNodeCauses(node), checks.ServerNameRef(node))
	if isInLDAP && !s.scope.Node(node).Address.IsValid() {
		causes = append(causes, checks.HostsEntryRef(node))
	}
	return markAgentStopped(membersCheck.Fail(s, node, "%s is not in the Consul cluster", node), node).
		Got("not listed").
		Want("alive").
		CausedBy(causes...).
		WithRemedy(remedy)
}

// judgeDeadMember returns the failure for a node whose Consul member is not alive.
func (s meshState) judgeDeadMember(node string, member gossipMember, witnesses []meshState) checks.Finding {
	status := formatMemberStatus(member.Status)
	finding := membersCheck.Fail(s, node, `%s is marked as "%s" in Consul`, node, status).Got("%s", status).Want("alive")
	finding = headline.Mark(finding, "the node has dropped out of Consul", "the node is back in Consul")

	dissenters := xslices.Filter(witnesses, func(other meshState) bool {
		return other.Vantage != node && other.preferredMemberOfNode(node).Status == memberStatusAlive
	})
	if len(dissenters) > 0 {
		return finding.
			WithEvidence("alive for", "%s", strings.Join(cluster.NodeNames(dissenters), ", ")).
			WithRemedy(disputedMemberRemedy(node, member)).
			Between(node, s.Vantage)
	}

	finding = markAgentStopped(finding, node)

	// If the probing node sees no quorum, it may itself be cut off from a working mesh. Restarting a server that only
	// seems dead could then break the quorum, so the remedy uses "start" instead of "restart".
	lacksQuorum := s.isLeaderless() || s.isLeaderUnresponsive() || len(s.classifyVotersByHealth().Yes) < s.quorum()
	if member.isServer() && lacksQuorum && s.localServers[node].Runs() {
		return finding.WithRemedy(checks.Fixf("Find out why the Consul server has not joined, although it is running. "+gossipPortsHint).
			InspectOn(node, "%s", agentLogCommand))
	}
	if member.isServer() && lacksQuorum {
		return finding.WithRemedy(checks.Fixf("Start the Consul server. "+gossipPortsHint).RunOn(node, "%s", startAgentCommand))
	}

	restart := checks.Fixf("Restart the Consul agent. "+gossipPortsHint).RunOn(node, "%s", restartAgentCommand)
	checkAddress := checks.Fixf("If the agent does not rejoin the cluster, check that it advertises its own address.").
		InspectOn(node, showAdvertisedAddressCommand)
	return finding.WithRemedy(restart.Then(checkAddress))
}

// disputedMemberRemedy returns the remedy for a member that is alive for some nodes but not for others.
//
// The status "leaving" comes from the member's own announcement, and says nothing about the network. It can outlast a
// restart of the member, until the member joins once more. A server gets no command, because its restart may cost the
// quorum.
func disputedMemberRemedy(node string, member gossipMember) checks.Remedy {
	switch {
	case member.Status != memberStatusLeaving:
		return checks.Fixf("Find out why only some members can reach %s. "+gossipPortsHint, node).
			InspectOn(node, "%s probe", grepRecentLogCommand)
	case member.isServer():
		return checks.Fixf("While all other Consul servers are healthy, restart the Consul server on %s, so that it announces "+
			"its return to all members.", node)
	}
	return checks.Fixf("Restart the Consul agent, so that it announces its return to all members.").
		RunOn(node, "%s", restartAgentCommand)
}

// markAgentStopped returns the failure as the cause of the closed ports of the node's Consul agent.
func markAgentStopped(failure checks.Finding, node string) checks.Finding {
	const wanGossipPort = 8302
	return fault.MarkStopped(failure, node, serverRPCPort, gossipPort, wanGossipPort)
}

// unreachableNodeCauses returns the findings that would explain why a node is not alive in the mesh.
func unreachableNodeCauses(node string) []checks.FindingRef {
	return []checks.FindingRef{
		checks.PingRef(node),
		fault.Blocked.OnPort(node, gossipPort).Ref(),
		agentCheck.Ref(node),
		checks.DataDiskRef(checks.ConsulData, node),
	}
}

// withMemberAddressRemedy adds to the finding the member's address, and commands that show where that address is
// configured.
func withMemberAddressRemedy(finding checks.Finding, member gossipMember) checks.Finding {
	remedy := checks.Fixf("Make sure that the hostname and the agent's configuration both use the node's real "+
		"address, and then restart service-discover.").
		InspectOn(finding.Target, "getent ahosts $(hostname -f)\n"+showAdvertisedAddressCommand)
	return finding.
		Got("%s at %s", member.Name, member.Addr).
		Want("the node's address").
		WithRemedy(remedy)
}

// isUnreachableFromLeader reports whether the leader has marked the member's serfHealth check as failing.
// The member list is not enough, because an agent always lists itself as alive.
func (s meshState) isUnreachableFromLeader(member gossipMember) bool {
	return slices.ContainsFunc(s.Services.Value.Failing, func(check healthCheck) bool {
		return check.Node == member.Name && check.CheckID == "serfHealth"
	})
}

// describeWrongAddress returns why the member's address is wrong, or "" if it is right.
func (s meshState) describeWrongAddress(node platform.Node, member gossipMember) string {
	if problem := s.describeUnusableAddress(node, member); problem != "" {
		return problem
	}
	if s.hasUnexpectedAddress(node, member) {
		return "not the node's address (" + node.Address.String() + ")"
	}
	return ""
}

// hasUnexpectedAddress reports whether a Consul member's address differs from the node's address in the inventory. A
// difference counts only if most members do use their inventory address. Otherwise the whole mesh may simply run on
// another network, and the result is false.
func (s meshState) hasUnexpectedAddress(node platform.Node, member gossipMember) bool {
	isComparable := member.Name != "" && node.Address.IsValid() && !node.Address.IsLoopback()
	mostMatch := 2*s.matchingAddressCount > len(s.membersByNode)
	return isComparable && mostMatch && member.Addr != node.Address.String()
}

// describeUnusableAddress returns why other nodes cannot reach the member at its address, or "" if they can.
// A typical case is 127.0.1.1, which /etc/hosts may assign to the node's own name.
func (s meshState) describeUnusableAddress(node platform.Node, member gossipMember) string {
	address, err := netip.ParseAddr(member.Addr)
	if err != nil || address == node.Address {
		return ""
	}
	if address.IsLoopback() || address.IsUnspecified() || address.IsLinkLocalUnicast() {
		return "not reachable from other nodes"
	}

	for _, other := range s.Members.Value {
		if other.Addr == member.Addr && other.Status == memberStatusAlive && s.nodeOfMember(other.Name) != node.Name {
			return "also the address of " + s.nodeOfMember(other.Name)
		}
	}
	return ""
}

// judgeFlapping returns a pass if no member is flapping, or unknown if the journal could not be read.
// It returns nothing if a member is flapping, because judgeNodeMembership reports that for the member's node.
func (s meshState) judgeFlapping(losses map[string]int) []checks.Finding {
	if s.journal.Vantage == "" {
		return nil // The journal probe was not run.
	}

	if _, ok := s.journal.Data(); !ok {
		return []checks.Finding{membersCheck.Unknown(s, wholeMeshTargetName,
			"could not check whether nodes keep losing their connection to Consul because %s", s.journal.ProbeError())}
	}

	for _, count := range losses {
		if count >= minFlappingFailures {
			return nil
		}
	}

	if journalErr := s.journal.ProbeError(); journalErr.Code == codeJournalCut {
		// A talkative agent is no fault, so the pass claims the part that was read.
		return []checks.Finding{membersCheck.Pass(s.journal.Proof().AcceptPartial(), wholeMeshTargetName,
			"no node repeatedly lost its connection to Consul, but %s", checks.Amount(journalErr.Words))}
	}
	return []checks.Finding{membersCheck.Pass(s.journal, wholeMeshTargetName,
		"no node repeatedly lost its connection to Consul in the last hour")}
}

// removeStaleMemberRemedy returns the command that makes the mesh forget a node's former name. A server gets only advice,
// because Consul also removes its Raft peer, whose ID or address the renamed server may still have.
func (s meshState) removeStaleMemberRemedy(member gossipMember) checks.Remedy {
	if member.isServer() {
		return checks.Fixf("Save Consul's data with consul snapshot save. Then, while all servers are healthy, remove the " +
			"failed member with consul force-leave. Consul also forgets the member by itself after three days.")
	}

	advice := checks.Fixf("Remove the failed member from Consul.")
	fallback := checks.Fixf("Find the failed member in the list, and remove it with Consul's force-leave command.")

	return s.runWithAdminToken(advice, "consul force-leave %s", member.Name).
		Or(s.runWithAdminToken(fallback, "consul members").AsReadOnly())
}

func formatMemberStatus(status int) string {
	switch status {
	case memberStatusAlive:
		return "alive"
	case memberStatusLeaving:
		return "leaving"
	case memberStatusLeft:
		return "left"
	case memberStatusFailed:
		return "failed"
	}
	return fmt.Sprintf("in state %d", status)
}

func formatServerOrAgent(isServer bool) string {
	if isServer {
		return "a Consul server"
	}
	return "a client agent"
}
