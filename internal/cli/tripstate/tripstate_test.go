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
	"carbonio-check/history"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/report"
	"carbonio-check/runner"
)

const user = "carbonio-check@example.com"

var turn = roundtrip.Turn{User: user, Password: "made-up"}

// newState returns the state of a new run, which must not warn.
func newState(t *testing.T, dir string) *State {
	return New(dir, false, func(messages ...string) { assert.Empty(t, messages) })
}

func begin(t *testing.T, state *State, turn roundtrip.Turn) roundtrip.Record {
	t.Helper()
	record, err := state.Begin(t.Context(), turn)
	require.NoError(t, err)
	return *record
}

// peek returns the record that the next run gets.
func peek(t *testing.T, dir string, turn roundtrip.Turn) roundtrip.Record {
	t.Helper()
	state := newState(t, dir)
	defer state.End(turn, roundtrip.Data{}, false)
	return begin(t, state, turn)
}

func logIn(outcome roundtrip.Outcome) roundtrip.Data {
	return roundtrip.Data{
		IsRefused: outcome == roundtrip.Denied,
		Attempts:  []roundtrip.Attempt{{Login: roundtrip.Step{At: time.Now(), Outcome: outcome, Reply: "made-up is wrong"}}},
	}
}

// A timer makes runs against a mailbox that refuses every login while it has a fault.
type timer struct {
	t               *testing.T
	dir             string
	isPasswordWrong bool
	// hasServerError makes the fault also end an earlier login with an error.
	hasServerError bool
}

// run returns the number of logins that the next run tries.
func (r timer) run(hasFault bool) (logins int) {
	time.Sleep(5 * time.Minute)
	state := newState(r.t, r.dir)

	for mayRetry := true; mayRetry; {
		record := begin(r.t, state, turn)
		if record.MayLogIn() {
			logins++
			record.Last = r.logIn(hasFault)
		}
		state.End(turn, record.Last, true)

		finding := report.Result{Check: checkid.AccessRoundTrip, Target: user, Status: checks.Skip, Message: "blocked by HAProxy"}
		if record.Last.IsRefused && !hasFault {
			finding.Status = checks.Warn
		}
		mayRetry = state.Review(r.t.Context(), report.Report{Findings: []report.Result{finding}})
	}
	return logins
}

func (r timer) logIn(hasFault bool) roundtrip.Data {
	if !hasFault && !r.isPasswordWrong {
		return logIn(roundtrip.Succeeded)
	}

	data := logIn(roundtrip.Denied)
	if hasFault && r.hasServerError {
		data.Attempts = append(data.Attempts, roundtrip.Attempt{Login: roundtrip.Step{Outcome: roundtrip.Failed, Request: "the login request"}})
	}
	return data
}

func TestAnUnexplainedRefusalHoldsLoginsBackUntilThePasswordChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := timer{t: t, dir: t.TempDir(), isPasswordWrong: true}
		assert.Equal(t, []int{1, 0}, []int{r.run(false), r.run(false)})

		peek(t, r.dir, roundtrip.Turn{User: "other@example.com"})
		assert.False(t, peek(t, r.dir, turn).MayLogIn(), "a run with another account changes nothing")

		content, err := os.ReadFile(filepath.Join(r.dir, fileName))
		require.NoError(t, err)
		assert.NotContains(t, string(content), "made-up")
		assert.True(t, peek(t, r.dir, roundtrip.Turn{User: user, Password: "new"}).MayLogIn())
	})
}

func TestLoginsPauseOnlyWhileTheFaultLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := timer{t: t, dir: t.TempDir()}
		for range 5 {
			assert.Equal(t, []int{1, 0}, []int{r.run(true), r.run(true)})
			assert.Equal(t, "blocked by HAProxy", peek(t, r.dir, turn).Last.RefusedDuring)
			assert.Equal(t, []int{1, 1}, []int{r.run(false), r.run(false)})
		}
	})
}

func TestARefusalAfterAServerErrorPausesOnlyADoubtfulPassword(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := timer{t: t, dir: t.TempDir(), hasServerError: true}
		assert.Equal(t, []int{1, 0}, []int{r.run(true), r.run(true)}, "it has never logged in")
		assert.Equal(t, []int{1, 1, 1, 1}, []int{r.run(false), r.run(true), r.run(true), r.run(true)})

		r.isPasswordWrong = true
		require.Equal(t, 1, r.run(false))
		time.Sleep(roundtrip.RetryInterval)
		assert.Equal(t, []int{1, 0}, []int{r.run(true), r.run(true)}, "it was refused without a fault")
	})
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

func TestARunThatIsCutShort(t *testing.T) {
	dir := t.TempDir()
	cutShort := func(data roundtrip.Data) roundtrip.Record {
		state := newState(t, dir)
		begin(t, state, turn)
		state.End(turn, data, false)
		return peek(t, dir, turn)
	}

	failed := roundtrip.Data{Attempts: []roundtrip.Attempt{{Send: roundtrip.Step{Outcome: roundtrip.Failed}}}}
	state := newState(t, dir)
	begin(t, state, turn)
	state.End(turn, failed, true)

	record := cutShort(roundtrip.Data{SentAt: time.Now(), Attempts: []roundtrip.Attempt{{}}})
	assert.Equal(t, failed.Attempts, record.Last.Attempts, "it cancels no failure")
	assert.NotZero(t, record.Last.SentAt)
	assert.False(t, record.WasKilled())

	assert.False(t, cutShort(logIn(roundtrip.Denied)).MayLogIn())
}

