package hosts

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// judgeSelf judges the line that gives the node its own name.
func (v view) judgeSelf() checks.Finding {
	name := v.Vantage
	want := v.wanted(v.node())
	lines := v.lookup(name)
	v4, loopback := xslices.Filter(lines, isIPv4), xslices.Filter(v.ownLines(), onLoopback)
	switch {
	case strings.EqualFold(short(name), "localhost"):
		return self.Fail(v, name, "this node has no proper host name: it is called %s", name).WithRemedy(v.rename())
	case len(loopback) > 0:
		return self.Fail(v, name, "the node's own name has the loopback address %s, which the mesh and carbonio-bootstrap refuse", loopback[0].Address).
			Got("%s", shown(loopback[0])).Want("%s", want).WithRemedy(v.listSelf())
	case len(lines) == 0:
		return v.blame(self.Fail(v, name, "the node's own name is not in %s", hostsFile).Want("%s", want).WithRemedy(v.listSelf()), name)
	case len(v4) == 0:
		return self.Fail(v, name, "the node's own name has no IPv4 address").
			Got("%s", shown(lines[0])).Want("%s", want).WithRemedy(v.dropIPv6(lines[0], name)).CausedBy(ipv6.Ref(at(lines[0])))
	}
	return v.judgeOwnLine(v4[0], want)
}

// owner is the other node that has one of this machine's addresses; empty where none has.
func (v view) owner() string {
	for _, n := range v.scope.Topology.Nodes {
		if slices.Contains(v.Addresses, n.Address) && platform.ValidFQDN(n.Name) && !strings.EqualFold(n.Name, v.Vantage) {
			return n.Name
		}
	}
	return ""
}

// rename gives the machine the name that the platform has for one of its addresses.
func (v view) rename() checks.Remedy {
	if owner := v.owner(); owner != "" {
		return checks.RunHere("hostnamectl set-hostname " + owner)
	}
	return checks.Advise("give the node its full name, as in the inventory: hostnamectl set-hostname NAME.DOMAIN")
}

// cloned says whether the machine has the address of another node, for which nobody else looked.
func (v view) cloned() bool {
	owner := v.owner()
	return owner != "" && strings.EqualFold(v.Hostname, v.Vantage) &&
		!slices.ContainsFunc(v.scope.Vantages, func(other checks.Vantage) bool { return other.Node == owner })
}

// judgeClone leaves the file alone: a line for this address would give two nodes the same.
func (v view) judgeClone(l platform.HostsLine) checks.Finding {
	fix := checks.Advise(fmt.Sprintf("if this machine is %s, give it the address %s, or correct the lines of both nodes", v.Vantage, l.Address))
	if v.scope.Vantage(v.Vantage).Phase == checks.Preinstall { // later, Carbonio knows the node by its name
		fix = fix.Then(checks.Advise("if it is "+v.owner()+":"), v.rename())
	}
	return self.Fail(v, v.Vantage, "this machine has the name of %s, but the address of %s", v.Vantage, v.owner()).
		Got("%s", some(v.Addresses)).Want("the name and the address of one node").WithRemedy(fix, v.Vantage).CausedBy(agreement.Ref(v.Vantage))
}

