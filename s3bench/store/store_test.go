package store_test

import (
	"bytes"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/fixtures/fakes3"
	"carbonio-check/s3bench/store"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const testRunID = "00112233445566ff"

// foreignKeys belong to someone else, but resemble our keys as closely as possible.
var foreignKeys = []string{
	"mail/msg-1",
	"carbonio-check",
	"carbonio-check/readme",
	"carbonio-check/not-a-run/x",
	"carbonio-check/00112233445566FF/x",
	"carbonio-check/00112233445566ff",
	"carbonio-check/00112233445566ff/",
	"carbonio-check/00112233445566ff/UPPER",
	"carbonio-check/00112233445566ff0/x",
	"xcarbonio-check/00112233445566ff/x",
}

func startFakeS3(t *testing.T, options fakes3.Options) (*fakes3.Server, *store.Store) {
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

// runWithFakeClock calls f in a testing/synctest bubble, where sleeping takes no real time. The fake server takes one
// millisecond for each response.
func runWithFakeClock(t *testing.T, options fakes3.Options, f func(*testing.T, *fakes3.Server, *store.Store)) {
	t.Helper()
	options.InProcess = true
	options.Latency = time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		server, bucket := startFakeS3(t, options)
		f(t, server, bucket)
	})
}

// requireForeignKeysIntact verifies that all foreign keys still exist and that no modifying request named one.
func requireForeignKeysIntact(t *testing.T, server *fakes3.Server, prefix string) {
	t.Helper()
	assert.Subset(t, server.Keys(), foreignKeys)

	for _, m := range server.Mutations() {
		assert.True(t, strings.HasPrefix(m.Key, prefix) && m.Key != prefix, "%s %q", m.Method, m.Key)
		assert.NotContains(t, foreignKeys, m.Key)
	}
}

// ownedLeftovers returns the leftovers that are attributed to carbonio-check.
func ownedLeftovers(leftovers []store.Leftover) []store.Leftover {
	return slices.DeleteFunc(slices.Clone(leftovers), func(l store.Leftover) bool { return l.Foreign != "" })
}

func TestGetStreamsAndRanges(t *testing.T) {
	server, bucket := startFakeS3(t, fakes3.Options{})
	content := make([]byte, 9<<20)
	_, _ = io.ReadFull(store.NewRandomContent(1).Reset(7, int64(len(content))), content)
	server.Put("big", content)

	for _, byteRange := range [][2]int64{{0, -1}, {0, 0}, {5, 9}, {100, -1}} {
		body, _, err := bucket.Get(t.Context(), "big", byteRange[0], byteRange[1])
		require.NoError(t, err)

		got, err := io.ReadAll(body)
		require.NoError(t, err)
		require.NoError(t, body.Close())

		end := byteRange[1] + 1
		if byteRange[1] < 0 {
			end = int64(len(content))
		}

		require.True(t, bytes.Equal(content[byteRange[0]:end], got))
	}
}

// Deviations that the S3 library rejects, but that other S3 clients tolerate, must not be reported as server faults.
func TestToleratesWhatTheLibraryRejects(t *testing.T) {
	tests := map[string]func(http.ResponseWriter, *http.Request) bool{
		"no GetBucketLocation": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(w, r, "location", http.StatusNotImplemented,
				"<Error><Code>NotImplemented</Code></Error>")
		},
		"GetBucketLocation is not found": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(w, r, "location", http.StatusNotFound, "<html>404</html>")
		},
		"GetBucketLocation returns a page": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(w, r, "location", http.StatusOK, "<html></html>")
		},
		"method not allowed": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(w, r, "location", http.StatusMethodNotAllowed, "")
		},
		"no Last-Modified, and odd headers": func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method != http.MethodGet && r.Method != http.MethodHead || r.URL.RawQuery != "" ||
				!strings.HasSuffix(r.URL.Path, "/object") {
				return false
			}

			w.Header().Set("Expires", "0")
			w.Header().Set("X-Amz-Tagging-Count", "none")
			w.Header().Set("Last-Modified", "yesterday")
			_, _ = io.WriteString(w, "content")
			return true
		},
		"odd dates in listings": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(
				w,
				r,
				"list-type",
				http.StatusOK,
				"<ListBucketResult><Contents><Key>object</Key><LastModified>2026-11-27 20:00:00</LastModified></Contents><Contents><Key>b</Key><LastModified></LastModified></Contents></ListBucketResult>",
			)
		},
		"listing in the version 1 format": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(
				w,
				r,
				"list-type",
				http.StatusOK,
				"<ListBucketResult><IsTruncated>true</IsTruncated><Contents><Key>object</Key></Contents></ListBucketResult>",
			)
		},
	}

	for name, intercept := range tests {
		t.Run(name, func(t *testing.T) {
			server, err := fakes3.Start(fakes3.Options{Intercept: intercept})
			require.NoError(t, err)
			defer server.Close()

			server.Put("object", []byte("content"))
			bucket, err := store.Open(store.Config{
				Endpoint:  server.URL(),
				Bucket:    fakes3.DefaultBucket,
				PathStyle: true,
				AccessKey: fakes3.DefaultAccessKey,
				SecretKey: fakes3.DefaultSecretKey,
			})
			require.NoError(t, err)
			defer bucket.Close()
			require.NoError(t, bucket.VerifyAccess(t.Context()))

			objects, err := bucket.List(t.Context(), "object", 1)
			require.NoError(t, err)
			require.Len(t, objects, 1)

			_, err = bucket.Head(t.Context(), "object")
			require.NoError(t, err)
			body, _, err := bucket.Get(t.Context(), "object", 0, -1)
			require.NoError(t, err)

			text, err := io.ReadAll(body)
			require.NoError(t, err)
			require.NoError(t, body.Close())
			assert.Equal(t, "content", string(text))
		})
	}
}

// respondIfQueryHas sends the given response if the request has the query parameter, and reports whether it did.
func respondIfQueryHas(w http.ResponseWriter, r *http.Request, parameter string, status int, body string) bool {
	if !r.URL.Query().Has(parameter) {
		return false
	}
	w.WriteHeader(status)
	_, _ = io.WriteString(w, body)
	return true
}

func TestRandomContentIsSeekableAndUnique(t *testing.T) {
	whole := make([]byte, 100_000)
	_, err := io.ReadFull(store.NewRandomContent(3).Reset(1, 100_000), whole)
	require.NoError(t, err)

	for _, offset := range []int64{0, 1, 15, 16, 17, 4096, 99_999, 100_000} {
		content := store.NewRandomContent(3).Reset(1, 100_000)
		_, err := content.Seek(offset, io.SeekStart)
		require.NoError(t, err)

		rest, err := io.ReadAll(content)
		require.NoError(t, err)
		require.True(t, bytes.Equal(whole[offset:], rest), offset)
	}

	other, err := io.ReadAll(store.NewRandomContent(3).Reset(2, 100_000))
	require.NoError(t, err)
	assert.NotEqual(t, whole[:64], other[:64])
}

func denyActions(actions ...string) func(string) bool {
	return func(action string) bool {
		return slices.Contains(actions, action)
	}
}

// dropFirstRequest returns a hook that breaks the connection on the first request with the given method.
func dropFirstRequest(method string) func(http.ResponseWriter, *http.Request) bool {
	lost := false
	return func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method != method || lost {
			return false
		}
		lost = true
		panic(http.ErrAbortHandler)
	}
}
