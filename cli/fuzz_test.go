package cli

import (
	"encoding/json"
	"io"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/fixtures/mutate"
	"carbonio-check/fixtures/sweep"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// FuzzConfig mutates words and lines of the sample configuration. No configuration that is accepted may crash a
// judge.
func FuzzConfig(f *testing.F) {
	for seed := range uint64(15) {
		f.Add(3*seed + 1) // These seeds select a demo platform that other tests have already cached.
	}
	f.Fuzz(judgeWithMutatedConfig)
}

func TestSlowConfig(t *testing.T) {
	for seed := range uint64(200) {
		if sweep.Includes(seed) {
			judgeWithMutatedConfig(t, seed)
		}
	}
}

func judgeWithMutatedConfig(t *testing.T, seed uint64) {
	suite := assembleSuite(t)
	sample, err := os.ReadFile(sampleConfigPath)
	require.NoError(t, err)
	text := mutate.New(seed, 0).MutateText(string(sample))
	parsed, err := config.Parse(suite, []config.File{{Path: "config.yaml", Content: []byte(text)}})
	if err != nil {
		require.NotContains(t, err.Error(), "panic")

		return
	}
	platforms := []demo.Options{{Installed: true}, {Broken: true}, {Installed: true, Broken: true}}
	record := demotest.MergedRun(t, suite, platforms[seed%uint64(len(platforms))])
	parsed.ApplyTo(&record.Scope)
	for _, f := range runner.Judge(suite, record).Findings {
		require.False(t, f.Defect, "%s: %s\n%s", f.Check.ID, f.Message, text)
	}
}

// FuzzReadReport mutates the report of the broken demo, as a hostile sender might. Every report that can be read
// must also be comparable and printable.
func FuzzReadReport(f *testing.F) {
	for seed := range uint64(30) {
		f.Add(seed)
	}
	f.Fuzz(newMutatedReportTest(f))
}

func TestSlowReadReport(t *testing.T) {
	read := newMutatedReportTest(t)
	for seed := range uint64(100) {
		read(t, seed)
	}
}

func newMutatedReportTest(tb testing.TB) func(*testing.T, uint64) {
	suite := assembleSuite(tb)
	var once sync.Once
	var original report.Report
	var text strings.Builder
	return func(t *testing.T, seed uint64) {
		once.Do(func() {
			whole := reporting.Build(suite, demotest.MergedRun(t, suite, demo.Options{Broken: true}), nil, reporting.Options{})
			whole.Findings = whole.Problems()
			problems, err := json.Marshal(whole)
			require.NoError(t, err)

			original, err = report.Read("problems.json", problems)
			require.NoError(t, err)
			whole.Entries = original.Entries
			require.NoError(t, report.WriteJSON(&text, whole))
		})

		r, err := report.Read("report.json", []byte(mutate.New(seed, 0).MutateText(text.String())))
		if err != nil {
			return
		}

		_, _ = report.WriteDiff(io.Discard, r, original, terminal.Terminal{Width: terminal.DefaultWidth})
		_, _ = report.WriteDiff(io.Discard, original, r, terminal.Terminal{Width: terminal.DefaultWidth})
		require.NoError(t, report.WriteTerminal(io.Discard, r, terminal.Terminal{Width: terminal.DefaultWidth}))
	}
}
