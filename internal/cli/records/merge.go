package records

import (
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// A Merger merges the observations of several nodes into one run.
// The zero value does not replace account names with pseudonyms.
type Merger struct {
	// pseudonyms is nil if names are kept.
	pseudonyms *runner.Pseudonyms
}

// NewMerger returns a Merger. If pseudonymise is true, the Merger replaces account names with pseudonyms. One Merger
// always gives an account the same pseudonym, but every new Merger uses different pseudonyms.
func NewMerger(pseudonymise bool) Merger {
	if !pseudonymise {
		return Merger{}
	}
	return Merger{pseudonyms: new(runner.NewPseudonyms())}
}

// Merge returns the observations of the nodes as one run. It may overwrite the elements of nodes.
func (m Merger) Merge(nodes []runner.Node) (runner.MergedRun, error) {
	if m.pseudonyms != nil {
		for i, node := range nodes {
			nodes[i] = m.pseudonyms.InNode(node)
		}
	}

	merged, err := runner.Merge(nodes)
	if err == nil && isUpgradedAlready(merged.Scope) {
		merged.Notes = append(merged.Notes, fmt.Sprintf("Carbonio %s is already installed, and this carbonio-check knows no "+
			"later release; update carbonio-check, or give --to a later release", merged.Scope.Release))
	}
	return merged, err
}

// isUpgradedAlready reports whether the run checks for an upgrade to the newest known or an assumed release, although
// no node has an older one.
func isUpgradedAlready(scope checks.Scope) bool {
	if scope.Upgrade != platform.Newest && !scope.IsUpgradeAssumed {
		return false
	}

	nodes := xslices.Filter(scope.PlatformVantages(), checks.Vantage.HasKnownRelease)
	return len(nodes) > 0 && xslices.All(nodes, func(node checks.Vantage) bool { return !node.Release.Before(scope.Upgrade) })
}
