package safecmd

// This file decides whether a fix may change how a node resolves names.

import (
	"fmt"

	"carbonio-check/checks"
)

// ResolvesNames reports whether a file is one of those by which a node resolves names.
func ResolvesNames(path string) bool { return path == "/etc/hosts" || path == "/etc/nsswitch.conf" }

// NameEditCaution returns a sentence about what a person must consider before editing such a file on a node, or "" if the edit
// may be pasted.
func NameEditCaution(scope checks.Scope, node string) string {
	switch {
	case scope.Identity(node).Conflict != "":
		return SettleFirst(node)
	case scope.Vantage(node).Phase != checks.Preinstall:
		return "Carbonio is installed and may depend on how names resolve now, so make the following change by hand. " +
			"If an address changes, then restart Carbonio, because its programs keep the old one."
	}
	return ""
}

// MayWriteAddress reports whether a generated file may give a node's name an address. That needs an independent source.
// A new single server is exempt, because it has no peers that could expect another of its addresses, and behind NAT
// no source could confirm its own.
func MayWriteAddress(scope checks.Scope, written checks.NodeAddress) bool {
	identity := scope.Identity(written.Node)
	isNewSingleServer := scope.Topology.Assumed != "" && len(scope.Topology.Nodes) == 1 && scope.Topology.HostList == nil &&
		scope.Vantage(written.Node).Phase == checks.Preinstall

	return identity.Address == written.Address && (identity.IsConfirmed || isNewSingleServer)
}

// SettleFirst returns the caution for an edit that concerns a node whose sources contradict each other.
func SettleFirst(node string) string {
	return fmt.Sprintf("First find out why the sources disagree about %s, and make the following change only if it "+
		"still applies.", node)
}
