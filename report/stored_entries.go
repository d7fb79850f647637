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

// This file gets the incidents of a report that was read from a file.

// restoreIncidents keeps the stored entries if they match the findings, and otherwise has the diagnosis group the findings
// again. That is always needed for the accepted outages, which are not stored.
func (r *Report) restoreIncidents() {
	regroup := sync.OnceValue(r.regroup)

	r.Entries = sanitizeIncidents(r.Entries)
	if !r.areListedBy(r.Entries) {
		r.Entries = regroup().Open
	}
	if slices.ContainsFunc(r.Findings, Result.isWaivedOutage) {
		r.acceptedOutages = regroup().AcceptedOutages
	}
}

// areListedBy reports whether the incidents list each problem exactly once, and nothing else.
func (r Report) areListedBy(incidents []incident.Incident) bool {
	unlisted := map[incident.Identity]bool{}
	for i := range r.Findings {
		if result := &r.Findings[i]; result.IsProblem() {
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

// asFinding returns the result as a published finding.
func (r Result) asFinding() checks.Finding {
	traits := r.checkDefinition()

	finding := r.declarations()
	finding.Check = &checks.Check{ID: r.Check, Clusters: traits.Clusters, FixFirst: traits.FixFirst}
	finding.Target, finding.Vantage, finding.Node = r.Target, r.Vantage, r.nodeName()
	finding.Status, finding.Stopped = r.Status, r.Stopped
	finding.Remedy = r.Steps

	if r.hasProblemStatus() {
		finding.Message, finding.Reason = checks.Textf("%s", r.Message), checks.Textf("%s", r.Reason)
	}
	if r.Waived != nil {
		finding.Waived = &checks.Waived{Node: r.Waived.Node}
	}
	if r.CausedBy != nil || r.BlockedBy != nil && r.Status == checks.Skip {
		finding.Cause = new(r.rootCause().findingRef())
		finding.Original = &checks.OriginalVerdict{Status: r.foldedStatus()}
	}
	return finding
}
