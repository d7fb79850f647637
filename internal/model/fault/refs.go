package fault

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/x/xslices"
)

// RefOf returns the check and target of the finding.
func RefOf(finding *checks.Finding) checks.FindingRef { return finding.Check.Ref(finding.Target) }

// Ref returns a reference to a finding of another module's check, which is known only by its ID.
func Ref(checkID, target string) checks.FindingRef { return (&checks.Check{ID: checkID}).Ref(target) }

// IsAboutNode reports whether the finding is about the node. A broken connection has two ends, and either may be at
// fault, so such a finding is only about the end that its target names.
func IsAboutNode(finding *checks.Finding, node string) bool {
	if finding.Peer != "" {
		return RefOf(finding).IsAboutNode(node)
	}
	return finding.Node == node
}

// OwnAddressCauses returns the finding on the node's own line in /etc/hosts, unless the node's address in the topology
// is known to be right. That line can also fail for reasons that stop no service, such as the order of its names.
func OwnAddressCauses(scope checks.Scope, node string) []checks.FindingRef {
	if scope.Identity(node).Address == scope.Node(node).Address {
		return nil
	}
	return []checks.FindingRef{checks.HostsSelfRef(node)}
}

// HasTimedOut reports whether the finding is unknown because its probe ran out of time.
func HasTimedOut(finding *checks.Finding) bool {
	return finding.Status == checks.Unknown && finding.ErrorCode == checks.CodeTimeout
}

// OwnHealthRef returns a reference to a node's own finding that one of its services is healthy.
func OwnHealthRef(service, node string) checks.FindingRef {
	return Ref(checkid.ServicesHealth, checks.ServiceTarget(service, node))
}

// DownNodeRefs returns references to the failures that the other nodes cannot reach the node. They are the causes for a
// machine outside the platform that cannot reach it either.
func DownNodeRefs(node string) []checks.FindingRef {
	return []checks.FindingRef{checks.PingRef(node), Ref(checks.NetworkPortID, node), Down.On(node).Ref()}
}

// NodesWithoutRootRef returns a reference to the group of the results that are missing because fleet ran without root.
// Other runs have no such group.
func NodesWithoutRootRef() checks.FindingRef { return Ref(checks.ControlNodesID, "nodes without root") }

// OtherNamesOf returns the references that match the finding apart from [RefOf]: its aliases and its faults.
func OtherNamesOf(finding *checks.Finding) []checks.FindingRef {
	return slices.Concat(finding.Aliases, xslices.Map(finding.Marks.Faults(), checks.FaultRef))
}

// NamesOf returns all references that match the finding.
func NamesOf(finding *checks.Finding) []checks.FindingRef {
	return append(OtherNamesOf(finding), RefOf(finding))
}