func TestARunThatIsKilledHoldsTheNextOnesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := timer{t: t, dir: t.TempDir()}
		kill := func(turn roundtrip.Turn) {
			state := newState(t, r.dir)
			begin(t, state, turn)
			state.unlock()
		}

		kill(roundtrip.Turn{User: user, Password: turn.Password, OnlyLogsIn: true})
		assert.False(t, peek(t, r.dir, turn).WasKilled(), "it has sent nothing")

		kill(turn)
		_, err := newState(t, r.dir).Begin(t.Context(), turn)
		require.ErrorIs(t, err, errKilled, "the password may have been refused")

		time.Sleep(roundtrip.SendInterval)
		require.Equal(t, 1, r.run(false))
		kill(turn)
		assert.Equal(t, 1, r.run(false))
		assert.True(t, peek(t, r.dir, turn).WasKilled())
	})
}

func TestTheLockIsHeldOnlyForTheRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		store, err := history.Open(dir)
		require.NoError(t, err)
		defer store.Close()

		first, second := newState(t, dir), roundtrip.Turn{User: "other@example.com"}
		begin(t, first, turn)
		begin(t, first, second)
		first.End(second, roundtrip.Data{}, false)

		_, err = newState(t, dir).Begin(t.Context(), turn)
		require.ErrorIs(t, err, roundtrip.ErrBusy)

		time.AfterFunc(roundtrip.MaxTransitTime, func() { first.End(turn, logIn(roundtrip.Denied), true) })
		assert.False(t, peek(t, dir, turn).MayLogIn(), "it has waited, and knows the refusal")
	})
}

func TestOnlyTheFirstLookTestsNow(t *testing.T) {
	dir := t.TempDir()
	state := New(dir, true, nil)

	record, err := state.Begin(t.Context(), turn)
	require.NoError(t, err)
	assert.Nil(t, record)
	state.End(turn, logIn(roundtrip.Denied), true)
	state.EndLook()

	assert.False(t, begin(t, state, turn).MayLogIn())
	state.End(turn, roundtrip.Data{}, false)
}

func TestAnUnwritableDirectoryAllowsOnlyATestNow(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(dir, nil, 0o600))

	_, err := newState(t, dir).Begin(t.Context(), turn)
	require.ErrorContains(t, err, "limits cannot be kept in "+dir)

	var warnings []string
	state := New(dir, true, func(messages ...string) { warnings = messages })
	record, err := state.Begin(t.Context(), turn)
	require.NoError(t, err)
	assert.Nil(t, record)
	assert.Len(t, warnings, 1)
	state.End(turn, logIn(roundtrip.Succeeded), true)

	records, testsNow := state.BeginFleet(t.Context(), []roundtrip.Turn{turn})
	assert.Nil(t, records, "the proxy keeps the limits")
	assert.True(t, testsNow)
}

func TestADamagedFileIsStartedAnew(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, fileName), []byte(`{"a": [`), 0o600))

	var warnings []string
	state := New(dir, false, func(messages ...string) { warnings = messages })
	assert.Zero(t, begin(t, state, turn))
	state.End(turn, roundtrip.Data{}, false)

	require.Len(t, warnings, 1)
	assert.Contains(t, warnings[0], "is started anew")
	peek(t, dir, turn)
}

func TestAFleetRunKeepsWhatTheProxyHasFound(t *testing.T) {
	dir, turns := t.TempDir(), []roundtrip.Turn{turn}
	observedBy := func(vantage string, data roundtrip.Data) runner.Node {
		encoded, err := json.Marshal(data)
		require.NoError(t, err)
		return runner.Node{Observations: []checks.Observation{
			{Kind: roundtrip.ProbeKind, Vantage: vantage, Target: checks.Target[json.RawMessage]{Name: user}, Data: encoded},
		}}
	}

	state := newState(t, dir)
	records, _ := state.BeginFleet(t.Context(), turns)
	assert.True(t, records[user].MayLogIn())
	state.EndFleet(turns, []runner.Node{observedBy("mbox1", roundtrip.Data{}), observedBy("proxy1", logIn(roundtrip.Denied))})
	state.Review(t.Context(), report.Report{Findings: []report.Result{
		{Check: checkid.AccessRoundTrip, Target: user, Vantage: "mbox1", Status: checks.Skip, Message: "a proxy makes the round trip"},
		{Check: checkid.AccessRoundTrip, Target: user, Vantage: "proxy1", Status: checks.Warn},
	}})

	records, _ = state.BeginFleet(t.Context(), turns)
	state.EndFleet(turns, nil)
	assert.False(t, records[user].MayLogIn())
	assert.Empty(t, records[user].Last.RefusedDuring)

	_, err := records.Begin(t.Context(), roundtrip.Turn{User: "other@example.com"})
	assert.Error(t, err, "an account without a record is not used")
}
