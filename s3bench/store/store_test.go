package store_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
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
	"mail/msg-1", "carbonio-check", "carbonio-check/readme", "carbonio-check/not-a-run/x",
	"carbonio-check/00112233445566FF/x", "carbonio-check/00112233445566ff", "carbonio-check/00112233445566ff/", "carbonio-check/00112233445566ff/UPPER",
	"carbonio-check/00112233445566ff0/x", "xcarbonio-check/00112233445566ff/x",
}

func startFakeS3(t *testing.T, o fakes3.Options) (*fakes3.Server, *store.Store) {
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

// runWithFakeClock calls f in a testing/synctest bubble, where sleeping takes no real time. The fake server takes one
// millisecond for each response.
func runWithFakeClock(t *testing.T, o fakes3.Options, f func(*testing.T, *fakes3.Server, *store.Store)) {
	t.Helper()
	o.InProcess, o.Latency = true, time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		server, s := startFakeS3(t, o)
		f(t, server, s)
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

func TestNamespaceLeavesNothing(t *testing.T) {
	for name, o := range map[string]fakes3.Options{
		"plain":     {},
		"TLS":       {TLS: true},
		"versioned": {Versioning: true},
		"versioned, and versions cannot be listed": {Versioning: true, Deny: denyActions("s3:ListBucketVersions")},
		"versioning suspended":                     {Suspended: true},
		"suspended, and versions cannot be listed": {Suspended: true, Deny: denyActions("s3:ListBucketVersions")},
		"busy":               {Throttle: func(n int) bool { return n%3 == 0 }},
		"nothing is listed":  {Deny: denyActions("s3:ListBucket", "s3:ListBucketVersions", "s3:ListBucketMultipartUploads")},
		"every put is lost":  {Intercept: dropFirstRequest(http.MethodPut)},
		"every post is lost": {Intercept: dropFirstRequest(http.MethodPost)},
	} {
		t.Run(name, func(t *testing.T) {
			server, s := startFakeS3(t, o)
			ctx := t.Context()
			n := s.Namespace(testRunID)
			for i := range 10 {
				_, _ = n.Put(ctx, fmt.Sprintf("a/%d", i), strings.NewReader("hello"), 5)
			}
			_, _ = n.Put(ctx, "a/1", strings.NewReader("again"), 5)
			_ = n.Delete(ctx, "a/2")
			for _, name := range []string{"left-open", "aborted", "whole"} {
				u, err := n.CreateMultipart(ctx, name)
				if err != nil {
					continue
				}
				p, err := n.UploadPart(ctx, u, 1, strings.NewReader("part"), 4)
				switch {
				case err != nil || name == "left-open":
				case name == "aborted":
					_ = n.AbortMultipart(ctx, u)
				default:
					_, _ = n.CompleteMultipart(ctx, u, []store.UploadedPart{p})
				}
			}
			cancelled, cancel := context.WithCancel(ctx)
			cancel()
			left, err := n.Clean(cancelled)
			assert.NoError(t, err)
			assert.Empty(t, left)
			assert.ElementsMatch(t, foreignKeys, server.Keys())
			assert.Len(t, server.Versions(), len(foreignKeys))
			requireForeignKeysIntact(t, server, n.Prefix())
			if found, err := store.ListLeftovers(ctx, s, ""); err == nil {
				assert.Empty(t, ownedLeftovers(found), "no open upload either")
			}
			before := len(server.Mutations())
			_, err = n.Clean(ctx)
			assert.NoError(t, err)
			assert.Len(t, server.Mutations(), before, "cleaning again changes nothing")
		})
	}
}

// A server that drops every second deletion is still reachable, so cleaning must continue for as long as objects
// disappear.
func TestCleaningContinuesWhileItMakesProgress(t *testing.T) {
	var n atomic.Int64
	runWithFakeClock(t, fakes3.Options{Intercept: func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodDelete && n.Add(1)%2 == 1 {
			panic(http.ErrAbortHandler)
		}
		return false
	}}, func(t *testing.T, server *fakes3.Server, s *store.Store) {
		space := s.Namespace(testRunID)
		for i := range 200 {
			_, err := space.Put(t.Context(), strconv.Itoa(i), strings.NewReader("x"), 1)
			require.NoError(t, err)
		}

		left, err := space.Clean(t.Context())
		require.NoError(t, err)
		assert.Empty(t, left)
		assert.ElementsMatch(t, foreignKeys, server.Keys())
	})
}

// A server may claim forever that a listing has more pages. Repeating the same marker must be an error. With a new
// marker each time, the listing must stop at our limit.
func TestEndlessListings(t *testing.T) {
	answer := func(q url.Values) string {
		switch {
		case q.Has("versions"):
			return "<ListVersionsResult><IsTruncated>true</IsTruncated><NextKeyMarker>a%d</NextKeyMarker></ListVersionsResult>"
		case q.Has("uploads"):
			return "<ListMultipartUploadsResult><IsTruncated>true</IsTruncated><NextKeyMarker>a%d</NextKeyMarker></ListMultipartUploadsResult>"
		}
		return "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t%d</NextContinuationToken></ListBucketResult>"
	}

	for _, ahead := range []bool{false, true} {
		var n atomic.Int64
		runWithFakeClock(t, fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method != http.MethodGet || !r.URL.Query().Has("prefix") {
				return false
			}
			time.Sleep(100 * time.Millisecond)
			marker := int64(0)
			if ahead {
				marker = n.Add(1)
			}
			fmt.Fprintf(w, answer(r.URL.Query()), marker)
			return true
		}}, func(t *testing.T, server *fakes3.Server, s *store.Store) {
			want := "gives the same marker again"
			if ahead {
				want = "listed more and more, until the time was up"
			}
			for _, list := range []func(context.Context) error{
				func(ctx context.Context) error { _, err := s.List(ctx, "", 10); return err },
				func(ctx context.Context) error { _, err := s.ListVersions(ctx, "", 10); return err },
				func(ctx context.Context) error { _, err := store.ListLeftovers(ctx, s, ""); return err },
			} {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				assert.ErrorContains(t, list(ctx), want)
				cancel()
			}

			began := time.Now()
			space := s.Namespace(testRunID)
			_, err := space.Put(t.Context(), "a", strings.NewReader("x"), 1)
			require.NoError(t, err)
			left, err := space.Clean(t.Context())
			require.NoError(t, err)
			assert.Empty(t, left)
			assert.ElementsMatch(t, foreignKeys, server.Keys())
			assert.LessOrEqual(t, time.Since(began), 31*time.Second)
		})
	}
}

