package network

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	heard, owners, alone, out := newListeners(seen), newOwners(seen), map[string]bool{}, scope.NewTally()
	v := &view{diagnosis: diagnose(newGrid(scope, heard, owners), seen), owners: owners, out: out}
	for vantage, own := range seen.ByVantage() { // there are as many sights as pairs of nodes: no more are kept than one has
		v.moveTo(vantage, own)
		out.Add(v.judgeAlone()...)
		out.Add(v.judgeInterface()...)
		for i := range v.peers {
			v.judgePeer(&v.peers[i])
		}
		out.Add(v.judgeUnfollowed()...)
		for _, s := range v.ports {
			v.judgePorts(s)
		}
		out.Add(judgeServices(scope, v.Vantage, own)...)
		alone[vantage] = v.alone
	}
	for _, node := range slices.Sorted(maps.Keys(heard)) {
		out.Add(heard[node].judge(scope, node))
	}
	for s := range interfaces.Results(seen) {
		out.Add(judgeSelf(s, v.machine(scope.Node(s.Vantage).Name).Node))
	}
	findings := out.Findings()
	for i, f := range findings {
		for _, node := range []string{f.Vantage, f.Target} {
			if f.Check == ping && f.Vantage != f.Target && alone[node] {
				findings[i] = findings[i].CausedBy(ping.Ref(node))
			}
		}
	}
	return append(findings, v.findings()...), nil
}

// A grid is the platform, as each vantage needs to know it.
type grid struct {
	scope     checks.Scope
	machines  []*machine
	known     map[string]*machine
	installed bool // Carbonio is, on some node
	results   func(checks.ProbeResult[ports, []outcome]) results
}

// A machine is all that is known of a node, whoever looks at it.
type machine struct {
	platform.Node
	index int // in the topology
	own   checks.Vantage
	heard *listener
	// management is its ansible_host, where the node calls itself by another of its addresses.
	management string
}

// outsider is the index of what is not in the topology.
const outsider = -1

func newGrid(scope checks.Scope, heard map[string]*listener, owners owners) *grid {
	g := &grid{scope: scope, known: map[string]*machine{}, results: checks.MemoizeByData(probes, tabulate)}
	for i, n := range scope.Topology.Nodes {
		g.machines = append(g.machines, &machine{Node: n, index: i, heard: heard[n.Name]})
		g.known[n.Name] = g.machines[i]
	}
	for _, v := range scope.Vantages {
		g.machine(v.Node).own = v
		g.installed = g.installed || v.Phase == checks.Health
	}
	if inv := scope.Topology.Inventory; inv != nil {
		for _, n := range inv.Topology().Nodes {
			g.machine(n.Name).noteManagement(n, owners[n.Name])
		}
	}
	return g
}

// noteManagement compares the node as the inventory has it with what it says of itself.
func (m *machine) noteManagement(listed platform.Node, own identity) {
	self := own.self(listed.Address)
	if !listed.Guessed() || own.holder(listed.Address).Name == "" || !self.IsGlobalUnicast() || self == listed.Address {
		return
	}
	if m.Guessed() {
		m.Address, m.AddressFrom = self, "its own name"
	}
	if m.Address != listed.Address {
		m.management = listed.Address.String()
	}
}

// triedAside says whether the node was tried over a network that need not join the nodes.
func (m *machine) triedAside(address string) bool { return address != "" && address == m.management }

func (g *grid) machine(name string) *machine {
	if m := g.known[name]; m != nil {
		return m
	}
	return &machine{Node: platform.Node{Name: name}, index: outsider}
}

// origin is an address of the node, and where it is from.
func (m *machine) origin(address string) string {
	if m.AddressFrom != "" {
		return address + " (" + m.AddressFrom + ")"
	}
	return address
}

// A view is what a vantage sees, and what it needs to see.
type view struct {
	checks.Vantage
	*diagnosis
	owners owners
	out    *checks.Tally
	own    *machine
	peers  []neighbour
	ports  []checks.ProbeResult[ports, []outcome]
	probed map[string]int  // the place in ports, by node
	pinged map[string]int  // in peers
	edges  []platform.Edge // to the node that was judged last
	alone  bool            // it reaches nobody
	narrow int             // the MTU of its own interface, where it is too small for several nodes
}

