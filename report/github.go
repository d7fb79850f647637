package report

import (
	"fmt"
	"io"
	"strings"

	"carbonio-check/checks"
)

// maxGitHubAnnotationsPerLevel is how many errors, and how many warnings, GitHub shows for one step.
// It silently drops the rest (https://github.com/orgs/community/discussions/68471).
const maxGitHubAnnotationsPerLevel = 10

// These replacers escape the text of workflow commands as GitHub's actions/toolkit does in
// packages/core/src/command.ts.
var (
	githubMessageEscaper  = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	githubPropertyEscaper = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)

// githubLogEscaper keeps text from being a command. The runner looks for "::" after any leading spaces of a line, and for
// the older "##[" anywhere (actions/runner, src/Runner.Common/ActionCommand.cs).
var githubLogEscaper = strings.NewReplacer("\n", "\n  | ", "\r", " ", "##[", "## [")

// WriteGitHub writes the report as workflow commands, which GitHub Actions shows as annotations.
// Each failure becomes an error, each warning or unknown becomes a warning, and the verdict becomes a notice.
func WriteGitHub(w io.Writer, report Report) error {
	describer := newDescriber(report)
	describer.entryNumbers = nil

	var failures, warnings []annotation
	for _, outage := range describer.describeWaivedOutages(report.overview().waivedOutages) {
		warnings = append(warnings, annotation{programTitle, outage})
	}
	for _, section := range report.overview().sections {
		for _, entry := range section.entries {
			if section.status == checks.Fail {
				failures = append(failures, describer.annotate(entry))
			} else {
				warnings = append(warnings, describer.annotate(entry))
			}
		}
	}

	verdict := verdictHeadline(report) + partialRunSuffix(report) + ": " + describeCounts(report)
	for _, limit := range describeVerdictLimits(report) {
		verdict += "\n" + limit
	}
	notice := annotation{programTitle, verdict}

	_, err := io.WriteString(w, formatAnnotations("error", failures)+formatAnnotations("warning", warnings)+notice.command("notice"))
	return err
}

// programTitle is the title of an annotation that belongs to no check.
const programTitle = "carbonio-check"

// An annotation is one message that GitHub shows beside a job.
type annotation struct{ title, message string }

// command returns the workflow command that creates the annotation.
func (a annotation) command(level string) string {
	return "::" + level + " title=" + githubPropertyEscaper.Replace(a.title) + "::" + githubMessageEscaper.Replace(a.message) + "\n"
}

// logText returns the annotation as plain lines of the log.
func (a annotation) logText(level string) string {
	return githubLogEscaper.Replace(level+" in "+a.title+": "+a.message) + "\n"
}

// annotate returns the annotation for an entry.
func (d describer) annotate(entry *problemEntry) annotation {
	lines := summarizeLocalFaults(entry.lines)
	message := d.describeLine(lines[0], maxNamesInList)
	if len(lines) > 1 {
		message += fmt.Sprintf("\nand %d more", len(lines)-1)
	}
	for _, row := range d.relatedRows(entry, maxNamesInList) {
		message += "\n" + row.label + ": " + row.textWithCheck()
	}
	if why := entry.whyItMatters(); why != "" {
		message += "\nwhy: " + why
	}
	if fix := formatRemedies(d.remediesOfEntry(entry)); fix != "" {
		message += "\nfix:\n" + fix
	}

	return annotation{entry.lines[0].check, message}
}

// formatAnnotations returns the commands for the annotations of one level. If there are more than GitHub shows, the last
// command counts the rest, which follows as plain text.
func formatAnnotations(level string, annotations []annotation) string {
	var rest []annotation
	if len(annotations) > maxGitHubAnnotationsPerLevel {
		const kept = maxGitHubAnnotationsPerLevel - 1
		rest = annotations[kept:]
		annotations = append(annotations[:kept:kept], annotation{programTitle, fmt.Sprintf("and %d more; see the log", len(rest))})
	}

	var text strings.Builder
	for _, shown := range annotations {
		text.WriteString(shown.command(level))
	}
	for _, logged := range rest {
		text.WriteString(logged.logText(level))
	}
	return text.String()
}
