package hosts

// This file decides which lines of /etc/hosts to change for the nodes. A node's address comes only from its identity,
// and is never guessed.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// newEntry returns the entry for an address and its names, in the order that the Carbonio manual requires: the full
// name, the short name, then any other names. It adds the short name unless that may belong to another machine too.
func (f nodeHostsFile) newEntry(address netip.Addr, names ...string) hostsEntry {
	firstDotted := slices.IndexFunc(names, func(name string) bool { return strings.Contains(name, ".") })
	fullName := names[max(firstDotted, 0)]

	leading := []string{fullName}
	if short := platform.ShortHostname(fullName); slices.Contains(names, short) || !f.isShortNameTaken(fullName) {
		leading = append(leading, short)
	}

	return hostsEntry{address, withoutRepeatedNames(append(leading, names...))}
}

// withoutRepeatedNames returns the first occurrence of each name, ignoring case. It modifies names.
func withoutRepeatedNames(names []string) []string {
	isListed := map[string]bool{}
	return slices.DeleteFunc(names, func(name string) bool {
		isRepeated := isListed[strings.ToLower(name)]
		isListed[strings.ToLower(name)] = true
		return isRepeated
	})
}

// isShortNameTaken reports whether the short form of fullName belongs to several nodes, or is on the line of another
// machine.
func (f nodeHostsFile) isShortNameTaken(fullName string) bool {
	short := strings.ToLower(platform.ShortHostname(fullName))
	isOtherMachine := func(line platform.HostsLine) bool {
		return isNonLoopbackIPv4Line(line) && !lineHasName(line, fullName) &&
			line.Address != f.scope.Identity(fullName).Address
	}
	return f.nodesPerShortName[short] > 1 || slices.ContainsFunc(f.lookup(short), isOtherMachine)
}

// expectedEntry returns the entry that node should have. Its address is zero if it is not known.
func (f nodeHostsFile) expectedEntry(node platform.Node) hostsEntry {
	return f.newEntry(f.scope.Identity(node.Name).Address, node.Name)
}

// expectedLine returns the line that node should have, as evidence for a finding. Unlike a remedy, it may show the
// address from ansible_host.
func (f nodeHostsFile) expectedLine(node platform.Node) string {
	if f.isAddressGuessed(node) {
		return f.newEntry(node.Address, node.Name).String()
	}
	return f.expectedEntry(node).String()
}

// isAddressGuessed reports whether ansible_host in the inventory is the only source of an address for a node that was
// not probed.
func (f nodeHostsFile) isAddressGuessed(node platform.Node) bool {
	return node.HasGuessedAddress() && len(f.addressesOf(node)) == 0
}

// entryWithNameFirst returns the entry of line, with fullName moved or added to the front of its names.
func (f nodeHostsFile) entryWithNameFirst(line platform.HostsLine, fullName string) hostsEntry {
	return f.newEntry(line.Address, append([]string{fullName}, line.Names...)...)
}

// addNodes returns the correction that gives each of the nodes a line with its full and its short name.
func (f nodeHostsFile) addNodes(nodes ...platform.Node) correction {
	var additions, completions, questions correction
	var addressless []platform.Node
	for _, node := range nodes {
		entry := f.expectedEntry(node)
		line, hasAddress := f.firstLineByAddress[entry.address]

		switch {
		case !platform.IsValidFQDN(node.Name), slices.ContainsFunc(f.lookup(node.Name), isNonLoopbackIPv4Line):
		case !entry.address.IsValid():
			addressless = append(addressless, node)
		case !hasAddress || slices.ContainsFunc(line.Names, f.isNodeName):
			additions.edits = append(additions.edits, edit{entry: entry})
		case strings.EqualFold(line.Names[0], platform.ShortHostname(node.Name)) || f.isSelfNamed(node.Name):
			completions = completions.then(replaceLine(line, f.entryWithNameFirst(line, node.Name)))
		default:
			questions = questions.then(advise(checks.Fixf(
				"/etc/hosts already has a line for %s with other names. If those names are aliases of %s, put the "+
					"node's full name before them. Otherwise, correct the line.", entry.address, node.Name)))
		}
	}

	additions.advice = appendAdvice(additions.edits)
	return additions.then(completions, questions, advise(f.findAddressesRemedy(addressless)))
}

