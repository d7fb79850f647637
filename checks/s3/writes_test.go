package s3

import (
	"io"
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
		"at the limit":             {delay: time.Second, want: checks.Pass},
		"one slow write":           {delay: 5 * time.Second, isOnce: true, want: checks.Pass},
		"every write is slow":      {delay: 3 * time.Second, want: checks.Warn},
		"every write is very slow": {delay: 6 * time.Second, want: checks.Warn},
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

// However the writes fail, the bucket gets one failure, and no write gets a time.
func TestNoWriteSucceeds(t *testing.T) {
	hang := func(_ http.ResponseWriter, r *http.Request) bool {
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
		return true
	}
	failLate := func(w http.ResponseWriter, r *http.Request) bool {
		time.Sleep(10 * time.Second) // SeaweedFS 4.18 takes at least this long without a writable volume.
		return refuseRequests("", 500, "InternalError", "").Intercept(w, r)
	}

	tests := map[string]struct {
		write       func(http.ResponseWriter, *http.Request) bool
		readLatency time.Duration
		want        string
	}{
		"no response":       {write: hang, want: "fail s3.bucket"},
		"a late error":      {write: failLate, want: "fail s3.bucket"},
		"a lost connection": {write: func(http.ResponseWriter, *http.Request) bool { panic(http.ErrAbortHandler) }, want: "fail s3.bucket"},
		"a bare 404":        {write: func(w http.ResponseWriter, _ *http.Request) bool { return writeResponse(w, 404, "") }, want: "fail s3.bucket"},
		"a slow link":       {write: hang, readLatency: 2 * time.Second},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				findings := judgeInProcess(t, fakes3.Options{Latency: test.readLatency, Intercept: func(w http.ResponseWriter, r *http.Request) bool {
					return r.Method == http.MethodPut && test.write(w, r)
				}})

				require.Equal(t, test.want, listWithStatus(findings, checks.Fail, checks.Warn))
				require.Equal(t, test.want == "", listWithStatus(findings, checks.Unknown) != "")
				require.NotRegexp(t, `takes|s3_write_seconds`, checkstest.RenderFindings(findings))
			})
		})
	}
}
