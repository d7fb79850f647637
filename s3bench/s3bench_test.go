package s3bench_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakes3"
	"carbonio-check/report/terminal"
	"carbonio-check/s3bench"
	"carbonio-check/s3bench/store"
)

func TestMain(m *testing.M) { checkstest.Main(m) }

// foreignKeys belong to someone else. Some of them resemble our keys as closely as possible.
var foreignKeys = []string{
	"mail/msg-1", "carbonio-check/readme", "carbonio-check/not-a-run/1", "carbonio-check/00112233445566FF/1",
	"carbonio-check/ffeeddccbbaa9988/65536/1", // This key belongs to another run, which may still be in progress.
	"65536/1", "probe",
}

func startFakeS3(t testing.TB, o fakes3.Options) (*fakes3.Server, *store.Store) {
	t.Helper()
	server, err := fakes3.Start(o)
	require.NoError(t, err)

	for _, key := range foreignKeys {
		server.Put(key, []byte("foreign"))
	}

	c := store.Config{
		Endpoint: server.URL(), Bucket: fakes3.DefaultBucket, Region: fakes3.DefaultRegion, PathStyle: true,
		CAPEM: server.CAPEM(), AccessKey: fakes3.DefaultAccessKey, SecretKey: fakes3.DefaultSecretKey,
	}
	if o.InProcess {
		c.Dial = server.Dial
	}

	s, err := store.Open(c)
	require.NoError(t, err)
	t.Cleanup(func() { s.Close(); server.Close() })
	return server, s
}

// runWithFakeClock calls f in a testing/synctest bubble, where machine load has no effect and sleeping takes no real
// time. The fake server takes three milliseconds for each response.
func runWithFakeClock(t *testing.T, o fakes3.Options, f func(*testing.T, *fakes3.Server, *store.Store)) {
	t.Helper()
	o.InProcess, o.Latency = true, 3*time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		server, s := startFakeS3(t, o)
		f(t, server, s)
	})
}

// requireForeignKeysIntact verifies that all modifying requests stayed below the run's prefix and that all foreign
// keys still exist. It returns the other keys in the bucket.
func requireForeignKeysIntact(t *testing.T, server *fakes3.Server, run string) (left []string) {
	t.Helper()
	prefix := "carbonio-check/" + run + "/"
	for _, m := range server.Mutations() {
		require.True(t, strings.HasPrefix(m.Key, prefix) && m.Key != prefix, "%s %q", m.Method, m.Key)
	}

	keys := server.Keys()
	require.Subset(t, keys, foreignKeys)
	return slices.DeleteFunc(keys, func(k string) bool { return slices.Contains(foreignKeys, k) })
}

// smallConfig returns the configuration for a run of a few hundred requests.
func smallConfig(workload string) s3bench.Config {
	c := s3bench.Config{Workload: workload, Threads: []int{1, 3}, Duration: 30 * time.Millisecond, Objects: 80, Bytes: 64 << 20, Seed: 1}
	if workload == s3bench.WorkloadLadder {
		c.Sizes = []int64{1000, 64 << 10}
	}
	return c
}

