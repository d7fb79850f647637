package services

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/journal"
	"carbonio-check/internal/xslices"
)

const (
	// maxFrequentErrors limits how many kinds of errors are kept for a service.
	maxFrequentErrors = 3
	// maxFailedJournals limits how many journals are read on a node where many units have failed.
	maxFailedJournals       = 10
	maxFailedJournalEntries = 500
)

// errorCount is the number of errors of one shape in a log.
type errorCount struct {
	errorShape
	Count int `json:"count"`
}

// errorsByUnit maps a unit, without its suffix, to the most frequent errors at the end of its logs.
type errorsByUnit map[string][]errorCount

// observeFrequentErrors returns the frequent errors of the failed units, and of the services that have log files.
// The latter may be down without a failed unit, because zmcontrol starts them on some systems.
// The errors only explain other findings, so a log that cannot be read is left out.
func observeFrequentErrors(ctx context.Context, host checks.Host, target targetWithoutParams) (errorsByUnit, error) {
	found := map[string][]logError{}
	for _, log := range serviceLogs {
		if log.source.File == "" || log.unit == postgresService {
			continue
		}
		if file, err := readLogFile(ctx, host, log.source.File); err == nil && time.Since(file.modified) < 24*time.Hour {
			// The hour ends with the last entry, because the service may have stopped long ago.
			text := keepRecentLines(file.text, log.source, file.modified, file.modified.Add(-time.Hour))
			found[log.unit] = append(found[log.unit], log.findErrors(text)...)
		}
	}

	units, _ := observeUnits(ctx, host, target)
	failed := xslices.Filter(xslices.Map(units.Units, units.statusOfUnit), serviceStatus.hasFailed)
	for _, service := range failed[:min(len(failed), maxFailedJournals)] {
		log, isKnown := findServiceLog(logSource{Unit: service.unit})
		if !isKnown {
			log = javaJournal(service.unit)
		}
		if excerpt, err := journal.Read(ctx, host, journal.Query{Unit: service.unit, MaxEntries: maxFailedJournalEntries}); err == nil {
			found[log.unit] = append(found[log.unit], log.findErrors(excerpt.Text())...)
		}
	}

	frequent := errorsByUnit{}
	for unit, errs := range found {
		if counts := countErrors(errs); len(counts) > 0 {
			frequent[unit] = counts[:min(len(counts), maxFrequentErrors)]
		}
	}
	return frequent, nil
}

// countErrors returns how often each shape occurs, the most frequent first. Among equals, the earliest comes first.
func countErrors(errs []logError) []errorCount {
	var counts []errorCount
	indexes := map[errorShape]int{}
	for _, err := range errs {
		if err.errorShape == (errorShape{}) {
			continue
		}

		if _, isCounted := indexes[err.errorShape]; !isCounted {
			indexes[err.errorShape] = len(counts)
			counts = append(counts, errorCount{errorShape: err.errorShape})
		}
		counts[indexes[err.errorShape]].Count++
	}

	slices.SortStableFunc(counts, func(a, b errorCount) int { return cmp.Compare(b.Count, a.Count) })
	return counts
}

// addTo returns the finding with the frequent errors of the units as evidence.
func (e errorsByUnit) addTo(finding checks.Finding, units ...string) checks.Finding {
	var lines []string
	for _, unit := range units {
		for _, err := range e[unit] {
			lines = append(lines, fmt.Sprintf("%s (logged %s)", err.errorShape, formatOccurrences(err.Count)))
		}
	}
	if len(lines) == 0 {
		return finding
	}

	// As an amount, the list can change without making the finding a new one.
	return finding.WithEvidence("errors", "%s", checks.Amount(strings.Join(lines, "\n")))
}
