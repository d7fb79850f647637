package connection

// Suppose that svc1 has lost its network. Its broker reaches no controller, so the Kafka module finds the quorum lost
// and two brokers down. Meanwhile svc2 and svc3 take all writes, and a fix for them can only do harm. From svc1 alone,
// nobody can tell that from a platform on which svc1 is the last running node.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// minSilentNodes is the number of silent nodes from which the probing node is the likelier fault. With one silent node,
// as on a platform of two, either end is as likely.
const minSilentNodes = 2

// silentNodes returns the nodes that a probing node tried in vain, sorted.
func (e runEvidence) silentNodes(vantage string) []string {
	return xslices.SortedUnique(xslices.Map(e.silencesByVantage[vantage], func(f *checks.Finding) string { return f.Node }))
}

// isIsolated reports whether the probing node reaches no other node, and nothing shows that the others are down.
func (e runEvidence) isIsolated(vantage string, underMaintenance []string) bool {
	silent := e.silentNodes(vantage)
	isConfirmedDown := func(node string) bool { return e.witnessByNode[node] == "" && !e.isRunning[node] }

	switch {
	case e.isolationByVantage[vantage] != nil:
		return true
	case e.reachesSomeNode[vantage], xslices.All(silent, isConfirmedDown):
		return false
	}
	return len(cluster.Difference(silent, underMaintenance)) >= minSilentNodes
}

// explainIsolation attributes to an isolated node's own fault what that node has found about the others. If the network
// module does not report the isolation, it returns a group that does.
func (r Run) explainIsolation(vantage string, evidence runEvidence) []checks.Finding {
	cause := checks.PingRef(vantage)
	reason := checks.Textf("%s reaches no other node", vantage)
	for _, output := range r.Outputs {
		if reportsClusters(output) {
			withdrawClusterVerdicts(output, vantage, reason, cause)
		}
	}
	r.attributeToIsolation(vantage, reason, cause)

	silences := xslices.Filter(evidence.silencesByVantage[vantage], func(f *checks.Finding) bool { return r.IsSelected(f.Check.ID) })
	if len(silences) == 0 || evidence.isolationByVantage[vantage] != nil && r.IsSelected(checks.NetworkPingID) {
		return nil
	}

	group := describeIsolation(silences[0].Check, vantage, evidence.silentNodes(vantage))
	addToGroup(group, silences)
	return []checks.Finding{group}
}

// attributeToIsolation adds the cause to the isolated node's problems with other nodes and with whole clusters, and to
// the problems that depend on those. A fault of the node itself stays a problem of its own.
func (r Run) attributeToIsolation(vantage string, reason checks.Text, cause checks.FindingRef) {
	isProblem := func(finding *checks.Finding) bool {
		return finding.Vantage == vantage && (finding.Status == checks.Fail || finding.Status == checks.Unknown)
	}
	otherNodes := cluster.Difference(platform.NodeNames(r.Scope.Topology.Nodes), []string{vantage})

	isAttributed := map[checks.FindingRef]bool{}
	for output, finding := range r.findings() {
		if !isProblem(finding) {
			continue
		}

		ref := fault.RefOf(finding)
		switch {
		case finding.Stopped && slices.ContainsFunc(otherNodes, ref.IsAboutNode):
			withdraw(finding, reason, cause)
			isAttributed[ref] = true
		case reportsClusters(output) && (finding.Peer != "" || finding.Status == checks.Unknown && !ref.IsAboutNode(vantage)):
			isAttributed[ref] = true
		}
	}

	for _, finding := range r.findings() {
		dependsOnOthers := slices.ContainsFunc(causes.NamedBy(finding), func(ref checks.FindingRef) bool { return isAttributed[ref] })
		if isProblem(finding) && (isAttributed[fault.RefOf(finding)] || dependsOnOthers) {
			*finding = finding.CausedBy(cause)
		}
	}
}

// describeIsolation returns the group that reports an isolated node under the given check. Its aliases are the findings
// that the check network.ping would have made.
func describeIsolation(check *checks.Check, vantage string, silent []string) checks.Finding {
	remedy := checks.Fixf("Check the addresses, routes and firewall rules of this node.").
		InspectHere("ip -br addr\nip route\nnft list ruleset").
		Then(checks.Fixf("Find out whether this node reaches any other node.").InspectHere("carbonio-check network"))

	group := check.Fail(checks.Inferred(vantage), checks.ServiceTarget("connections", vantage),
		"%s cannot reach the %d other nodes that it tried, so either it is cut off or they are all down",
		vantage, len(silent)).
		Got("no response from %s", strings.Join(silent, ", ")).
		Want("a response from at least one node").
		WithRemedy(remedy).
		WithAliases(checks.PingRef(vantage)).
		WithAliases(xslices.Map(silent, checks.PingRef)...).
		CausedBy(checks.DefaultRouteRef(vantage)).
		AsGroup()
	return headline.MarkIsolatedNode(group)
}
