package hosts

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

var localAddress = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// addressOf is the address of a node that the platform uses; none when that is not known. It is a
// guess where only ansible_host gives it, which may be of a management network.
func (v view) addressOf(n platform.Node) (a netip.Addr, guess bool) {
	own := v.own[strings.ToLower(n.Name)]
	v4 := xslices.Filter(own, netip.Addr.Is4)
	switch stated := outer(n.Address); {
	case len(v4) == 1:
		return v4[0], false
	case internal(own).IsValid():
		return internal(own), false
	case len(own) == 0 || slices.Contains(v4, stated):
		return stated, n.Guessed()
	}
	return netip.Addr{}, false
}

// wanted is the line that a node should have.
func (v view) wanted(n platform.Node) string {
	a, _ := v.addressOf(n)
	return line(a, n.Name)
}

// about leaves a remedy to a person if the address of one of the nodes is a guess.
func (v view) about(r checks.Remedy, nodes ...platform.Node) checks.Remedy {
	for _, n := range nodes {
		if _, guess := v.addressOf(n); guess {
			return undecided(r)
		}
	}
	return r
}

// begun is the line that has the address of a node, but the name of none.
func (v view) begun(n platform.Node) (platform.HostsLine, bool) {
	a, _ := v.addressOf(n)
	l, found := v.first[a]
	return l, found && !slices.ContainsFunc(l.Names, v.isNode)
}

// list gives a node one line with both of its names.
func (v view) list(n platform.Node) checks.Remedy {
	a, _ := v.addressOf(n)
	if !platform.ValidFQDN(n.Name) {
		return nil
	}
	if l, found := v.begun(n); found {
		return v.about(rewrite(l, line(a, append([]string{n.Name}, l.Names...)...)), n)
	}
	return v.about(add(a, n.Name), n)
}

// listAll does so for several. A line that is there already stays as it is.
func (v view) listAll(nodes []platform.Node) checks.Remedy {
	var first, last checks.Remedy
	if v.Text == "" {
		first = add(localAddress, "localhost")
	}
	var lines []string
	for _, n := range nodes {
		if _, begun := v.begun(n); !begun && platform.ValidFQDN(n.Name) && complete(v.wanted(n)) {
			lines = append(lines, v.wanted(n))
		} else if len(v.lookup(n.Name)) == 0 {
			last = last.Then(v.list(n))
		}
	}
	return first.Then(v.about(addAll(lines), nodes...), last)
}

// readdress gives the line of a node its address, unless another machine's name is on it too.
func (v view) readdress(n platform.Node, l platform.HostsLine) checks.Remedy {
	switch {
	case onLoopback(l) && strings.EqualFold(n.Name, v.Vantage):
		return v.listSelf()
	case len(others(l, n.Name)) > 0:
		return byHand(l)
	}
	return v.about(rewrite(l, v.wanted(n)), n)
}

// reconcile corrects each file that gives a node an address which is not among its own.
func (f fleet) reconcile(n platform.Node, own []netip.Addr) checks.Remedy {
	var fix checks.Remedy
	for _, v := range f.views {
		if lines := xslices.Filter(v.lookup(n.Name), outside); len(own) > 0 && len(lines) > 0 && !slices.Contains(own, lines[0].Address) {
			for _, step := range v.readdress(n, lines[0]).Then(f.keep[v.Vantage]) {
				step.Node, step.Here = v.Vantage, false // advice too
				fix = append(fix, step)
			}
		}
	}
	return fix
}

// keepOne comments out the lines of a node beside the right one, where it is known which that is.
func (v view) keepOne(name string) checks.Remedy {
	n := v.scope.Node(v.nodes[name])
	a, _ := v.addressOf(n)
	lines := xslices.Filter(v.named[name], isIPv4)
	wrong := xslices.Filter(lines, func(l platform.HostsLine) bool { return l.Address != a })
	doubtful := func(l platform.HostsLine) bool {
		return len(others(l, name)) > 0 || slices.Contains(v.own[name], l.Address)
	}
	if len(v.own[name]) == 0 || len(wrong) == len(lines) || len(wrong) > few || slices.ContainsFunc(wrong, doubtful) {
		return duplicates.Remedy
	}
	var fix checks.Remedy
	for _, l := range wrong {
		fix = fix.Then(comment(l))
	}
	return fix
}

