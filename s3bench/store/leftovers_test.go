package store_test

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakes3"
	"carbonio-check/s3bench/store"
)

// The objects of a killed run must be removed, but not objects that merely resemble them. An object that the manifest
// or its own metadata does not attribute to the run must be kept and reported with the reason.
func TestLeftovers(t *testing.T) {
	for name, versioning := range map[string]bool{"plain": false, "versioned": true} {
		t.Run(name, func(t *testing.T) {
			server, bucket := startFakeS3(t, fakes3.Options{Versioning: versioning})
			namespace := bucket.Namespace("ffeeddccbbaa9988")
			for range 2 {
				_, err := namespace.Put(t.Context(), "a/1", strings.NewReader("x"), 1)
				require.NoError(t, err)
			}

			for _, name := range []string{"deleted", "replaced"} {
				_, err := namespace.Put(t.Context(), name, strings.NewReader("x"), 1)
				require.NoError(t, err)
			}

			require.NoError(t, namespace.Delete(t.Context(), "deleted"))
			_, err := namespace.CreateMultipart(t.Context(), "open")
			require.NoError(t, err)

			_, err = bucket.Namespace(testRunID).Put(t.Context(), "of-another-run", strings.NewReader("x"), 1)
			require.NoError(t, err)

			reasons := map[string]string{
				"carbonio-check/readme":                                                          "form",
				"carbonio-check/0011223344556677/65536/1":                                        "form",
				"carbonio-check/ffeeddccbbaa9988/a/1":                                            "form",
				namespace.Key("a/1") + "0":                                                       "form",
				"carbonio-check/ffeeddccbbaa9988/a/1-0011223344556677":                           "does not match the run's manifest",
				strings.Replace(namespace.Key("a/1"), "a/1", "a/2", 1):                           "does not match the run's manifest",
				strings.Replace(namespace.Key("a/1"), "ffeeddccbbaa9988", "1111111111111111", 1): "no manifest",
				"carbonio-check/1111111111111111/manifest":                                       "no manifest",
				namespace.Key("replaced"):                                                        "metadata",
			}

			for key := range reasons {
				server.Put(key, []byte("foreign"))
			}
			before := server.Versions()

			found, err := store.ListLeftovers(t.Context(), bucket, "")
			require.NoError(t, err)
			for _, l := range found {
				if reason := reasons[l.Key]; reason != "" && l.Foreign != "" {
					assert.Contains(t, l.Foreign, reason, l.Key)
					delete(reasons, l.Key)
				}
			}

			assert.Empty(t, reasons, "each foreign object is reported")

			left, err := store.RemoveLeftovers(t.Context(), bucket, found)
			require.NoError(t, err)
			assert.Empty(t, left)
			assert.Empty(t, server.OpenUploadKeys())

			found, err = store.ListLeftovers(t.Context(), bucket, "")
			require.NoError(t, err)
			assert.Empty(t, ownedLeftovers(found))

			var foreign []string
			for _, v := range before {
				if string(server.VersionBody(v)) == "foreign" {
					foreign = append(foreign, v)
				}
			}

			assert.Equal(t, foreign, server.Versions(), "exactly the foreign objects remain")
		})
	}
}

// carbonio-check 0.1.0 wrote no manifest. Objects in its format count as ours only if the user names the run and the
// run contains nothing else.
func TestLeftoversOfTheFirstRelease(t *testing.T) {
	const run, mixed, parts = "aaaaaaaaaaaaaaaa", "bbbbbbbbbbbbbbbb", "cccccccccccccccc"
	for name, versioning := range map[string]bool{"plain": false, "versioned": true} {
		t.Run(name, func(t *testing.T) {
			server, bucket := startFakeS3(t, fakes3.Options{Versioning: versioning})
			for _, key := range []string{
				run + "/7/1", run + "/7/20", mixed + "/7/1", mixed + "/8/1", parts + "/parts/1", parts + "/probe",
			} {
				server.Put(store.RootPrefix+key, []byte("content"))
			}

			cleanRun := func(runID string) (keys []string) {
				found, err := store.ListLeftovers(t.Context(), bucket, runID)
				require.NoError(t, err)
				for _, l := range found {
					if l.Early {
						keys = append(
							keys,
							strings.TrimPrefix(l.Key, store.RootPrefix)+" "+
								map[bool]string{true: "ours"}[l.Foreign == ""],
						)
					}
				}

				left, err := store.RemoveLeftovers(t.Context(), bucket, found)
				require.NoError(t, err)
				require.Empty(t, left)

				return keys
			}

			before := server.Versions()
			unowned := []string{run + "/7/1 ", run + "/7/20 ", parts + "/parts/1 ", parts + "/probe "}
			assert.Equal(t, unowned, cleanRun(""))
			assert.Empty(t, cleanRun(mixed))
			assert.Equal(t, unowned[2:], cleanRun(parts))
			assert.Equal(t, before, server.Versions())
			assert.Equal(t, []string{run + "/7/1 ours", run + "/7/20 ours"}, cleanRun(run))
			assert.Equal(t, unowned[2:], cleanRun(""))
			assert.Len(t, server.Versions(), len(before)-2)
		})
	}
}

// MinIO does not list open uploads by a key prefix.
func TestLeftoversAtMinIO(t *testing.T) {
	server, bucket := startFakeS3(t, fakes3.Options{WholeKeys: true})
	_, err := bucket.Namespace("ffeeddccbbaa9988").CreateMultipart(t.Context(), "open")
	require.NoError(t, err)

	found, err := store.ListLeftovers(t.Context(), bucket, "")
	require.NoError(t, err)
	require.Len(t, ownedLeftovers(found), 2, "the manifest, and the upload")

	left, err := store.RemoveLeftovers(t.Context(), bucket, found)
	require.NoError(t, err)
	assert.Empty(t, left)
	assert.Empty(t, server.OpenUploadKeys())
}

