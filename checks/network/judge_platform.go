package network

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
)

// A diagnosis is what follows from all that the nodes saw of each other.
type diagnosis struct {
	*grid
	matrix    matrix
	pingAsked bool           // else a ping was only a sign of life
	strangers map[int]string // the hardware address of the other machine, by node
	groups    []int
	lossy     int            // links
	losing    map[int]*cause // by the node that loses packets
	causes    []*cause
	claims    map[edge][]claim // by the two ends
}

// A cause is a fault as a finding.
type cause struct {
	checks.Finding
	fault
	parts map[checks.Status]int
}

// A claim is what a cause explains of one link.
type claim struct {
	*cause
	probes probeSet
}

// diagnose finds the causes. One node alone cannot tell its own fault from that of another.
func diagnose(g *grid, seen checks.Observations) *diagnosis {
	d := &diagnosis{grid: g, strangers: map[int]string{}, losing: map[int]*cause{}, claims: map[edge][]claim{}}
	if len(g.scope.Vantages) < 2 {
		return d
	}
	sizes := d.fill(seen)
	d.findStrangers(seen)
	s := d.matrix.solve()
	d.groups = s.groups
	for _, f := range s.sorted() {
		d.add(f, s.faults[f])
	}
	s = sizes.solve() // no firewall rule explains a black hole, and no MTU a closed port
	for _, f := range s.sorted() {
		d.claim(&cause{d.describeBlackHole(f, s.faults[f]), f, map[checks.Status]int{}}, s.faults[f])
	}
	return d
}

// add makes a fault a cause. Pings that were lost by chance beside it are no part of it.
func (d *diagnosis) add(f fault, edges []edge) {
	c := &cause{fault: f, parts: map[checks.Status]int{}}
	switch {
	case f.kind != atNode:
	case d.losesPackets(f.node, edges):
		d.losing[f.node] = c
	default:
		edges = without(edges, everyPing)
	}
	if len(edges) > 0 {
		c.Finding = d.describe(f, edges)
		d.claim(c, edges)
	}
}

func (d *diagnosis) claim(c *cause, edges []edge) {
	d.causes = append(d.causes, c)
	for _, e := range edges {
		ends := edge{from: e.from, to: e.to}
		d.claims[ends] = append(d.claims[ends], claim{c, e.probes})
	}
}

// fill makes the matrix, and returns that of large packets.
func (d *diagnosis) fill(seen checks.Observations) (sizes matrix) {
	d.matrix, sizes = newMatrix(len(d.machines)), newMatrix(len(d.machines))
	for s := range nodes.Results(seen) {
		n, _ := s.Data()
		d.pingAsked = d.pingAsked || s.Target.Ask.Pings > 1 || n.pinged() && n.Echo.Sent > 1
		if from, to := d.known[s.Vantage], d.known[s.Target.Node]; from != nil && to != nil {
			d.note(from, to, s.Target.Address, n.link(from, to))
			if n.MTU != nil {
				sizes[from.index][to.index] = link{passed: largePacket.when(!n.MTU.BlackHole), failed: largePacket.when(n.MTU.BlackHole)}
			}
		}
	}
	for s := range probes.Results(seen) {
		if from, to := d.known[s.Vantage], d.known[s.Target.Node]; from != nil && to != nil {
			d.note(from, to, s.Target.Address, d.results(s).link(from, to))
		}
	}
	for _, l := range d.matrix.links() {
		l.discountRefusals()
		if l.failed&everyPing != 0 {
			d.lossy++
		}
	}
	return sizes
}

// note adds to a link. What fails at another address than the platform's is no fault of the network.
func (d *diagnosis) note(from, to *machine, at string, l link) {
	if l.failed == 0 || !to.Address.IsValid() || at == to.Address.String() {
		d.matrix[from.index][to.index].add(l)
	}
}

// attribute makes the finding on a probe a part of its cause. What remained unknown goes with
// what failed beside it, and so does everything on a link that is dead.
func (d *diagnosis) attribute(f checks.Finding, from, to *machine, probes probeSet) checks.Finding {
	claims := d.claims[edge{from: from.index, to: to.index}]
	var c *cause
	switch i := slices.IndexFunc(claims, func(c claim) bool { return c.probes&probes != 0 }); {
	case f.Status == checks.Pass, f.Status == checks.Skip:
	case i >= 0:
		c = claims[i].cause
	case len(claims) > 0 && claims[0].Check != mtu && (f.Status == checks.Unknown || d.matrix[from.index][to.index].dead()):
		c = claims[max(0, slices.IndexFunc(claims, func(c claim) bool { return c.probes&allPorts != 0 }))].cause
	case f.Check == ping && f.Status == checks.Warn: // behind an ARP request that is lost, all pings wait a second
		c = cmp.Or(d.losing[to.index], d.losing[from.index])
	}
	if c == nil {
		return f
	}
	c.parts[f.Status]++
	return f.InGroup(c.Finding)
}

// attributeAlone makes the finding that a node reaches nobody a part of what explains most of that.
func (d *diagnosis) attributeAlone(f checks.Finding, from *machine) checks.Finding {
	links, most := map[*cause]int{}, 0
	for to := range d.machines {
		for _, c := range d.claims[edge{from: from.index, to: to}] {
			if links[c.cause]++; links[c.cause] > most {
				f, most = f.InGroup(c.Finding), links[c.cause]
			}
		}
	}
	return f
}

// findings are the causes that say more than one finding does, each as bad as its worst part.
func (d *diagnosis) findings() []checks.Finding {
	var out []checks.Finding
	for _, c := range d.causes {
		f, bad := c.Finding, c.parts[checks.Fail]+c.parts[checks.Warn]
		if c.parts[checks.Fail] == 0 {
			f.Status = checks.Warn
		}
		switch {
		case c.kind == duplicate && bad == 0: // the other machine happened to disturb nothing
			out = append(out, f)
		case c.kind == duplicate, bad > 1:
			out = append(out, f.AsGroup())
		}
	}
	return out
}
