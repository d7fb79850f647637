package kafka

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

// judgeAdvertised judges the name that clients are sent to.
func (v view) judgeAdvertised(m member) checks.Finding {
	name := m.Node()
	self := m.self(m.Target)
	switch {
	case m.down():
		return advertised.CouldNotCheck(m, name, "the broker %s", m.problem())
	case !m.responded():
		return advertised.UnknownFromProbe(m, name)
	case self == nil:
		return advertised.Unknown(m, name, "%s does not list itself among the brokers", name)
	}
	fix := checks.RunOn(name, fmt.Sprintf("sed -i '/^advertised.listeners=/s#PLAINTEXT://[^,]*#PLAINTEXT://%s:%d#' %s\n%s", name, port, properties, restart))
	if self.own(name) { // then it is here that the name goes wrong
		fix = resolves(name)
	}
	listens := strconv.Itoa(int(self.Port))
	wrong := func(f checks.Finding) checks.Finding {
		return f.Got("%s:%s", self.Host, listens).Want("%s:%s", name, strconv.Itoa(port)).WithRemedy(fix, name)
	}
	literal, notName := netip.ParseAddr(self.Host)
	other, of := v.scope.Topology.Node(self.Host)
	switch {
	case strings.EqualFold(self.Host, "localhost"), notName == nil && (literal.IsLoopback() || literal.IsUnspecified()):
		return wrong(advertised.Fail(m, name, "%s sends clients to %s, which is the client itself", name, self.Host))
	case of && !strings.EqualFold(other.Name, name):
		return wrong(advertised.Fail(m, name, "%s sends clients to %s, which is another node", name, other.Name))
	case self.Port != port:
		return wrong(advertised.Fail(m, name, "%s sends clients to port %s, which firewalls do not open", name, listens))
	case m.Unresolved != nil && m.Unresolved.Code != checks.CodeOther:
		return advertised.Unknown(m, name, "could not check whether %s resolves here: %s", self.Host, m.Unresolved)
	case m.Unresolved != nil:
		return wrong(advertised.Fail(m, name, "%s sends clients to %s, which does not resolve here: %s", name, self.Host, m.Unresolved)).
			CausedBy(checks.DNSForwardRef(name), checks.HostsEntryRef(name))
	case !strings.EqualFold(m.Vantage, name) && v.resolvesToSelf(m):
		return wrong(advertised.Fail(m, name, "%s sends clients to %s, which resolves here to this node itself", name, self.Host)).
			WithEvidence("resolves to", "%s", strings.Join(m.Resolved, ", ")).CausedBy(checks.DNSForwardRef(name), checks.HostsEntryRef(name))
	}
	f := v.judgeDestination(m, *self)
	if f.Status == checks.Pass || f.Status == checks.Unknown {
		return f
	}
	return wrong(f)
}

// resolvesToSelf says whether the advertised name resolves to the node that looks, and
// not to the broker.
func (v view) resolvesToSelf(m member) bool {
	at := v.scope.Node(m.Node()).Address
	return len(m.Resolved) > 0 && !slices.ContainsFunc(m.Resolved, func(address string) bool {
		a, err := netip.ParseAddr(address)
		return err == nil && (!a.IsLoopback() || a == at)
	})
}

// own says whether the broker is listed as it should be.
func (l listed) own(node string) bool {
	return strings.EqualFold(strings.TrimSuffix(l.Host, "."), node) && l.Port == port
}

func resolves(name string) checks.Remedy {
	return checks.RunHere("getent ahosts " + name + "   # must show the address of the broker").Repeatable()
}

// astray says whether what the broker advertises leads elsewhere than where it responded. On its
// own node a loopback address leads to it too.
func (m member) astray() bool {
	at, err := netip.ParseAddrPort(m.Target.Address)
	return err == nil && len(m.Resolved) > 0 && !slices.ContainsFunc(m.Resolved, func(address string) bool {
		a, _ := netip.ParseAddr(address)
		return a == at.Addr() || a.IsLoopback() && strings.EqualFold(m.Vantage, m.Node())
	})
}

// judgeDestination judges where an advertised name that resolves leads. The node may have a second
// address: that shows in brokers that keep in sync with it, for they fetch from where it sends them.
func (v view) judgeDestination(m member, self listed) checks.Finding {
	name, there := m.Node(), strings.Join(m.Resolved, ", ")
	guessed := v.scope.Node(name).Guessed()
	leads := xslices.Filter(v.placed, func(p placement) bool { return p.leader == name && len(p.replicas) > 1 })
	followed := slices.ContainsFunc(leads, func(p placement) bool { return len(p.reported) > 1 })
	switch own := self.own(name); {
	case own && !m.astray():
		return advertised.Pass(m, name, "%s advertises its own name, which resolves here to %s", name, there)
	case own && guessed:
		return advertised.Unknown(m, name, "%s resolves here to %s; the broker was only asked at its ansible_host, %s", name, there, m.Target.Address)
	case own:
		return advertised.Fail(m, name, "%s resolves here to %s, but the broker is at %s", name, there, m.Target.Address).CausedBy(checks.AddressRefs(name)...)
	case m.astray() && !followed && (len(leads) > 0 || !guessed):
		return advertised.Fail(m, name, "%s sends clients to %s, but is at %s", name, there, m.Target.Address)
	}
	return advertised.Warn(m, name, "%s sends clients to %s, not to its full name", name, self.Host)
}

// misleading are the failures of brokers that send everybody to the wrong place, by node. Other
// brokers cannot fetch from them, and drop out of the Isr of what they lead.
func (v view) misleading() map[string]checks.Finding {
	out := map[string]checks.Finding{}
	for _, m := range v.responding {
		if f := v.judgeAdvertised(m); f.Status == checks.Fail && !m.self(m.Target).own(m.Node()) {
			out[m.Node()] = f
		}
	}
	return out
}