// appendAdvice returns the advice to append the entries of nodes, or nil if there are none.
func appendAdvice(additions []edit) checks.Remedy {
	switch len(additions) {
	case 0:
		return nil
	case 1:
		return checks.Fixf("Add the line \"%s\" to /etc/hosts.", additions[0].entry)
	}
	return checks.Fixf("Add a line for each missing node to /etc/hosts, with its address, its full name and its short " +
		"name. Use the same lines on all nodes.")
}

// findAddressesRemedy returns the remedy for nodes that need a line but have no certain address, or nil if there are none.
func (f nodeHostsFile) findAddressesRemedy(nodes []platform.Node) checks.Remedy {
	switch {
	case len(nodes) == 0:
		return nil
	case len(nodes) > 1:
		names := xslices.Map(nodes, func(node platform.Node) string { return node.Name })
		return checks.Fixf("Add a line with the address, full name and short name to /etc/hosts for each of these nodes: "+
			"%s. Use the addresses that the nodes use to connect to each other.", formatList(names))
	case f.scope.Identity(nodes[0].Name).MayBeOtherMachine:
		return fix.IdentityConflictRemedy(f.scope, nodes[0].Name)
	}

	return checks.Fixf("Add a line with the address, full name and short name of %s to /etc/hosts. Use its address "+
		"in your own network. The following command lists the node's addresses.", nodes[0].Name).
		InspectOn(nodes[0].Name, "ip -br -4 address")
}

// correctAddress returns the correction that puts the right address on a node's line.
// If the line also names another machine, it is left to a person.
func (f nodeHostsFile) correctAddress(node platform.Node, line platform.HostsLine) correction {
	identity := f.scope.Identity(node.Name)
	isRight := func(other platform.HostsLine) bool { return other.Address == identity.Address }

	switch {
	case identity.MayBeOtherMachine:
		return advise(fix.IdentityConflictRemedy(f.scope, node.Name))
	case isLoopbackLine(line) && f.isOwningNode(node.Name):
		return f.addOwnHostname()
	case !identity.Address.IsValid() && !line.Address.IsGlobalUnicast():
		return advise(checks.Fixf("In /etc/hosts, map %s to its address in your own network. The following "+
			"command lists the node's addresses.", node.Name).InspectOn(node.Name, "ip -br -4 address"))
	case !identity.Address.IsValid() || identity.Address == line.Address:
		return advise(checks.Fixf("Find out which address %s should have. If %s is correct, restore that address on the node, "+
			"and check whether a network interface is down. Otherwise, correct the line in /etc/hosts.", node.Name, line.Address).
			InspectOn(node.Name, "ip -br -4 address"))
	case len(otherNamesOnLine(line, node.Name)) > 0 && slices.ContainsFunc(f.lookup(node.Name), isRight):
		return advise(checks.Fixf("/etc/hosts lists %s twice. Remove that name and its short form from the line for %s, and "+
			"keep the line for %s. If the other names belong to the same node, move them there.", node.Name, line.Address, identity.Address))
	case len(otherNamesOnLine(line, node.Name)) > 0:
		return advise(checks.Fixf("In /etc/hosts, move %s to a line with the address %s. If other names on the old line "+
			"belong to the same node, move them too.", node.Name, identity.Address))
	case slices.ContainsFunc(f.lookup(node.Name), isRight):
		return f.keepOneLine(strings.ToLower(node.Name))
	}

	// The copies of the line go too, or the next one would take its place.
	isCopy := func(other platform.HostsLine) bool {
		return other.Line != line.Line && other.Address == line.Address && len(otherNamesOnLine(other, node.Name)) == 0
	}
	return f.replaceNodeLine(line, f.newEntry(identity.Address, append([]string{node.Name}, line.Names...)...)).
		then(commentOut(nil, xslices.Filter(f.lookup(node.Name), isCopy)...))
}

