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

func startFakeS3(t testing.TB, options fakes3.Options) (*fakes3.Server, *store.Store) {
	t.Helper()
	server, err := fakes3.Start(options)
	require.NoError(t, err)

	for _, key := range foreignKeys {
		server.Put(key, []byte("foreign"))
	}

	config := store.Config{
		Endpoint:  server.URL(),
		Bucket:    fakes3.DefaultBucket,
		Region:    fakes3.DefaultRegion,
		PathStyle: true,
		CAPEM:     server.CAPEM(),
		AccessKey: fakes3.DefaultAccessKey,
		SecretKey: fakes3.DefaultSecretKey,
	}

	if options.InProcess {
		config.Dial = server.Dial
	}

	bucket, err := store.Open(config)
	require.NoError(t, err)
	t.Cleanup(func() {
		bucket.Close()
		server.Close()
	})
	return server, bucket
}

// runWithFakeClock calls f in a testing/synctest bubble, where machine load has no effect and sleeping takes no real
// time. The fake server takes three milliseconds for each response.
func runWithFakeClock(t *testing.T, options fakes3.Options, f func(*testing.T, *fakes3.Server, *store.Store)) {
	t.Helper()
	options.InProcess = true
	options.Latency = 3 * time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		server, bucket := startFakeS3(t, options)
		f(t, server, bucket)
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
	config := s3bench.Config{
		Workload: workload,
		Threads:  []int{1, 3},
		Duration: 30 * time.Millisecond,
		Objects:  80,
		Bytes:    64 << 20,
		Seed:     1,
	}

	if workload == s3bench.WorkloadLadder {
		config.Sizes = []int64{1000, 64 << 10}
	}
	return config
}

func TestCannotHurt(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		server   fakes3.Options
		workload string
		cancel   int  // The run is cancelled after this many requests.
		refused  bool // The run must fail before its first step.
		left     bool // Some objects cannot be deleted, and the result must list them.
		stopped  string
	}{
		"ladder":                 {},
		"ladder over TLS":        {server: fakes3.Options{TLS: true}},
		"mail":                   {workload: s3bench.WorkloadMail},
		"multipart":              {workload: s3bench.WorkloadMultipart},
		"list":                   {workload: s3bench.WorkloadList},
		"versioned":              {server: fakes3.Options{Versioning: true}},
		"mail, versioned":        {workload: s3bench.WorkloadMail, server: fakes3.Options{Versioning: true}},
		"interrupted early":      {cancel: 3},
		"interrupted":            {cancel: 60},
		"interrupted, versioned": {cancel: 60, server: fakes3.Options{Versioning: true}},
		"mail, interrupted":      {workload: s3bench.WorkloadMail, cancel: 100},
		"multipart, interrupted": {workload: s3bench.WorkloadMultipart, cancel: 12},
		"put denied halfway":     {server: fakes3.Options{Deny: denyAfter(50, "s3:PutObject")}},
		"every put denied":       {refused: true, server: fakes3.Options{Deny: denyOnly("s3:PutObject")}},
		"delete denied":          {refused: true, left: true, server: fakes3.Options{Deny: denyOnly("s3:DeleteObject")}},
		"deletes not done":       {refused: true, left: true, server: fakes3.Options{StaleDelete: true}},
		"object lock":            {refused: true, server: fakes3.Options{ObjectLock: true}},
		"object lock that cannot be read": {
			refused: true,
			left:    true,
			server:  fakes3.Options{ObjectLock: true, Deny: denyOnly("s3:GetBucketObjectLockConfiguration")},
		},
		"full":                      {stopped: "the bucket is full", server: fakes3.Options{Capacity: 1 << 20}},
		"full from the beginning":   {refused: true, server: fakes3.Options{Full: true}},
		"throttle storm":            {server: fakes3.Options{Throttle: func(n int) bool { return n%5 == 0 }}},
		"listings denied":           {refused: true, server: fakes3.Options{Deny: denyOnly("s3:ListBucket")}},
		"versions cannot be listed": {server: fakes3.Options{Deny: denyOnly("s3:ListBucketVersions")}},
		"versioned, versions are not shown": {
			server: fakes3.Options{Versioning: true, Deny: denyOnly("s3:ListBucketVersions")},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var interrupt context.CancelFunc
			var requests atomic.Int64
			test.server.Intercept = func(http.ResponseWriter, *http.Request) bool {
				if requests.Add(1) == int64(test.cancel) {
					interrupt()
				}
				return false
			}

			runWithFakeClock(t, test.server, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				interrupt = cancel
				config := smallConfig(cmp.Or(test.workload, s3bench.WorkloadLadder))

				if test.cancel > 0 {
					config.Duration = time.Minute // The step is so long that only the cancellation ends it.
				}

				result, err := s3bench.Run(ctx, bucket, config, nil)
				left := requireForeignKeysIntact(t, server, result.ID)

				if test.refused {
					require.Error(t, err)
					assert.LessOrEqual(t, len(left), 2, "the manifest and the probe at most")
					assert.Equal(t, test.left, len(left) > 0)

					for _, key := range left {
						assert.Contains(t, err.Error(), key)
					}
					return
				}

				if test.cancel > 0 && err != nil {
					assert.ErrorIs(t, err, context.Canceled)
				} else {
					require.NoError(t, err)
				}

				assert.Empty(t, left)
				assert.Empty(t, result.Left)
				assert.Len(t, server.Versions(), len(foreignKeys), "versions and delete markers too")
				assert.Equal(t, test.stopped, result.Stopped)
				assert.Equal(t, test.cancel > 0, ctx.Err() != nil)

				if test.cancel == 0 {
					assert.NotEmpty(t, result.Steps)
				}
			})
		})
	}
}

