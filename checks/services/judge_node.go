package services

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/platform"
)

func judgeExposed(scope checks.Scope, s checks.ProbeResult[checks.NoParams, exposure]) checks.Finding {
	seen, got := s.Data()
	node := s.Vantage
	if !got || s.ProbeError() != (checks.ProbeError{}) {
		return exposed.UnknownFromProbe(s, node)
	}
	var addresses, saw, numbers []string
	for _, a := range seen.Public {
		addresses = append(addresses, a.String())
	}
	for _, p := range seen.Ports {
		if purpose := internal(p); purpose != "" {
			saw = append(saw, strings.TrimSpace(fmt.Sprintf("%d/%s (%s) %s", p.Port, p.Protocol, purpose, p.Process)))
			numbers = append(numbers, fmt.Sprintf("%d/%s", p.Port, p.Protocol))
		}
	}
	at := strings.Join(addresses, ", ")
	switch {
	case len(seen.Public) == 0:
		return exposed.Pass(s, node, "%s has no public address", node)
	case len(saw) == 0:
		return exposed.Pass(s, node, "only ports for clients are open on the public address of %s", node).Got("%s", at)
	}
	var fix []string
	for _, p := range numbers {
		number, protocol, _ := strings.Cut(p, "/")
		for _, a := range seen.Public {
			fix = append(fix, closing(scope.Vantage(node).OS, a, number, protocol))
		}
	}
	return exposed.Warn(s, node, "internal ports of %s are open on its public address %s, unless a firewall closes them: %s", node, at, strings.Join(numbers, ", ")).
		Got("%s", strings.Join(saw, "\n")).Want("only ports for clients").
		WithRemedy(checks.Advise("unless a firewall in front of the node does it:").Then(checks.RunHere(strings.Join(fix, "\n"))), numbers...)
}

// closing is the command that closes a port of an address in the firewall of the system.
func closing(system checks.OS, a netip.Addr, number, protocol string) string {
	if system.Family() != "rhel" {
		return fmt.Sprintf("ufw prepend deny proto %s to %s port %s", protocol, a, number)
	}
	family := "ipv4"
	if a.Is6() {
		family = "ipv6"
	}
	return fmt.Sprintf("firewall-cmd --permanent --add-rich-rule='rule family=%s destination address=%s port port=%s protocol=%s reject'", family, a, number, protocol)
}

// crowded is the share of its descriptors, in per cent, from which on a program may run out
// of them with the next wave of clients.
const crowded = 80

func judgeLimits(s checks.ProbeResult[checks.NoParams, []descriptors]) checks.Finding {
	seen, got := s.Data()
	node := s.Vantage
	if !got || s.ProbeError() != (checks.ProbeError{}) {
		return limits.UnknownFromProbe(s, node)
	}
	var near []string
	var saw checks.TextLines
	for _, d := range seen {
		if d.Most > 0 && d.Open*100 >= d.Most*crowded {
			near = append(near, d.Process)
			saw = append(saw, checks.Textf("%s (pid %d): %d of %d open", d.Process, d.PID, d.Open, d.Most))
		}
	}
	switch {
	case len(seen) == 0:
		return limits.Skip(s, node, "no such service runs on %s", node)
	case len(near) == 0:
		return limits.Pass(s, node, "the services of %s have file descriptors left", node)
	}
	slices.Sort(near)
	return limits.Warn(s, node, "running out of file descriptors on %s: %s", node, strings.Join(slices.Compact(near), ", ")).
		Got("%s", saw).Want("less than %d %% of the limit", crowded)
}

func judgeLogs(s checks.ProbeResult[log, []hit]) []checks.Finding {
	seen, got := s.Data()
	name := checks.ServiceTarget(s.Target.Name, s.Vantage)
	if !got || s.ProbeError() != (checks.ProbeError{}) {
		return []checks.Finding{known.UnknownFromProbe(s, name)}
	}
	var out []checks.Finding
	for _, sign := range signatures {
		i := slices.IndexFunc(seen, func(h hit) bool { return sign.log == s.Target.Ask && h.Pattern == sign.pattern })
		if i < 0 {
			continue
		}
		out = append(out, known.Warn(s, sign.pattern, "%s: %s (logged %s)", s.Vantage, sign.means, times(seen[i].Count)).
			Got("%s", checks.Amount(seen[i].Last)).WithEvidence("log", "%s", s.Target.Name).Want("no such line").WithSources(sign.source).WithRemedy(sign.fix))
	}
	if len(out) == 0 {
		out = append(out, known.Pass(s, name, "%s of %s shows no known fault", s.Target.Name, s.Vantage))
	}
	return out
}

func times(n int) checks.Amount {
	if n == 1 {
		return "once"
	}
	return checks.Amount(fmt.Sprintf("%d times", n))
}

// A single is what Carbonio runs only once, however redundant the platform is (the
// manual's scenario; memcached since 26.3).
type single struct {
	pkg, name, stops string
	since            platform.Release
	with             platform.Component // that needs it
}

var singles = []single{
	{"carbonio-message-broker", "the message broker", "Chats does not work without it", platform.Release{}, platform.Chats},
	{"carbonio-message-dispatcher", "the message dispatcher", "Chats does not work without it", platform.Release{}, platform.Chats},
	{"carbonio-memcached", "memcached", "the proxies look up each login without it", platform.R26_3, platform.Proxy},
}

// judgeAlone says which node has what runs only once, by the packages of all nodes.
func judgeAlone(scope checks.Scope, all []packagesSight) []checks.Finding {
	const target = "all nodes"
	var out []checks.Finding
	basis := checks.Combine(all...).PlatformWide()
	whole := len(all) >= len(scope.Topology.Nodes) && basis.IsComplete()
	for _, one := range singles {
		if scope.Release.Before(one.since) || len(scope.Topology.With(one.with)) == 0 {
			continue
		}
		var on []string
		for _, s := range all {
			held, _ := s.Data()
			if slices.ContainsFunc(held.Packages, func(p packages.Package) bool { return anyEdition(p.Name) == one.pkg }) {
				on = append(on, s.Vantage)
			}
		}
		switch {
		case len(on) > 1:
			out = append(out, alone.Warn(basis, one.name, "%s is installed on %s, though there can be only one: was it moved?", one.name, strings.Join(on, " and ")).
				Got("%s", strings.Join(on, ", ")).Want("one node").WithRemedy(checks.Advise("on one of "+strings.Join(on, ", ")+":").Then(checks.Run("systemctl disable --now "+one.pkg)), on...))
		case len(on) == 1:
			out = append(out, alone.Pass(basis.AcceptPartial(), one.name, "%s is only on %s: %s", one.name, on[0], one.stops).Got("%s", on[0]))
		case whole:
			out = append(out, alone.Fail(basis, one.name, "%s is installed on no node: %s", one.name, one.stops).Got("none").Want("one node").
				WithRemedy(checks.Advise("run the playbook carbonio_install again")))
		}
	}
	switch {
	case len(out) == 0 && !basis.IsComplete():
		out = append(out, alone.UnknownFromProbe(basis, target))
	case len(out) == 0:
		out = append(out, alone.Skip(basis, target, "nothing that runs only once was seen on these nodes"))
	}
	return out
}
