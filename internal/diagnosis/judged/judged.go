// Package judged holds what the runner, the diagnosis and the report must read alike from the judges' output: a finding's
// node, its own status, and the checks from which another is derived.
package judged

import (
	"iter"
	"slices"

	"carbonio-check/checks"
)

// An Output is what the judge of one module returned.
type Output struct {
	Module   *checks.Module
	Findings []checks.Finding
	Clusters []checks.Cluster
}

// Findings yields the findings of all outputs, for modification. It leaves out a finding without a check, which is a bug
// in a judge that the runner reports.
func Findings(outputs []Output) iter.Seq[*checks.Finding] {
	return func(yield func(*checks.Finding) bool) {
		for _, output := range outputs {
			for i := range output.Findings {
				if finding := &output.Findings[i]; finding.Check != nil && !yield(finding) {
					return
				}
			}
		}
	}
}

// OwnStatus returns the status that the judge gave the finding, before it was attributed to a cause.
func OwnStatus(finding *checks.Finding) checks.Status {
	if finding.Original != nil {
		return finding.Original.Status
	}
	return finding.Status
}

// Severity returns the rank of a status, from 0 for a pass up to the highest for a failure.
func Severity(status checks.Status) int { return slices.Index(checks.Statuses, status) }
