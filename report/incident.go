package report

// This file gathers the problems of one incident into one entry. It changes no status and no count of findings.
//
// Suppose that LDAP's files belong to root. The unit of slapd has failed, its log has a known message, which is only a
// warning, and no LDAP server is left, which is an outage. These results become one entry in three steps:
//
//  1. findDependents takes out the results that only follow from another problem, such as the outage.
//  2. groupByUnits joins the results that name the same unit, or that have the same error lines.
//  3. newIncidentEntry makes the most specific of them the headline, which here is the warning with its fix.
//
// The other results, and the dependents, are listed below the headline. The entry has the worst of their statuses.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// A relation says how a line that is listed below a headline belongs to the incident. The values are labels.
type relation string

const (
	relationCause     relation = "also"       // another reason why the units fail, with a fix of its own
	relationSameError relation = "same error" // another unit or port with the headline's check, status and error
	relationSameUnit  relation = "with it"    // another problem of the units
	relationOutage    relation = "outage"     // an outage that the incident has caused
	relationUnknown   relation = "unknown"    // a check that the incident has kept from being decided
)

// relations lists the relations in the order in which they are shown, causes before their effects.
var relations = []relation{relationCause, relationSameError, relationSameUnit, relationOutage, relationUnknown}

// A relatedLine is a line that an entry lists below its headline.
type relatedLine struct {
	*entryLine
	relation relation
}

// A unitOnNode is a systemd unit of one node.
type unitOnNode struct{ unit, node string }

// listEntries returns the entries for the problems for which include returns true, the most urgent first.
func listEntries(results []Result, include func(Result) bool) []*problemEntry {
	var problems []*Result
	for i := range results {
		if result := &results[i]; result.IsProblem() && include(*result) {
			problems = append(problems, result)
		}
	}

	anchors := findDependents(problems, results)
	independent := xslices.Filter(problems, func(problem *Result) bool { return anchors[problem] == nil })
	entries := collapseIndependent(independent)

	entriesByKey := indexEntries(entries)
	dependents := map[*problemEntry][]*Result{}
	for _, problem := range problems {
		if anchor := anchors[problem]; anchor != nil {
			entry := entriesByKey[anchor.Key()]
			dependents[entry] = append(dependents[entry], problem)
		}
	}
	for _, entry := range entries {
		entry.addRelated(dependents[entry])
	}

	linkCausesAndConsequences(entries, results)
	sortByUrgency(entries)
	return entries
}

// collapseIndependent returns an entry for each incident of units, and the usual entries for all other problems.
func collapseIndependent(problems []*Result) []*problemEntry {
	var entries []*problemEntry
	isInIncident := map[*Result]bool{}
	for _, incident := range groupByUnits(problems) {
		entries = append(entries, newIncidentEntry(incident))
		for _, result := range incident {
			isInIncident[result] = true
		}
	}

	// An outage that has a cause shows no fix, so it does not share a heading with a failure that does.
	type kind struct {
		status   checks.Status
		hasCause bool
	}
	for _, k := range []kind{{checks.Fail, true}, {checks.Fail, false}, {checks.Warn, false}, {checks.Unknown, false}} {
		var selected []Result
		for _, problem := range problems {
			if !isInIncident[problem] && k == (kind{problem.Status, problem.CausedBy != nil}) {
				selected = append(selected, *problem)
			}
		}
		entries = append(entries, groupLinesIntoEntries(mergeIntoLines(selected), k.status)...)
	}

	// The order of the catalogue decides among equally urgent entries, because it puts causes before their effects.
	positions := map[string]int{}
	for i, problem := range slices.Backward(problems) {
		positions[problem.Key()] = i
	}
	slices.SortStableFunc(entries, func(a, b *problemEntry) int {
		return cmp.Compare(positions[a.headline().Key()], positions[b.headline().Key()])
	})
	return entries
}

// indexEntries maps the key of each listed result to its entry.
func indexEntries(entries []*problemEntry) map[string]*problemEntry {
	entriesByKey := map[string]*problemEntry{}
	for _, entry := range entries {
		for _, line := range entry.allLines() {
			for i := range line.results {
				entriesByKey[line.results[i].Key()] = entry
			}
		}
	}
	return entriesByKey
}

