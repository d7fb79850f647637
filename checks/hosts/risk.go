package hosts

// This file keeps a correction from breaking a name that works. Withholding its task would not be enough, because the
// report would still show the same change as a command.

import (
	"fmt"
	"net/netip"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// unlessRisky returns the correction, or only its advice after a caution if a person must consider something first.
func (f nodeHostsFile) unlessRisky(c correction) correction {
	for _, e := range c.edits {
		if caution := f.cautionFor(e); caution != "" {
			return advise(checks.Remedy{{Advice: caution}}.Then(c.advice))
		}
	}
	return c
}

// cautionFor returns a sentence about what a person must consider before an edit, or "" if it may be pasted.
func (f nodeHostsFile) cautionFor(e edit) string {
	switch {
	case e.isHarmless:
		return ""
	case f.scope.Identity(f.Vantage).Conflict != "":
		return safecmd.SettleFirst(f.Vantage)
	}

	addresses := f.nodeAddresses(e.entry)
	for _, written := range addresses {
		identity := f.scope.Identity(written.Node)
		switch {
		case identity.Conflict != "" && !e.isAddition():
			return safecmd.SettleFirst(written.Node)
		case e.isSwap() && hasGuessedAddress(f.scope.Node(written.Node), written.Address):
			// The user has written the same address in the inventory.
		case !identity.IsConfirmed && !f.isOwningNode(written.Node) && f.isReachedToday(written.Node):
			// Behind NAT, a peer's own address may be out of this node's reach.
			return fmt.Sprintf("Make the following change only if this node reaches %s at %s.", written.Node, written.Address)
		}
	}

	// The line of a confirmed node is safe to add beside a running Carbonio.
	if e.isAddition() && xslices.All(addresses, func(written checks.NodeAddress) bool { return isConfirmed(f.scope, written) }) {
		return ""
	}
	return safecmd.NameEditCaution(f.scope, f.Vantage)
}

// isReachedToday reports whether the platform already knows a node by an address that other machines can use.
func (f nodeHostsFile) isReachedToday(name string) bool {
	return f.scope.Node(name).Address.IsGlobalUnicast()
}

func isConfirmed(scope checks.Scope, written checks.NodeAddress) bool {
	identity := scope.Identity(written.Node)
	return identity.IsConfirmed && identity.Address == written.Address
}

// nodeAddresses returns the addresses, other than loopback, that an entry gives to nodes.
func (f nodeHostsFile) nodeAddresses(entry hostsEntry) []checks.NodeAddress {
	if entry.address.IsLoopback() {
		return nil
	}
	return xslices.Map(xslices.Filter(entry.names, f.isNodeName), func(name string) checks.NodeAddress {
		return checks.NodeAddress{Node: f.nodeNames[normalizeName(name)], Address: entry.address}
	})
}

func hasGuessedAddress(node platform.Node, address netip.Addr) bool {
	return node.HasGuessedAddress() && node.Address == address
}
