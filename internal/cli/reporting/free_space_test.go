package reporting

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/storage"
	"carbonio-check/history"
	"carbonio-check/internal/model/growth"
	"carbonio-check/report"
	"carbonio-check/runner"
)

func TestForecastOfFreeSpace(t *testing.T) {
	today := time.Date(2026, 12, 30, 6, 0, 0, 0, time.UTC)
	stateDir := t.TempDir()
	store, err := history.Open(stateDir)
	require.NoError(t, err)
	defer store.Close()

	for daysAgo := 7; daysAgo > 0; daysAgo-- { // The node had a short name then.
		require.NoError(t, store.Save(history.Run{
			Schema:   history.Schema,
			Started:  today.AddDate(0, 0, -daysAgo),
			Nodes:    []string{"mail"},
			Measured: []history.Measurement{{Metric: growth.Metric, Target: "/opt", Vantage: "mail", Value: 24e9 + 3.9e9*float64(daysAgo)}},
		}))
	}

	suite, err := checks.Assemble(storage.Module)
	require.NoError(t, err)
	judge := func(totalGB int, isScheduled bool) report.Result {
		record := runner.MergedRun{
			Run:   runner.RunInfo{Started: today},
			Scope: checks.Scope{Vantages: []checks.Vantage{{Node: "mail.example.com", Phase: checks.Health}}},
			Observations: []checks.Observation{{
				Subject: "storage",
				Kind:    "filesystem",
				Vantage: "mail.example.com",
				Target:  checks.Target[json.RawMessage]{Name: "/opt", Ask: []byte(`{"device": "8:17"}`)},
				Data:    fmt.Appendf(nil, `{"total": %d000000000, "free": 24000000000}`, totalGB),
			}},
		}
		findings := Build(suite, record, nil, Options{ChangesOnly: isScheduled, StateDir: stateDir}).Findings
		return findings[slices.IndexFunc(findings, func(r report.Result) bool { return r.Check == checks.StorageSpaceID })]
	}

	assert.Equal(t, checks.Pass, judge(100, false).Status)
	plain := judge(1000, false)
	assert.Equal(t, "/opt has only 2.4% of its space free, and the minimum is 10%", plain.Message)

	for _, totalGB := range []int{100, 1000} { // above and below the threshold
		forecast := judge(totalGB, true)
		assert.Equal(t, checks.Warn, forecast.Status)
		assert.Equal(t, "/opt has grown by 3.9 GB a day for a week, and will be full on 2027-01-05", forecast.Message)
		assert.Equal(t, plain.Fingerprint, forecast.Fingerprint)
	}
}
