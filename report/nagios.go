package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

const (
	// maxMonitorProblems is how many problems the status line for a monitoring system names.
	maxMonitorProblems = 5
	// maxMonitorTextBytes limits the text in a status line. The whole line must stay below 4,096 bytes,
	// because Consul keeps only the end of a longer one.
	maxMonitorTextBytes = 3000
)

// The exit codes of a Nagios plugin. Checkmk uses the same numbers for its states.
const (
	nagiosOK = iota
	nagiosWarning
	nagiosCritical
	// NagiosUnknown is the plugin's exit code if the state could not be determined.
	NagiosUnknown
)

// nagiosStateNames holds the name of each plugin exit code.
var nagiosStateNames = [...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}

// WriteNagios writes one status line for Nagios or Icinga, with the state, the worst problems and performance data.
// It leaves out the evidence, because many people can read a monitoring system.
func WriteNagios(w io.Writer, report Report) error {
	parts := []string{describeVerdictForMonitor(report)}
	for _, service := range report.Services {
		if service.State == userservice.Broken || service.State == userservice.Degraded {
			parts = append(parts, service.Title()+" "+service.StateWords())
		}
	}

	describer := newDescriber(report)
	parts = append(parts, describer.describeWaivedOutages(report.overview().waivedOutages)...)
	parts = append(parts, describer.describeWorstProblems(report.overview().entries())...)

	summary := report.Summary
	_, err := fmt.Fprintf(w, "%s - %s | causes=%d;;0 failed=%d warnings=%d unknown=%d passed=%d time=%.3fs%s\n",
		nagiosStateNames[report.NagiosExitCode()], escapeMonitorText(strings.Join(parts, "; ")),
		summary.Causes, summary.Fail, summary.Warn, summary.Unknown, summary.Pass,
		max(report.Run.Duration, 0).Seconds(), formatServicePerformanceData(report.Services))
	return err
}

// describeVerdictForMonitor returns a text such as "NOT READY: 1 problem".
func describeVerdictForMonitor(report Report) string {
	text := verdictHeadline(report) + ": " + describeCounts(report)
	if report.Run.Simulated {
		text += "; " + simulatedCaveat
	}
	return text
}

// formatServicePerformanceData returns a value for each service, such as " incoming_mail=0". The value is the rank of
// the state: 0 works, 1 not seen, 2 degraded, 3 broken.
func formatServicePerformanceData(services []serviceResult) string {
	var text strings.Builder
	for _, service := range services {
		label := strings.ReplaceAll(string(service.Name), "-", "_")
		fmt.Fprintf(&text, " %s=%d", label, slices.Index(userservice.States, service.State))
	}
	return text.String()
}

// NagiosExitCode returns the exit code for a run as a Nagios plugin.
func (r Report) NagiosExitCode() int {
	switch {
	case r.Summary.Fail > 0:
		return nagiosCritical
	case r.ExitCode() != exitOK && r.ExitCode() != exitWarnings:
		return NagiosUnknown
	case r.Summary.Warn > 0:
		return nagiosWarning
	}
	return nagiosOK
}

// describeWorstProblems returns a short description for each of the first entries, up to maxMonitorProblems.
// It adds the first outage that an entry lists below its headline.
func (d describer) describeWorstProblems(entries []*problemEntry) []string {
	return xslices.Map(entries[:min(len(entries), maxMonitorProblems)], func(entry *problemEntry) string {
		text := entry.lines[0].check + " " + d.describeHeadline(entry, 1)
		if outages := entry.linesRelatedAs(incident.Outage); len(outages) > 0 {
			text += " (outage: " + outages[0].check + " " + d.describeLine(outages[0], 1) + ")"
		}
		return text
	})
}

// escapeMonitorText returns the text in a form that fits into a status line, cut to maxMonitorTextBytes.
// A "|" would start the performance data, and a literal `\n` would break the line.
func escapeMonitorText(text string) string {
	text = strings.NewReplacer("|", "/", `\n`, `\ n`).Replace(text)
	if len(text) <= maxMonitorTextBytes {
		return text
	}

	end := maxMonitorTextBytes
	for !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + "…"
}