// judgeOwnLine judges the line on which the node's own name is found.
func (v view) judgeOwnLine(l platform.HostsLine, want string) checks.Finding {
	name, a := v.Vantage, l.Address
	switch {
	case !slices.Contains(v.Addresses, a) && v.cloned():
		return v.judgeClone(l)
	case len(v.Addresses) > 0 && !slices.Contains(v.Addresses, a):
		return self.Fail(v, name, "%s is not an address of this node, which has %s", a, some(v.Addresses)).
			Got("%s", shown(l)).Want("%s", want).WithRemedy(v.readdress(v.node(), l)).CausedBy(agreement.Ref(name))
	case !strings.EqualFold(l.Names[0], name):
		want = line(a, append([]string{name}, l.Names...)...)
		return self.Fail(v, name, "%s comes before the node's full name, so `hostname -f` returns it", clip(l.Names[0])).
			Got("%s", shown(l)).Want("%s", clip(want)).WithRemedy(rewrite(l, want))
	case l.Names[0] != name:
		want = line(a, append([]string{name}, others(l, name)...)...)
		return self.Fail(v, name, "`hostname -f` returns %s, and the playbook compares it with %s letter by letter", clip(l.Names[0]), name).
			Got("%s", shown(l)).Want("%s", clip(want)).WithRemedy(rewrite(l, want))
	case v.machineUnseen.Code != "" || len(v.Addresses) == 0:
		return self.Unknown(v, name, "could not check the line of %s: %s", name, cmp.Or(v.machineUnseen.String(), "no interface is up"))
	case v.renamed():
		return self.Warn(v, name, "after a reboot this node is called %s, which is not the name on its line in %s", v.Static, hostsFile).
			Got("/etc/hostname: %s", v.Static).Want("%s", name).WithRemedy(checks.SetHostnameRemedy(v.scope.Vantage(name), v.Hostname))
	}
	return self.Pass(v, name, "%s is %s, an address of this node", name, a)
}

// renamed says whether the node gets another name at the next boot. A short one is the
// same as the full one that /etc/hosts has for it.
func (v view) renamed() bool {
	if !strings.Contains(v.Static, ".") {
		return v.Static != "" && !strings.EqualFold(v.Static, short(v.Hostname))
	}
	return !strings.EqualFold(v.Static, v.Vantage) && !strings.EqualFold(v.Static, v.Hostname)
}

// others are the names on a line that are not the node's, in whatever case.
func others(l platform.HostsLine, name string) []string {
	return xslices.Filter(l.Names, func(n string) bool { return !strings.EqualFold(n, name) && !strings.EqualFold(n, short(name)) })
}

// ownNames are the node's full name, and its host name in the kernel, now and after a reboot,
// which the mesh looks up.
func (v view) ownNames() []string {
	return xslices.Filter([]string{v.Vantage, v.Hostname, v.Static}, func(name string) bool {
		return name != "" && !strings.EqualFold(short(name), "localhost")
	})
}

func (v view) ownLines() []platform.HostsLine {
	var out []platform.HostsLine
	for _, name := range v.ownNames() {
		out = append(out, v.lookup(name)...)
	}
	return out
}

const guessed = "guessed from ansible_host: do not use it if it is on a management network"

// judgeNode judges what the file says of one node. own are the addresses of the
// node's interfaces, if it looked too.
func (v view) judgeNode(n platform.Node, own []netip.Addr) checks.Finding {
	lines := v.lookup(n.Name)
	v4 := xslices.Filter(lines, isIPv4)
	switch {
	case len(lines) == 0:
		f := nodes.Fail(v, n.Name, "%s is not in %s", n.Name, hostsFile).Want("%s", clip(v.wanted(n))).WithRemedy(v.list(n))
		if _, guess := v.addressOf(n); guess {
			f = f.WithEvidence("address", guessed)
		}
		return v.blame(f, n.Name).CausedBy(v.ownLine(n)...)
	case len(v4) == 0:
		return nodes.Fail(v, n.Name, "%s has no IPv4 address in %s", n.Name, hostsFile).
			Got("%s", shown(lines[0])).WithRemedy(v.dropIPv6(lines[0], n.Name)).
			CausedBy(append(v.ownLine(n), ipv6.Ref(at(lines[0])))...)
	}
	return v.judgeLine(n, v4[0], own)
}

// ownLine is what explains the line of this node itself: of another it explains nothing, whose
// file is another one.
func (v view) ownLine(n platform.Node) []checks.FindingRef {
	if !strings.EqualFold(n.Name, v.Vantage) {
		return nil
	}
	return []checks.FindingRef{self.Ref(n.Name)}
}