// dropIPv6 comments out a line, and lists a node that had no other. Whether a name that is not a
// node's is still needed, only a person knows.
func (v view) dropIPv6(l platform.HostsLine, name string) checks.Remedy {
	if !v.isNode(name) {
		return undecided(comment(l))
	}
	n := v.scope.Node(v.nodes[meant(name)])
	switch {
	case slices.ContainsFunc(v.lookup(n.Name), isIPv4):
		return comment(l)
	case !platform.ValidFQDN(n.Name) || !complete(v.wanted(n)):
		return byHand(l)
	}
	return v.about(comment(l).Then(v.list(n)), n)
}

// listSelf names the machine, takes its names off the loopback lines, and gives it one line. It
// takes none away without a new one: a node that does not know its own name is worse off.
func (v view) listSelf() checks.Remedy {
	n := v.node()
	listed := slices.ContainsFunc(v.lookup(n.Name), outside)
	switch {
	case !checks.IsShellSafe(n.Name):
		return nil
	case strings.EqualFold(short(n.Name), "localhost"):
		return v.rename()
	case !platform.ValidFQDN(n.Name):
		a, _ := v.addressOf(n)
		return checks.Advise(fmt.Sprintf("first give the node its full name:\n  hostnamectl set-hostname %s.DOMAIN\n"+
			"then make this its only line in %s:\n  %s", short(n.Name), hostsFile, line(a, short(n.Name)+".DOMAIN")))
	case !listed && !complete(v.wanted(n)):
		return checks.Advise("in " + hostsFile + ", give " + n.Name + " one line, with the address that the platform uses (ip -br -4 address)")
	}
	var fix checks.Remedy
	if v.Hostname != "" && !strings.EqualFold(v.Hostname, n.Name) {
		fix = checks.SetHostnameRemedy(v.scope.Vantage(v.Vantage), v.Hostname)
	}
	if listed {
		return fix.Then(v.disown())
	}
	return fix.Then(v.about(v.disown().Then(v.list(n)), n))
}

// disown takes the node's own names off the loopback lines, and leaves localhost alone.
func (v view) disown() checks.Remedy {
	names := append(v.ownNames(), short(v.Vantage))
	isOwn := func(name string) bool {
		return slices.ContainsFunc(names, func(own string) bool { return strings.EqualFold(own, name) })
	}
	var fix checks.Remedy
	for _, l := range xslices.Filter(v.lines, onLoopback) {
		switch own := xslices.Filter(l.Names, isOwn); {
		case len(own) == 0 || len(fix) >= few:
		case len(own) == len(l.Names):
			fix = fix.Then(comment(l))
		default:
			fix = fix.Then(edit(l, without(l, own...)))
		}
	}
	return fix
}

// localhostFix leaves localhost on one line. A file full of it is for a person.
func localhostFix(missing bool, others []platform.HostsLine) checks.Remedy {
	if len(others) > most {
		return localhost.Remedy
	}
	const keepFirst = `0,/^\s*127\.0\.0\.1\s([^#]*\s)?localhost(\s|$)/{//b}; `
	var fix checks.Remedy
	for _, l := range others {
		switch l.Address {
		case netip.IPv6Loopback():
			address, _, _ := strings.Cut(words(l), " ")
			fix = fix.Then(edit(l, `/^\s*`+address+`\s(.*\s)?localhost(\s|$)/c ::1 ip6-localhost ip6-loopback`))
		case localAddress:
			fix = fix.Then(edit(l, keepFirst+without(l, "localhost")))
		default:
			fix = fix.Then(edit(l, without(l, "localhost")))
		}
	}
	if missing {
		fix = fix.Then(add(localAddress, "localhost"))
	}
	return slices.Compact(fix)
}