// correctDisputedAddress returns the correction for a node on whose address the files disagree. It returns false unless
// the right address is known, and this file has one that the node does not have.
func (f nodeHostsFile) correctDisputedAddress(node platform.Node) (correction, bool) {
	actual := f.addressesOf(node)
	lines := xslices.Filter(f.lookup(node.Name), isNonLoopbackIPv4Line)

	isKnown := len(actual) > 0 && f.scope.Identity(node.Name).Address.IsValid()
	if !isKnown || len(lines) == 0 || slices.Contains(actual, lines[0].Address) {
		return correction{}, false
	}
	return f.correctAddress(node, lines[0]), true
}

// keepOneLine returns the correction that comments out the wrong lines of a lower-case name with several addresses.
// If it is not certain which line is right, it has only the check's general remedy.
func (f nodeHostsFile) keepOneLine(name string) correction {
	identity := f.scope.Identity(name)
	actual := f.interfaceAddresses[name]
	lines := xslices.Filter(f.linesByName[name], isIPv4Line)
	wrong := xslices.Filter(lines, func(line platform.HostsLine) bool { return line.Address != identity.Address })

	mayBeNeeded := func(line platform.HostsLine) bool {
		return len(otherNamesOnLine(line, name)) > 0 || slices.Contains(actual, line.Address)
	}
	rightLineIsKnown := identity.IsConfirmed && len(wrong) < len(lines)
	if !rightLineIsKnown || len(wrong) > maxListedItems || slices.ContainsFunc(wrong, mayBeNeeded) {
		return advise(duplicatesCheck.Remedy)
	}
	return commentOut(checks.Fixf("In /etc/hosts, keep only the line that maps %s to %s.", name, identity.Address), wrong...)
}

// mergeLines returns the correction that keeps the first of several lines with one address, and moves the other names
// of the rest there.
func (f nodeHostsFile) mergeLines(lines []platform.HostsLine) correction {
	first := lines[0]
	c := commentOut(checks.Fixf("In /etc/hosts, keep one line for %s, with the names of all these lines.", first.Address), lines[1:]...)

	merged := hostsEntry{first.Address, slices.Clone(first.Names)}
	for _, line := range lines[1:] {
		merged.names = append(merged.names, line.Names...)
	}
	if merged.names = withoutRepeatedNames(merged.names); len(merged.names) > len(first.Names) {
		c.edits = append(c.edits, edit{line: first, entry: merged})
	}
	return c
}

// dropIPv6 returns the correction that comments out an IPv6 line. If the given name is a node without an IPv4 line, it
// first adds such a line. A line with other names is left to a person, who must know whether they are still needed.
func (f nodeHostsFile) dropIPv6(line platform.HostsLine, name string) correction {
	if !f.isNodeName(name) {
		return advise(checks.Fixf("Comment out the line in /etc/hosts, unless a program needs the names on that line."))
	}

	node := f.scope.Node(f.nodeNames[normalizeName(name)])
	drop := commentOut(checks.Fixf("Comment out the IPv6 line for %s in /etc/hosts.", node.Name), line)
	if len(otherNamesOnLine(line, node.Name)) > 0 {
		drop = advise(checks.Fixf("Edit /etc/hosts, and remove %s and its short name from the line with the IPv6 address.", node.Name))
	}

	switch {
	case slices.ContainsFunc(f.lookup(node.Name), isIPv4Line):
		return drop
	case !platform.IsValidFQDN(node.Name):
		return advise(manualEditRemedy(line))
	case !f.expectedEntry(node).address.IsValid():
		return advise(f.addNodes(node).advice.Then(checks.Fixf("Then comment out the node's IPv6 line.")))
	}
	return f.withOwnShortNameMoved(f.addNodes(node)).then(drop)
}

