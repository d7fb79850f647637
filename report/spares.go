package report

// This file decides which clusters and roles a problem leaves without a spare, and which have one.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/spare"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// lostSpares returns the spares that a problem is about, or none if it says anything else, such as that a cluster has
// stopped. A stored problem has no marks, so only its check decides.
func (r Result) lostSpares() []mark.Spare {
	marks, name := r.declarations().Marks, spare.CheckedBy(r.Check)
	isOtherNews := marks.Headline() != checks.Headline{} && (name != spare.Platform || r.Status == checks.Fail)

	switch {
	case len(marks.LostSpares()) > 0:
		return marks.LostSpares()
	case name == "", r.Stopped, r.Status == checks.Unknown, isOtherNews:
		return nil
	}
	return []mark.Spare{{Of: name}}
}

// listCostSpares returns the clusters whose lack of a spare is folded into an incident.
func (r Report) listCostSpares(listed incident.Incident) []string {
	var names []string
	for _, result := range r.resultsOf(listed) {
		if name := spare.CheckedBy(result.Check); name != "" && result.isFoldedProblem() {
			names = append(names, name)
		}
	}
	return xslices.SortedUnique(names)
}

func includesSpare(spares []mark.Spare, name string) bool {
	return slices.ContainsFunc(spares, func(lost mark.Spare) bool { return lost.Of == name })
}

// hasSpare reports whether the run has confirmed the redundancy of a cluster, a role or the whole platform.
func (r Report) hasSpare(name string) bool {
	judgedAs := name
	if spare.IsRole(name) {
		judgedAs = spare.Platform
	}

	// Once all members of a role are down, the loss of a node stops nothing more.
	isImpaired := func(service serviceResult) bool {
		return service.State == userservice.Broken || service.State == userservice.Degraded
	}
	if judgedAs == spare.Platform && slices.ContainsFunc(r.Services, isImpaired) {
		return false
	}

	hasPass := false
	for result := range xslices.Pointers(r.Findings) {
		checked := spare.CheckedBy(result.Check)
		isAboutIt := checked == name || checked != "" && (name == spare.Platform || includesSpare(result.lostSpares(), name))
		if isAboutIt && (result.hasProblemStatus() || result.BlockedBy != nil) {
			return false
		}
		hasPass = hasPass || checked == judgedAs && result.Status == checks.Pass
	}
	return hasPass
}

// describeRegainedSpares returns what is true now that a problem about the spares has ended. It may only have moved to
// another node.
func (r Report) describeRegainedSpares(spares []mark.Spare) string {
	for _, lost := range spares {
		if r.hasSpare(lost.Of) {
			return lost.Of + " is redundant again"
		}
	}
	return "this risk has ended, but redundancy is not confirmed"
}
