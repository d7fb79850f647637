package mesh

import (
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestObserveWaitsForTheFirstRunOfACheck(t *testing.T) {
	const (
		catalog  = `[{"Node":"a","CheckID":"c","Status":"critical","Output":"an old failure","ServiceName":"s","Type":%q}]`
		notRun   = `"Status":"critical","Output":""`
		passed   = `"Status":"passing","Output":"TCP connect 127.0.0.1:21000: Success"`
		refused  = `"Status":"critical","Output":"dial tcp 127.0.0.1:21000: connect: connection refused"`
		firstTry = 40 // The probe's request after eight seconds.
	)

	for _, test := range []struct {
		kind, interval, later string
		isPending             bool
		firstRun              firstRun
	}{
		{"tcp", "10s", passed, true, firstRunPassed},
		{"tcp", "10s", refused, false, ""},
		{"tcp", "10s", notRun, true, ""},
		{"tcp", "1m0s", passed, true, firstRunDue},
		{"tcp", "1m1s", passed, true, ""},
		{"tcp", "", passed, true, ""},
		{"alias", "", passed, true, firstRunPassed},
	} {
		var requests atomic.Int32
		report := observeStallingAgent(t, func(path string) string {
			switch path {
			case "/v1/health/state/any":
				return httpResponse(fmt.Sprintf(catalog, test.kind))
			case "/v1/agent/checks":
				state := notRun
				if requests.Add(1) > firstTry {
					state = test.later
				}
				return httpResponse(fmt.Sprintf(`{"c":{"Node":"a","Interval":%q,%s}}`, test.interval, state))
			}
			return httpResponse(healthyBodies[path])
		})

		require.Len(t, report.Services.Value.Failing, 1)
		check := report.Services.Value.Failing[0]
		assert.Equal(t, test.isPending, check.Pending, test)
		assert.Equal(t, test.firstRun, check.FirstRun, test)
	}
}

func TestSecondRegistrationKeepsACheckDue(t *testing.T) {
	var requests atomic.Int32
	report := observeStallingAgent(t, func(path string) string {
		switch path {
		case "/v1/health/state/any":
			return httpResponse(`[{"Node":"a","CheckID":"c","Status":"critical","ServiceName":"s","Type":"tcp"}]`)
		case "/v1/agent/checks":
			output := "TCP connect 127.0.0.1:21001: Success"
			if requests.Add(1) > 10 {
				output = ""
			}
			return httpResponse(fmt.Sprintf(`{"c":{"Node":"a","Interval":"10s"},"other":{"Node":"a","Output":%q}}`, output))
		}
		return httpResponse(healthyBodies[path])
	})

	require.Len(t, report.Services.Value.Failing, 1)
	assert.Equal(t, firstRunDue, report.Services.Value.Failing[0].FirstRun)
}
