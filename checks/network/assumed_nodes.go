package network

// Before the installation and without an inventory, the hosts of the node's domain in /etc/hosts are taken for nodes.
// Such a host may as well be the old mail server or a domain controller, which need not respond.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/hostlist"
	"carbonio-check/platform"
)

// checksBetweenNodes are the checks that judge the traffic from one node to another.
var checksBetweenNodes = []*checks.Check{pingCheck, tracePathCheck, mtuCheck, portCheck}

// assumedNodes returns the nodes of which nothing is known but their line in /etc/hosts.
func assumedNodes(scope checks.Scope) []string {
	var names []string
	for _, node := range scope.Topology.Nodes {
		ranProbes := slices.ContainsFunc(scope.Vantages, func(vantage checks.Vantage) bool {
			return strings.EqualFold(vantage.Node, node.Name)
		})
		if !ranProbes && (soleserver.HasGuessedPeers(scope, node.Name) || soleserver.IsListFromHostsFile(scope)) {
			names = append(names, node.Name)
		}
	}
	return names
}

// areOtherNodesAssumed reports whether only this node ran probes, and all others come from its /etc/hosts.
func areOtherNodesAssumed(scope checks.Scope, node string) bool {
	return soleserver.HasGuessedPeers(scope, node) && len(scope.Vantages) == 1
}

// explainAssumedNodes modifies the findings in place. A problem with the traffic to an assumed node then says that the
// node is only assumed, and its remedy ends with how to correct that.
func explainAssumedNodes(scope checks.Scope, findings []checks.Finding) {
	assumed := assumedNodes(scope)
	if len(assumed) == 0 {
		return
	}

	for i := range findings {
		finding := &findings[i]
		if finding.Status != checks.Fail && finding.Status != checks.Warn || !slices.Contains(checksBetweenNodes, finding.Check) {
			continue
		}

		isAbout := finding.Check.Ref(finding.Target).IsAboutNode
		silent := assumed
		switch named := slices.IndexFunc(assumed, isAbout); {
		case named >= 0:
			silent = assumed[named : named+1]
			finding.Message = checks.Textf("%s; %s was found in /etc/hosts and may not be a Carbonio node",
				finding.Message, referToNode(scope, finding.Message.String(), assumed[named]))
		case len(scope.Vantages) == 1:
			finding.Message = checks.Textf(
				"%s; those machines were found in /etc/hosts and may not be Carbonio nodes", finding.Message)
		default:
			continue // The problem may be between two nodes that both ran the checks.
		}

		finding.Remedy = finding.Remedy.Or(finding.Check.Remedy).Then(howToLeaveOut(scope, silent))
		if finding.Status == checks.Fail && areOtherNodesAssumed(scope, scope.Self().Node) {
			finding.Marks.SetGuess(mark.Guess{Hosts: silent})
		}
	}
}

// howToLeaveOut returns the advice for a run without the hosts.
func howToLeaveOut(scope checks.Scope, hosts []string) checks.Remedy {
	others := slices.DeleteFunc(platform.NodeNames(scope.Topology.Nodes), func(name string) bool { return slices.Contains(hosts, name) })
	switch {
	case len(others) > 1:
		return checks.Fixf(`If Carbonio will not run on %s, list only its nodes, as in "-i %s".`, hosts[0], hostlist.Join(others))
	case soleserver.IsListFromHostsFile(scope):
		return checks.Fixf("If Carbonio will run on other hosts than those in /etc/hosts, list its nodes with -i NAME,NAME.")
	}
	return checks.Fixf(`If Carbonio will run on other hosts than those in /etc/hosts, list its nodes with -i NAME,NAME. ` +
		`If this is the only server, add "--scenario single-server".`)
}

// referToNode returns the words for a node that the message has named. They repeat its name only if the message also
// names another node.
func referToNode(scope checks.Scope, message, node string) string {
	for _, other := range scope.Topology.Nodes {
		if other.Name != node && strings.Contains(message, other.Name) {
			return node
		}
	}
	return "that machine"
}
