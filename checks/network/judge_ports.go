package network

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// A probed is a port of another node, and how its probe ended.
type probed struct {
	checks.Basis
	*result
	*view
	Port  *platform.Port
	To    *machine
	name  string // "svc1.example.com:8301/tcp"
	at    string // the address of the node
	alive sign
}

// judgePorts judges every port that a vantage has to reach on a node, by today's
// matrix. What is said of one port needs no other to have been seen.
func (v *view) judgePorts(s checks.ProbeResult[ports, []outcome]) {
	to, results := v.machine(s.Target.Node), v.results(s)
	if len(v.edges) == 0 || !slices.Equal(v.edges[0].To.Components, to.Components) {
		v.edges = platform.Between(v.own.Node, to.Node, v.Release)
	}
	doubtful := func(e platform.Edge) bool {
		r := results.of(socket{e.Number, e.Port.Protocol})
		return r == nil || r.Unseen.Code != "" || v.passes(r, e.Port, to) == ""
	}
	if s.Target.Address != "" && !slices.ContainsFunc(v.edges, doubtful) && v.out.CountPasses(port, s.Proof().AcceptPartial(), len(v.edges)) {
		return
	}
	p := probed{Basis: s.Proof().AcceptPartial(), view: v, To: to, at: s.Target.Address, alive: v.sign(to.Name)}
	for _, e := range v.edges {
		at := socket{e.Number, e.Port.Protocol}
		p.result, p.Port, p.name = results.of(at), e.Port, checks.PortRef(to.Name, at.number, at.protocol).Target()
		var f checks.Finding
		switch _, got := s.Data(); {
		case p.at == "":
			f = port.Skip(p.Basis, p.name, "no address of %s is known", to.Name)
		case !got:
			f = port.UnknownFromProbe(p.Basis, p.name).CausedBy(checks.PingRef(to.Name))
		case p.result == nil:
			f = port.Unknown(p.Basis, p.name, "%s was not probed (%s)", p.name, e.Port.Purpose)
		case p.Unseen != checks.ProbeError{}:
			f = port.CouldNotCheck(p.Basis, p.name, "%s", p.Unseen).CausedBy(checks.PingRef(to.Name))
		default:
			f = p.judge()
		}
		v.report(f, to.Name, p.at, at.probe()|socket{at.number, tcp}.probe().when(p.result != nil && p.masked))
	}
}

// passes is what is said of a port that is as it should be: a format for its name and its purpose.
// Of any other it is empty.
func (v *view) passes(r *result, p *platform.Port, to *machine) string {
	switch bound := to.heard.binds(r.socket); {
	case bound && r.ReachedHost() && to.heard.came(r.socket, v.own.Address):
		return "%s is reachable, as both ends saw (%s)"
	case bound:
	case r.State == peer.Open && (r.Greeted || r.protocol == udp):
		return "%s responds (%s)"
	case r.State == peer.Open:
		return "something listens on %s (expected: %s)"
	case r.State != peer.Refused:
	case v.installed && to.own.Phase == checks.Preinstall, v.Phase != checks.Health && to.own.Phase != checks.Health:
		return "%s is reachable; nothing listens there yet (%s)"
	case p.Last != 0:
		return "%[1]s is reachable; the sidecars take ports of the range as they need them"
	case r.idle != "":
		return "%[1]s is reachable; " + r.idle
	}
	return ""
}

func (p probed) judge() checks.Finding {
	purpose := p.Port.Purpose
	switch passes := p.passes(p.result, p.Port, p.To); {
	case passes != "":
		return port.Pass(p.Basis, p.name, passes, p.name, purpose)
	case p.To.heard.binds(p.socket):
		return p.judgeHeard()
	case greetings[p.number] != "" && (p.State == peer.AcceptsButSilent || p.State == peer.HungUp || p.State == peer.WrongProtocol || p.State == peer.ConnectionBroken):
		return p.judgeStranger()
	case p.State == peer.Refused && p.Port.Exporter: // a separate package, which mail does not need
		return port.Warn(p.Basis, p.name, "nothing listens on %s (%s): it is not monitored", p.name, purpose).Got("refused").Want("open").
			WithRemedy(checks.RunOn(p.To.Name, fmt.Sprintf("ss -ltnp 'sport = :%d'; systemctl list-units --all '*exporter*'", p.number)).Repeatable())
	case p.State == peer.Refused:
		return port.Fail(p.Basis, p.name, "nothing listens on %s (%s)", p.name, purpose).Got("refused").Want("open").
			CausedBy(checks.PortOwnerRefs(p.To.Name, *p.Port)...).
			WithRemedy(checks.RunOn(p.To.Name, fmt.Sprintf("systemctl --failed; ss -ltnup | grep -w %d", p.number)).Repeatable())
	}
	return p.judgeBlocked().CausedBy(checks.PingRef(p.To.Name))
}

// judgeStranger judges a port on which something listens that does not begin as its
// protocol demands.
func (p probed) judgeStranger() checks.Finding {
	how := p.Contact.String()
	if p.State == peer.WrongProtocol {
		how = "does not respond as expected"
	}
	return port.Warn(p.Basis, p.name, "%s %s (%s)", p.name, how, p.Port.Purpose).
		Got("%s", cmp.Or(p.Words, "no greeting")).Want("a greeting that begins with %s", greetings[p.number]).
		WithRemedy(checks.RunOn(p.To.Name, fmt.Sprintf("ss -ltnp 'sport = :%d'   # what listens, and whether it hangs", p.number)).Repeatable())
}

