package history

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/timeline"
	"carbonio-check/report"
)

const week = 7 * 24 * time.Hour

var firstNight = time.Date(2026, 12, 1, 3, 0, 0, 0, time.UTC)

// newResult returns a result that svc1 reports about itself.
func newResult(check string, status checks.Status, message string) report.Result {
	return report.Result{Check: check, Target: "svc1", Vantage: "svc1", Status: status, Message: message}
}

var weeklyReminders = news.Rules{RemindAfter: week, RemindOfOutageAfter: week}

// newReport returns a report of svc1. It is read from JSON, which groups the findings into entries.
func newReport(at time.Time, findings ...report.Result) report.Report {
	run := report.RunInfo{Started: at, Vantages: []checks.Vantage{{Node: "svc1"}}}
	encoded, err := json.Marshal(report.Report{Schema: report.Schema, Run: run, Findings: findings})
	if err != nil {
		panic(err)
	}

	read, err := report.Read("report.json", encoded)
	if err != nil {
		panic(err)
	}
	return read
}

// TestAMonth simulates a month of nightly runs. Each problem is shown when it appears, when it is fixed, and once a
// week in between. It is not shown while it is waived.
func TestAMonth(t *testing.T) {
	var last Run
	var got []string
	for night := 1; night <= 30; night++ {
		disk, dns, queue, quorum := checks.Pass, checks.Pass, checks.Pass, checks.Pass
		if night >= 3 && night < 14 {
			disk = checks.Warn
		}

		if night >= 7 && night < 14 {
			disk = checks.Fail
		}

		if night >= 10 && night <= 12 && night%2 == 0 {
			queue = checks.Fail
		}

		if night == 25 {
			dns = checks.Unknown
		}

		if night >= 28 {
			quorum = checks.Fail
		}

		expiring := newResult("certificate.expiry", checks.Fail, "it expires")
		if night >= 15 && night < 24 {
			expiring.Waived = &report.Waived{Until: "2026-12-23", Reason: "the new one is ordered"}
		}

		nightly := newReport(firstNight.AddDate(0, 0, night-1),
			newResult("storage.space", disk, fmt.Sprintf("/opt has %d GB free", 50-night)),
			newResult("dns.forward", dns, "could not be seen"),
			newResult("mail.queue", queue, "messages wait"),
			newResult("kafka.quorum", quorum, "the quorum is lost"),
			expiring)

		next, changes := last.Advance(nightly, weeklyReminders)
		for _, c := range changes {
			got = append(got, fmt.Sprintf("%d: %s %s %s", night, c.Kind, c.Check, c.Status))
		}

		last = next
	}

	assert.Equal(t, []string{
		"1: new certificate.expiry fail",
		"3: new storage.space warn",
		"7: new storage.space fail",
		"8: still certificate.expiry fail",
		"10: new mail.queue fail",
		"11: fixed mail.queue fail",
		"12: new mail.queue fail",
		"13: fixed mail.queue fail",
		"14: fixed storage.space fail",
		"15: waived certificate.expiry fail",
		"24: new certificate.expiry fail",
		"25: new dns.forward unknown",
		"26: fixed dns.forward unknown",
		"28: new kafka.quorum fail",
	}, got)
}

// A lasting problem is shown again, even after the clock has been set back.
func TestReminders(t *testing.T) {
	disk := newResult("storage.space", checks.Warn, "/opt is running out of space")
	last, changes := Run{}.Advance(newReport(firstNight, disk), weeklyReminders)
	require.Len(t, changes, 1)

	tests := []struct {
		days int
		kind report.ChangeKind
	}{{6, ""}, {7, report.ChangeReminder}, {8, ""}, {-300, ""}, {-294, ""}, {-293, report.ChangeReminder}}

	for _, test := range tests {
		last, changes = last.Advance(newReport(firstNight.AddDate(0, 0, test.days), disk), weeklyReminders)
		kind := report.ChangeKind("")
		if len(changes) > 0 {
			kind = changes[0].Kind
		}
		assert.Equal(t, test.kind, kind, "after %d days", test.days)
	}
}

