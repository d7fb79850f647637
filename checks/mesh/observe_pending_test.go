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
		catalog  = `[{"Node":"a","CheckID":"c","Status":"critical","Output":"","ServiceName":"s","Type":"tcp"}]`
		notRun   = `"Status":"critical","Output":""`
		passed   = `"Status":"passing","Output":"TCP connect 127.0.0.1:21000: Success"`
		refused  = `"Status":"critical","Output":"dial tcp 127.0.0.1:21000: connect: connection refused"`
		firstTry = 40 // The probe's request after eight seconds.
	)

	for _, test := range []struct {
		interval, later string
		isPending       bool
		firstRun        firstRun
	}{
		{"10s", passed, true, firstRunPassed},
		{"10s", refused, false, ""},
		{"10s", notRun, true, ""},
		{"1m0s", passed, true, firstRunDue},
		{"1m1s", passed, true, ""},
		{"", passed, true, ""},
	} {
		var requests atomic.Int32
		report := observeStallingAgent(t, func(path string) string {
			switch path {
			case "/v1/health/state/any":
				return httpResponse(catalog)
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
