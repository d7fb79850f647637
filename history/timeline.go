package history

// This file puts the stored runs into words.

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/timeline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

const (
	// maxListedRuns is how many days are listed, and how many turns, unless the output is verbose.
	maxListedRuns = 14
	// maxStripMarks is how many runs or days a strip of results or a sparkline shows.
	maxStripMarks = 30
	// maxNamedNodes is how many nodes of a problem are named. More are counted.
	maxNamedNodes = 2
	// maxNamedGaps is the same for the days without a run.
	maxNamedGaps = 2

	runTimeFormat = "2006-01-02 15:04"
)

// newTimeline returns the timeline of at least one run.
func newTimeline(runs []Run, values []followedValue, isVerbose bool) timeline.Timeline {
	listed := runs
	if len(runs) > maxListedRuns && !isVerbose {
		listed = selectRunsToList(runs)
	}

	past := timeline.Timeline{Lines: xslices.Map(listed, Run.toLine), Omitted: len(runs) - len(listed)}
	inStrip := runs
	if len(runs) <= maxStripMarks {
		past.Unit = "run"
		past.Strip = xslices.Map(runs, func(run Run) timeline.Mark { return newMark(run.Started, run.severity()) })
	} else {
		past.Unit = "day"
		past.Strip = markDays(runs)
		inStrip = xslices.Filter(runs, func(run Run) bool { return !run.Started.Before(firstDayOfStrip(runs)) })
	}

	sentences := []string{countFailures(past, countOutages(inStrip)), describeGaps(past), describeWorseValues(values), countSimulated(runs)}
	past.Conclusion = slices.DeleteFunc(sentences, func(sentence string) bool { return sentence == "" })
	return past
}

// selectRunsToList returns one run of each of the last days, the newest run, and the turns in the days of the strip.
func selectRunsToList(runs []Run) []Run {
	firstDay := firstDayOfStrip(runs)
	daily := slices.Compact(append(findDailyRuns(runs), len(runs)-1))
	turns := xslices.Filter(findTurns(runs), func(i int) bool { return !runs[i].Started.Before(firstDay) })

	indexes := xslices.SortedUnique(slices.Concat(lastOf(daily, maxListedRuns), lastOf(turns, maxListedRuns)))
	return xslices.Map(indexes, func(i int) Run { return runs[i] })
}

func lastOf[T any](items []T, count int) []T { return items[max(0, len(items)-count):] }

func firstDayOfStrip(runs []Run) time.Time {
	return runs[len(runs)-1].startOfDay().Add(-(maxStripMarks - 1) * day)
}

// markDays returns the worst result of each day up to that of the newest run. It begins with a day that has a run.
func markDays(runs []Run) []timeline.Mark {
	worstByDay := map[time.Time]severity{}
	for _, run := range runs {
		worstByDay[run.startOfDay()] = max(worstByDay[run.startOfDay()], run.severity())
	}

	var marks []timeline.Mark
	for i := range time.Duration(maxStripMarks) {
		date := firstDayOfStrip(runs).Add(i * day)
		if worst, hasRun := worstByDay[date]; hasRun || len(marks) > 0 {
			marks = append(marks, newMark(date, worst))
		}
	}
	return marks
}

func newMark(at time.Time, worst severity) timeline.Mark {
	return timeline.Mark{Date: at.UTC().Format(time.DateOnly), Status: worst.status(), IsOutage: worst == severityOutage}
}

func (r Run) toLine() timeline.Line {
	line := timeline.Line{
		Time:     r.Started.UTC().Format(runTimeFormat),
		Status:   r.severity().status(),
		Result:   strings.ReplaceAll(string(r.Verdict), "-", " "),
		Problems: xslices.Map(r.Found, r.describeSighting),
	}

	switch severity := r.severity(); {
	case severity == severityOutage:
		line.Result = "outage"
	case severity == severityDegraded:
		line.Result = "degraded"
	case r.OnlyOutages && line.Result == "passed":
		line.Result = "no outage"
	}
	if r.Simulated {
		line.Result += " (simulated)"
	}

	if len(line.Problems) == 0 {
		line.Problems = r.countProblems()
	}
	return line
}

