package report

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/schematest"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// render returns the output of a format for the report.
func render(t testing.TB, write func(io.Writer, Report) error, r Report) string {
	t.Helper()
	var b bytes.Buffer
	require.NoError(t, write(&b, r))
	return b.String()
}

// terminalWriter returns a function that calls WriteTerminal for the given terminal.
func terminalWriter(t terminal.Terminal) func(io.Writer, Report) error {
	return func(w io.Writer, r Report) error { return WriteTerminal(w, r, t) }
}

func TestGolden(t *testing.T) {
	renderings := map[string]func(io.Writer, Report) error{
		"json":        WriteJSON,
		"xml":         WriteJUnit,
		"md":          WriteMarkdown,
		"github.txt":  WriteGitHub,
		"nagios.txt":  WriteNagios,
		"checkmk.txt": WriteCheckmk,
		"prom":        WritePrometheus,
		"80.txt":      terminalWriter(terminal.Terminal{Width: 80}),
		"40.txt":      terminalWriter(terminal.Terminal{Width: 40}),
		"120.txt":     terminalWriter(terminal.Terminal{Width: 120}),
		"color.txt":   terminalWriter(terminal.Terminal{Width: 80, Color: true}),
		"verbose.txt": terminalWriter(terminal.Terminal{Width: 80, Verbose: true}),
		"ascii.txt":   terminalWriter(terminal.Terminal{Width: 80, ASCII: true}),
	}

	for name, fixture := range scenarios() {
		for suffix, write := range renderings {
			t.Run(name+"."+suffix, func(t *testing.T) {
				got := render(t, write, fixture.report(Options{}))
				require.Equal(t, got, render(t, write, fixture.report(Options{})),
					"the same findings must give the same report")
				checkstest.Golden(t, "testdata/"+name+"."+suffix, got)
			})
		}
	}
}

func TestExitCode(t *testing.T) {
	tests := []struct {
		verdict     runner.Verdict
		statuses    string
		options     Options
		interrupted bool
		exit        int
	}{
		{verdict: runner.VerdictNothingChecked, exit: 3},
		{verdict: runner.VerdictReady, statuses: "pass skip", exit: 0},
		{verdict: runner.VerdictPassed, statuses: "pass", exit: 0},
		{verdict: runner.VerdictReady, statuses: "pass warn", exit: 0},
		{verdict: runner.VerdictReady, statuses: "pass warn", options: Options{FailOnWarn: true}, exit: 4},
		{verdict: runner.VerdictReady, statuses: "pass", options: Options{FailOnWarn: true}, exit: 0},
		{verdict: runner.VerdictUndetermined, statuses: "pass warn unknown", options: Options{FailOnWarn: true}, exit: 3},
		{
			verdict:  runner.VerdictNotReady,
			statuses: "pass warn unknown fail",
			options:  Options{FailOnWarn: true},
			exit:     1,
		},
		{verdict: runner.VerdictFailed, statuses: "fail", exit: 1},
		{verdict: runner.VerdictUndetermined, statuses: "pass", interrupted: true, exit: 130},
		{verdict: runner.VerdictNotReady, statuses: "fail", interrupted: true, exit: 130},
	}

	for _, test := range tests {
		fixture := scenario{run: newRun("svc1"), verdict: test.verdict}
		fixture.run.Interrupted = test.interrupted
		for status := range strings.FieldsSeq(test.statuses) {
			fixture.add(newFinding(checks.Status(status), "a.b", "", "said"))
		}

		r := fixture.report(test.options)
		require.Equal(t, test.verdict, r.Verdict)
		require.Equal(t, test.exit, r.ExitCode(), "%+v", test)
		require.Equal(t, len(r.Findings), r.Summary.Pass+r.Summary.Warn+r.Summary.Fail+r.Summary.Skip+r.Summary.Unknown)
	}
}

// A root cause counts once, however many nodes report it. An outage with a root cause does not count as another.
func TestCausesAreCounted(t *testing.T) {
	require.Equal(t, 2, outageScenario().report(Options{}).Summary.Causes)
	require.Equal(t, 1, outageScenario().report(Options{}).Summary.Blocked)
	require.Equal(t, 4, fleetScenario().report(Options{}).Summary.Causes)
}

