package failover

import "carbonio-check/checks"

// A pathFault is a fault on the way to a member that a tolerance check has found with a probe of its own. It must be
// reported even in a run without the check that would report it properly.
type pathFault struct {
	members []string
	// ref refers to the finding of that other check.
	ref         checks.FindingRef
	basis       checks.Basis
	reason, got checks.Text
	remedy      checks.Remedy
	// causes lists what else may explain the fault.
	causes []checks.FindingRef
}

// applyPathFaults records the fault that find returns for each report of a cluster as an obstacle. The promise of the
// node that found a fault becomes a warning, and those of the other nodes are withdrawn.
func applyPathFaults(findings []checks.Finding, clusters []checks.Cluster, find func(checks.Cluster) (pathFault, bool)) {
	faultsByVantage := map[string]pathFault{}
	var obstacle checks.FindingRef
	for i := range clusters {
		report := &clusters[i]
		fault, found := find(*report)
		if !found {
			continue
		}

		faultsByVantage[report.Vantage] = fault
		obstacle = fault.ref
		report.Obstacles = map[string]checks.FindingRef{}
		for _, member := range fault.members {
			report.Obstacles[member] = fault.ref
		}
	}
	if len(faultsByVantage) == 0 {
		return
	}

	for i := range findings {
		promise := &findings[i]
		if !promise.Check.Clusters || promise.Status != checks.Pass {
			continue
		}

		if fault, found := faultsByVantage[promise.Vantage]; found {
			*promise = WarnOf(fault.ref, *promise, fault.basis, fault.reason).
				Got("%s", fault.got).
				WithRemedy(fault.remedy).
				CausedBy(fault.causes...)
		} else {
			*promise = Withdraw(*promise, obstacle)
		}
	}
}

// groupResultsByVantage returns the results of a probe for each node that ran it.
func groupResultsByVantage[Params, Data any](
	probe *checks.Probe[Params, Data], observations checks.Observations,
) map[string][]checks.ProbeResult[Params, Data] {
	results := map[string][]checks.ProbeResult[Params, Data]{}
	for result := range probe.Results(observations) {
		results[result.Vantage] = append(results[result.Vantage], result)
	}
	return results
}
