package report

// This file words an entry as one line, for the summaries of the terminal and Markdown.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// maxNamesInSummary is how many targets or nodes a summary names before it counts the rest.
const maxNamesInSummary = 2

// summarizeEntry returns what is wrong and where, and counts the messages that it leaves out.
func (d describer) summarizeEntry(entry *problemEntry) string {
	if entry.isTooBusy {
		return d.summarizeOverload(entry)
	}

	lines := summarizeLocalFaults(entry.lines)
	first := lines[0]
	if entry.status == checks.Unknown && (first.isBareReason() || !entry.hasSingleCheck()) {
		return d.summarizeUndecidedChecks(entry)
	}

	text := d.sentence(first, maxNamesInSummary)
	if len(first.vantages) == 1 { // The fault may lie on the path from that node.
		text += d.witnessSuffix(first, maxNamesInSummary)
	}
	return strings.TrimSpace(entry.dangerMark() + " " + text + similarSuffix(len(lines)-1))
}

// summarizeOverload returns a sentence such as "mbox1 and svc3 were too busy, so 9 checks have no result".
func (d describer) summarizeOverload(entry *problemEntry) string {
	vantages := xslices.SortedUnique(xslices.Map(entry.results(), func(result Result) string { return result.Vantage }))
	nodes := xslices.Map(xslices.Filter(vantages, func(vantage string) bool { return vantage != "" }), d.ShortName)
	if len(d.run.Vantages) < 2 || len(nodes) == 0 {
		nodes = []string{cmp.Or(vantages[len(vantages)-1], "a node")}
	}
	return listWithAnd(nodes, d.limit(maxNamesInList)) + english.ByCount(len(nodes), " was", " were") + " too busy, so " + describeMissingResults(entry.lines)
}

// similarSuffix returns the words for the messages that a summary leaves out, or "" if there are none.
func similarSuffix(omitted int) string {
	if omitted == 0 {
		return ""
	}
	return " (and " + english.Count(omitted, "similar problem") + ")"
}

// summarizeUndecidedChecks returns the first reason for which the entry's checks are unknown, and counts the others.
func (d describer) summarizeUndecidedChecks(entry *problemEntry) string {
	text := d.describeUndecided(entry.lines, maxNamesInSummary)

	reasons := xslices.SortedUnique(xslices.Map(entry.results(), func(result Result) string { return result.wording().Statement().Message }))
	if len(reasons) > 1 {
		text += ", and for " + english.Count(len(reasons)-1, "other reason")
	}
	return text
}

// summarizeFix returns the prose of a fix's distinct steps, without their commands and lists. A single line of text, such
// as a DNS record, stays.
func summarizeFix(blocks []fixtext.Block) []fixtext.Block {
	blocks = xslices.Filter(blocks, func(block fixtext.Block) bool { return !block.IsContinuation })

	var summary []fixtext.Block
	for _, block := range blocks[:min(len(blocks), maxPreviewItems)] {
		if len(block.Lines) > 1 || len(block.Lines) == 1 && block.Kind != fixtext.Text {
			sentence, _, _ := strings.Cut(block.Prose, "\n")
			block = fixtext.Block{Prose: sentence}
		}

		isSame := func(other fixtext.Block) bool {
			return other.Prose == block.Prose && slices.Equal(other.Lines, block.Lines)
		}
		if (block.Prose != "" || len(block.Lines) > 0) && !slices.ContainsFunc(summary, isSame) {
			summary = append(summary, block)
		}
	}
	return summary
}
