package network

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
)

// A kind of fault.
type kind int

const (
	duplicate  kind = iota // another machine has the address of a node
	down                   // nothing gets through, to a node or from it
	split                  // groups of nodes do not reach each other
	everywhere             // some probes get through between no two nodes
	atNode                 // what fails has a node at one end
)

// A fault explains failed probes. node is 0 where the kind is of no node.
type fault struct {
	kind kind
	node int
}

// An edge is some probes from one node to another.
type edge struct {
	from, to int
	probes   probeSet
}

// A solution has each failed probe under one fault.
type solution struct {
	faults map[fault][]edge
	groups []int  // of a split: the group of each node
	open   []edge // what no fault explains yet
}

// solve finds few faults that explain all that failed. What can be read off the matrix comes
// first; the rest is a vertex cover, with or without a fault of the whole platform.
func (m matrix) solve() solution {
	s := solution{faults: map[fault][]edge{}, open: m.failures()}
	if len(s.open) == 0 {
		return s
	}
	s.blameDuplicates(m)
	s.blameEnds(down, m.unreached())
	s.blameSplit(m)
	var tried []solution
	for _, common := range m.closedEverywhere(s.open) {
		t := solution{maps.Clone(s.faults), s.groups, slices.Clone(s.open)}
		t.blame(func(edge) (fault, probeSet) { return fault{kind: everywhere}, common })
		t.blameNodes(m)
		tried = append(tried, t)
	}
	return slices.MinFunc(tried, func(a, b solution) int { return len(a.faults) - len(b.faults) })
}

func (s solution) sorted() []fault {
	return slices.SortedStableFunc(maps.Keys(s.faults), func(a, b fault) int { return cmp.Or(int(a.kind-b.kind), a.node-b.node) })
}

// blame gives a fault those probes of each open edge that it explains.
func (s *solution) blame(explain func(edge) (fault, probeSet)) {
	rest := s.open[:0]
	for _, e := range s.open {
		f, probes := explain(e)
		if e.probes&probes != 0 {
			s.faults[f] = append(s.faults[f], edge{e.from, e.to, e.probes & probes})
		}
		if e.probes &^= probes; e.probes != 0 {
			rest = append(rest, e)
		}
	}
	s.open = rest
}

// blameEnds gives some nodes all that fails to them, and then from them.
func (s *solution) blameEnds(k kind, faulty []bool) {
	s.blame(func(e edge) (fault, probeSet) { return fault{k, e.to}, allProbes.when(faulty[e.to]) })
	s.blame(func(e edge) (fault, probeSet) { return fault{k, e.from}, allProbes.when(faulty[e.from]) })
}

// failures are the probes that failed. What another machine answered has failed, too.
func (m matrix) failures() []edge {
	var out []edge
	for e, l := range m.links() {
		if e.probes = l.failed | l.passed.when(l.stranger); e.probes != 0 {
			out = append(out, e)
		}
	}
	return out
}

// blameDuplicates is for the nodes in whose place somebody reaches another machine. Neighbour
// tables change while the nodes look, so that explains all around them that nobody says it stops.
func (s *solution) blameDuplicates(m matrix) {
	doubled := make([]bool, len(m))
	for e, l := range m.links() {
		doubled[e.to] = doubled[e.to] || l.stranger
	}
	s.blame(func(e edge) (fault, probeSet) {
		node := e.from
		if doubled[e.to] && (m[e.from][e.to].stranger || !m[e.to][e.from].stranger) {
			node = e.to
		}
		stopper, known := m.stopper(e)
		return fault{duplicate, node}, allProbes.when(doubled[node] && (!known || stopper == node))
	})
}

// unreached are the nodes without any contact to another, while others have.
func (m matrix) unreached() []bool {
	out := slices.Repeat([]bool{true}, len(m))
	for e, l := range m.links() {
		if l.passed != 0 || l.stop == targetFirewall {
			out[e.from], out[e.to] = false, false
		}
	}
	if !slices.Contains(out, false) {
		clear(out)
	}
	return out
}

// blameSplit finds the groups that explain most. Each probe is tried by itself: a firewall
// between two networks may let ping and SSH through.
func (s *solution) blameSplit(m matrix) {
	most, closed := 0, probeSet(0)
	for probe := range (union(s.open) &^ everyPing).each() {
		groups, blocked := m.groups(probe), allProbes
		if !slices.ContainsFunc(s.open, func(e edge) bool { return e.crosses(groups) && e.probes&probe != 0 }) {
			continue
		}
		for e, l := range m.links() {
			blocked &^= l.passed.when(e.crosses(groups))
		}
		explained := 0
		for _, e := range s.open {
			explained += bits.OnesCount64(uint64(e.probes & blocked.when(e.crosses(groups))))
		}
		if explained > most {
			most, closed, s.groups = explained, blocked, groups
		}
	}
	if most > 0 {
		s.blame(func(e edge) (fault, probeSet) { return fault{kind: split}, closed.when(e.crosses(s.groups)) })
	}
}

