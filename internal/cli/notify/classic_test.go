package notify

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/report"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

const foreignText = "<!channel> @all\r\nBcc: ann@example.com"

func newChange(kind report.ChangeKind, status checks.Status, checkID string) report.Change {
	return report.Change{
		Kind:    kind,
		Check:   checkID,
		Status:  status,
		Target:  foreignText,
		Message: foreignText,
	}
}

func TestSubjectHasTheWorstNewsInOurOwnWords(t *testing.T) {
	suite, err := subjects.Assemble()
	require.NoError(t, err)

	fixed := newChange(report.ChangeFixed, checks.Fail, "hosts.syntax")
	warning := newChange(report.ChangeNew, checks.Warn, "dns.dmarc")
	disk := newChange(report.ChangeNew, checks.Fail, "storage.space")
	unit := newChange(report.ChangeNew, checks.Fail, "services.units")
	log := newChange(report.ChangeNew, checks.Warn, "services.logs")

	findings := []report.Result{log.Result, unit.Result, disk.Result}
	member := func(change report.Change) string {
		index := slices.IndexFunc(findings, func(result report.Result) bool { return result.Check == change.Check })
		return fmt.Sprintf(`{"finding": %d, "check": %q, "target": %q, "status": %q}`, index, change.Check, change.Target, change.Status)
	}
	explainedUnit := `{"entries": [{"number": 1, "status": "fail", "head": ` + member(log) + `, "members": [` + member(unit) + `]}]}`

	for want, test := range map[string]struct {
		reportJSON string
		changes    []report.Change
	}{
		"fixed in hosts.syntax":                  {`{}`, []report.Change{fixed}},
		"fixed in hosts.syntax; problems remain": {`{"summary": {"fail": 1}}`, []report.Change{fixed}},
		"new warning in dns.dmarc":               {`{}`, []report.Change{fixed, warning}},
		"new problem in storage.space": {
			`{"services": [{"name": "webmail", "state": "broken", "waived": {}}]}`,
			[]report.Change{fixed, warning, disk},
		},
		"webmail BROKEN; new problem in services.units, storage.space": {
			`{"services": [{"name": "incoming-mail", "state": "degraded"},
				{"name": "webmail", "state": "broken", "caused_by": {"check": "services.units"}}],
			"entries": [{"number": 1, "status": "fail", "head": ` + member(unit) + `}, {"number": 2, "status": "fail", "head": ` + member(disk) + `}]}`,
			[]report.Change{disk, unit},
		},
		"new problem in services.logs":  {explainedUnit, []report.Change{unit, log}},
		"new problem in services.units": {explainedUnit, []report.Change{unit}},
		"no longer checking a check of another release": {
			`{}`, []report.Change{newChange(report.ChangeUnchecked, checks.Fail, foreignText)},
		},
	} {
		result := report.Report{Run: report.RunInfo{Vantages: []checks.Vantage{{Node: "mail.example.com"}}}}
		require.NoError(t, json.Unmarshal([]byte(test.reportJSON), &result))
		if len(result.Entries) > 0 {
			result.Findings = findings
		}

		message, _ := Classic.Compose(Update{Suite: suite, Report: result, Changes: test.changes, Note: foreignText})
		assert.Equal(t, "carbonio-check on mail.example.com: "+want, message.subject)
		assert.NotRegexp(t, `[@<\r]`, message.summary)
	}
}

func TestOnlyAValidNodeNameIsShown(t *testing.T) {
	assert.Equal(t, "mail", describeNodes([]string{"mail"}))
	assert.Equal(t, "1 node", describeNodes([]string{foreignText}))
	assert.Equal(t, "2 nodes", describeNodes([]string{"a.example.com", "b.example.com"}))
}

func TestRepairNamesTheFormerHeadFirst(t *testing.T) {
	suite, err := subjects.Assemble()
	require.NoError(t, err)

	const node = "mail.example.com"
	run := report.RunInfo{Vantages: []checks.Vantage{{Node: node}}}
	reportWith := func(status checks.Status) report.Report {
		unit := checks.Finding{Check: suite.Check("services.units"), Vantage: node, Status: status, Units: []string{"carbonio-nginx"}}
		key := unit
		key.Check, key.ExplainsUnits = suite.Check("certificate.key"), true
		return report.New(run, nil, handmade.WithIncidents(runner.Judgement{Findings: []checks.Finding{unit, key}}), report.Options{})
	}

	repaired := reportWith(checks.Pass)
	changes := report.Compare(reportWith(checks.Fail).KnownProblems(), repaired)
	message, _ := Classic.Compose(Update{Suite: suite, Report: repaired, Changes: changes})
	assert.Equal(t, "carbonio-check on mail.example.com: fixed in certificate.key, services.units", message.subject)
}
