package report

// This file makes one item of all news about the redundancy of a cluster or role. Several findings may state the same
// loss, one for each remaining node, and they change with the cluster's leader.

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/spare"
	"carbonio-check/internal/x/xslices"
)

// isOnlyAboutSpares reports whether a change concerns redundancy, and is not already part of a fault's incident.
func (c Change) isOnlyAboutSpares() bool {
	return len(c.News.Spares) > 0 && !c.News.IsSecondary && c.News.Harm == news.Harmless && c.FormerNews.Harm == news.Harmless
}

// withSpareNews returns the items of the faults with the news about spares. A spare that is lost or regained with one of
// those faults becomes a line of its item.
func withSpareNews(faults []news.Item, report Report, changes []Change) []news.Item {
	downNodes := map[string][]string{}
	for _, change := range changes {
		for _, lost := range slices.Concat(change.News.Spares, change.FormerNews.Spares) {
			downNodes[lost.Of] = append(downNodes[lost.Of], lost.DownNodes...)
		}
	}

	var own []news.Item
	for _, name := range slices.Sorted(maps.Keys(downNodes)) {
		item, isNews := newSpareItem(name, report, changes)
		if !isNews {
			continue
		}

		isDown := func(node string) bool { return slices.Contains(downNodes[name], node) }
		i := slices.IndexFunc(faults, func(fault news.Item) bool {
			hasCostIt := slices.Contains(fault.CostSpares, name) || fault.Status == checks.Fail && slices.ContainsFunc(fault.Nodes, isDown)
			return hasCostIt && fault.Kind.IsOpen() == item.Kind.IsOpen()
		})
		switch {
		case i < 0:
			own = append(own, item)
		case item.Kind.IsOpen():
			faults[i].Details += "\nredundancy: " + item.Headline.Problem
		case item.Kind == news.Repaired:
			faults[i].Details += "\nredundancy: " + item.Headline.Repair
		}
	}
	return append(faults, own...)
}

// newSpareItem returns the item about one cluster or role, unless it has had no spare before and has none now.
func newSpareItem(name string, report Report, changes []Change) (item news.Item, isNews bool) {
	changes = xslices.Filter(changes, func(change Change) bool { return includesSpare(change.News.Spares, name) })

	// Without a change of its own, the name has left a warning that goes on for another cluster or role.
	item = news.Item{Kind: news.Repaired, Status: checks.Warn, Spares: []mark.Spare{{Of: name}}}
	if items := listIncidentNews(report, changes); len(items) > 0 {
		item = items[0]
	}

	switch item.Kind {
	case news.Began, news.Changed:
		isNews = !wasKnownAsLost(name, item.Status, report, changes)
	case news.Repaired, news.Gone:
		item.Kind, item.Headline.Repair = news.Repaired, report.describeRegainedSpares([]mark.Spare{{Of: name}})
		isNews = report.hasSpare(name)
	default:
		isNews = true
	}

	// The headline of a node's loss is the same for all clusters and roles.
	isOfNodeLoss := func(change Change) bool {
		return spare.CheckedBy(change.Check) != name && change.News.Headline.Problem == item.Headline.Problem
	}
	if slices.ContainsFunc(changes, isOfNodeLoss) {
		item.Headline.Problem += " of " + name
	}
	return item, isNews
}

// wasKnownAsLost reports whether the earlier run already had a problem about the spare that was at least as serious.
func wasKnownAsLost(name string, status checks.Status, report Report, changes []Change) bool {
	isAsSerious := func(earlier checks.Status) bool { return earlier == checks.Fail || earlier == status }

	hasChanged := map[string]bool{}
	for _, change := range changes {
		if change.Kind != ChangeNew && includesSpare(change.FormerNews.Spares, name) && isAsSerious(change.Status) {
			return true
		}
		hasChanged[change.Key()] = true
	}

	return slices.ContainsFunc(report.KnownProblems(), func(problem Known) bool {
		isUnchanged := !hasChanged[problem.Key()] && !problem.News.IsSecondary
		return isUnchanged && includesSpare(problem.News.Spares, name) && isAsSerious(problem.Status)
	})
}
