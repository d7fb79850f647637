package runner

// This file judges what a confined host has refused; see the package confine.

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/probe/confine"
)

// skipLeftOut turns each finding that a refusal has left undecided into a skip. A warning or a failure stands, because the
// rest of the probe's data shows it.
func skipLeftOut(findings []checks.Finding) {
	for i, finding := range findings {
		if finding.Status == checks.Unknown && finding.ErrorCode == confine.CodeLeftOut {
			findings[i] = outages.LeaveToFullRun(finding)
		}
	}
}
