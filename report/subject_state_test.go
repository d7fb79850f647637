package report

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/report/terminal"
)

// foldedUnderPing returns a finding with the given status, after the runner has attributed it to the ping of svc2.
func foldedUnderPing(status checks.Status, id, target string) checks.Finding {
	finding := newBlocked(id, target, "network.ping", fqdn("svc2"))
	finding.Original = &checks.OriginalVerdict{Status: status, Message: checks.Textf("its own message")}
	return finding
}

func waivedFor(node string, finding checks.Finding) checks.Finding {
	finding.Waived = &checks.Waived{Reason: "updates", Node: fqdn(node)}
	return finding
}

func TestSubjectState(t *testing.T) {
	svc2 := fqdn("svc2")
	member := foldedUnderPing(checks.Fail, "mail.sockets", svc2)
	outage := newFinding(checks.Fail, "services.units", svc2, "is stopped").AsWaivableOutage()

	// Each case adds findings to a subject that has one pass.
	tests := map[string]struct {
		findings []checks.Finding
		state    subjectState
		checkmk  string
	}{
		"nothing": {nil, statePassed, `0 "Carbonio mail" - 1 passed`},
		"a folded failure": {
			[]checks.Finding{member}, stateAffected, `2 "Carbonio mail" - affected by network.ping svc2.example.com; 1 passed`,
		},
		"a folded unknown": {
			[]checks.Finding{foldedUnderPing(checks.Unknown, "mail.queue", "")}, stateAffected, `3 "Carbonio mail" - affected by`,
		},
		"a folded warning": {
			[]checks.Finding{foldedUnderPing(checks.Warn, "mail.queue", "")}, stateAffected, `1 "Carbonio mail" - affected by`,
		},
		"a pass in a group": {
			[]checks.Finding{foldedUnderPing(checks.Pass, "mail.queue", "")}, statePassed, `0 "Carbonio mail"`,
		},
		"a warning beside a folded failure": {
			[]checks.Finding{member, newFinding(checks.Warn, "mail.queue", "", "long")}, stateAffected, `2 "Carbonio mail"`,
		},
		"a failure beside a folded one": {
			[]checks.Finding{member, newFinding(checks.Fail, "mail.queue", "", "long")}, stateFailed, `2 "Carbonio mail"`,
		},
		"a waived failure": {
			[]checks.Finding{waivedFor("", newFinding(checks.Fail, "mail.queue", "", "long"))}, stateWaived, `0 "Carbonio mail"`,
		},
		"a consequence on the node under maintenance": {
			[]checks.Finding{waivedFor("svc2", member)}, stateAffected, `0 "Carbonio mail" - affected by`,
		},
		"a consequence that only its cause connects to that node": {
			[]checks.Finding{waivedFor("svc2", foldedUnderPing(checks.Fail, "mail.lookups", "ldap"))},
			stateAffected, `1 "Carbonio mail" - affected by`,
		},
		"a consequence that the subject itself connects to that node": {
			[]checks.Finding{
				waivedFor("svc2", member),
				waivedFor("svc2", foldedUnderPing(checks.Fail, "mail.lookups", "ldap").CausedBy(member.Check.Ref(svc2))),
			},
			stateAffected, `0 "Carbonio mail" - affected by`,
		},
		"the only mailstore is down": {
			[]checks.Finding{outage}, stateAffected, `2 "Carbonio mail" - affected by services.units svc2.example.com`,
		},
		"the only mailstore is under maintenance": {
			[]checks.Finding{waivedFor("svc2", outage)}, stateAffected, `0 "Carbonio mail" - affected by services.units`,
		},
	}

	for name, test := range tests {
		fixture := scenario{run: newRun("svc1")}
		fixture.pass("mail.accepts", 1)
		fixture.add(test.findings...)

		report := fixture.report(Options{})
		assert.Equal(t, test.state, report.overview().subjects[0].State(), name)
		assert.Contains(t, render(t, WriteCheckmk, report), test.checkmk, name)
	}
}

