package runner

import (
	"slices"

	"carbonio-check/checks"
)

// waiveSymptoms waives each symptom (see [checks.Finding.IsSymptom]) whose failing causes are all waived. Whoever has
// accepted that nginx is stopped has accepted that webmail does not respond.
func waiveSymptoms(findings []checks.Finding) {
	graph := causeGraph{findings: findings, failures: map[checks.FindingRef][]int{}}
	var symptoms []int
	for i := range findings {
		graph.addFailureAsPossibleCause(i)
		if findings[i].IsSymptom && findings[i].Status != checks.Pass && findings[i].Status != checks.Skip {
			symptoms = append(symptoms, i)
		}
	}

	// A symptom can be the cause of another one.
	for isWaiving := true; isWaiving; {
		isWaiving = false
		for _, i := range symptoms {
			if waiver := graph.waiverOfCauses(i); waiver != nil && findings[i].Waived == nil {
				findings[i].Waived = waiver
				findings[i].Stopped = false
				isWaiving = true
			}
		}
	}
}

// waiverOfCauses returns the waiver of a direct cause of finding i, or nil unless all of its direct causes have one.
func (g causeGraph) waiverOfCauses(i int) *checks.Waived {
	finding := &g.findings[i]

	var waivers []*checks.Waived
	for _, dependency := range dependenciesOf(finding) {
		for _, j := range g.failures[dependency] {
			if cause := &g.findings[j]; j != i && g.canExplain(cause, dependency, finding) {
				waivers = append(waivers, cause.Waived)
			}
		}
	}

	if len(waivers) == 0 || slices.Contains(waivers, nil) {
		return nil
	}
	return waivers[0]
}
