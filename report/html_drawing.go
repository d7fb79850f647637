package report

// This file arranges the nodes as boxes in tiers, for the drawing of the platform at the top of the HTML page.

import (
	"cmp"
	"slices"

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// platformTiers are the rows of the drawing, starting with the one closest to the users.
var platformTiers = []struct {
	title      string
	components []platform.Component
}{
	{"Access", []platform.Component{platform.ComponentProxy, platform.ComponentMTA, platform.ComponentVideo}},
	{"Applications", []platform.Component{
		platform.ComponentFiles, platform.ComponentDocs, platform.ComponentTasks, platform.ComponentPreview,
		platform.ComponentChats,
	}},
	{"Mailstores", []platform.Component{platform.ComponentMailstore}},
	{"Data", []platform.Component{
		platform.ComponentDatabase, platform.ComponentDirectory, platform.ComponentDirectoryReplica,
		platform.ComponentMesh, platform.ComponentKafka, platform.ComponentZooKeeper,
	}},
	{"Other nodes", nil},
}

// tierIndexOf returns the node's row in the platform drawing: the first tier that has one of the node's components, or
// else the last tier.
func tierIndexOf(node Node) int {
	isOnNode := func(component platform.Component) bool { return slices.Contains(node.Components, component.Title()) }
	for i, tier := range platformTiers {
		if slices.ContainsFunc(tier.components, isOnNode) {
			return i
		}
	}
	return len(platformTiers) - 1
}

// These limits keep the platform drawing small enough to see without scrolling.
const (
	maxNodesDrawnSeparately = 20 // on a platform with more nodes, similar nodes share a box
	maxBoxesPerTier         = 8  // the limit for one row of the drawing, if the platform is large
)

// HasDrawing reports whether the page draws the platform and its clusters. For one server, they would add nothing.
func (p *htmlPage) HasDrawing() bool { return len(p.Platform.Nodes) > 1 }

// IsLargePlatform reports whether the platform has too many nodes to show each one separately.
func (p *htmlPage) IsLargePlatform() bool { return len(p.Platform.Nodes) > maxNodesDrawnSeparately }

// A drawnTier is one row of the drawing.
type drawnTier struct {
	Title string
	Boxes []*nodeBox
	// OmittedNodes counts the nodes that are left out of the drawing. The nodes in the worst state are drawn first.
	OmittedNodes int
}

// A nodeBox shows one node. On a large platform it shows all nodes of a tier with the same components and problems.
type nodeBox struct {
	*nodeHealth
	Nodes            []string
	Components       []string
	UnreachablePeers []string // the nodes that this box's node cannot connect to
}

// DrawnTiers returns the tiers that have nodes.
func (p *htmlPage) DrawnTiers() []drawnTier {
	unreachablePeers := map[string][]string{}
	for _, pair := range p.brokenPaths() {
		unreachablePeers[pair.from] = append(unreachablePeers[pair.from], p.ShortName(pair.to))
	}

	tiers := make([]drawnTier, len(platformTiers))
	for _, node := range p.Platform.Nodes {
		box := &nodeBox{
			nodeHealth:       p.HealthOf(node.Name),
			Nodes:            []string{p.ShortName(node.Name)},
			Components:       node.Components,
			UnreachablePeers: unreachablePeers[node.Name],
		}

		tier := &tiers[tierIndexOf(node)]
		if i := slices.IndexFunc(tier.Boxes, box.looksTheSameAs); p.IsLargePlatform() && i >= 0 {
			tier.Boxes[i].Nodes = append(tier.Boxes[i].Nodes, box.Nodes...)
		} else {
			tier.Boxes = append(tier.Boxes, box)
		}
	}

	for i := range tiers {
		tiers[i].Title = platformTiers[i].title
		if p.IsLargePlatform() {
			tiers[i].keepWorstBoxes()
		}
	}

	tiers = slices.DeleteFunc(tiers, func(tier drawnTier) bool { return tier.Boxes == nil })
	// A drawing with only one row gets no tier title, because its nodes may have the components of all tiers.
	if len(tiers) == 1 {
		tiers[0].Title = english.Count(len(p.Platform.Nodes), "node")
	}
	return tiers
}

// looksTheSameAs reports whether two boxes differ in nothing but the names of their nodes.
func (b *nodeBox) looksTheSameAs(other *nodeBox) bool {
	return slices.Equal(b.OwnProblems, other.OwnProblems) &&
		slices.Equal(b.AffectedBy, other.AffectedBy) &&
		b.IsUnobserved == other.IsUnobserved &&
		b.hasWaivedProblem == other.hasWaivedProblem &&
		slices.Equal(b.Components, other.Components) &&
		slices.Equal(b.UnreachablePeers, other.UnreachablePeers)
}

// keepWorstBoxes keeps the maxBoxesPerTier boxes whose nodes are in the worst state, and counts the rest as omitted.
func (t *drawnTier) keepWorstBoxes() {
	stateRank := func(box *nodeBox) int { return slices.Index(nodeStatesWorstFirst, box.State()) }
	slices.SortStableFunc(t.Boxes, func(a, b *nodeBox) int {
		return cmp.Or(stateRank(a)-stateRank(b), a.firstProblemNumber()-b.firstProblemNumber())
	})

	kept := min(len(t.Boxes), maxBoxesPerTier)
	for _, box := range t.Boxes[kept:] {
		t.OmittedNodes += len(box.Nodes)
	}
	t.Boxes = t.Boxes[:kept]
}

// LegendStates returns the node states to explain in the drawing's legend: those that at least one node is in.
func (p *htmlPage) LegendStates() []nodeState {
	return xslices.Filter(nodeStatesWorstFirst, func(state nodeState) bool {
		return slices.ContainsFunc(p.Platform.Nodes, func(node Node) bool {
			return p.HealthOf(node.Name).State() == state
		})
	})
}
