package hosts

// This file has the remedies for the lines with a loopback address: the node's own name must leave them, and localhost
// must be on exactly one.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/lazyregexp"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

var localhostEntry = hostsEntry{address: netip.AddrFrom4([4]byte{127, 0, 0, 1}), names: []string{"localhost"}}

// renameMachineRemedy returns the advice to change this machine's host name. If the machine has the address of another
// node, it suggests that node's name. An installed node may only get its old name back.
func (f nodeHostsFile) renameMachineRemedy() checks.Remedy {
	if f.isInstalled() {
		return fix.HostnameRemedy(f.scope, f.Vantage, f.Hostname)
	}
	if name := f.otherNodeWithThisAddress(); name != "" {
		return checks.Fixf("If this machine should be %s, change its host name with hostnamectl.", name)
	}
	return checks.Fixf("Use hostnamectl to set a full host name that includes the domain.")
}

// addOwnHostnameRemedy returns a remedy that sets the host name, gives the node one line in /etc/hosts, and removes its
// names from the loopback lines. The remedy never leaves the node without a line, because a name that does not resolve
// at all is worse than a name on a loopback address.
func (f nodeHostsFile) addOwnHostnameRemedy() checks.Remedy {
	node := f.owningNode()
	entry := f.expectedEntry(node)
	isListed := slices.ContainsFunc(f.lookup(node.Name), isNonLoopbackIPv4Line)
	hasOtherName := f.Hostname != "" && !strings.EqualFold(f.Hostname, node.Name)

	switch {
	case isLocalhostName(node.Name), !platform.IsValidFQDN(node.Name) && f.isInstalled():
		return f.renameMachineRemedy()
	case !platform.IsValidFQDN(node.Name):
		return checks.Fixf("Use hostnamectl to add the domain to the host name %s. Then list the node once in /etc/hosts, "+
			"with its address, full name and short name.", platform.ShortHostname(node.Name))
	case hasOtherName && !fix.MayRename(f.scope, node.Name):
		// The machine's current name must keep its line until a person has decided which name is right.
		return fix.HostnameRemedy(f.scope, node.Name, f.Hostname)
	case !isListed && !entry.address.IsValid():
		return f.addNodesRemedy(node).Then(checks.Fixf("Then remove the node's names from any line whose address " +
			"starts with 127."))
	}

	var remedy checks.Remedy
	if hasOtherName {
		remedy = fix.HostnameRemedy(f.scope, node.Name, f.Hostname)
	}

	lines := f.ownLoopbackLines()
	if i := slices.IndexFunc(lines, f.hasOnlyOwnHostnames); i >= 0 && !isListed && !f.hasLineFor(entry.address) {
		return remedy.Then(f.moveSelfFromLoopbackRemedy(lines[i], entry), f.removeSelfFromLoopbackRemedy(slices.Delete(lines, i, i+1)))
	}
	return remedy.Then(f.addNodesRemedy(node), f.removeSelfFromLoopbackRemedy(lines))
}

func (f nodeHostsFile) isInstalled() bool { return f.scope.Vantage(f.Vantage).Phase == checks.Health }

func (f nodeHostsFile) hasLineFor(address netip.Addr) bool {
	_, found := f.firstLineByAddress[address]
	return found
}

func (f nodeHostsFile) hasOnlyOwnHostnames(line platform.HostsLine) bool {
	return isPlainEntry(entryText(line)) && xslices.All(line.Names, f.isOwnHostname)
}

// isOwnHostname reports whether name is one of the node's names, or the short form of its full name.
func (f nodeHostsFile) isOwnHostname(name string) bool {
	ownNames := append(f.ownHostnames(), platform.ShortHostname(f.Vantage))
	return slices.ContainsFunc(ownNames, func(own string) bool { return strings.EqualFold(own, name) })
}

// ownLoopbackLines returns the first few loopback lines that have a name of the node, without repeated entries.
func (f nodeHostsFile) ownLoopbackLines() []platform.HostsLine {
	var lines []platform.HostsLine
	isListed := map[string]bool{}
	for _, line := range f.lines {
		isOwn := line.IsUsedByResolver() && isLoopbackLine(line) && slices.ContainsFunc(line.Names, f.isOwnHostname)
		if isOwn && !isListed[entryText(line)] && len(lines) < maxListedItems {
			isListed[entryText(line)] = true
			lines = append(lines, line)
		}
	}
	return lines
}

// leaveLoopbackTask is the name of all tasks that take the node's names off a loopback address. With one name, the
// playbook merges them into one task.
const leaveLoopbackTask = "Remove the host name from the loopback address"

// moveSelfFromLoopbackRemedy returns the remedy that replaces a loopback line, which has only the node's own names,
// with the node's entry.
func (f nodeHostsFile) moveSelfFromLoopbackRemedy(line platform.HostsLine, entry hostsEntry) checks.Remedy {
	action := fix.ReplaceLine{Path: hostsPath, Old: entryText(line), New: entry.String()}
	return checks.Fixf("In /etc/hosts, replace the node's loopback address with %s.", entry.address).
		Automate(nameChange{AutomatableAction: action, addresses: f.nodeAddresses(entry), task: leaveLoopbackTask})
}

