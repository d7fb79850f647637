package runner

// A finding has one root cause, but a cluster loses its quorum only when several members fail. An administrator who
// repairs the first of them, or knows that it is under maintenance, must also learn of the others.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
)

// listCausesOfOutages adds the evidence "causes" to each outage that has several root causes. It must be called after
// attributeRootCauses.
func listCausesOfOutages(findings []checks.Finding) {
	if !slices.ContainsFunc(findings, func(finding checks.Finding) bool { return finding.Stopped }) {
		return
	}

	// The graph includes the failures that have become consequences, because they lead to their root causes.
	graph := causeGraph{findings: findings, failures: map[checks.FindingRef][]int{}}
	for i := range findings {
		finding := &findings[i]
		if judged.OwnStatus(finding) == checks.Fail {
			for _, ref := range fault.NamesOf(finding) {
				graph.failures[ref] = append(graph.failures[ref], i)
			}
		}
	}

	for i := range findings {
		if !findings[i].Stopped {
			continue
		}
		causes := xslices.SortedUnique(graph.describeAllRootCauses(i, map[int]bool{i: true}))
		if len(causes) > 1 {
			findings[i] = findings[i].WithEvidence("causes", "%s", strings.Join(causes, "\n"))
		}
	}
}

// describeAllRootCauses returns the root cause of each failure on which outage i depends. If that failure is an outage
// too, it returns all of its root causes.
func (g causeGraph) describeAllRootCauses(i int, visited map[int]bool) []string {
	var causes []string
	for _, dependency := range g.findings[i].Needs {
		for _, j := range g.failures[dependency] {
			failure := &g.findings[j]
			if visited[j] || !g.canExplain(failure, dependency, &g.findings[i]) {
				continue
			}
			visited[j] = true

			switch {
			case failure.Cause == nil:
				causes = append(causes, fault.RefOf(failure).String())
			case failure.Stopped:
				causes = append(causes, g.describeAllRootCauses(j, visited)...)
			default:
				causes = append(causes, failure.Cause.String())
			}
		}
	}
	return causes
}
