package loadbalancer

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// An entrance is a service as one vantage found it through its public name.
type entrance = checks.ProbeResult[members, answer]

func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	type from struct{ vantage, name string }
	byName := map[from][]entrance{}
	for s := range entrances.Results(seen) {
		at := from{s.Vantage, host(s.Target.Name)}
		byName[at] = append(byName[at], s)
	}
	var out []checks.Finding
	for _, v := range scope.Vantages {
		if public(scope, platform.Proxy) == "" && public(scope, platform.MTA) == "" {
			for _, c := range []*checks.Check{ports, proxyProtocol, backends} {
				out = append(out, c.Skip(checks.Unobserved(v.Node), "", "no public name is known: neither webmailHostname in the inventory nor loadbalancer in the configuration"))
			}
		}
		for _, at := range slices.SortedStableFunc(maps.Keys(byName), func(a, b from) int { return cmp.Compare(a.name, b.name) }) {
			if at.vantage == v.Node {
				out = append(out, judgeName(at.name, byName[at])...)
			}
		}
	}
	spread := map[string][]checks.ProbeResult[members, spread]{}
	for s := range spreads.Results(seen) {
		spread[s.Target.Name] = append(spread[s.Target.Name], s)
	}
	for _, at := range slices.Sorted(maps.Keys(spread)) {
		out = append(out, judgeSpread(at, spread[at]))
	}
	out = append(out, judgeUpgrades(scope, seen)...)
	for s := range silences.Results(seen) {
		out = append(out, judgeSilence(s))
	}
	return out, nil
}

// host is the name of "mail.example.com:443".
func host(target string) string {
	name, _, _ := net.SplitHostPort(target) // ours
	return name
}

// judgeName judges all services of a public name, as one vantage found them.
func judgeName(name string, all []entrance) []checks.Finding {
	slices.SortStableFunc(all, func(a, b entrance) int { return cmp.Compare(a.Target.Ask.Port, b.Target.Ask.Port) })
	if a, _ := all[0].Data(); a.Unresolved != "" {
		return []checks.Finding{
			ports.Fail(all[0], name, "%s does not resolve", name).Got("%s", a.Unresolved).Want("a public address").CausedBy(checks.PublicNameRef(name)).
				WithRemedy(checks.Advise("on the DNS server, an A record of "+name+" with the address of the load balancer"), name),
			proxyProtocol.Skip(all[0], name, "%s does not resolve", name),
		}
	}
	if lost(all) {
		return []checks.Finding{
			ports.Unknown(checks.Combine(all...), name, "nothing at %s responds to this node, though the nodes behind it do. Many firewalls do not let a node connect to the platform's own public address: check it from outside", name).
				WithRemedy(checks.Advise("on a machine outside, with the same configuration").Then(checks.Run("carbonio-check loadbalancer -c carbonio-check.yaml --phase health"))),
			proxyProtocol.Skip(checks.Combine(all...), name, "nothing at %s responds to this node", name),
		}
	}
	var out []checks.Finding
	for _, s := range all {
		out = append(out, judgePort(name, s))
	}
	return append(out, judgeHeader(name, all))
}

// lost says whether nothing came back from anywhere through a name, though some of its
// members respond.
func lost(all []entrance) bool {
	alive := false
	for _, s := range all {
		a, got := s.Data()
		if !got || a.State != peer.NoResponse && a.State != peer.Unreachable && a.State != peer.Rejected {
			return false
		}
		alive = alive || len(a.alive()) > 0
	}
	return alive
}

// alive are the members that respond without the load balancer.
func (a answer) alive() []string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(a.Direct)) {
		if a.Direct[name].State == peer.Open {
			out = append(out, name)
		}
	}
	return out
}

func judgePort(name string, s entrance) checks.Finding {
	at, of := s.Target.Name, on(s.Target.Ask.Port)
	a, got := s.Data()
	alive := a.alive()
	say := ports.Warn
	if of.vital || a.ReachedHost() && a.State != peer.Refused {
		say = ports.Fail
	}
	switch {
	case !got:
		return ports.UnknownFromProbe(s, at).CausedBy(checks.PublicNameRef(name))
	case a.Unasked != "":
		return ports.Fail(s, at, "%s (%s) replies to a command that was not sent", at, of.purpose).Got("%s", a.Unasked).CausedBy(proxyProtocol.Ref(name))
	case a.State == peer.Open:
		return ports.Pass(s, at, "%s responds (%s)", at, of.purpose)
	case len(alive) == 0 && len(a.Direct) > 0 && !of.vital:
		return ports.Skip(s, at, "%s is not offered: no node behind it responds there (%s)", at, of.purpose)
	case len(alive) == 0 && len(a.Direct) > 0:
		f := ports.Fail(s, at, "%s %s, nor does any node behind it respond (%s)", at, a.says(), of.purpose)
		behind := slices.Sorted(maps.Keys(a.Direct))
		for _, node := range behind {
			f = f.CausedBy(checks.PortRef(node, of.port, "tcp"), checks.PingRef(node))
		}
		return f.WithRemedy(checks.RunOn(behind[0], fmt.Sprintf("ss -ltnp 'sport = :%d'", of.port)).Repeatable())
	case of.port == 6071 && (!a.ReachedHost() || a.State == peer.Refused):
		return ports.Skip(s, at, "%s is not forwarded: the admin panel is for the internal network only", at)
	}
	f := say(s, at, "%s %s (%s)", at, a.says(), of.purpose)
	if len(alive) > 0 {
		f = say(s, at, "%s %s, though %s responds without the load balancer (%s)", at, a.says(), alive[0], of.purpose)
	}
	if a.State == peer.HungUp {
		return f.CausedBy(proxyProtocol.Ref(name)).WithRemedy(checks.Advise("on the load balancer: does it consider every member down, or send the PROXY protocol (HAProxy: send-proxy) on this port?"))
	}
	return f
}

// says is how the service responded, in words.
func (a answer) says() string {
	if a.State == peer.WrongProtocol {
		return "does not respond as expected: " + cmp.Or(a.Words, "no words")
	}
	return a.String()
}

// judgeHeader judges whether the load balancer says something before its users do.
func judgeHeader(name string, all []entrance) checks.Finding {
	var open, told, unseen []entrance
	var where []string
	words := ""
	for _, s := range all {
		switch a, got := s.Data(); {
		case !got:
			unseen = append(unseen, s)
		case a.Unasked != "":
			told = append(told, s)
			where = append(where, strconv.Itoa(s.Target.Ask.Port))
			words = cmp.Or(words, a.Unasked)
		case a.State == peer.Open:
			open = append(open, s)
		}
	}
	switch {
	case len(told) > 0:
		return proxyProtocol.Fail(checks.Combine(told...), name, "the load balancer sends the PROXY protocol to the nodes behind %s, which do not expect it: port %s", name, strings.Join(where, ", ")).
			Got("%s   (before anything was asked)", words).Want("no PROXY header")
	case len(open) > 0:
		return proxyProtocol.Pass(checks.Combine(open...), name, "%d services of %s show no sign of an unexpected PROXY header", len(open), name)
	case len(unseen) > 0:
		return proxyProtocol.UnknownFromProbe(checks.Combine(unseen...), name).CausedBy(checks.PublicNameRef(name))
	}
	return proxyProtocol.Skip(checks.Combine(all...), name, "no service of %s responds", name).CausedBy(ports.Ref(all[0].Target.Name))
}