func TestNamespaceNamesWhatItLeaves(t *testing.T) {
	for name, o := range map[string]fakes3.Options{
		"delete denied":              {Deny: denyActions("s3:DeleteObject", "s3:DeleteObjectVersion")},
		"deletes accepted, not done": {StaleDelete: true},
		"version delete denied":      {Versioning: true, Deny: denyActions("s3:DeleteObjectVersion")},
		"object lock":                {ObjectLock: true},
	} {
		t.Run(name, func(t *testing.T) {
			server, s := startFakeS3(t, o)
			n := s.Namespace(testRunID)
			_, err := n.Put(t.Context(), "a", strings.NewReader("hello"), 5)
			require.NoError(t, err)
			left, err := n.Clean(t.Context())
			assert.Error(t, err)
			require.NotEmpty(t, left)
			assert.Contains(t, left[0], n.Key("a"))
			requireForeignKeysIntact(t, server, n.Prefix())
		})
	}
}

func TestNamespaceRefusesOtherNames(t *testing.T) {
	server, s := startFakeS3(t, fakes3.Options{})
	for run, name := range map[string]string{
		"": "a", "..": "a", "0011": "a", "00112233445566FF": "a",
		testRunID: "../x",
	} {
		_, err := s.Namespace(run).Put(t.Context(), name, strings.NewReader("x"), 1)
		assert.Error(t, err, "%q %q", run, name)
	}

	n := s.Namespace(testRunID)
	for _, name := range []string{"", "/a", "a//b", "a/../b", ".", "a/", "a b", "A", "a\n", "é", "a/./b"} {
		_, err := n.Put(t.Context(), name, strings.NewReader("x"), 1)
		assert.Error(t, err, name)
		_, err = n.CreateMultipart(t.Context(), name)
		assert.Error(t, err, name)
	}
	assert.Error(t, n.Delete(t.Context(), "never-written"))
	assert.Empty(t, server.Mutations())
}

// ownedLeftovers returns the leftovers that are attributed to carbonio-check.
func ownedLeftovers(all []store.Leftover) []store.Leftover {
	return slices.DeleteFunc(slices.Clone(all), func(l store.Leftover) bool { return l.Foreign != "" })
}

