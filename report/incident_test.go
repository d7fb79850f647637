package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// failedUnit returns the failure of a unit on a node, with the lines that it has logged.
func failedUnit(unit, node string, errorLines ...string) checks.Finding {
	finding := newFinding(checks.Fail, "services.units", checks.ServiceTarget(unit, fqdn(node)), "%s on %s has failed", unit, fqdn(node)).
		WithRemedy(checks.Fixf("Find out why %s fails.", unit))
	finding.Vantage = fqdn(node)
	finding.Units = []string{unit}
	finding.ErrorLines = errorLines
	return finding
}

// problemOfUnit returns a finding of svc1 that belongs to a unit.
func problemOfUnit(status checks.Status, id, target, unit string) checks.Finding {
	finding := newFinding(status, id, target, "%s is not in order", target).WithRemedy(checks.Fixf("Repair %s.", target))
	finding.Units = []string{unit}
	return finding
}

func explanationOfUnit(status checks.Status, id, target, unit string) checks.Finding {
	finding := problemOfUnit(status, id, target, unit)
	finding.ExplainsUnits = true
	return finding
}

// withRootCause returns the finding as the runner leaves it when another one explains it.
func withRootCause(finding, cause checks.Finding) checks.Finding {
	finding.Cause = new(cause.Check.Ref(cause.Target))
	finding.Original = &checks.OriginalVerdict{Status: finding.Status, Message: finding.Message}
	if !finding.Stopped {
		finding.Status = checks.Skip
	}
	return finding
}

func reportOfFindings(opts Options, findings ...checks.Finding) Report {
	run := RunInfo{Vantages: []checks.Vantage{{Node: fqdn("svc1")}, {Node: fqdn("svc2")}}}
	return scenario{run: run, findings: findings}.report(opts)
}

// outlineEntries returns a text for each entry: its status, the check of its headline, and its related lines.
func outlineEntries(report Report) []string {
	return xslices.Map(report.overview().entries(), func(entry *problemEntry) string {
		outline := fmt.Sprintf("%s %s", entry.status, entry.lines[0].check)
		for _, line := range entry.related {
			outline += fmt.Sprintf(", %s %s", line.relation, line.check)
		}
		return outline
	})
}

