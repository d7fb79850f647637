package store_test

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakes3"
	"carbonio-check/s3bench/store"
)

func TestNamespaceLeavesNothing(t *testing.T) {
	tests := map[string]fakes3.Options{
		"plain":     {},
		"TLS":       {TLS: true},
		"versioned": {Versioning: true},
		"versioned, and versions cannot be listed": {Versioning: true, Deny: denyActions("s3:ListBucketVersions")},
		"versioning suspended":                     {Suspended: true},
		"suspended, and versions cannot be listed": {Suspended: true, Deny: denyActions("s3:ListBucketVersions")},
		"busy": {Throttle: func(n int) bool { return n%3 == 0 }},
		"nothing is listed": {
			Deny: denyActions("s3:ListBucket", "s3:ListBucketVersions", "s3:ListBucketMultipartUploads"),
		},
		"every put is lost":  {Intercept: dropFirstRequest(http.MethodPut)},
		"every post is lost": {Intercept: dropFirstRequest(http.MethodPost)},
	}

	for name, options := range tests {
		t.Run(name, func(t *testing.T) {
			server, bucket := startFakeS3(t, options)
			ctx := t.Context()
			namespace := bucket.Namespace(testRunID)

			for i := range 10 {
				_, _ = namespace.Put(ctx, fmt.Sprintf("a/%d", i), strings.NewReader("hello"), 5)
			}

			_, _ = namespace.Put(ctx, "a/1", strings.NewReader("again"), 5)
			_ = namespace.Delete(ctx, "a/2")

			for _, name := range []string{"left-open", "aborted", "whole"} {
				upload, err := namespace.CreateMultipart(ctx, name)
				if err != nil {
					continue
				}

				part, err := namespace.UploadPart(ctx, upload, 1, strings.NewReader("part"), 4)
				switch {
				case err != nil || name == "left-open":
				case name == "aborted":
					_ = namespace.AbortMultipart(ctx, upload)
				default:
					_, _ = namespace.CompleteMultipart(ctx, upload, []store.UploadedPart{part})
				}
			}

			cancelled, cancel := context.WithCancel(ctx)
			cancel()
			left, err := namespace.Clean(cancelled)
			assert.NoError(t, err)
			assert.Empty(t, left)
			assert.ElementsMatch(t, foreignKeys, server.Keys())
			assert.Len(t, server.Versions(), len(foreignKeys))
			requireForeignKeysIntact(t, server, namespace.Prefix())

			if found, err := store.ListLeftovers(ctx, bucket, ""); err == nil {
				assert.Empty(t, ownedLeftovers(found), "no open upload is left")
			}

			before := len(server.Mutations())
			_, err = namespace.Clean(ctx)
			assert.NoError(t, err)
			assert.Len(t, server.Mutations(), before, "cleaning again changes nothing")
		})
	}
}

// A server that drops every second deletion is still reachable, so cleaning must continue for as long as objects
// disappear.
func TestCleaningContinuesWhileItMakesProgress(t *testing.T) {
	var requests atomic.Int64
	intercept := func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodDelete && requests.Add(1)%2 == 1 {
			panic(http.ErrAbortHandler)
		}
		return false
	}

	options := fakes3.Options{Intercept: intercept}
	runWithFakeClock(t, options, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
		namespace := bucket.Namespace(testRunID)
		for i := range 200 {
			_, err := namespace.Put(t.Context(), strconv.Itoa(i), strings.NewReader("x"), 1)
			require.NoError(t, err)
		}

		left, err := namespace.Clean(t.Context())
		require.NoError(t, err)
		assert.Empty(t, left)
		assert.ElementsMatch(t, foreignKeys, server.Keys())
	})
}

