package errorlines

// This file finds the error of a program that does not give up, but tries the same step again and again.

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/journal"
	"carbonio-check/internal/words/logline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

const (
	// minRepetitions is in how many different seconds an error must have been logged. A burst is one attempt.
	minRepetitions = 3
	// minDuration is for how long it must have been repeated. Consul logs errors for some seconds at each healthy start.
	minDuration = 10 * time.Second
	// repetitionPeriod is how far back repetitions are searched. The mailbox's unit allows as long for a start.
	repetitionPeriod = 5 * time.Minute
	// repetitionMargin allows for an attempt that takes longer on a busy machine.
	repetitionMargin = 10 * time.Second
)

// numberPattern matches what may differ between the repetitions of an error, such as the number of a connection.
var numberPattern = lazyregexp.New(`\d+`)

// A datedLine is a line of a log, with the time of its entry.
type datedLine struct {
	text string
	at   time.Time
	// continuesEntry is set if the line has no time of its own.
	continuesEntry bool
}

// A loggedError is an entry that reports an error.
type loggedError struct {
	// lines are the entry's message and, if it has a stack trace, the innermost exception.
	lines []string
	at    time.Time
}

// Repeated returns the error that a program has logged again and again since its latest start and is still logging, and
// for how long it has done so. It returns nil if there is none.
func Repeated(ctx context.Context, host checks.Host, source Source) (Lines, time.Duration) {
	run, since := latestRun(ctx, host, source.Unit, repetitionPeriod)
	if !run.Ready.IsZero() || !run.Ended.IsZero() {
		return nil, 0 // The start is over, or the journal does not show it yet.
	}

	errors := findErrors(datedProgramLines(run.Entries))
	for _, file := range source.Files {
		errors = append(errors, findErrors(readDatedLines(ctx, host, file, since))...)
	}

	var keys []string
	errorsByKey := map[string][]loggedError{}
	for _, err := range errors {
		key := numberPattern.ReplaceAllString(strings.Join(xslices.Map(err.lines, trimPrefixes), "\n"), "")
		earlier := errorsByKey[key]
		if earlier == nil {
			keys = append(keys, key)
		}
		if earlier == nil || err.at.After(earlier[len(earlier)-1].at) {
			errorsByKey[key] = append(earlier, err)
		}
	}

	// The error that began first is the likeliest cause of any others.
	slices.SortStableFunc(keys, func(a, b string) int { return errorsByKey[a][0].at.Compare(errorsByKey[b][0].at) })
	for _, key := range keys {
		repetitions := errorsByKey[key]
		if len(repetitions) < minRepetitions {
			continue
		}

		last := repetitions[len(repetitions)-1]
		duration := last.at.Sub(repetitions[0].at)
		interval := duration / time.Duration(len(repetitions)-1)
		if duration >= minDuration && time.Since(last.at) <= 2*interval+repetitionMargin {
			return Last(ctx, host, last.lines), duration
		}
	}
	return nil, 0
}

func datedProgramLines(entries []journal.Entry) []datedLine {
	var lines []datedLine
	for _, entry := range entries {
		for i, text := range programLines([]journal.Entry{entry}, time.Time{}) {
			lines = append(lines, datedLine{text: text, at: entry.At, continuesEntry: i > 0})
		}
	}
	return lines
}

// findErrors returns the entries that are errors, and the warnings that name a failure or have a stack trace.
func findErrors(lines []datedLine) []loggedError {
	var entries [][]datedLine
	for _, line := range lines {
		message := trimPrefixes(line.text)
		last := len(entries) - 1

		// In the journal, each line of a stack trace is an entry of its own.
		switch {
		case last >= 0 && logline.IsException(message) && line.at.Sub(entries[last][0].at) <= time.Second:
			entries[last] = []datedLine{entries[last][0], line}
		case !line.continuesEntry && message != "" && !framePattern.MatchString(message):
			entries = append(entries, []datedLine{line})
		}
	}

	var errors []loggedError
	for _, entry := range entries {
		message := trimPrefixes(entry[0].text)
		isFailedAttempt := warningLevelPattern.MatchString(message) && (len(entry) > 1 || errorWordPattern.MatchString(message))
		if severityOf(message) >= severityError || isFailedAttempt && !noisePattern.MatchString(message) {
			errors = append(errors, loggedError{xslices.Map(entry, func(line datedLine) string { return line.text }), entry[0].at})
		}
	}
	return errors
}
