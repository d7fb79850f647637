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

var localhostAddress = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// expectedAddress returns the address that the platform uses for the given node, or the zero address if it is not
// known. The second result is true if the address is only a guess from ansible_host in the inventory, which may be on a
// management network.
func (f nodeHostsFile) expectedAddress(node platform.Node) (address netip.Addr, guessed bool) {
	actual := f.interfaceAddresses[strings.ToLower(node.Name)]
	actualIPv4 := xslices.Filter(actual, netip.Addr.Is4)
	if len(actualIPv4) == 1 {
		return actualIPv4[0], false
	}
	if private := xslices.Filter(actualIPv4, netip.Addr.IsPrivate); len(private) == 1 {
		return private[0], false
	}

	// Take the node's address from the topology, unless it is a loopback address. A loopback address there was read
	// from the faulty /etc/hosts itself.
	stated := node.Address
	if stated.IsLoopback() {
		stated = netip.Addr{}
	}
	if len(actual) == 0 || slices.Contains(actualIPv4, stated) {
		return stated, node.HasGuessedAddress()
	}
	return netip.Addr{}, false
}

// isAddressGuessed reports whether the node's expected address comes only from ansible_host in the inventory.
func (f nodeHostsFile) isAddressGuessed(node platform.Node) bool {
	_, guessed := f.expectedAddress(node)
	return guessed
}

// expectedLine returns the /etc/hosts line that node should have.
func (f nodeHostsFile) expectedLine(node platform.Node) string {
	address, _ := f.expectedAddress(node)
	return formatHostsLine(address, node.Name)
}

// manualRemedyIfAddressGuessed returns the remedy. If the address of any of the nodes is only a guess, it marks the
// remedy so that only a person runs it and no playbook does.
func (f nodeHostsFile) manualRemedyIfAddressGuessed(remedy checks.Remedy, nodes ...platform.Node) checks.Remedy {
	if slices.ContainsFunc(nodes, f.isAddressGuessed) {
		return markRemedyManual(remedy)
	}
	return remedy
}

// findLineLackingFQDN returns the line that has the given node's address but lacks a fully qualified node name.
func (f nodeHostsFile) findLineLackingFQDN(node platform.Node) (platform.HostsLine, bool) {
	address, _ := f.expectedAddress(node)
	line, found := f.firstLineByAddress[address]
	return line, found && !slices.ContainsFunc(line.Names, f.isNodeName)
}

// addNodeRemedy returns a remedy that gives node one line with its full and its short name.
func (f nodeHostsFile) addNodeRemedy(node platform.Node) checks.Remedy {
	if !platform.IsValidFQDN(node.Name) {
		return nil
	}
	if line, found := f.findLineLackingFQDN(node); found {
		return f.manualRemedyIfAddressGuessed(replaceLineRemedy(line, formatLineWithNameFirst(line, node.Name)), node)
	}

	address, _ := f.expectedAddress(node)
	return f.manualRemedyIfAddressGuessed(appendLineRemedy(address, node.Name), node)
}

// addNodesRemedy returns a remedy that gives each of the nodes a line. A node that is listed already keeps its line.
func (f nodeHostsFile) addNodesRemedy(nodes []platform.Node) checks.Remedy {
	var addLocalhost checks.Remedy
	if f.Text == "" {
		addLocalhost = appendLineRemedy(localhostAddress, "localhost")
	}

	var newLines []string
	var specialCases checks.Remedy
	for _, node := range nodes {
		_, hasIncompleteLine := f.findLineLackingFQDN(node)
		if !hasIncompleteLine && platform.IsValidFQDN(node.Name) && isLineSafeForShell(f.expectedLine(node)) {
			newLines = append(newLines, f.expectedLine(node))
		} else if len(f.lookup(node.Name)) == 0 {
			specialCases = specialCases.Then(f.addNodeRemedy(node))
		}
	}
	return addLocalhost.Then(f.manualRemedyIfAddressGuessed(appendLinesRemedy(newLines), nodes...), specialCases)
}

