package store_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/fakes3"
	"carbonio-check/s3bench/store"
)

func TestNoErrorHoldsASecret(t *testing.T) {
	secrets := []string{fakes3.DefaultSecretKey, url.QueryEscape(fakes3.DefaultSecretKey), fakes3.DefaultAccessKey}
	for shift := range 3 {
		secrets = append(secrets,
			base64.StdEncoding.EncodeToString([]byte(strings.Repeat("x", shift)+fakes3.DefaultSecretKey+"yz")))
	}

	echo := strings.Join(secrets, " ")
	tests := map[string]string{
		"xml": "<Error><Code>" + fakes3.DefaultSecretKey + "</Code><Message>" + echo + "</Message><Region>" +
			fakes3.DefaultAccessKey + "</Region></Error>",
		"text": "you sent " + echo,
		"cut":  strings.Repeat("x", 1020) + fakes3.DefaultSecretKey,
		"none": "",
	}

	for name, body := range tests {
		t.Run(name, func(t *testing.T) {
			intercept := func(w http.ResponseWriter, r *http.Request) bool {
				w.Header().Set("X-Minio-Error-Desc", echo)
				w.Header().Set("X-Amz-Bucket-Region", fakes3.DefaultSecretKey)
				w.WriteHeader(http.StatusForbidden)
				_, _ = io.WriteString(w, body)
				return true
			}

			_, bucket := startFakeS3(t, fakes3.Options{Intercept: intercept})
			_, err := bucket.Namespace(testRunID).Put(t.Context(), "a", strings.NewReader("x"), 1)
			errs := []error{err, bucket.VerifyAccess(t.Context())}
			_, _, err = bucket.Get(t.Context(), "a", 0, -1)
			errs = append(errs, err)
			_, err = bucket.Head(t.Context(), "a")
			errs = append(errs, err)

			for _, err := range errs {
				var e *store.Error
				require.ErrorAs(t, err, &e)

				output := fmt.Sprintf("%v %+v %#v", err, *e, errors.Unwrap(err))
				for _, secret := range []string{
					fakes3.DefaultSecretKey,
					url.QueryEscape(fakes3.DefaultSecretKey),
					fakes3.DefaultAccessKey,
					"ZmFrZStzMy9TZWNy",
					"ha2UrczMvU2VjcmV0",
				} {
					assert.NotContains(t, output, secret)
				}

				assert.NotRegexp(t, `fake\+|AKIDF`, output, "no part of a secret is shown")
			}
		})
	}
}

// A response must be rejected if it never ends, or if its elements would take a hundred times its size in memory.
func TestAnswersAreBounded(t *testing.T) {
	tests := map[string]string{
		"<Contents><Key>k</Key></Contents>" + strings.Repeat(" ", 300): "8 MiB",
		"<Contents/>": "tags",
	}

	for element, want := range tests {
		intercept := func(w http.ResponseWriter, r *http.Request) bool {
			_, _ = io.WriteString(w, "<ListBucketResult>")
			for range 700 {
				if _, err := io.WriteString(w, strings.Repeat(element, 1000)); err != nil ||
					want == "8 MiB" && r.Context().Err() != nil {
					break
				}
			}

			_, _ = io.WriteString(w, "</ListBucketResult>")
			return true
		}

		_, bucket := startFakeS3(t, fakes3.Options{Intercept: intercept})
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := bucket.List(t.Context(), "", 10)
		runtime.ReadMemStats(&after)

		assert.ErrorContains(t, err, want)
		assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(128<<20), element)
	}
}

