package records

import (
	"crypto/rand"

	"carbonio-check/runner"
)

// A Merger merges the observations of several nodes into one run.
// The zero value does not replace account names with pseudonyms.
type Merger struct {
	// pseudonymKey is the key from which pseudonyms are derived. It is nil if names are kept.
	pseudonymKey []byte
}

// NewMerger returns a Merger. If pseudonymise is true, the Merger replaces account names with pseudonyms. One Merger
// always gives an account the same pseudonym, but every new Merger uses different pseudonyms.
func NewMerger(pseudonymise bool) Merger {
	if !pseudonymise {
		return Merger{}
	}
	return Merger{pseudonymKey: []byte(rand.Text())}
}

// Merge returns the observations of the nodes as one run. It may overwrite the elements of nodes.
func (m Merger) Merge(nodes []runner.Node) (runner.MergedRun, error) {
	if m.pseudonymKey != nil {
		for i, node := range nodes {
			nodes[i] = node.Pseudonymised(m.pseudonymKey)
		}
	}
	return runner.Merge(nodes)
}