// The objects of a killed run must be removed, but not objects that merely resemble them. An object that the manifest
// or its own metadata does not attribute to the run must be kept and reported with the reason.
func TestLeftovers(t *testing.T) {
	for name, versioning := range map[string]bool{"plain": false, "versioned": true} {
		t.Run(name, func(t *testing.T) {
			server, s := startFakeS3(t, fakes3.Options{Versioning: versioning})
			n := s.Namespace("ffeeddccbbaa9988")
			for range 2 {
				_, err := n.Put(t.Context(), "a/1", strings.NewReader("x"), 1)
				require.NoError(t, err)
			}
			for _, name := range []string{"deleted", "replaced"} {
				_, err := n.Put(t.Context(), name, strings.NewReader("x"), 1)
				require.NoError(t, err)
			}
			require.NoError(t, n.Delete(t.Context(), "deleted"))
			_, err := n.CreateMultipart(t.Context(), "open")
			require.NoError(t, err)
			_, err = s.Namespace(testRunID).Put(t.Context(), "of-another-run", strings.NewReader("x"), 1)
			require.NoError(t, err)

			reasons := map[string]string{
				"carbonio-check/readme":                                                  "form",
				"carbonio-check/0011223344556677/65536/1":                                "form",
				"carbonio-check/ffeeddccbbaa9988/a/1":                                    "form",
				n.Key("a/1") + "0":                                                       "form",
				"carbonio-check/ffeeddccbbaa9988/a/1-0011223344556677":                   "does not give this key",
				strings.Replace(n.Key("a/1"), "a/1", "a/2", 1):                           "does not give this key",
				strings.Replace(n.Key("a/1"), "ffeeddccbbaa9988", "1111111111111111", 1): "no manifest",
				"carbonio-check/1111111111111111/manifest":                               "no manifest",
				n.Key("replaced"):                                                        "metadata",
			}
			for key := range reasons {
				server.Put(key, []byte("foreign"))
			}
			before := server.Versions()

			found, err := store.ListLeftovers(t.Context(), s, "")
			require.NoError(t, err)
			for _, l := range found {
				if reason := reasons[l.Key]; reason != "" && l.Foreign != "" {
					assert.Contains(t, l.Foreign, reason, l.Key)
					delete(reasons, l.Key)
				}
			}
			assert.Empty(t, reasons, "each is reported")
			left, err := store.RemoveLeftovers(t.Context(), s, found)
			require.NoError(t, err)
			assert.Empty(t, left)
			assert.Empty(t, server.OpenUploadKeys())
			found, err = store.ListLeftovers(t.Context(), s, "")
			require.NoError(t, err)
			assert.Empty(t, ownedLeftovers(found))
			var foreign []string
			for _, v := range before {
				if string(server.VersionBody(v)) == "foreign" {
					foreign = append(foreign, v)
				}
			}
			assert.Equal(t, foreign, server.Versions(), "exactly what others wrote is still there")
		})
	}
}

// carbonio-check 0.1.0 wrote no manifest. Objects in its format count as ours only if the user names the run and the
// run contains nothing else.
func TestLeftoversOfTheFirstRelease(t *testing.T) {
	const run, mixed, parts = "aaaaaaaaaaaaaaaa", "bbbbbbbbbbbbbbbb", "cccccccccccccccc"
	for name, versioning := range map[string]bool{"plain": false, "versioned": true} {
		t.Run(name, func(t *testing.T) {
			server, s := startFakeS3(t, fakes3.Options{Versioning: versioning})
			for _, key := range []string{run + "/7/1", run + "/7/20", mixed + "/7/1", mixed + "/8/1", parts + "/parts/1", parts + "/probe"} {
				server.Put(store.RootPrefix+key, []byte("content"))
			}
			early := func(named string) (out []string) {
				found, err := store.ListLeftovers(t.Context(), s, named)
				require.NoError(t, err)
				for _, l := range found {
					if l.Early {
						out = append(out, strings.TrimPrefix(l.Key, store.RootPrefix)+" "+map[bool]string{true: "ours"}[l.Foreign == ""])
					}
				}
				left, err := store.RemoveLeftovers(t.Context(), s, found)
				require.NoError(t, err)
				require.Empty(t, left)
				return out
			}
			before := server.Versions()
			all := []string{run + "/7/1 ", run + "/7/20 ", parts + "/parts/1 ", parts + "/probe "}
			assert.Equal(t, all, early(""))
			assert.Empty(t, early(mixed))
			assert.Equal(t, all[2:], early(parts))
			assert.Equal(t, before, server.Versions())
			assert.Equal(t, []string{run + "/7/1 ours", run + "/7/20 ours"}, early(run))
			assert.Equal(t, all[2:], early(""))
			assert.Len(t, server.Versions(), len(before)-2)
		})
	}
}

// MinIO does not list open uploads by a key prefix.
func TestLeftoversAtMinIO(t *testing.T) {
	server, s := startFakeS3(t, fakes3.Options{WholeKeys: true})
	_, err := s.Namespace("ffeeddccbbaa9988").CreateMultipart(t.Context(), "open")
	require.NoError(t, err)

	found, err := store.ListLeftovers(t.Context(), s, "")
	require.NoError(t, err)
	require.Len(t, ownedLeftovers(found), 2, "the manifest, and the upload")

	left, err := store.RemoveLeftovers(t.Context(), s, found)
	require.NoError(t, err)
	assert.Empty(t, left)
	assert.Empty(t, server.OpenUploadKeys())
}

// If versioning is suspended, MinIO does not report that a deletion left a delete marker.
func TestLeftoversLeaveNoMarker(t *testing.T) {
	server, s := startFakeS3(t, fakes3.Options{Suspended: true, Deny: denyActions("s3:ListBucketVersions")})
	_, err := s.Namespace("ffeeddccbbaa9988").Put(t.Context(), "a", strings.NewReader("x"), 1)
	require.NoError(t, err)

	found, err := store.ListLeftovers(t.Context(), s, "")
	require.NoError(t, err)

	left, err := store.RemoveLeftovers(t.Context(), s, found)
	require.NoError(t, err)
	assert.Empty(t, left)
	assert.Len(t, server.Versions(), len(foreignKeys))
}

