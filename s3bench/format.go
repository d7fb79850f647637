// This file holds the text and the grouping that the terminal and HTML reports have in common.

package s3bench

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// missingValueDash is the dash that a report shows in place of a value that was not measured.
const missingValueDash = "–"

// FormatSize returns a number of bytes with a binary unit, such as "64 KiB".
func FormatSize(bytes int64) string {
	// The size is part of the names of steps and of suggested flags, which need the symbol.
	if bytes < 1024 {
		return fmt.Sprintf("%d B", bytes)
	}
	return amount.BinarySize(bytes).String()
}

// formatMeasurement returns a rate or a time in a few characters, normally with at least three digits.
func formatMeasurement(value float64) string {
	switch {
	case value < 10:
		return fmt.Sprintf("%.2f", value)
	case value < 100:
		return fmt.Sprintf("%.1f", value)
	case value < 100_000:
		return fmt.Sprintf("%.0f", value)
	}
	return fmt.Sprintf("%.0fk", value/1000)
}

// formatThreadCount returns a phrase such as "1 thread" or "4 threads".
func formatThreadCount(threads int) string { return english.Count(threads, "thread") }

// formatThreadCounts returns a phrase such as "1 thread" or "2, 4 threads".
func formatThreadCounts(counts []int) string {
	if len(counts) == 1 {
		return formatThreadCount(counts[0])
	}
	return strings.Join(xslices.Map(counts, strconv.Itoa), ", ") + " threads"
}

// operationVerbs maps each operation to the plain word for it.
var operationVerbs = map[string]string{
	OpGet:       "read",
	OpPut:       "write",
	OpDelete:    "delete",
	OpList:      "list",
	OpMultipart: "upload",
}

// label returns the step's name in plain words, such as "write 1 MiB".
func (s StepResult) label() string {
	s.Op = cmp.Or(operationVerbs[s.Op], strings.ToLower(s.Op))
	return s.name()
}

// labelWithThreads returns a text such as "write 1 MiB, 4 threads".
func (s StepResult) labelWithThreads() string { return s.label() + ", " + formatThreadCount(s.Threads) }

// formatRateWithUnit returns a text such as "112 MB/s".
func formatRateWithUnit(rate float64, unit string) string {
	return formatMeasurement(rate) + " " + strings.Replace(unit, "requests", "req", 1)
}

// describeRun returns a text such as "from mbox1, took 90 s and wrote 1 GiB".
func (r Result) describeRun() string {
	text := fmt.Sprintf("took %.0f s and wrote %s", time.Duration(r.Took).Seconds(), FormatSize(r.Written))
	if r.Node == "" {
		return text
	}
	return "from " + r.Node + ", " + text
}

// formatRate returns the step's rate without its unit, or a dash if it was not measured.
func (s StepResult) formatRate() string {
	if !s.isMeasured() {
		return missingValueDash
	}
	return formatMeasurement(s.Rate)
}

// formatFirstByte returns the step's average time to first byte in milliseconds, or a dash if it was not measured.
func (s StepResult) formatFirstByte() string {
	if s.TTFB == nil {
		return missingValueDash
	}
	return formatMeasurement(s.TTFB.Avg)
}

// formatSpread returns the uncertainty of the step's rate, such as " ±3%", or "" if the rate was sampled too few times.
func (s StepResult) formatSpread() string {
	if !s.hasRateInterval() {
		return ""
	}
	return fmt.Sprintf(" ±%.0f%%", min(s.relativeSpread()*100, 99))
}

// operationAndSizeTitle returns the report heading for all steps with this step's operation and object size.
func (s StepResult) operationAndSizeTitle() string {
	noun := map[string]string{OpGet: "Reads", OpPut: "Writes", OpDelete: "Deletes"}[s.Op]

	switch {
	case s.Op == OpList:
		return fmt.Sprintf("List (%s) of %d keys", s.Op, keysPerListing)
	case s.Size == 0:
		return noun + " (" + s.Op + ") of mail-sized objects"
	case s.Op == OpMultipart:
		return fmt.Sprintf("Multipart upload of %s objects in %s parts", FormatSize(s.Size), FormatSize(multipartPartBytes))
	}
	return fmt.Sprintf("%s (%s) of %s objects", noun, s.Op, FormatSize(s.Size))
}

// groupSteps returns the steps grouped by operation and object size, in order of first appearance.
// The steps within a group differ only in their thread count.
func groupSteps(steps []StepResult) [][]StepResult {
	var groups [][]StepResult
	groupIndex := map[string]int{}

	for _, step := range steps {
		i, exists := groupIndex[step.name()]
		if !exists {
			i = len(groups)
			groupIndex[step.name()] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], step)
	}
	return groups
}

// A latencyKind is one of the latencies that a report shows for a step, such as the time to first byte.
type latencyKind struct {
	Name    string // Name is exported because html/page.html uses it.
	extract func(StepResult) *LatencySummary
}

// latencyKindsForGroup returns the latencies to show for a group of steps. Only reads have two,
// because for other operations the first byte of the response arrives together with the last.
func latencyKindsForGroup(group []StepResult) []latencyKind {
	firstByte := func(step StepResult) *LatencySummary { return step.TTFB }
	lastByte := func(step StepResult) *LatencySummary { return step.TTLB }

	if group[0].Op != OpGet {
		return []latencyKind{{"response time", lastByte}}
	}
	return []latencyKind{{"time to first byte", firstByte}, {"time to last byte", lastByte}}
}

// earlyEndExplanations holds the remarks for benchmark steps that ended before their rate had become stable. The key is
// the reason why the step ended, as in StepResult.Ended.
var earlyEndExplanations = map[string]string{
	EndedDurationLimit: "the time limit was reached",
	EndedObjectLimit:   "the request limit was reached",
	EndedByteLimit:     "the byte limit was reached",
	EndedBucketFull:    "the bucket was full",
	EndedInterrupted:   "the run was interrupted",
	EndedRunDeadline:   "the deadline was reached",
	EndedAllFailed:     "every request failed",
}

// describeStepProblems returns the remarks to print below the table of steps with one operation and object size: first
// each step's failed requests, and then the steps that ended before their rate had settled.
func describeStepProblems(group []StepResult) []string {
	var remarks, explanations []string
	threadCountsByExplanation := map[string][]int{}

	for _, step := range group {
		if failures := step.describeFailures(); failures != "" {
			remarks = append(remarks, formatThreadCount(step.Threads)+": "+failures)
		}

		explanation := earlyEndExplanations[step.Ended]
		if explanation == "" || step.isSettled() || step.Shortened {
			continue
		}
		if threadCountsByExplanation[explanation] == nil {
			explanations = append(explanations, explanation)
		}
		threadCountsByExplanation[explanation] = append(threadCountsByExplanation[explanation], step.Threads)
	}

	for _, explanation := range explanations {
		threadCounts := formatThreadCounts(threadCountsByExplanation[explanation])
		remarks = append(remarks, fmt.Sprintf("the rate with %s had not settled when %s", threadCounts, explanation))
	}
	return remarks
}

// describeFailures returns the numbers of throttled and failed requests with sample errors, or "" if there were none.
func (s StepResult) describeFailures() string {
	var failures []string
	if s.Throttled > 0 {
		failures = append(failures, english.Count(int(s.Throttled), "request")+" throttled")
	}
	if s.Errors > 0 {
		failures = append(failures, english.Count(int(s.Errors), "request")+" failed: "+strings.Join(s.Samples, "; "))
	}
	return strings.Join(failures, ", ")
}
