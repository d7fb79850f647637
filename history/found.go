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

func severityOf(found news.Sighting) severity {
	switch {
	case found.Status == checks.Warn:
		return severityWarning
	case found.Status == checks.Unknown:
		return severityUnknown
	case found.Harm.IsOutage():
		return severityOutage
	case found.Harm == news.Degraded:
		return severityDegraded
	}
	return severityFailed
}

// listSightings returns the problems that follow from no other, the most serious first. Those with the same words count as one.
func listSightings(problems []report.Known) []news.Sighting {
	var sightings []news.Sighting
	indexes := map[string]int{}
	for _, problem := range problems {
		if problem.News.IsSecondary {
			continue
		}

		// Releases up to 0.5.0 stored no headline.
		found := news.Sighting{Headline: cmp.Or(problem.News.Headline.Problem, problem.Check), Status: problem.Status, Harm: problem.News.Harm}
		key := found.Headline + "\x00" + string(found.Status) + "\x00" + string(found.Harm)
		if _, isListed := indexes[key]; !isListed {
			indexes[key] = len(sightings)
			sightings = append(sightings, found)
		}

		listed := &sightings[indexes[key]]
		listed.Nodes = xslices.SortedUnique(slices.Concat(listed.Nodes, problem.News.Nodes))
	}

	slices.SortStableFunc(sightings, func(a, b news.Sighting) int { return cmp.Compare(severityOf(b), severityOf(a)) })
	return sightings
}

// recoverSightings fills in Found for a run of a release up to 0.8.0. If the run's changes were shown, its open problems
// are its own, apart from those of checks that it has left out.
func (r *Run) recoverSightings() {
	if r.Found != nil || !r.Told.Equal(r.Started) {
		return
	}

	counts := map[checks.Status]int{checks.Fail: r.Summary.Fail, checks.Unknown: r.Summary.Unknown, checks.Warn: r.Summary.Warn}
	r.Found = listSightings(xslices.Filter(r.OpenIncidents(), func(problem report.Known) bool { return counts[problem.Status] > 0 }))
}
