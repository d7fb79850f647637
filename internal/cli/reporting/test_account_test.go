package reporting

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/tripstate"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/runner"
)

func TestStoredSettingDecidesTheNeedForATestAccount(t *testing.T) {
	for stored, isNeeded := range map[string]bool{``: true, `{"user":"a@example.com"}`: true, `{"round_trip":true}`: false} {
		record, err := runner.Merge([]runner.Node{{
			Scope:    checks.Scope{Vantages: []checks.Vantage{{Node: "proxy1", Phase: checks.Health}}},
			Settings: map[string]json.RawMessage{"mailbox": json.RawMessage(stored)},
		}})
		require.NoError(t, err)

		services := []availability.Status{{NeedsTestAccount: true}}
		dropNeedForTestAccount(record, services)
		assert.Equal(t, isNeeded, services[0].NeedsTestAccount, stored)
	}
}

func TestTheRunThatSeesAFaultEndLogsInOnce(t *testing.T) {
	const user = "carbonio-check@example.com"
	state, err := tripstate.BeginLogins(t.TempDir(), []testaccount.Login{{User: user}}, func(platform.SecretRef) (string, error) { return "", nil })
	require.NoError(t, err)

	// The password is wrong, so the account's result is a warning unless a fault explains the refusal.
	countLogins := func(status checks.Status) (logins int) {
		look := func(context.Context, time.Duration, *tripstate.State) (Outcome, error) {
			record := state.Records()[user]
			if record.RefusedAt.IsZero() {
				logins++
				denied := roundtrip.Attempt{Login: roundtrip.Step{At: time.Now(), Outcome: roundtrip.Denied}}
				record.Last = roundtrip.Data{IsRefused: true, Attempts: []roundtrip.Attempt{denied}}
			}

			data, err := json.Marshal(record.Last)
			state.Note(runner.Node{Observations: []checks.Observation{
				{Kind: roundtrip.ProbeKind, Target: checks.Target[json.RawMessage]{Name: user}, Data: data},
			}})
			finding := report.Result{Check: checkid.AccessRoundTrip, Target: user, Status: status, Message: "refused"}
			return Outcome{Report: report.Report{Findings: []report.Result{finding}}}, err
		}

		_, err := notifier{job: Job{Look: look}}.look(t.Context(), 0, state)
		require.NoError(t, err)
		return logins
	}

	assert.Equal(t, []int{1, 0, 1, 0}, xslices.Map([]checks.Status{checks.Skip, checks.Skip, checks.Warn, checks.Warn}, countLogins))
}
