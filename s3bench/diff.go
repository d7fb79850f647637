package s3bench

import (
	"fmt"
	"io"

	"carbonio-check/report/terminal"
)

// WriteDiff compares two results in JSON format and writes each change, stating whether it is more than noise.
// names holds the file names of the older and the newer result, for use in messages.
// It reports whether any metric got worse by more than noise.
func WriteDiff(w io.Writer, names [2]string, olderJSON, newerJSON []byte) (worse bool, err error) {
	older, err := ParseResult(olderJSON)
	if err != nil {
		return false, fmt.Errorf("%s: %w", names[0], err)
	}
	newer, err := ParseResult(newerJSON)
	if err != nil {
		return false, fmt.Errorf("%s: %w", names[1], err)
	}

	if older.Node != newer.Node || older.Endpoint != newer.Endpoint || older.Bucket != newer.Bucket {
		fmt.Fprintln(w, "note: the two results are from different nodes or buckets")
	}

	currentStep := ""
	for _, change := range CompareResults(older, newer) {
		if change.Step != currentStep {
			currentStep = change.Step
			fmt.Fprintln(w, terminal.SanitizeLine(currentStep))
		}

		writeMetricChange(w, change, names)
		if change.Real && !change.Better {
			worse = true
		}
	}

	fmt.Fprintf(w, "verdict: %s -> %s\n", terminal.SanitizeLine(older.Verdict), terminal.SanitizeLine(newer.Verdict))
	return worse, nil
}

// writeMetricChange writes one line with the old and new value of a metric, or with the only file that has it.
func writeMetricChange(w io.Writer, change MetricChange, names [2]string) {
	metric := terminal.SanitizeLine(change.What)
	if change.Only != "" {
		name := map[string]string{"old": names[0], "new": names[1]}[change.Only]
		fmt.Fprintf(w, "  %-11s only in %s\n", metric, name)
		return
	}

	assessment := "no more than noise"
	switch {
	case change.Real && change.Better:
		assessment = "better"
	case change.Real:
		assessment = "worse"
	}
	fmt.Fprintf(w, "  %-11s %10.2f -> %10.2f  %+7.1f %%  %s\n",
		metric, change.Old, change.New, change.Percent, assessment)
}
