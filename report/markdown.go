package report

import (
	"fmt"
	"io"
	"strings"
)

// WriteMarkdown writes the report for a ticket or a merge request.
// It has the verdict, and then each problem with its evidence, why it matters, and its fix.
func WriteMarkdown(w io.Writer, report Report) error {
	writer := &markdownWriter{describer: newDescriber(report), shownEdits: shownEdits{}}

	writer.writeHeader(report)
	writer.writeServices(report)
	for _, section := range report.overview().sections {
		writer.writeSection(section.title, section.entries)
	}
	if report.hasPlaybookTasks() {
		fmt.Fprintf(writer, "\n%s `%s`\n", playbookHint, playbookOption)
	}
	writer.writeWaived(report.Findings)

	_, err := io.WriteString(w, writer.String())
	return err
}

// A markdownWriter builds the Markdown text of a report.
type markdownWriter struct {
	strings.Builder
	describer
	shownEdits shownEdits
}

func (w *markdownWriter) writeHeader(report Report) {
	fmt.Fprintf(w, "**%s**%s: %s\n\ncarbonio-check %s",
		verdictHeadline(report), escapeMarkdown(partialRunSuffix(report)), describeCounts(report),
		escapeMarkdown(report.Run.Tool))

	for _, fact := range headerFacts(report) {
		w.WriteString(" · " + escapeMarkdown(fact))
	}
	w.WriteString("\n")

	if report.Run.Discovery != nil {
		w.WriteString("\n" + escapeMarkdown(describeTopologyOrigin(report.Run)) + "\n")
	}
	for _, fact := range report.Run.Premises {
		w.WriteString("\n" + escapeMarkdown(string(fact.Name)+": "+describePremise(fact)) + "\n")
	}
	if limits := describeVerdictLimits(report); limits != "" {
		w.WriteString("\n" + escapeMarkdown(limits) + "\n")
	}
	for _, note := range report.Run.Notes {
		w.WriteString("\nnote: " + escapeMarkdown(note) + "\n")
	}
	for _, outage := range w.describeWaivedOutages(report.overview().waivedOutages) {
		w.WriteString("\n" + escapeMarkdown(outage) + "\n")
	}
}

func (w *markdownWriter) writeServices(report Report) {
	if len(report.Services) > 0 {
		w.WriteString("\n")
	}
	for _, service := range report.Services {
		fmt.Fprintf(w, "- **%s** %s\n", service.Title(), escapeMarkdown(service.summary()))
	}
}

func (w *markdownWriter) writeSection(title string, entries []*problemEntry) {
	fmt.Fprintf(w, "\n## %s\n", title)
	for _, entry := range entries {
		w.writeEntry(entry)
	}
}

func (w *markdownWriter) writeEntry(entry *problemEntry) {
	fmt.Fprintf(w, "\n### %s\n\n", entry.lines[0].check)
	for i, line := range entry.lines {
		if i == maxItemsPerEntry {
			fmt.Fprintf(w, "- and %d more\n", len(entry.lines)-i)
			break
		}
		fmt.Fprintf(w, "- %s\n", escapeMarkdown(w.describeLine(line, maxNamesInList)))
	}

	for _, row := range allEvidenceRows(entry.sharedEvidence()) {
		w.writeCodeBlock(row.label, row.text)
	}
	if row, ok := entry.errorLinesRow(); ok {
		w.writeCodeBlock(row.label, row.text)
	}
	w.writeRelated(entry)

	if why := entry.whyItMatters(); why != "" {
		fmt.Fprintf(w, "\nWhy it matters: %s\n", escapeMarkdown(why))
	}

	for _, risk := range w.describeRisks(entry) {
		fmt.Fprintf(w, "\nRisk: %s\n", escapeMarkdown(risk))
	}

	if entry.isConsequence() {
		fmt.Fprintf(w, "\nCause: %s\n", escapeMarkdown(strings.Join(entry.rootCauses, ", ")))
	} else {
		w.writeCodeBlock("fix", formatRemedies(w.shownEdits.showOnce(entry.headline().Check, w.remediesOfEntry(entry))))
	}
}

// writeRelated lists the other problems of the entry's incident.
func (w *markdownWriter) writeRelated(entry *problemEntry) {
	for i, row := range w.relatedRows(entry, maxNamesInList) {
		if i == 0 {
			w.WriteString("\nIn the same incident:\n\n")
		}
		fmt.Fprintf(w, "- %s: %s\n", row.label, escapeMarkdown(row.text))
	}
}

// writeWaived lists the waived problems, each under its waiver.
func (w *markdownWriter) writeWaived(results []Result) {
	sections := findWaiverSections(results, false)
	if len(sections) == 0 {
		return
	}

	w.WriteString("\n## Waived\n")
	for _, section := range sections {
		fmt.Fprintf(w, "\n%s\n\n", escapeMarkdown(section.waiver.String()))
		for _, line := range section.lines {
			description := escapeMarkdown(w.describeLine(line.entryLine, maxNamesInList))
			fmt.Fprintf(w, "- %s: %s %s\n", line.status, line.check, description)
		}
	}
}

// writeCodeBlock writes the label, and then the text as a fenced code block.
// The fence is longer than any run of backticks in the text. An empty text writes nothing.
func (w *markdownWriter) writeCodeBlock(label, text string) {
	if text == "" {
		return
	}

	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	fmt.Fprintf(w, "\n%s:\n\n%s\n%s\n%s\n", label, fence, text, fence)
}

// escapeMarkdown returns the text with a backslash before each character that could start markup.
// CommonMark allows a backslash before any punctuation.
func escapeMarkdown(text string) string { return markdownEscaper.Replace(text) }

var markdownEscaper = strings.NewReplacer(
	`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "<", `\<`, ">", `\>`, "[", `\[`, "]", `\]`,
	"|", `\|`, "#", `\#`, "&", `\&`, "~", `\~`, "@", `\@`, "!", `\!`,
)
