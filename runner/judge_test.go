package runner

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestSelect(t *testing.T) {
	probe := newProbe(0, observeConstant)
	suite := newSuite(t, newModule(nil, newCheck("m.forward", probe), newCheck("m.mx", probe)))

	tests := []struct{ word, err string }{
		{"m", ""},
		{"m.mx", ""},
		{"all", ""},
		{"mm", `unknown subject "mm": did you mean m?`},
		{"m.foward", `unknown check "m.foward": did you mean m.forward?`},
		{"quetzalcoatl", `unknown subject "quetzalcoatl"; see carbonio-check help subjects`},
	}

	for _, test := range tests {
		_, err := Select(suite, []string{test.word})
		if test.err == "" {
			assert.NoError(t, err, test.word)
		} else {
			assert.EqualError(t, err, test.err)
		}
	}

	selection, err := Select(suite, []string{"m.mx"})
	require.NoError(t, err)
	assert.True(t, selection.Has("m.mx"))
	assert.False(t, selection.Has("m.forward"))
	assert.True(t, selection.HasOnlyModules("m"))
	assert.False(t, selection.RunsAnywhere())
	assert.False(t, Selection{}.RunsAnywhere(), "all")
	assert.True(t, FileHeader{Asked: []string{"inventory", "control.ssh"}}.selection().RunsAnywhere())

	suite.Modules()[0].RunsAnywhere = true
	selection, err = Select(suite, []string{"m.mx"})
	require.NoError(t, err)
	assert.True(t, selection.RunsAnywhere())
}

// newObservation returns an observation of the test probe from node n1.
func newObservation(data string, probeError *checks.ProbeError) checks.Observation {
	return checks.Observation{
		Subject: "m",
		Kind:    "look",
		Vantage: "n1",
		Target:  namedTarget("t"),
		Data:    json.RawMessage(data),
		Unseen:  probeError,
	}
}

func TestCheckWithoutFindingsNeverPasses(t *testing.T) {
	probe := newProbe(1, observeConstant)
	plan := checks.Observation{
		Subject: "m",
		Kind:    KindPlanFailure,
		Vantage: "n1",
		Target:  namedTarget("look"),
		Unseen:  &checks.ProbeError{Code: checks.CodePlanningFailed, Words: "no list"},
	}

	tests := []struct {
		observations []checks.Observation
		status       checks.Status
		message      string
	}{
		{nil, checks.Skip, "nothing to check"},
		{[]checks.Observation{newObservation("1", nil)}, checks.Unknown, checks.DefectMessage("m.a ran but returned no result")},
		{
			[]checks.Observation{newObservation("", &checks.ProbeError{Code: checks.CodeOther, Words: "eof"})},
			checks.Unknown,
			"not checked because an error occurred (eof)",
		},
		{[]checks.Observation{plan}, checks.Unknown, "not checked because an error occurred (no list)"},
	}

	for _, test := range tests {
		f := judgeModule(t, newModule(nil, newCheck("m.a", probe)), testScope, test.observations...)
		require.Len(t, f, 1)
		assert.Equal(t, test.status, f[0].Status)
		assert.Equal(t, test.message, f[0].Message.String())
	}
}

