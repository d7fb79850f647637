package report

import (
	"cmp"
	"slices"

	"carbonio-check/platform"
)

// tiers are the rows of the drawing, from the users down. A node stands in the first one
// that has a component of it.
var tiers = []struct {
	title      string
	components []platform.Component
}{
	{"Access", []platform.Component{platform.Proxy, platform.MTA, platform.Video}},
	{"Applications", []platform.Component{platform.Files, platform.Docs, platform.Tasks, platform.Preview, platform.Chats}},
	{"Mailstores", []platform.Component{platform.Mailstore}},
	{"Data", []platform.Component{platform.Database, platform.Directory, platform.Replica, platform.Mesh, platform.Kafka, platform.ZooKeeper}},
	{"Other nodes", nil},
}

// tier is the index of the one that a node stands in.
func tier(n Node) int {
	for i, t := range tiers {
		if slices.ContainsFunc(t.components, func(c platform.Component) bool { return slices.Contains(n.Components, c.Title()) }) {
			return i
		}
	}
	return len(tiers) - 1
}

// What fits on the first screen.
const (
	mostSingly = 20 // nodes of a platform, for each to have a box of its own
	mostBoxes  = 8  // in a tier of a larger one
)

// Large says whether the platform has too many nodes to show each.
func (v *view) Large() bool { return len(v.Platform.Nodes) > mostSingly }

// A layer is a tier with its nodes.
type layer struct {
	Title string
	Boxes []*box
	More  int // nodes without a box, of which none is worse than those with one
}

// A box is a node or, on a large platform, all of a tier that have the same problems.
type box struct {
	*standing
	Nodes      []string
	Components []string
	Cut        []string // the nodes to which a connection fails
}

// Drawing is the platform.
func (v *view) Drawing() []layer {
	layers, cut := make([]layer, len(tiers)), map[string][]string{}
	for _, way := range v.breaks() {
		cut[way.from] = append(cut[way.from], v.Short(way.to))
	}
	for _, n := range v.Platform.Nodes {
		l, b := &layers[tier(n)], &box{v.Standing(n.Name), []string{v.Short(n.Name)}, n.Components, cut[n.Name]}
		if i := slices.IndexFunc(l.Boxes, b.like); v.Large() && i >= 0 {
			l.Boxes[i].Nodes = append(l.Boxes[i].Nodes, b.Nodes...)
		} else {
			l.Boxes = append(l.Boxes, b)
		}
	}
	for i := range layers {
		layers[i].Title = tiers[i].title
		if v.Large() {
			layers[i].trim()
		}
	}
	layers = slices.DeleteFunc(layers, func(l layer) bool { return l.Boxes == nil })
	if len(layers) == 1 { // as of a single server, which is all tiers
		layers[0].Title = many(len(v.Platform.Nodes), "node")
	}
	return layers
}

func (b *box) like(o *box) bool {
	return slices.Equal(b.Own, o.Own) && slices.Equal(b.Suffered, o.Suffered) && b.Silent == o.Silent && b.Waived == o.Waived &&
		slices.Equal(b.Components, o.Components) && slices.Equal(b.Cut, o.Cut)
}

// trim keeps the worst boxes.
func (l *layer) trim() {
	slices.SortStableFunc(l.Boxes, func(a, b *box) int {
		return cmp.Or(slices.Index(states, a.State())-slices.Index(states, b.State()), a.urgency()-b.urgency())
	})
	kept := min(len(l.Boxes), mostBoxes)
	for _, b := range l.Boxes[kept:] {
		l.More += len(b.Nodes)
	}
	l.Boxes = l.Boxes[:kept]
}

// urgency is the number of its first problem.
func (s *standing) urgency() int {
	if len(s.Own) == 0 {
		return 0
	}
	return s.Own[0].Number
}

// Legend has the states that some node is in.
func (v *view) Legend() []state {
	return slices.DeleteFunc(slices.Clone(states), func(s state) bool {
		return !slices.ContainsFunc(v.Platform.Nodes, func(n Node) bool { return v.Standing(n.Name).State() == s })
	})
}
