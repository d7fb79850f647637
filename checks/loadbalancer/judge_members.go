package loadbalancer

import (
	"fmt"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// judgeSpread judges who is behind a public name, by what all vantages met there.
func judgeSpread(at string, all []checks.ProbeResult[members, spread]) checks.Finding {
	var got []checks.ProbeResult[members, spread]
	var sum spread
	for _, s := range all {
		if one, ok := s.Data(); ok && (s.ProbeError() == checks.ProbeError{}) {
			got = append(got, s)
			sum = sum.with(one)
		}
	}
	name, seen := host(at), checks.Combine(got...).PlatformWide()
	dead, unknown, met, missing := sum.sorted()
	switch {
	case len(got) == 0:
		return backends.UnknownFromProbe(checks.Combine(all...), at).CausedBy(ports.Ref(at), ports.Ref(name))
	case len(sum.Members) < 2:
		return backends.Skip(seen, at, "only one node is behind %s", name)
	case sum.Tried == sum.Failed:
		return backends.Skip(seen, at, "no connection through %s succeeds", at).CausedBy(ports.Ref(at))
	case sum.Failed > 0:
		f := backends.Fail(seen, at, "%d of %d connections through %s fail: it %s", sum.Failed, sum.Tried, at, sum.Lost)
		if len(dead) > 0 {
			f = backends.Fail(seen, at, "%d of %d connections through %s fail: the load balancer still uses %s, which does not respond", sum.Failed, sum.Tried, at, strings.Join(dead, " and "))
		}
		return f.WithRemedy(checks.Advise(`on the load balancer: check the health of each member (HAProxy: "check" on its server line)`))
	case sum.misfit(got[0].At, name) != "":
		return backends.Warn(seen, at, "the nodes behind %s present different certificates: %s", name, sum.misfit(got[0].At, name)).
			Want("a valid certificate on each").WithRemedy(checks.Advise("on each of these nodes, as zextras: which certificate is deployed").Then(checks.Run("zmcertmgr viewdeployedcrt")))
	case sum.Alike, len(unknown) > 0:
		return backends.Skip(seen, at, "the nodes behind %s cannot be told apart: they do not keep TLS sessions of their own", name)
	case len(met) == 0:
		return backends.Skip(seen, at, "the nodes behind %s cannot be told apart: the load balancer terminates TLS, or forwards to other servers", name)
	case len(missing) > 0:
		return backends.Warn(seen, at, "none of %d connections through %s reaches %s: the load balancer does not use it, or keeps each client on one member", sum.Tried, at, strings.Join(missing, " or ")).
			Got("%s", strings.Join(met, ", ")).Want("%s", strings.Join(append(met, missing...), ", "))
	case len(dead) > 0:
		f := backends.Warn(seen, at, "%s is served by %s alone: %s does not respond", at, strings.Join(met, " and "), strings.Join(dead, " and ")).
			WithRemedy(checks.RunOn(dead[0], fmt.Sprintf("ss -ltnp 'sport = :%d'", on(got[0].Target.Ask.Port).port)).Repeatable())
		for _, m := range dead {
			f = f.CausedBy(checks.PingRef(m), checks.PortRef(m, on(got[0].Target.Ask.Port).port, "tcp"))
		}
		return f
	}
	return backends.Pass(seen, at, "the load balancer forwards to all %d nodes behind %s", len(sum.Members), at)
}

// sorted names the members: those that do not respond, that cannot be told from others, that a
// connection through the load balancer reached, and that none did.
func (s spread) sorted() (dead, unknown, met, missing []string) {
	for _, m := range s.Members {
		switch {
		case m.Direct.State != peer.Open:
			dead = append(dead, m.Name)
		case !m.Known:
			unknown = append(unknown, m.Name)
		case m.Met:
			met = append(met, m.Name)
		default:
			missing = append(missing, m.Name)
		}
	}
	return dead, unknown, met, missing
}

// misfit is what is wrong with the certificates of some members, where others present a
// right one: users see now this, now that.
func (seen spread) misfit(when time.Time, name string) string {
	var wrong []string
	right := false
	for _, m := range seen.Members {
		if m.Direct.State != peer.Open {
			continue
		}
		if words := m.Certificate.DescribeFault(when, name); words != "" {
			wrong = append(wrong, fmt.Sprintf("that of %s %s", m.Name, words))
		} else {
			right = true
		}
	}
	if !right {
		return "" // of all: not a matter of the load balancer
	}
	return strings.Join(wrong, ", ")
}

// with adds what another vantage saw.
func (seen spread) with(other spread) spread {
	if len(seen.Members) != len(other.Members) {
		return other
	}
	for i, m := range other.Members {
		own := &seen.Members[i]
		if m.Direct.State == peer.Open && own.Direct.State != peer.Open {
			*own = m
		}
		own.Met, own.Known = own.Met || m.Met, own.Known || m.Known
	}
	if other.Failed > 0 {
		seen.Lost = other.Lost
	}
	seen.Tried, seen.Failed, seen.Alike = seen.Tried+other.Tried, seen.Failed+other.Failed, seen.Alike || other.Alike
	return seen
}

// atOnce is how far two connections may end apart that the server itself ends.
const atOnce = 5 * time.Second

// judgeSilence judges how long an unused connection is left open.
func judgeSilence(s checks.ProbeResult[members, silence]) checks.Finding {
	at := s.Target.Name
	v, got := s.Data()
	switch {
	case !got:
		return timeouts.UnknownFromProbe(s, at)
	case v.Through.State != peer.Open:
		return timeouts.Skip(s, at, "%s %s", at, v.Through).CausedBy(ports.Ref(at))
	case !v.Through.Cut:
		return timeouts.Pass(s, at, "%s leaves an idle connection open for more than %s", at, v.Through.For)
	case v.Direct.State != peer.Open:
		return timeouts.Unknown(s, at, "%s closes an idle connection after %s; could not tell whether the load balancer or the server does it", at, v.Through.For)
	case !v.Direct.Cut, v.Direct.For > v.Through.For+atOnce:
		return timeouts.Warn(s, at, "the load balancer closes idle connections to %s after %s, which %s itself leaves open", at, v.Through.For, v.Member).
			Got("%s", v.Through.For).Want("30m0s")
	}
	return timeouts.Skip(s, at, "%s itself closes idle connections after %s: until then the load balancer leaves them open", v.Member, v.Direct.For)
}