// Changes that were not shown to anybody are shown by the next run.
func TestUnreportedChangesStayNew(t *testing.T) {
	disk := newResult("storage.space", checks.Fail, "/opt is full")
	quiet, _ := Run{}.Advance(newReport(firstNight), weeklyReminders)
	unreported, changes := quiet.Advance(newReport(firstNight.AddDate(0, 0, 1), disk), weeklyReminders)
	require.Len(t, changes, 1)

	s := openStore(t, t.TempDir())
	require.NoError(t, s.Save(unreported.WithChangesUnreported(quiet)))
	now := newReport(firstNight.AddDate(0, 0, 2), disk)
	last, _, err := s.LastComparableRun(now, "")
	require.NoError(t, err)
	assert.Equal(t, firstNight, last.Told)

	_, again := last.Advance(now, weeklyReminders)
	require.Len(t, again, 1)
	assert.Equal(t, report.ChangeNew, again[0].Kind)
}

func openStore(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := Open(dir)
	require.NoError(t, err)
	t.Cleanup(s.Close)
	return s
}

// A file that is truncated at any point is skipped, and the run before it is used.
func TestACutFile(t *testing.T) {
	dir := t.TempDir()
	store := openStore(t, dir)

	for i := range 2 {
		run, _ := Run{}.Advance(newReport(firstNight.AddDate(0, 0, i), newResult("dns.mx", checks.Fail, "wrong")), weeklyReminders)
		require.NoError(t, store.Save(run))
	}

	names, err := filepath.Glob(filepath.Join(dir, "run-*"))
	require.NoError(t, err)
	require.Len(t, names, 2)

	content, err := os.ReadFile(names[1])
	require.NoError(t, err)

	for n := range content {
		require.NoError(t, os.WriteFile(names[1], content[:n], 0o600))
		last, damaged, err := store.LastComparableRun(newReport(firstNight), "")
		require.NoError(t, err)
		require.Len(t, damaged, 1, "%d of %d bytes", n, len(content))
		require.Equal(t, firstNight, last.Started)

		runs, _, err := ReadRuns(dir, NewestRuns)
		require.NoError(t, err)
		require.Len(t, runs, 1)
	}

	require.NoError(t, os.Remove(names[0]))
	_, _, err = store.LastComparableRun(newReport(firstNight), "")
	require.EqualError(t, err, "none of the earlier runs can be read")
}

func TestTheStoreIsRefused(t *testing.T) {
	dir := t.TempDir()
	store := openStore(t, dir)
	_, err := Open(dir)
	require.ErrorIs(t, err, ErrBusy)
	require.ErrorContains(t, err, fmt.Sprintf("another run is using %s: process %d on", dir, os.Getpid()))
	require.NoError(t, store.Save(Run{Schema: "carbonio-check/history/v9", Started: firstNight}))

	_, _, err = store.LastComparableRun(newReport(firstNight), "")
	require.ErrorContains(t, err, `history/v9 was written by a newer carbonio-check`)

	runs, damaged, err := ReadRuns(dir, NewestRuns)
	require.NoError(t, err)
	require.Empty(t, runs)
	require.Len(t, damaged, 1)

	last, _, err := ReadLatestSummary(dir)
	require.NoError(t, err)
	require.Equal(t, firstNight, last.Started, "the start time is readable in every version")

	file := filepath.Join(dir, "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	_, err = Open(file)
	require.ErrorContains(t, err, "cannot store the state in "+file)
}

// The leftovers of a killed run are removed. Old runs make room for new ones, whatever their timestamps are.
func TestTheStoreStaysSmall(t *testing.T) {
	dir := t.TempDir()
	left := filepath.Join(dir, tempFilePrefix+"1")
	require.NoError(t, os.WriteFile(left, []byte("half"), 0o600))

	store := openStore(t, dir)
	assert.NoFileExists(t, left)

	for i := range maxStoredRuns + 2 {
		require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf(runFileNameFormat, i+1)), nil, 0o600))
	}

	require.NoError(t, store.Save(Run{Schema: Schema, Started: firstNight.AddDate(-1, 0, 0)}))
	names, err := filepath.Glob(filepath.Join(dir, "run-*"))
	require.NoError(t, err)
	assert.Len(t, names, maxStoredRuns)

	last, _, err := ReadLatestSummary(dir)
	require.NoError(t, err)
	assert.Equal(t, firstNight.AddDate(-1, 0, 0), last.Started, "the newest is the one that was written last")

	info, err := os.Stat(names[maxStoredRuns-1])
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o600), info.Mode())
}