// Cleaning must succeed even if the storage drops one request in four.
func TestLeftoversOfAFlakyStorage(t *testing.T) {
	var flaky atomic.Bool
	var n atomic.Int64
	runWithFakeClock(t, fakes3.Options{Intercept: func(http.ResponseWriter, *http.Request) bool {
		if flaky.Load() && n.Add(1)%4 == 1 {
			panic(http.ErrAbortHandler)
		}
		return false
	}}, func(t *testing.T, server *fakes3.Server, s *store.Store) {
		space := s.Namespace("ffeeddccbbaa9988")
		for i := range 100 {
			_, err := space.Put(t.Context(), strconv.Itoa(i), strings.NewReader("x"), 1)
			require.NoError(t, err)
		}
		flaky.Store(true)
		found, err := store.ListLeftovers(t.Context(), s, "")
		require.NoError(t, err)
		require.Len(t, ownedLeftovers(found), 101)

		left, err := store.RemoveLeftovers(t.Context(), s, found)
		require.NoError(t, err)
		assert.Empty(t, left)
		assert.ElementsMatch(t, foreignKeys, server.Keys())
	})
}

// If the server's listing never ends, only a limited number of leftovers is inspected.
func TestSlowLeftoversWithoutEnd(t *testing.T) {
	var n atomic.Int64
	_, s := startFakeS3(t, fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
		if !r.URL.Query().Has("versions") {
			return false
		}

		page := n.Add(1)
		fmt.Fprintf(w, "<ListVersionsResult><IsTruncated>true</IsTruncated><NextKeyMarker>%d</NextKeyMarker>", page)
		for i := range 1000 {
			fmt.Fprintf(w, "<Version><Key>carbonio-check/%d-%d</Key></Version>", page, i)
		}
		_, _ = io.WriteString(w, "</ListVersionsResult>")
		return true
	}})
	found, err := store.ListLeftovers(t.Context(), s, "")
	require.ErrorIs(t, err, store.ErrListingTruncated)
	assert.Len(t, found, 100_000)
}

// An object that was replaced between the listing and the removal must be kept.
func TestReplacedAfterListing(t *testing.T) {
	server, s := startFakeS3(t, fakes3.Options{})
	n := s.Namespace("ffeeddccbbaa9988")
	_, err := n.Put(t.Context(), "a", strings.NewReader("x"), 1)
	require.NoError(t, err)

	found, err := store.ListLeftovers(t.Context(), s, "")
	require.NoError(t, err)
	require.Len(t, ownedLeftovers(found), 2, "the manifest, and the object")
	server.Put(n.Key("a"), []byte("foreign"))
	left, err := store.RemoveLeftovers(t.Context(), s, found)
	require.ErrorContains(t, err, "metadata does not name the run")
	require.Len(t, left, 1)
	assert.Equal(t, n.Key("a"), left[0].Key)
	assert.Contains(t, server.Keys(), n.Key("a"))
	assert.Contains(t, server.Keys(), n.Prefix()+"manifest", "it is kept as long as it is needed")
}

func FuzzName(f *testing.F) {
	f.Add("carbonio-check/00112233445566ff/shared/mbox1.example.com-0011223344556677")
	f.Fuzz(func(t *testing.T, key string) {
		if run, name, ok := store.ParseKey(key); ok {
			assert.True(t, strings.HasPrefix(key, store.RootPrefix+run+"/"+name+"-"))
			assert.Len(t, key, len(store.RootPrefix+run+"/"+name)+17)
		}
	})
}

func TestNoErrorHoldsASecret(t *testing.T) {
	secrets := []string{fakes3.DefaultSecretKey, url.QueryEscape(fakes3.DefaultSecretKey), fakes3.DefaultAccessKey}
	for shift := range 3 {
		secrets = append(secrets, base64.StdEncoding.EncodeToString([]byte(strings.Repeat("x", shift)+fakes3.DefaultSecretKey+"yz")))
	}

	echo := strings.Join(secrets, " ")
	for name, body := range map[string]string{
		"xml":  "<Error><Code>" + fakes3.DefaultSecretKey + "</Code><Message>" + echo + "</Message><Region>" + fakes3.DefaultAccessKey + "</Region></Error>",
		"text": "you sent " + echo,
		"cut":  strings.Repeat("x", 1020) + fakes3.DefaultSecretKey,
		"none": "",
	} {
		t.Run(name, func(t *testing.T) {
			_, s := startFakeS3(t, fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				w.Header().Set("X-Minio-Error-Desc", echo)
				w.Header().Set("X-Amz-Bucket-Region", fakes3.DefaultSecretKey)
				w.WriteHeader(http.StatusForbidden)
				_, _ = io.WriteString(w, body)
				return true
			}})
			_, err := s.Namespace(testRunID).Put(t.Context(), "a", strings.NewReader("x"), 1)
			errs := []error{err, s.VerifyAccess(t.Context())}
			_, _, err = s.Get(t.Context(), "a", 0, -1)
			errs = append(errs, err)
			_, err = s.Head(t.Context(), "a")
			errs = append(errs, err)
			for _, err := range errs {
				var e *store.Error
				require.ErrorAs(t, err, &e)
				said := fmt.Sprintf("%v %+v %#v", err, *e, errors.Unwrap(err))
				for _, secret := range []string{fakes3.DefaultSecretKey, url.QueryEscape(fakes3.DefaultSecretKey), fakes3.DefaultAccessKey, "ZmFrZStzMy9TZWNy", "ha2UrczMvU2VjcmV0"} {
					assert.NotContains(t, said, secret)
				}
				assert.NotRegexp(t, `fake\+|AKIDF`, said, "not a part of it either")
			}
		})
	}
}

