package tripstate

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/runner"
)

const user = "carbonio-check@example.com"

func tryBegin(dir, password string) (*State, error) {
	return Begin(dir, []testaccount.Login{{User: user}}, func(platform.SecretRef) (string, error) { return password, nil })
}

func begin(t *testing.T, dir, password string) *State {
	state, err := tryBegin(dir, password)
	require.NoError(t, err)
	return state
}

func observed(t *testing.T, data roundtrip.Data, probeErr *checks.ProbeError) runner.Node {
	encoded, err := json.Marshal(data)
	require.NoError(t, err)
	return runner.Node{Observations: []checks.Observation{
		{Kind: roundtrip.ProbeKind, Target: checks.Target[json.RawMessage]{Name: user}, Data: encoded, Unseen: probeErr},
	}}
}

func reportWith(status checks.Status) report.Report {
	return report.Report{Findings: []report.Result{{Check: checkid.AccessRoundTrip, Target: user, Status: status}}}
}

func TestOnlyAnUnexplainedRefusalHoldsLoginsBack(t *testing.T) {
	dir, at := t.TempDir(), time.Now().UTC()
	refused := roundtrip.Data{IsRefused: true, Attempts: []roundtrip.Attempt{{Login: roundtrip.Step{At: at, Outcome: roundtrip.Denied}}}}
	refusedAtAfter := func(status checks.Status, nodes ...runner.Node) time.Time {
		state := begin(t, dir, "made-up")
		state.Note(nodes...)
		require.NoError(t, state.Finish(reportWith(status)))
		return state.Records()[user].RefusedAt
	}

	assert.Zero(t, refusedAtAfter(checks.Skip, observed(t, refused, nil)))
	assert.Equal(t, at, refusedAtAfter(checks.Warn, observed(t, refused, nil)))
	assert.Equal(t, at, refusedAtAfter(checks.Pass), "a run of other checks changes nothing")

	content, err := os.ReadFile(filepath.Join(dir, fileName))
	require.NoError(t, err)
	assert.NotContains(t, string(content), "made-up")
	assert.Zero(t, begin(t, dir, "new").Records()[user].RefusedAt)
}

func TestARunThatMayHaveSentHoldsTheNextOneBack(t *testing.T) {
	isDue := func(state *State) bool { return state.Records()[user].IsSendingDue() }
	failed := roundtrip.Data{Attempts: []roundtrip.Attempt{{Send: roundtrip.Step{Outcome: roundtrip.Failed}}}}

	dir := t.TempDir()
	assert.True(t, isDue(begin(t, dir, "")))
	assert.False(t, isDue(begin(t, dir, "")), "the first run was killed")

	dir = t.TempDir()
	state := begin(t, dir, "")
	state.Note(observed(t, failed, nil), observed(t, roundtrip.Data{}, nil))
	require.NoError(t, state.Finish(report.Report{}))

	state = begin(t, dir, "")
	assert.True(t, isDue(state), "nothing was sent")
	state.Note(observed(t, roundtrip.Data{SentAt: time.Now(), Attempts: []roundtrip.Attempt{{}}}, &checks.ProbeError{}))
	assert.False(t, isDue(state), "a retry must not send again")
	assert.Equal(t, failed.Attempts, state.Records()[user].Last.Attempts, "an interrupted run cancels no failure")

	state, err := tryBegin(filepath.Join(dir, "missing"), "")
	require.ErrorContains(t, err, "no test message is sent")
	assert.False(t, isDue(state))
}

func TestASecondLookSendsAgainOnlyAfterAFailure(t *testing.T) {
	for outcome, wantDue := range map[roundtrip.Outcome]bool{roundtrip.Failed: true, roundtrip.Succeeded: false} {
		state := begin(t, t.TempDir(), "")
		state.Note(observed(t, roundtrip.Data{SentAt: time.Now(), Attempts: []roundtrip.Attempt{{Send: roundtrip.Step{Outcome: outcome}}}}, nil))

		state.AllowResending()
		assert.Equal(t, wantDue, state.Records()[user].IsSendingDue(), outcome)
	}
}

func TestADamagedFileIsStartedAnew(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, fileName), []byte(`{"a": [`), 0o600))

	state, err := tryBegin(dir, "")
	require.ErrorContains(t, err, "is started anew")
	assert.True(t, state.Records()[user].IsSendingDue())
	begin(t, dir, "")
}

func TestARunThatOnlyLogsInDoesNotChangeWhenMessagesAreDue(t *testing.T) {
	dir := t.TempDir()
	beginLogins := func(dir string) (*State, error) {
		return BeginLogins(dir, []testaccount.Login{{User: user}}, func(platform.SecretRef) (string, error) { return "", nil })
	}

	_, err := beginLogins(dir)
	require.NoError(t, err)
	full := begin(t, dir, "")
	assert.True(t, full.Records()[user].IsSendingDue(), "even if it was killed")

	full.Note(observed(t, roundtrip.Data{SentAt: time.Now(), Attempts: []roundtrip.Attempt{{Send: roundtrip.Step{Outcome: roundtrip.Failed}}}}, nil))
	require.NoError(t, full.Finish(reportWith(checks.Fail)))
	state, err := beginLogins(dir)
	require.NoError(t, err)
	state.AllowResending()
	assert.False(t, state.Records()[user].IsSendingDue())

	state, err = beginLogins(filepath.Join(dir, fileName))
	assert.ErrorContains(t, err, "does not log in")
	assert.Nil(t, state)
}

func TestARunThatOnlyLogsInKeepsWhatAFullRunHasStoredMeanwhile(t *testing.T) {
	dir := t.TempDir()
	logins, err := BeginLogins(dir, []testaccount.Login{{User: user}}, func(platform.SecretRef) (string, error) { return "", nil })
	require.NoError(t, err)

	full := begin(t, dir, "")
	full.Note(observed(t, roundtrip.Data{Attempts: []roundtrip.Attempt{{}}, SentAt: time.Now()}, nil))
	require.NoError(t, full.Finish(reportWith(checks.Pass)))

	require.NoError(t, logins.Finish(reportWith(checks.Pass)))
	assert.False(t, begin(t, dir, "").Records()[user].IsSendingDue())
}