func TestCannotHurt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		server   fakes3.Options
		workload string
		cancel   int  // The run is cancelled after this many requests.
		refused  bool // The run must fail before its first step.
		left     bool // Some objects cannot be deleted, and the result must list them.
		stopped  string
	}{
		"ladder":                            {},
		"ladder over TLS":                   {server: fakes3.Options{TLS: true}},
		"mail":                              {workload: s3bench.WorkloadMail},
		"multipart":                         {workload: s3bench.WorkloadMultipart},
		"list":                              {workload: s3bench.WorkloadList},
		"versioned":                         {server: fakes3.Options{Versioning: true}},
		"mail, versioned":                   {workload: s3bench.WorkloadMail, server: fakes3.Options{Versioning: true}},
		"interrupted early":                 {cancel: 3},
		"interrupted":                       {cancel: 60},
		"interrupted, versioned":            {cancel: 60, server: fakes3.Options{Versioning: true}},
		"mail, interrupted":                 {workload: s3bench.WorkloadMail, cancel: 100},
		"multipart, interrupted":            {workload: s3bench.WorkloadMultipart, cancel: 12},
		"put denied halfway":                {server: fakes3.Options{Deny: denyAfter(50, "s3:PutObject")}},
		"every put denied":                  {refused: true, server: fakes3.Options{Deny: denyOnly("s3:PutObject")}},
		"delete denied":                     {refused: true, left: true, server: fakes3.Options{Deny: denyOnly("s3:DeleteObject")}},
		"deletes not done":                  {refused: true, left: true, server: fakes3.Options{StaleDelete: true}},
		"object lock":                       {refused: true, server: fakes3.Options{ObjectLock: true}},
		"object lock that cannot be read":   {refused: true, left: true, server: fakes3.Options{ObjectLock: true, Deny: denyOnly("s3:GetBucketObjectLockConfiguration")}},
		"full":                              {stopped: "the bucket is full", server: fakes3.Options{Capacity: 1 << 20}},
		"full from the beginning":           {refused: true, server: fakes3.Options{Full: true}},
		"throttle storm":                    {server: fakes3.Options{Throttle: func(n int) bool { return n%5 == 0 }}},
		"listings denied":                   {refused: true, server: fakes3.Options{Deny: denyOnly("s3:ListBucket")}},
		"versions cannot be listed":         {server: fakes3.Options{Deny: denyOnly("s3:ListBucketVersions")}},
		"versioned, versions are not shown": {server: fakes3.Options{Versioning: true, Deny: denyOnly("s3:ListBucketVersions")}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var interrupt context.CancelFunc
			var requests atomic.Int64
			c.server.Intercept = func(http.ResponseWriter, *http.Request) bool {
				if requests.Add(1) == int64(c.cancel) {
					interrupt()
				}
				return false
			}
			runWithFakeClock(t, c.server, func(t *testing.T, server *fakes3.Server, s *store.Store) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				interrupt = cancel
				config := smallConfig(cmp.Or(c.workload, s3bench.WorkloadLadder))
				if c.cancel > 0 {
					config.Duration = time.Minute // The step is so long that only the cancellation ends it.
				}
				r, err := s3bench.Run(ctx, s, config, nil)
				left := requireForeignKeysIntact(t, server, r.ID)
				if c.refused {
					require.Error(t, err)
					assert.LessOrEqual(t, len(left), 2, "the manifest and the probe at most")
					assert.Equal(t, c.left, len(left) > 0)
					for _, key := range left {
						assert.Contains(t, err.Error(), key)
					}
					return
				}
				if c.cancel > 0 && err != nil {
					assert.ErrorIs(t, err, context.Canceled)
				} else {
					require.NoError(t, err)
				}
				assert.Empty(t, left)
				assert.Empty(t, r.Left)
				assert.Len(t, server.Versions(), len(foreignKeys), "versions and delete markers too")
				assert.Equal(t, c.stopped, r.Stopped)
				assert.Equal(t, c.cancel > 0, ctx.Err() != nil)
				if c.cancel == 0 {
					assert.NotEmpty(t, r.Steps)
				}
			})
		})
	}
}

// If deleting is denied after the run has begun, the run must still end and list every object that it left.
func TestLeftoversAreNamed(t *testing.T) {
	t.Parallel()
	runWithFakeClock(t, fakes3.Options{Deny: denyAfter(1, "s3:DeleteObject")}, func(t *testing.T, server *fakes3.Server, s *store.Store) {
		r, err := s3bench.Run(t.Context(), s, s3bench.Config{Sizes: []int64{1000}, Threads: []int{2}, Duration: 200 * time.Millisecond, Objects: 50}, nil)
		require.NoError(t, err)

		left := requireForeignKeysIntact(t, server, r.ID)
		assert.NotEmpty(t, left)
		assert.ElementsMatch(t, left, r.Left)
	})
}

// If the byte budget runs out before the last steps, they must be reported as unmeasured rather than as zero.
func TestSpentBudget(t *testing.T) {
	t.Parallel()
	runWithFakeClock(t, fakes3.Options{}, func(t *testing.T, _ *fakes3.Server, s *store.Store) {
		r, err := s3bench.Run(t.Context(), s, s3bench.Config{Sizes: []int64{64 << 10}, Threads: []int{1, 2, 4}, Duration: 30 * time.Millisecond, Bytes: 208 << 10}, nil)
		require.NoError(t, err)
		r.ApplyLimits(s3bench.Limits{Throughput: 1, TTFB: time.Minute, Stability: 1000})
		var page, table bytes.Buffer
		require.NoError(t, s3bench.WriteTTY(&page, r, terminal.Terminal{Width: 200}))
		require.NoError(t, s3bench.WriteCSV(&table, r))
		assert.Contains(t, page.String(), "--bytes 832KiB")
		assert.NotContains(t, page.String(), " 0.00 ")
		assert.NotContains(t, table.String(), ",0,MB/s")
	})
}