// TestNewSanitisesEverything puts an escape sequence into every string of the input.
func TestNewSanitisesEverything(t *testing.T) {
	const bad = "\x1b]0;x\a"
	run := RunInfo{
		ID:        bad,
		Tool:      bad,
		Release:   bad,
		Inventory: bad,
		Assumed:   bad,
		Asked:     []string{bad},
		Notes:     []string{bad},
		Vantages: []checks.Vantage{{
			Node:        bad,
			Phase:       bad,
			ReleaseFrom: bad,
			OS:          checks.OS{ID: bad, Version: bad, Codename: bad, Like: bad, Pretty: bad},
		}},
	}

	cause := fakeCheck(bad).Ref(bad)
	nodes := []platform.Node{{Name: bad, Components: []platform.Component{bad}}}

	clusters := []checks.Cluster{
		{
			Check:   fakeCheck(bad),
			Service: bad,
			Leader:  bad,
			Members: []string{bad},
			Able:    []string{bad},
			Unseen:  []string{bad},
		},
	}

	report := New(run, nodes, runner.Judgement{
		Clusters: clusters,
		Findings: []checks.Finding{{
			Check:    fakeCheck(bad),
			Target:   bad,
			Vantage:  bad,
			Status:   bad,
			Message:  checks.Textf(bad),
			Reason:   checks.Textf(bad),
			Evidence: map[string]checks.Text{bad: checks.Textf(bad)},
			Remedy:   remedyOn(bad, bad).Then(adviceRemedy(bad)),
			Sources:  []platform.Source{{Title: bad, Address: "https://example.com", Detail: bad}},
			Cause:    &cause,
			Waived:   &checks.Waived{Reason: bad, Node: bad},
		}},
		Coverage: runner.Coverage{Skipped: map[string]int{bad: 1}},
	}, Options{})

	require.NotContains(t,
		fmt.Sprintf("%+v %+v %+v", report, *report.Findings[0].CausedBy, *report.Findings[0].Waived), "\x1b")
	require.Equal(t, bad, run.Vantages[0].Node, "the input must not be modified")
	require.Equal(t, checks.Unknown, report.Findings[0].Status)
}

func TestJSONSchema(t *testing.T) {
	schema := schematest.CompileClosed(t, "../docs/report.schema.json")

	for name, s := range scenarios() {
		require.NoError(t, validateJSON(t, schema, render(t, WriteJSON, s.report(Options{}))), name)
	}

	good := render(t, WriteJSON, faultsScenario().report(Options{}))

	tests := map[string][2]string{
		"another schema":    {`report/v2"`, `report/v1"`},
		"another verdict":   {`"verdict": "not-ready"`, `"verdict": "perhaps"`},
		"an unknown key":    {`"verdict"`, `"mood": "", "verdict"`},
		"a missing message": {`"message"`, `"massage"`},
		"another status":    {`"status": "warn"`, `"status": "worn"`},
		"a negative count":  {`"unknown": 1`, `"unknown": -1`},
		"no time":           {`"2026-07-01T09:30:00Z"`, `"yesterday"`},
	}

	for name, change := range tests {
		require.Contains(t, good, change[0])
		require.Error(t, validateJSON(t, schema, strings.Replace(good, change[0], change[1], 1)), name)
	}
}

// The published schema must accept the reports of every release with the same format version, past or future.
func TestSlowPublishedSchemaAcceptsOtherReleases(t *testing.T) {
	schema := schematest.Compile(t, "../docs/report.schema.json")

	future := strings.ReplaceAll(render(t, WriteJSON, faultsScenario().report(Options{})), `"check":`,
		`"mood": "", "check":`)
	require.NoError(t, validateJSON(t, schema, strings.Replace(future, "{", `{"mood": "",`, 1)))

	paths, err := filepath.Glob("../fixtures/released/testdata/*/*.json.gz")
	require.NoError(t, err)

	validated := 0
	for _, path := range paths {
		if document := readGzipFile(t, path); strings.Contains(document, `"`+Schema+`"`) {
			require.NoError(t, validateJSON(t, schema, document), path)
			validated++
		}
	}

	require.Positive(t, validated)
}

func readGzipFile(t *testing.T, path string) string {
	t.Helper()
	compressed, err := os.ReadFile(path)
	require.NoError(t, err)

	decompressor, err := gzip.NewReader(bytes.NewReader(compressed))
	require.NoError(t, err)
	content, err := io.ReadAll(decompressor)
	require.NoError(t, err)
	return string(content)
}

// Only a finding that the runner turned into a skip has an own status. An outage keeps its status.
func TestOwnStatus(t *testing.T) {
	basis := checks.Inferred("n1")
	probes := []checks.AnyProbe{
		checks.NewLocalProbe("p", func(context.Context, checks.Host) (int, error) { return 0, nil }),
	}

	check := &checks.Check{
		ID:      "m.a",
		Title:   "t",
		Why:     "w",
		Manual:  "m",
		Remedy:  remedyAnywhere("fix"),
		Sources: []platform.Source{platform.SourcePolicy},
		Probes:  probes,
	}

	group := check.Warn(basis, "group", "all are slow").AsGroup()
	findings := []checks.Finding{
		check.Fail(basis, "root", "down"),
		check.Fail(basis, "failed", "closed").CausedBy(check.Ref("root")),
		check.Unknown(basis, "unknown", "no reply").CausedBy(check.Ref("root")),
		check.Fail(basis, "outage", "no quorum").CausedBy(check.Ref("root")).AsOutage(),
		check.Skip(basis, "skipped", "does not apply"),
		check.Warn(basis, "member", "slow").InGroup(group),
		group,
	}

	suite, err := checks.Assemble(&checks.Module{
		Name:   "m",
		Checks: []*checks.Check{check},
		Judge:  func(checks.Scope, checks.Observations) ([]checks.Finding, []checks.Cluster) { return findings, nil },
	})
	require.NoError(t, err)

	run := runner.MergedRun{Scope: checks.Scope{Vantages: []checks.Vantage{{Node: "n1"}}}}
	statuses := map[string][2]checks.Status{}
	for _, result := range New(RunInfo{}, nil, runner.Judge(suite, run), Options{}).Findings {
		statuses[result.Target] = [2]checks.Status{result.Status, result.OwnStatus}
	}

	require.Equal(t, map[string][2]checks.Status{
		"root":    {checks.Fail},
		"failed":  {checks.Skip, checks.Fail},
		"unknown": {checks.Skip, checks.Unknown},
		"outage":  {checks.Fail},
		"skipped": {checks.Skip},
		"member":  {checks.Skip, checks.Warn},
		"group":   {checks.Warn},
	}, statuses)
}

