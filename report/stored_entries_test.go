package report

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

func explainedUnitReport() Report {
	slapd := failedUnit("slapd", "svc1")
	port := withRootCause(newFinding(checks.Fail, "services.ports", "389", "refused"), slapd)
	return reportOfFindings(Options{}, slapd, port, explanationOfUnit(checks.Warn, "services.logs", "the owner", "slapd"))
}

// withEntries returns a hand-written report with the entries that it would get as a stored one.
func withEntries(report Report) Report {
	report.restoreIncidents()
	return report
}

// readEdited returns the report as it is read back from JSON in which one text was replaced.
func readEdited(t *testing.T, report Report, old, edited string) Report {
	t.Helper()
	var compact bytes.Buffer
	require.NoError(t, json.Compact(&compact, []byte(renderFormat(t, WriteJSON, report))))
	require.Contains(t, compact.String(), old)

	stored, err := Read("file", []byte(strings.Replace(compact.String(), old, edited, 1)))
	require.NoError(t, err)
	return stored
}

func TestStoredEntriesAreUsedOnlyIfTheyMatchTheFindings(t *testing.T) {
	kept, regrouped := []string{"fail services.logs, related services.units"}, []string{"fail services.units", "warn services.logs"}

	for name, test := range map[string]struct {
		old, edited string
		want        []string
	}{
		"as written":                    {"", "", kept},
		"another number and status":     {`"number":1,"status":"fail"`, `"number":-7,"status":"pass"`, kept},
		"no entries":                    {`"entries"`, `"other"`, regrouped},
		"a problem without an entry":    {`"members"`, `"other"`, regrouped},
		"an index out of range":         {`"finding":2`, `"finding":99`, regrouped},
		"a blocked index out of range":  {`"blocked":[1]`, `"blocked":[-1]`, regrouped},
		"a relation of a later release": {`"related"`, `"kindred"`, regrouped},
		"an inserted finding":           {`"findings":[`, `"findings":[{"check":"a.b","status":"pass"},`, regrouped},
	} {
		stored := readEdited(t, explainedUnitReport(), test.old, test.edited)
		assert.Equal(t, test.want, outlineEntries(stored), name)
		assert.Regexp(t, ` 1\. ✗ .* \[services\.`, renderChanges(t, nil, stored), name)
	}
}

func TestOlderReportIsGroupedByItsErrorLinesAndCauses(t *testing.T) {
	disk := newFinding(checks.Fail, "storage.space", "/opt", "the disk is full")
	ping := newFinding(checks.Fail, "network.ping", "svc3", "no response")
	quorum := withRootCause(newFinding(checks.Fail, "mesh.leader", "mesh", "no leader").AsOutage(), disk).
		WithEvidence("causes", "network.ping svc3\nstorage.space /opt")
	report := reportOfFindings(Options{},
		failedUnit("files", "svc1", "no token for files"), failedUnit("tasks", "svc1", "no token for tasks"), disk, ping, quorum)

	stored := readEdited(t, report, `"entries"`, `"other"`)
	assert.Equal(t,
		[]string{"fail network.ping", "fail storage.space, outage mesh.leader", "fail services.units, same-error services.units"},
		outlineEntries(stored))
	assert.Contains(t, renderChanges(t, nil, stored), "also caused by problem 1")

	hostile := readEdited(t, report, `"causes":[{"check":"`, `"causes":[{"check":"\u001b[2J`)
	assert.NotContains(t, renderChanges(t, nil, hostile), "\x1b")
}

// Whatever a file claims as its entries, each problem is listed once.
func FuzzStoredEntries(f *testing.F) {
	var seed bytes.Buffer
	require.NoError(f, WriteJSON(&seed, explainedUnitReport()))
	f.Add(seed.Bytes())

	f.Fuzz(func(t *testing.T, content []byte) {
		stored, err := Read("file", content)
		if err != nil {
			return
		}

		listed := slices.Concat(xslices.Map(stored.overview().entries(), (*problemEntry).allResults)...)
		require.ElementsMatch(t, xslices.Map(stored.Problems(), Result.Key), xslices.Map(listed, Result.Key))
		require.NotContains(t, renderChanges(t, nil, stored), "\x1b")
	})
}

func renderChanges(t *testing.T, earlier []Known, report Report) string {
	t.Helper()
	var page bytes.Buffer
	require.NoError(t, WriteChanges(&page, report, time.Time{}, Compare(earlier, report), terminal.Terminal{Width: 120}))
	return page.String()
}

func TestNewFailureInAnOldIncidentIsNew(t *testing.T) {
	earlier := reportOfFindings(Options{}, explanationOfUnit(checks.Warn, "services.logs", "the owner", "slapd")).KnownProblems()
	report := explainedUnitReport()

	assert.Equal(t, 1, report.ExitCodeForChanges(Compare(earlier, report)))
	assert.Regexp(t, `(?s): 1 new .* 1. ✗ slapd.*cause +on svc1, the owner`, renderChanges(t, earlier, report))
}

func TestRepairCountsAsManyEntriesAsItsFault(t *testing.T) {
	state, err := json.Marshal(explainedUnitReport().KnownProblems())
	require.NoError(t, err)
	var earlier []Known
	require.NoError(t, json.Unmarshal(state, &earlier))

	repaired := reportOfFindings(Options{},
		newFinding(checks.Pass, "services.units", "all", "running"), newFinding(checks.Pass, "services.logs", "all", "quiet"))
	assert.Contains(t, renderChanges(t, earlier, repaired), ": 1 fixed")
}
