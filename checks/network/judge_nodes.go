package network

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

// noReply and loop are ends of a path.
const (
	noReply = "no reply"
	loop    = "loop"
)

// A neighbour is another node as a vantage sees it.
type neighbour struct {
	checks.ProbeResult[extent, node]
	node
	from *view
	name string
}

// alive is what shows that it is.
func (p neighbour) alive() sign { return p.from.sign(p.Target.Node) }

// Node is the other node's name.
func (p neighbour) Node() string { return p.Target.Node }

// judgeAlone is what is said of a vantage that gets no sign of life from any of
// several peers: the fault is rather its own than that of each of them.
func (v *view) judgeAlone() []checks.Finding {
	if slices.ContainsFunc(v.peers, func(p neighbour) bool { return p.alive().any() }) {
		return nil
	}
	others := xslices.Filter(v.peers, func(p neighbour) bool {
		return p.Target.Address != "" && !v.machine(p.Node()).triedAside(p.Target.Address)
	})
	var silent []neighbour
	for _, p := range others {
		switch {
		case p.pinged(), p.alive().lost > 0:
			silent = append(silent, p)
		case p.ProbeError().Code != checks.CodeHostUnresponsive: // it might have responded
			return nil
		}
	}
	if len(silent) < 2 {
		return nil
	}
	v.alone = true
	f := ping.Fail(checks.Combine(silent...), v.Node, "%s reaches none of the %d other nodes: look at this node first", v.Node, len(others)).
		Got("no response from %s", strings.Join(cluster.NodeNames(silent), ", ")).Want("a response from any of them").
		WithRemedy(checks.RunHere("ip -br addr; ip route\nnft list ruleset").Repeatable())
	return []checks.Finding{v.attributeAlone(f, v.own)}
}

// judgeInterface is what is said of a vantage whose own interface takes only small packets:
// once, and not for each node behind it.
func (v *view) judgeInterface() []checks.Finding {
	behind := xslices.Filter(v.peers, neighbour.narrowed)
	if len(behind) < 2 || slices.ContainsFunc(behind, func(p neighbour) bool { return p.MTU.Bytes != behind[0].MTU.Bytes }) {
		return nil
	}
	v.narrow = behind[0].MTU.Bytes
	one := behind[0].judgeMTU()
	return []checks.Finding{
		mtu.Warn(checks.Combine(behind...), v.Node, "the interface of %s to %d other nodes carries packets of at most %d bytes", v.Node, len(behind), v.narrow).
			Got("%s", one.Evidence["seen"]).Want("%s", one.Evidence["want"]).WithRemedy(one.Remedy),
	}
}

// narrowed says whether the vantage's own interface is what keeps larger packets from the node.
func (p neighbour) narrowed() bool {
	m := p.MTU
	return m != nil && !m.BlackHole && !m.Hop.IsValid() && m.Bytes < leastMTU.Value(p.from.scope) && m.Bytes < p.Target.Ask.MTU
}

// judgePeer judges a node, as far as this vantage sees it.
func (v *view) judgePeer(p *neighbour) {
	report := func(f checks.Finding, probes probeSet) { v.report(f, p.Target.Node, p.Target.Address, probes) }
	if p.Target.Address == "" {
		report(ping.UnknownAddress(p, p.name, p.name).WithEvidence("address", "none"), 0)
		report(route.Skip(p, p.name, "no address of %s is known", p.name), 0)
		report(mtu.Skip(p, p.name, "no address of %s is known", p.name), 0)
		return
	}
	if !p.prompt() || !v.out.CountPasses(ping, p.Proof(), 1, checks.Measurement{Metric: loss}, checks.Measurement{Metric: rtt, Value: p.Echo.Min.Seconds()}) {
		probes := anyPing | everyPing | allPorts.when(!p.pinged())
		report(p.measured(p.judgePing()).WithEvidence("address", "%s", v.machine(p.name).origin(p.Target.Address)), probes)
	}
	if !p.unfollowed() {
		report(p.judgePath(), anyPing)
	}
	switch {
	case v.narrow > 0 && p.narrowed():
		report(mtu.Skip(p, p.name, "the interface of %s itself carries only %d bytes", p.Vantage, v.narrow), 0)
	case !p.fullSize() || !v.out.CountPasses(mtu, p.Proof(), 1):
		report(p.judgeMTU(), largePacket)
	}
}

