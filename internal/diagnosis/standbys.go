package diagnosis

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// This file keeps the loss of a standby from failing a run of "outages".
//
// Suppose that svc2 is off. The clusters' own checks leave that to a full run, because svc1 serves everybody. But Consul's
// health checks, HAProxy and the connections to LDAP show the same loss, and their checks also find real outages.

// skipLostStandbys turns those signs into skips, unless they affect a service or belong to another problem.
func (d *diagnosis) skipLostStandbys() {
	if d.Selection.Kind() != runkind.Outages {
		return
	}

	var signs, unknowns, standing []*checks.Finding
	for finding := range judged.Findings(d.Outputs) {
		switch {
		case finding.Status == checks.Pass, finding.Status == checks.Skip, finding.Sums, !d.IsReported(*finding):
		case finding.Stopped, len(finding.Effects) > 0:
			standing = append(standing, finding)
		case d.showsLostStandby(finding):
			signs = append(signs, finding)
		case finding.Status == checks.Unknown:
			unknowns = append(unknowns, finding)
		case finding.Status == checks.Fail:
			standing = append(standing, finding)
		}
	}

	// The list grows while it is read, so that a chain of causes stays whole.
	for i := 0; i < len(standing); i++ {
		isRelated := func(sign *checks.Finding) bool { return areRelated(sign, standing[i]) }
		standing = append(standing, xslices.Filter(signs, isRelated)...)
		signs = slices.DeleteFunc(signs, isRelated)
	}

	for _, unknown := range unknowns {
		if slices.ContainsFunc(signs, func(sign *checks.Finding) bool { return namesCause(unknown, sign) }) {
			*unknown = outages.HideProblem(*unknown)
		}
	}
	for _, sign := range signs {
		*sign = skipLesserProblem(*sign)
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

// areRelated reports whether one of two problems may explain the other, or both are in one group.
func areRelated(a, b *checks.Finding) bool {
	return namesCause(a, b) || namesCause(b, a) || a.Whole != checks.FindingRef{} && a.Whole == b.Whole
}

// namesCause reports whether the finding or its check lists the other finding as a possible cause.
func namesCause(finding, cause *checks.Finding) bool {
	isNamed := func(name checks.FindingRef) bool { return slices.Contains(finding.Needs, name) }
	return slices.ContainsFunc(fault.NamesOf(cause), isNamed) ||
		finding.Target == cause.Target && slices.Contains(finding.Check.Needs, cause.Check)
}