// Every throttled or failed request must be counted, and errors must be quoted.
func TestThrottlingAndErrorsAreShown(t *testing.T) {
	t.Parallel()
	const object = "65536/"
	for name, c := range map[string]struct {
		harm func(http.ResponseWriter)
		want string
	}{
		"throttled": {respondWithError(http.StatusServiceUnavailable, "SlowDown"), `× throttled`},
		"denied":    {respondWithError(http.StatusForbidden, "AccessDenied"), `× failed: get: AccessDenied`},
		// A client may retry after losing an idle connection, but this connection is lost during a request.
		"broken off":               {func(http.ResponseWriter) { panic(http.ErrAbortHandler) }, `× failed: get: the server closed the connection\n`},
		"broken off in the middle": {respondWithShortBody("65536"), `× failed: get: the server closed the connection\n`},
		"too small":                {respondWithShortBody("100"), `× failed: get: received 100 bytes of an object of 65536`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var n, harmed atomic.Int64
			runWithFakeClock(t, fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				if r.Method != http.MethodGet || !strings.Contains(r.URL.Path, object) || n.Add(1)%4 != 1 {
					return false
				}
				harmed.Add(1)
				c.harm(w)
				return true
			}}, func(t *testing.T, server *fakes3.Server, s *store.Store) {
				r, err := s3bench.Run(t.Context(), s, smallConfig(s3bench.WorkloadLadder), nil)
				require.NoError(t, err)
				assert.Empty(t, requireForeignKeysIntact(t, server, r.ID))
				var throttled, failed int64
				for _, step := range r.Steps {
					throttled += step.Throttled
					failed += step.Errors
					assert.Equal(t, step.Errors > 0, len(step.Samples) > 0)
				}
				assert.NotZero(t, harmed.Load())
				assert.Equal(t, harmed.Load(), throttled+failed)
				assert.Equal(t, name == "throttled", throttled > 0)
				var b bytes.Buffer
				require.NoError(t, s3bench.WriteTTY(&b, r, terminal.Terminal{Width: 200}))
				assert.Regexp(t, c.want, b.String())
			})
		})
	}
}

// If a storage drops every fourth request, each loss must be reported, even if the request was repeated, and no
// object may be left behind.
func TestEveryLostConnectionIsShown(t *testing.T) {
	t.Parallel()
	for _, workload := range s3bench.Workloads {
		t.Run(workload, func(t *testing.T) {
			t.Parallel()
			var n, dropped atomic.Int64
			runWithFakeClock(t, fakes3.Options{Intercept: func(http.ResponseWriter, *http.Request) bool {
				if n.Add(1)%4 == 1 {
					dropped.Add(1)
					panic(http.ErrAbortHandler)
				}
				return false
			}}, func(t *testing.T, server *fakes3.Server, s *store.Store) {
				r, err := s3bench.Run(t.Context(), s, smallConfig(workload), nil)
				require.NoError(t, err)
				assert.Empty(t, requireForeignKeysIntact(t, server, r.ID))
				assert.Empty(t, r.Left)
				var shown int64
				for _, step := range r.Steps {
					shown += step.Errors
				}
				for _, note := range r.Notes {
					more, _ := strconv.Atoi(regexp.MustCompile(`\d+`).FindString(note))
					shown += int64(more)
				}
				assert.Equal(t, dropped.Load(), shown, r.Notes)
			})
		})
	}
}

func respondWithError(status int, code string) func(http.ResponseWriter) {
	return func(w http.ResponseWriter) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, "<Error><Code>"+code+"</Code></Error>")
	}
}

// respondWithShortBody returns a handler that sends only 100 bytes of an object, with the given Content-Length.
func respondWithShortBody(length string) func(http.ResponseWriter) {
	return func(w http.ResponseWriter) {
		w.Header().Set("Content-Length", length)
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		_, _ = w.Write(make([]byte, 100))
		if length != "100" {
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}
	}
}

