package network

import (
	"cmp"
	"iter"
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A probeSet has a bit for each thing that one node tries of another: those below, and one for
// each of [ruleSockets].
type probeSet uint64

const (
	anyPing     probeSet = 1 << iota // a ping is answered
	everyPing                        // and none is lost
	traced                           // the probe of a path is answered
	largePacket                      // it is not dropped silently; in a matrix of its own
	firstPort

	allProbes = ^probeSet(0)
	allPorts  = ^(firstPort - 1)
)

// ruleSockets are all ports that some node has to reach, by number.
var ruleSockets = func() []socket {
	var out []socket
	for _, r := range platform.Rules {
		out = append(out, ports{r.Protocol: r.Ports}.sockets()...)
	}
	slices.SortStableFunc(out, socket.compare)
	return slices.Compact(out)
}()

var tcpPorts = func() (out probeSet) {
	for _, s := range ruleSockets {
		out |= s.probe().when(s.protocol == tcp)
	}
	return out
}()

func (s socket) compare(o socket) int {
	return cmp.Or(s.number-o.number, cmp.Compare(s.protocol, o.protocol))
}

// probe is the bit of a port; none where no rule has it.
func (s socket) probe() probeSet {
	i, found := slices.BinarySearchFunc(ruleSockets, s, socket.compare)
	return (firstPort << i).when(found)
}

// sockets are the ports of the set.
func (p probeSet) sockets() []socket {
	return xslices.Filter(ruleSockets, func(s socket) bool { return p&s.probe() != 0 })
}

// when is the set, or none.
func (p probeSet) when(condition bool) probeSet {
	if condition {
		return p
	}
	return 0
}

func (p probeSet) each() iter.Seq[probeSet] {
	return func(yield func(probeSet) bool) {
		for rest := p; rest != 0 && yield(rest&-rest); {
			rest &= rest - 1
		}
	}
}

// A stop is who says that it stops packets. The nearer to the sender, the larger.
type stop uint8

const (
	nobody stop = iota
	targetFirewall
	router
	ownFirewall
	ownRoute
)

func (s stop) own() bool { return s >= ownFirewall }

// A link is what became of the probes from one node to another. A probe that neither passed nor
// failed was not made, or proves nothing.
type link struct {
	passed, failed probeSet
	stop           stop
	unheard        bool // something answered that the node, which listened, did not hear
	arrives        bool // the node heard a probe that got no answer
	stranger       bool // the sender has another machine for the node
}

func (l link) dead() bool { return l.passed == 0 && l.failed != 0 }

func (l *link) add(o link) {
	l.passed, l.failed = l.passed|o.passed, l.failed|o.failed
	l.stop, l.unheard, l.arrives = max(l.stop, o.stop), l.unheard || o.unheard, l.arrives || o.arrives
}

// discountRefusals is for a link on which nothing but UDP is answered: "port unreachable" is then
// the word of a firewall that rejects, and not that of a closed port.
func (l *link) discountRefusals() {
	if l.passed != 0 && l.passed&(anyPing|tcpPorts) == 0 && l.failed&tcpPorts != 0 {
		l.passed, l.stop = 0, max(l.stop, targetFirewall)
	}
}

// A matrix has the link from each node to each, in the order of the topology.
type matrix [][]link

func newMatrix(nodes int) matrix {
	m := make(matrix, nodes)
	for i := range m {
		m[i] = make([]link, nodes)
	}
	return m
}

func (m matrix) links() iter.Seq2[edge, *link] {
	return func(yield func(edge, *link) bool) {
		for from, row := range m {
			for to := range row {
				if from != to && !yield(edge{from: from, to: to}, &row[to]) {
					return
				}
			}
		}
	}
}

// cut says whether nothing gets through between the ends of an edge, either way.
func (m matrix) cut(e edge) bool { return m[e.from][e.to].dead() && m[e.to][e.from].dead() }

// link is what the pings of a node show, and the ports that were tried in their place.
func (n node) link(from, to *machine) link {
	l := tabulate(n.Ports).link(from, to)
	switch {
	case n.responded():
		all := n.Echo.Received >= n.Echo.Sent
		l.add(link{passed: anyPing | everyPing.when(all), failed: everyPing.when(!all)})
	case n.pinged():
		l.add(link{failed: anyPing, stop: echoStop(*n.Echo, from.Address, to.Address)})
	}
	if n.reached() && l.passed == 0 && l.stop == nobody {
		l.passed = traced
	}
	return l
}

// A result is how the probe of one port ended.
type result struct {
	socket
	*end
	bit     probeSet
	masked  bool   // refused over UDP in the words in which a firewall rejects the same port of TCP
	listens bool   // the TCP port of the same number is open
	idle    string // why it need not listen, where it refuses
}

// results are those of all ports of a node.
type results []result

func tabulate(outcomes []outcome) results {
	var out results
	for i, o := range outcomes {
		for _, s := range o.Ports.sockets() {
			if bit := s.probe(); bit != 0 {
				out = append(out, result{socket: s, end: &outcomes[i].end, bit: bit})
			}
		}
	}
	for i, r := range out {
		twin := out.of(socket{r.number, tcp})
		out[i].listens = twin != nil && twin.State == peer.Open
		out[i].masked = twin != nil && r.State == peer.Refused && twin.Words == "port unreachable"
		if r.State == peer.Refused {
			out[i].idle = out.whyIdle(r.number)
		}
	}
	return out
}

// of is nil for a port that was not probed.
func (all results) of(s socket) *result {
	for i := range all {
		if all[i].socket == s {
			return &all[i]
		}
	}
	return nil
}

// link is what the ports show of the network: a refusal got through.
func (all results) link(from, to *machine) link {
	var l link
	for _, r := range all {
		bound := to.heard.binds(r.socket)
		switch {
		case r.Unseen.Code != "", r.masked && !bound:
		case bound && r.ReachedHost() && to.heard.missed(r, from.Address):
			refused := r.State == peer.Refused
			l.add(link{passed: r.bit.when(!refused), failed: r.bit.when(refused), unheard: true})
		case r.ReachedHost():
			l.passed |= r.bit
		case bound && to.heard.came(r.socket, from.Address): // the port is open, and the way back is not
			l.arrives = true
		case r.State == peer.NoResponse && r.protocol == udp: // a service need not respond
			l.failed |= r.bit.when(bound || r.Paced && !r.listens && from.own.Phase != checks.Health)
		default:
			l.add(link{failed: r.bit, stop: r.stop(from.Address, to.Address)})
		}
	}
	return l
}

// stop is who ended the probe. "Host unreachable" from the sender itself is nobody's decision: its
// ARP requests were not answered.
func (e end) stop(from, to netip.Addr) stop {
	switch {
	case e.Words == checks.StopLocalFirewall:
		return ownFirewall
	case e.Words == checks.StopBlackholeRoute, e.Words == checks.StopProhibitRoute:
		return ownRoute
	case !e.By.IsValid():
		return nobody
	case e.By == to:
		return targetFirewall
	case e.noWay():
		return nobody
	case e.By == from:
		return ownFirewall
	}
	return router
}

// echoStop is who stopped pings.
func echoStop(e checks.PingResult, from, to netip.Addr) stop {
	if e.Stop != "" && e.Stop != checks.StopLocalFirewall && !e.By.IsValid() {
		return ownRoute
	}
	return end{Contact: peer.Contact{State: peer.Rejected, By: e.By, Words: e.Stop}}.stop(from, to)
}
