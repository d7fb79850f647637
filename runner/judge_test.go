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
	l := newProbe(0, observeConstant)
	suite := newSuite(t, newModule(nil, newCheck("m.forward", l), newCheck("m.mx", l)))

	for _, tt := range []struct{ word, err string }{
		{"m", ""},
		{"m.mx", ""},
		{"all", ""},
		{"mm", `unknown subject "mm": did you mean m?`},
		{"m.foward", `unknown check "m.foward": did you mean m.forward?`},
		{"quetzalcoatl", `unknown subject "quetzalcoatl": see carbonio-check list`},
	} {
		_, err := Select(suite, []string{tt.word})
		if tt.err == "" {
			assert.NoError(t, err, tt.word)
		} else {
			assert.EqualError(t, err, tt.err)
		}
	}

	sel, err := Select(suite, []string{"m.mx"})
	require.NoError(t, err)
	assert.True(t, sel.Has("m.mx"))
	assert.False(t, sel.Has("m.forward"))
	assert.True(t, sel.HasOnlySubjects("m"))
	assert.False(t, sel.RunsAnywhere())
	assert.False(t, Selection{}.RunsAnywhere(), "all")
	assert.True(t, FileHeader{Asked: []string{"inventory", "control.ssh"}}.selection().RunsAnywhere())

	suite.Modules()[0].RunsAnywhere = true
	sel, err = Select(suite, []string{"m.mx"})
	require.NoError(t, err)
	assert.True(t, sel.RunsAnywhere())
}

// newObservation returns an observation of the test probe from node n1.
func newObservation(data string, unseen *checks.ProbeError) checks.Observation {
	return checks.Observation{Subject: "m", Kind: "look", Vantage: "n1", Target: namedTarget("t"), Data: json.RawMessage(data), Unseen: unseen}
}

func TestCheckWithoutFindingsNeverPasses(t *testing.T) {
	l := newProbe(1, observeConstant)
	plan := checks.Observation{Subject: "m", Kind: KindPlanFailure, Vantage: "n1", Target: namedTarget("look"), Unseen: &checks.ProbeError{Code: checks.CodePlanningFailed, Words: "no list"}}

	for _, tt := range []struct {
		seen    []checks.Observation
		status  checks.Status
		message string
	}{
		{nil, checks.Skip, "nothing to check"},
		{[]checks.Observation{newObservation("1", nil)}, checks.Unknown, "checked, but without a result"},
		{[]checks.Observation{newObservation("", &checks.ProbeError{Code: checks.CodeOther, Words: "eof"})}, checks.Unknown, "could not check: eof"},
		{[]checks.Observation{plan}, checks.Unknown, "could not check: no list"},
	} {
		f := judgeModule(t, newModule(nil, newCheck("m.a", l)), testScope, tt.seen...)
		require.Len(t, f, 1)
		assert.Equal(t, tt.status, f[0].Status)
		assert.Equal(t, tt.message, f[0].Message.String())
	}
}