// A response must be rejected if it never ends, or if its elements would take a hundred times its size in memory.
func TestAnswersAreBounded(t *testing.T) {
	for element, want := range map[string]string{
		"<Contents><Key>k</Key></Contents>" + strings.Repeat(" ", 300): "8 MiB",
		"<Contents/>": "tags",
	} {
		_, s := startFakeS3(t, fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			_, _ = io.WriteString(w, "<ListBucketResult>")
			for range 700 {
				if _, err := io.WriteString(w, strings.Repeat(element, 1000)); err != nil || want == "8 MiB" && r.Context().Err() != nil {
					break
				}
			}
			_, _ = io.WriteString(w, "</ListBucketResult>")
			return true
		}})
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := s.List(t.Context(), "", 10)
		runtime.ReadMemStats(&after)
		assert.ErrorContains(t, err, want)
		assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(128<<20), element)
	}
}

func TestGetStreamsAndRanges(t *testing.T) {
	server, s := startFakeS3(t, fakes3.Options{})
	content := make([]byte, 9<<20)
	_, _ = io.ReadFull(store.NewRandomContent(1).Reset(7, int64(len(content))), content)
	server.Put("big", content)
	for _, r := range [][2]int64{{0, -1}, {0, 0}, {5, 9}, {100, -1}} {
		body, _, err := s.Get(t.Context(), "big", r[0], r[1])
		require.NoError(t, err)

		got, err := io.ReadAll(body)
		require.NoError(t, err)
		require.NoError(t, body.Close())

		end := r[1] + 1
		if r[1] < 0 {
			end = int64(len(content))
		}
		require.True(t, bytes.Equal(content[r[0]:end], got))
	}
}

// An error must quote the server's actual response, without the library's guesses.
func TestRefusals(t *testing.T) {
	for name, c := range map[string]struct {
		status       int
		body         string
		method       string // Only requests with this method get the faulty response.
		want         string
		alien        bool
		busy, failed bool
	}{
		"a web page":                   {200, "<!DOCTYPE html><html><head><title> MinIO Console </title><body>", "GET", `list: the response is not S3's, but an HTML page titled "MinIO Console" (HTTP 200)`, true, false, false},
		"another API":                  {200, `{"status": "ok"}`, "GET", "list: the response is not S3's, but JSON (HTTP 200)", true, false, false},
		"nothing":                      {200, "", "GET", "list: the response is not S3's, but empty (HTTP 200)", true, false, false},
		"another XML":                  {200, "<rss/>", "GET", "list: the response is not S3's, but something else (HTTP 200)", true, false, false},
		"a page that is not found":     {404, "<html><title>404 Not Found</title></html>", "GET", "list: 404 Not Found (HTTP 404)", true, false, false},
		"not found, and no word":       {404, "", "GET", "list: Not Found (HTTP 404)", false, false, false},
		"forbidden by a proxy":         {403, "blocked by policy\nmore", "GET", "list: blocked by policy (HTTP 403)", true, false, false},
		"forbidden, and no word":       {403, "", "GET", "list: Forbidden (HTTP 403)", false, false, false},
		"the console's port":           {400, "<Error><Code>InvalidArgument</Code><Message>S3 API Requests must be made to API port.</Message></Error>", "GET", "list: S3 API Requests must be made to API port. (InvalidArgument, HTTP 400)", false, false, false},
		"too large for the proxy":      {413, "<html><head><title>413 Request Entity Too Large</title></head></html>", "PUT", "put: 413 Request Entity Too Large (HTTP 413)", true, false, false},
		"no quorum, as MinIO says":     {503, "<Error><Code>SlowDownWrite</Code><Message>Resource requested is unwritable, please reduce your request rate</Message></Error>", "PUT", "put: Resource requested is unwritable, please reduce your request rate (SlowDownWrite, HTTP 503)", false, false, true},
		"no quorum, as others say":     {503, "<Error><Code>InsufficientWriteQuorum</Code><Message>no quorum</Message></Error>", "PUT", "put: no quorum (InsufficientWriteQuorum, HTTP 503)", false, false, true},
		"unavailable, and no word":     {503, "", "PUT", "put: Service Unavailable (HTTP 503)", false, false, true},
		"throttled":                    {503, "<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>", "PUT", "put: Please reduce your request rate. (SlowDown, HTTP 503)", false, true, false},
		"throttled, as SeaweedFS says": {503, "<Error><Code>ErrTooManyRequest</Code><Message>Too many simultaneous request count</Message></Error>", "PUT", "put: Too many simultaneous request count (ErrTooManyRequest, HTTP 503)", false, true, false},
		"too many bytes, as it says":   {503, "<Error><Code>ErrRequestBytesExceed</Code><Message>Simultaneous request bytes exceed limitations</Message></Error>", "PUT", "put: Simultaneous request bytes exceed limitations (ErrRequestBytesExceed, HTTP 503)", false, true, false},
		"too many":                     {429, "", "PUT", "put: Too Many Requests (HTTP 429)", false, true, false},
		"not implemented":              {501, "<Error><Code>NotImplemented</Code></Error>", "PUT", "put: NotImplemented (HTTP 501)", false, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			_, s := startFakeS3(t, fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				if r.Method != c.method {
					return false
				}
				w.WriteHeader(c.status)
				_, _ = io.WriteString(w, c.body)
				return true
			}})
			err := s.VerifyAccess(t.Context())
			if c.method == http.MethodPut {
				require.NoError(t, err)
				_, err = s.Namespace(testRunID).Put(t.Context(), "a", strings.NewReader("x"), 1)
			}
			require.EqualError(t, err, c.want)
			e, ok := errors.AsType[*store.Error](err)
			require.True(t, ok)
			assert.Equal(t, []bool{c.alien, c.busy, c.failed}, []bool{e.Alien, e.IsThrottled(), e.IsServerFailure()}, "alien, busy, failed")
		})
	}
}