// describeSighting returns a problem's headline, after its nodes if the run has checked more than this one.
func (r Run) describeSighting(found news.Sighting) string {
	text := found.Headline
	switch {
	case len(found.Nodes) > maxNamedNodes:
		text = english.Count(len(found.Nodes), "node") + ": " + text
	case len(found.Nodes) > 0 && !slices.Equal(found.Nodes, r.Nodes):
		text = english.List(xslices.Map(found.Nodes, english.ShortenNodeName)) + ": " + text
	}
	return terminal.SanitizeLine(text)
}

// countProblems describes a run of a release up to 0.8.0 whose problems are not known by name.
func (r Run) countProblems() []string {
	var counts []string
	if r.Summary.Fail > 0 {
		counts = append(counts, fmt.Sprintf("%d failed", r.Summary.Fail))
	}
	if r.Summary.Unknown > 0 {
		counts = append(counts, fmt.Sprintf("%d unknown", r.Summary.Unknown))
	}
	if r.Summary.Warn > 0 {
		counts = append(counts, english.Count(r.Summary.Warn, "warning"))
	}

	if len(counts) == 0 {
		return nil
	}
	return []string{strings.Join(counts, ", ")}
}

// countOutages returns how many separate outages the runs have found. One ends with a run that has found none, although it
// has looked for outages, or has checked about as much as the run that found it.
func countOutages(runs []Run) int {
	count := 0
	var finder *Run
	for run := range xslices.Pointers(runs) {
		switch isOutage := run.severity() == severityOutage; {
		case isOutage && finder == nil:
			count++
			finder = run
		case !isOutage && finder != nil && (run.OnlyOutages || run.checksAsMuchAs(finder.countResults())):
			finder = nil
		}
	}
	return count
}

// countFailures returns a sentence such as "2 outages, in 3 of 30 days."
func countFailures(past timeline.Timeline, outages int) string {
	failed := xslices.Filter(past.Strip, func(mark timeline.Mark) bool { return mark.Status == checks.Fail })
	down := len(xslices.Filter(failed, func(mark timeline.Mark) bool { return mark.IsOutage }))
	total := english.Count(len(past.Strip), past.Unit)

	switch others := len(failed) - down; {
	case len(failed) == 0:
		return "No failure in " + total + "."
	case down == 0:
		return fmt.Sprintf("Failures in %d of %s.", others, total)
	case others == 0:
		return fmt.Sprintf("%s, in %d of %s.", english.Count(outages, "outage"), down, total)
	default:
		return fmt.Sprintf("%s, in %d of %s, and other failures in %d more.", english.Count(outages, "outage"), down, total, others)
	}
}

// describeGaps returns a sentence with the dates on which nothing was checked, or "".
func describeGaps(past timeline.Timeline) string {
	gaps := xslices.Filter(past.Strip, func(mark timeline.Mark) bool { return mark.Status == checks.Skip })
	if len(gaps) == 0 || past.Unit != "day" {
		return ""
	}
	return "Nothing was checked on " + english.ListUpTo(xslices.Map(gaps, func(mark timeline.Mark) string { return mark.Date }), maxNamedGaps) + "."
}

// countSimulated returns a sentence on the runs of the demo, or "".
func countSimulated(runs []Run) string {
	count := len(xslices.Filter(runs, func(run Run) bool { return run.Simulated }))
	if count == 0 {
		return ""
	}
	return "This history includes " + english.Count(count, "simulated run") + " of the demo."
}

func describeWorseValues(values []followedValue) string {
	subjects := xslices.SortedUnique(xslices.Map(withCourse(values, gettingWorse), followedValue.subject))

	switch {
	case len(values) == 0:
		return "There are no trends yet."
	case len(subjects) == 0:
		return "No value is getting worse."
	}
	return "Getting worse: " + english.List(subjects) + "."
}