// moveTo makes it the view of another vantage, in the same memory.
func (v *view) moveTo(vantage string, seen checks.Observations) {
	*v = view{
		Vantage: v.scope.Vantage(vantage), diagnosis: v.diagnosis, owners: v.owners, out: v.out, own: v.machine(v.scope.Node(vantage).Name),
		peers: v.peers[:0], ports: v.ports[:0], probed: make(map[string]int, len(v.ports)), pinged: make(map[string]int, len(v.peers)),
	}
	for s := range nodes.Results(seen) {
		n, _ := s.Data()
		v.pinged[s.Target.Node] = len(v.peers)
		v.peers = append(v.peers, neighbour{ProbeResult: s, node: n, from: v, name: s.Target.Name})
	}
	for s := range probes.Results(seen) {
		v.probed[s.Target.Node] = len(v.ports)
		v.ports = append(v.ports, s)
	}
}

// report adds the finding on some probes of a node at an address, with what may explain it.
func (v *view) report(f checks.Finding, node, address string, probes probeSet) {
	to := v.machine(node)
	if to.triedAside(address) && f.Status != checks.Pass && f.Status != checks.Skip {
		v.out.Add(f.Check.Unknown(checks.Unobserved(v.Node), f.Target, "%s was only tried at its ansible_host, which is not its address in the platform", f.Target).
			CausedBy(append(checks.AddressRefs(node), checks.HostsAgreementRef(node))...))
		return
	}
	v.out.Add(v.attribute(v.owners.explain(node, address, f), v.own, to, probes))
}

// A sign is what shows that a node is alive.
type sign struct {
	icmp bool   // it responded to a ping or to the probes of a trace
	port socket // the first of its ports that responded; the zero value: none did
	lost int    // how many of its ports did not, where none did and each was seen
	seen checks.Provenance
}

func (s sign) any() bool { return s.icmp || s.port != socket{} }

// sign is what shows that a node is alive, from here.
func (v *view) sign(node string) sign {
	var s sign
	if i, ok := v.pinged[node]; ok {
		n := v.peers[i].node
		s = sign{icmp: n.responded() || n.reached()}.of(n.Ports, v.peers[i].Proof())
	}
	if i, ok := v.probed[node]; ok {
		outcomes, _ := v.ports[i].Data()
		s = s.of(outcomes, v.ports[i].Proof())
	}
	return s
}

// of adds ports of the node.
func (s sign) of(outcomes []outcome, seen checks.Provenance) sign {
	s.seen = seen
	certain := true
	for _, o := range outcomes {
		found := o.Ports.sockets()
		switch {
		case o.ReachedHost() && len(found) > 0:
			s.port = cmp.Or(s.port, found[0])
		case o.Unseen == checks.ProbeError{} && (o.State == peer.NoResponse || o.noWay()):
			s.lost += len(found)
		default: // unseen, or the word of a firewall
			certain = false
		}
	}
	if !certain || s.any() {
		s.lost = 0
	}
	return s
}

// owners are the nodes that looked at their own interfaces, by name.
type owners map[string]identity

func newOwners(seen checks.Observations) owners {
	out := owners{}
	for s := range interfaces.Results(seen) {
		if i, got := s.Data(); got {
			out[s.Vantage] = i
		}
	}
	return out
}

// explain adds to what was found at an address that the node does not have that the nodes
// disagree about it.
func (o owners) explain(node, address string, found checks.Finding) checks.Finding {
	own, looked := o[node]
	at, err := netip.ParseAddr(address)
	if !looked || err != nil || own.holder(at).Name != "" {
		return found
	}
	return found.CausedBy(checks.HostsAgreementRef(node))
}

// strangeState is said of a state that nothing of ours writes.
const strangeState = "%q is not a known outcome of a connection: the file was changed, or was written by a newer version"

