package hosts

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judgeOwnHostname judges how the file resolves the name of the node that it belongs to.
func (f nodeHostsFile) judgeOwnHostname() checks.Finding {
	name := f.Vantage
	want := f.expectedLine(f.owningNode())
	identity := f.scope.Identity(name)
	lines := f.lookup(name)
	ipv4Lines := xslices.Filter(lines, isIPv4Line)
	loopbackLines := xslices.Filter(f.linesWithOwnHostnames(), isLoopbackLine)

	switch {
	case isLocalhostName(name):
		return ownHostnameCheck.Fail(f, name, "this node is called %s, which is not a usable hostname", name).
			WithRemedy(f.renameMachineRemedy())

	case identity.BlamesAnsibleHost, identity.MayBeOtherMachine && !slices.ContainsFunc(lines, isNonLoopbackIPv4Line):
		return f.failIdentityConflict()

	case len(loopbackLines) > 0:
		finding := ownHostnameCheck.Fail(f, name,
			"/etc/hosts maps the hostname to the loopback address %s, but Carbonio needs the real IP address",
			loopbackLines[0].Address).
			Got("%s", formatLines(loopbackLines[0])).
			Want("%s", want)
		finding = headline.Mark(finding, "the hostname maps to a loopback address", "the hostname maps to the right IP")
		return f.withCorrection(finding, f.addOwnHostname())

	case len(lines) == 0:
		finding := ownHostnameCheck.Fail(f, name, "the node's hostname is missing from %s", hostsPath).
			Want("%s", want)
		finding = headline.Mark(finding, "the hostname is not in the hosts file", "the hostname is now in the hosts file")
		return f.withSyntaxCauses(f.withCorrection(finding, f.addOwnHostname()), name)

	case len(ipv4Lines) == 0:
		finding := ownHostnameCheck.Fail(f, name, "the node's hostname has no IPv4 address in /etc/hosts").
			Got("%s", formatLines(lines[0])).
			Want("%s", want)
		return f.withCorrection(finding, f.dropIPv6(lines[0], name)).
			CausedBy(ipv6Check.Ref(lineLocation(lines[0])))
	}
	return f.judgeOwnHostnameLine(ipv4Lines[0], want)
}

// failIdentityConflict returns the failure for a machine that may not be the node that it was checked as.
// Its /etc/hosts cannot be judged until that is settled.
func (f nodeHostsFile) failIdentityConflict() checks.Finding {
	ipv4Addresses := xslices.Filter(f.Addresses, netip.Addr.Is4)
	return ownHostnameCheck.Fail(f, f.Vantage, "%s", f.scope.Identity(f.Vantage).Conflict).
		Got("hostname %s, with %s", truncateText(f.Hostname), cmp.Or(formatList(ipv4Addresses), "no IPv4 address")).
		Want("the inventory, DNS and the hostname all identify the same machine").
		WithRemedy(fix.IdentityConflictRemedy(f.scope, f.Vantage))
}

// judgeOwnHostnameLine judges the IPv4 line that resolves the local node's name. want is the line that the node should
// have.
func (f nodeHostsFile) judgeOwnHostnameLine(line platform.HostsLine, want string) checks.Finding {
	name := f.Vantage
	address := line.Address
	isLocalAddress := slices.Contains(f.Addresses, address)

	switch {
	case !isLocalAddress && f.looksCloned():
		return f.judgeClonedMachine(line)

	case !isLocalAddress && len(f.Addresses) > 0:
		finding := ownHostnameCheck.Fail(f, name,
			"/etc/hosts maps the hostname to %s, but this node only has %s", address, listInSentence(f.Addresses)).
			Got("%s", formatLines(line)).
			Want("%s", want)
		finding = headline.Mark(finding, "the hostname maps to a wrong IP address", "the hostname maps to the right IP")
		return f.withCorrection(finding, f.correctAddress(f.owningNode(), line)).
			CausedBy(crossNodeAgreementCheck.Ref(name)).
			CausedBy(f.offlineCauses()...)

	case !strings.EqualFold(line.Names[0], name):
		entry := f.entryWithNameFirst(line, name)
		finding := ownHostnameCheck.Fail(f, name,
			"/etc/hosts lists the name %s first, so the system mistakes it for the node's FQDN", truncateText(line.Names[0])).
			Got("%s", formatLines(line)).
			Want("%s", truncateText(entry.String()))
		return f.withCorrection(finding, f.replaceNodeLine(line, entry))

	case line.Names[0] != name:
		entry := f.newEntry(address, append([]string{name}, otherNamesOnLine(line, name)...)...)
		finding := ownHostnameCheck.Fail(f, name,
			"the system reports the full name %s, but Carbonio's installer requires exactly %s",
			truncateText(line.Names[0]), name).
			Got("%s", formatLines(line)).
			Want("%s", truncateText(entry.String()))
		return f.withCorrection(finding, f.replaceNodeLine(line, entry))

	case f.machineError.Code != "" || len(f.Addresses) == 0:
		reason := errortext.Clause(cmp.Or(f.machineError.String(), "no interface is up"))
		return ownHostnameCheck.Unknown(f, name, "could not check the /etc/hosts entry for %s because %s", name, reason).
			CausedBy(f.offlineCauses()...)

	case f.isRenamedAtBoot():
		finding := ownHostnameCheck.Warn(f, name,
			"after a reboot, this node will be called %s, which does not match its line in %s",
			f.StaticHostname, hostsPath).
			Got("%s in /etc/hostname", f.StaticHostname).
			Want("%s", name)
		return f.withCorrection(finding, correction{
			advice:         fix.HostnameRemedy(f.scope, name, f.Hostname),
			renamesMachine: fix.MayRename(f.scope, name),
		})
	}
	return ownHostnameCheck.Pass(f, name, "%s resolves to %s, which is its own address", name, address)
}