func validateJSON(t *testing.T, schema *jsonschema.Schema, document string) error {
	t.Helper()
	v, err := jsonschema.UnmarshalJSON(strings.NewReader(document))
	require.NoError(t, err)
	return schema.Validate(v)
}

// A fullDiskWriter fails every write, like a full disk.
type fullDiskWriter struct{}

func (fullDiskWriter) Write([]byte) (int, error) { return 0, errors.New("no space left on device") }

func TestWriteErrors(t *testing.T) {
	tests := map[string]func(io.Writer, Report) error{
		"json":  WriteJSON,
		"junit": WriteJUnit,
		"tty":   terminalWriter(terminal.Terminal{}),
	}

	for name, write := range tests {
		require.ErrorContains(t, write(fullDiskWriter{}, faultsScenario().report(Options{})), "no space left", name)
	}
}

// FuzzReport writes hostile findings in every format.
func FuzzReport(f *testing.F) {
	f.Add("\x1b[2J\u202e", "a\nb\tc \xff]]>&<", "sed -i 's/a/b/' x # y\r\nz", 40)
	f.Add("x", strings.Repeat("東京 ", 30), "…", 1)
	f.Add("dns.forward", "mbox1.example.com: … does not answer", strings.Repeat("x", 150), 200)
	f.Add(" ", "   a            b", "\n\n", 33)

	f.Fuzz(func(t *testing.T, a, b, c string, width int) {
		r := hostileReport(a, b, c)
		checkJUnit(t, r)
		for _, ascii := range []bool{false, true} {
			checkTTY(t, r, terminal.Terminal{Width: width, ASCII: ascii})
		}
	})
}

// hostileReport returns a report that has the three strings in all of its fields.
func hostileReport(a, b, c string) Report {
	fixture := scenario{run: newRun("svc1", "svc2")}
	cause := fakeCheck(a).Ref(b)
	fixture.run.Assumed, fixture.run.Vantages[1].Node, fixture.run.Vantages[1].OS.Pretty = a, b, c

	for _, status := range []checks.Status{checks.Fail, checks.Warn, checks.Unknown, checks.Skip, checks.Pass} {
		for i, text := range []string{a, b, c, a, b} {
			fixture.add(
				checks.Finding{
					Check:   fakeCheck(a),
					Target:  b,
					Vantage: c,
					Status:  status,
					Message: checks.Textf("%s", text),
				}.Got(
					"%s",
					b,
				).
					WithEvidence(c, "%s", a).
					WithRemedy(remedyAnywhere(c).Then(adviceRemedy(c))),
				checks.Finding{
					Check:   fakeCheck("x.y"),
					Target:  fmt.Sprint(b, i),
					Vantage: b,
					Status:  status,
					Message: checks.Textf("%s%s", text, b),
					Cause:   &cause,
				},
			)
		}
	}

	return fixture.report(Options{})
}

// A subject that is blocked by a failure is not shown as one that does not apply.
func TestBlockedSubject(t *testing.T) {
	fixture := scenario{run: newRun("svc1")}
	fixture.add(
		newFinding(checks.Fail, "dns.resolvers", "10.0.0.53", "does not respond"),
		newBlocked("network.outbound", "repo.zextras.io:443", "dns.resolvers", "10.0.0.53"),
		newFinding(checks.Skip, "video.ports", "", "no video server"))

	text := render(t, terminalWriter(terminal.Terminal{Width: terminal.DefaultWidth}), fixture.report(Options{}))
	require.Contains(t, text, "  ✗ dns      dns.resolvers reports a problem (see 1)\n  ◌ network  svc1: cannot check the network (see 1)\n")

	text = render(t, terminalWriter(terminal.Terminal{Width: terminal.DefaultWidth, ASCII: true}), fixture.report(Options{}))
	require.Contains(t, text, "  x dns      dns.resolvers reports a problem (see 1)\n  o network  svc1: cannot check the network (see 1)\n")
}
