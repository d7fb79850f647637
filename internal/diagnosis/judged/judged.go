// Package judged holds what the steps between the judges and the root causes share: the output of a judge, and references
// to its findings.
package judged

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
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

// RootCauseOf returns the root cause of the finding, or the finding itself if it has none.
func RootCauseOf(finding *checks.Finding) checks.FindingRef {
	if finding.Cause != nil {
		return *finding.Cause
	}
	return fault.RefOf(finding)
}
