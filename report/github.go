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

// WriteGitHub writes the report as workflow commands, which GitHub Actions shows as annotations.
// Each failure becomes an error, each warning or unknown becomes a warning, and the verdict becomes a notice.
func WriteGitHub(w io.Writer, report Report) error {
	describer := newDescriber(report)
	describer.entryNumbers = nil

	var errorLines, warningLines []string
	for _, outage := range describer.describeWaivedOutages(report.overview().waivedOutages) {
		warningLines = append(warningLines, "::warning title=carbonio-check::"+githubMessageEscaper.Replace(outage))
	}
	for _, section := range report.overview().sections {
		for _, entry := range section.entries {
			arguments := describer.githubAnnotationArguments(entry)
			if section.status == checks.Fail {
				errorLines = append(errorLines, "::error"+arguments)
			} else {
				warningLines = append(warningLines, "::warning"+arguments)
			}
		}
	}

	verdict := verdictHeadline(report) + partialRunSuffix(report) + ": " + describeCounts(report)
	for _, limit := range describeVerdictLimits(report) {
		verdict += "\n" + limit
	}
	_, err := fmt.Fprintf(w, "%s%s::notice title=carbonio-check::%s\n",
		joinGitHubAnnotations(errorLines, "::error"),
		joinGitHubAnnotations(warningLines, "::warning"),
		githubMessageEscaper.Replace(verdict))
	return err
}

// githubAnnotationArguments returns the title and message of an entry's annotation, which follow the command's name.
func (d describer) githubAnnotationArguments(entry *problemEntry) string {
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

	return " title=" + githubPropertyEscaper.Replace(entry.lines[0].check) + "::" + githubMessageEscaper.Replace(message)
}

// joinGitHubAnnotations returns GitHub annotations of one severity, each on a line.
// If there are more than GitHub shows, the last line counts the rest.
func joinGitHubAnnotations(annotations []string, command string) string {
	if len(annotations) > maxGitHubAnnotationsPerLevel {
		const kept = maxGitHubAnnotationsPerLevel - 1
		rest := fmt.Sprintf("%s title=carbonio-check::and %d more; see the log", command, len(annotations)-kept)
		annotations = append(annotations[:kept:kept], rest)
	}
	return strings.Join(append(annotations, ""), "\n")
}