// correctAddressRemedy returns a remedy that puts the right address on a node's line.
// If the line also names another machine, the remedy is a manual edit.
func (f nodeHostsFile) correctAddressRemedy(node platform.Node, line platform.HostsLine) checks.Remedy {
	switch {
	case isLoopbackLine(line) && f.isOwningNode(node.Name):
		return f.addOwnHostnameRemedy()
	case len(otherNamesOnLine(line, node.Name)) > 0:
		return manualEditRemedy(line)
	}
	return f.manualRemedyIfAddressGuessed(replaceLineRemedy(line, f.expectedLine(node)), node)
}

// correctAllFilesRemedy returns a remedy that corrects every /etc/hosts in which the node's address is none of its
// actual interface addresses. It returns nil if those addresses are not known.
func (fleet allHostsFiles) correctAllFilesRemedy(node platform.Node, actual []netip.Addr) checks.Remedy {
	if len(actual) == 0 {
		return nil
	}

	var remedy checks.Remedy
	for _, file := range fleet.files {
		lines := xslices.Filter(file.lookup(node.Name), isNonLoopbackIPv4Line)
		if len(lines) == 0 || slices.Contains(actual, lines[0].Address) {
			continue
		}

		// Label every step of the remedy with the node whose file is wrong, even a step that is advice and not a
		// command.
		for _, step := range file.correctAddressRemedy(node, lines[0]).Then(fleet.persistRemedies[file.Vantage]) {
			step.Node = file.Vantage
			step.Here = false
			remedy = append(remedy, step)
		}
	}
	return remedy
}

// keepOneLineRemedy returns a remedy that comments out the wrong lines of a name with several addresses.
// If it is not certain which line is right, it returns the check's default remedy.
func (f nodeHostsFile) keepOneLineRemedy(name string) checks.Remedy {
	expected, _ := f.expectedAddress(f.scope.Node(f.nodeNames[name]))
	actual := f.interfaceAddresses[name]
	lines := xslices.Filter(f.linesByName[name], isIPv4Line)
	wrong := xslices.Filter(lines, func(line platform.HostsLine) bool { return line.Address != expected })

	mayBeNeeded := func(line platform.HostsLine) bool {
		return len(otherNamesOnLine(line, name)) > 0 || slices.Contains(actual, line.Address)
	}
	rightLineIsKnown := len(actual) > 0 && len(wrong) < len(lines)
	if !rightLineIsKnown || len(wrong) > maxListedItems || slices.ContainsFunc(wrong, mayBeNeeded) {
		return duplicatesCheck.Remedy
	}

	var remedy checks.Remedy
	for _, line := range wrong {
		remedy = remedy.Then(commentOutRemedy(line))
	}
	return remedy
}

// dropIPv6Remedy returns a remedy that comments out an IPv6 line of /etc/hosts. If the given name is a node without an
// IPv4 line, the remedy also adds such a line. If the name is not a node, the remedy is marked as manual, because only
// a person can know whether the IPv6 line is still needed.
func (f nodeHostsFile) dropIPv6Remedy(line platform.HostsLine, name string) checks.Remedy {
	if !f.isNodeName(name) {
		return markRemedyManual(commentOutRemedy(line))
	}

	node := f.scope.Node(f.nodeNames[normalizeName(name)])
	switch {
	case slices.ContainsFunc(f.lookup(node.Name), isIPv4Line):
		return commentOutRemedy(line)
	case !platform.IsValidFQDN(node.Name) || !isLineSafeForShell(f.expectedLine(node)):
		return manualEditRemedy(line)
	}
	return f.manualRemedyIfAddressGuessed(commentOutRemedy(line).Then(f.addNodeRemedy(node)), node)
}

// renameMachineRemedy returns a remedy that changes this machine's host name. If the machine has the address of another
// node, the new name is that node's name. Otherwise the remedy is only advice.
func (f nodeHostsFile) renameMachineRemedy() checks.Remedy {
	if name := f.otherNodeWithThisAddress(); name != "" {
		return checks.RunHere("hostnamectl set-hostname " + name)
	}
	return checks.Advise("give the node its full name, as in the inventory: hostnamectl set-hostname NAME.DOMAIN")
}

