package hosts

// This file decides which lines of /etc/hosts to change for the nodes. A node's address comes only from its identity,
// and is never guessed.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/lazyregexp"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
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

	entry := hostsEntry{address: address}
	written := map[string]bool{}
	for _, name := range append(leading, names...) {
		if !written[name] {
			written[name] = true
			entry.names = append(entry.names, name)
		}
	}
	return entry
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
	return node.HasGuessedAddress() && len(f.interfaceAddresses[strings.ToLower(node.Name)]) == 0
}

// entryWithNameFirst returns the entry of line, with fullName moved or added to the front of its names.
func (f nodeHostsFile) entryWithNameFirst(line platform.HostsLine, fullName string) hostsEntry {
	return f.newEntry(line.Address, append([]string{fullName}, line.Names...)...)
}

// nodeAddresses returns the addresses that the entries give to nodes.
func (f nodeHostsFile) nodeAddresses(entries ...hostsEntry) []checks.NodeAddress {
	var addresses []checks.NodeAddress
	for _, entry := range entries {
		for _, name := range xslices.Filter(entry.names, f.isNodeName) {
			addresses = append(addresses, checks.NodeAddress{Node: f.nodeNames[normalizeName(name)], Address: entry.address})
		}
	}
	return addresses
}

// plainEntryPattern matches text in which neither the shell, nor sed, nor Python's replacement finds a special character.
var plainEntryPattern = lazyregexp.New(`^[A-Za-z0-9.:_][A-Za-z0-9.:_ -]*$`)

// isPlainEntry reports whether the text of an entry is short and plain enough for a command.
func isPlainEntry(entry string) bool {
	return len(entry) <= maxQuotedTextBytes && plainEntryPattern.MatchString(entry)
}

// entryText returns the line without its comment, and with single spaces between the fields.
func entryText(line platform.HostsLine) string {
	entry, _, _ := strings.Cut(line.Raw, "#")
	return strings.Join(text.Fields(entry), " ")
}

// addressText returns the address of a well-formed line as the file spells it.
func addressText(line platform.HostsLine) string {
	address, _, _ := strings.Cut(entryText(line), " ")
	return address
}

// manualEditRemedy returns the advice to correct line in an editor. It quotes the line only if that is safe to paste.
func manualEditRemedy(line platform.HostsLine) checks.Remedy {
	if !isPlainEntry(entryText(line)) {
		return checks.Fixf("Edit /etc/hosts, and correct this line.")
	}
	return checks.Fixf("Edit /etc/hosts, and correct the line \"%s\".", entryText(line))
}

// repairEncodingRemedy returns the remedy for odd characters in a file. The system may read more lines afterwards.
func repairEncodingRemedy(path string, flaw text.EncodingProblem) checks.Remedy {
	return checks.Fixf("Convert %s to plain UTF-8 text, and remove the unexpected characters.", path).
		Automate(nameChange{AutomatableAction: fix.RepairEncoding{Path: path, Problem: flaw}})
}

// replaceLineRemedy returns the remedy that replaces line with entry, and keeps its comment.
func (f nodeHostsFile) replaceLineRemedy(line platform.HostsLine, entry hostsEntry) checks.Remedy {
	if !isPlainEntry(entryText(line)) || !isPlainEntry(entry.String()) {
		return manualEditRemedy(line)
	}

	action := fix.ReplaceLine{Path: hostsPath, Old: entryText(line), New: entry.String()}
	return checks.Fixf("Correct the line for %s in /etc/hosts.", entry.names[0]).
		Automate(nameChange{AutomatableAction: action, addresses: f.nodeAddresses(entry)})
}

// commentOutRemedy returns sentence, followed by the commands that comment out the lines.
func commentOutRemedy(sentence checks.Remedy, lines ...platform.HostsLine) checks.Remedy {
	remedy := sentence
	for _, line := range lines {
		if !isPlainEntry(entryText(line)) {
			return manualEditRemedy(line)
		}
		remedy = remedy.Automate(nameChange{AutomatableAction: commentOut(line)})
	}
	return remedy
}

func commentOut(line platform.HostsLine) fix.CommentOutLine {
	return fix.CommentOutLine{Path: hostsPath, Line: entryText(line)}
}

// addEntries returns the action that appends entries to this file.
func (f nodeHostsFile) addEntries(entries ...hostsEntry) addEntries {
	return addEntries{
		entries:           entries,
		lacksFinalNewline: f.Text != "" && !strings.HasSuffix(f.Text, "\n"),
		isFileMissing:     f.Missing,
	}
}