func TestConsequencesNameTheRootCause(t *testing.T) {
	probe := newProbe(0, observeConstant)
	name := newCheck("m.name", probe)
	ping := newCheck("m.ping", probe, name)
	port := newCheck("m.port", probe, ping)
	cluster := newCheck("m.cluster", probe)
	n1, n2 := fromVantage("n1"), fromVantage("n2")

	module := newModule(constantJudge(
		name.Fail(n1, "mbox1", "no name"),
		ping.Fail(n1, "mbox1", "no answer"),
		port.Unknown(n1, "mbox1", "not tried"),
		port.Pass(n1, "mbox2", "open"),
		port.Fail(n1, "mbox3", "closed"),
		cluster.Fail(n1, "kafka", "no leader").CausedBy(port.Ref("mbox3")),
		port.Fail(n2, "mbox1", "closed from here too"),
		cluster.Fail(fromVantage(""), "all", "behind").CausedBy(port.Ref("mbox1")),
		cluster.Fail(n1, "quorum", "the quorum is lost").CausedBy(port.Ref("mbox3")).AsOutage(),
		name.Fail(n2, "n2", "it says so itself"),
		ping.Fail(n1, "n2", "no answer"),
		name.Fail(n2, checks.ServiceTarget("files", "n2"), "its own service has failed"),
		port.Fail(n1, "n2:1", "closed").CausedBy(name.Ref("files on n2")),
		port.Fail(n1, "n22:1", "closed").CausedBy(name.Ref("files on n22")),
	), name, ping, port, cluster)

	scope := checks.Scope{Vantages: []checks.Vantage{{Node: "n1"}, {Node: "n2"}}}

	got := map[string]string{}
	for _, finding := range judgeModule(t, module, scope) {
		if finding.Target != "" {
			outcome := string(finding.Status) + ": " + finding.Message.String()
			if finding.Cause != nil && finding.Status == checks.Fail {
				outcome += " because of " + finding.Cause.String()
			}
			got[finding.Check.ID+" "+finding.Target+" "+finding.Vantage] = outcome
		}
	}

	assert.Equal(t, map[string]string{
		"m.name mbox1 n1":    "fail: no name",
		"m.ping mbox1 n1":    "skip: blocked by m.name mbox1",
		"m.port mbox1 n1":    "skip: blocked by m.name mbox1",
		"m.port mbox2 n1":    "pass: open",
		"m.port mbox3 n1":    "fail: closed",
		"m.cluster kafka n1": "skip: blocked by m.port mbox3",
		"m.port mbox1 n2":    "fail: closed from here too",
		"m.cluster all ":     "skip: blocked by m.port mbox1",
		// An outage stays a failure, even if it has a root cause.
		"m.cluster quorum n1":   "fail: the quorum is lost because of m.port mbox3",
		"m.name n2 n2":          "fail: it says so itself",
		"m.ping n2 n1":          "skip: blocked by m.name n2",
		"m.name files on n2 n2": "fail: its own service has failed",
		"m.port n2:1 n1":        "skip: blocked by m.name files on n2",
		"m.port n22:1 n1":       "fail: closed",
	}, got)
}

func TestDependencyCycleHidesNoFinding(t *testing.T) {
	probe := newProbe(0, observeConstant)
	checkA := newCheck("m.a", probe)
	checkB := newCheck("m.b", probe)
	checkC := newCheck("m.c", probe)

	judge := constantJudge(
		checkA.Fail(fromVantage("n1"), "x", "a").CausedBy(checkB.Ref("x")),
		checkB.Fail(fromVantage("n1"), "x", "b").CausedBy(checkC.Ref("x")),
		checkC.Fail(fromVantage("n1"), "x", "c").CausedBy(checkA.Ref("x")),
		checkA.Fail(fromVantage("n1"), "y", "its own cause").CausedBy(checkA.Ref("y")),
	)

	failed := 0
	for _, finding := range judgeModule(t, newModule(judge, checkA, checkB, checkC), testScope) {
		if finding.Status == checks.Fail {
			failed++
		}
	}

	assert.GreaterOrEqual(t, failed, 2)
}

func TestFindingsAreCompletedFromTheCatalogueAndSorted(t *testing.T) {
	probe := newProbe(0, observeConstant)
	checkA, checkB := newCheck("m.a", probe), newCheck("m.b", probe)
	n1 := fromVantage("n1")

	judge := constantJudge(
		checkB.Pass(n1, "mbox10", "p"),
		checkB.Fail(n1, "mbox9", "f").WithRemedy(checks.Remedy{{Run: "its own"}}).WithSources(platform.SourcePolicy),
		checkA.Warn(n1, "z", "w"), checkA.Pass(n1, "y", "p"),
	)

	var got []string
	for _, finding := range judgeModule(t, newModule(judge, checkA, checkB), testScope) {
		fields := []string{finding.Check.ID, finding.Target, finding.Remedy.String()}
		for _, s := range finding.Sources {
			fields = append(fields, s.Title)
		}
		got = append(got, strings.Join(fields, "|"))
	}

	assert.Equal(t, []string{
		"m.a|y|",
		"m.a|z|the remedy|the source",
		"m.b|mbox9|its own|" + platform.SourcePolicy.Title,
		"m.b|mbox10|",
	}, got)
}