func TestConsequencesNameTheRootCause(t *testing.T) {
	l := newProbe(0, observeConstant)
	name := newCheck("m.name", l)
	ping := newCheck("m.ping", l, name)
	port := newCheck("m.port", l, ping)
	cluster := newCheck("m.cluster", l)
	n1, n2 := seenFrom("n1"), seenFrom("n2")
	m := newModule(constantJudge(
		name.Fail(n1, "mbox1", "no name"),
		ping.Fail(n1, "mbox1", "no answer"),
		port.Unknown(n1, "mbox1", "not tried"),
		port.Pass(n1, "mbox2", "open"),
		port.Fail(n1, "mbox3", "closed"),
		cluster.Fail(n1, "kafka", "no leader").CausedBy(port.Ref("mbox3")),
		port.Fail(n2, "mbox1", "closed from here too"),
		cluster.Fail(seenFrom(""), "all", "behind").CausedBy(port.Ref("mbox1")),
		cluster.Fail(n1, "quorum", "the quorum is lost").CausedBy(port.Ref("mbox3")).AsOutage(),
		name.Fail(n2, "n2", "it says so itself"),
		ping.Fail(n1, "n2", "no answer"),
		name.Fail(n2, checks.ServiceTarget("files", "n2"), "its own service has failed"),
		port.Fail(n1, "n2:1", "closed").CausedBy(name.Ref("files on n2")),
		port.Fail(n1, "n22:1", "closed").CausedBy(name.Ref("files on n22")),
	), name, ping, port, cluster)
	scope := checks.Scope{Vantages: []checks.Vantage{{Node: "n1"}, {Node: "n2"}}}
	got := map[string]string{}

	for _, f := range judgeModule(t, m, scope) {
		if f.Target != "" {
			said := string(f.Status) + ": " + f.Message.String()
			if f.Cause != nil && f.Status == checks.Fail {
				said += " because of " + f.Cause.String()
			}
			got[f.Check.ID+" "+f.Target+" "+f.Vantage] = said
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
	l := newProbe(0, observeConstant)
	a, b, c := newCheck("m.a", l), newCheck("m.b", l), newCheck("m.c", l)
	failed := 0

	for _, f := range judgeModule(t, newModule(constantJudge(
		a.Fail(seenFrom("n1"), "x", "a").CausedBy(b.Ref("x")),
		b.Fail(seenFrom("n1"), "x", "b").CausedBy(c.Ref("x")),
		c.Fail(seenFrom("n1"), "x", "c").CausedBy(a.Ref("x")),
		a.Fail(seenFrom("n1"), "y", "its own cause").CausedBy(a.Ref("y")),
	), a, b, c), testScope) {
		if f.Status == checks.Fail {
			failed++
		}
	}

	assert.GreaterOrEqual(t, failed, 2)
}

func TestFindingsAreCompletedFromTheCatalogueAndSorted(t *testing.T) {
	l := newProbe(0, observeConstant)
	a, b := newCheck("m.a", l), newCheck("m.b", l)
	n1 := seenFrom("n1")
	var got []string

	for _, f := range judgeModule(t, newModule(constantJudge(
		b.Pass(n1, "mbox10", "p"), b.Fail(n1, "mbox9", "f").WithRemedy(checks.Run("its own")).WithSources(platform.SourcePolicy),
		a.Warn(n1, "z", "w"), a.Pass(n1, "y", "p"),
	), a, b), testScope) {
		words := []string{f.Check.ID, f.Target, f.Remedy.String()}
		for _, s := range f.Sources {
			words = append(words, s.Title)
		}
		got = append(got, strings.Join(words, "|"))
	}

	assert.Equal(t, []string{"m.a|y|", "m.a|z|the remedy|the source", "m.b|mbox9|its own|" + platform.SourcePolicy.Title, "m.b|mbox10|"}, got)
}

// A finding that breaks the contract is always reported, whatever its status and whatever was selected.
func TestContractViolationIsADefect(t *testing.T) {
	l := newProbe(0, observeConstant)
	own, other, foreign := newCheck("m.a", l), newCheck("m.b", l), newCheck("z.z", l)
	suite := newSuite(t, newModule(nil, own, other))

	for name, f := range map[string]checks.Finding{
		"another subject's check":      foreign.Fail(seenFrom("n1"), "x", "wrong"),
		"no check":                     {Status: checks.Pass, Vantage: "n1", Target: "x"},
		"another check's metric":       other.Fail(seenFrom("n1"), "x", "wrong").WithMeasurement(&checks.Metric{Name: "m_x"}, 1),
		"a node that did not look":     other.Pass(seenFrom("n9"), "x", "right"),
		"a status that does not exist": {Check: other, Status: "splendid", Vantage: "n1", Target: "x", Stopped: true},
	} {
		m := suite.Modules()[0]
		m.Judge = func(checks.Scope, checks.Observations) ([]checks.Finding, []checks.Cluster) {
			return []checks.Finding{f}, nil
		}
		got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope, Asked: Selection{requested: []string{"m.b"}}}))
		assert.Equal(t, VerdictUndetermined, got.Verdict, name)
		require.NotEmpty(t, got.Findings, name)
		assert.Equal(t, checks.Unknown, got.Findings[0].Status, name)
		assert.True(t, got.Findings[0].Defect, name)
		assert.False(t, got.Findings[0].Stopped, name)
		assert.Contains(t, got.Findings[0].Message.String(), "a defect in carbonio-check", name)
	}
}