// addNodesRemedy returns the remedy that gives each of the nodes a line with its full and its short name.
// A step that needs a person comes last, so that the playbook can carry out the others.
func (f nodeHostsFile) addNodesRemedy(nodes ...platform.Node) checks.Remedy {
	var confirmed, unconfirmed []hostsEntry
	var completions, questions checks.Remedy
	var addressless []platform.Node
	for _, node := range nodes {
		entry := f.expectedEntry(node)
		line, hasAddress := f.firstLineByAddress[entry.address]

		switch {
		case !platform.IsValidFQDN(node.Name), slices.ContainsFunc(f.lookup(node.Name), isNonLoopbackIPv4Line):
		case !entry.address.IsValid():
			addressless = append(addressless, node)
		case hasAddress && !slices.ContainsFunc(line.Names, f.isNodeName):
			if strings.EqualFold(line.Names[0], platform.ShortHostname(node.Name)) || f.isSelfNamed(node.Name) {
				completions = completions.Then(f.replaceLineRemedy(line, f.entryWithNameFirst(line, node.Name)))
			} else {
				questions = questions.Then(checks.Fixf(
					"/etc/hosts already has a line for %s with other names. If those names are aliases of %s, put the "+
						"node's full name before them. Otherwise, correct the line.", entry.address, node.Name))
			}
		case f.scope.Identity(node.Name).IsConfirmed:
			confirmed = append(confirmed, entry)
		default:
			unconfirmed = append(unconfirmed, entry)
		}
	}
	return f.appendRemedy(confirmed).
		Then(completions, f.appendRemedy(unconfirmed), questions, f.findAddressesRemedy(addressless))
}

const (
	// maxEntriesPerStep keeps the commands of one step below the 4 KiB at which reports cut a text.
	maxEntriesPerStep = 20
	// maxEntriesPerRemedy limits the commands and tasks for one file, whose total grows with the square of the nodes.
	maxEntriesPerRemedy = 100
)

// appendRemedy returns the remedy that appends the entries of nodes, or nil if there are none.
func (f nodeHostsFile) appendRemedy(entries []hostsEntry) checks.Remedy {
	if len(entries) == 0 {
		return nil
	}
	if len(entries) > maxEntriesPerRemedy {
		return checks.Fixf("Add a line for each node to /etc/hosts, with its address, its full name and its short name. " +
			"Use the same lines on all nodes.")
	}

	remedy := checks.Fixf("Add the missing nodes to /etc/hosts.")
	if len(entries) == 1 {
		remedy = checks.Fixf("Add %s to /etc/hosts with its address.", entries[0].names[0])
	}
	for chunk := range slices.Chunk(entries, maxEntriesPerStep) {
		remedy = remedy.Automate(nameChange{AutomatableAction: f.addEntries(chunk...), addresses: f.nodeAddresses(chunk...)})
	}
	return remedy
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

	return checks.Fixf("Add a line with the address, full name and short name of %s to /etc/hosts. Use the address "+
		"that the other nodes connect to. The following command lists the node's addresses.", nodes[0].Name).
		RunOn(nodes[0].Name, "ip -br -4 address").Repeatable()
}

// correctAddressRemedy returns a remedy that puts the right address on a node's line.
// If the line also names another machine, the remedy is a manual edit.
func (f nodeHostsFile) correctAddressRemedy(node platform.Node, line platform.HostsLine) checks.Remedy {
	identity := f.scope.Identity(node.Name)

	switch {
	case identity.MayBeOtherMachine:
		return fix.IdentityConflictRemedy(f.scope, node.Name)
	case isLoopbackLine(line) && f.isOwningNode(node.Name):
		return f.addOwnHostnameRemedy()
	case !identity.Address.IsValid() && !line.Address.IsGlobalUnicast():
		return checks.Fixf("In /etc/hosts, map %s to the address that the other nodes connect to. The following "+
			"command lists the node's addresses.", node.Name).RunOn(node.Name, "ip -br -4 address").Repeatable()
	case !identity.Address.IsValid() || identity.Address == line.Address:
		return checks.Fixf("Find out which address %s should have. If %s is correct, restore that address on the node, "+
			"and check whether a network interface is down. Otherwise, correct the line in /etc/hosts.", node.Name, line.Address).
			RunOn(node.Name, "ip -br -4 address").Repeatable()
	case len(otherNamesOnLine(line, node.Name)) > 0:
		return checks.Fixf("In /etc/hosts, move %s to a line with the address %s. If other names on the old line "+
			"belong to the same node, move them too.", node.Name, identity.Address)
	}
	return f.replaceLineRemedy(line, f.newEntry(identity.Address, append([]string{node.Name}, line.Names...)...))
}