// An error must quote the server's actual response, without the library's guesses.
func TestRefusals(t *testing.T) {
	tests := map[string]struct {
		status                   int
		body                     string
		method                   string // Only requests with this method get the faulty response.
		want                     string
		notS3                    bool
		throttled, serverFailure bool
	}{
		"a web page": {
			status: 200,
			body:   "<!DOCTYPE html><html><head><title> MinIO Console </title><body>",
			method: "GET",
			want:   `list: expected an S3 response, but received an HTML page titled "MinIO Console" (HTTP 200)`,
			notS3:  true,
		},
		"another API": {
			status: 200,
			body:   `{"status": "ok"}`,
			method: "GET",
			want:   "list: expected an S3 response, but received JSON (HTTP 200)",
			notS3:  true,
		},
		"nothing": {
			status: 200,
			body:   "",
			method: "GET",
			want:   "list: expected an S3 response, but received an empty body (HTTP 200)",
			notS3:  true,
		},
		"another XML": {
			status: 200,
			body:   "<rss/>",
			method: "GET",
			want:   "list: expected an S3 response, but received an unknown format (HTTP 200)",
			notS3:  true,
		},
		"a page that is not found": {
			status: 404,
			body:   "<html><title>404 Not Found</title></html>",
			method: "GET",
			want:   "list: 404 Not Found (HTTP 404)",
			notS3:  true,
		},
		"not found, without a body": {status: 404, body: "", method: "GET", want: "list: Not Found (HTTP 404)"},
		"forbidden by a proxy": {
			status: 403,
			body:   "blocked by policy\nmore",
			method: "GET",
			want:   "list: blocked by policy (HTTP 403)",
			notS3:  true,
		},
		"forbidden, without a body": {status: 403, body: "", method: "GET", want: "list: Forbidden (HTTP 403)"},
		"the console's port": {
			status: 400,
			body:   "<Error><Code>InvalidArgument</Code><Message>S3 API Requests must be made to API port.</Message></Error>",
			method: "GET",
			want:   "list: S3 API Requests must be made to API port. (InvalidArgument, HTTP 400)",
		},
		"too large for the proxy": {
			status: 413,
			body:   "<html><head><title>413 Request Entity Too Large</title></head></html>",
			method: "PUT",
			want:   "put: 413 Request Entity Too Large (HTTP 413)",
			notS3:  true,
		},
		"no quorum on MinIO": {
			status:        503,
			body:          "<Error><Code>SlowDownWrite</Code><Message>Resource requested is unwritable, please reduce your request rate</Message></Error>",
			method:        "PUT",
			want:          "put: Resource requested is unwritable, please reduce your request rate (SlowDownWrite, HTTP 503)",
			serverFailure: true,
		},
		"no quorum on other servers": {
			status:        503,
			body:          "<Error><Code>InsufficientWriteQuorum</Code><Message>no quorum</Message></Error>",
			method:        "PUT",
			want:          "put: no quorum (InsufficientWriteQuorum, HTTP 503)",
			serverFailure: true,
		},
		"unavailable, without a body": {
			status:        503,
			body:          "",
			method:        "PUT",
			want:          "put: Service Unavailable (HTTP 503)",
			serverFailure: true,
		},
		"throttled": {
			status:    503,
			body:      "<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>",
			method:    "PUT",
			want:      "put: Please reduce your request rate. (SlowDown, HTTP 503)",
			throttled: true,
		},
		"throttled by SeaweedFS": {
			status:    503,
			body:      "<Error><Code>ErrTooManyRequest</Code><Message>Too many simultaneous request count</Message></Error>",
			method:    "PUT",
			want:      "put: Too many simultaneous request count (ErrTooManyRequest, HTTP 503)",
			throttled: true,
		},
		"too many bytes for SeaweedFS": {
			status:    503,
			body:      "<Error><Code>ErrRequestBytesExceed</Code><Message>Simultaneous request bytes exceed limitations</Message></Error>",
			method:    "PUT",
			want:      "put: Simultaneous request bytes exceed limitations (ErrRequestBytesExceed, HTTP 503)",
			throttled: true,
		},
		"too many": {
			status:    429,
			body:      "",
			method:    "PUT",
			want:      "put: Too Many Requests (HTTP 429)",
			throttled: true,
		},
		"not implemented": {
			status: 501,
			body:   "<Error><Code>NotImplemented</Code></Error>",
			method: "PUT",
			want:   "put: NotImplemented (HTTP 501)",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			intercept := func(w http.ResponseWriter, r *http.Request) bool {
				if r.Method != test.method {
					return false
				}
				w.WriteHeader(test.status)
				_, _ = io.WriteString(w, test.body)
				return true
			}

			_, bucket := startFakeS3(t, fakes3.Options{Intercept: intercept})
			err := bucket.VerifyAccess(t.Context())
			if test.method == http.MethodPut {
				require.NoError(t, err)
				_, err = bucket.Namespace(testRunID).Put(t.Context(), "a", strings.NewReader("x"), 1)
			}

			require.EqualError(t, err, test.want)

			storeErr, ok := errors.AsType[*store.Error](err)
			require.True(t, ok)
			assert.Equal(t, []bool{test.notS3, test.throttled, test.serverFailure},
				[]bool{storeErr.Alien, storeErr.IsThrottled(), storeErr.IsServerFailure()},
				"not S3, throttled, server failure")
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
		{
			"AccessDenied",
			"Forbidden: Bucket size quota is reached, maximum total size of objects for this bucket: 1000. The bucket is already 990 bytes, and this object would add 64 bytes.",
			"QuotaExceeded",
		},
		{"InvalidRequest", "Bad request: Date is too old", "RequestTimeTooSkewed"},
		{"InvalidRequest", "Bad request: Invalid date", "InvalidRequest"},
	} {
		e := &store.Error{Code: c[0], Message: c[1]}
		assert.Equal(t, c[2], e.CanonicalCode(), c[1])
		assert.Equal(t, c[2] == "QuotaExceeded", e.IsStorageFull(), c[1])
	}
}

// Invalid credentials must be reported as such, even if the first request is a region lookup.
func TestInvalidKeyIsReportedDespiteRegionLookup(t *testing.T) {
	server, err := fakes3.Start(fakes3.Options{})
	require.NoError(t, err)
	defer server.Close()

	bucket, err := store.Open(store.Config{
		Endpoint:  server.URL(),
		Bucket:    fakes3.DefaultBucket,
		PathStyle: true,
		AccessKey: fakes3.DefaultAccessKey,
		SecretKey: "another",
	})
	require.NoError(t, err)
	defer bucket.Close()
	assert.Equal(t, "SignatureDoesNotMatch", store.ErrorCode(bucket.VerifyAccess(t.Context())))
}

func TestEndpointsThatAreRefused(t *testing.T) {
	for _, endpoint := range []string{
		"", "s3.example.com", "ftp://x", "https://", "https://user:hush@s3.example.com",
		"https://s3.example.com/bucket", "https://s3.example.com/?x=hush",
	} {
		_, err := store.Open(store.Config{Endpoint: endpoint, Bucket: "b", AccessKey: "key", SecretKey: "hush"})
		require.Error(t, err, endpoint)
		assert.NotContains(t, err.Error(), "hush")
	}
}

// Every request must end with a result or an error, regardless of the server's response.
func FuzzAnswers(f *testing.F) {
	f.Add(
		200,
		`<ListBucketResult><Name>mail</Name><IsTruncated>true</IsTruncated><Contents><Key>a</Key><Size>-1</Size><LastModified>x</LastModified></Contents></ListBucketResult>`,
	)

	f.Add(
		200,
		`<ListVersionsResult><Version><Key>a</Key><VersionId/></Version><DeleteMarker/><KeyMarker>a</KeyMarker></ListVersionsResult>`,
	)

	f.Add(200, `<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>`)
	f.Add(
		200,
		`<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Days>x</Days></DefaultRetention></Rule></ObjectLockConfiguration>`,
	)

	f.Add(403, `<Error><Code>AccessDenied</Code></Error>`)
	f.Add(200, `<?xml version="1.1" encoding="utf-7"?><!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>`)

	f.Fuzz(func(t *testing.T, status int, text string) {
		if status < 200 || status > 599 {
			return
		}

		intercept := func(w http.ResponseWriter, _ *http.Request) bool {
			w.WriteHeader(status)
			_, _ = io.WriteString(w, text)
			return true
		}

		_, bucket := startFakeS3(t, fakes3.Options{Intercept: intercept})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		for name, request := range map[string]func() error{
			"exists": func() error { return bucket.VerifyAccess(ctx) },
			"versioning": func() error {
				_, err := bucket.Versioning(ctx)
				return err
			},
			"lock": func() error {
				_, err := bucket.HasObjectLock(ctx)
				return err
			},
			"list": func() error {
				_, err := bucket.List(ctx, "carbonio-check/", 10)
				return err
			},
			"versions": func() error {
				_, err := bucket.ListVersions(ctx, "carbonio-check/", 10)
				return err
			},
			"head": func() error {
				_, err := bucket.Head(ctx, "carbonio-check/x")
				return err
			},
		} {
			if err := request(); err != nil {
				require.NotContains(t, err.Error(), fakes3.DefaultSecretKey, name)
			}
		}
	})
}
