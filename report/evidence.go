package report

// This file labels and orders evidence, for all output formats that people read.

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// A detailRow is a labelled piece of text below the heading of an entry.
type detailRow struct {
	label, text string
	check       string // the check whose finding the text is, if that is not the entry's headline
	isVerbatim  bool   // the text is a value or another program's output, and not a sentence of ours
	isWhole     bool   // the text may be copied, so a terminal does not wrap it

	otherCauses []string // the findings outside the entry that have also caused the row's outage
}

// These are the labels of an entry. Any other evidence has its own name as its label.
const (
	labelCause    = "cause"
	labelFound    = "found"
	labelExpected = "expected"
	labelLogged   = "logged"
	labelAlso     = "also"
	labelEffect   = "effect"
	labelWhy      = "why"
	labelFix      = "fix"
)

// textWithCheck returns the row's text, followed by its check if it has one.
func (r detailRow) textWithCheck() string { return withCheckTag(r.text, r.check) }

// The evidence keys that [checks.Finding.Got], [checks.Finding.Want] and [checks.Finding.WithAnswerSample] set.
const (
	evidenceGot    = "seen"
	evidenceWant   = "want"
	evidenceAnswer = "answer"
)

// evidenceStops is the key of the evidence that says what an outage has stopped.
const evidenceStops = "stops"

// comparedEvidenceKeys lists the evidence that is shown first, and even without --verbose.
var comparedEvidenceKeys = []string{evidenceGot, evidenceWant, evidenceAnswer}

// evidenceLabels holds the labels of the keys that scripts rely on, but that would mislead a reader. Any other key is its
// own label. The key "down" also lists cluster members that run but cannot take over.
var evidenceLabels = map[string]string{
	evidenceGot:        labelFound,
	evidenceWant:       labelExpected,
	"down":             "not ready",
	"missing from Isr": "out of sync",
	"636":              "port 636",
	"admitted":         "allowed users",
	"alive for":        "seen alive by",
	"by design":        "stops by design",
	"for":              "needed by",
	"from":             "source",
	"missing":          "missing issuer",
	"not nodes":        "other machines",
	"not seen":         "not checked",
	"unseen":           "not checked",
	"sum":              "calculation",
}

func evidenceLabel(key string) string { return cmp.Or(evidenceLabels[key], key) }

// foundAndExpectedRows returns the rows for the observed value and the expected value, as far as they are present.
// An answer that was not understood counts as observed.
func foundAndExpectedRows(evidence map[string]string) []detailRow {
	var rows []detailRow
	for _, key := range comparedEvidenceKeys {
		text, ok := evidence[key]
		if !ok {
			continue
		}

		if key == evidenceAnswer {
			text = quoteFurtherLines(text) // The lines of a sample must stay apart for a bug report.
		}
		rows = append(rows, detailRow{label: evidenceLabel(key), text: text, isVerbatim: true, isWhole: key == evidenceWant})
	}
	return rows
}

// quoteFurtherLines marks each line after the first, so that it cannot pass for a line of ours.
func quoteFurtherLines(text string) string { return strings.ReplaceAll(text, "\n", "\n| ") }

// keepLinesWhole returns the rows with a found value that is not wrapped, if that is the line of a file. It is one if the
// check is about lines, or if the fix changes it.
func (e *problemEntry) keepLinesWhole(rows []detailRow) []detailRow {
	head := e.headline()
	for i, row := range rows {
		if row.label != labelFound {
			continue
		}

		firstLine, _, _ := strings.Cut(row.text, "\n")
		isEdited := func(step checks.Step) bool { return hasWordsInOrder(step.ByHand().Edits, firstLine) }
		rows[i].isWhole = head.checkDefinition().Lines || slices.ContainsFunc(head.Steps, isEdited)
	}
	return rows
}

// allEvidenceRows returns the rows of foundAndExpectedRows, followed by the other evidence sorted by key.
func allEvidenceRows(evidence map[string]string) []detailRow {
	rows := foundAndExpectedRows(evidence)
	for _, key := range slices.Sorted(maps.Keys(evidence)) {
		switch {
		case key == evidenceStops:
			rows = append(rows, detailRow{label: labelEffect, text: "this stops " + evidence[key]})
		case !slices.Contains(comparedEvidenceKeys, key):
			rows = append(rows, detailRow{label: evidenceLabel(key), text: evidence[key], isVerbatim: true})
		}
	}
	return rows
}

// withoutRepeatedValues returns the evidence without the found and the expected value, where they only restate the
// message. That holds for words that the message has, and for plain words that say that something is absent, such as "no
// response". An expected value in plain words, such as "running", means something only beside a found one.
func withoutRepeatedValues(evidence map[string]string, message string) map[string]string {
	kept := maps.Clone(evidence)
	for _, key := range []string{evidenceGot, evidenceWant} {
		if hasWordsInOrder(message, kept[key]) {
			delete(kept, key)
		}
	}

	if absencePattern.MatchString(kept[evidenceGot]) {
		delete(kept, evidenceGot)
	}
	if kept[evidenceGot] == "" && !strings.ContainsAny(kept[evidenceWant], "0123456789=:/._") {
		delete(kept, evidenceWant)
	}
	return kept
}

var absencePattern = lazyregexp.New(`^(none|nothing|missing|not? [a-z]+)$`)

// hasWordsInOrder reports whether the words of the value all occur in the text, in the same order.
func hasWordsInOrder(text, value string) bool {
	split := func(s string) []string {
		return xslices.Map(strings.Fields(strings.ToLower(s)), func(word string) string { return strings.Trim(word, `.,;:()"`) })
	}

	missing := split(value)
	for _, word := range split(text) {
		if len(missing) > 0 && word == missing[0] {
			missing = missing[1:]
		}
	}
	return len(missing) == 0
}