// If deleting is denied after the run has begun, the run must still end and list every object that it left.
func TestLeftoversAreNamed(t *testing.T) {
	t.Parallel()
	options := fakes3.Options{Deny: denyAfter(1, "s3:DeleteObject")}
	config := s3bench.Config{Sizes: []int64{1000}, Threads: []int{2}, Duration: 200 * time.Millisecond, Objects: 50}

	runWithFakeClock(t, options, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
		result, err := s3bench.Run(t.Context(), bucket, config, nil)
		require.NoError(t, err)

		left := requireForeignKeysIntact(t, server, result.ID)
		assert.NotEmpty(t, left)
		assert.ElementsMatch(t, left, result.Left)
	})
}

// If the byte budget runs out before the last steps, they must be reported as unmeasured rather than as zero.
func TestSpentBudget(t *testing.T) {
	t.Parallel()
	runWithFakeClock(t, fakes3.Options{}, func(t *testing.T, _ *fakes3.Server, bucket *store.Store) {
		result, err := s3bench.Run(t.Context(), bucket, s3bench.Config{
			Sizes:    []int64{64 << 10},
			Threads:  []int{1, 2, 4},
			Duration: 30 * time.Millisecond,
			Bytes:    208 << 10,
		}, nil)
		require.NoError(t, err)

		result.ApplyLimits(s3bench.Limits{Throughput: 1, TTFB: time.Minute, Stability: 1000})
		var page, table bytes.Buffer
		require.NoError(t, s3bench.WriteTTY(&page, result, terminal.Terminal{Width: 200}))
		require.NoError(t, s3bench.WriteCSV(&table, result))
		assert.Contains(t, page.String(), "--bytes 832KiB")
		assert.NotContains(t, page.String(), " 0.00 ")
		assert.NotContains(t, table.String(), ",0,MB/s")
	})
}

