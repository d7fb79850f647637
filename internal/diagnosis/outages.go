package diagnosis

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// This file decides what a run of "outages" reports: what harms users or stops a cluster, and whatever explains that.
//
// Suppose that svc2 is off. Pings, the clusters, Consul's health checks and HAProxy all show it, but svc1 serves everybody, so
// all of that is left to a full run. If svc3 is off too, Consul has no leader. That outage keeps both pings as its causes, and
// they keep their other consequences, which add no entry.

// keepOnlyOutages turns all other problems into skips.
func (d *diagnosis) keepOnlyOutages() {
	if d.Selection.Kind() != runkind.Outages {
		return
	}
	availability.LeaveNamesToFullRun(d.Scope, judged.Findings(d.Outputs))

	problems := slices.DeleteFunc(slices.Collect(judged.Findings(d.Outputs)), func(finding *checks.Finding) bool {
		return finding.Status == checks.Pass || finding.Status == checks.Skip
	})
	filter := outageFilter{d: d, index: causes.IndexOf(slices.Values(problems)), isKept: map[*checks.Finding]bool{}}

	urgent := xslices.Filter(problems, filter.isUrgent)
	for _, problem := range urgent {
		// A cause must not make the verdict worse, so only a failure that counts keeps its causes.
		if problem.Stopped || problem.Status == checks.Fail && !d.isIgnored(problem) {
			filter.keepWithCauses(problem)
		}
	}
	for _, problem := range urgent {
		filter.keep(problem)
	}
	filter.keepConsequences(problems)

	for _, problem := range problems {
		// A group is dropped later if it has no member left.
		if !filter.isKept[problem] && !problem.Sums && d.Selection.Has(problem.Check.ID) {
			*problem = outages.HideProblem(*problem, outages.IsClusterCheck(problem.Check.ID) || d.showsLostStandby(problem))
		}
	}
}

// An outageFilter collects the problems that stay in the report. Those of unselected checks count as links between them.
type outageFilter struct {
	d      *diagnosis
	index  *causes.Findings
	isKept map[*checks.Finding]bool
}

// isUrgent reports whether a problem stays for its own sake.
func (f outageFilter) isUrgent(problem *checks.Finding) bool {
	switch {
	case !f.d.IsReported(*problem):
		return false
	case problem.Stopped, problem.Marks.Has(mark.SeveralLeaders):
		return true
	case outages.IsClusterCheck(problem.Check.ID), problem.Sums:
		return availability.HarmsUsers(problem)
	case len(problem.Effects) > 0:
		return true
	case outages.ReportsOnlyHarm(problem.Check.ID), f.d.showsLostStandby(problem):
		return false
	}

	// The other checks are there because their problems lead to outages. But a lost standby also leaves some without a result.
	standbys := f.index.Causes(problem, f.d.showsLostStandby, checks.Fail, checks.Unknown, checks.Warn)
	return problem.Status != checks.Unknown || len(slices.Collect(standbys)) == 0
}

// keep keeps a problem, and the warnings that may head its entry.
func (f outageFilter) keep(problem *checks.Finding) {
	f.isKept[problem] = true
	for _, warning := range f.index.HeadingWarnings(problem) {
		f.isKept[warning] = true
	}
}

func (f outageFilter) keepWithCauses(problem *checks.Finding) {
	if f.isKept[problem] {
		return
	}

	f.keep(problem)
	for _, cause := range f.findCauses(problem) {
		f.keepWithCauses(cause)
	}
}

// findCauses returns the problems under which a problem may be folded, including its group.
func (f outageFilter) findCauses(problem *checks.Finding) []*checks.Finding {
	groups := xslices.Filter(f.index.Find(problem.Whole, checks.Fail), func(named *checks.Finding) bool { return named.Sums })
	return slices.AppendSeq(groups, f.index.Explanations(problem, causes.Any))
}

// keepConsequences keeps each of the problems that will be folded under a kept one, and so adds no entry.
func (f outageFilter) keepConsequences(problems []*checks.Finding) {
	isFolded := map[*checks.Finding]bool{}
	folds := func(cause *checks.Finding) bool {
		return isFolded[cause] || f.isKept[cause] && f.d.IsReported(*cause) && !f.d.hasWaiver(cause)
	}

	for isGrowing := true; isGrowing; {
		isGrowing = false
		for _, problem := range problems {
			if !isFolded[problem] && canBeConsequence(problem) && slices.ContainsFunc(f.findCauses(problem), folds) {
				isFolded[problem], f.isKept[problem], isGrowing = true, true, true
			}
		}
	}
}

// showsLostStandby reports whether a problem says only that a server is down whose work another one does.
func (d *diagnosis) showsLostStandby(problem *checks.Finding) bool {
	if problem.Check.ID == checks.DirectoryReachableID {
		isDown := problem.Peer != "" || fault.Stopped.IsShownBy(problem) || fault.Slow.IsShownBy(problem)
		return problem.Status == checks.Fail && isDown && problem.Target != problem.Vantage && d.reachesLDAPMaster(problem.Vantage)
	}
	return problem.Marks.Has(mark.HasStandby) || problem.Status == checks.Fail && fault.PartlyForwarded.IsShownBy(problem)
}

func (d *diagnosis) reachesLDAPMaster(vantage string) bool {
	for finding := range judged.Findings(d.Outputs) {
		responds := finding.Check.ID == checks.DirectoryReachableID && (finding.Status == checks.Pass || finding.Status == checks.Warn)
		if responds && finding.Vantage == vantage && d.Scope.Node(finding.Target).Has(platform.ComponentDirectory) {
			return true
		}
	}
	return false
}
