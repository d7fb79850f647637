package subjects_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/recorded"
	"carbonio-check/internal/secrets/redact"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

const forgedLine = "echo this line came from the server"

// Each field of each probe gets a text with line breaks. That is repeated for each check that shows the field.
func TestSlowObservedTextMakesNoLineOfItsOwn(t *testing.T) {
	suite := programSuite(t)
	for _, module := range suite.Modules() {
		t.Run(module.Name, func(t *testing.T) {
			t.Parallel()
			selection, err := runner.Select(suite, []string{module.Name})
			require.NoError(t, err)

			isTested := map[string]bool{}
			for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
				run := runner.MergedRun{Asked: selection, Scope: testCase.Scope, Observations: testCase.Seen}
				findings, _ := module.Judge(run.Scope, checks.NewObservations(run.Observations))

				mapObservedTexts(run.Observations, func(field, text string) string {
					if use := field + " in " + checkThatShows(findings, text); text != "" && !isTested[use] {
						isTested[use] = true
						lines := drawLines(t, suite, withForgedLine(run, text))
						assert.False(t, slices.Contains(lines, forgedLine), "%s: %s", testCase.Name, use)
					}
					return text
				})
			}
		})
	}
}

// checkThatShows returns the ID of a check whose problem has the text in its evidence, or "".
func checkThatShows(findings []checks.Finding, text string) string {
	for _, finding := range findings {
		for _, evidence := range finding.Evidence {
			if finding.Status != checks.Pass && strings.Contains(evidence.String(), text) {
				return finding.Check.ID
			}
		}
	}
	return ""
}

// withForgedLine changes all copies of a text, so that they still match each other.
func withForgedLine(run runner.MergedRun, original string) runner.MergedRun {
	run.Observations = mapObservedTexts(run.Observations, func(_, text string) string {
		if text == original {
			return text + "\n" + forgedLine + "\r\nend"
		}
		return text
	})
	return run
}

// mapObservedTexts returns the observations with each string converted: in their targets, their data and their errors.
func mapObservedTexts(observations []checks.Observation, convert func(field, text string) string) []checks.Observation {
	return xslices.Map(observations, func(o checks.Observation) checks.Observation {
		convertField := func(key, text string) string { return convert(o.Kind+" "+key, text) }
		redact.RewriteObservationStrings(&o, convertField)
		o.Target.Name = convertField("target", o.Target.Name)
		o.Target.Ask = redact.MapJSONStrings(o.Target.Ask, convertField)
		return o
	})
}

// drawLines returns the lines of the usual and of the verbose report, without their indentation.
func drawLines(t *testing.T, suite checks.Suite, run runner.MergedRun) []string {
	result := report.New(report.RunInfo{Vantages: run.Scope.Vantages}, run.Scope.Topology.Nodes, runner.Judge(suite, run), report.Options{})

	var pages strings.Builder
	for _, isVerbose := range []bool{false, true} {
		require.NoError(t, report.WriteTerminal(&pages, result, terminal.Terminal{Width: 120, Verbose: isVerbose}))
	}
	return xslices.Map(strings.Split(pages.String(), "\n"), strings.TrimSpace)
}

// A judge that joins a list with strings.Join, and not with multiline.Join, would have it shown on one line.
func TestSlowOurOwnLinesAreNotFolded(t *testing.T) {
	suite := programSuite(t)
	for _, module := range suite.Modules() {
		var foldObserved []string
		for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
			mapObservedTexts(testCase.Seen, func(_, text string) string {
				if strings.Contains(strings.TrimSpace(text), "\n") {
					foldObserved = append(foldObserved, text, multiline.Fold(text))
				}
				return text
			})
		}

		fold := strings.NewReplacer(foldObserved...).Replace
		for _, finding := range judgeAllCases(t, suite, module) {
			for name, text := range finding.Evidence {
				assert.Equal(t, fold(text.String()), fold(text.WithFoldedValues()), "%s: %s", finding.Check.ID, name)
			}
		}
	}
}
