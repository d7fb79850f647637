package mesh

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// judge returns the findings of all mesh checks, and the state of the Consul server cluster as each probing node sees
// it.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding
	var clusters []checks.Cluster

	states := buildMeshStates(scope, observations)
	witnesses := xslices.Filter(states, func(state meshState) bool { return !state.isCutOff() })
	for _, state := range states {
		servers := state.serverCluster()
		if len(servers.Members) > 0 && (state.knowsAllServers() || len(state.Members.Value) > 0) {
			clusters = append(clusters, servers)
		}

		meshWorks := func(*checks.Check) bool { return state.summary.someNodeSeesLeader && !state.cannotCommit() }
		findings = append(findings, cluster.ClearRefutedOutages(state.judgeMesh(witnesses, servers), meshWorks)...)
	}

	standbyPort.Verify(observations, findings, clusters)

	for result := range certificateProbe.Results(observations) {
		findings = append(findings, judgeCertificate(scope, result))
	}
	for result := range ldapProbe.Results(observations) {
		finding := judgeLDAPServerEntry(result)

		// An agent that runs reads its LDAP entry only at its next start.
		isStopped := func(s meshState) bool { return s.Vantage == result.Vantage && s.Contact.State == peer.Refused }
		if finding.Status == checks.Fail && slices.ContainsFunc(states, isStopped) {
			finding.Units = []string{programs.Consul.Unit}
			finding.ExplainsUnits = true
		}
		findings = append(findings, finding)
	}
	for result := range pendingSetupsProbe.Results(observations) {
		findings = append(findings, judgePendingSetups(result))
	}
	return findings, clusters
}

// judgeMesh returns the findings of every check that relies on this node's agent. The argument witnesses holds one view
// of the mesh from each node whose agent is still connected to the mesh.
func (s meshState) judgeMesh(witnesses []meshState, servers checks.Cluster) []checks.Finding {
	agentFinding, unusableReason := s.judgeAgent(witnesses)
	if agentFinding.Status == checks.Fail {
		agentFinding.ErrorLines = s.localServers[s.Vantage].LinesToQuote()
	}
	if unusableReason != "" {
		return append([]checks.Finding{agentFinding}, s.findingsWithoutAgent(unusableReason)...)
	}

	findings := []checks.Finding{
		agentFinding,
		s.judgeLeader(witnesses),
		s.judgePeers(witnesses),
		s.judgeAutopilot(),
		s.judgeAdminToken(),
		s.judgeFailureTolerance(servers),
	}
	return slices.Concat(findings, s.judgeMembers(witnesses), s.judgeReplication(), s.markHealthyInstances(s.judgeServices()))
}

// unknownForFailedRequest returns the unknown finding for a check whose request failed, usually because the agent could
// not forward it to the leader. A zero requestErr means that the request was skipped because there is no leader.
func (s meshState) unknownForFailedRequest(check *checks.Check, requestErr checks.ProbeError) checks.Finding {
	if requestErr == (checks.ProbeError{}) {
		return check.Unknown(s, wholeMeshTargetName,
			"the Consul cluster could not be queried because it has no leader").CausedBy(leaderCheck.Ref(wholeMeshTargetName))
	}

	cause := leaderCheck.Ref(wholeMeshTargetName)
	if s.AgentTokenUnknown {
		cause = agentCheck.Ref(s.Vantage)
	}
	return check.CouldNotCheck(s, wholeMeshTargetName, "%s", requestErr).CausedBy(cause).CausedBy(s.causesOfTimeout(requestErr)...)
}

// causesOfTimeout returns the loss of each server if a request has timed out.
func (s meshState) causesOfTimeout(requestErr checks.ProbeError) []checks.FindingRef {
	if requestErr.Code != checks.CodeTimeout {
		return nil
	}
	return s.serverPingRefs()
}

// serverPingRefs names the loss of each server. An agent sends its requests to any of them, which passes them on to the leader.
func (s meshState) serverPingRefs() []checks.FindingRef {
	return xslices.Map(cluster.NodeNames(s.servers), checks.PingRef)
}

// judgePendingSetups returns a warning if any setup script is waiting to be run.
func judgePendingSetups(result checks.LocalResult[[]string]) checks.Finding {
	node := result.Vantage
	scripts, ok := result.Data()
	if !ok {
		return pendingSetupsCheck.UnknownFromProbe(result, node)
	}

	if len(scripts) > 0 {
		warning := pendingSetupsCheck.Warn(result, node, "%s %s pending",
			checks.CountOf(len(scripts), "setup script"), checks.Amount(english.ByCount(len(scripts), "is", "are"))).
			Got("%s", strings.Join(scripts, ", ")).
			Want("none")
		warning.Marks.Add(mark.HeadsItsEffects)
		for _, script := range scripts {
			warning = fault.PendingSetups.Of(strings.TrimSuffix(script, ".sh"), node).Mark(warning)
		}
		return fault.PendingSetups.On(node).Mark(warning)
	}
	return pendingSetupsCheck.Pass(result, node, "no setup script is pending")
}