// A server may claim forever that a listing has more pages. Repeating the same marker must be an error. With a new
// marker each time, the listing must stop at our limit.
func TestEndlessListings(t *testing.T) {
	pageFormat := func(query url.Values) string {
		switch {
		case query.Has("versions"):
			return "<ListVersionsResult><IsTruncated>true</IsTruncated><NextKeyMarker>a%d</NextKeyMarker></ListVersionsResult>"
		case query.Has("uploads"):
			return "<ListMultipartUploadsResult><IsTruncated>true</IsTruncated><NextKeyMarker>a%d</NextKeyMarker></ListMultipartUploadsResult>"
		}

		return "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t%d</NextContinuationToken></ListBucketResult>"
	}

	for _, advancing := range []bool{false, true} {
		var requests atomic.Int64
		intercept := func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method != http.MethodGet || !r.URL.Query().Has("prefix") {
				return false
			}

			time.Sleep(100 * time.Millisecond)
			marker := int64(0)
			if advancing {
				marker = requests.Add(1)
			}

			fmt.Fprintf(w, pageFormat(r.URL.Query()), marker)
			return true
		}

		options := fakes3.Options{Intercept: intercept}
		runWithFakeClock(t, options, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
			want := "the same continuation marker"
			if advancing {
				want = "did not end within the time limit"
			}

			for _, list := range []func(context.Context) error{
				func(ctx context.Context) error {
					_, err := bucket.List(ctx, "", 10)
					return err
				},
				func(ctx context.Context) error {
					_, err := bucket.ListVersions(ctx, "", 10)
					return err
				},
				func(ctx context.Context) error {
					_, err := store.ListLeftovers(ctx, bucket, "")
					return err
				},
			} {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				assert.ErrorContains(t, list(ctx), want)
				cancel()
			}

			began := time.Now()
			namespace := bucket.Namespace(testRunID)
			_, err := namespace.Put(t.Context(), "a", strings.NewReader("x"), 1)
			require.NoError(t, err)

			left, err := namespace.Clean(t.Context())
			require.NoError(t, err)
			assert.Empty(t, left)
			assert.ElementsMatch(t, foreignKeys, server.Keys())
			assert.LessOrEqual(t, time.Since(began), 31*time.Second)
		})
	}
}

func TestNamespaceNamesWhatItLeaves(t *testing.T) {
	tests := map[string]fakes3.Options{
		"delete denied":              {Deny: denyActions("s3:DeleteObject", "s3:DeleteObjectVersion")},
		"deletes accepted, not done": {StaleDelete: true},
		"version delete denied":      {Versioning: true, Deny: denyActions("s3:DeleteObjectVersion")},
		"object lock":                {ObjectLock: true},
	}

	for name, options := range tests {
		t.Run(name, func(t *testing.T) {
			server, bucket := startFakeS3(t, options)
			namespace := bucket.Namespace(testRunID)
			_, err := namespace.Put(t.Context(), "a", strings.NewReader("hello"), 5)
			require.NoError(t, err)

			left, err := namespace.Clean(t.Context())
			assert.Error(t, err)
			require.NotEmpty(t, left)
			assert.Contains(t, left[0], namespace.Key("a"))
			requireForeignKeysIntact(t, server, namespace.Prefix())
		})
	}
}

func TestNamespaceRefusesOtherNames(t *testing.T) {
	server, bucket := startFakeS3(t, fakes3.Options{})
	tests := map[string]string{
		"": "a", "..": "a", "0011": "a", "00112233445566FF": "a",
		testRunID: "../x",
	}

	for run, name := range tests {
		_, err := bucket.Namespace(run).Put(t.Context(), name, strings.NewReader("x"), 1)
		assert.Error(t, err, "%q %q", run, name)
	}

	namespace := bucket.Namespace(testRunID)
	for _, name := range []string{"", "/a", "a//b", "a/../b", ".", "a/", "a b", "A", "a\n", "é", "a/./b"} {
		_, err := namespace.Put(t.Context(), name, strings.NewReader("x"), 1)
		assert.Error(t, err, name)
		_, err = namespace.CreateMultipart(t.Context(), name)
		assert.Error(t, err, name)
	}

	assert.Error(t, namespace.Delete(t.Context(), "never-written"))
	assert.Empty(t, server.Mutations())
}
