package s3

import (
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakes3"
)

func TestWriteTime(t *testing.T) {
	tests := map[string]struct {
		delay  time.Duration
		isOnce bool
		want   checks.Status
	}{
		"at the limit":          {delay: time.Second, want: checks.Pass},
		"one slow write":        {delay: 5 * time.Second, isOnce: true, want: checks.Pass},
		"every write is slow":   {delay: 3 * time.Second, want: checks.Warn},
		"first write times out": {delay: 6 * time.Second, want: checks.Warn},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				delayWrites := func(_ http.ResponseWriter, r *http.Request) bool {
					if r.Method == http.MethodPut && (!test.isOnce || time.Since(start) < test.delay) {
						time.Sleep(test.delay)
					}
					return false
				}

				server := startFakeS3(t, fakes3.Options{InProcess: true, Intercept: delayWrites})
				mailstore := newTestMailstore(t, server, "mbox1.example.com", nil)
				mailstore.host.Network = checkstest.FakeNetwork{DialFunc: server.Dial}

				observations := runProbes(t.Context(), t, mailstore, bucketProbe)
				findings, _ := judge(mailstore.scope, checks.NewObservations(observations))

				i := slices.IndexFunc(findings, func(finding checks.Finding) bool { return finding.Check == writeTimeCheck })
				require.Equal(t, test.want, findings[i].Status, findings[i].Message)
			})
		})
	}
}