// A run of resilience alone includes the clusters' own checks, and fails with them.
func TestDerivedSubjectIsAffectedByItsInputs(t *testing.T) {
	fixture := scenario{run: newRun("svc1")}
	fixture.pass("resilience.tolerance", 1)
	fixture.add(newFinding(checks.Fail, "postgres.tolerance", "postgres", "no redundancy"))

	assert.Contains(t, render(t, WriteCheckmk, fixture.report(Options{})),
		`2 "Carbonio resilience" - affected by postgres.tolerance postgres`)
}

// Releases before 0.4.0 did not record what a consequence was.
func TestConsequenceWithoutOwnStatusIsNotGreen(t *testing.T) {
	stored, err := Read("file", []byte(`{"schema": "carbonio-check/report/v2", "findings": [
		{"check": "dns.system", "status": "pass"},
		{"check": "dns.forward", "status": "skip", "blocked_by": {"check": "network.gateway", "target": "mbox1"}}]}`))
	require.NoError(t, err)

	assert.Contains(t, render(t, WriteCheckmk, stored), `3 "Carbonio dns" - affected by network.gateway mbox1`)
}

func TestCauseShowsTheRiskForACluster(t *testing.T) {
	fixture := scenario{run: newRun("svc1", "svc3")}
	fixture.add(newFinding(checks.Fail, "network.ping", fqdn("svc2"), "does not respond"))
	for _, vantage := range []string{"svc1", "svc3"} {
		tolerance := foldedUnderPing(checks.Fail, "postgres.tolerance", "postgres")
		tolerance.Original.Message = checks.Textf("PostgreSQL will stop if svc1 fails")
		fixture.add(withVantage(vantage, tolerance), foldedUnderPing(checks.Fail, "postgres.agreement", fqdn("svc2")))
	}
	report := fixture.report(Options{})

	assert.Regexp(t, `does not respond.*\n +effect +PostgreSQL will stop if svc1 fails\n`, renderOnScreen(t, fixture))
	assert.Contains(t, render(t, WriteHTML, report), "PostgreSQL will stop if svc1 fails")
	assert.Contains(t, render(t, WriteMarkdown, report), "PostgreSQL will stop if svc1 fails")
}

func TestClusterTableDoesNotContradictTheFindings(t *testing.T) {
	for status, want := range map[checks.Status]string{checks.Pass: "can lose 1", checks.Unknown: "redundancy not confirmed"} {
		fixture := scenario{run: newRun("svc1")}
		fixture.add(foldedUnderPing(status, "kafka.tolerance", "kafka"))

		page := newHTMLPage(fixture.report(Options{}))
		assert.Equal(t, want, page.ToleranceCell(Cluster{Check: "kafka.tolerance", Spare: 1}).Text)
	}
}

// The formats share one overview, so none may change it.
func TestFormatsDoNotAffectEachOther(t *testing.T) {
	verbose := terminalWriter(terminal.Terminal{Width: maxPageWidth, Verbose: true})
	want := render(t, verbose, fleetScenario().report(Options{}))

	report := fleetScenario().report(Options{})
	render(t, WriteHTML, report)
	render(t, terminalWriter(terminal.Terminal{Width: maxPageWidth}), report)
	assert.Equal(t, want, render(t, verbose, report))
}

// Releases up to 0.4.0 reported the same failure without calling it an outage.
func TestKnownStopOfTheOnlyMailstoreIsNotNew(t *testing.T) {
	stop := newFinding(checks.Fail, "services.units", fqdn("svc1"), "is stopped")
	earlier := scenario{run: newRun("svc1"), findings: []checks.Finding{stop}}
	current := scenario{run: newRun("svc1"), findings: []checks.Finding{stop.AsWaivableOutage()}}

	assert.Empty(t, Compare(earlier.report(Options{}).KnownProblems(), current.report(Options{})))
}

func TestJUnitSuiteDoesNotDependOnABrokenConnection(t *testing.T) {
	fixture := scenario{run: newRun("svc1", "svc2")}
	fixture.add(newFinding(checks.Fail, "mesh.members", "mesh", "broken").Between(fqdn("svc2"), fqdn("svc1")))

	assert.Contains(t, junitCases(t, fixture.report(Options{})), "platform carbonio.mesh mesh.members[mesh]")
}
