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
	for _, listed := range r.Entries {
		harm, services := r.harmOf(listed)
		mayHarm := harm == news.Harmless && mayAffectService(listed)
		clusterOutages := r.describeClusterOutages(listed)
		isHeadAsSerious := listed.Head.Status == listed.Status || harm != news.Harmless

		for _, member := range listed.All() {
			result := r.Findings[member.Finding]
			marks := result.declarations().Marks
			facts := news.Facts{
				Headline:       result.newsHeadline(),
				Nodes:          xslices.SortedUnique(result.nodesAtFault(nodes)),
				Harm:           harm,
				Services:       services,
				MayHarm:        mayHarm,
				Cluster:        clusterOutages[member.Finding],
				IsSecondary:    isHeadAsSerious && !member.IsPeerOfHead() && member.Relation != incident.Cause,
				IsOfUnit:       len(result.units) > 0,
				IsEvent:        marks.Has(mark.Event) && member.Status == listed.Status && harm == news.Harmless,
				IsInTransition: marks.Has(mark.InTransition),
				Reserve:        marks.Reserve(),
				Failures:       marks.Failures(),
				Spares:         result.lostSpares(),
				IsTooBusy:      listed.TooBusy && listed.Status == checks.Unknown || result.isTooBusy(),

				MayBeBehindBalancer: marks.Has(mark.OfServedCertificate),
			}
			if member.Relation == "" {
				facts.CostSpares = r.listCostSpares(listed)
				facts.SilentPorts = r.targetsWith(mark.OfSilentProgram, listed)
			}

			// Only a single node shares its state with runs of a few checks, and a platform's list could be very long.
			if member.Relation == "" && (facts.HarmsUsers() || mayHarm) && len(r.Run.Vantages) == 1 {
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
	if listed.Outage || len(r.targetsWith(mark.SeveralLeaders, listed)) > 0 {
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
		case affected.State != userservice.Degraded, service.Impact != userservice.OnUsers, r.costsOnlyASpare(listed, affected.Name):
			continue
		case harm == news.Harmless:
			harm = news.Degraded
		}
		services = append(services, affected.Name)
	}
	return harm, services
}

func mayAffectService(listed incident.Incident) bool {
	isInDoubt := func(service incident.Service) bool { return service.State == userservice.NotSeen }
	return listed.Status == checks.Fail && slices.ContainsFunc(listed.Services, isInDoubt)
}

// resultsOf returns the problems and the blocked findings of an incident.
func (r Report) resultsOf(listed incident.Incident) []*Result {
	problems := xslices.Map(listed.All(), func(member incident.Member) int { return member.Finding })
	return xslices.Map(slices.Concat(problems, listed.Blocked), func(i int) *Result { return &r.Findings[i] })
}

func (r Report) targetsWith(trait mark.Trait, listed incident.Incident) []string {
	marked := xslices.Filter(r.resultsOf(listed), func(result *Result) bool { return result.declarations().Marks.Has(trait) })
	return xslices.Map(marked, func(result *Result) string { return result.Target })
}

// costsOnlyASpare reports whether an incident has no part in what the users of a degraded service suffer.
func (r Report) costsOnlyASpare(listed incident.Incident, service userservice.Service) bool {
	hasImpact := map[userservice.Impact]bool{}
	for _, result := range r.resultsOf(listed) {
		for _, effect := range result.declarations().Effects {
			if effect.Service == service && effect.State == userservice.Degraded {
				hasImpact[effect.Impact] = true
			}
		}
	}
	return hasImpact[userservice.OnRedundancy] && !hasImpact[userservice.OnUsers]
}

func (r Result) isTooBusy() bool {
	return r.Status == checks.Unknown && r.declarations().Marks.Has(mark.TooBusy)
}

func (r Report) foldedProblemKeys(listed incident.Incident) []string {
	folded := xslices.Map(listed.Blocked, func(i int) Result { return r.Findings[i] })
	return xslices.Map(xslices.Filter(folded, Result.isFoldedProblem), Result.Key)
}

// formerNewsFacts returns the facts of a problem that an earlier run has found, with what its release did not record.
func (r Report) formerNewsFacts(problem Known) news.Facts {
	facts := problem.News
	if !facts.AreKnown() {
		facts = r.inferNewsFacts(problem)
	}

	if facts.Cluster == nil && r.isClusterOutage(problem.Result) {
		facts.Cluster = &news.ClusterOutage{}
	}
	if facts.Spares == nil && problem.FingerprintVersion != fingerprintVersion {
		facts.Spares = problem.lostSpares()
	}
	if len(facts.Spares) > 0 {
		facts.Headline.Repair = r.describeRegainedSpares(facts.Spares)
	}
	return facts
}

// inferNewsFacts returns the facts for the state of releases up to 0.5.0. It takes the headline from the problem's check, as
// this report has it.
func (r Report) inferNewsFacts(problem Known) news.Facts {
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