// Every throttled or failed request must be counted, and errors must be quoted.
func TestThrottlingAndErrorsAreShown(t *testing.T) {
	t.Parallel()
	const object = "65536/"
	tests := map[string]struct {
		respond func(http.ResponseWriter)
		want    string
	}{
		"throttled": {respondWithError(http.StatusServiceUnavailable, "SlowDown"), `requests? throttled`},
		"denied":    {respondWithError(http.StatusForbidden, "AccessDenied"), `requests? failed: get: AccessDenied`},
		// A client may retry after losing an idle connection, but this connection is lost during a request.
		"connection lost": {
			func(http.ResponseWriter) { panic(http.ErrAbortHandler) },
			`requests? failed: get: the server closed the connection\n`,
		},
		"connection lost during the body": {
			respondWithShortBody("65536"),
			`requests? failed: get: the server closed the connection\n`,
		},
		"too small": {respondWithShortBody("100"), `requests? failed: get: received 100 of 65536 bytes`},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var requests, faults atomic.Int64
			intercept := func(w http.ResponseWriter, r *http.Request) bool {
				if r.Method != http.MethodGet || !strings.Contains(r.URL.Path, object) || requests.Add(1)%4 != 1 {
					return false
				}
				faults.Add(1)
				test.respond(w)
				return true
			}

			options := fakes3.Options{Intercept: intercept}
			runWithFakeClock(t, options, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
				result, err := s3bench.Run(t.Context(), bucket, smallConfig(s3bench.WorkloadLadder), nil)
				require.NoError(t, err)
				assert.Empty(t, requireForeignKeysIntact(t, server, result.ID))

				var throttled, failed int64
				for _, step := range result.Steps {
					throttled += step.Throttled
					failed += step.Errors
					assert.Equal(t, step.Errors > 0, len(step.Samples) > 0)
				}

				assert.NotZero(t, faults.Load())
				assert.Equal(t, faults.Load(), throttled+failed)
				assert.Equal(t, name == "throttled", throttled > 0)

				var b bytes.Buffer
				require.NoError(t, s3bench.WriteTTY(&b, result, terminal.Terminal{Width: 200}))
				assert.Regexp(t, test.want, b.String())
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
			var requests, dropped atomic.Int64
			intercept := func(http.ResponseWriter, *http.Request) bool {
				if requests.Add(1)%4 == 1 {
					dropped.Add(1)
					panic(http.ErrAbortHandler)
				}
				return false
			}

			options := fakes3.Options{Intercept: intercept}
			runWithFakeClock(t, options, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
				result, err := s3bench.Run(t.Context(), bucket, smallConfig(workload), nil)
				require.NoError(t, err)
				assert.Empty(t, requireForeignKeysIntact(t, server, result.ID))
				assert.Empty(t, result.Left)

				var shown int64
				for _, step := range result.Steps {
					shown += step.Errors
				}

				for _, note := range result.Notes {
					more, _ := strconv.Atoi(regexp.MustCompile(`\d+`).FindString(note))
					shown += int64(more)
				}

				assert.Equal(t, dropped.Load(), shown, result.Notes)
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
			intercept := func(_ http.ResponseWriter, r *http.Request) bool {
				if r.Method == http.MethodPut {
					sent.Add(r.ContentLength)
				}
				return false
			}

			options := fakes3.Options{Intercept: intercept}
			runWithFakeClock(t, options, func(t *testing.T, _ *fakes3.Server, bucket *store.Store) {
				config := smallConfig(workload)
				config.Bytes = 40 << 20
				r, err := s3bench.Run(t.Context(), bucket, config, nil)
				require.NoError(t, err)
				assert.LessOrEqual(t, sent.Load(), config.Bytes)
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
			var requests atomic.Int64
			intercept := func(w http.ResponseWriter, r *http.Request) bool {
				if requests.Add(1) <= from || r.Method == http.MethodDelete || r.URL.Query().Has("versions") {
					return false
				}

				w.Header().Set("X-Amz-Request-Id", echo)
				w.Header().Set("Server", echo)
				w.Header().Set("X-Minio-Error-Desc", echo)
				w.WriteHeader(http.StatusBadRequest)
				_, _ = io.WriteString(w,
					"<Error><Code>Bad"+fakes3.DefaultSecretKey+"</Code><Message>"+echo+"\x1b[31m</Message></Error>")
				return true
			}

			options := fakes3.Options{Intercept: intercept}
			runWithFakeClock(t, options, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
				result, err := s3bench.Run(t.Context(), bucket, smallConfig(s3bench.WorkloadLadder), nil)
				requireForeignKeysIntact(t, server, result.ID)

				output := bytes.NewBufferString(errorText(err))
				result.ApplyLimits(s3bench.Limits{Throughput: 100, TTFB: 50 * time.Millisecond, Stability: 2})
				require.NoError(t, s3bench.WriteJSON(output, result))
				require.NoError(t, s3bench.WriteCSV(output, result))
				require.NoError(t, s3bench.WriteHTML(output, result))
				require.NoError(t, s3bench.WriteTTY(output, result, terminal.Terminal{Width: 80}))
				assert.Contains(t, output.String(), "[redacted]", "the server was quoted")

				for _, secret := range []string{
					"fake+s3", "fake%2Bs3", "fake&#43;s3", "Secret=Key", "Secret%3DKey", "AKIDFAKES3",
					"ZmFrZStzMy", "QUtJREZBS0VT", "\x1b",
				} {
					assert.NotContains(t, output.String(), secret)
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
				intercept := func(_ http.ResponseWriter, r *http.Request) bool {
					if r.Method == http.MethodPut && written.Add(1) <= last || written.Load() < last {
						return false
					}
					<-r.Context().Done()
					panic(http.ErrAbortHandler)
				}

				options := fakes3.Options{Intercept: intercept}
				runWithFakeClock(t, options, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
					ctx := t.Context()
					cancel := func() {}
					if deadline > 0 {
						ctx, cancel = context.WithTimeout(ctx, deadline)
					}

					defer cancel()
					began := time.Now()
					result, err := s3bench.Run(ctx, bucket,
						s3bench.Config{Sizes: []int64{1000}, Threads: []int{2}}, nil)

					assert.LessOrEqual(t, time.Since(began), cmp.Or(deadline, 3*time.Minute))
					assert.Subset(t, result.Left, requireForeignKeysIntact(t, server, result.ID))
					assert.NotEmpty(t, result.Left)
					assert.False(t, result.Interrupted)

					if last == 2 { // The first two writes are the manifest and the one-byte test object.
						assert.ErrorContains(t, err,
							"cannot be deleted: delete: the server did not respond in time")
						return
					}

					require.NoError(t, err)
					assert.Equal(t, "the server had not responded by the deadline", result.Stopped)
				})
			})
		}
	}
}

// If the server dies during a run, only the requests fail and the run still returns a result.
func TestServerDies(t *testing.T) {
	t.Parallel()
	runWithFakeClock(t, fakes3.Options{}, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
		time.AfterFunc(40*time.Millisecond, func() { server.Close() })
		c := smallConfig(s3bench.WorkloadLadder)
		c.Objects = 1000
		began := time.Now()
		result, err := s3bench.Run(t.Context(), bucket, c, nil)

		assert.Less(t, time.Since(began), time.Minute)
		require.NoError(t, err)
		assert.NotEmpty(t, result.Left, "a dead server cannot delete objects")
		assert.Equal(t, "the server no longer responds", result.Stopped)
	})
}

// Objects must be streamed, so 64 threads with 8 MiB objects may use only a fraction of 512 MiB of memory.
func TestSlowMemory(t *testing.T) {
	bucket, stop := openSinkStore(t)
	defer stop()

	// Only live memory is measured, because under the race detector sync.Pool discards items and so creates garbage.
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	var peak uint64
	var mu sync.Mutex

	watch := func(s3bench.ProgressUpdate) {
		mu.Lock()
		defer mu.Unlock()
		metrics.Read(heap)
		peak = max(peak, heap[0].Value.Uint64())
	}

	_, err := s3bench.Run(t.Context(), bucket, s3bench.Config{
		Sizes:    []int64{8 << 20},
		Threads:  []int{64},
		Duration: time.Second,
		Bytes:    4 << 30,
		Seed:     1,
	}, watch)
	require.NoError(t, err)
	require.NotZero(t, peak)

	t.Logf("the heap held %d MiB at most, the server's included", peak>>20)
	assert.Less(t, peak, uint64(100<<20))
}

// openSinkStore returns a store on a server that keeps nothing. The usual fake server would add its own memory to the
// measurement.
func openSinkStore(t testing.TB) (*store.Store, func()) {
	t.Helper()
	server := startSinkServer()
	bucket, err := store.Open(store.Config{
		Endpoint:  server.URL,
		Bucket:    "bucket",
		Region:    "us-east-1",
		PathStyle: true,
		AccessKey: "AKIDFAKES3",
		SecretKey: fakes3.DefaultSecretKey,
	})
	require.NoError(t, err)
	return bucket, func() {
		bucket.Close()
		server.Close()
	}
}

func TestConfig(t *testing.T) {
	require.NoError(t, s3bench.Config{}.WithDefaults().Validate())

	tests := map[string]s3bench.Config{
		"workload":               {Workload: "other"},
		"no thread":              {Threads: []int{0}},
		"too many":               {Threads: []int{100_000}},
		"no size":                {Sizes: []int64{0}},
		"huge":                   {Sizes: []int64{1 << 40}},
		"time":                   {Duration: -1},
		"objects":                {Objects: -1},
		"bytes":                  {Bytes: -1},
		"mail has its own sizes": {Workload: s3bench.WorkloadMail, Sizes: []int64{1}},
	}

	for name, config := range tests {
		assert.Error(t, config.WithDefaults().Validate(), name)
	}
	assert.Equal(t, []int{2, 4}, s3bench.Config{Threads: []int{4, 2, 4}}.WithDefaults().Threads)
}

func TestSlowObjectLockWhenAllowed(t *testing.T) {
	t.Parallel()
	runWithFakeClock(t, fakes3.Options{ObjectLock: true}, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
		c := smallConfig(s3bench.WorkloadLadder)
		c.AllowObjectLock = true
		r, err := s3bench.Run(t.Context(), bucket, c, nil)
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