// correctAllFilesRemedy returns a remedy that corrects every /etc/hosts in which the node's address is none of its
// actual interface addresses. It returns nil if the right address is not known.
func (fleet allHostsFiles) correctAllFilesRemedy(node platform.Node, actual []netip.Addr) checks.Remedy {
	if len(actual) == 0 || !fleet.files[0].scope.Identity(node.Name).Address.IsValid() {
		return nil
	}

	var remedy checks.Remedy
	for _, file := range fleet.files {
		lines := xslices.Filter(file.lookup(node.Name), isNonLoopbackIPv4Line)
		if len(lines) == 0 || slices.Contains(actual, lines[0].Address) {
			continue
		}

		steps := file.correctAddressRemedy(node, lines[0]).Then(fleet.persistRemedies[file.Vantage])
		fix.RedirectTasks(steps, hostsPath, file.LinkTarget)

		// Label every step of the remedy with the node whose file is wrong, even a step that is advice and not a
		// command.
		for _, step := range steps {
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
	identity := f.scope.Identity(name)
	actual := f.interfaceAddresses[name]
	lines := xslices.Filter(f.linesByName[name], isIPv4Line)
	wrong := xslices.Filter(lines, func(line platform.HostsLine) bool { return line.Address != identity.Address })

	mayBeNeeded := func(line platform.HostsLine) bool {
		return len(otherNamesOnLine(line, name)) > 0 || slices.Contains(actual, line.Address)
	}
	rightLineIsKnown := identity.IsConfirmed && len(wrong) < len(lines)
	if !rightLineIsKnown || len(wrong) > maxListedItems || slices.ContainsFunc(wrong, mayBeNeeded) {
		return duplicatesCheck.Remedy
	}
	return commentOutRemedy(checks.Fixf("In /etc/hosts, keep only the line that maps %s to %s.",
		name, identity.Address), wrong...)
}

// dropIPv6Remedy returns a remedy that comments out an IPv6 line of /etc/hosts. If the given name is a node without an
// IPv4 line, the remedy first adds such a line. A line with other names is left to a person, who must know whether they
// are still needed.
func (f nodeHostsFile) dropIPv6Remedy(line platform.HostsLine, name string) checks.Remedy {
	if !isPlainEntry(entryText(line)) {
		return manualEditRemedy(line)
	}
	if !f.isNodeName(name) {
		return checks.Fixf("Comment out the line in /etc/hosts, unless a program needs the names on that line.")
	}

	node := f.scope.Node(f.nodeNames[normalizeName(name)])
	drop := commentOutRemedy(checks.Fixf("Comment out the IPv6 line for %s in /etc/hosts.", node.Name), line)
	if len(otherNamesOnLine(line, node.Name)) > 0 {
		drop = checks.Fixf("Edit /etc/hosts, and remove %s and its short name from the line with the IPv6 address.", node.Name)
	}

	switch {
	case slices.ContainsFunc(f.lookup(node.Name), isIPv4Line):
		return drop
	case !platform.IsValidFQDN(node.Name):
		return manualEditRemedy(line)
	case !f.expectedEntry(node).address.IsValid():
		return f.addNodesRemedy(node).Then(checks.Fixf("Then comment out the node's IPv6 line."))
	}
	return f.addNodesRemedy(node).Then(drop)
}

// reversedLineRemedy returns the expected form of a line whose name comes before its address, and the remedy.
// The system ignores such a line. It is commented out if swapping its words would only cause another problem.
func (f nodeHostsFile) reversedLineRemedy(line platform.HostsLine) (want string, remedy checks.Remedy) {
	entry := f.newEntry(line.Address, line.Names...)
	name := entry.names[0]
	isNode := f.isNodeName(name)

	isListed := slices.ContainsFunc(f.lookup(name), isNonLoopbackIPv4Line) ||
		lineHasName(line, "localhost") && len(f.lookup("localhost")) > 0
	hasForbiddenAddress := line.Address.Is6() && (isNode || lineHasName(line, "localhost")) || isNode && isLoopbackLine(line)
	isForeign := !isNode && !lineHasName(line, "localhost")
	switch {
	case isForeign && isListed:
		return "no such line", manualEditRemedy(line)
	case isForeign:
		// The line would start to override DNS with an address that nothing confirms.
		return entry.String(), checks.Fixf("If the line is still needed and its address is correct, put the address first. " +
			"Otherwise comment it out.")
	case isListed || hasForbiddenAddress:
		return "no such line", commentOutRemedy(checks.Fixf("Comment out this unnecessary line in /etc/hosts."), line)
	}

	if address := f.scope.Identity(name).Address; address.IsValid() {
		entry.address = address
	}
	if actual := f.interfaceAddresses[strings.ToLower(name)]; len(actual) > 0 && !slices.Contains(actual, entry.address) {
		return entry.String(), manualEditRemedy(line)
	}
	return entry.String(), f.replaceLineRemedy(line, entry)
}
