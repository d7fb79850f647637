// This file keeps the names of earlier releases working. Nothing in the project uses them.

package cluster

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Deprecated: Use [Tristate].
type Answer = Tristate

// Deprecated: Use [Unknown].
const Unseen = Unknown

// Deprecated: Use [FromBool].
func Is(holds bool) Tristate { return FromBool(holds) }

// Deprecated: Use [PollResult].
type Count[M any] = PollResult[M]

// Deprecated: Use [Poll].
func Ask[M any](members []M, holds func(M) Tristate) PollResult[M] { return Poll[M](members, holds) }

// Deprecated: Use [NodeNames].
func Nodes[M Member](members []M) []string { return NodeNames[M](members) }

// Deprecated: Use [CausedByMembers].
func Because[M Member](f checks.Finding, check *checks.Check, members []M) checks.Finding {
	return CausedByMembers[M](f, check, members)
}

// Deprecated: Use [UnknownWithoutInventory].
func Unlisted(c *checks.Check, b checks.Basis, target, runs string) checks.Finding {
	return UnknownWithoutInventory(c, b, target, runs)
}

// Deprecated: Use [ClearRefutedOutages].
func AtWork(findings []checks.Finding, works func(*checks.Check) bool) []checks.Finding {
	return ClearRefutedOutages(findings, works)
}

// Deprecated: Use [RunOnMembers].
func On[M Member](members []M, command string) checks.Remedy {
	if command == "" {
		return nil
	}

	var remedy checks.Remedy
	for _, member := range members {
		remedy = append(remedy, checks.Step{Node: member.Node(), Run: command})
	}
	return remedy
}

// Deprecated: Use [ViewsByVantage].
func Views[Ask, Seen any, M Member](
	r checks.Observations,
	look *checks.Probe[Ask, Seen],
	member func(checks.ProbeResult[Ask, Seen]) M,
) []View[M] {
	return ViewsByVantage[Ask, Seen, M](r, look, member)
}

// Deprecated: Use [FailureTolerance].
func Spare(c checks.Cluster, lost ...string) (least, most int) { return FailureTolerance(c, lost...) }

// Deprecated: Use [DescribeRestartImpact].
func Stops(nodes, turn []platform.Node, design func(node string) string) string {
	return DescribeRestartImpact(nodes, turn, design)
}

// DescribeRestartImpact returns a comma-separated list of what is unavailable while the nodes in batch restart. The
// list names the mailboxes on those nodes, and the components that no node outside the batch has. The callback
// stopsByDesign can add one more service for each restarting node.
//
// Deprecated: It counts the listed nodes, whether or not they work. The check resilience.order has the safe answer.
func DescribeRestartImpact(nodes, batch []platform.Node, stopsByDesign func(node string) string) string {
	var stopped []string
	for _, node := range batch {
		if node.Has(platform.ComponentMailstore) {
			stopped = append(stopped, "access to the mailboxes on "+node.Name)
		}
		if service := stopsByDesign(node.Name); service != "" && !slices.Contains(stopped, service) {
			stopped = append(stopped, service)
		}
	}

	for _, info := range platform.Components {
		if LeavesNoNodeWith(nodes, batch, info.Component) {
			stopped = append(stopped, info.Name)
		}
	}
	return cmp.Or(strings.Join(stopped, ", "), "nothing stops")
}

// Deprecated: Use [LeavesNoNodeWith].
func Without(nodes, turn []platform.Node, c platform.Component) bool {
	return LeavesNoNodeWith(nodes, turn, c)
}

// Deprecated: Use [Difference].
func Minus(a, b []string) []string { return Difference(a, b) }

// Deprecated: Those is an ordinary slice filter; use [slices.DeleteFunc] on a copy.
func Those[M any](members []M, holds func(M) bool) []M { return xslices.Filter(members, holds) }

// SoleLDAPServerRefs returns the finding that explains why Carbonio's tools cannot read LDAP, if only one LDAP server is
// known. With several servers it returns nil, because the tools then use another one.
//
// Deprecated: The diagnosis finds the cause from the node's ldap_url.
func SoleLDAPServerRefs(scope checks.Scope) []checks.FindingRef {
	var refs []checks.FindingRef
	for _, node := range scope.Topology.Nodes {
		if node.Has(platform.ComponentDirectory, platform.ComponentDirectoryReplica) {
			refs = append(refs, checks.LDAPReachableRef(node.Name))
		}
	}

	if len(refs) != 1 {
		return nil
	}
	return refs
}