// groups numbers the connected components of a probe, from 1. A node alone is no group, and has 0.
func (m matrix) groups(probe probeSet) []int {
	out := make([]int, len(m))
	var join func(a, group int)
	join = func(a, group int) {
		for b := range m {
			if out[b] == 0 && (m[a][b].passed|m[b][a].passed)&probe != 0 {
				out[b] = group
				join(b, group)
			}
		}
	}
	for a := range m {
		if out[a] == 0 {
			join(a, slices.Max(out)+1)
		}
	}
	return out
}

func (e edge) crosses(groups []int) bool {
	return groups[e.from] != groups[e.to] && groups[e.from] != 0 && groups[e.to] != 0
}

// closedEverywhere is what a fault of the whole platform may be, the least first: nothing; what
// passes nowhere and fails on several nodes; all that passes nowhere.
func (m matrix) closedEverywhere(open []edge) []probeSet {
	closed := union(open) &^ everyPing
	for _, l := range m.links() {
		closed &^= l.passed
	}
	var once, twice probeSet
	on := make([]probeSet, len(m))
	for _, e := range open {
		twice |= once & e.probes &^ on[e.to]
		once |= e.probes
		on[e.to] |= e.probes
	}
	return slices.Compact([]probeSet{0, closed & twice, closed.when(closed&twice != 0)})
}

// blameNodes gives what is left to the nodes of a cover. Between two of them it goes to the one
// that says so itself, or else to the one with which the probe never passes.
func (s *solution) blameNodes(m matrix) {
	faulty := m.cover(s.open)
	in, out := make([]probeSet, len(m)), make([]probeSet, len(m))
	for e, l := range m.links() {
		in[e.to] |= l.passed
		out[e.from] |= l.passed
	}
	s.blame(func(e edge) (fault, probeSet) {
		node, known := m.stopper(e)
		return fault{atNode, node}, allProbes.when(known && faulty[node])
	})
	s.blame(func(e edge) (fault, probeSet) { return fault{atNode, e.to}, (^in[e.to]).when(faulty[e.to]) })
	s.blame(func(e edge) (fault, probeSet) { return fault{atNode, e.from}, (^out[e.from]).when(faulty[e.from]) })
	s.blameEnds(atNode, faulty)
}

// stopper is the end of an edge that is known to stop its probes, or the answers to them.
func (m matrix) stopper(e edge) (node int, known bool) {
	if m.unanswerable(e) {
		e.from, e.to = e.to, e.from
	}
	if m[e.from][e.to].stop.own() {
		return e.from, true
	}
	return e.to, m[e.from][e.to].stop == targetFirewall || m.unanswerable(edge{from: e.to, to: e.from})
}

// unanswerable says whether an edge is silent because all is stopped that goes the other way.
func (m matrix) unanswerable(e edge) bool {
	there, back := m[e.from][e.to], m[e.to][e.from]
	return m.cut(e) && there.stop == nobody && (back.stop != nobody || there.arrives && !back.arrives)
}

// cover chooses nodes until each edge has one at an end: those whose own kernel does not send or
// rejects even answers, and then always the one with most edges. Of two alike it is rather the
// one that rejects, and rather the target.
func (m matrix) cover(open []edge) []bool {
	type suspect struct{ node, edges, stopped, incoming int }
	chosen, suspects, touching := make([]bool, len(m)), make([]suspect, len(m)), make([][]edge, len(m))
	weigh := func(e edge, by int) {
		if chosen[e.from] || chosen[e.to] {
			return
		}
		suspects[e.from].edges += by
		suspects[e.to].edges += by
		suspects[e.to].incoming += by
		if node, known := m.stopper(e); known {
			suspects[node].stopped += by
		}
	}
	for _, e := range open {
		chosen[e.from] = chosen[e.from] || m[e.from][e.to].stop.own()
		chosen[e.to] = chosen[e.to] || m[e.from][e.to].stop == targetFirewall && m.cut(e)
		for _, node := range []int{e.from, e.to} {
			suspects[node].node, touching[node] = node, append(touching[node], e)
		}
	}
	for _, e := range open {
		weigh(e, 1)
	}
	for {
		worst := slices.MaxFunc(suspects, func(a, b suspect) int {
			return cmp.Or(a.edges-b.edges, a.stopped-b.stopped, a.incoming-b.incoming)
		})
		if worst.edges == 0 {
			return chosen
		}
		for _, e := range touching[worst.node] {
			weigh(e, -1)
		}
		chosen[worst.node] = true
	}
}

// union are the probes of all edges.
func union(edges []edge) probeSet {
	var out probeSet
	for _, e := range edges {
		out |= e.probes
	}
	return out
}