func TestIncidents(t *testing.T) {
	const acl = "Failed looking up sidecar proxy info for %s: Unexpected response code: 403 (ACL not found)"
	slapd := failedUnit("slapd", "svc1")
	log := explanationOfUnit(checks.Warn, "services.logs", "Permission denied", "slapd")
	disk := newFinding(checks.Fail, "storage.space", "/opt", "the disk is full")
	lookups := newFinding(checks.Fail, "mail.lookups", "ldap", "Postfix cannot query LDAP").AsOutage()
	ldap := newUnknown("directory.reachable", "ldap", "no TLS")
	dkim := newUnknown("dns.dkim", "example.com", "no connection")
	refOf := func(finding checks.Finding) checks.FindingRef { return finding.Check.Ref(finding.Target) }
	onSvc2 := func(finding checks.Finding) checks.Finding {
		finding.Vantage = fqdn("svc2")
		return finding
	}
	waived := func(finding checks.Finding) checks.Finding {
		finding.Waived = &checks.Waived{Reason: "known"}
		return finding
	}

	tests := map[string]struct {
		findings []checks.Finding
		want     []string
	}{
		"a warning that explains a unit heads its failure and its outage": {
			[]checks.Finding{slapd, log, withRootCause(lookups, slapd)},
			[]string{"fail services.logs, related services.units, outage mail.lookups"},
		},
		"a warning that explains nothing does not": {
			[]checks.Finding{problemOfUnit(checks.Warn, "services.logs", "slow", "slapd"), slapd},
			[]string{"fail services.units, related services.logs"},
		},
		"a failure explains better than a warning, and both keep their fixes": {
			[]checks.Finding{slapd, log, explanationOfUnit(checks.Fail, "certificate.key", "/slapd.crt", "slapd")},
			[]string{"fail certificate.key, cause services.logs, related services.units"},
		},
		"an explanation without a failure stays a warning": {[]checks.Finding{log}, []string{"warn services.logs"}},
		"a waived failure does not make it one":            {[]checks.Finding{waived(slapd), log}, []string{"warn services.logs"}},
		"an explanation does not reach another node": {
			[]checks.Finding{failedUnit("slapd", "svc2"), log},
			[]string{"fail services.units", "warn services.logs"},
		},
		"the same incident on two nodes": {
			[]checks.Finding{slapd, failedUnit("slapd", "svc2"), log, onSvc2(log)},
			[]string{"fail services.logs, related services.units"},
		},
		"the cause of a unit's failure heads what its log says": {
			[]checks.Finding{disk, withRootCause(slapd, disk), log},
			[]string{"fail storage.space, cause services.logs"},
		},
		"but not an unrelated warning of the unit": {
			[]checks.Finding{disk, withRootCause(slapd, disk), problemOfUnit(checks.Warn, "services.logs", "slow", "slapd")},
			[]string{"fail storage.space", "warn services.logs"},
		},
		"the ports of one program": {
			[]checks.Finding{
				problemOfUnit(checks.Fail, "services.ports", "143", "nginx"),
				problemOfUnit(checks.Fail, "mesh.services", "proxy", "nginx"),
				problemOfUnit(checks.Unknown, "certificate.served", "443", "nginx"),
			},
			[]string{"fail services.ports, related mesh.services, unknown certificate.served"},
		},
		"errors that differ in the unit's own name": {
			[]checks.Finding{
				failedUnit("files-sidecar", "svc1", fmt.Sprintf(acl, "files")),
				failedUnit("tasks-sidecar", "svc2", fmt.Sprintf(acl, "tasks")),
			},
			[]string{"fail services.units, same-error services.units"},
		},
		"errors that differ in time, process and order": {
			[]checks.Finding{
				failedUnit("files", "svc1", "2026/01/02 03:04:05 [emerg] 12#12: no token", "exiting"),
				failedUnit("tasks", "svc1", "exiting", "2026/01/02 03:04:59 [emerg] 345#345: no token"),
			},
			[]string{"fail services.units, same-error services.units"},
		},
		"errors that differ in a port": {
			[]checks.Finding{failedUnit("files", "svc1", "port 5432 refused"), failedUnit("tasks", "svc1", "port 389 refused")},
			[]string{"fail services.units", "fail services.units"},
		},
		"one unit with another error on each node": {
			[]checks.Finding{failedUnit("files", "svc1", "no token"), failedUnit("files", "svc2", "no database")},
			[]string{"fail services.units", "fail services.units"},
		},
		"two units without error lines": {
			[]checks.Finding{failedUnit("files", "svc1"), failedUnit("tasks", "svc1", " ")},
			[]string{"fail services.units", "fail services.units"},
		},
		"the cause of an outage comes first": {
			[]checks.Finding{disk, slapd, withRootCause(lookups, slapd)},
			[]string{"fail services.units, outage mail.lookups", "fail storage.space"},
		},
		"an outage hurts users even if its cause is waived": {
			[]checks.Finding{disk, withRootCause(lookups, slapd), waived(slapd)},
			[]string{"fail mail.lookups", "fail storage.space"},
		},
		"a warning whose declared cause has failed": {
			[]checks.Finding{disk, newFinding(checks.Warn, "mail.queue", "queue", "it grows").CausedBy(refOf(disk))},
			[]string{"fail storage.space, related mail.queue"},
		},
		"an unknown whose reason is on the screen": {
			[]checks.Finding{dkim.CausedBy(refOf(ldap)), ldap},
			[]string{"unknown directory.reachable, unknown dns.dkim"},
		},
		"two unknowns that name each other": {
			[]checks.Finding{dkim.CausedBy(refOf(ldap)), ldap.CausedBy(refOf(dkim))},
			[]string{"unknown directory.reachable, unknown dns.dkim"},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, test.want, outlineEntries(reportOfFindings(Options{}, test.findings...)))
		})
	}
}

