package replica

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// clustersNeededForPromotion names the clustered services without which no replica can be promoted.
var clustersNeededForPromotion = []string{"Kafka", "PostgreSQL", "directory", "directory writes", "mesh"}

// concludePromotability returns a finding for each probed mailstore on whether the replicas of its accounts could be
// promoted now. It derives that from the findings and cluster states that all modules reported from the same probing
// node.
func concludePromotability(_ checks.Scope, findings []checks.Finding, clusters []checks.Cluster) []checks.Finding {
	var conclusions []checks.Finding
	for _, finding := range findings {
		if finding.Check == accountReplicasCheck && finding.Status != checks.Skip {
			conclusions = append(conclusions, judgePromotion(finding, findings, clusters))
		}
	}
	return conclusions
}

// judgePromotion returns a finding on whether the replicas could be promoted if one mailstore were lost.
// The argument accounts is the finding of the check replica.accounts for that mailstore.
func judgePromotion(accounts checks.Finding, findings []checks.Finding, clusters []checks.Cluster) checks.Finding {
	mailstore := accounts.Target
	basis := checks.Inferred(accounts.Vantage)

	working, stopped, unknown := classifyNeededClusters(clusters, accounts.Vantage)
	prerequisites := promotionPrerequisites(accounts, findings)
	clusterFindings := xslices.Filter(findings, func(finding checks.Finding) bool { return finding.Check.Clusters })
	causes := refsOfFailures(slices.Concat(prerequisites, clusterFindings))
	if accounts.Status == checks.Unknown {
		causes = append(causes, checks.AdvancedRef(accounts.Vantage))
	}

	switch {
	case len(stopped) > 0:
		return promotableCheck.Fail(basis, mailstore,
			"the accounts on %s cannot be promoted during the %s outage", mailstore, english.List(stopped)).
			CausedBy(causes...).
			AsOutage()
	case accounts.Status == checks.Fail:
		return promotableCheck.Fail(basis, mailstore,
			"some accounts cannot be promoted now because %s", accounts.Message).
			CausedBy(accountReplicasCheck.Ref(mailstore))
	case containsStatus(prerequisites, checks.Fail):
		return promotableCheck.Fail(basis, mailstore,
			"the accounts on %s cannot be promoted now because a prerequisite check failed", mailstore).
			CausedBy(causes...)
	case len(unknown) > 0 || containsStatus(prerequisites, checks.Unknown):
		return promotableCheck.Unknown(basis, mailstore,
			"it is unknown whether the accounts on %s can be promoted, because some prerequisites were not checked", mailstore).
			WithEvidence("not seen", "%s", multiline.Join(unknown)).
			CausedBy(causes...)
	}

	return promotableCheck.Pass(basis, mailstore, "the accounts on %s can be promoted, and %s", mailstore, accounts.Message).
		WithEvidence("works", "%s", multiline.Join(working))
}

// classifyNeededClusters sorts the clustered services that a promotion needs into working, stopped and unknown.
// It uses the cluster states that the probing node (vantage) reported, and those that hold for the whole platform.
func classifyNeededClusters(clusters []checks.Cluster, vantage string) (working, stopped, unknown []string) {
	for _, candidate := range clusters {
		isVisible := candidate.Vantage == vantage || candidate.Vantage == ""
		if !isVisible || !slices.Contains(clustersNeededForPromotion, candidate.Service) || len(candidate.Members) == 0 {
			continue
		}

		switch cluster.Survives(candidate, 0) {
		case cluster.No:
			stopped = append(stopped, candidate.Service)
		case cluster.Unknown:
			unknown = append(unknown, candidate.Service)
		default:
			working = append(working, candidate.Service)
		}
	}
	return working, stopped, unknown
}

// promotionPrerequisites returns the findings that decide whether the replicas of a lost mailstore could be promoted.
// These are the findings on the licence, the object storage, the accounts and the replication service. It takes them
// all from the node that probed the accounts. It omits the finding on the replication service of the lost mailstore
// itself. The replication service of any other mailstore needs no finding: if that service is down, the finding on the
// accounts already shows its replicas as unavailable.
func promotionPrerequisites(accounts checks.Finding, findings []checks.Finding) []checks.Finding {
	return xslices.Filter(findings, func(finding checks.Finding) bool {
		isSurvivingService := finding.Check == replicationServiceCheck && finding.Target != accounts.Target
		isPrerequisite := finding.Check == licenceCheck || finding.Check.ID == checks.S3CarbonioID ||
			finding.Check == accountReplicasCheck || isSurvivingService
		return isPrerequisite && finding.Vantage == accounts.Vantage
	})
}

func containsStatus(findings []checks.Finding, status checks.Status) bool {
	return slices.ContainsFunc(findings, func(finding checks.Finding) bool { return finding.Status == status })
}

// refsOfFailures returns a reference to each finding that is a failure.
func refsOfFailures(findings []checks.Finding) []checks.FindingRef {
	var refs []checks.FindingRef
	for _, finding := range findings {
		if finding.Status == checks.Fail {
			refs = append(refs, finding.Check.Ref(finding.Target))
		}
	}
	return refs
}
