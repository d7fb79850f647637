package report

import (
	"fmt"
	"io"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/x/xslices"
)

const (
	// checkmkCacheLifetime is how long Checkmk treats a report as current. The systemd timer runs once a day.
	checkmkCacheLifetime = 24 * time.Hour

	checkmkHeader         = "<<<local:sep(0)>>>\n"
	checkmkVerdictService = "Carbonio"
)

// WriteCheckmk writes the report as "local checks" for the monitoring system Checkmk. The output can go into the
// Checkmk agent's spool directory, or be printed by a script in the agent's directory "local". It defines one Checkmk
// service for the verdict, one for each service that people use, and one for each selected subject (such as dns). That
// includes a subject that does not apply, because Checkmk raises an alarm for a service that it once knew and no longer
// gets.
//
// Every line must be valid: a single empty or malformed line makes Checkmk discard all local checks of the node.
func WriteCheckmk(w io.Writer, report Report) error {
	var output strings.Builder
	writeService := func(state int, name, text string) {
		output.WriteString(formatCheckmkService(report.Run, state, name, text))
	}

	output.WriteString(checkmkHeader)
	writeService(report.NagiosExitCode(), checkmkVerdictService, describeVerdictForMonitor(report))

	// Which services a run of only some checks knows about depends on what it finds, so such a run writes none.
	if len(report.Run.Asked) == 0 {
		for _, service := range report.Services {
			writeService(checkmkState(service.alarmStatus()), "Carbonio "+service.Title(), service.summary())
		}
	}

	describer := newDescriber(report)
	overview := report.overview()
	for _, subject := range overview.subjects {
		writeService(checkmkState(subject.alarmStatus()), "Carbonio "+subject.Name, describer.checkmkText(overview, subject))
	}

	_, err := io.WriteString(w, output.String())
	return err
}

func formatCheckmkService(run RunInfo, state int, name, text string) string {
	return fmt.Sprintf("cached(%d,%.0f) %d %q - %s\n", run.endTime().Unix(), checkmkCacheLifetime.Seconds(), state, name, escapeMonitorText(text))
}

// checkmkState returns the state of a Checkmk service whose worst result has the given status.
func checkmkState(status checks.Status) int {
	switch status {
	case checks.Fail:
		return nagiosCritical
	case checks.Unknown:
		return NagiosUnknown
	case checks.Warn:
		return nagiosWarning
	}
	return nagiosOK
}

// checkmkText returns the status text of a subject's service.
func (d describer) checkmkText(overview *overview, subject *resultTotals) string {
	if !subject.Applies() {
		return "does not apply: " + subject.skipReason
	}

	var parts []string
	if causes := subject.CauseNames(); causes != "" {
		parts = append(parts, "affected by "+causes)
	}
	parts = append(parts, d.describeWaivedOutages(entriesOfSubject(overview.waivedOutages, subject.Name))...)
	parts = append(parts, d.describeWorstProblems(entriesOfSubject(overview.entries(), subject.Name))...)

	if subject.Waived > 0 {
		parts = append(parts, fmt.Sprintf("%d waived", subject.Waived))
	}
	if subject.Pass > 0 {
		parts = append(parts, fmt.Sprintf("%d passed", subject.Pass))
	}
	return strings.Join(parts, "; ")
}

// entriesOfSubject returns the entries that have lines of the subject, each with only those lines.
// Results of several subjects share an entry if they belong to one incident, or are unknown for the same reason.
func entriesOfSubject(entries []*problemEntry, subject string) []*problemEntry {
	var selected []*problemEntry
	for _, entry := range entries {
		lines := xslices.Filter(entry.allLines(), func(line *entryLine) bool { return checkid.SubjectOf(line.check) == subject })
		if len(lines) > 0 {
			selected = append(selected, &problemEntry{lines: lines})
		}
	}
	return selected
}
