// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package cluster

import (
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

// Deprecated: Use [LeavesNoNodeWith].
func Without(nodes, turn []platform.Node, c platform.Component) bool {
	return LeavesNoNodeWith(nodes, turn, c)
}

// Deprecated: Use [Difference].
func Minus(a, b []string) []string { return Difference(a, b) }

// Deprecated: Those is an ordinary slice filter; use [slices.DeleteFunc] on a copy.
func Those[M any](members []M, holds func(M) bool) []M { return xslices.Filter(members, holds) }
