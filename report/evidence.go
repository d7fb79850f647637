package report

// This file labels and orders evidence, for all output formats that people read.

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
)

// A detailRow is a labelled piece of text below the heading of an entry.
type detailRow struct {
	label, text string
	isVerbatim  bool // the text is a value that may be copied, so it is never wrapped
}

// The evidence keys that [checks.Finding.Got], [checks.Finding.Want] and [checks.Finding.WithAnswerSample] set.
const (
	evidenceGot    = "seen"
	evidenceWant   = "want"
	evidenceAnswer = "answer"
)

// comparedEvidenceKeys lists the evidence that is shown first, and even without --verbose.
var comparedEvidenceKeys = []string{evidenceGot, evidenceWant, evidenceAnswer}

// evidenceLabels holds the labels of the keys that scripts rely on, but that would mislead a reader. Any other key is its
// own label. The key "down" also lists cluster members that run but cannot take over.
var evidenceLabels = map[string]string{
	evidenceGot:        "found",
	evidenceWant:       "expected",
	"down":             "not ready",
	"missing from Isr": "out of sync",
}

func evidenceLabel(key string) string { return cmp.Or(evidenceLabels[key], key) }

// foundAndExpectedRows returns the rows for the observed value and the expected value, as far as they are present.
// An answer that was not understood counts as observed.
func foundAndExpectedRows(evidence map[string]string) []detailRow {
	var rows []detailRow
	for _, key := range comparedEvidenceKeys {
		if text, ok := evidence[key]; ok {
			rows = append(rows, detailRow{label: evidenceLabel(key), text: text, isVerbatim: true})
		}
	}
	return rows
}

// allEvidenceRows returns the rows of foundAndExpectedRows, followed by the other evidence sorted by key.
func allEvidenceRows(evidence map[string]string) []detailRow {
	rows := foundAndExpectedRows(evidence)
	for _, key := range slices.Sorted(maps.Keys(evidence)) {
		if !slices.Contains(comparedEvidenceKeys, key) {
			rows = append(rows, detailRow{label: evidenceLabel(key), text: evidence[key], isVerbatim: true})
		}
	}
	return rows
}

// withoutRepeatedValues returns the evidence without the found and the expected value, where the message has them.
// An expected value in plain words, such as "running", only restates the complaint. It stays only beside a short found
// value, with which it shares a line.
func withoutRepeatedValues(evidence map[string]string, message string) map[string]string {
	kept := maps.Clone(evidence)
	for _, key := range []string{evidenceGot, evidenceWant} {
		if hasWordsInOrder(message, kept[key]) {
			delete(kept, key)
		}
	}

	const maxPairLength = 58
	isShortPair := kept[evidenceGot] != "" && len(kept[evidenceGot]+kept[evidenceWant]) <= maxPairLength
	if !isShortPair && !strings.ContainsAny(kept[evidenceWant], "0123456789=:/._") {
		delete(kept, evidenceWant)
	}
	return kept
}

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