// judgeLine judges the line of a node. The node's own interfaces weigh more than
// the inventory, whose ansible_host may be for administration only. An address that
// was itself read from a file like this one confirms nothing.
func (v view) judgeLine(n platform.Node, l platform.HostsLine, own []netip.Addr) checks.Finding {
	a := l.Address
	stated := n.AddressFrom == "ansible_host"
	switch {
	case a.IsLoopback() || a.IsUnspecified() || a.IsMulticast():
		return v.wrong(n, l, fmt.Sprintf("%s cannot be the address of %s", a, n.Name))
	case len(own) > 0 && !slices.Contains(own, a):
		return v.wrong(n, l, fmt.Sprintf("%s is not an address of %s, which has %s", a, n.Name, some(own)))
	case len(own) == 0 && stated && a != n.Address:
		return v.wrong(n, l, fmt.Sprintf("%s is %s here and %s in the inventory", n.Name, a, n.Address))
	case !strings.EqualFold(n.Name, v.Vantage) && !strings.EqualFold(l.Names[0], n.Name): // of itself it is hosts.self that says so
		want := line(a, append([]string{n.Name}, l.Names...)...)
		return nodes.Warn(v, n.Name, "%s comes before the full name %s on the line of %s", clip(l.Names[0]), n.Name, a).
			Got("%s", shown(l)).Want("%s", clip(want)).WithRemedy(rewrite(l, want))
	case len(own) > 0:
		return nodes.Pass(v, n.Name, "%s is one of its addresses", a)
	case stated:
		return nodes.Pass(v, n.Name, "%s is its address in the inventory", a)
	}
	return nodes.Pass(v, n.Name, "%s is listed", a)
}

// wrong fails the line of a node that should have another address.
func (v view) wrong(n platform.Node, l platform.HostsLine, message string) checks.Finding {
	return nodes.Fail(v, n.Name, "%s", message).Got("%s", shown(l)).Want("%s", clip(v.wanted(n))).
		WithRemedy(v.readdress(n, l)).CausedBy(append(v.ownLine(n), agreement.Ref(n.Name))...)
}

func (v view) judgeDuplicates() []checks.Finding {
	var out []checks.Finding
	if !v.unique {
		out = append(v.namesTwice(), v.addressesShared()...)
		v.unique = len(out) == 0
	}
	return v.orPass(duplicates, out, "no name has two addresses, and no two nodes share one")
}

// namesTwice finds names with several IPv4 addresses: wrong for a node, and for any
// other name at least doubtful. localhost has its own check.
func (v view) namesTwice() []checks.Finding {
	var out []checks.Finding
	for _, name := range slices.Sorted(maps.Keys(v.named)) {
		var addresses []netip.Addr
		var lines []string
		for _, l := range v.named[name] {
			if isIPv4(l) && !slices.Contains(addresses, l.Address) {
				addresses = append(addresses, l.Address)
				lines = append(lines, at(l))
			}
		}
		if len(addresses) < 2 || name == "localhost" || v.shortened(name) {
			continue
		}
		f := say(duplicates, v.isNode(name))(v, clip(name), "%s has %d addresses: %s", clip(name), len(addresses), some(addresses)).
			Got("%s", strings.Join(lines, ", ")).Want("only one of these lines").WithRemedy(v.keepOne(name))
		if strings.EqualFold(name, v.Vantage) {
			f = f.CausedBy(self.Ref(v.Vantage))
		}
		out = append(out, f)
	}
	return out
}

// shortened says whether each line with the name has its full form too: what is
// wrong with it is then said of that.
func (v view) shortened(name string) bool {
	return !slices.ContainsFunc(v.named[name], func(l platform.HostsLine) bool {
		return !slices.ContainsFunc(l.Names, func(n string) bool { return strings.HasPrefix(strings.ToLower(n), name+".") })
	})
}

