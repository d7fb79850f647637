package report

// This file words the failures for the verdict's line, which may be all that a CI log shows.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// explainFailures returns parts such as "1 problem (svc2: not responding)" and "causing an outage (Consul has lost its
// quorum)". It gives only the counts if the line of a harmed service says what is wrong, or if there are no such lines.
func explainFailures(report Report) []string {
	overview := report.overview()
	counts := overview.counts

	var heads, outages []string
	isHarmed := func(service serviceResult) bool {
		return service.State == userservice.Broken || service.State == userservice.Degraded
	}
	if len(report.Services) > 0 && !slices.ContainsFunc(report.Services, isHarmed) {
		heads, outages = describeHeadsAndOutages(report)
	}

	var parts []string
	if counts.problems > 0 {
		parts = append(parts, withHeadlines(english.Count(counts.problems, "problem"), heads))
	}
	if counts.outages > 0 {
		// An outage is no further fault, unless its cause has no entry.
		count := english.Count(counts.outages, "outage")
		if !slices.ContainsFunc(overview.entries(), (*problemEntry).isConsequence) {
			count = "causing " + english.ByCount(counts.outages, "an outage", count)
		}
		parts = append(parts, withHeadlines(count, outages))
	}
	return parts
}

// describeHeadsAndOutages returns the distinct headlines of the failures' heads, and those of the outages, unless the first
// head says the same.
func describeHeadsAndOutages(report Report) (heads, outages []string) {
	d := newDescriber(report)

	var groups []headlineGroup
	for _, entry := range report.overview().entries() {
		results := entry.allResults()
		if entry.status == checks.Fail && !entry.isConsequence() {
			groups = append(groups, d.groupAround(*entry.headline(), results))
		}
		if i := slices.IndexFunc(results, func(result Result) bool { return result.Stopped }); i >= 0 {
			outages = xslices.AppendMissing(outages, results[i].newsHeadline().Problem)
		}
	}

	groups = mergeAlikeGroups(groups)
	if len(groups) > 0 {
		outages = slices.DeleteFunc(outages, func(outage string) bool { return outage == groups[0].problem })
	}
	return xslices.Map(groups, d.describeGroup), outages
}

// withHeadlines returns a text such as "2 problems (Kafka is stopped, and more)".
func withHeadlines(count string, headlines []string) string {
	if len(headlines) > 1 {
		return withReason(count, headlines[0]+", and more")
	}
	return withReason(count, english.List(headlines))
}