// A finding that breaks the contract is always reported, whatever its status and whatever was selected.
func TestContractViolationIsADefect(t *testing.T) {
	probe := newProbe(0, observeConstant)
	checkA := newCheck("m.a", probe)
	checkB := newCheck("m.b", probe)
	foreign := newCheck("z.z", probe)
	suite := newSuite(t, newModule(nil, checkA, checkB))

	tests := map[string]checks.Finding{
		"another subject's check": foreign.Fail(fromVantage("n1"), "x", "wrong"),
		"no check":                {Status: checks.Pass, Vantage: "n1", Target: "x"},
		"another check's metric": checkB.Fail(fromVantage("n1"), "x", "wrong").
			WithMeasurement(&checks.Metric{Name: "m_x"}, 1),
		"a node that is no vantage":    checkB.Pass(fromVantage("n9"), "x", "right"),
		"a status that does not exist": {Check: checkB, Status: "splendid", Vantage: "n1", Target: "x", Stopped: true},
	}

	for name, finding := range tests {
		m := suite.Modules()[0]
		m.Judge = func(checks.Scope, checks.Observations) ([]checks.Finding, []checks.Cluster) {
			return []checks.Finding{finding}, nil
		}

		got := Judge(suite,
			withAllProbesPlanned(suite, MergedRun{Scope: testScope, Asked: Selection{requested: []string{"m.b"}}}))
		assert.Equal(t, VerdictUndetermined, got.Verdict, name)
		require.NotEmpty(t, got.Findings, name)
		assert.Equal(t, checks.Unknown, got.Findings[0].Status, name)
		assert.True(t, got.Findings[0].Defect, name)
		assert.False(t, got.Findings[0].Stopped, name)
		assert.Contains(t, got.Findings[0].Message.String(), "a defect in carbonio-check", name)
	}
}

func TestPlatformPassDoesNotCoverANodeWithoutData(t *testing.T) {
	probe := newProbe(0, observeConstant)
	checkA := newCheck("m.a", probe)
	both := checks.Scope{Vantages: []checks.Vantage{{Node: "n1"}, {Node: "n2"}}}
	failedProbe := newObservation("", &checks.ProbeError{Code: checks.CodeOther, Words: "eof"})
	failedProbe.Vantage = "n2"

	tests := []struct {
		platform checks.Finding
		findings int
	}{
		{checkA.Pass(fromVantage(""), "all", "agree"), 2},
		{checkA.Fail(fromVantage(""), "all", "disagree"), 1},
		{checkA.Unknown(fromVantage(""), "all", "n2 was not seen"), 1},
	}

	for _, test := range tests {
		got := judgeModule(t, newModule(constantJudge(test.platform), checkA), both, newObservation("1", nil),
			failedProbe)
		assert.Len(t, got, test.findings, test.platform.Message.String())
	}
}

// newConcludingModule returns a module that only concludes from the findings of other modules.
func newConcludingModule(
	conclude func([]checks.Finding, []checks.Cluster) []checks.Finding,
	moduleChecks ...*checks.Check,
) *checks.Module {
	for _, c := range moduleChecks {
		c.Probes = nil
	}

	return &checks.Module{
		Name:   "c",
		Checks: moduleChecks,
		Conclude: func(_ checks.Scope, f []checks.Finding, c []checks.Cluster) []checks.Finding {
			return conclude(f, c)
		},
	}
}

func TestConcludeReceivesEarlierFindings(t *testing.T) {
	probe := newProbe(0, observeConstant)
	checkA, checkB := newCheck("m.a", probe), newCheck("m.b", probe)
	checkA.Clusters = true

	module := &checks.Module{
		Name:   "m",
		Checks: []*checks.Check{checkA, checkB},
		Judge: func(checks.Scope, checks.Observations) ([]checks.Finding, []checks.Cluster) {
			clusters := []checks.Cluster{{Check: checkA, Service: "s"}, {Check: newCheck("z.z", probe)}, {}}
			return []checks.Finding{checkA.Fail(fromVantage("n1"), "x", "wrong")}, clusters
		},
	}

	concluded := newCheck("c.all", nil)
	concluding := newConcludingModule(func(before []checks.Finding, clusters []checks.Cluster) []checks.Finding {
		return []checks.Finding{
			concluded.Warn(fromVantage("n1"), "", "%d findings, the first of %s; %d clusters", len(before),
				before[0].Check.ID, len(clusters)),
		}
	}, concluded)

	suite := newSuite(t, module, concluding)
	got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope})).Findings
	last := got[len(got)-1]
	assert.Equal(t, "4 findings, the first of m.a; 1 clusters", last.Message.String(),
		"another module's cluster is dropped as a defect")
	assert.Equal(t, "the remedy", last.Remedy.String(), "a concluded finding gets the default remedy too")

	for word, selected := range map[string]bool{"c": true, "c.all": true, "m.b": false} {
		selection, err := Select(suite, []string{word})
		require.NoError(t, err)
		assert.Equal(t, selected, selection.Has("m.a"), word)
		assert.Equal(t, []string{word}, selection.RequestedNames())
	}

	selection, err := Select(suite, nil)
	require.NoError(t, err)
	assert.True(t, selection.Has("m.b"), "an empty selection selects every check")
}