func TestPlatformPassDoesNotCoverANodeWithoutData(t *testing.T) {
	l := newProbe(0, observeConstant)
	a := newCheck("m.a", l)
	both := checks.Scope{Vantages: []checks.Vantage{{Node: "n1"}, {Node: "n2"}}}
	blind := newObservation("", &checks.ProbeError{Code: checks.CodeOther, Words: "eof"})
	blind.Vantage = "n2"

	for _, tt := range []struct {
		platform checks.Finding
		findings int
	}{
		{a.Pass(seenFrom(""), "all", "agree"), 2},
		{a.Fail(seenFrom(""), "all", "disagree"), 1},
		{a.Unknown(seenFrom(""), "all", "n2 was not seen"), 1},
	} {
		got := judgeModule(t, newModule(constantJudge(tt.platform), a), both, newObservation("1", nil), blind)
		assert.Len(t, got, tt.findings, tt.platform.Message.String())
	}
}

// newConcludingModule returns a module that only concludes from the findings of other modules.
func newConcludingModule(conclude func([]checks.Finding, []checks.Cluster) []checks.Finding, all ...*checks.Check) *checks.Module {
	for _, c := range all {
		c.Probes = nil
	}
	return &checks.Module{Name: "c", Checks: all, Conclude: func(_ checks.Scope, f []checks.Finding, c []checks.Cluster) []checks.Finding {
		return conclude(f, c)
	}}
}

func TestConcludeReceivesEarlierFindings(t *testing.T) {
	l := newProbe(0, observeConstant)
	a, b := newCheck("m.a", l), newCheck("m.b", l)
	a.Clusters = true
	m := &checks.Module{Name: "m", Checks: []*checks.Check{a, b}, Judge: func(checks.Scope, checks.Observations) ([]checks.Finding, []checks.Cluster) {
		return []checks.Finding{a.Fail(seenFrom("n1"), "x", "wrong")}, []checks.Cluster{{Check: a, Service: "s"}, {Check: newCheck("z.z", l)}, {}}
	}}
	all := newCheck("c.all", nil)
	c := newConcludingModule(func(before []checks.Finding, clusters []checks.Cluster) []checks.Finding {
		return []checks.Finding{all.Warn(seenFrom("n1"), "", "%d findings, the first of %s; %d clusters", len(before), before[0].Check.ID, len(clusters))}
	}, all)
	suite := newSuite(t, m, c)
	got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope})).Findings
	last := got[len(got)-1]
	assert.Equal(t, "4 findings, the first of m.a; 1 clusters", last.Message.String(), "a cluster of a foreign check is none, and a defect")
	assert.Equal(t, "the remedy", last.Remedy.String(), "completed like any other")

	for word, brings := range map[string]bool{"c": true, "c.all": true, "m.b": false} {
		sel, err := Select(suite, []string{word})
		require.NoError(t, err)
		assert.Equal(t, brings, sel.Has("m.a"), word)
		assert.Equal(t, []string{word}, sel.RequestedNames())
	}

	sel, err := Select(suite, nil)
	require.NoError(t, err)
	assert.True(t, sel.Has("m.b"), "nothing selected is everything")
}

