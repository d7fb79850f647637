package report

// This file derives what scheduled runs keep about a problem; see the package news.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// newsFactsByKey returns the facts of each problem under its [Result.Key].
func (r Report) newsFactsByKey() map[string]news.Facts {
	nodes := newNodeNameSet(r.AllNodeNames())

	byKey := map[string]news.Facts{}
	for _, listed := range r.overview().incidents {
		harm, services := r.harmOf(listed)
		isHeadAsSerious := listed.Head.Status == listed.Status || harm != news.Harmless

		for _, member := range listed.All() {
			result := r.Findings[member.Finding]
			marks := result.declarations().Marks
			facts := news.Facts{
				Headline:       result.newsHeadline(),
				Nodes:          xslices.SortedUnique(result.nodesAtFault(nodes)),
				Harm:           harm,
				Services:       services,
				IsSecondary:    isHeadAsSerious && !member.IsPeerOfHead() && member.Relation != incident.Cause,
				IsOfUnit:       len(result.units) > 0,
				IsEvent:        marks.Has(mark.Event) && member.Status == listed.Status && harm == news.Harmless,
				IsInTransition: marks.Has(mark.InTransition),
				Reserve:        marks.Reserve(),
				Failures:       marks.Failures(),
			}

			// Only a single node shares its state with runs of a few checks, and a platform's list could be very long.
			if member.Relation == "" && facts.HarmsUsers() && len(r.Run.Vantages) == 1 {
				facts.Explains = r.foldedProblemKeys(listed)
			}
			byKey[result.Key()] = facts
		}
	}
	return byKey
}

// harmOf returns the harm of an incident, and the services whose users suffer from it.
func (r Report) harmOf(listed incident.Incident) (news.Harm, []userservice.Service) {
	harm := news.Harmless
	if listed.Outage {
		harm = news.Stopped
	}

	var services []userservice.Service
	for _, affected := range listed.Services {
		i := slices.IndexFunc(r.Services, func(service serviceResult) bool { return service.Name == affected.Name })
		if i < 0 {
			continue
		}

		switch service := r.Services[i]; {
		case affected.State == userservice.Broken:
			harm = news.Broken
		case affected.State != userservice.Degraded || service.Impact != userservice.OnUsers:
			continue
		case harm == news.Harmless:
			harm = news.Degraded
		}
		services = append(services, affected.Name)
	}
	return harm, services
}

func (r Report) foldedProblemKeys(listed incident.Incident) []string {
	folded := xslices.Map(listed.Blocked, func(i int) Result { return r.Findings[i] })
	return xslices.Map(xslices.Filter(folded, Result.isFoldedProblem), Result.Key)
}

// formerNewsFacts returns the facts of a problem that an earlier run has found. For the state of releases that recorded
// none, it takes the headline from the problem's check, as this report has it.
func (r Report) formerNewsFacts(problem Known) news.Facts {
	if problem.News.AreKnown() {
		return problem.News
	}

	facts := news.Facts{Nodes: problem.nodesAtFault(newNodeNameSet(r.AllNodeNames()))}
	if problem.Stopped {
		facts.Harm = news.Stopped
	}

	for _, module := range r.modules {
		if i := slices.IndexFunc(module.Checks, func(check *checks.Check) bool { return check.ID == problem.Check }); i >= 0 {
			problem.liveModule, problem.liveCheck = module, module.Checks[i]
			facts.Headline = problem.newsHeadline()
		}
	}
	return facts
}
