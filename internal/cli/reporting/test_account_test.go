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
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/x/xslices"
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
	state, turn := tripstate.New(t.TempDir(), false, nil), roundtrip.Turn{User: user}

	// The password is wrong, so the account's result is a warning unless a fault explains the refusal.
	countLogins := func(status checks.Status) (logins int) {
		look := func(ctx context.Context, _ time.Duration) (Outcome, error) {
			record, err := state.Begin(ctx, turn)
			require.NoError(t, err)
			if record.RefusedAt.IsZero() {
				logins++
				denied := roundtrip.Attempt{Login: roundtrip.Step{At: time.Now(), Outcome: roundtrip.Denied}}
				record.Last = roundtrip.Data{IsRefused: true, Attempts: []roundtrip.Attempt{denied}}
			}

			state.End(turn, record.Last, true)
			finding := report.Result{Check: checkid.AccessRoundTrip, Target: user, Status: status, Message: "refused"}
			return Outcome{Report: report.Report{Findings: []report.Result{finding}}}, nil
		}

		_, err := notifier{job: Job{Look: look, RoundTrips: state}}.look(t.Context(), 0)
		require.NoError(t, err)
		return logins
	}

	assert.Equal(t, []int{1, 0, 1, 0}, xslices.Map([]checks.Status{checks.Skip, checks.Skip, checks.Warn, checks.Warn}, countLogins))
}