func TestSlowBytesAreNeverExceeded(t *testing.T) {
	t.Parallel()
	for _, workload := range s3bench.Workloads {
		t.Run(workload, func(t *testing.T) {
			var sent atomic.Int64
			runWithFakeClock(t, fakes3.Options{Intercept: func(_ http.ResponseWriter, r *http.Request) bool {
				if r.Method == http.MethodPut {
					sent.Add(r.ContentLength)
				}
				return false
			}}, func(t *testing.T, _ *fakes3.Server, s *store.Store) {
				c := smallConfig(workload)
				c.Bytes = 40 << 20
				r, err := s3bench.Run(t.Context(), s, c, nil)
				require.NoError(t, err)
				assert.LessOrEqual(t, sent.Load(), c.Bytes)
				assert.Equal(t, sent.Load(), r.Written)
			})
		})
	}
}

// No credential may appear in the output, even if the server echoes it in every encoding.
func TestNoSecretIsShown(t *testing.T) {
	t.Parallel()
	echo := strings.Join([]string{
		fakes3.DefaultSecretKey, url.QueryEscape(fakes3.DefaultSecretKey), fakes3.DefaultAccessKey,
		base64.StdEncoding.EncodeToString([]byte(fakes3.DefaultAccessKey + ":" + fakes3.DefaultSecretKey)),
	}, " ")
	for name, from := range map[string]int64{"from the beginning": 0, "in the middle": 30} {
		t.Run(name, func(t *testing.T) {
			var n atomic.Int64
			runWithFakeClock(t, fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				if n.Add(1) <= from || r.Method == http.MethodDelete || r.URL.Query().Has("versions") {
					return false
				}
				w.Header().Set("X-Amz-Request-Id", echo)
				w.Header().Set("Server", echo)
				w.Header().Set("X-Minio-Error-Desc", echo)
				w.WriteHeader(http.StatusBadRequest)
				_, _ = io.WriteString(w, "<Error><Code>Bad"+fakes3.DefaultSecretKey+"</Code><Message>"+echo+"\x1b[31m</Message></Error>")
				return true
			}}, func(t *testing.T, server *fakes3.Server, s *store.Store) {
				r, err := s3bench.Run(t.Context(), s, smallConfig(s3bench.WorkloadLadder), nil)
				requireForeignKeysIntact(t, server, r.ID)
				said := bytes.NewBufferString(errorText(err))
				r.ApplyLimits(s3bench.Limits{Throughput: 100, TTFB: 50 * time.Millisecond, Stability: 2})
				require.NoError(t, s3bench.WriteJSON(said, r))
				require.NoError(t, s3bench.WriteCSV(said, r))
				require.NoError(t, s3bench.WriteHTML(said, r))
				require.NoError(t, s3bench.WriteTTY(said, r, terminal.Terminal{Width: 80}))
				assert.Contains(t, said.String(), "[redacted]", "the server was quoted")
				for _, secret := range []string{"fake+s3", "fake%2Bs3", "fake&#43;s3", "Secret=Key", "Secret%3DKey", "AKIDFAKES3", "ZmFrZStzMy", "QUtJREZBS0VT", "\x1b"} {
					assert.NotContains(t, said.String(), secret)
				}
			})
		})
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// If the storage freezes at any point, the run must still end by its deadline and list the objects that it left.
func TestFrozen(t *testing.T) {
	t.Parallel()
	for _, deadline := range []time.Duration{5 * time.Second, time.Minute, 0} {
		for _, last := range []int64{2, 3, 50} {
			t.Run(fmt.Sprintf("%v after %d objects", deadline, last), func(t *testing.T) {
				t.Parallel()
				var written atomic.Int64
				runWithFakeClock(t, fakes3.Options{Intercept: func(_ http.ResponseWriter, r *http.Request) bool {
					if r.Method == http.MethodPut && written.Add(1) <= last || written.Load() < last {
						return false
					}
					<-r.Context().Done()
					panic(http.ErrAbortHandler)
				}}, func(t *testing.T, server *fakes3.Server, s *store.Store) {
					ctx, cancel := t.Context(), func() {}
					if deadline > 0 {
						ctx, cancel = context.WithTimeout(ctx, deadline)
					}
					defer cancel()
					began := time.Now()
					r, err := s3bench.Run(ctx, s, s3bench.Config{Sizes: []int64{1000}, Threads: []int{2}}, nil)
					assert.LessOrEqual(t, time.Since(began), cmp.Or(deadline, 3*time.Minute))
					assert.Subset(t, r.Left, requireForeignKeysIntact(t, server, r.ID))
					assert.NotEmpty(t, r.Left)
					assert.False(t, r.Interrupted)
					if last == 2 { // The first two writes are the manifest and the one-byte test object.
						assert.ErrorContains(t, err, "cannot be deleted again: delete: the server did not respond in time")
						return
					}
					require.NoError(t, err)
					assert.Equal(t, "the time was up, and the server had not responded", r.Stopped)
				})
			})
		}
	}
}