// judgeSelf judges what this node's own name resolves to.
func judgeSelf(s checks.ProbeResult[checks.NoParams, identity], own platform.Node) checks.Finding {
	i, got := s.Data()
	name := s.Target.Name
	if !got || s.ProbeError() != (checks.ProbeError{}) {
		return ownAddress.UnknownFromProbe(s, name)
	}
	self := i.self(own.Address)
	loop := slices.IndexFunc(i.Resolved, func(a netip.Addr) bool { return a.IsLoopback() || i.holder(a).Loopback })
	fix := i.line(own)
	var f checks.Finding
	switch {
	case len(i.Resolved) == 0:
		f = ownAddress.Fail(s, name, "%s does not resolve on the node itself: %s", name, cmp.Or(i.Unresolved, "no address")).
			CausedBy(checks.HostsSelfRef(name))
	case loop >= 0:
		f = ownAddress.Fail(s, name, "%s resolves to the loopback address %s, on which the mesh refuses to start", name, i.Resolved[loop]).
			CausedBy(checks.HostsSelfRef(name))
	case !self.IsValid():
		f = ownAddress.Fail(s, name, "%s resolves to %s, which is on no interface of the node", name, list(i.Resolved))
	case own.Address.IsValid() && i.holder(own.Address).Name == "":
		f = ownAddress.Warn(s, name, "the other nodes know %s as %s (%s), which is on none of its interfaces", name, own.Address, own.AddressFrom)
	case own.Address.IsValid() && self != own.Address:
		f = ownAddress.Fail(s, name, "%s resolves to %s on the node itself, while the others know it as %s (%s)", name, list(i.Resolved), own.Address, own.AddressFrom)
	case !self.IsPrivate():
		f = ownAddress.Warn(s, name, "the address %s of %s is not private", self, name)
		fix = checks.RunHere("ip -br addr   # the internal interface needs an address of 10.0.0.0/8, 172.16.0.0/12 or 192.168.0.0/16, also in the inventory and in /etc/hosts").Repeatable()
	default:
		return ownAddress.Pass(s, name, "%s resolves to %s on %s", name, self, i.holder(self).Name)
	}
	return f.Got("%s resolves to %s; %s", name, cmp.Or(list(i.Resolved), "nothing"), i).
		Want("the name resolves to a private address on an interface of the node").WithRemedy(fix, name)
}

// line is what /etc/hosts has to say of the node, or how to find out where none of its
// interfaces holds the address that the others know.
func (i identity) line(own platform.Node) checks.Remedy {
	if i.holder(own.Address).Name == "" {
		return checks.RunHere("ip -br addr; getent ahostsv4 \"$(hostname -f)\"   # the address of the internal interface belongs to the name, in /etc/hosts and in the inventory").Repeatable()
	}
	short, _, _ := strings.Cut(own.Name, ".")
	return checks.Advise(fmt.Sprintf("put this line into /etc/hosts of %s, and remove the name from every other line:\n  %s %[1]s %[3]s", own.Name, own.Address, short))
}

// self is the address by which the node finds itself on an interface of its
// own: the one the platform knows, or another; the zero value: none.
func (i identity) self(own netip.Addr) netip.Addr {
	var self netip.Addr
	for _, a := range i.Resolved {
		if i.holder(a).Name != "" && (!self.IsValid() || a == own) {
			self = a
		}
	}
	return self
}

// holder is the interface that holds the address; the zero value: none does.
func (i identity) holder(a netip.Addr) checks.Interface {
	for _, n := range i.Interfaces {
		if slices.ContainsFunc(n.Addresses, func(p netip.Prefix) bool { return p.Addr() == a }) {
			return n
		}
	}
	return checks.Interface{}
}

// String gives "eth0 10.0.0.7/24, eth1 192.0.2.7/24".
func (i identity) String() string {
	var out []string
	for _, n := range i.Interfaces {
		for _, p := range n.Addresses {
			if !n.Loopback {
				out = append(out, n.Name+" "+p.String())
			}
		}
	}
	return cmp.Or(strings.Join(out, ", "), "no interface with an address")
}

func list(addresses []netip.Addr) string {
	var out []string
	for _, a := range slices.SortedStableFunc(slices.Values(addresses), netip.Addr.Compare) {
		out = append(out, a.String())
	}
	return strings.Join(out, ", ")
}