// groupByUnits returns the incidents of units among the problems. It leaves out a problem that has no error lines and
// is the only fault of its units, so that it can share an entry with similar ones.
func groupByUnits(problems []*Result) [][]*Result {
	candidates := xslices.Filter(problems, func(problem *Result) bool {
		return problem.CausedBy == nil && (len(problem.units) > 0 || problem.errorKey != "")
	})

	groups := joinByKeys(candidates, func(problem *Result) []any {
		keys := xslices.Map(problem.unitsOnNode(), func(unit unitOnNode) any { return unit })
		if problem.errorKey != "" {
			keys = append(keys, errorOfStatus{problem.errorKey, problem.Status})
		}
		return keys
	})
	groups = xslices.Filter(groups, func(group []*Result) bool {
		return slices.ContainsFunc(group, func(problem *Result) bool {
			return problem.errorKey != "" || problem.faultKey() != group[0].faultKey()
		})
	})

	// Several nodes have the same incident if it has the same headline, unless their error lines differ.
	alike := joinByKeys(groups, func(group []*Result) []any {
		if hasErrorLines := slices.ContainsFunc(group, func(p *Result) bool { return p.errorKey != "" }); hasErrorLines {
			return nil
		}
		return []any{findMostSpecific(group).faultKey()}
	})
	return xslices.Map(alike, func(groups [][]*Result) []*Result { return slices.Concat(groups...) })
}

// An errorOfStatus is the same for two problems that have the same error lines and the same status.
type errorOfStatus struct {
	errorKey string
	status   checks.Status
}

// joinByKeys returns the groups of items that share a key, directly or through other items. It keeps the items' order.
func joinByKeys[T any](items []T, keysOf func(T) []any) [][]T {
	// Each item points to an earlier item of its group, and the first item of a group points to itself.
	earlier := make([]int, len(items))
	findFirst := func(i int) int {
		for earlier[i] != i {
			earlier[i] = earlier[earlier[i]]
			i = earlier[i]
		}
		return i
	}

	itemsByKey := map[any]int{}
	for i, item := range items {
		earlier[i] = i
		for _, key := range keysOf(item) {
			if other, isShared := itemsByKey[key]; isShared {
				a, b := findFirst(i), findFirst(other)
				earlier[max(a, b)] = min(a, b)
			}
			itemsByKey[key] = i
		}
	}

	groups := make([][]T, len(items))
	for i, item := range items {
		first := findFirst(i)
		groups[first] = append(groups[first], item)
	}
	return xslices.Filter(groups, func(group []T) bool { return len(group) > 0 })
}

// findMostSpecific returns the result that heads an incident. That is an explanation if there is one, and otherwise
// the worst result. Among equals, error lines and then an outage decide.
func findMostSpecific(incident []*Result) *Result {
	return slices.MaxFunc(incident, func(a, b *Result) int {
		return cmp.Or(
			compareBool(a.explainsUnits, b.explainsUnits),
			cmp.Compare(severityOf(a.Status), severityOf(b.Status)),
			compareBool(a.errorKey != "", b.errorKey != ""),
			compareBool(a.Stopped, b.Stopped),
		)
	})
}

// compareBool orders false before true.
func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// newIncidentEntry returns the entry for the results of one incident.
func newIncidentEntry(incident []*Result) *problemEntry {
	headline := findMostSpecific(incident)
	remedy := nodeNeutralRemedy(*headline).String()

	heading := []Result{*headline}
	var others []*Result
	for _, result := range incident {
		needsSameFix := result.faultKey() == headline.faultKey() || nodeNeutralRemedy(*result).String() == remedy
		switch {
		case result == headline:
		case result.Check == headline.Check && result.Status == headline.Status && needsSameFix:
			heading = append(heading, *result)
		default:
			others = append(others, result)
		}
	}

	entry := &problemEntry{status: headline.Status, lines: mergeIntoLines(heading), isIncident: true}
	entry.addRelated(others)
	return entry
}

// relationTo returns how the result belongs to the incident that has the given headline.
func (r Result) relationTo(headline *Result) relation {
	switch {
	case r.CausedBy != nil:
		return relationOutage
	case r.explainsUnits:
		return relationCause
	case r.Check == headline.Check && r.Status == headline.Status && r.errorKey != "" && r.errorKey == headline.errorKey:
		return relationSameError
	case r.Stopped:
		return relationOutage
	case r.Status == checks.Unknown:
		return relationUnknown
	}
	return relationSameUnit
}

// addRelated lists the results below the entry's headline, and gives the entry the worst of their statuses.
func (e *problemEntry) addRelated(results []*Result) {
	if len(results) == 0 {
		return
	}

	resultsByRelation := map[relation][]Result{}
	for _, result := range results {
		relation := result.relationTo(e.headline())
		resultsByRelation[relation] = append(resultsByRelation[relation], *result)
		e.status = worseStatus(e.status, result.Status)
	}

	for _, relation := range relations {
		for _, line := range mergeIntoLines(resultsByRelation[relation]) {
			e.related = append(e.related, relatedLine{line, relation})
		}
	}
	slices.SortStableFunc(e.related, func(a, b relatedLine) int {
		return cmp.Compare(slices.Index(relations, a.relation), slices.Index(relations, b.relation))
	})
}

// unitsOnNode returns the units to whose incident the result belongs.
func (r Result) unitsOnNode() []unitOnNode {
	node := cmp.Or(r.node, r.Vantage)
	return xslices.Map(r.units, func(unit string) unitOnNode { return unitOnNode{unit, node} })
}
