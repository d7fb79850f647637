package connection

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/x/xslices"
)

// withdrawClusterVerdicts makes unknown what a cluster's module has concluded from one probing node, which is cut off
// from members of that cluster. A minority always sees an outage, even while the majority works.
func withdrawClusterVerdicts(output judged.Output, vantage string, reason checks.Text, cause checks.FindingRef) {
	var withdrawn []checks.FindingRef
	for i := range output.Findings {
		finding := &output.Findings[i]
		if finding.Check == nil {
			continue
		}

		isVerdict := finding.Check.Clusters || finding.Stopped && !fault.RefOf(finding).IsAboutNode(vantage)
		if finding.Vantage == vantage && finding.Status == checks.Fail && isVerdict {
			withdraw(finding, reason, cause)
			withdrawn = append(withdrawn, fault.RefOf(finding))
		}
	}

	// An unknown cannot be a cause, so the consequences of a withdrawn failure take over its cause.
	for i, finding := range output.Findings {
		if finding.Check != nil && finding.Vantage == vantage && causes.IsNamedBy(&finding, withdrawn...) {
			output.Findings[i] = finding.CausedBy(cause)
		}
	}

	for i := range output.Clusters {
		if cluster := &output.Clusters[i]; cluster.Vantage == vantage {
			cluster.Able = nil
			cluster.Unseen = slices.Clone(cluster.Members)
			cluster.Leader = ""
			cluster.Statuses = xslices.Filter(cluster.Statuses, func(status member.Status) bool { return status.Node == vantage })
		}
	}
}

// withdraw replaces a failure with an unknown that has the given cause.
func withdraw(failure *checks.Finding, reason checks.Text, cause checks.FindingRef) {
	unknown := failure.Check.CouldNotCheck(checks.Unobserved(failure.Vantage), failure.Target, "%s", reason)
	unknown.At = failure.At
	unknown.Took = failure.Took
	*failure = unknown.CausedBy(cause).CausedBy(failure.Needs...)
}