// If versioning is suspended, MinIO does not report that a deletion left a delete marker.
func TestLeftoversLeaveNoMarker(t *testing.T) {
	server, bucket := startFakeS3(t, fakes3.Options{Suspended: true, Deny: denyActions("s3:ListBucketVersions")})
	_, err := bucket.Namespace("ffeeddccbbaa9988").Put(t.Context(), "a", strings.NewReader("x"), 1)
	require.NoError(t, err)

	found, err := store.ListLeftovers(t.Context(), bucket, "")
	require.NoError(t, err)

	left, err := store.RemoveLeftovers(t.Context(), bucket, found)
	require.NoError(t, err)
	assert.Empty(t, left)
	assert.Len(t, server.Versions(), len(foreignKeys))
}

// Cleaning must succeed even if the storage drops one request in four.
func TestLeftoversOfAFlakyStorage(t *testing.T) {
	var flaky atomic.Bool
	var requests atomic.Int64
	intercept := func(http.ResponseWriter, *http.Request) bool {
		if flaky.Load() && requests.Add(1)%4 == 1 {
			panic(http.ErrAbortHandler)
		}
		return false
	}

	options := fakes3.Options{Intercept: intercept}
	runWithFakeClock(t, options, func(t *testing.T, server *fakes3.Server, bucket *store.Store) {
		namespace := bucket.Namespace("ffeeddccbbaa9988")
		for i := range 100 {
			_, err := namespace.Put(t.Context(), strconv.Itoa(i), strings.NewReader("x"), 1)
			require.NoError(t, err)
		}

		flaky.Store(true)
		found, err := store.ListLeftovers(t.Context(), bucket, "")
		require.NoError(t, err)
		require.Len(t, ownedLeftovers(found), 101)

		left, err := store.RemoveLeftovers(t.Context(), bucket, found)
		require.NoError(t, err)
		assert.Empty(t, left)
		assert.ElementsMatch(t, foreignKeys, server.Keys())
	})
}

// If the server's listing never ends, only a limited number of leftovers is inspected.
func TestSlowLeftoversWithoutEnd(t *testing.T) {
	var requests atomic.Int64
	intercept := func(w http.ResponseWriter, r *http.Request) bool {
		if !r.URL.Query().Has("versions") {
			return false
		}

		page := requests.Add(1)
		fmt.Fprintf(w, "<ListVersionsResult><IsTruncated>true</IsTruncated><NextKeyMarker>%d</NextKeyMarker>", page)
		for i := range 1000 {
			fmt.Fprintf(w, "<Version><Key>carbonio-check/%d-%d</Key></Version>", page, i)
		}

		_, _ = io.WriteString(w, "</ListVersionsResult>")
		return true
	}

	_, bucket := startFakeS3(t, fakes3.Options{Intercept: intercept})
	found, err := store.ListLeftovers(t.Context(), bucket, "")
	require.ErrorIs(t, err, store.ErrListingTruncated)
	assert.Len(t, found, 100_000)
}

// An object that was replaced between the listing and the removal must be kept.
func TestReplacedAfterListing(t *testing.T) {
	server, bucket := startFakeS3(t, fakes3.Options{})
	namespace := bucket.Namespace("ffeeddccbbaa9988")
	_, err := namespace.Put(t.Context(), "a", strings.NewReader("x"), 1)
	require.NoError(t, err)

	found, err := store.ListLeftovers(t.Context(), bucket, "")
	require.NoError(t, err)
	require.Len(t, ownedLeftovers(found), 2, "the manifest, and the object")

	server.Put(namespace.Key("a"), []byte("foreign"))
	left, err := store.RemoveLeftovers(t.Context(), bucket, found)
	require.ErrorContains(t, err, "metadata does not contain the run ID")
	require.Len(t, left, 1)
	assert.Equal(t, namespace.Key("a"), left[0].Key)
	assert.Contains(t, server.Keys(), namespace.Key("a"))
	assert.Contains(t, server.Keys(), namespace.Prefix()+"manifest", "the manifest is kept while objects remain")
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

// Listings must remain readable even if the access key is a word that occurs in them.
func TestAccessKeyThatIsAWord(t *testing.T) {
	for _, word := range []string{"carbonio", "carbonio-check", "kept", "Key", "x"} {
		t.Run(word, func(t *testing.T) {
			server, err := fakes3.Start(fakes3.Options{AccessKey: word, SecretKey: word, Versioning: true})
			require.NoError(t, err)
			defer server.Close()

			bucket, err := store.Open(store.Config{
				Endpoint:  server.URL(),
				Bucket:    fakes3.DefaultBucket,
				PathStyle: true,
				AccessKey: word,
				SecretKey: word,
			})
			require.NoError(t, err)
			defer bucket.Close()

			namespace := bucket.Namespace(testRunID)
			_, err = namespace.Put(t.Context(), "kept", strings.NewReader("x"), 1)
			require.NoError(t, err)

			found, err := store.ListLeftovers(t.Context(), bucket, "")
			require.NoError(t, err)
			assert.Len(t, ownedLeftovers(found), 2, "the manifest, and the object")

			left, err := store.RemoveLeftovers(t.Context(), bucket, found)
			require.NoError(t, err)
			assert.Empty(t, left)
			assert.Empty(t, server.Versions())
		})
	}
}
