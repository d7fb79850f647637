package history

// This file keeps what a run has found. The run's Problems cannot tell that, because they are what the reader has been told.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// A severity orders the results of runs, and their problems.
type severity int

const (
	severityUnchecked severity = iota
	severityPassed
	severityWarning
	severityUnknown
	severityFailed
	severityDegraded
	severityOutage
)

func (s severity) status() checks.Status {
	return [...]checks.Status{checks.Skip, checks.Pass, checks.Warn, checks.Unknown, checks.Fail}[min(s, severityFailed)]
}

// severity returns the worst that the run has found. It uses only the summary.
func (r Run) severity() severity {
	switch {
	case r.Summary.Fail > 0 && len(r.Found) > 0:
		return max(severityFailed, severityOf(r.Found[0]))
	case r.Summary.Fail > 0:
		return severityFailed
	case r.Verdict == runner.VerdictUndetermined:
		return severityUnknown
	case r.Verdict == runner.VerdictNothingChecked:
		return severityUnchecked
	case r.Summary.Warn > 0:
		return severityWarning
	}
	return severityPassed
}

// severityOf returns how serious a problem is. An unknown result or a warning may have harmed users too.
func severityOf(found news.Sighting) severity {
	switch {
	case found.Harm.IsOutage():
		return severityOutage
	case found.Harm == news.Degraded:
		return severityDegraded
	case found.Status == checks.Warn:
		return severityWarning
	case found.Status == checks.Unknown:
		return severityUnknown
	}
	return severityFailed
}

// listSightings returns the incidents of the problems, the most serious first. Those with the same words count as one.
func listSightings(problems []report.Known) []news.Sighting {
	var entries []string
	byEntry := map[string][]report.Known{}
	for _, problem := range problems {
		entry := cmp.Or(problem.Entry, problem.Key())
		if byEntry[entry] == nil {
			entries = append(entries, entry)
		}
		byEntry[entry] = append(byEntry[entry], problem)
	}

	sightings := xslices.Map(entries, func(entry string) news.Sighting { return newSighting(byEntry[entry]) })
	slices.SortStableFunc(sightings, func(a, b news.Sighting) int { return cmp.Compare(severityOf(b), severityOf(a)) })

	var merged []news.Sighting
	for _, found := range sightings {
		if i := slices.IndexFunc(merged, func(other news.Sighting) bool { return other.Headline == found.Headline }); i >= 0 {
			merged[i].Nodes = xslices.SortedUnique(slices.Concat(merged[i].Nodes, found.Nodes))
		} else {
			merged = append(merged, found)
		}
	}
	return merged
}

// newSighting names an incident after its head, as the report does. It is as serious as the worst of its problems.
func newSighting(incident []report.Known) news.Sighting {
	head := incident[max(0, slices.IndexFunc(incident, report.Known.IsHead))]

	// Releases up to 0.5.0 stored no headline.
	found := news.Sighting{Headline: cmp.Or(head.News.Headline.Problem, head.Check), Status: head.Status, Harm: head.News.Harm}
	for _, problem := range incident {
		if problem.Status == checks.Fail {
			found.Status = checks.Fail
		}
		if problem.News.Headline == head.News.Headline {
			found.Nodes = append(found.Nodes, problem.News.Nodes...)
		}
	}

	found.Nodes = xslices.SortedUnique(found.Nodes)
	return found
}

// recoverSightings fills in Found for a run of a release up to 0.8.0. If the run's changes were shown, its open problems
// are its own, apart from those of checks that it has left out.
func (r *Run) recoverSightings() {
	if r.Found != nil || !r.Told.Equal(r.Started) {
		return
	}

	counts := map[checks.Status]int{checks.Fail: r.Summary.Fail, checks.Unknown: r.Summary.Unknown, checks.Warn: r.Summary.Warn}
	own := xslices.Filter(r.Problems, func(problem Problem) bool {
		return slices.Contains(present, problem.stateAt(r.Started)) && counts[problem.Status] > 0
	})
	r.Found = listSightings(xslices.Map(own, func(problem Problem) report.Known { return problem.Known }))
}
