package report

import (
	"fmt"
	"html"
	"io"
	"math"
	"strconv"
	"strings"

	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
)

// WriteMarkdown writes the report for a ticket or a merge request.
// It starts with the verdict and with tables of the services, the problems and the facts.
// The details of each problem are folded.
func WriteMarkdown(w io.Writer, report Report) error {
	writer := &markdownWriter{describer: newDescriber(report)}

	writer.writeVerdict(report)
	writer.writeServices(report)
	writer.writeSummary(report.overview().entries())
	writer.writeFacts(report.factLines())
	writer.writeCircumstances(report)

	for _, section := range report.overview().sections {
		writer.writeSection(section.title, section.entries)
	}
	if offer := report.offerFixFile(); offer != nil {
		fmt.Fprintf(writer, "\n%s\n", offer.Sentence)
		writer.writeCode(offer.Commands)
	}
	writer.writeWaived(report.Findings)

	_, err := io.WriteString(w, writer.String())
	return err
}

// A markdownWriter builds the Markdown text of a report.
type markdownWriter struct {
	strings.Builder
	describer
	printedFixes printedFixes
}

func (w *markdownWriter) writeVerdict(report Report) {
	fmt.Fprintf(w, "**%s**%s: %s\n", verdictHeadline(report), escapeMarkdown(partialRunSuffix(report)), escapeMarkdown(explainCounts(report)))

	for _, limit := range describeVerdictLimits(report) {
		w.WriteString("\n" + escapeMarkdown(limit) + "\n")
	}
	for _, outage := range w.describeWaivedOutages(report.overview().waivedOutages) {
		w.WriteString("\n" + escapeMarkdown(outage) + "\n")
	}
}

// writeCircumstances writes what was checked, and the facts on which the verdict rests.
func (w *markdownWriter) writeCircumstances(report Report) {
	w.WriteString("\ncarbonio-check " + escapeMarkdown(report.Run.Tool))
	if report.Run.isRemote() {
		w.WriteString(", remote run")
	}
	w.WriteString("\n\n")

	for _, row := range headerRows(report) {
		w.writeDetail(detailRow{label: string(row.Label), text: row.Value})
	}
	for _, note := range report.Run.Notes {
		w.WriteString("\nnote: " + escapeMarkdown(note) + "\n")
	}
}

func (w *markdownWriter) writeServices(report Report) {
	if len(report.Services) > 0 {
		w.WriteString("\n| service | state | evidence |\n|---|---|---|\n")
	}
	for _, service := range report.Services {
		state := StatusSymbol(service.Status()).Text + " " + service.StateWords()
		w.writeTableRow(service.Title(), state, report.overview().explainService(service))
	}
}

func (w *markdownWriter) writeFacts(lines []factLine) {
	if len(lines) > 0 {
		w.WriteString("\n| subject | found |\n|---|---|\n")
	}
	for _, line := range lines {
		w.writeTableRow(line.State.symbol().Text+" "+line.Subject, line.Text())
	}
}

// writeSummary writes a row for each entry, in the order in which to fix them.
func (w *markdownWriter) writeSummary(entries []*problemEntry) {
	if len(entries) > 0 {
		w.WriteString("\n| | status | start here | check |\n|--:|---|---|---|\n")
	}
	for _, entry := range entries {
		w.writeTableRow(strconv.Itoa(entry.number), string(entry.status), w.summarizeEntry(entry), entry.lines[0].check)
	}
}

func (w *markdownWriter) writeTableRow(cells ...string) {
	w.WriteString("| " + strings.Join(xslices.Map(cells, escapeMarkdown), " | ") + " |\n")
}

func (w *markdownWriter) writeSection(title string, entries []*problemEntry) {
	fmt.Fprintf(w, "\n## %s\n", title)
	for _, entry := range entries {
		w.writeEntry(entry)
	}
}

func (w *markdownWriter) writeEntry(entry *problemEntry) {
	// Markdown's escapes do not apply inside the tag, so it holds no text from a server.
	title := strings.TrimSpace(entry.dangerMark() + " " + entry.lines[0].check)
	fmt.Fprintf(w, "\n<details><summary>%d. %s</summary>\n\n", entry.number, html.EscapeString(title))

	for i, line := range entry.lines {
		if i == maxItemsPerEntry {
			fmt.Fprintf(w, "- and %d more\n", len(entry.lines)-i)
			break
		}
		fmt.Fprintf(w, "- %s\n", escapeMarkdown(w.describeLine(line, maxNamesInList)))
	}

	for _, row := range w.detailRows(entry) {
		w.writeDetail(row)
	}
	blocks, _ := w.printedFixes.arrangeOnce(w.describer, entry.number, w.remediesOfEntry(entry), math.MaxInt)
	w.writeFix(blocks)
	w.WriteString("\n</details>\n")
}

// writeDetail writes a row as the item of a list. A value is code, so that it can be copied and is never a link.
func (w *markdownWriter) writeDetail(row detailRow) {
	text := escapeMarkdown(row.textWithCheck())
	if row.isVerbatim {
		text = strings.Join(xslices.Map(strings.Split(row.text, "\n"), func(line string) string {
			fence := fenceFor(line, "`")
			return fence + " " + line + " " + fence
		}), "<br>")
	}
	fmt.Fprintf(w, "- **%s** %s\n", escapeMarkdown(row.label), text)
}

func (w *markdownWriter) writeFix(blocks []fixtext.Block) {
	label := "**fix** "
	for _, block := range blocks {
		paragraphs := strings.Split(strings.TrimSpace(block.Prose+" "+block.Label()), "\n")
		fmt.Fprintf(w, "\n%s%s\n", label, strings.Join(xslices.Map(paragraphs, escapeMarkdown), "<br>"))
		label = ""

		w.writeCode(block.Lines)
	}
}

func (w *markdownWriter) writeCode(lines []string) {
	if code := strings.Join(lines, "\n"); code != "" {
		fmt.Fprintf(w, "%s\n%s\n%[1]s\n", fenceFor(code, "```"), code)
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

// fenceFor returns a run of backticks that is longer than any in the code, and at least as long as the given one.
func fenceFor(code, fence string) string {
	for strings.Contains(code, fence) {
		fence += "`"
	}
	return fence
}

// escapeMarkdown returns the text on one line, with a backslash before each character that could start markup.
// CommonMark allows a backslash before any punctuation.
func escapeMarkdown(text string) string { return markdownEscaper.Replace(text) }

var markdownEscaper = strings.NewReplacer(
	`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "<", `\<`, ">", `\>`, "[", `\[`, "]", `\]`,
	"|", `\|`, "#", `\#`, "&", `\&`, "~", `\~`, "@", `\@`, "!", `\!`, "\n", " ",
)
