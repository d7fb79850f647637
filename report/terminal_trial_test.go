package report

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

func TestOnlyAFailedRunOnOneMachineIsATrial(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Report)
		want   bool
	}{
		"one machine":    {func(*Report) {}, true},
		"skipped checks": {func(r *Report) { r.Verdict = runner.VerdictFailed }, true},
		"no failure":     {func(r *Report) { r.Verdict = runner.VerdictReady }, false},
		"other nodes":    {func(r *Report) { r.Platform.Nodes = make([]Node, 2) }, false},
		"other vantages": {func(r *Report) { r.Run.Vantages = newRun("svc1", "svc2").Vantages }, false},
		"only problems":  {func(r *Report) { r.options.ShowsOnlyProblems = true }, false},
	} {
		r := reportOnLaptop()
		test.change(&r)

		assert.Equal(t, test.want, r.isTrial(), name)
	}
}

func TestBriefTrialHasOnlyTheEnding(t *testing.T) {
	assert.Contains(t, render(t, terminalWriter(terminal.Terminal{}), reportOnLaptop()), "\n  carbonio-check demo ")
	assert.NotContains(t, render(t, terminalWriter(terminal.Terminal{Brief: true}), reportOnLaptop()), "demo")
}

func reportOnLaptop() Report {
	finding := newFinding(checks.Fail, "a.b", "", "unsupported")
	finding.Marks.Add(mark.NoCandidate)

	r := scenario{run: newRun("svc1"), findings: []checks.Finding{finding}}.report(Options{})
	r.Platform.Nodes = r.Platform.Nodes[:1]
	return r
}
