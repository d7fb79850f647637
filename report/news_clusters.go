package report

// This file makes a stopped or split cluster the news. Its entry is headed by one lost member, whose own words would read like
// the loss of a spare.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/x/xslices"
)

// isStoppedOrSplit reports whether a judge has found an outage, or several leaders. An outage that a waiver can name is only the
// cause of a broken service.
func (r Result) isStoppedOrSplit() bool {
	return r.Stopped && !r.Waivable || r.Status == checks.Fail && r.declarations().Marks.Has(mark.SeveralLeaders)
}

// isClusterOutage reports whether a problem says that a cluster has stopped or is split.
func (r Report) isClusterOutage(problem Result) bool {
	return problem.isStoppedOrSplit() && outages.IsClusterCheck(problem.Check) && r.Run.Scenario != checks.SingleServer
}

// describeClusterOutages returns [news.Facts.Cluster] for those problems of an incident that have it, by their index.
func (r Report) describeClusterOutages(listed incident.Incident) map[int]*news.ClusterOutage {
	stopped := r.listClusterOutages(listed)
	if len(stopped) == 0 {
		return nil
	}

	nodes := newNodeNameSet(r.AllNodeNames())
	atFault := map[Ref][]string{}
	for result := range xslices.Pointers(r.Findings) {
		if result.hasProblemStatus() {
			atFault[result.ref()] = cluster.Union(atFault[result.ref()], result.nodesAtFault(nodes))
		}
	}

	described := map[int]*news.ClusterOutage{}
	for _, outage := range stopped {
		members := slices.Concat(xslices.Map(outage.Causes, func(cause incident.Ref) []string { return atFault[Ref(cause)] })...)
		if len(outage.Causes) == 0 {
			members = nodes.namedIn(r.Findings[outage.Finding].Message)
		}
		described[outage.Finding] = &news.ClusterOutage{Members: xslices.SortedUnique(members)}
	}
	return described
}

// listClusterOutages returns the problems of an incident that say that a cluster has stopped or is split.
func (r Report) listClusterOutages(listed incident.Incident) []incident.Member {
	return xslices.Filter(listed.All(), func(member incident.Member) bool { return r.isClusterOutage(r.Findings[member.Finding]) })
}

// listOtherCauses returns the incidents that have stopped a cluster together with the given one, and stop none by themselves.
func (r Report) listOtherCauses(listed incident.Incident, all []incident.Incident) []incident.Incident {
	var causes []incident.Ref
	for _, outage := range r.listClusterOutages(listed) {
		causes = append(causes, outage.Causes...)
	}
	if len(causes) == 0 {
		return nil
	}

	isCause := func(member incident.Member) bool { return slices.Contains(causes, member.Ref) }
	return xslices.Filter(all, func(other incident.Incident) bool {
		return slices.ContainsFunc(other.All(), isCause) && len(r.listClusterOutages(other)) == 0
	})
}

// withClusterOutage returns the item of an incident, worded as the outage of its first cluster if it has any. The item then also
// has the harm of the other causes.
func (r Report) withClusterOutage(item news.Item, listed incident.Incident, otherCauses []incident.Incident) news.Item {
	stopped := r.listClusterOutages(listed)
	if len(stopped) == 0 {
		return item
	}
	item.Headline = r.Findings[stopped[0].Finding].newsHeadline()
	item.Cluster = r.describeClusterOutages(listed)[stopped[0].Finding]

	for _, cause := range otherCauses {
		harm, services := r.harmOf(cause)
		if harm.Exceeds(item.Harm) {
			item.Harm = harm
		}
		item.Services = xslices.SortedUnique(slices.Concat(item.Services, services))
	}
	return item
}

// withEndOfClusterOutage returns the item of some past problems, worded as the end of a cluster's outage if that is among them.
func (r Report) withEndOfClusterOutage(item news.Item, changes []Change) news.Item {
	ended := xslices.Filter(changes, func(change Change) bool { return change.Kind == ChangeFixed && change.News.Cluster != nil })
	if len(ended) == 0 {
		return item
	}

	item.Kind, item.Headline, item.Cluster = news.Repaired, ended[0].News.Headline, ended[0].News.Cluster
	item.StillDown = r.listDownMembers(ended)
	return item
}

// listDownMembers returns what still fails in the clusters whose outages have ended, and on the nodes that had caused those.
func (r Report) listDownMembers(ended []Change) []news.DownMember {
	subjects := xslices.Map(ended, Change.Subject)
	nodes := r.AllNodeNames()
	lost := slices.Concat(xslices.Map(ended, func(change Change) []string { return change.News.Cluster.Members })...)

	isSilent := map[string]bool{}
	var failures []*Result
	for result := range xslices.Pointers(r.Findings) {
		hasFailed := result.foldedStatus() == checks.Fail || result.hidesFailure
		if !hasFailed || !outages.IsClusterCheck(result.Check) {
			continue
		}

		isSilent[result.Target] = isSilent[result.Target] || result.moduleDefinition().ChecksPaths
		if slices.Contains(lost, result.Target) || slices.Contains(subjects, result.Subject()) && slices.Contains(nodes, result.Target) {
			failures = append(failures, result)
		}
	}

	var down []news.DownMember
	for _, failure := range failures {
		member := news.DownMember{Node: failure.Target}
		if !isSilent[member.Node] {
			member.Program = cluster.DisplayName(failure.Subject())
		}
		if !slices.Contains(down, member) {
			down = append(down, member)
		}
	}
	return down
}