func TestIncidentShowsTheFixOfItsHeadline(t *testing.T) {
	slapd := failedUnit("slapd", "svc1")
	port := withRootCause(newFinding(checks.Fail, "services.ports", "389", "refused"), slapd)
	report := reportOfFindings(Options{}, slapd, port, explanationOfUnit(checks.Warn, "services.logs", "the owner", "slapd"))

	for name, write := range formatsWithEntries {
		text := renderFormat(t, write, report)
		assert.Contains(t, text, "1 problem", name)
		assert.NotContains(t, text, "1 warning", name)
		assert.Contains(t, text, "slapd on svc1.example.com has failed", name)
		assert.Contains(t, text, "Repair the owner.", name)
		assert.NotContains(t, text, "Find out why", name)
	}
	assert.Contains(t, renderFormat(t, writeVerboseTerminal, report), "Find out why")
	assert.Contains(t, renderFormat(t, WriteCheckmk, report), `) 2 "Carbonio services" - services.logs`)

	for i := range report.Findings {
		assert.Equal(t, "services.logs", report.overview().entryOf(&report.Findings[i]).lines[0].check)
	}
}

func TestUnitsWithOneErrorHaveOneFix(t *testing.T) {
	var findings []checks.Finding
	for i := range 16 {
		findings = append(findings, failedUnit(fmt.Sprint("sidecar", i), "svc1", "ACL not found"))
	}
	report := reportOfFindings(Options{HideErrorLines: true}, findings...)

	var changes bytes.Buffer
	require.NoError(t, WriteChanges(&changes, report, time.Time{}, Compare(nil, report), terminal.Terminal{Width: 120}))
	assert.Contains(t, changes.String(), ": 1 new")

	for _, text := range []string{changes.String(), renderFormat(t, formatsWithEntries["tty"], report)} {
		assert.Equal(t, 1, strings.Count(detailsOf(text), "Find out why"))
		assert.Contains(t, text, "sidecar15")
		assert.Contains(t, text, "Do the same for the others")
	}
}

// However findings name units, errors and causes, each problem is listed once, in an entry of at least its own status.
func TestEachProblemIsInOneEntry(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	statuses := []checks.Status{checks.Fail, checks.Warn, checks.Unknown}

	for range 300 {
		findings := make([]checks.Finding, 10)
		for i := range findings {
			findings[i] = problemOfUnit(statuses[random.IntN(3)], fmt.Sprint("a.check", i%3), fmt.Sprint("t", i), fmt.Sprint(random.IntN(12)))
			findings[i].ExplainsUnits = random.IntN(4) == 0
			findings[i].ErrorLines = [][]string{nil, nil, {"one"}, {"two"}}[random.IntN(4)]
		}
		for i := range findings {
			other := findings[random.IntN(len(findings))]
			findings[i] = findings[i].CausedBy(other.Check.Ref(other.Target))
			if i > 0 && findings[0].Status == checks.Fail && random.IntN(4) == 0 {
				findings[i] = withRootCause(findings[i].AsOutage(), findings[0])
			}
		}
		report := reportOfFindings(Options{}, findings...)

		var listed []string
		for _, entry := range report.overview().entries() {
			for _, result := range entry.allResults() {
				listed = append(listed, result.Key())
				require.GreaterOrEqual(t, judged.Severity(entry.status), judged.Severity(result.Status))
			}
		}
		require.ElementsMatch(t, xslices.Map(report.Problems(), Result.Key), listed)
	}
}

type formatWriter = func(io.Writer, Report) error

