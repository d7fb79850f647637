package report

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/fixtures/screen"
	"carbonio-check/internal/diagnosis/preinstall"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/report/terminal"
)

func newProblem(status checks.Status, id, words string) checks.Finding {
	finding := newFinding(status, id, words, "it is so").WithRemedy(checks.Fixf("Repair %s.", id))
	return headline.Mark(finding, words, "it is repaired")
}

func TestSubjectLineBeginsWithWhatIsWrong(t *testing.T) {
	const facts = "/opt is a separate mount, with 1.07 TB of 1.07 TB free; / has 0 bytes of 296 MB free"

	full := newProblem(checks.Fail, "storage.space", "the disk is full")
	failing := newProblem(checks.Fail, "storage.errors", "the disk is failing")
	small := newProblem(checks.Warn, "storage.size", "the disk is small")

	for name, test := range map[string]struct {
		findings []checks.Finding
		term     terminal.Terminal
		asked    []string
		want     string
	}{
		"facts with room":    {[]checks.Finding{full}, terminal.Terminal{Width: 120}, nil, "the disk is full (see 1) · " + facts},
		"facts without room": {[]checks.Finding{full}, terminal.Terminal{Width: 80}, nil, "the disk is full (see 1)"},
		"verbose":            {[]checks.Finding{full}, terminal.Terminal{Width: 80, Verbose: true}, nil, "the disk is full (see 1) · " + facts},
		"a named subject":    {[]checks.Finding{full}, terminal.Terminal{Width: 80}, []string{"storage"}, "the disk is full (see 1) · " + facts},
		"a warning is only a number beside a failure": {
			[]checks.Finding{small, full}, terminal.Terminal{Width: 80}, nil, "the disk is full (see 1; also 2)",
		},
		"two failures": {
			[]checks.Finding{full, failing, small},
			terminal.Terminal{Width: 80},
			nil,
			"the disk is full (see 1); the disk is failing (see 2; also 3)",
		},
	} {
		run := newRun("svc1")
		run.Asked = test.asked
		r := scenario{run: run, findings: test.findings}.report(Options{})
		r.Run.Nodes = 1
		r.facts = map[string]string{"storage": facts}

		lines := screen.SubjectLines(render(t, terminalWriter(test.term), r))
		assert.Equal(t, []screen.SubjectLine{{Symbol: "✗", Subject: "storage", Text: test.want}}, lines, name)
	}
}

func TestSubjectLineNamesTheNodes(t *testing.T) {
	silent := withNodeOfTarget(newFinding(checks.Fail, "network.ping", fqdn("svc3"), "svc3 is silent"))
	silent = headline.MarkSilentNode(silent)
	busy := withNodeOfTarget(newUnknown("network.ping", fqdn("svc3"), "no response in time"))
	busy.Marks.Add(mark.TooBusy)

	for want, findings := range map[string][]checks.Finding{
		"svc3: not responding (see 1)":                    {silent, withVantage("svc2", silent)},
		"svc3: not responding, as seen from svc1 (see 1)": {silent},
		"svc1: too busy for some checks (see 1)":          {busy},
	} {
		r := scenario{run: newRun("svc1", "svc2"), findings: findings}.report(Options{})
		assert.Equal(t, want, screen.SubjectLines(render(t, terminalWriter(terminal.Terminal{Width: 80}), r))[0].Text)
	}
}

func TestSubjectThatWasNotCheckedInFullHasNoTick(t *testing.T) {
	run := newRun("svc1")
	run.NotChecked = []preinstall.Omission{{Name: "MX", Check: "dns.mx", Reason: "blocked by system.hostname"}}
	r := scenario{run: run, findings: []checks.Finding{
		newFinding(checks.Pass, "dns.resolvers", "10.0.0.53", "it responds"),
		newFinding(checks.Skip, "dns.mx", "mail domain", "there is no domain"),
	}}.report(Options{})

	assert.Contains(t, render(t, terminalWriter(terminal.Terminal{Width: 80}), r), "  – dns  partly checked\n")
	assert.Regexp(t, `"name": "dns",\s+"state": "pass"`, render(t, WriteJSON, r), "the states in JSON are promised")
}
