package hosts

// This file has the corrections for the lines with a loopback address: the node's own name must leave them, and localhost
// must be on exactly one.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/x/xslices"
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
		return checks.Fixf("If this machine should be %s, change its hostname with hostnamectl.", name)
	}
	return checks.Fixf("Use hostnamectl to set a full hostname that includes the domain.")
}

// addOwnHostname returns the correction that sets the host name, gives the node one line in /etc/hosts, and removes its
// names from the loopback lines. It never leaves the node without a line, because a name that does not resolve at all
// is worse than a name on a loopback address.
func (f nodeHostsFile) addOwnHostname() correction {
	node := f.owningNode()
	entry := f.expectedEntry(node)
	isListed := slices.ContainsFunc(f.lookup(node.Name), isNonLoopbackIPv4Line)
	hasOtherName := f.Hostname != "" && !strings.EqualFold(f.Hostname, node.Name)

	switch {
	case isLocalhostName(node.Name), !platform.IsValidFQDN(node.Name) && f.isInstalled():
		return advise(f.renameMachineRemedy())
	case !platform.IsValidFQDN(node.Name):
		return advise(checks.Fixf("Use hostnamectl to add the domain to the hostname %s. Then list the node once in "+
			"/etc/hosts, with its address, full name and short name.", platform.ShortHostname(node.Name)))
	case hasOtherName && !fix.MayRename(f.scope, node.Name):
		// The machine's current name must keep its line until a person has decided which name is right.
		return advise(fix.HostnameRemedy(f.scope, node.Name, f.Hostname))
	case !isListed && !entry.address.IsValid():
		return advise(f.addNodes(node).advice.Then(checks.Fixf("Then remove the node's names from any line whose " +
			"address starts with 127.")))
	}

	var rename correction
	if hasOtherName {
		rename = correction{advice: checks.Fixf("Set the hostname to %s with hostnamectl.", node.Name), renamesMachine: true}
	}

	lines := f.ownLoopbackLines()
	if i := slices.IndexFunc(lines, f.hasOnlyOwnHostnames); i >= 0 && !isListed && !f.hasLineFor(entry.address) {
		move := replaceLine(lines[i], entry)
		return rename.then(move, leaveLoopback(slices.Delete(lines, i, i+1), f.isOwnHostname))
	}
	return rename.then(f.addNodes(node), leaveLoopback(lines, f.isOwnHostname))
}

func (f nodeHostsFile) isInstalled() bool { return f.scope.Vantage(f.Vantage).Phase == checks.Health }

func (f nodeHostsFile) hasLineFor(address netip.Addr) bool {
	_, found := f.firstLineByAddress[address]
	return found
}

func (f nodeHostsFile) hasOnlyOwnHostnames(line platform.HostsLine) bool {
	return xslices.All(line.Names, f.isOwnHostname)
}

// isOwnHostname reports whether name is one of the node's names, or the short form of its full name.
func (f nodeHostsFile) isOwnHostname(name string) bool {
	ownNames := append(f.ownHostnames(), platform.ShortHostname(f.Vantage))
	return slices.ContainsFunc(ownNames, func(own string) bool { return strings.EqualFold(own, name) })
}

// ownLoopbackLines returns the loopback lines that have a name of the node.
func (f nodeHostsFile) ownLoopbackLines() []platform.HostsLine {
	return xslices.Filter(f.lines, func(line platform.HostsLine) bool {
		return line.IsUsedByResolver() && isLoopbackLine(line) && slices.ContainsFunc(line.Names, f.isOwnHostname)
	})
}

// leaveLoopback returns the correction that removes the node's names from the lines. Localhost and other names stay.
func leaveLoopback(lines []platform.HostsLine, isOwn func(name string) bool) correction {
	if len(lines) == 0 {
		return correction{}
	}
	return correction{
		advice: checks.Fixf("Remove the node's names from the loopback lines in /etc/hosts."),
		edits:  xslices.Map(lines, func(line platform.HostsLine) edit { return removeNames(line, isOwn) }),
	}
}

// replaceNodeLine returns the correction that replaces line with entry, which may be this node's own.
func (f nodeHostsFile) replaceNodeLine(line platform.HostsLine, entry hostsEntry) correction {
	return f.withOwnShortNameMoved(replaceLine(line, entry))
}

// withOwnShortNameMoved returns the correction. If it writes the node's own short name, that name also leaves the
// loopback lines, because it would otherwise have a second address.
func (f nodeHostsFile) withOwnShortNameMoved(c correction) correction {
	writesShortName := func(e edit) bool {
		return slices.ContainsFunc(e.entry.names, f.isOwningNode) && slices.ContainsFunc(e.entry.names, f.isOwnShortName)
	}
	if !slices.ContainsFunc(c.edits, writesShortName) {
		return c
	}
	return c.then(f.removeOwnShortNameFromLoopback())
}

func (f nodeHostsFile) removeOwnShortNameFromLoopback() correction {
	lines := xslices.Filter(f.lookup(platform.ShortHostname(f.Vantage)), isLoopbackLine)
	return leaveLoopback(lines, func(name string) bool { return f.isOwningNode(name) || f.isOwnShortName(name) })
}

func (f nodeHostsFile) isOwnShortName(name string) bool {
	return strings.EqualFold(name, platform.ShortHostname(f.Vantage))
}

// correctLocalhost returns the correction that leaves exactly one line with localhost. The argument counted holds the
// lines that Carbonio's installation playbook recognizes as localhost lines.
func (f nodeHostsFile) correctLocalhost(counted []platform.HostsLine) correction {
	c := advise(checks.Fixf("In /etc/hosts, map localhost to 127.0.0.1. Remove the name localhost from all other lines, " +
		"but keep the other names on those lines."))

	// Keep the correct line with the fewest names. Any other line at 127.0.0.1 then either equals it, or has a name left
	// without localhost.
	var kept platform.HostsLine
	for _, line := range counted {
		if isCorrectLocalhostLine(line) && (kept.Line == 0 || len(line.Names) < len(kept.Names)) {
			kept = line
		}
	}

	// The installer overlooks a correct line on which a comment follows the name without a space.
	switch overlooked := slices.IndexFunc(f.lines, isCorrectLocalhostLine); {
	case kept.Line > 0:
	case overlooked >= 0:
		c.edits = []edit{{line: f.lines[overlooked], movesComment: true, isHarmless: true}}
	default:
		c.edits = []edit{{entry: localhostEntry, isHarmless: true}}
	}

	for _, line := range counted {
		if line.Line != kept.Line {
			c.edits = append(c.edits, removeLocalhost(line, kept))
		}
	}
	return c
}

func isCorrectLocalhostLine(line platform.HostsLine) bool {
	return line.IsUsedByResolver() && line.Address == localhostEntry.address && slices.Contains(line.Names, "localhost")
}

// removeLocalhost returns the edit that removes the word localhost from a line. The argument kept is the line on which
// it stays. All other names stay too: the installer counts only the whole word, and not localhost6 or
// localhost.localdomain.
func removeLocalhost(line, kept platform.HostsLine) edit {
	switch {
	case !line.IsUsedByResolver(), entryText(line.Raw) == entryText(kept.Raw):
		return edit{line: line, isHarmless: true}
	case !slices.Contains(line.Names, "localhost"):
		return edit{line: line, movesComment: true, isHarmless: true}
	}

	removal := removeNames(line, func(name string) bool { return name == "localhost" })
	removal.isHarmless = line.Address == localhostEntry.address
	return removal
}