var formatsWithEntries = map[string]formatWriter{
	"tty":      func(w io.Writer, r Report) error { return WriteTerminal(w, r, terminal.Terminal{Width: 120}) },
	"html":     WriteHTML,
	"markdown": WriteMarkdown,
	"github":   WriteGitHub,
}

func writeVerboseTerminal(w io.Writer, r Report) error {
	return WriteTerminal(w, r, terminal.Terminal{Width: 120, Verbose: true})
}

func renderFormat(t *testing.T, write formatWriter, report Report) string {
	t.Helper()
	var output bytes.Buffer
	require.NoError(t, write(&output, report))
	return output.String()
}

func TestWhereErrorLinesAppear(t *testing.T) {
	unit := failedUnit("files", "svc1", "dropped", "first", "\x1b[2J<script>\n```", "wombat is missing")
	report := reportOfFindings(Options{}, unit)
	hidden := reportOfFindings(Options{HideErrorLines: true}, unit)

	for name, write := range map[string]formatWriter{
		"tty": formatsWithEntries["tty"], "html": WriteHTML, "markdown": WriteMarkdown, "json": WriteJSON,
	} {
		text := renderFormat(t, write, report)
		assert.Contains(t, text, "wombat is missing", name)
		assert.NotContains(t, text, "dropped", name)
		assert.NotContains(t, text, "\x1b", name)
		assert.NotContains(t, renderFormat(t, write, hidden), "wombat", name)
	}
	assert.Contains(t, renderFormat(t, WriteHTML, report), "[2J&lt;script&gt;")
	assert.Contains(t, renderFormat(t, WriteMarkdown, report), "` first `<br>```` ")

	for name, write := range map[string]formatWriter{
		"prometheus": WritePrometheus, "nagios": WriteNagios, "checkmk": WriteCheckmk,
		"junit": WriteJUnit, "github": WriteGitHub,
		"changes": func(w io.Writer, r Report) error {
			return WriteChanges(w, r, time.Time{}, Compare(nil, r), terminal.Terminal{Width: 120, Verbose: true})
		},
		"state": func(w io.Writer, r Report) error { return json.NewEncoder(w).Encode(r.KnownProblems()) },
	} {
		text := renderFormat(t, write, report)
		assert.NotEmpty(t, text, name)
		assert.NotContains(t, text, "wombat", name)
	}

	later := reportOfFindings(Options{}, failedUnit("files", "svc1", "another error"))
	assert.Equal(t, report.Findings[0].Fingerprint, later.Findings[0].Fingerprint)
	assert.Empty(t, Compare(report.KnownProblems(), later))
}

func TestStartHereQuotesTheFatalLineOfAnExplainedUnit(t *testing.T) {
	report := reportOfFindings(Options{},
		explanationOfUnit(checks.Warn, "services.logs", "known error", "files"),
		failedUnit("files", "svc1", "ERROR harmless", "FATAL: wombat"),
		newFinding(checks.Warn, "storage.space", "/opt", "the disk is nearly full"),
		// Only a report that exceeds the screen repeats the details.
		failedUnit("tasks", "svc2", strings.Repeat("long ", 40)),
		failedUnit("preview", "svc2", "one", "two", "three"),
		failedUnit("storages", "svc2", "four", "five", "six"))

	assert.Regexp(t, `(?s)START HERE.*logged +FATAL: wombat\n`, renderFormat(t, formatsWithEntries["tty"], report))
}

func TestErrorLinesOfAConsequenceAreNotShown(t *testing.T) {
	disk := newFinding(checks.Fail, "storage.space", "/opt", "the disk is full")
	report := reportOfFindings(Options{}, disk, withRootCause(failedUnit("slapd", "svc1", "no space left"), disk))

	assert.NotContains(t, renderFormat(t, formatsWithEntries["tty"], report), "no space left")
	assert.Contains(t, render(t, WriteJSON, report), "no space left")
}
