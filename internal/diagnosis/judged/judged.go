// Package judged holds what the runner, the diagnosis and the report must read alike from the judges' output: a finding's
// node, its own status, and the checks from which another is derived.
package judged

import (
	"slices"

	"carbonio-check/checks"
)

// An Output is what the judge of one module returned.
type Output struct {
	Module   *checks.Module
	Findings []checks.Finding
	Clusters []checks.Cluster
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
