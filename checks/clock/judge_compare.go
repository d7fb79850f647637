package clock

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

// same says whether two usable servers are one, by name or by address. A loopback address is
// another machine for each node.
func (a asked) same(b asked) bool {
	return a.Node() == b.Node() || a.Best.Address == b.Best.Address && a.address().IsGlobalUnicast()
}

func (a asked) address() netip.Addr {
	at, _ := netip.ParseAddrPort(a.Best.Address)
	return at.Addr()
}

// right says that the node's clock agrees with the servers that it believes.
func (l limits) right(n node) bool {
	return len(n.believed) > 0 && n.believed[0].Best.Offset.Abs() <= l.warn
}

// doubted says that only one server calls the node's clock wrong, and that of the other nodes
// none confirms that server, by its own clock or by further servers.
func (l limits) doubted(n node, all []node) bool {
	others := xslices.Filter(all, func(o node) bool { return o.name != n.name && len(o.believed) > 0 })
	return len(n.believed) == 1 && len(others) > 0 && !slices.ContainsFunc(others, func(o node) bool {
		return l.right(o) && o.serves(n) || (l.right(o) || len(o.believed) > 1) && slices.ContainsFunc(o.believed, n.believed[0].same)
	})
}

// undecided says of a clock that differs from a doubted server no more than that. Stepping a clock
// that is right would make it wrong, so a second opinion comes first.
func (l limits) undecided(f checks.Finding, n node, all []node) checks.Finding {
	server := n.believed[0]
	f.Message = checks.Textf("the clock and its only time server, %s, are %v apart: either of them may be wrong", server.Node(), rounded(server.Best.Offset.Abs()))
	ask := "date -u   # compare with a clock that is known to be right"
	if i := slices.IndexFunc(all, l.right); i >= 0 {
		other := all[i].believed[0].Node()
		f = f.WithEvidence("others", "%s agrees with another server, %s", all[i].name, other)
		if slices.Contains(n.machine.Services, "chronyd") && checks.IsShellSafe(other) && !strings.Contains(other, ":") {
			ask = "chronyd -Q 'server " + other + " iburst'   # only asks how wrong the clock is"
		}
	}
	return f.WithRemedy(checks.RunHere(ask).Repeatable().Then(
		checks.Advise("if the clock is right, correct the time server, or replace it in "+n.file()),
		checks.Advise("only if the clock is wrong: "+n.step().String())))
}

// serves says that the node is a time server of the other one.
func (n node) serves(other node) bool {
	return slices.ContainsFunc(other.believed, func(s asked) bool {
		return strings.EqualFold(s.Node(), n.name) || n.address.IsValid() && s.address() == n.address
	})
}

// linked says that two nodes have their time from one server, or one from the other.
func (n node) linked(other node) bool {
	return slices.ContainsFunc(n.believed, func(s asked) bool { return slices.ContainsFunc(other.believed, s.same) }) ||
		n.serves(other) || other.serves(n)
}

// groups are the nodes that are linked, directly or through others.
func groups(nodes []node) (out [][]node) {
	rest := xslices.Filter(nodes, func(n node) bool { return len(n.believed) > 0 })
	for len(rest) > 0 {
		group := []node{rest[0]}
		rest = rest[1:]
		for i := 0; i < len(group); i++ {
			group = append(group, xslices.Filter(rest, group[i].linked)...)
			rest = slices.DeleteFunc(rest, group[i].linked)
		}
		out = append(out, group)
	}
	return out
}

// judgeTogether compares the clocks of the nodes. Those that share no time server cannot be
// compared: that is a risk where a group has only one, for all of it follows a wrong one unnoticed.
func (l limits) judgeTogether(nodes []node) []checks.Finding {
	spread, all := l.judgeSpread(nodes), groups(nodes)
	if len(all) < 2 || len(spread) > 0 && spread[0].Status != checks.Pass {
		return spread
	}
	var seen checks.TextLines
	risky := false
	for _, group := range all {
		risky = risky || !slices.ContainsFunc(group, func(n node) bool { return len(n.believed) > 1 })
		seen = append(seen, checks.Textf("%s: %s", strings.Join(cluster.NodeNames(group[0].believed), ", "), checks.TruncateDetail(strings.Join(cluster.NodeNames(group), ", "))))
	}
	if !risky {
		return spread
	}
	return []checks.Finding{offset.Warn(platformWide(nodes), everyNode, "the clocks cannot be compared: %d groups of nodes have no time server in common", len(all)).
		Got("%s", seen).Want("a time server that all nodes use").
		WithRemedy(checks.Advise("configure the same time servers on every node, best three or more"))}
}