func TestMeaning(t *testing.T) {
	for _, c := range [][3]string{
		{"AccessDenied", "Forbidden: Invalid signature", "SignatureDoesNotMatch"},
		{"AccessDenied", "Forbidden: No such key: [redacted]", "InvalidAccessKeyId"},
		{"AccessDenied", "Forbidden: Access key [redacted] has expired", "ExpiredToken"},
		{"AccessDenied", "Forbidden: Operation is not allowed for this key.", "AccessDenied"},
		{"AccessDenied", "Forbidden: Object quota is reached, maximum objects for this bucket: 100", "QuotaExceeded"},
		{"AccessDenied", "Forbidden: Bucket size quota is reached, maximum total size of objects for this bucket: 1000. The bucket is already 990 bytes, and this object would add 64 bytes.", "QuotaExceeded"},
		{"InvalidRequest", "Bad request: Date is too old", "RequestTimeTooSkewed"},
		{"InvalidRequest", "Bad request: Invalid date", "InvalidRequest"},
	} {
		e := &store.Error{Code: c[0], Message: c[1]}
		assert.Equal(t, c[2], e.CanonicalCode(), c[1])
		assert.Equal(t, c[2] == "QuotaExceeded", e.IsStorageFull(), c[1])
	}
}

// Deviations that the S3 library rejects, but that other S3 clients tolerate, must not be reported as server faults.
func TestToleratesWhatTheLibraryRejects(t *testing.T) {
	for name, intercept := range map[string]func(http.ResponseWriter, *http.Request) bool{
		"no GetBucketLocation": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(w, r, "location", http.StatusNotImplemented, "<Error><Code>NotImplemented</Code></Error>")
		},
		"no route for it": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(w, r, "location", http.StatusNotFound, "<html>404</html>")
		},
		"a page for it": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(w, r, "location", http.StatusOK, "<html></html>")
		},
		"method not allowed": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(w, r, "location", http.StatusMethodNotAllowed, "")
		},
		"no Last-Modified, and odd headers": func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method != http.MethodGet && r.Method != http.MethodHead || r.URL.RawQuery != "" || !strings.HasSuffix(r.URL.Path, "/object") {
				return false
			}
			w.Header().Set("Expires", "0")
			w.Header().Set("X-Amz-Tagging-Count", "none")
			w.Header().Set("Last-Modified", "yesterday")
			_, _ = io.WriteString(w, "content")
			return true
		},
		"odd dates in listings": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(w, r, "list-type", http.StatusOK, "<ListBucketResult><Contents><Key>object</Key><LastModified>2026-11-27 20:00:00</LastModified></Contents><Contents><Key>b</Key><LastModified></LastModified></Contents></ListBucketResult>")
		},
		"lists as the first version did": func(w http.ResponseWriter, r *http.Request) bool {
			return respondIfQueryHas(w, r, "list-type", http.StatusOK, "<ListBucketResult><IsTruncated>true</IsTruncated><Contents><Key>object</Key></Contents></ListBucketResult>")
		},
	} {
		t.Run(name, func(t *testing.T) {
			server, err := fakes3.Start(fakes3.Options{Intercept: intercept})
			require.NoError(t, err)
			defer server.Close()
			server.Put("object", []byte("content"))
			s, err := store.Open(store.Config{Endpoint: server.URL(), Bucket: fakes3.DefaultBucket, PathStyle: true, AccessKey: fakes3.DefaultAccessKey, SecretKey: fakes3.DefaultSecretKey})
			require.NoError(t, err)
			defer s.Close()
			require.NoError(t, s.VerifyAccess(t.Context()))
			objects, err := s.List(t.Context(), "object", 1)
			require.NoError(t, err)
			require.Len(t, objects, 1)
			_, err = s.Head(t.Context(), "object")
			require.NoError(t, err)
			body, _, err := s.Get(t.Context(), "object", 0, -1)
			require.NoError(t, err)
			text, err := io.ReadAll(body)
			require.NoError(t, err)
			require.NoError(t, body.Close())
			assert.Equal(t, "content", string(text))
		})
	}
}

