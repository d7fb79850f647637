package report

import (
	"fmt"
	"io"
	"strings"
	"time"

	"carbonio-check/checks"
)

// checkmkCacheLifetime is how long Checkmk treats a report as current. The systemd timer runs once a day.
const checkmkCacheLifetime = 24 * time.Hour

// WriteCheckmk writes the report as "local checks" for the monitoring system Checkmk. The output can go into the
// Checkmk agent's spool directory, or be printed by a script in the agent's directory "local". It defines one Checkmk
// service for the verdict, and one for each check module (such as dns) that applies.
//
// Every line must be valid: a single empty or malformed line makes Checkmk discard all local checks of the node.
func WriteCheckmk(w io.Writer, report Report) error {
	var output strings.Builder
	writeService := func(state int, name, text string) {
		fmt.Fprintf(&output, "cached(%d,%.0f) %d %q - %s\n",
			report.Run.endTime().Unix(), checkmkCacheLifetime.Seconds(), state, name, escapeMonitorText(text))
	}

	output.WriteString("<<<local:sep(0)>>>\n")
	writeService(report.NagiosExitCode(), "Carbonio", verdictHeadline(report)+": "+describeCounts(report))

	var subjects []string
	resultsBySubject := map[string][]Result{}
	for _, result := range report.Findings {
		if isInapplicable := result.Status == checks.Skip && result.BlockedBy == nil; isInapplicable {
			continue
		}

		subject := result.Subject()
		if resultsBySubject[subject] == nil {
			subjects = append(subjects, subject)
		}
		resultsBySubject[subject] = append(resultsBySubject[subject], result)
	}

	describer := newDescriber(report)
	for _, subject := range subjects {
		state, text := describer.checkmkServiceState(resultsBySubject[subject])
		writeService(state, "Carbonio "+subject, text)
	}

	_, err := io.WriteString(w, output.String())
	return err
}

// checkmkServiceState returns the Checkmk state and status text for the results of one module, such as dns.
// Results that were skipped because of another failure are ignored. If no other result remains, the state is unknown.
func (d describer) checkmkServiceState(results []Result) (state int, text string) {
	var summary Summary
	for _, result := range results {
		summary.add(result)
	}

	parts := d.describeWorstProblems(results)
	if summary.Waived > 0 {
		parts = append(parts, fmt.Sprintf("%d waived", summary.Waived))
	}
	if summary.Pass > 0 {
		parts = append(parts, fmt.Sprintf("%d passed", summary.Pass))
	}
	text = strings.Join(parts, "; ")

	switch {
	case summary.Fail > 0:
		return nagiosCritical, text
	case summary.Unknown > 0:
		return NagiosUnknown, text
	case summary.Warn > 0:
		return nagiosWarning, text
	case summary.Pass+summary.Waived > 0:
		return nagiosOK, text
	}
	return NagiosUnknown, "not checked, because of " + results[0].BlockedBy.String()
}
