package runner

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
)

// ChecksToRetry returns the IDs of the checks that failed or are unknown, and of the checks that were skipped because
// of those failures. Waived findings and checks without probes are left out. It returns nil if no failed or unknown
// check remains.
func (j Judgement) ChecksToRetry() []string {
	var checkIDs []string
	hasProblem := false
	for _, finding := range j.Findings {
		if finding.Waived != nil || judged.IsDerived(finding.Check) {
			continue
		}

		isProblem := finding.Status == checks.Fail || finding.Status == checks.Unknown
		if isProblem || finding.Cause != nil {
			checkIDs = append(checkIDs, finding.Check.ID)
		}
		hasProblem = hasProblem || isProblem
	}

	if !hasProblem {
		return nil
	}
	return slices.Compact(checkIDs)
}

// ForRetry returns a selection that runs only the probes of the given checks. The other checks stay selected, because
// one probe can serve several checks. A retried probe must collect the data for all of its checks again.
func (s Selection) ForRetry(checkIDs []string) Selection {
	s.retried = checkIDs
	return s
}

// runsProbesOf reports whether the probes of the check are to be run.
func (s Selection) runsProbesOf(checkID string) bool {
	return s.examines(checkID) && (s.retried == nil || slices.Contains(s.retried, checkID))
}

// ApplyRetry replaces the observations of each retried probe by those of the retry.
// A target that has disappeared, such as a resolver that was removed, therefore no longer counts.
func (n *Node) ApplyRetry(retry Node) {
	kept := slices.DeleteFunc(n.Observations, func(observation checks.Observation) bool {
		_, wasRetried := retry.Planned[qualifiedProbeKind(observation.Subject, probeKindOf(&observation))]
		return wasRetried
	})

	n.Observations = append(kept, retry.Observations...)
	maps.Copy(n.Planned, retry.Planned)
}

// UpdateObservations adds the observations of a later run to the node. Each new observation replaces the old one of the
// same probe and target. Replacing does not work if the node was read from a file, because one observation in a file
// may cover many targets. In that case the later run must hold only probes that the node does not have yet.
func (n *Node) UpdateObservations(later Node) {
	updated := map[observationKey]bool{}
	for _, observation := range later.Observations {
		updated[newObservationKey(observation)] = true
	}

	kept := slices.DeleteFunc(n.Observations, func(observation checks.Observation) bool {
		return updated[newObservationKey(observation)]
	})
	n.Observations = append(kept, later.Observations...)
}

// An observationKey identifies an observation within the run of one node.
type observationKey struct {
	subject, kind string
	target        PlannedTarget
}

func newObservationKey(observation checks.Observation) observationKey {
	return observationKey{observation.Subject, observation.Kind, newPlannedTarget(observation.Target)}
}