// removeSelfFromLoopbackRemedy returns a remedy that removes the local node's names from the loopback lines.
// It leaves localhost and other names in place.
func (f nodeHostsFile) removeSelfFromLoopbackRemedy(lines []platform.HostsLine) checks.Remedy {
	if len(lines) == 0 {
		return nil
	}

	remedy := checks.Fixf("Remove the node's names from the loopback lines in /etc/hosts.")
	for _, line := range lines {
		if !isPlainEntry(entryText(line)) {
			return manualEditRemedy(line)
		}
		for _, action := range f.removeNames(line, xslices.Filter(line.Names, f.isOwnHostname)) {
			remedy = remedy.Automate(nameChange{AutomatableAction: action, task: leaveLoopbackTask})
		}
	}
	return remedy
}

// removeNames returns the actions that remove some of the names from a line, whose entry must be plain.
func (f nodeHostsFile) removeNames(line platform.HostsLine, names []string) []checks.AutomatableAction {
	if len(names) == len(line.Names) {
		return []checks.AutomatableAction{commentOut(line)}
	}

	var actions []checks.AutomatableAction
	for _, name := range names {
		actions = append(actions, removeName(addressText(line), name))
	}

	// The remedies of hosts.self and hosts.localhost may together remove all names, and may run in either order.
	isDoomed := func(name string) bool { return name == "localhost" || f.isOwnHostname(name) }
	if line.Address != localhostEntry.address && xslices.All(line.Names, isDoomed) {
		actions = append(actions, commentOutBareAddress(addressText(line)))
	}
	return actions
}

// localhostRemedy returns the remedy that leaves exactly one line with localhost. The argument counted holds the lines
// that Carbonio's installation playbook recognizes as localhost lines. If there are very many, it returns the check's
// default remedy.
func (f nodeHostsFile) localhostRemedy(counted []platform.HostsLine) checks.Remedy {
	if len(counted) > maxFindingsPerCheck {
		return localhostCheck.Remedy
	}

	// Keep the correct line with the fewest names. Any other line at 127.0.0.1 then either equals it, or has a name left
	// without localhost.
	var kept platform.HostsLine
	for _, line := range counted {
		isCorrect := line.IsUsedByResolver() && line.Address == localhostEntry.address && slices.Contains(line.Names, "localhost")
		if isCorrect && (kept.Line == 0 || len(line.Names) < len(kept.Names)) {
			kept = line
		}
	}

	remedy := checks.Fixf("In /etc/hosts, map localhost to 127.0.0.1, and remove that name from all other lines.")
	if kept.Line == 0 {
		remedy = remedy.Automate(f.addEntries(localhostEntry))
	}

	var withdrawals checks.Remedy
	handled := map[string]bool{}
	for _, line := range counted {
		if line.Line == kept.Line || handled[entryText(line)] {
			continue
		}
		if !isPlainEntry(entryText(line)) {
			return manualEditRemedy(line)
		}

		handled[entryText(line)] = true
		if line.IsUsedByResolver() && line.Address != localhostEntry.address && slices.Contains(line.Names, "localhost") {
			withdrawals = withdrawals.Then(f.withdrawLocalhostRemedy(line))
			continue
		}
		for _, action := range f.removeLocalhost(line, kept) {
			remedy = remedy.Automate(action)
		}
	}
	return remedy.Then(withdrawals)
}

// withdrawLocalhostRemedy returns the remedy that takes the name localhost away from an address other than 127.0.0.1.
// That changes how the name resolves, so it is no task on an installed node.
func (f nodeHostsFile) withdrawLocalhostRemedy(line platform.HostsLine) checks.Remedy {
	remedy := checks.Fixf("Remove the name localhost from the line for %s, but keep the other names. Carbonio's "+
		"installer allows localhost on only one line.",
		line.Address)
	for _, action := range f.removeLocalhost(line, platform.HostsLine{}) {
		remedy = remedy.Automate(nameChange{AutomatableAction: action})
	}
	return remedy
}

// stockLocalhostNamePattern matches the names that Ubuntu and RHEL give to ::1, except localhost.
var stockLocalhostNamePattern = lazyregexp.New(`^(localhost6|localhost6?\.localdomain6?|ip6-localhost|ip6-loopback)$`)

// removeLocalhost returns the actions that remove the word localhost from a line, whose entry must be plain.
// The argument kept is the line on which it stays. All other names stay too: the installer counts only the whole word,
// and not localhost6 or localhost.localdomain.
func (f nodeHostsFile) removeLocalhost(line, kept platform.HostsLine) []checks.AutomatableAction {
	localhosts := xslices.Filter(line.Names, func(name string) bool { return name == "localhost" })
	others := xslices.Filter(line.Names, func(name string) bool { return name != "localhost" })
	isStockIPv6 := line.Address == netip.IPv6Loopback() && xslices.All(others, stockLocalhostNamePattern.MatchString)

	switch {
	case !line.IsUsedByResolver():
		return []checks.AutomatableAction{commentOut(line)}
	case len(localhosts) == 0:
		return []checks.AutomatableAction{moveLocalhostComment(addressText(line))}
	case entryText(line) == entryText(kept):
		return []checks.AutomatableAction{commentOutRepeats{entryText(line)}}
	case len(others) > 0 && (isStockIPv6 || line.Address == localhostEntry.address):
		entry := hostsEntry{line.Address, others}
		return []checks.AutomatableAction{fix.ReplaceLine{Path: hostsPath, Old: entryText(line), New: entry.String()}}
	}
	return f.removeNames(line, localhosts)
}
