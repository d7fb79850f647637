package subjects_test

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/fixtures/screen"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

var maskedAdditionPattern = regexp.MustCompile(`(?m)^[ #]*\+ .*(…|\[redacted\])`)

// A person copies the lines of a file from the report. A wrapped or masked line would break that file.
func TestLinesOfFilesCanBeCopied(t *testing.T) {
	onScreen := func(term terminal.Terminal) func(io.Writer, report.Report) error {
		return func(w io.Writer, r report.Report) error { return report.WriteTerminal(w, r, term) }
	}
	formats := []func(io.Writer, report.Report) error{
		onScreen(terminal.Terminal{Width: 32}),
		onScreen(terminal.Terminal{Width: 80}),
		onScreen(terminal.Terminal{Width: 32, Verbose: true}),
		onScreen(terminal.Terminal{Width: 32, Brief: true}),
		func(w io.Writer, r report.Report) error {
			return report.WriteEnding(w, r, terminal.Terminal{Width: 32}, nil)
		},
		report.WriteMarkdown,
		report.WriteJUnit,
	}

	isExamined := map[string]bool{"": true}
	forEachRemedy(t, func(check *checks.Check, remedy checks.Remedy) {
		remedy = remedy.ForSystems(func(string) checks.OS { return checks.OS{ID: "ubuntu"} })
		lines := slices.Concat(xslices.Map(remedy, listFileLines)...)
		key := strings.Join(lines, "\n")
		if isExamined[key] {
			return
		}
		isExamined[key] = true

		for _, write := range formats {
			var page strings.Builder
			require.NoError(t, write(&page, reportWithRemedy(check, remedy)))

			assert.NotRegexp(t, maskedAdditionPattern, page.String(), check.ID)
			for _, line := range lines {
				assert.False(t, isWrapped(page.String(), line), "%s: %q is wrapped in:\n%s", check.ID, line, &page)
			}
		}
	})
	assert.Greater(t, len(isExamined), 100)
}

// listFileLines returns the lines of files and DNS zones that a report may show for the step.
func listFileLines(step checks.Step) []string {
	if step.IsText {
		return xslices.Map(strings.Split(step.Run, "\n"), func(line string) string { return strings.TrimPrefix(line, "# ") })
	}

	lines := strings.Split(step.ByHand().Edits, "\n")
	if step.Automation != nil {
		lines = append(lines, fixtext.FormatEdits(step.Automation.Edits)...)
	}
	// If the commands of a fix were refused, its lines are only in its advice.
	lines = append(lines, strings.Split(step.Advice, "\n")...)
	return xslices.Filter(lines, func(line string) bool { return fixtext.EditLine(line).IsAdded() || fixtext.EditLine(line).IsRemoved() })
}

func reportWithRemedy(check *checks.Check, remedy checks.Remedy) report.Report {
	const node = "mail.example.com"
	failure := checks.Finding{Check: check, Vantage: node, Status: checks.Fail, Message: checks.Textf("it is wrong"), Remedy: remedy}
	run := report.RunInfo{Vantages: []checks.Vantage{{Node: node, Phase: checks.Preinstall}}}
	return report.New(run, []platform.Node{{Name: node}}, handmade.WithIncidents(runner.Judgement{Findings: []checks.Finding{failure}}), report.Options{})
}

// isWrapped reports whether the page has the words of the line more often than its single rows do.
func isWrapped(page, line string) bool {
	rows := strings.Join(xslices.Map(strings.Split(page, "\n"), screen.Unwrap), "\n")
	return strings.Count(screen.Unwrap(page), screen.Unwrap(line)) > strings.Count(rows, screen.Unwrap(line))
}
