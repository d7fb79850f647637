package main

import (
	"io"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/fixtures/mutate"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// FuzzConfig changes words and lines of the sample configuration. Whatever is still accepted
// breaks no judge.
func FuzzConfig(f *testing.F) {
	for seed := range uint64(15) {
		f.Add(3*seed + 1) // on the platform that other tests have looked at
	}
	f.Fuzz(judgeByAnotherConfig)
}

func TestSlowConfig(t *testing.T) {
	for seed := range uint64(200) {
		judgeByAnotherConfig(t, seed)
	}
}

func judgeByAnotherConfig(t *testing.T, seed uint64) {
	suite := catalogue(t)
	sample, err := os.ReadFile(sampleFile)
	require.NoError(t, err)
	text := mutate.New(seed, 0).Text(string(sample))
	settings, err := parseConfig(suite, []configFile{{File: "config.yaml", Text: []byte(text)}})
	if err != nil {
		require.NotContains(t, err.Error(), "panic")
		return
	}
	platforms := []demo.Options{{Installed: true}, {Broken: true}, {Installed: true, Broken: true}}
	record := demotest.Record(t, suite, platforms[seed%uint64(len(platforms))])
	record.Scope.Settings = settings
	for _, f := range runner.Judge(suite, record).Findings {
		require.False(t, f.Defect, "%s: %s\n%s", f.Check.ID, f.Message, text)
	}
}

// FuzzReadReport changes the report of the broken demo, as whoever sends one might. What can be
// read can be compared and shown.
func FuzzReadReport(f *testing.F) {
	for seed := range uint64(30) {
		f.Add(seed)
	}
	f.Fuzz(readChangedReport(f))
}

func TestSlowReadReport(t *testing.T) {
	read := readChangedReport(t)
	for seed := range uint64(100) {
		read(t, seed)
	}
}

func readChangedReport(tb testing.TB) func(*testing.T, uint64) {
	suite := catalogue(tb)
	var once sync.Once
	var whole report.Report
	var text strings.Builder
	return func(t *testing.T, seed uint64) {
		once.Do(func() {
			whole = newFlags(suite).judged(demotest.Record(t, suite, demo.Options{Broken: true}))
			whole.Findings = whole.Problems()
			require.NoError(t, report.JSON(&text, whole))
		})
		r, err := report.Read("report.json", []byte(mutate.New(seed, 0).Text(text.String())))
		if err != nil {
			return
		}
		_, _ = report.Diff(io.Discard, r, whole, terminal.Terminal{Width: terminal.Classic})
		_, _ = report.Diff(io.Discard, whole, r, terminal.Terminal{Width: terminal.Classic})
		require.NoError(t, report.TTY(io.Discard, r, terminal.Terminal{Width: terminal.Classic}))
	}
}
