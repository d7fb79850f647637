package redundancy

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
			*promise = fault.warnInsteadOf(*promise)
		} else {
			*promise = withdraw(*promise, obstacle)
		}
	}
}

func (f pathFault) warnInsteadOf(promise checks.Finding) checks.Finding {
	finding := promise.Check.Warn(f.basis, promise.Target, "redundancy is not confirmed, because %s", f.reason).
		Got("%s", f.got).
		WithRemedy(f.remedy).
		CausedBy(f.ref)
	finding.MayBeConsequence = true
	return finding
}

// pathFaultOf returns the reference of the path fault of which a tolerance check's finding warns, and whether it is such
// a warning. No other finding of these checks may be a consequence although it only warns.
func pathFaultOf(finding checks.Finding) (checks.FindingRef, bool) {
	if finding.Status != checks.Warn || !finding.MayBeConsequence || len(finding.Needs) == 0 {
		return checks.FindingRef{}, false
	}
	return finding.Needs[0], true
}
