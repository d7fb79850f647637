package reporting

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/availability"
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