// prompt says whether the node responds to every ping, and in time. The best of them counts: one
// may have waited for ARP, or for us.
func (p neighbour) prompt() bool {
	limit := time.Duration(pingRTT.Value(p.from.scope))
	return p.pinged() && p.Echo.Received >= p.Echo.Sent && (limit <= 0 || p.Echo.Min <= limit)
}

// fullSize says whether packets of the size that is wanted reach the node.
func (p neighbour) fullSize() bool {
	return p.MTU != nil && !p.MTU.BlackHole && p.MTU.Bytes >= leastMTU.Value(p.from.scope)
}

// unfollowed says whether there is nothing to say of the path: the node responds, and nobody asked.
func (p neighbour) unfollowed() bool { return p.Path == nil && p.responded() && !p.Target.Ask.Trace }

// judgeUnfollowed is what is said of the paths where none was followed.
func (v *view) judgeUnfollowed() []checks.Finding {
	if len(v.peers) == 0 || slices.ContainsFunc(v.peers, func(p neighbour) bool { return !p.unfollowed() }) {
		return nil
	}
	return []checks.Finding{route.Skip(checks.Unobserved(v.Node), v.Node, "every node responds; --trace follows the paths anyway")}
}

// unseen is the finding about a part of the look that was not seen: for the
// first reason that is known.
func (p neighbour) unseen(c *checks.Check, reasons ...*checks.ProbeError) checks.Finding {
	switch why := cmp.Or(reasons...); {
	case why != nil:
		return c.CouldNotCheck(p, p.name, "%s", why)
	case p.ProbeError() == checks.ProbeError{}:
		return c.Unknown(p, p.name, "not checked")
	}
	return c.UnknownFromProbe(p, p.name)
}

// measured adds what the pings measured.
func (p neighbour) measured(f checks.Finding) checks.Finding {
	if !p.pinged() {
		return f
	}
	e := *p.Echo
	f = f.WithMeasurement(loss, float64(e.Sent-e.Received)/float64(e.Sent))
	if e.Received > 0 {
		f = f.WithMeasurement(rtt, e.Min.Seconds())
	}
	return f
}

// judgePing judges whether the node responds, quickly and every time.
func (p neighbour) judgePing() checks.Finding {
	name, limit := p.name, time.Duration(pingRTT.Value(p.from.scope))
	switch e := p.Echo; {
	case !p.pinged() && p.reached():
		return ping.Pass(p, name, "%s responds in %s (to a probe of its path: this user may not ping)", name, ms(last(*p.Path).RTT))
	case !p.pinged() && p.alive().lost > 0:
		return p.judgeLost()
	case !p.pinged():
		return p.unseen(ping, p.EchoUnseen)
	case e.Received == 0:
		return p.judgeSilence()
	case e.Received < e.Sent:
		return ping.Warn(p, name, "%s does not respond to every ping", name).
			Got("%s", p.from.lost(*e)).Want("a response to every ping").WithRemedy(p.measure())
	case !p.prompt():
		return ping.Warn(p, name, "the round trip to %s is slow", name).
			Got("%s", roundTrip(*e)).Want("at most %s (policy)", ms(limit)).WithRemedy(p.measure())
	default:
		return ping.Pass(p, name, "%s responds in %s", name, ms(e.Min)).Got("%s", roundTrip(*e))
	}
}