// A bucket configuration that the server does not implement counts as absent. One that it reports must be read
// regardless of the name of the root element.
func TestProperties(t *testing.T) {
	const missing = "<Error><Code>NotImplemented</Code><Message>Unimplemented action</Message></Error>"
	for name, c := range map[string]struct {
		status     int
		body       string
		versioning string
		err        string
	}{
		"not implemented, as Garage says": {501, missing, "", ""},
		"method not allowed":              {405, "<Error><Code>MethodNotAllowed</Code></Error>", "", ""},
		"another element, as moto sends":  {200, `<GetBucketVersioningResponse xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Status>Enabled</Status></GetBucketVersioningResponse>`, "Enabled", ""},
		"an element of nobody":            {200, "<rss><Status>Enabled</Status></rss>", "", "versioning: the response is not S3's, but something else (HTTP 200)"},
		"refused by a proxy":              {405, "<html><title>Not Allowed</title></html>", "", "versioning: Not Allowed (HTTP 405)"},
		"denied":                          {403, "<Error><Code>AccessDenied</Code></Error>", "", "versioning: AccessDenied (HTTP 403)"},
	} {
		t.Run(name, func(t *testing.T) {
			_, s := startFakeS3(t, fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				others := c.status != http.StatusOK && (respondIfQueryHas(w, r, "object-lock", c.status, c.body) || respondIfQueryHas(w, r, "lifecycle", c.status, c.body))
				return others || respondIfQueryHas(w, r, "versioning", c.status, c.body)
			}})
			versioning, err := s.Versioning(t.Context())
			assert.Equal(t, c.versioning, versioning)
			if c.err != "" {
				require.EqualError(t, err, c.err)
				return
			}
			require.NoError(t, err)
			locked, err := s.HasObjectLock(t.Context())
			require.NoError(t, err)
			assert.False(t, locked)
			rules, err := s.Lifecycle(t.Context())
			require.NoError(t, err)
			assert.Empty(t, rules)
		})
	}
}

// Servers report a bucket without lifecycle rules in several ways. An unknown filter must still count as a filter.
func TestLifecycle(t *testing.T) {
	const rule = "<LifecycleConfiguration><Rule><ID>a</ID><Status>Enabled</Status><Filter>%s</Filter><Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>"
	for name, c := range map[string]struct {
		status int
		body   string
		want   []store.LifecycleRule
		err    string
	}{
		"none, as S3 says":            {status: 404, body: "<Error><Code>NoSuchLifecycleConfiguration</Code></Error>"},
		"none, as Garage says":        {status: 404},
		"none, as Garage said before": {status: 204},
		"another page":                {status: 404, body: "<html><title>Nothing here</title></html>", err: "lifecycle: Nothing here (HTTP 404)"},
		"all objects":                 {status: 200, body: fmt.Sprintf(rule, "<Prefix></Prefix>"), want: []store.LifecycleRule{{ID: "a", Deletes: "30 days"}}},
		"those of an archive of Ceph": {status: 200, body: fmt.Sprintf(rule, "<ArchiveZone/>"), want: []store.LifecycleRule{{ID: "a", Deletes: "30 days", Limited: true}}},
		"and of a prefix":             {status: 200, body: fmt.Sprintf(rule, "<And><Prefix>b</Prefix><ArchiveZone/></And>"), want: []store.LifecycleRule{{ID: "a", Prefix: "b", Deletes: "30 days", Limited: true}}},
	} {
		t.Run(name, func(t *testing.T) {
			_, s := startFakeS3(t, fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				return respondIfQueryHas(w, r, "lifecycle", c.status, c.body)
			}})
			rules, err := s.Lifecycle(t.Context())
			if c.err != "" {
				require.EqualError(t, err, c.err)
				return
			}
			require.NoError(t, err)
			assert.Equal(t, c.want, rules)
		})
	}
}