// offlineCauses returns a reference to the finding on the default route, if the machine has no IPv4 address at all.
func (f nodeHostsFile) offlineCauses() []checks.FindingRef {
	if f.machineError.Code != "" || slices.ContainsFunc(f.Addresses, netip.Addr.Is4) {
		return nil
	}
	return []checks.FindingRef{checks.DefaultRouteRef(f.Vantage)}
}

// otherNodeWithThisAddress returns the name of another node whose address is on an interface of the probed node, or ""
// if there is none.
func (f nodeHostsFile) otherNodeWithThisAddress() string {
	for _, node := range f.scope.Topology.Nodes {
		if slices.Contains(f.Addresses, node.Address) && platform.IsValidFQDN(node.Name) && !f.isOwningNode(node.Name) {
			return node.Name
		}
	}
	return ""
}

// looksCloned reports whether the probed node looks like a copy of another node: it has the other node's address, and
// no probe results exist under the other node's name.
func (f nodeHostsFile) looksCloned() bool {
	other := f.otherNodeWithThisAddress()
	return other != "" && f.isOwningNode(f.Hostname) &&
		!slices.ContainsFunc(f.scope.Vantages, func(vantage checks.Vantage) bool { return vantage.Node == other })
}

// judgeClonedMachine returns the failure for a machine with one node's name and another node's address. The remedy does
// not edit /etc/hosts, because a line with the machine's current address would give two nodes the same address.
func (f nodeHostsFile) judgeClonedMachine(line platform.HostsLine) checks.Finding {
	other := f.otherNodeWithThisAddress()
	remedy := checks.Fixf("If this machine should be %s, assign it the address %s, or correct the entries for both "+
		"nodes in /etc/hosts.",
		f.Vantage, line.Address)

	// Renaming is only safe before the installation, because Carbonio identifies a node by its name.
	if f.scope.Vantage(f.Vantage).Phase == checks.Preinstall {
		remedy = remedy.Then(f.renameMachineRemedy())
	}

	return ownHostnameCheck.Fail(f, f.Vantage, "this machine is named %s, but its IP address belongs to %s", f.Vantage, other).
		Got("%s", formatList(f.Addresses)).
		Want("a hostname and an IP address that belong to the same node").
		WithRemedy(remedy).
		CausedBy(crossNodeAgreementCheck.Ref(f.Vantage))
}

// isRenamedAtBoot reports whether /etc/hostname gives the node a different name at the next boot.
// The short form of the current name does not count as different, because /etc/hosts expands it.
func (f nodeHostsFile) isRenamedAtBoot() bool {
	static := f.StaticHostname
	if !strings.Contains(static, ".") {
		return static != "" && !strings.EqualFold(static, platform.ShortHostname(f.Hostname))
	}
	return !f.isOwningNode(static) && !strings.EqualFold(static, f.Hostname)
}

// ownHostnames returns the node's full name and its kernel host name, both now and after a reboot.
// The kernel host name matters because the service mesh resolves it.
func (f nodeHostsFile) ownHostnames() []string {
	return xslices.Filter([]string{f.Vantage, f.Hostname, f.StaticHostname}, func(name string) bool {
		return name != "" && !isLocalhostName(name)
	})
}

func (f nodeHostsFile) linesWithOwnHostnames() []platform.HostsLine {
	var lines []platform.HostsLine
	for _, name := range f.ownHostnames() {
		lines = append(lines, f.lookup(name)...)
	}
	return lines
}