// judgeSilence judges a node that responded to no ping.
func (p neighbour) judgeSilence() checks.Finding {
	var f checks.Finding
	how := "it responds to the probes of its path"
	if p.alive().port != (socket{}) {
		how = fmt.Sprintf("its port %s responds", p.alive().port)
	}
	lost := p.from.lost(*p.Echo)
	switch stop := echoStop(*p.Echo, p.from.own.Address, p.from.machine(p.name).Address); {
	case stop.own() && p.alive().any():
		f = ping.Warn(p, p.name, "this node's own kernel does not send pings to %s, though %s", p.name, how).WithRemedy(stop.mend(p.Target.Address))
	case stop.own():
		f = ping.Fail(p, p.name, "this node's own kernel sends nothing to %s: %s", p.name, p.Echo.Stop).WithRemedy(stop.mend(p.Target.Address))
	case p.alive().any() && p.Echo.Stop != "":
		f = ping.Warn(p, p.name, "ping to %s is rejected: %s according to %s, though %s", p.name, p.Echo.Stop, p.from.who(p.Echo.By), how).
			WithRemedy(p.from.advise(p.Echo.By, "let ICMP through to "+p.Target.Address+": ping, tracepath and path MTU discovery need it"))
	case p.alive().any():
		f = ping.Warn(p, p.name, "%s blocks ping: no response, though %s", p.name, how).
			WithRemedy(checks.RunOn(p.name, allowPing))
	default:
		var end checks.Text
		if p.Path != nil && p.Path.Stop != p.Echo.Stop { // which names the same router
			end = checks.Textf(", %s", ends(*p.Path))
		}
		f = ping.Fail(p, p.name, "%s does not respond (%s)%s", p.name, lost, end).WithRemedy(search(p.name, p.Target.Address))
	}
	if p.Path != nil {
		f = f.WithEvidence("path", "%s", draw(*p.Path))
	}
	return f.Got("%s", lost).Want("a response to every ping")
}

// judgeLost judges a node that could not be pinged, and that does not respond on any port
// either: one cause, and not as many as it has ports.
func (p neighbour) judgeLost() checks.Finding {
	why := p.ProbeError().String()
	if p.EchoUnseen != nil {
		why = p.EchoUnseen.String()
	}
	return ping.Fail(p.alive().seen, p.name, "%s does not respond (no response from %s; it could not be pinged: %s)", p.name, count(p.alive().lost, "port"), why).
		Got("no response").Want("a response").WithRemedy(search(p.name, p.Target.Address))
}

// search shows whether a node has its address and a way back, and the path to it.
func search(node, address string) checks.Remedy {
	return checks.RunOn(node, "ip -br addr; ip route").Repeatable().Then(follow(address))
}

// follow shows the path from where we looked.
func follow(address string) checks.Remedy {
	return checks.RunHere(fmt.Sprintf("ip route get %s; tracepath -n %[1]s", address)).Repeatable()
}

// measure shows where packets are lost or late, and whether an interface drops them.
func (p neighbour) measure() checks.Remedy {
	return checks.RunHere(fmt.Sprintf("ping -c50 -i0.2 %s; tracepath -n %[1]s; ip -s link", p.Target.Address)).Repeatable()
}

// judgePath judges the path. That a node is unreachable is said by its ping, with
// the end of the path.
func (p neighbour) judgePath() checks.Finding {
	name := p.name
	if p.Path == nil {
		return p.unseen(route, p.PathUnseen, p.EchoUnseen)
	}
	var f checks.Finding
	switch way := *p.Path; {
	case way.Reached:
		f = route.Pass(p, name, "%s is %s away", name, count(len(way.Hops), "hop"))
	case p.responded() && way.Stop == loop:
		f = route.Warn(p, name, "%s responds, but %s", name, ends(way)).WithRemedy(follow(p.Target.Address))
	case p.responded():
		f = route.Pass(p, name, "%s responds to ping; its path is visible for %s", name, count(len(way.Hops), "hop"))
	case !p.pinged() && way.Stop == noReply:
		f = route.Unknown(p, name, "%s does not respond to probes, and this user may not ping", name)
	case p.alive().port != socket{}:
		return route.Skip(p, name, "%s responds on %s but not to probes: its path cannot be followed to the end", name, p.alive().port)
	default:
		f = route.Fail(p, name, "%s: %s", name, ends(way)).WithRemedy(follow(p.Target.Address))
	}
	return f.WithEvidence("path", "%s", draw(*p.Path))
}

