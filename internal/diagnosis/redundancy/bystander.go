package redundancy

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/model/fault"
)

// WarnBystander returns a warning about a cluster that has stopped or has no member to spare, and whether there is such
// a fault. It is meant for a probing node that sees the cluster although the cluster's checks do not apply to it. The
// conclusions about the platform rest on what that node saw, so they need a finding that names the reason.
//
// It only warns, because the node's own verdict does not depend on the cluster.
func WarnBystander(output judged.Output, report checks.Cluster, visibility Visibility) (checks.Finding, bool) {
	find := func(matches func(checks.Finding) bool) int {
		return slices.IndexFunc(output.Findings, func(finding checks.Finding) bool {
			return finding.Vantage == report.Vantage && finding.Status == checks.Fail && matches(finding)
		})
	}
	i := find(func(finding checks.Finding) bool { return finding.Stopped })
	if i < 0 {
		i = find(func(finding checks.Finding) bool { return finding.Check == report.Check })
	}
	if i < 0 {
		return checks.Finding{}, false
	}

	failure := output.Findings[i]
	warning := report.Check.Warn(checks.Inferred(report.Vantage), failure.Target, "%s", failure.Message).
		WithRemedy(failure.Remedy.Or(failure.Check.Remedy))
	warning = failover.AsReportOf(fault.RefOf(&failure), warning).CausedBy(failure.Needs...)
	warning.Evidence = failure.Evidence

	for _, member := range cluster.Difference(report.Members, report.Able) {
		if visibility.IsIgnored(checks.PingRef(member), report.Vantage) {
			return checks.Finding{}, false
		}
		warning = warning.CausedBy(checks.PingRef(member), checks.MeshMemberRef(member), fault.Unhealthy.Of(report.Service, member).Ref())
	}
	return warning, true
}