// correctIgnoredLine returns the expected form of a line that the system ignores, and the correction. The argument
// entry is what the line was meant to say. The line is commented out if repairing it would only cause another problem.
func (f nodeHostsFile) correctIgnoredLine(line platform.HostsLine, entry hostsEntry) (want string, c correction) {
	name := entry.names[0]
	isNode := f.isNodeName(name)
	hasLocalhost := slices.Contains(entry.names, "localhost")

	isElsewhere := func(other platform.HostsLine) bool { return other.Line != line.Line && isNonLoopbackIPv4Line(other) }
	isListed := slices.ContainsFunc(f.lookup(name), isElsewhere) || hasLocalhost && len(f.lookup("localhost")) > 0
	hasForbiddenAddress := entry.address.Is6() && (isNode || hasLocalhost) || isNode && entry.address.IsLoopback()
	isForeign := !isNode && !hasLocalhost
	switch {
	case isForeign && isListed:
		return "no such line", advise(manualEditRemedy(line))
	case isForeign:
		// The line would start to override DNS with an address that nothing confirms.
		return entry.String(), advise(checks.Fixf("If the line in /etc/hosts is still needed and its address is correct, " +
			"put the address first. Otherwise, comment out the line."))
	case isListed || hasForbiddenAddress:
		return "no such line", commentOut(checks.Fixf("Comment out this unnecessary line in /etc/hosts."), line)
	}

	actual := f.interfaceAddresses[strings.ToLower(name)]
	if address := f.scope.Identity(name).Address; address.IsValid() && !slices.Contains(actual, entry.address) {
		entry.address = address
	}
	if len(actual) > 0 && !slices.Contains(actual, entry.address) {
		return entry.String(), advise(manualEditRemedy(line))
	}
	return entry.String(), f.replaceNodeLine(line, entry)
}

// correctReversedLine is like correctIgnoredLine for a line that has the name before the address. The address is the
// user's own, so it needs no confirmation. If another source contradicts it, a person decides.
func (f nodeHostsFile) correctReversedLine(line platform.HostsLine) (want string, c correction) {
	entry := f.newEntry(line.Address, line.Names...)
	if question := f.findContradiction(entry.names[0], line); question != nil {
		return expectedLineFormat, advise(question.Then(checks.Fixf("Then correct /etc/hosts, and put the address first on each line.")))
	}
	return f.correctIgnoredLine(line, entry)
}

// findContradiction returns what a person must find out before a node's reversed line takes effect, or nil. It also
// returns nil if the node's own interfaces show that the address is wrong, because that leaves no question.
func (f nodeHostsFile) findContradiction(name string, line platform.HostsLine) checks.Remedy {
	actual := f.interfaceAddresses[strings.ToLower(name)]
	if !f.isNodeName(name) || !isNonLoopbackIPv4Line(line) || len(actual) > 0 && !slices.Contains(actual, line.Address) {
		return nil
	}

	askForAddress := func(other netip.Addr) checks.Remedy {
		return checks.Fixf("Find out whether %s has the address %s or %s.", name, line.Address, other)
	}
	if identity := f.scope.Identity(name); identity.IsConfirmed {
		if identity.Address == line.Address {
			return nil
		}
		return askForAddress(identity.Address)
	}

	for _, other := range slices.Concat(f.lookup(name), f.malformedByName[normalizeName(name)]) {
		if isNonLoopbackIPv4Line(other) && other.Address != line.Address {
			return askForAddress(other.Address)
		}
	}
	for _, other := range f.reversedByAddress[line.Address] {
		if !lineHasName(other, name) {
			return checks.Fixf("Find out whether %s belongs to %s or %s.", line.Address, name, truncateText(other.Names[0]))
		}
	}
	return nil
}