// A module may judge some checks and conclude others. Only the concluded checks select other modules.
func TestJudgedAndConcluded(t *testing.T) {
	l := newProbe(0, observeConstant)
	a, own, all := newCheck("m.a", l), newCheck("c.own", l), newCheck("c.all", nil)
	a.Clusters, all.Probes = true, nil
	c := &checks.Module{
		Name: "c", Checks: []*checks.Check{own, all},
		Judge: func(checks.Scope, checks.Observations) ([]checks.Finding, []checks.Cluster) {
			return []checks.Finding{own.Pass(seenFrom("n1"), "x", "seen")}, nil
		},
		Conclude: func(_ checks.Scope, before []checks.Finding, _ []checks.Cluster) []checks.Finding {
			return []checks.Finding{all.Pass(seenFrom("n1"), "x", "after %s", before[0].Check.ID)}
		},
	}

	suite := newSuite(t, newModule(constantJudge(a.Pass(seenFrom("n1"), "x", "fine")), a), c)
	got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope})).Findings
	require.Len(t, got, 3)
	assert.Equal(t, "seen", got[1].Message.String())
	assert.Equal(t, "after m.a", got[2].Message.String())

	for word, brings := range map[string]bool{"c.own": false, "c.all": true, "c": true} {
		sel, err := Select(suite, []string{word})
		require.NoError(t, err)
		assert.Equal(t, brings, sel.Has("m.a"), word)
	}
}

// A module also concludes from its own findings. A check with From selects only the checks listed there.
func TestAJudgeThatConcludes(t *testing.T) {
	l := newProbe(0, observeConstant)
	a, own, all := newCheck("m.a", l), newCheck("c.own", l), newCheck("c.all", l)
	all.From = []string{"m.a"}
	c := newModule(constantJudge(own.Pass(seenFrom("n1"), "x", "well")), own, all)
	c.Name = "c"
	c.Conclude = func(_ checks.Scope, before []checks.Finding, _ []checks.Cluster) []checks.Finding {
		return []checks.Finding{all.Pass(seenFrom("n1"), "", "%s and %s", before[0].Check.ID, before[1].Check.ID)}
	}

	suite := newSuite(t, newModule(constantJudge(a.Pass(seenFrom("n1"), "x", "well")), a), c)
	got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope})).Findings
	require.Len(t, got, 3)
	assert.Equal(t, "m.a and c.own", got[2].Message.String())

	for word, brings := range map[string]bool{"c": true, "c.all": true, "c.own": false} {
		sel, err := Select(suite, []string{word})
		require.NoError(t, err)
		assert.Equal(t, brings, sel.Has("m.a"), word)
	}
}

// A concluded check without findings is unknown if a cluster could not be checked.
func TestMissingConclusionIsUnknown(t *testing.T) {
	l := newProbe(0, observeConstant)
	a, all := newCheck("m.a", l), newCheck("c.all", nil)
	a.Clusters = true
	c := newConcludingModule(func([]checks.Finding, []checks.Cluster) []checks.Finding { return nil }, all)
	of := func(findings ...checks.Finding) checks.Finding {
		suite := newSuite(t, newModule(constantJudge(findings...), a), c)
		got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope})).Findings
		return got[len(got)-1]
	}
	assert.Equal(t, checks.Skip, of().Status)
	assert.Equal(t, checks.Unknown, of(a.Unknown(seenFrom("n1"), "x", "not seen")).Status)
}

var canarySetting = &checks.Setting[bool]{Flag: "canary", Doc: "d"}

// A check is skipped without its required setting. With the setting, it runs on any node where it is named.
func TestCheckWithRequiredSetting(t *testing.T) {
	l := newProbe(0, observeConstant)
	c := newCheck("m.a", l)
	c.Wants, c.Components = canarySetting, []platform.Component{platform.ComponentMailstore}
	m := newModule(nil, c)
	m.Settings = []checks.AnySetting{canarySetting}
	suite := newSuite(t, m)
	with := func(on bool, component platform.Component) checks.Scope {
		s := testScope
		s.Topology.Nodes = []platform.Node{{Name: "n1", Components: []platform.Component{component}}}
		s.Settings = checks.Settings{}
		if on {
			canarySetting.Set(s.Settings, true)
		}
		return s
	}

	named := Selection{requested: []string{"m"}}
	say := func(sel Selection, s checks.Scope) string {
		return Judge(suite, withAllProbesPlanned(suite, MergedRun{Asked: sel, Scope: s})).Findings[0].Message.String()
	}

	assert.Equal(t, "not configured: --canary", say(Selection{}, with(false, platform.ComponentMailstore)))
	assert.Equal(t, "no Mailstore & Provisioning on this node", say(Selection{}, with(true, platform.ComponentMTA)))
	assert.Empty(t, skipReasonFor(c, named, with(true, platform.ComponentMTA), testScope.Self()), "named and given: it is looked at")
	assert.NotEmpty(t, skipReasonFor(c, named, with(false, platform.ComponentMTA), testScope.Self()))

	key := &checks.Setting[string]{Key: "s3", Doc: "d"}
	assert.Equal(t, "not configured: s3 in the configuration (-c)", notConfiguredReason(key))
}

