package report

import (
	"slices"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/x/xslices"
)

// This file gets the incidents of a report. They come from the diagnosis or from a file. If they are missing, or somebody
// has changed the findings since, the diagnosis groups the findings again.

// incidents returns the incidents of the report's findings.
func (r Report) incidents() incident.Set {
	set := incident.Set{Open: sanitizeIncidents(r.Entries), AcceptedOutages: sanitizeIncidents(r.acceptedOutages)}
	regroup := sync.OnceValue(r.regroup)

	if !r.areListedBy(set.Open, Result.IsProblem) {
		set.Open = regroup().Open
	}
	if !r.areListedBy(set.AcceptedOutages, Result.isWaivedOutage) {
		set.AcceptedOutages = regroup().AcceptedOutages
	}
	return set
}

func (r *Report) setIncidents(set incident.Set) {
	r.Entries, r.acceptedOutages = set.Open, set.AcceptedOutages
}

// areListedBy reports whether the incidents list each result for which isWanted returns true exactly once, as it is now,
// and no other.
func (r Report) areListedBy(incidents []incident.Incident, isWanted func(Result) bool) bool {
	unlisted := map[incident.Identity]bool{}
	for i := range r.Findings {
		if result := &r.Findings[i]; isWanted(*result) {
			unlisted[result.identity(i)] = true
		}
	}

	isBlocked := func(i int) bool { return i >= 0 && i < len(r.Findings) && r.Findings[i].BlockedBy != nil }
	hasKnownRelation := func(member incident.Member) bool { return slices.Contains(incident.Relations, member.Relation) }
	for _, listed := range incidents {
		if !xslices.All(listed.Blocked, isBlocked) || !xslices.All(listed.Members, hasKnownRelation) {
			return false
		}

		for _, member := range listed.All() {
			if !unlisted[member.Identity] {
				return false
			}
			delete(unlisted, member.Identity)
		}
	}
	return len(unlisted) == 0
}

func (r Result) identity(index int) incident.Identity {
	return incident.Identity{Finding: index, Ref: incident.Ref(r.ref()), Vantage: r.Vantage, Status: r.Status, Stopped: r.Stopped}
}

// regroup has the diagnosis find the incidents from what the results hold.
func (r Report) regroup() incident.Set {
	modules := map[string]*checks.Module{}
	record := diagnosis.Record{
		Findings:     xslices.Map(r.Findings, Result.asFinding),
		Contributors: map[int][]checks.FindingRef{},
		ModuleOf:     func(check *checks.Check) *checks.Module { return modules[check.ID] },
	}

	for i := range r.Findings {
		result := &r.Findings[i]
		modules[result.Check] = result.moduleDefinition()
		if result.CausedBy != nil {
			record.Contributors[i] = result.storedCauses()
		}
	}
	for _, service := range r.Services {
		problem := slices.IndexFunc(r.Findings, service.isDecidedBy)
		record.Services = append(record.Services, availability.Status{Service: service.Name, State: service.State, Finding: problem})
	}
	return diagnosis.Regroup(record)
}

// asFinding returns the result as a published finding. Its exported fields override what the judge declared.
func (r Result) asFinding() checks.Finding {
	finding := r.declarations()
	finding.Check = r.checkDefinition()
	if finding.Check.ID != r.Check {
		finding.Check = &checks.Check{ID: r.Check, Clusters: finding.Check.Clusters, FixFirst: finding.Check.FixFirst}
	}

	finding.Target, finding.Vantage = r.Target, r.Vantage
	finding.Node, finding.Peer = r.nodeName(), ""
	finding.Status, finding.Stopped = r.Status, r.Stopped
	finding.Remedy = r.Steps
	if r.hasProblemStatus() && finding.Message.String() != r.Message {
		finding.Message, finding.Reason = checks.Textf("%s", r.Message), checks.Textf("%s", r.Reason)
	}

	finding.Waived, finding.Cause = nil, nil
	finding.Marks.SetObstacle(nil)
	if r.Waived != nil {
		finding.Waived = &checks.Waived{Node: r.Waived.Node}
	}
	if r.CausedBy != nil || r.BlockedBy != nil && r.Status == checks.Skip {
		finding.Cause = new(r.rootCause().findingRef())
		finding.Original = &checks.OriginalVerdict{Status: r.foldedStatus()}
	}
	return finding
}