// A module may judge some checks and conclude others. Only the concluded checks select other modules.
func TestJudgedAndConcluded(t *testing.T) {
	probe := newProbe(0, observeConstant)
	checkA := newCheck("m.a", probe)
	judged := newCheck("c.own", probe)
	concluded := newCheck("c.all", nil)
	checkA.Clusters = true
	concluded.Probes = nil

	concluding := &checks.Module{
		Name:   "c",
		Checks: []*checks.Check{judged, concluded},
		Judge: func(checks.Scope, checks.Observations) ([]checks.Finding, []checks.Cluster) {
			return []checks.Finding{judged.Pass(fromVantage("n1"), "x", "seen")}, nil
		},
		Conclude: func(_ checks.Scope, before []checks.Finding, _ []checks.Cluster) []checks.Finding {
			return []checks.Finding{concluded.Pass(fromVantage("n1"), "x", "after %s", before[0].Check.ID)}
		},
	}

	suite := newSuite(t, newModule(constantJudge(checkA.Pass(fromVantage("n1"), "x", "fine")), checkA), concluding)
	got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope})).Findings
	require.Len(t, got, 3)
	assert.Equal(t, "seen", got[1].Message.String())
	assert.Equal(t, "after m.a", got[2].Message.String())

	for word, selected := range map[string]bool{"c.own": false, "c.all": true, "c": true} {
		selection, err := Select(suite, []string{word})
		require.NoError(t, err)
		assert.Equal(t, selected, selection.Has("m.a"), word)
	}
}

// A module also concludes from its own findings. A check with From selects only the checks listed there.
func TestAJudgeThatConcludes(t *testing.T) {
	probe := newProbe(0, observeConstant)
	checkA := newCheck("m.a", probe)
	judged := newCheck("c.own", probe)
	concluded := newCheck("c.all", probe)
	concluded.From = []string{"m.a"}
	concluding := newModule(constantJudge(judged.Pass(fromVantage("n1"), "x", "well")), judged, concluded)
	concluding.Name = "c"

	concluding.Conclude = func(_ checks.Scope, before []checks.Finding, _ []checks.Cluster) []checks.Finding {
		return []checks.Finding{
			concluded.Pass(fromVantage("n1"), "", "%s and %s", before[0].Check.ID, before[1].Check.ID),
		}
	}

	suite := newSuite(t, newModule(constantJudge(checkA.Pass(fromVantage("n1"), "x", "well")), checkA), concluding)
	got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope})).Findings
	require.Len(t, got, 3)
	assert.Equal(t, "m.a and c.own", got[2].Message.String())

	for word, selected := range map[string]bool{"c": true, "c.all": true, "c.own": false} {
		selection, err := Select(suite, []string{word})
		require.NoError(t, err)
		assert.Equal(t, selected, selection.Has("m.a"), word)
	}
}

// A concluded check without findings is unknown if a cluster could not be checked.
func TestMissingConclusionIsUnknown(t *testing.T) {
	probe := newProbe(0, observeConstant)
	checkA, concluded := newCheck("m.a", probe), newCheck("c.all", nil)
	checkA.Clusters = true
	concluding := newConcludingModule(func([]checks.Finding, []checks.Cluster) []checks.Finding { return nil }, concluded)

	conclusion := func(findings ...checks.Finding) checks.Finding {
		suite := newSuite(t, newModule(constantJudge(findings...), checkA), concluding)
		got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope})).Findings
		return got[len(got)-1]
	}

	assert.Equal(t, checks.Skip, conclusion().Status)
	assert.Equal(t, checks.Unknown, conclusion(checkA.Unknown(fromVantage("n1"), "x", "not seen")).Status)
}

var canarySetting = &checks.Setting[bool]{Flag: "canary", Doc: "d"}

