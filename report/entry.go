package report

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/diagnosis/similar"
	"carbonio-check/internal/x/xslices"
)

// This file turns an incident into the entry that a person reads. It decides nothing about the incident.

// A problemEntry is one heading of a report, with the messages below it.
type problemEntry struct {
	number  int           // the place in the order in which to fix the entries, from 1
	status  checks.Status // the worst status among the entry's results
	lines   []*entryLine  // the headline: the incident's head, and the problems that are similar to it
	related []relatedLine // the other problems of the incident
	// omittedHead is set if the entry shows only a part of its incident, which that head explains.
	omittedHead *entryLine
	// isTooBusy is set if the headline stands for all results that an overload has spoiled.
	isTooBusy bool
	// waitingMail lists the MTAs whose deferred mail the entry's fix ends by retrying.
	waitingMail []string
	// exampleInventory is the inventory with which the entry's fix ends. At most one entry has it.
	exampleInventory string

	blockedChecks []blockedCheckCount // for each check, how many results were skipped because of this problem
	consequences  []Result            // the skipped results and the outages that this problem caused
	rootCauses    []string            // if this problem is an outage, the findings that caused it
}

// A relatedLine is a line that an entry lists below its headline.
type relatedLine struct {
	*entryLine
	relation incident.Relation
}

// newEntries returns an entry for each incident of the results.
func newEntries(incidents []incident.Incident, results []Result) []*problemEntry {
	return xslices.Map(incidents, func(source incident.Incident) *problemEntry { return newEntry(source, results) })
}

func newEntry(source incident.Incident, results []Result) *problemEntry {
	entry := &problemEntry{
		number:      source.Number,
		status:      source.Status,
		isTooBusy:   source.TooBusy && source.Head.Status == checks.Unknown,
		waitingMail: source.WaitingMail,
	}
	entry.addProblems(source.All(), results)

	entry.consequences = slices.Grow(entry.consequences, len(source.Blocked))
	for _, i := range source.Blocked {
		entry.consequences = append(entry.consequences, results[i])
		entry.recordBlockedResult(results[i].Check)
	}
	return entry
}

// newPartialEntry returns the entry for some problems of the incident that has the given head; see [incident.Select].
func newPartialEntry(part incident.Incident, head incident.Member, results []Result) *problemEntry {
	isShown := map[Ref]bool{}
	for _, member := range part.All() {
		isShown[Ref(member.Ref)] = true
	}
	part.Blocked = xslices.Filter(part.Blocked, func(i int) bool { return isShown[results[i].causeOrSelf()] })

	entry := newEntry(part, results)
	if namesHeadAsCause := slices.Contains(part.Head.Causes, head.Ref); !namesHeadAsCause && !part.Head.IsPeerOfHead() {
		entry.omittedHead = mergeIntoLines([]Result{results[head.Finding]})[0]
	}
	return entry
}

func (e *problemEntry) addProblems(members []incident.Member, results []Result) {
	resultsByRelation := map[incident.Relation][]Result{}
	for i, member := range members {
		result := results[member.Finding]
		result.rootCauses = xslices.Map(member.Causes, func(cause incident.Ref) string { return Ref(cause).String() })

		relation := member.Relation
		if isHead := i == 0; isHead || e.isTooBusy && member.Status == checks.Unknown {
			relation = incident.Similar
		}
		resultsByRelation[relation] = append(resultsByRelation[relation], result)
		if relation == incident.Similar {
			e.rootCauses = append(e.rootCauses, result.rootCauses...)
		} else if result.CausedBy != nil {
			e.consequences = append(e.consequences, result)
		}
	}
	e.rootCauses = xslices.SortedUnique(e.rootCauses)

	for _, relation := range incident.Relations {
		for _, line := range mergeIntoLines(resultsByRelation[relation]) {
			if relation == incident.Similar {
				e.lines = append(e.lines, line)
			} else {
				e.related = append(e.related, relatedLine{line, relation})
			}
		}
	}
}

// entriesByFix returns an entry for each set of similar results, whatever their incidents. It serves the lists that need
// every problem by itself, such as the playbook. It uses the results of one status for which include returns true.
func entriesByFix(results []Result, status checks.Status, include func(Result) bool) []*problemEntry {
	selected := xslices.Filter(results, func(result Result) bool { return result.Status == status && include(result) })

	return xslices.Map(similar.Group(xslices.Map(selected, Result.wording)), func(group []int) *problemEntry {
		return &problemEntry{status: status, lines: mergeIntoLines(xslices.Map(group, func(i int) Result { return selected[i] }))}
	})
}

// A blockedCheckCount counts the results of one check that were skipped because of a failure elsewhere.
type blockedCheckCount struct {
	check string
	count int
}

// recordBlockedResult records that one more result of the given check was skipped because of this entry's problem.
func (e *problemEntry) recordBlockedResult(check string) {
	i := slices.IndexFunc(e.blockedChecks, func(blocked blockedCheckCount) bool { return blocked.check == check })
	if i < 0 {
		i = len(e.blockedChecks)
		e.blockedChecks = append(e.blockedChecks, blockedCheckCount{check: check})
	}
	e.blockedChecks[i].count++
}

// headline returns the first result of the entry's headline.
func (e *problemEntry) headline() *Result { return &e.lines[0].results[0] }

// results returns the results that were collapsed into the entry's headline.
func (e *problemEntry) results() []Result { return resultsOfLines(e.lines) }

// allResults returns the results of the headline, followed by the related ones.
func (e *problemEntry) allResults() []Result { return resultsOfLines(e.allLines()) }

// resultsToFix returns the results whose fixes the entry shows.
func (e *problemEntry) resultsToFix() []Result {
	return slices.Concat(e.results(), resultsOfLines(e.linesRelatedAs(incident.Cause)))
}

// allLines returns the lines of the headline, followed by the related ones.
func (e *problemEntry) allLines() []*entryLine {
	return slices.Concat(e.lines, e.linesRelatedAs(incident.Relations...))
}

// linesRelatedAs returns the related lines that have one of the relations.
func (e *problemEntry) linesRelatedAs(wanted ...incident.Relation) []*entryLine {
	var lines []*entryLine
	for _, line := range e.related {
		if slices.Contains(wanted, line.relation) {
			lines = append(lines, line.entryLine)
		}
	}
	return lines
}

func (e *problemEntry) resultCount() int {
	count := 0
	for _, line := range e.lines {
		count += len(line.results)
	}
	return count
}

// sharedEvidence returns the evidence that all lines of the entry have in common.
func (e *problemEntry) sharedEvidence() map[string]string {
	shared := maps.Clone(e.lines[0].evidence)
	for _, line := range e.lines[1:] {
		keepSharedEvidence(shared, line.evidence)
	}
	return shared
}

// hasSingleCheck reports whether all lines of the entry belong to the same check. An overload is about no check.
func (e *problemEntry) hasSingleCheck() bool {
	return !e.isTooBusy && xslices.All(e.lines, func(line *entryLine) bool { return line.check == e.lines[0].check })
}

// withLines returns a copy of the entry that has other lines.
func (e *problemEntry) withLines(lines []*entryLine) *problemEntry {
	entry := *e
	entry.lines = lines
	return &entry
}

// isOutage reports whether the entry's headline is an outage.
func (e *problemEntry) isOutage() bool { return e.headline().Stopped }

// isConsequence reports whether the problem is an outage that another finding caused. It has an entry only if that
// finding has none, as during maintenance. The report shows no fix for such an outage.
func (e *problemEntry) isConsequence() bool { return e.headline().CausedBy != nil }