// addressesShared finds addresses that two nodes have, or that an earlier line than
// the node's gives another name.
func (v view) addressesShared() []checks.Finding {
	owners := map[netip.Addr][]string{} // the nodes with the address
	last := map[netip.Addr]platform.HostsLine{}
	for _, l := range v.lines {
		if !l.Read() || !isIPv4(l) || onLoopback(l) || l.Address.IsUnspecified() {
			continue
		}
		for _, name := range l.Names {
			if node, ok := v.nodes[strings.ToLower(name)]; ok && !slices.Contains(owners[l.Address], node) {
				owners[l.Address], last[l.Address] = append(owners[l.Address], node), l
			}
		}
	}
	var out []checks.Finding
	for _, a := range slices.SortedStableFunc(maps.Keys(owners), netip.Addr.Compare) {
		switch l, own := v.first[a], last[a]; {
		case len(owners[a]) > 1:
			f := duplicates.Fail(v, a.String(), "%s is the address of %d nodes: %s", a, len(owners[a]), some(owners[a])).WithRemedy(byHand(own))
			for _, n := range owners[a] { // which of them is wrong may be known
				f = f.CausedBy(nodes.Ref(n))
			}
			out = append(out, f)
		case l.Line != own.Line:
			out = append(out, duplicates.Warn(v, a.String(), "%s resolves to %s: its line comes before the line of %s", a, clip(l.Names[0]), owners[a][0]).
				Got("%s before %s", at(l), at(own)).Want("%s", clip(line(a, slices.Concat(own.Names, l.Names)...))).WithRemedy(byHand(l)))
		}
	}
	return out
}

// judgeAgreement compares the address of each node in the files of all.
func (f fleet) judgeAgreement(t platform.Topology) []checks.Finding {
	switch len(f.views) + len(f.unseen) {
	case 0:
		return nil
	case 1:
		return []checks.Finding{agreement.Skip(checks.Unobserved(""), hostsFile, "only one node's file was seen: nothing to compare")}
	}
	var out []checks.Finding
	proof := checks.Combine(f.views...).PlatformWide()
	for _, n := range t.Nodes {
		on := map[netip.Addr][]string{} // the nodes with each address
		for _, v := range f.views {
			// A loopback address is each node's own affair: hosts.self and hosts.nodes.
			if lines := xslices.Filter(v.lookup(n.Name), outside); len(lines) > 0 {
				on[lines[0].Address] = append(on[lines[0].Address], v.Vantage)
			}
		}
		out = append(out, f.judgeAddresses(proof, n, on))
	}
	return out
}

// judgeAddresses judges the addresses that a node has on others.
func (f fleet) judgeAddresses(proof checks.Provenance, n platform.Node, on map[netip.Addr][]string) checks.Finding {
	addresses := slices.SortedStableFunc(maps.Keys(on), netip.Addr.Compare)
	var saw []string
	own := f.own[strings.ToLower(n.Name)]
	for _, a := range addresses {
		saw = append(saw, fmt.Sprintf("%s on %s", a, some(on[a])))
	}
	switch {
	case len(addresses) > 1:
		out := agreement.Fail(proof, n.Name, "the nodes disagree about the address of %s: %s", n.Name, some(addresses)).
			Got("%s", strings.Join(saw, "\n"))
		if fix := f.reconcile(n, own); len(fix) > 0 {
			return out.Want("%s", some(own)).WithRemedy(fix)
		}
		return out.Want("the same address on every node").
			WithRemedy(checks.RunOn(n.Name, "ip -br -4 address   # then correct the lines of the nodes above that have another").Repeatable())
	case len(f.unseen) > 0:
		return agreement.Unknown(proof, n.Name, "the files that were read agree about %s, but the file of %s could not be read", n.Name, some(f.unseen))
	case len(addresses) == 0:
		return agreement.Skip(proof, n.Name, "no node has %s in its %s", n.Name, hostsFile)
	}
	return agreement.Pass(proof, n.Name, "%s is %s on every node that lists it (%d)", n.Name, addresses[0], len(on[addresses[0]]))
}
