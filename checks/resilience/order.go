package resilience

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judgeRestartOrder returns a finding that lists groups of nodes to restart one group after another, and the services
// that stop while each group is down. It skips the check unless every cluster is known to be healthy. An MTA, a proxy or
// a mailstore that is down leaves an order, whose steps then say what stops.
func (p platformState) judgeRestartOrder() checks.Finding {
	topology := p.scope.Topology
	if !topology.IsMembershipKnown() {
		return pernode.NotApplicable(restartOrderCheck.Skip(p.provenance, platformTarget,
			"an inventory (-i) is needed to determine which nodes share a component"))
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
		rounds = p.planRestartRounds(nodes)
	}

	var lines []string
	for i, round := range p.withRepairsFirst(rounds) {
		lines = append(lines, fmt.Sprintf("%d. %s: %s", i+1, strings.Join(platform.NodeNames(round), ", "), p.model.DescribeRestart(nodes, round)))
	}

	finding := restartOrderCheck.Pass(p.provenance, platformTarget,
		"the nodes can be restarted in %s; check that the platform is healthy before each round",
		checks.CountOf(len(rounds), "round")).
		Got("%s", multiline.Join(lines))
	if failed := p.describeFailedNodes(); len(failed) > 0 {
		finding.Message = checks.Textf("%s; the steps assume no repair of %s", finding.Message, strings.Join(failed, ", "))
	}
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

// withRepairsFirst returns the rounds, starting with those that have a member that is down. If the restart repairs that
// member, the later rounds have their spare again.
func (p platformState) withRepairsFirst(rounds [][]platform.Node) [][]platform.Node {
	var first, later [][]platform.Node
	for _, round := range rounds {
		if slices.ContainsFunc(round, func(node platform.Node) bool { return p.isDown(node.Name) }) {
			first = append(first, round)
		} else {
			later = append(later, round)
		}
	}
	return append(first, later...)
}

// maxRoundSize limits the nodes that restart together, because each candidate is simulated with all the others.
const maxRoundSize = 25

// A restartRound is a group of nodes, with what stops if each of them restarts alone.
type restartRound struct {
	nodes      []platform.Node
	separately impact.Stops
}

// planRestartRounds returns groups of nodes that can be down together. Each node joins the first group that it fits.
func (p platformState) planRestartRounds(nodes []platform.Node) [][]platform.Node {
	var rounds []restartRound
	for _, node := range nodes {
		alone := p.model.Without(node.Name).Stops()
		joined := func(round restartRound) restartRound {
			return restartRound{append(slices.Clip(round.nodes), node), round.separately.With(alone)}
		}
		fits := func(round restartRound) bool {
			return len(round.nodes) < maxRoundSize && p.canRestartTogether(nodes, joined(round))
		}

		if i := slices.IndexFunc(rounds, fits); i >= 0 {
			rounds[i] = joined(rounds[i])
		} else {
			rounds = append(rounds, joined(restartRound{}))
		}
	}
	return xslices.Map(rounds, func(round restartRound) []platform.Node { return round.nodes })
}

// canRestartTogether reports whether the last node of the round can be down with the others. Losing them together must
// not stop more than losing each of them separately. Every component that runs on several nodes must keep at least one,
// and no mailstore restarts with one that may hold its replicas.
func (p platformState) canRestartTogether(allNodes []platform.Node, round restartRound) bool {
	others, node := round.nodes[:len(round.nodes)-1], round.nodes[len(round.nodes)-1]
	if slices.ContainsFunc(others, func(other platform.Node) bool { return p.model.MustRestartApart(node, other) }) {
		return false
	}

	for _, component := range node.Components {
		isShared := slices.ContainsFunc(others, func(other platform.Node) bool { return other.Has(component) })
		if isShared && cluster.LeavesNoNodeWith(allNodes, round.nodes, component) {
			return false
		}
	}

	extra := p.model.Without(platform.NodeNames(round.nodes)...).Stops().Excluding(round.separately)
	return extra.IsEmpty() && len(extra.Possibly)+len(extra.WithUnseenSpare) == 0
}