// judgeMTU judges the largest packet. That one of the size tried gets through says
// nothing of the larger one that is wanted today.
func (p neighbour) judgeMTU() checks.Finding {
	name, want := p.name, leastMTU.Value(p.from.scope)
	device := fmt.Sprintf(`"$(ip -o route get %s | grep -oP 'dev \K\S+')"`, p.Target.Address)
	wanted := checks.Textf("%d bytes (policy)", want)
	m := p.MTU
	switch {
	case m == nil && (p.MTUUnseen != nil || !p.pinged()):
		return p.unseen(mtu, p.MTUUnseen, p.EchoUnseen)
	case m == nil:
		return mtu.Unknown(p, name, "could not be measured: %s responds neither to ping nor to probes", name)
	case m.BlackHole:
		return mtu.Fail(p, name, "packets to %s larger than %d bytes are dropped silently", name, m.Bytes).
			WithRemedy(checks.RunHere(fmt.Sprintf("ip link set dev %s mtu %d   # until every firewall on the path lets ICMP \"fragmentation needed\" through", device, m.Bytes))).
			Got("%d bytes get through, larger packets do not, and no router reports it", m.Bytes).Want("%s", wanted)
	case p.fullSize():
		return mtu.Pass(p, name, "packets of %d bytes reach %s", m.Bytes, name)
	case m.Bytes >= p.Target.Ask.MTU:
		return mtu.Unknown(p, name, "packets of %d bytes reach %s; larger ones were not tried", m.Bytes, name).Want("%s", wanted)
	}
	at := checks.Textf("this node's own interface to %s carries packets of at most %d bytes", name, m.Bytes)
	fix := checks.RunHere(fmt.Sprintf("ip link set dev %s mtu %d   # or policy.mtu: %d, where all nodes are meant to have it", device, want, m.Bytes))
	if m.Hop.IsValid() {
		fix = p.from.advise(m.Hop, fmt.Sprintf("an MTU of %d on its interface towards %s; or policy.mtu: %d, where this is intended", want, p.Target.Address, m.Bytes))
		at = checks.Textf("the path to %s carries packets of at most %d bytes, according to %s", name, m.Bytes, m.Hop)
	}
	return mtu.Warn(p, name, "%s", at).Got("%d bytes", m.Bytes).Want("%s", wanted).WithRemedy(fix)
}

// ends says where and why a path ends before its target.
func ends(p checks.TraceResult) checks.Text {
	why := ""
	if p.Stop != "" && p.Stop != noReply {
		why = ": " + p.Stop
	}
	at := last(p)
	switch {
	case p.Stop == loop && len(p.Hops) > 1:
		return checks.Textf("the path loops between %s and %s", p.Hops[len(p.Hops)-2].Address, at.Address)
	case at.Address.IsValid():
		return checks.Textf("the path stops after %s (hop %d)%s", at.Address, at.TTL, why)
	case why != "":
		return checks.Textf("the path ends before the first router%s", why)
	}
	return checks.Textf("no router on the path responds")
}

// draw gives a line for each hop.
func draw(p checks.TraceResult) checks.TextLines {
	var out checks.TextLines
	for _, h := range p.Hops {
		at := checks.Textf("*")
		if h.Address.IsValid() {
			at = checks.Textf("%s  %s", h.Address, ms(h.RTT))
		}
		out = append(out, checks.Textf("%2d  %s", h.TTL, at))
	}
	return append(out, checks.Textf("%s", cmp.Or(p.Stop, "reached")))
}

func last(p checks.TraceResult) checks.Hop {
	if len(p.Hops) == 0 {
		return checks.Hop{}
	}
	return p.Hops[len(p.Hops)-1]
}

func count(n int, what string) checks.Amount {
	if n == 1 {
		return checks.Amount("1 " + what)
	}
	return checks.Amount(fmt.Sprintf("%d %ss", n, what))
}

// lost says how many pings got no reply, and who said why.
func (v *view) lost(e checks.PingResult) checks.Text {
	n := checks.Textf("%d of %d lost", e.Sent-e.Received, e.Sent)
	switch {
	case e.Stop == "":
		return n
	case !e.By.IsValid():
		return checks.Textf("%s: %s according to this node's own kernel", n, e.Stop)
	}
	return checks.Textf("%s: %s according to %s", n, e.Stop, v.who(e.By))
}

func roundTrip(e checks.PingResult) checks.Text {
	return checks.Textf("min %s, avg %s, max %s", ms(e.Min), ms(e.Avg), ms(e.Max))
}

func ms(d time.Duration) checks.Amount {
	return checks.Amount(checks.FormatNumber(float64(d)/float64(time.Millisecond), 3) + " ms")
}
