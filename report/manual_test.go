package report

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/model/checklist"
	"carbonio-check/runner"
)

// The manual explains every verdict and heading of a report. They are collected from the source, because no sample
// report has all of them.
func TestManualExplainsVerdictsAndHeadings(t *testing.T) {
	terms := slices.Concat(
		findInFiles(t, `(?:drawHeading|boldSpan)\("([A-Z ]{2,})"`, "*.go"),
		findInFiles(t, `<h[23]>([\w ]+)</h`, "html/*.html"),
		findInFiles(t, `draw(?:Title|Values)\("(.+?)"`, "../history/*.go"),
		findInFiles(t, `(?:Headline:|headline :?=) "(.+?)"`, "../s3bench/conclusion.go"),
	)
	for _, verdict := range findInFiles(t, ` Verdict = "(.+?)"`, "../runner/*.go") {
		for _, release := range []string{"", "26.9"} {
			headline := verdictHeadline(Report{Verdict: runner.Verdict(verdict), Run: RunInfo{Upgrade: release}})
			terms = append(terms, strings.TrimSuffix(headline, " to "+release))
		}
	}
	for _, section := range problemSections {
		terms = append(terms, section.title)
	}
	for _, stage := range checklist.Stages {
		terms = append(terms, string(stage)+" the upgrade")
	}
	for _, kind := range changeKinds {
		terms = append(terms, string(kind))
	}

	// A term must start with a capital letter, so that the subject "network" does not count as the heading.
	explained := findInFiles(t, "`([A-Z][A-Za-z ]+)`",
		"../docs/upgrade.md", "../docs/alerts.md", "../docs/object-storage.md",
		"../docs/reference/report.md", "../docs/reference/alerts.md")
	for _, term := range terms {
		isExplained := slices.Contains(explained, term) || slices.Contains(explained, strings.ToUpper(term))
		assert.True(t, isExplained, "the manual does not explain %q", term)
	}
}

// findInFiles returns the first group of each match in the files. It fails the test if nothing matches.
func findInFiles(t *testing.T, pattern string, globs ...string) []string {
	t.Helper()
	compiled := regexp.MustCompile(pattern)

	var found []string
	for _, glob := range globs {
		files, err := filepath.Glob(glob)
		require.NoError(t, err)

		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			for _, match := range compiled.FindAllStringSubmatch(string(text), -1) {
				found = append(found, match[1])
			}
		}
	}

	require.NotEmpty(t, found, "nothing in %s matches %s", globs, pattern)
	return found
}