// The verdict shows whether it covers all checks or only some.
func TestVerdict(t *testing.T) {
	l := newProbe(0, observeConstant)
	a := newCheck("m.a", l)
	n1 := seenFrom("n1")
	named := Selection{requested: []string{"m"}}

	for _, tt := range []struct {
		name     string
		record   MergedRun
		findings []checks.Finding
		want     Verdict
	}{
		{"all pass", MergedRun{}, []checks.Finding{a.Pass(n1, "x", "p")}, VerdictReady},
		{"a subset passes", MergedRun{Asked: named}, []checks.Finding{a.Pass(n1, "x", "p")}, VerdictPassed},
		{"a warning is no failure", MergedRun{}, []checks.Finding{a.Warn(n1, "x", "w")}, VerdictReady},
		{"one fails", MergedRun{}, []checks.Finding{a.Fail(n1, "x", "f"), a.Unknown(n1, "y", "u")}, VerdictNotReady},
		{"a subset fails", MergedRun{Asked: named}, []checks.Finding{a.Fail(n1, "x", "f")}, VerdictFailed},
		{"one is unknown", MergedRun{}, []checks.Finding{a.Pass(n1, "x", "p"), a.Unknown(n1, "y", "u")}, VerdictUndetermined},
		{"nothing applies", MergedRun{}, []checks.Finding{a.Skip(n1, "", "no Kafka on this node")}, VerdictNothingChecked},
		{"nothing applies of a subset", MergedRun{Asked: named}, nil, VerdictNothingChecked},
		{"interrupted", MergedRun{Run: RunInfo{Interrupted: true}}, []checks.Finding{a.Pass(n1, "x", "p")}, VerdictUndetermined},
		{"a file that could not be read", MergedRun{Partial: true}, []checks.Finding{a.Pass(n1, "x", "p")}, VerdictUndetermined},
	} {
		tt.record.Scope = testScope
		suite := newSuite(t, newModule(constantJudge(tt.findings...), a))
		got := Judge(suite, withAllProbesPlanned(suite, tt.record))
		assert.Equal(t, tt.want, got.Verdict, tt.name)
	}
}

func TestCoverage(t *testing.T) {
	l := newProbe(0, observeConstant)
	pass, skip, blind, part := newCheck("m.pass", l), newCheck("m.skip", l), newCheck("m.blind", l), newCheck("m.part", l)
	late := newCheck("m.late", l)
	late.Phases = []checks.Phase{checks.Health}
	n1 := seenFrom("n1")
	suite := newSuite(t, newModule(constantJudge(
		pass.Pass(n1, "x", "p"), skip.Skip(n1, "", "no Kafka"), blind.Unknown(n1, "", "u"),
		part.Pass(n1, "x", "p"), part.Unknown(n1, "y", "u"),
	), pass, skip, blind, part, late))
	got := Judge(suite, withAllProbesPlanned(suite, MergedRun{Scope: testScope}))
	assert.Equal(t, Coverage{
		Asked: 5, Looked: 2, Unseen: 1,
		Skipped: map[string]int{"no Kafka": 1, "Carbonio is not installed yet": 1},
	}, got.Coverage)
}