// addOwnHostnameRemedy returns a remedy that sets the host name, removes the node's names from the loopback lines of
// /etc/hosts, and gives the node one line. The remedy never leaves the node without a line, because a name that does
// not resolve at all is worse than a name on a loopback address.
func (f nodeHostsFile) addOwnHostnameRemedy() checks.Remedy {
	node := f.owningNode()
	isListed := slices.ContainsFunc(f.lookup(node.Name), isNonLoopbackIPv4Line)

	switch {
	case !checks.IsShellSafe(node.Name):
		return nil
	case isLocalhostName(node.Name):
		return f.renameMachineRemedy()
	case !platform.IsValidFQDN(node.Name):
		address, _ := f.expectedAddress(node)
		short := platform.ShortHostname(node.Name)
		return checks.Advise(fmt.Sprintf("first give the node its full name:\n  hostnamectl set-hostname %s.DOMAIN\n"+
			"then make this its only line in %s:\n  %s", short, hostsPath, formatHostsLine(address, short+".DOMAIN")))
	case !isListed && !isLineSafeForShell(f.expectedLine(node)):
		return checks.Advise("in " + hostsPath + ", give " + node.Name +
			" one line, with the address that the platform uses (ip -br -4 address)")
	}

	var remedy checks.Remedy
	if f.Hostname != "" && !strings.EqualFold(f.Hostname, node.Name) {
		remedy = checks.SetHostnameRemedy(f.scope.Vantage(f.Vantage), f.Hostname)
	}
	if isListed {
		return remedy.Then(f.removeSelfFromLoopbackRemedy())
	}
	return remedy.Then(f.manualRemedyIfAddressGuessed(f.removeSelfFromLoopbackRemedy().Then(f.addNodeRemedy(node)), node))
}

// removeSelfFromLoopbackRemedy returns a remedy that removes the local node's names from the loopback lines.
// It leaves localhost and other names in place.
func (f nodeHostsFile) removeSelfFromLoopbackRemedy() checks.Remedy {
	localNames := append(f.ownHostnames(), platform.ShortHostname(f.Vantage))
	isLocalName := func(name string) bool {
		return slices.ContainsFunc(localNames, func(local string) bool { return strings.EqualFold(local, name) })
	}

	var remedy checks.Remedy
	for _, line := range xslices.Filter(f.lines, isLoopbackLine) {
		names := xslices.Filter(line.Names, isLocalName)
		if len(names) == 0 || len(remedy) >= maxListedItems {
			continue
		}

		if len(names) == len(line.Names) {
			remedy = remedy.Then(commentOutRemedy(line))
		} else {
			remedy = remedy.Then(sedRemedy(line, removeNamesScript(line, names...)))
		}
	}
	return remedy
}

// localhostRemedy returns a remedy that removes localhost from the surplus lines, and adds a localhost line if none
// exists. For a file with very many surplus lines, it returns the check's default remedy.
func localhostRemedy(missing bool, surplus []platform.HostsLine) checks.Remedy {
	if len(surplus) > maxFindingsPerCheck {
		return localhostCheck.Remedy
	}

	const skipFirstCorrectLine = `0,/^\s*127\.0\.0\.1\s([^#]*\s)?localhost(\s|$)/{//b}; `
	var remedy checks.Remedy
	for _, line := range surplus {
		script := removeNamesScript(line, "localhost")
		switch line.Address {
		case netip.IPv6Loopback():
			address, _, _ := strings.Cut(lineTextWithoutComment(line), " ")
			script = `/^\s*` + address + `\s(.*\s)?localhost(\s|$)/c ::1 ip6-localhost ip6-loopback`
		case localhostAddress:
			script = skipFirstCorrectLine + script
		}
		remedy = remedy.Then(sedRemedy(line, script))
	}

	if missing {
		remedy = remedy.Then(appendLineRemedy(localhostAddress, "localhost"))
	}
	return slices.Compact(remedy)
}
