package report

// This file words what a problem means for the redundancy of the clusters.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
)

// describeRisks returns what the problem means for the clusters that have lost their redundancy through it, such as
// "PostgreSQL will stop if svc1 fails". It returns one sentence for each cluster, although nodes may word it differently.
// The clusters whose promise was only withdrawn share one. A single server has no redundancy to lose.
func (d describer) describeRisks(e *problemEntry) []string {
	if d.run.Scenario == checks.SingleServer {
		return nil
	}

	consequences := xslices.Filter(e.consequences, func(consequence Result) bool { return consequence.ownMessage != "" })

	var risks []string
	isDescribed := map[Ref]bool{}
	for _, consequence := range consequences {
		if isDescribed[consequence.ref()] || !e.isRiskStatedBy(consequence) {
			continue
		}

		isDescribed[consequence.ref()] = true
		if !slices.Contains(risks, consequence.ownMessage) {
			risks = append(risks, consequence.ownMessage)
		}
	}

	// A headline that stands in place of a promise says that redundancy is not confirmed, and why.
	if e.headline().declarations().Marks.Obstacle() != nil {
		return risks
	}

	// That a remote run cannot read a cluster puts nothing at risk.
	if head := e.headline(); head.Vantage == remote.VantageName && head.Status == checks.Unknown {
		return risks
	}

	var unconfirmed []string
	for _, consequence := range consequences {
		if !isDescribed[consequence.ref()] && !consequence.showsNoRisk {
			isDescribed[consequence.ref()] = true
			unconfirmed = append(unconfirmed, cluster.DisplayName(consequence.Subject()))
		}
	}
	if len(unconfirmed) > 0 {
		risks = append(risks, "a failover is not assured for "+listWithAnd(unconfirmed, len(unconfirmed)))
	}
	return risks
}

// isRiskStatedBy reports whether a consequence's own message says what is at risk. A warning that stands in place of a
// promise only repeats its obstacle, so it adds nothing to the entry that has the obstacle.
func (e *problemEntry) isRiskStatedBy(consequence Result) bool {
	if consequence.OwnStatus != checks.Fail && consequence.OwnStatus != checks.Warn {
		return false
	}

	obstacle := consequence.declared.Marks.Obstacle()
	if obstacle == nil || obstacle.Check == consequence.Check {
		return true
	}
	isObstacle := func(result Result) bool { return result.ref() == Ref{Check: obstacle.Check, Target: obstacle.Target} }
	return !slices.ContainsFunc(e.allResults(), isObstacle) && !slices.ContainsFunc(e.consequences, isObstacle)
}

// markPromisesOfOtherNodes marks the promises that one node could not check, but that another node has made.
func markPromisesOfOtherNodes(results []Result) {
	isPromised := map[Ref]bool{}
	for i := range results {
		if result := &results[i]; result.Status == checks.Pass && result.liveCheck.Clusters {
			isPromised[result.ref()] = true
		}
	}

	for i := range results {
		results[i].showsNoRisk = results[i].OwnStatus == checks.Unknown && isPromised[results[i].ref()]
	}
}

// markPromisesOfFailedClusters marks the promises of the clusters that have stopped or are split, and of those that rest on one
// that has. Whether they would survive a failure no longer matters.
func markPromisesOfFailedClusters(results []Result, clusters []checks.Cluster) {
	hasFailed := map[string]bool{}
	for result := range xslices.Pointers(results) {
		if result.isStoppedOrSplit() {
			hasFailed[result.Subject()] = true
		}
	}
	for _, c := range clusters {
		if c.Check != nil && slices.ContainsFunc(c.Rests, func(service string) bool { return hasFailed[service] }) {
			hasFailed[checkid.SubjectOf(c.Check.ID)] = true
		}
	}

	for result := range xslices.Pointers(results) {
		result.showsNoRisk = result.showsNoRisk || hasFailed[result.Subject()]
	}
}

// markBorrowedObstacles marks the promises that were withdrawn only for a broken link of another cluster. The diagnosis
// distrusts such a link for every cluster, but the fault may be no more than a wrong password for replication.
// The results are those of the findings, in order.
func markBorrowedObstacles(results []Result, findings []checks.Finding, clusters []checks.Cluster) {
	namesOfLink := map[checks.FindingRef][]checks.FindingRef{}
	for i := range findings {
		if finding := &findings[i]; finding.Peer != "" {
			ref := fault.RefOf(finding)
			namesOfLink[ref] = append(append(namesOfLink[ref], ref), fault.OtherNamesOf(finding)...)
		}
	}
	if len(namesOfLink) == 0 {
		return
	}

	hasOwnObstacle := map[string]bool{}
	for _, c := range clusters {
		for _, obstacle := range c.Obstacles {
			names, isLink := namesOfLink[obstacle]
			hasOwnObstacle[c.Service] = hasOwnObstacle[c.Service] || !isLink || requiresAny(c, names)
		}
	}

	isConcerned := map[*checks.Check]bool{}
	for _, c := range clusters {
		isConcerned[c.Check] = isConcerned[c.Check] || hasOwnObstacle[c.Service] ||
			slices.ContainsFunc(c.Rests, func(service string) bool { return hasOwnObstacle[service] })
	}

	for i := range findings {
		if obstacle := findings[i].Marks.Obstacle(); obstacle != nil && !isConcerned[findings[i].Check] {
			_, isLink := namesOfLink[fault.Ref(obstacle.Check, obstacle.Target)]
			results[i].showsNoRisk = results[i].showsNoRisk || isLink
		}
	}
}

// requiresAny reports whether a failover of the cluster needs one of the findings to pass.
func requiresAny(c checks.Cluster, refs []checks.FindingRef) bool {
	for _, required := range c.Requires {
		if slices.ContainsFunc(refs, func(ref checks.FindingRef) bool { return slices.Contains(required, ref) }) {
			return true
		}
	}
	return false
}
