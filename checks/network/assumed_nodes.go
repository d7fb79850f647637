package network

// Before the installation and without an inventory, the hosts of the node's domain in /etc/hosts are taken for nodes.
// Such a host may as well be the old mail server or a domain controller, which need not respond.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// checksBetweenNodes are the checks that judge the traffic from one node to another.
var checksBetweenNodes = []*checks.Check{pingCheck, tracePathCheck, mtuCheck, portCheck}

// areOtherNodesAssumed reports whether only this node ran probes, and all others come from its /etc/hosts.
func areOtherNodesAssumed(scope checks.Scope, node string) bool {
	return soleserver.HasGuessedPeers(scope, node) && len(scope.Vantages) == 1
}

// explainAssumedNodes modifies the findings in place. A problem with the traffic to an assumed node then says that the
// node is only assumed. Without a flag that states other nodes, it is marked as a guess.
func explainAssumedNodes(scope checks.Scope, findings []checks.Finding) {
	assumed := xslices.Filter(platform.NodeNames(scope.Topology.Nodes), func(name string) bool { return soleserver.IsGuessedNode(scope, name) })
	if len(assumed) == 0 {
		return
	}

	for finding := range xslices.Pointers(findings) {
		isProblem := finding.Status == checks.Fail || finding.Status == checks.Warn
		if !isProblem || !slices.Contains(checksBetweenNodes, finding.Check) || finding.Marks.Guess() != nil {
			continue
		}

		var guess mark.Guess
		switch named := slices.IndexFunc(assumed, finding.Check.Ref(finding.Target).IsAboutNode); {
		case named >= 0:
			host := assumed[named]
			finding.Message = checks.Textf("%s; %s was found in /etc/hosts and may not be a Carbonio node",
				finding.Message, referToNode(scope, finding.Message.String(), host))

			if finding.Check == pingCheck && finding.Status == checks.Fail {
				guess.SilentHosts = []string{host}
			}
		case len(scope.Vantages) == 1:
			finding.Message = checks.Textf(
				"%s; those machines were found in /etc/hosts and may not be Carbonio nodes", finding.Message)
		default:
			continue // The problem may be between two nodes that both ran the checks.
		}

		if soleserver.AreOtherNodesStated(scope) {
			finding.Remedy = finding.Remedy.Or(finding.Check.Remedy).Then(soleserver.HowToNameNodes)
		} else {
			*finding = soleserver.AsGuess(*finding, guess, soleserver.HowToNameNodes)
		}
	}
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