// Listings must remain readable even if the access key is a word that occurs in them.
func TestAccessKeyThatIsAWord(t *testing.T) {
	for _, word := range []string{"carbonio", "carbonio-check", "kept", "Key", "x"} {
		t.Run(word, func(t *testing.T) {
			server, err := fakes3.Start(fakes3.Options{AccessKey: word, SecretKey: word, Versioning: true})
			require.NoError(t, err)
			defer server.Close()
			s, err := store.Open(store.Config{Endpoint: server.URL(), Bucket: fakes3.DefaultBucket, PathStyle: true, AccessKey: word, SecretKey: word})
			require.NoError(t, err)
			defer s.Close()
			n := s.Namespace(testRunID)
			_, err = n.Put(t.Context(), "kept", strings.NewReader("x"), 1)
			require.NoError(t, err)
			found, err := store.ListLeftovers(t.Context(), s, "")
			require.NoError(t, err)
			assert.Len(t, ownedLeftovers(found), 2, "the manifest, and the object")
			left, err := store.RemoveLeftovers(t.Context(), s, found)
			require.NoError(t, err)
			assert.Empty(t, left)
			assert.Empty(t, server.Versions())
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

// Invalid credentials must be reported as such, even if the first request is a region lookup.
func TestInvalidKeyIsReportedDespiteRegionLookup(t *testing.T) {
	server, err := fakes3.Start(fakes3.Options{})
	require.NoError(t, err)
	defer server.Close()
	s, err := store.Open(store.Config{Endpoint: server.URL(), Bucket: fakes3.DefaultBucket, PathStyle: true, AccessKey: fakes3.DefaultAccessKey, SecretKey: "another"})
	require.NoError(t, err)
	defer s.Close()
	assert.Equal(t, "SignatureDoesNotMatch", store.ErrorCode(s.VerifyAccess(t.Context())))
}

func TestEndpointsThatAreRefused(t *testing.T) {
	for _, endpoint := range []string{"", "s3.example.com", "ftp://x", "https://", "https://user:hush@s3.example.com", "https://s3.example.com/bucket", "https://s3.example.com/?x=hush"} {
		_, err := store.Open(store.Config{Endpoint: endpoint, Bucket: "b", AccessKey: "key", SecretKey: "hush"})
		require.Error(t, err, endpoint)
		assert.NotContains(t, err.Error(), "hush")
	}
}

func TestRandomContentIsSeekableAndUnique(t *testing.T) {
	whole := make([]byte, 100_000)
	_, err := io.ReadFull(store.NewRandomContent(3).Reset(1, 100_000), whole)
	require.NoError(t, err)

	for _, offset := range []int64{0, 1, 15, 16, 17, 4096, 99_999, 100_000} {
		d := store.NewRandomContent(3).Reset(1, 100_000)
		_, err := d.Seek(offset, io.SeekStart)
		require.NoError(t, err)

		rest, err := io.ReadAll(d)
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

// Every request must end with a result or an error, regardless of the server's response.
func FuzzAnswers(f *testing.F) {
	f.Add(200, `<ListBucketResult><Name>mail</Name><IsTruncated>true</IsTruncated><Contents><Key>a</Key><Size>-1</Size><LastModified>x</LastModified></Contents></ListBucketResult>`)
	f.Add(200, `<ListVersionsResult><Version><Key>a</Key><VersionId/></Version><DeleteMarker/><KeyMarker>a</KeyMarker></ListVersionsResult>`)
	f.Add(200, `<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>`)
	f.Add(200, `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Days>x</Days></DefaultRetention></Rule></ObjectLockConfiguration>`)
	f.Add(403, `<Error><Code>AccessDenied</Code></Error>`)
	f.Add(200, `<?xml version="1.1" encoding="utf-7"?><!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>`)
	f.Fuzz(func(t *testing.T, status int, text string) {
		if status < 200 || status > 599 {
			return
		}

		_, s := startFakeS3(t, fakes3.Options{Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(status)
			_, _ = io.WriteString(w, text)
			return true
		}})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for name, request := range map[string]func() error{
			"exists":     func() error { return s.VerifyAccess(ctx) },
			"versioning": func() error { _, err := s.Versioning(ctx); return err },
			"lock":       func() error { _, err := s.HasObjectLock(ctx); return err },
			"list":       func() error { _, err := s.List(ctx, "carbonio-check/", 10); return err },
			"versions":   func() error { _, err := s.ListVersions(ctx, "carbonio-check/", 10); return err },
			"head":       func() error { _, err := s.Head(ctx, "carbonio-check/x"); return err },
		} {
			if err := request(); err != nil {
				require.NotContains(t, err.Error(), fakes3.DefaultSecretKey, name)
			}
		}
	})
}
