package reporting

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/runner"
)

// listAbsentClusters returns the clusters that the user has named, but for which the inventory has no host. A gate would
// otherwise pass without a word about them.
func listAbsentClusters(record runner.MergedRun, judgement runner.Judgement) []preinstall.Omission {
	if record.Asked.Kind() == runkind.Outages {
		return nil // That command names the checks of all clusters, whichever the platform has.
	}

	requested := record.Asked.RequestedNames()
	var omissions []preinstall.Omission
	for _, named := range remote.Clusters {
		isInSubject := func(name string) bool { return checkid.SubjectOf(name) == named.Subject }
		first := slices.IndexFunc(judgement.Findings, func(finding checks.Finding) bool { return isInSubject(finding.Check.ID) })
		reason := remote.ExplainAbsence(named.Subject, record.Scope.Topology)

		// If no check has run, and for this reason alone, the verdict's own line has it.
		isInVerdict := judgement.Coverage.Skipped[reason] == judgement.Coverage.Asked
		if reason != "" && first >= 0 && slices.ContainsFunc(requested, isInSubject) && !isInVerdict {
			omissions = append(omissions, preinstall.Omission{
				Name:   cluster.DisplayName(named.Subject),
				Check:  judgement.Findings[first].Check.ID,
				Reason: reason,
			})
		}
	}
	return omissions
}