// judgeBlocked judges a port that is unreachable.
func (p probed) judgeBlocked() checks.Finding {
	purpose := p.Port.Purpose
	lost := search(p.To.Name, p.at)
	var f checks.Finding
	switch stop := p.end.stop(p.own.Address, p.To.Address); {
	case stop.own():
		return port.Fail(p.Basis, p.name, "this node's own kernel sends nothing to %s (%s)", p.name, purpose).Got("%s", p.Words).WithRemedy(stop.mend(p.at))
	case p.State == peer.NoResponse && p.Port.Protocol == udp:
		return p.judgeQuiet()
	case p.State == peer.NoResponse && !p.alive.any():
		return port.Fail(p.Basis, p.name, "%s does not respond, nor does anything else on the node (%s)", p.name, purpose).Got("no response").WithRemedy(lost)
	case p.State == peer.NoResponse:
		f = port.Fail(p.Basis, p.name, "%s does not respond: a firewall drops the packets (%s)", p.name, purpose).Got("no response")
	case p.State == peer.Rejected && p.noWay():
		return port.Fail(p.Basis, p.name, "%s is unreachable: %s, according to %s (%s)", p.name, p.Words, p.who(p.By), purpose).WithRemedy(lost)
	case p.State == peer.Rejected:
		f = port.Fail(p.Basis, p.name, "a firewall on %s rejects %s (%s)", p.who(p.By), p.name, purpose).Got("%s", p.Words)
	case p.State == peer.Unreachable && p.alive.any(): // firewalld's REJECT, where the kernel reports no more
		f = port.Fail(p.Basis, p.name, "%s is rejected: %s, though the node responds (%s)", p.name, p.Words, purpose).Got("%s", p.Words)
	case p.State == peer.Unreachable:
		return port.Fail(p.Basis, p.name, "%s is unreachable: %s (%s)", p.name, p.Words, purpose).WithRemedy(lost)
	default:
		return port.Unknown(p.Basis, p.name, strangeState, p.State)
	}
	if p.Phase == checks.Health {
		return f.Want("open").WithRemedy(p.openFirewall())
	}
	return f.Want("open, or refused while nothing listens").WithRemedy(p.openFirewall())
}

// judgeQuiet judges a UDP port that is silent. A service that listens need not respond; where
// nothing listens the kernel does.
func (p probed) judgeQuiet() checks.Finding {
	purpose := p.Port.Purpose
	switch {
	case p.Phase == checks.Health || p.listens:
		return port.Skip(p.Basis, p.name, "no response, so the UDP port may be open or filtered (%s)", purpose)
	case !p.alive.any():
		return port.Unknown(p.Basis, p.name, "no response from %s, nor from anything else on the node", p.name)
	case !p.Paced: // its kernel may not have been allowed one more ICMP error
		return port.Unknown(p.Basis, p.name, "no response from %s; could not tell whether a firewall drops the packets: a node sends \"port unreachable\" only once a second (%s)", p.name, purpose)
	}
	return port.Warn(p.Basis, p.name, "no response from %s, not even \"port unreachable\": a firewall drops the packets (%s)", p.name, purpose).
		Got("no response").Want("port unreachable").WithRemedy(p.openFirewall())
}

// noWay says whether a router, or our own kernel, knows no way to the node.
func (e end) noWay() bool {
	return e.State == peer.Unreachable || e.State == peer.Rejected && (e.Words == "host unreachable" || e.Words == "network unreachable")
}

// who is the node of the platform that sent an ICMP message, or its address.
func (v *view) who(by netip.Addr) string {
	if !by.IsValid() {
		return "the path"
	}
	for _, n := range v.scope.Topology.Nodes {
		if n.Address == by {
			return n.Name
		}
	}
	return by.String()
}

// advise is advice for whoever sent an ICMP message, who is rather a router than a node.
func (v *view) advise(by netip.Addr, sentence string) checks.Remedy {
	if who := v.who(by); checks.IsShellSafe(who) {
		sentence = "on " + who + "\n" + sentence
	}
	return checks.Advise(sentence)
}

// idle says why a port may refuse connections on a healthy node.
var idle = map[int]string{
	636:  "Carbonio uses port 389 of the directory, and listens here only if ldap_url says so", // ldap.sh
	2888: "only the ZooKeeper leader listens there",
	8090: "the manual has it opened, and no public part of the video server listens there",
	8600: "the mesh serves DNS on loopback unless configured otherwise", // Consul's client_addr
}

// openFirewall lets this vantage in: on the router that rejects it, or on the
// target, with the firewall of its system (of ours, if nobody looked from there).
func (p probed) openFirewall() checks.Remedy {
	from := cmp.Or(address(p.own.Node), "any")
	ports, protocol, _ := strings.Cut(p.Port.String(), "/")
	if p.By.IsValid() && p.By.String() != p.at {
		return p.advise(p.By, fmt.Sprintf("let %s through to %s, %s port %s", from, p.at, protocol, ports))
	}
	rule := fmt.Sprintf("ufw allow proto %s from %s to any port %s", protocol, from, strings.Replace(ports, "-", ":", 1))
	if cmp.Or(p.To.own.OS.Family(), p.OS.Family()) == "rhel" {
		rule = fmt.Sprintf("firewall-cmd --permanent --add-port=%s/%s && firewall-cmd --reload", ports, protocol)
	}
	return checks.RunOn(p.To.Name, rule)
}
