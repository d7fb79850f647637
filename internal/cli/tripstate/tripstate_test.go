package tripstate

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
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

// A timer makes scheduled runs against a mailbox that refuses every login while it has a fault.
type timer struct {
	t               *testing.T
	dir             string
	isPasswordWrong bool
}

// run returns the number of logins that the next run tries.
func (r timer) run(hasFault bool) (logins int) {
	time.Sleep(5 * time.Minute)
	state := begin(r.t, r.dir, "made-up")

	for mayRetry := true; mayRetry; {
		record := state.Records()[user]
		if time.Since(record.RefusedAt) >= roundtrip.RetryInterval {
			logins++
			record.Last = r.logIn(hasFault)
		}
		state.Note(observed(r.t, record.Last, nil))

		finding := report.Result{Check: checkid.AccessRoundTrip, Target: user, Status: checks.Skip, Message: "blocked by HAProxy"}
		if record.Last.IsRefused && !hasFault {
			finding.Status = checks.Warn
		}
		mayRetry = state.Review(report.Report{Findings: []report.Result{finding}})
	}

	require.NoError(r.t, state.Finish())
	return logins
}

func (r timer) logIn(hasFault bool) roundtrip.Data {
	login := roundtrip.Step{At: time.Now(), Outcome: roundtrip.Succeeded}
	if hasFault || r.isPasswordWrong {
		login.Outcome = roundtrip.Denied
	}
	return roundtrip.Data{IsRefused: login.Outcome == roundtrip.Denied, Attempts: []roundtrip.Attempt{{Login: login}}}
}

func TestAnUnexplainedRefusalHoldsLoginsBackUntilThePasswordChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := timer{t: t, dir: t.TempDir(), isPasswordWrong: true}
		assert.Equal(t, []int{1, 0}, []int{r.run(false), r.run(false)})

		state := begin(t, r.dir, "made-up")
		assert.False(t, state.Review(report.Report{}))
		assert.NotZero(t, state.Records()[user].RefusedAt, "a run of other checks changes nothing")

		content, err := os.ReadFile(filepath.Join(r.dir, fileName))
		require.NoError(t, err)
		assert.NotContains(t, string(content), "made-up")
		assert.Zero(t, begin(t, r.dir, "new").Records()[user].RefusedAt)
	})
}

func TestLoginsPauseOnlyWhileTheFaultLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := timer{t: t, dir: t.TempDir()}
		for range 5 {
			assert.Equal(t, []int{1, 0}, []int{r.run(true), r.run(true)})
			assert.Equal(t, "blocked by HAProxy", begin(t, r.dir, "made-up").Records()[user].Last.RefusedDuring)
			assert.Equal(t, []int{1, 1}, []int{r.run(false), r.run(false)})
		}
	})
}

func TestARefusalAfterAServerErrorPausesNothing(t *testing.T) {
	state := begin(t, t.TempDir(), "made-up")
	state.Note(observed(t, roundtrip.Data{IsRefused: true, Attempts: []roundtrip.Attempt{
		{Way: roundtrip.Webmail, Login: roundtrip.Step{Outcome: roundtrip.Failed, Request: "the login request"}},
		{Way: roundtrip.Submission, Login: roundtrip.Step{At: time.Now(), Outcome: roundtrip.Denied}},
	}}, nil))

	state.Review(report.Report{Findings: []report.Result{{Check: checkid.AccessRoundTrip, Target: user, Status: checks.Skip, Message: "blocked"}}})
	assert.Zero(t, state.Records()[user].RefusedAt)
}

func TestAFlappingFaultRetriesAWrongPasswordThreeTimesADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := timer{t: t, dir: t.TempDir(), isPasswordWrong: true}
		require.Equal(t, 1, r.run(true))

		for day := range 2 {
			logins := 0
			for range 24 * 6 {
				logins += r.run(false) + r.run(true)
			}
			assert.Equal(t, 3, logins, "day %d", day)
		}
	})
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
	require.NoError(t, state.Finish())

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
	require.NoError(t, full.Finish())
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
	require.NoError(t, full.Finish())

	require.NoError(t, logins.Finish())
	assert.False(t, begin(t, dir, "").Records()[user].IsSendingDue())
}