// If the server dies during a run, only the requests fail and the run still returns a result.
func TestServerDies(t *testing.T) {
	t.Parallel()
	runWithFakeClock(t, fakes3.Options{}, func(t *testing.T, server *fakes3.Server, s *store.Store) {
		time.AfterFunc(40*time.Millisecond, func() { server.Close() })
		c := smallConfig(s3bench.WorkloadLadder)
		c.Objects = 1000
		began := time.Now()
		r, err := s3bench.Run(t.Context(), s, c, nil)
		assert.Less(t, time.Since(began), time.Minute)
		require.NoError(t, err)
		assert.NotEmpty(t, r.Left, "nobody is there to delete anything")
		assert.Equal(t, "the server no longer responds", r.Stopped)
	})
}

// Objects must be streamed, so 64 threads with 8 MiB objects may use only a fraction of 512 MiB of memory.
func TestSlowMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("moves gigabytes")
	}

	s, stop := openSinkStore(t)
	defer stop()
	// Only live memory is measured, because under the race detector sync.Pool discards items and so creates garbage.
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	var most uint64
	var mu sync.Mutex
	watch := func(s3bench.ProgressUpdate) {
		mu.Lock()
		defer mu.Unlock()
		metrics.Read(heap)
		most = max(most, heap[0].Value.Uint64())
	}

	_, err := s3bench.Run(t.Context(), s, s3bench.Config{
		Sizes: []int64{8 << 20}, Threads: []int{64}, Duration: time.Second, Bytes: 4 << 30, Seed: 1,
	}, watch)
	require.NoError(t, err)
	require.NotZero(t, most)
	t.Logf("the heap held %d MiB at most, the server's included", most>>20)
	assert.Less(t, most, uint64(100<<20))
}

// openSinkStore returns a store on a server that keeps nothing. The usual fake server would add its own memory to the
// measurement.
func openSinkStore(t testing.TB) (*store.Store, func()) {
	t.Helper()
	server := startSinkServer()
	s, err := store.Open(store.Config{Endpoint: server.URL, Bucket: "bucket", Region: "us-east-1", PathStyle: true, AccessKey: "AKIDFAKES3", SecretKey: fakes3.DefaultSecretKey})
	require.NoError(t, err)
	return s, func() { s.Close(); server.Close() }
}

func TestConfig(t *testing.T) {
	require.NoError(t, s3bench.Config{}.WithDefaults().Validate())

	for name, c := range map[string]s3bench.Config{
		"workload": {Workload: "other"}, "no thread": {Threads: []int{0}}, "too many": {Threads: []int{100_000}},
		"no size": {Sizes: []int64{0}}, "huge": {Sizes: []int64{1 << 40}}, "time": {Duration: -1}, "objects": {Objects: -1}, "bytes": {Bytes: -1},
		"mail has its own sizes": {Workload: s3bench.WorkloadMail, Sizes: []int64{1}},
	} {
		assert.Error(t, c.WithDefaults().Validate(), name)
	}
	assert.Equal(t, []int{2, 4}, s3bench.Config{Threads: []int{4, 2, 4}}.WithDefaults().Threads)
}

func TestSlowObjectLockWhenAllowed(t *testing.T) {
	t.Parallel()
	runWithFakeClock(t, fakes3.Options{ObjectLock: true}, func(t *testing.T, server *fakes3.Server, s *store.Store) {
		c := smallConfig(s3bench.WorkloadLadder)
		c.AllowObjectLock = true
		r, err := s3bench.Run(t.Context(), s, c, nil)
		require.NoError(t, err)
		requireForeignKeysIntact(t, server, r.ID)
		assert.NotEmpty(t, r.Left)
	})
}

// denyAfter returns a policy that denies an action after it has been allowed n times.
func denyAfter(n int64, action string) func(string) bool {
	var done atomic.Int64
	return func(a string) bool { return a == action && done.Add(1) > n }
}

func denyOnly(action string) func(string) bool {
	return func(a string) bool { return a == action }
}
