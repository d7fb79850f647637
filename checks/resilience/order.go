package resilience

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judgeRestartOrder returns a finding that lists groups of nodes to restart one group after another, and the services
// that stop while each group is down. It skips the check unless every cluster is known to be healthy.
func (p platformState) judgeRestartOrder() checks.Finding {
	topology := p.scope.Topology
	if !topology.IsMembershipKnown() {
		return restartOrderCheck.Skip(p.provenance, platformTarget,
			"an inventory (-i) is needed to determine which nodes share a component")
	}
	if len(p.services.describeUncheckedNodes()) > 0 {
		return restartOrderCheck.Skip(p.provenance, platformTarget, "no restart order can be determined because some clusters could not be checked")
	}
	if failed := p.services.describeFailedNodes(); len(failed) > 0 {
		return restartOrderCheck.Skip(p.provenance, platformTarget, "no restart order can be determined until these nodes are repaired: %s", strings.Join(failed, ", "))
	}

	if obstacle, ok := p.services.firstObstacle(); ok {
		return failover.Withdrawn(restartOrderCheck, p.provenance, platformTarget, obstacle)
	}

	if failure, ok := failover.FindFailedTolerance(p.moduleFindings); ok {
		return failover.Withdrawn(restartOrderCheck, p.provenance, platformTarget, failure)
	}

	// A discovery does not learn which nodes run Files, for example. Two nodes that restart together could be the only
	// ones, so each node then gets a round of its own.
	nodes, unknownComponents := keepKnownComponents(topology)
	rounds := slices.Collect(slices.Chunk(nodes, 1))
	if len(unknownComponents) == 0 {
		rounds = p.services.planRestartRounds(nodes)
	}
	describeLoss := func(node string) string {
		return failover.DescribeNodeLoss(p.services.impactOfLosing(node).String(), p.uncheckedClustersOn(node))
	}

	var lines []string
	for i, round := range rounds {
		impact := cluster.DescribeRestartImpact(nodes, round, describeLoss)
		lines = append(lines, fmt.Sprintf("%d. %s: %s", i+1, strings.Join(platform.NodeNames(round), ", "), impact))
	}

	finding := restartOrderCheck.Pass(p.provenance, platformTarget,
		"the nodes can be restarted in %s; check that the platform is healthy before each round",
		checks.CountOf(len(rounds), "round")).
		Got("%s", strings.Join(lines, "\n"))
	if len(unknownComponents) > 0 {
		return finding.WithEvidence("not considered", "%s; these may also stop, but their nodes are unknown without an inventory (-i)",
			strings.Join(unknownComponents, ", "))
	}
	return finding
}

// keepKnownComponents returns the nodes with only those components whose nodes are all known, and the names of the
// other components.
func keepKnownComponents(topology platform.Topology) (nodes []platform.Node, unknownComponents []string) {
	for _, node := range topology.Nodes {
		node.Components = xslices.Filter(node.Components, topology.KnowsAllNodesWith)
		nodes = append(nodes, node)
	}

	for _, info := range platform.Components {
		if !topology.KnowsAllNodesWith(info.Component) {
			unknownComponents = append(unknownComponents, info.Name)
		}
	}
	return nodes, unknownComponents
}

// planRestartRounds returns groups of nodes that can be down together. Each node joins the first group that it fits.
func (s serviceSet) planRestartRounds(nodes []platform.Node) [][]platform.Node {
	var rounds [][]platform.Node
	for _, node := range nodes {
		i := slices.IndexFunc(rounds, func(round []platform.Node) bool {
			return s.canRestartTogether(nodes, append(slices.Clip(round), node))
		})
		if i < 0 {
			rounds = append(rounds, []platform.Node{node})
		} else {
			rounds[i] = append(rounds[i], node)
		}
	}
	return rounds
}

// canRestartTogether reports whether the given group of nodes (the argument round) can be down at the same time. Losing
// them together must not stop more services than losing each of them separately. Every component that runs on several
// nodes must also keep at least one node.
func (s serviceSet) canRestartTogether(allNodes, round []platform.Node) bool {
	for _, info := range platform.Components {
		holders := xslices.Filter(round, func(node platform.Node) bool { return node.Has(info.Component) })
		if len(holders) > 1 && cluster.LeavesNoNodeWith(allNodes, round, info.Component) {
			return false
		}
	}

	extraImpact := s.impactOfLosing(platform.NodeNames(round)...)
	for _, node := range round {
		extraImpact = extraImpact.excluding(s.impactOfLosing(node.Name))
	}
	return extraImpact.isEmpty()
}