// A check is skipped without its required setting. With the setting, it runs on any node where it is named.
func TestCheckWithRequiredSetting(t *testing.T) {
	probe := newProbe(0, observeConstant)
	check := newCheck("m.a", probe)
	check.Wants = canarySetting
	check.Components = []platform.Component{platform.ComponentMailstore}
	m := newModule(nil, check)
	m.Settings = []checks.AnySetting{canarySetting}
	suite := newSuite(t, m)

	scopeWith := func(on bool, component platform.Component) checks.Scope {
		scope := testScope
		scope.Topology.Nodes = []platform.Node{{Name: "n1", Components: []platform.Component{component}}}
		scope.Settings = checks.Settings{}

		if on {
			canarySetting.Set(scope.Settings, true)
		}
		return scope
	}

	named := Selection{requested: []string{"m"}}
	firstMessage := func(selection Selection, scope checks.Scope) string {
		return Judge(suite, withAllProbesPlanned(suite, MergedRun{
			Asked: selection,
			Scope: scope,
		})).Findings[0].Message.String()
	}

	assert.Equal(t, "not configured: --canary", firstMessage(Selection{}, scopeWith(false, platform.ComponentMailstore)))
	assert.Equal(t, "this node has no Mailstore & Provisioning",
		firstMessage(Selection{}, scopeWith(true, platform.ComponentMTA)))
	assert.Empty(t, skipReasonFor(check, named, scopeWith(true, platform.ComponentMTA), testScope.Self()),
		"a named check runs if its setting is given")
	assert.NotEmpty(t, skipReasonFor(check, named, scopeWith(false, platform.ComponentMTA), testScope.Self()))

	key := &checks.Setting[string]{Key: "s3", Doc: "d"}
	assert.Equal(t, "not configured: s3 in the configuration (-c)", notConfigured(key).reason)
}

// The verdict shows whether it covers all checks or only some.
func TestVerdict(t *testing.T) {
	probe := newProbe(0, observeConstant)
	checkA := newCheck("m.a", probe)
	n1 := fromVantage("n1")
	named := Selection{requested: []string{"m"}}

	tests := []struct {
		name     string
		run      MergedRun
		findings []checks.Finding
		want     Verdict
	}{
		{name: "all pass", run: MergedRun{}, findings: []checks.Finding{checkA.Pass(n1, "x", "p")}, want: VerdictReady},
		{
			name:     "a subset passes",
			run:      MergedRun{Asked: named},
			findings: []checks.Finding{checkA.Pass(n1, "x", "p")},
			want:     VerdictPassed,
		},
		{
			name:     "a warning is no failure",
			run:      MergedRun{},
			findings: []checks.Finding{checkA.Warn(n1, "x", "w")},
			want:     VerdictReady,
		},
		{
			name:     "one fails",
			run:      MergedRun{},
			findings: []checks.Finding{checkA.Fail(n1, "x", "f"), checkA.Unknown(n1, "y", "u")},
			want:     VerdictNotReady,
		},
		{
			name:     "a subset fails",
			run:      MergedRun{Asked: named},
			findings: []checks.Finding{checkA.Fail(n1, "x", "f")},
			want:     VerdictFailed,
		},
		{
			name:     "one is unknown",
			run:      MergedRun{},
			findings: []checks.Finding{checkA.Pass(n1, "x", "p"), checkA.Unknown(n1, "y", "u")},
			want:     VerdictUndetermined,
		},
		{
			name:     "nothing applies",
			run:      MergedRun{},
			findings: []checks.Finding{checkA.Skip(n1, "", "no Kafka on this node")},
			want:     VerdictNothingChecked,
		},
		{name: "nothing applies of a subset", run: MergedRun{Asked: named}, findings: nil, want: VerdictNothingChecked},
		{
			name:     "interrupted",
			run:      MergedRun{Run: RunInfo{Interrupted: true}},
			findings: []checks.Finding{checkA.Pass(n1, "x", "p")},
			want:     VerdictUndetermined,
		},
		{
			name:     "a file that could not be read",
			run:      MergedRun{Partial: true},
			findings: []checks.Finding{checkA.Pass(n1, "x", "p")},
			want:     VerdictUndetermined,
		},
	}

	for _, test := range tests {
		test.run.Scope = testScope
		suite := newSuite(t, newModule(constantJudge(test.findings...), checkA))
		got := Judge(suite, withAllProbesPlanned(suite, test.run))
		assert.Equal(t, test.want, got.Verdict, test.name)
	}
}

func TestCoverage(t *testing.T) {
	probe := newProbe(0, observeConstant)
	pass := newCheck("m.pass", probe)
	skip := newCheck("m.skip", probe)
	unknown := newCheck("m.blind", probe)
	partial := newCheck("m.part", probe)
	late := newCheck("m.late", probe)
	late.Phases = []checks.Phase{checks.Health}
	n1 := fromVantage("n1")

	suite := newSuite(t, newModule(constantJudge(
		pass.Pass(n1, "x", "p"), skip.Skip(n1, "", "no Kafka"), unknown.Unknown(n1, "", "u"),
		partial.Pass(n1, "x", "p"), partial.Unknown(n1, "y", "u"),
	), pass, skip, unknown, partial, late))

	got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope}))
	assert.Equal(t, Coverage{
		Asked:   5,
		Looked:  2,
		Unseen:  1,
		Skipped: map[string]int{"no Kafka": 1, "Carbonio is not installed yet": 1},
	}, got.Coverage)
}