// A filter selects few runs of a long history, always including the newest, and every run of a short one.
func TestRunFilters(t *testing.T) {
	for runs, want := range map[int][2]int{1: {1, 1}, 30: {30, 30}, 60: {30, 60}, 61: {30, 31}, 400: {30, 58}} {
		for i, filter := range []RunFilter{NewestRuns, EvenlySpacedRuns} {
			selected := 0
			for newer := range runs {
				if filter(newer, runs) {
					selected++
				}
			}

			assert.True(t, filter(0, runs))
			assert.Equal(t, want[i], selected, "of %d", runs)
		}
	}
}

func TestTrends(t *testing.T) {
	var runs []Run
	for day := range 10 {
		result := newResult("storage.space", checks.Pass, "")
		result.Measured = map[string]float64{"storage_free_bytes": float64(100-2*day) * 1e9, "storage_free_ratio": 0.5}
		next, _ := Run{}.Advance(newReport(firstNight.AddDate(0, 0, day), result), weeklyReminders)
		runs = append(runs, next)
	}

	trends := Trends(runs)
	require.Len(t, trends, 2)

	at, falls := trends[0].PredictZero()
	require.True(t, falls)
	assert.Equal(t, firstNight.AddDate(0, 0, 50).Format(time.DateOnly), at.Format(time.DateOnly),
		"100 GB last 50 days at 2 GB a day")

	_, falls = trends[1].PredictZero()
	assert.False(t, falls)

	var page strings.Builder
	require.NoError(t, report.WriteHTMLWithHistory(&page, report.Report{}, timeline.Timeline{}, chartsOf(runs)))
	assert.Contains(t, page.String(), `points="3.0,3.0 29.0,`)
	assert.Contains(t, page.String(), `237.0,9.1"/></svg> <span><b>100 GB → 82 GB in 9 days; at this rate, full on 2027-01-20</b>`)
	assert.Empty(t, chartsOf(runs[:1]), "one run gives no trend")

	runs[9].Nodes = []string{"svc1.example.com"} // The node now reports its full name.

	for i := range runs[9].Measured {
		runs[9].Measured[i].Target = "svc1.example.com"
		runs[9].Measured[i].Vantage = "svc1.example.com"
	}

	assert.Len(t, Trends(runs)[0].Points, 10)
}

// If an upgrade names a cause for an old failure, the cause inherits the failure's age, and is fixed in its place.
func TestNewCauseOfAnOldFailure(t *testing.T) {
	symptom := newResult("network.outbound", checks.Fail, "is unreachable")
	symptom.FingerprintVersion = 2
	cause := newResult("dns.resolvers", checks.Fail, "do not resolve")
	cause.FingerprintVersion = 3
	blocked := newResult(symptom.Check, checks.Skip, "blocked")
	blocked.OwnStatus = checks.Fail
	blocked.BlockedBy = &report.Ref{Check: cause.Check, Target: cause.Target}

	var last Run
	var got []string
	for night, findings := range [][]report.Result{
		{symptom},
		{cause, blocked},
		{cause, blocked},
		{newResult(cause.Check, checks.Pass, "resolve"), newResult(symptom.Check, checks.Pass, "is reachable")},
	} {
		var changes []report.Change
		last, changes = last.Advance(newReport(firstNight.AddDate(0, 0, night), findings...), weeklyReminders)
		for _, change := range changes {
			got = append(got, fmt.Sprintf("%d: %s %s", night, change.Kind, change.Check))
			assert.Equal(t, firstNight, change.Since)
		}
	}
	assert.Equal(t, []string{"0: new network.outbound", "1: changed dns.resolvers", "3: fixed dns.resolvers"}, got)
}

func TestAnotherUsersLinkDoesNotMoveTheStore(t *testing.T) {
	checkstest.SkipUnlessRoot(t)
	link, target := filepath.Join(t.TempDir(), "state"), t.TempDir()
	require.NoError(t, os.Symlink(target, link))
	require.NoError(t, os.Lchown(link, 4001, 4001))

	_, err := Open(filepath.Join(link, "notified"))
	require.ErrorContains(t, err, "a link that belongs to another user")
	assert.NoDirExists(t, filepath.Join(target, "notified"))

	_, _, err = ReadRuns(link, NewestRuns)
	require.ErrorContains(t, err, "a link that belongs to another user")
}

func chartsOf(runs []Run) []report.Chart { return drawCharts(followValues(runs, checks.Suite{})) }
