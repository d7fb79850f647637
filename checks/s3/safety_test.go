package s3

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/fakes3"
)

// A server that accepts connections but never responds costs only one probe timeout.
func TestASilentServer(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		release := make(chan struct{})
		server := startFakeS3(t, fakes3.Options{Intercept: func(http.ResponseWriter, *http.Request) bool {
			<-release
			return true
		}})
		defer close(release)

		mailstore := newTestMailstore(t, server, "mbox1.example.com", nil)
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()

		findings, _ := judge(mailstore.scope, checks.NewObservations(runProbes(ctx, t, mailstore, Module.Probes()...)))
		require.NotEmpty(t, findings)

		for _, finding := range findings {
			require.NotEqual(t, checks.Pass, finding.Status, "%s: %s", finding.Check.ID, finding.Message)
		}
	})
}

// Under any fault, the probes touch only keys below their own prefix, and delete every object that they are allowed to.
func TestItCannotHurt(t *testing.T) {
	t.Parallel()

	tests := map[string]fakes3.Options{
		"healthy":     {},
		"versioned":   {Versioning: true},
		"lock":        {ObjectLock: true},
		"full":        {Full: true},
		"small":       {Capacity: probeObjectSize + 100},
		"throttled":   {Throttle: func(n int) bool { return n%3 == 0 }},
		"corrupt":     {Corrupt: true},
		"put denied":  {Deny: denyActions("s3:PutObject")},
		"list denied": {Deny: denyActions("s3:ListBucket", "s3:ListBucketVersions")},
		"failing": {Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodPut {
				w.WriteHeader(http.StatusInternalServerError)
			}
			return r.Method == http.MethodPut
		}},
	}

	for name, options := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			bubble.Run(t, func(t *testing.T) {
				server := startFakeS3(t, options)
				foreign := putForeignObjects(server)
				mailstore := newTestMailstore(t, server, "mbox1.example.com", nil, "mbox2.example.com")

				for _, probe := range Module.Probes() {
					ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
					runProbes(ctx, t, mailstore, probe)
					cancel()
				}

				requireForeignObjectsIntact(t, server, foreign)
			})
		})
	}
}

// putForeignObjects stores objects that the probes must not touch. One of them is below the probes' prefix.
func putForeignObjects(server *fakes3.Server) (versions []string) {
	keys := []string{
		"store/1/2-3.msg",
		"probe",
		"carbonio-check/notes.txt",
		"carbonio-check/0123456789abcdef/probe",
		"shared/mbox1.example.com",
	}

	for _, key := range keys {
		server.Put(key, []byte("foreign "+key))
	}

	return server.Versions()
}

func requireForeignObjectsIntact(t *testing.T, server *fakes3.Server, foreign []string) {
	t.Helper()

	for _, mutation := range server.Mutations() {
		if mutation.Method == http.MethodPost && mutation.Key == "" {
			continue // A request for several keys is followed by an entry for each key.
		}
		require.Regexp(t,
			`^carbonio-check/[0-9a-f]{16}/(manifest|(probe|upload|joined|checked|shared/mbox1\.example\.com)-[0-9a-f]{16})$`, mutation.Key, "%+v", mutation)
		require.NotContains(t, mutation.Key, "0123456789abcdef", "%+v", mutation)
	}

	require.Equal(t, foreign, server.Versions(), "the bucket must hold only the foreign objects afterwards")
	require.Empty(t, server.OpenUploadKeys())
}

// If the server stops responding midway, the probe ends soon after its timeout and never after the run's deadline.
// The objects that could not be deleted are reported.
func TestFrozen(t *testing.T) {
	const probeTimeout = 3 * time.Second
	for _, runTimeout := range []time.Duration{probeTimeout + time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			var requests atomic.Int64

			server := startFakeS3(t, fakes3.Options{
				InProcess: true,
				Intercept: func(_ http.ResponseWriter, r *http.Request) bool {
					if requests.Add(1) > 8 {
						<-r.Context().Done()
						panic(http.ErrAbortHandler)
					}
					return false
				},
			})

			mailstore := newTestMailstore(t, server, "mbox1.example.com", nil)
			mailstore.host.Network = checkstest.FakeNetwork{DialFunc: server.Dial}
			ctx, cancel := context.WithTimeout(checks.WithRunDeadline(t.Context(), time.Now().Add(runTimeout)),
				probeTimeout)
			defer cancel()

			start := time.Now()
			observations := runProbes(ctx, t, mailstore, bucketProbe)
			require.LessOrEqual(t, time.Since(start), min(runTimeout, 20*time.Second),
				"cleanup must be attempted once, not retried for 30 seconds")
			require.Contains(t, string(observations[0].Data), `"left":["carbonio-check/`)
		})
	}
}

// A single lost connection, during any request, is not reported as a fault of the object storage.
func TestSlowOneLostConnection(t *testing.T) { loseOneConnection(t, 1) }
func TestOneLostConnection(t *testing.T)     { loseOneConnection(t, 7) }

func loseOneConnection(t *testing.T, stride int64) {
	for lostRequest, pastLastRequest := int64(1), false; !pastLastRequest; lostRequest += stride {
		synctest.Test(t, func(t *testing.T) {
			var requests atomic.Int64

			server := startFakeS3(t, fakes3.Options{
				InProcess: true,
				Intercept: func(http.ResponseWriter, *http.Request) bool {
					if requests.Add(1) == lostRequest {
						panic(http.ErrAbortHandler)
					}
					return false
				},
			})

			mailstore := newTestMailstore(t, server, "mbox1.example.com", nil)
			mailstore.host.Network = checkstest.FakeNetwork{DialFunc: server.Dial}

			observations := runProbes(t.Context(), t, mailstore, bucketProbe)
			require.NotRegexp(t, `"(error|unread|left)"`, string(observations[0].Data), lostRequest)

			pastLastRequest = requests.Load() < lostRequest
		})
	}
}

// An interruption at any request leaves nothing behind.
func TestSlowAnInterruptionLeavesNothing(t *testing.T) { interruptAnywhere(t, 1) }
func TestAnInterruptionLeavesNothing(t *testing.T)     { interruptAnywhere(t, 5) }

func interruptAnywhere(t *testing.T, stride int) {
	t.Parallel()

	for interruptedRequest := 0; interruptedRequest < 24; interruptedRequest += stride {
		ctx, cancel := context.WithCancel(t.Context())
		var requests atomic.Int64

		server := startFakeS3(t, fakes3.Options{
			Versioning: interruptedRequest%2 == 0,
			Intercept: func(http.ResponseWriter, *http.Request) bool {
				if requests.Add(1) == int64(interruptedRequest) {
					cancel()
				}
				return false
			},
		})

		foreign := putForeignObjects(server)
		mailstore := newTestMailstore(t, server, "mbox1.example.com", nil)
		runProbes(ctx, t, mailstore, bucketProbe)
		cancel()

		requireForeignObjectsIntact(t, server, foreign)
	}
}

// A server may echo the credentials in its errors. They must never appear in the observations.
func TestSecretsAreNotKept(t *testing.T) {
	t.Parallel()

	forms := []string{
		fakes3.DefaultSecretKey, fakes3.DefaultAccessKey, url.QueryEscape(fakes3.DefaultSecretKey), url.PathEscape(fakes3.DefaultSecretKey),
		base64.StdEncoding.EncodeToString([]byte(fakes3.DefaultSecretKey)), strings.ReplaceAll(fakes3.DefaultSecretKey, "/", `\/`),
	}

	echoed := strings.Join(forms, " | ")

	echoResponse := func(status int, body string) func(http.ResponseWriter, *http.Request) bool {
		return func(w http.ResponseWriter, r *http.Request) bool {
			w.Header().Set("X-Echo", echoed)
			w.Header().Set("Etag", echoed)
			w.Header().Set("X-Amz-Version-Id", fakes3.DefaultSecretKey)
			w.Header().Set("X-Amz-Bucket-Region", fakes3.DefaultSecretKey)
			w.WriteHeader(status)
			_, _ = w.Write([]byte(strings.ReplaceAll(body, "ECHO", echoed+" "+r.Header.Get("Authorization"))))
			return true
		}
	}

	tests := map[string]func(http.ResponseWriter, *http.Request) bool{
		"refusal": echoResponse(403, "<Error><Code>ECHO</Code><Message>ECHO</Message><Region>ECHO</Region></Error>"),
		"clock":   echoResponse(403, "<Error><Code>RequestTimeTooSkewed</Code><Message>ECHO</Message></Error>"),
		"region": echoResponse(400,
			"<Error><Code>AuthorizationHeaderMalformed</Code><Message>ECHO</Message><Region>ECHO</Region></Error>"),
		"no xml": echoResponse(502, "ECHO"),
		"success": echoResponse(200,
			"<X><Status>ECHO</Status><Key>ECHO</Key><Rule><ID>ECHO</ID><Status>Enabled</Status></Rule></X>"),
		"page": echoResponse(200, "<html><title>ECHO</title></html>"),
		"properties": func(w http.ResponseWriter, r *http.Request) bool {
			bodiesByParameter := map[string]string{
				"versioning": "<VersioningConfiguration><Status>ECHO</Status></VersioningConfiguration>",
				"lifecycle": "<LifecycleConfiguration><Rule><ID>ECHO</ID><Status>Enabled</Status>" +
					"<Filter><Prefix>ECHO</Prefix></Filter><Expiration><Days>ECHO</Days></Expiration><ECHO/></Rule>" +
					"</LifecycleConfiguration>",
				"object-lock": "<ObjectLockConfiguration><ObjectLockEnabled>ECHO</ObjectLockEnabled>" +
					"</ObjectLockConfiguration>",
			}

			for parameter, body := range bodiesByParameter {
				if r.URL.Query().Has(parameter) {
					return echoResponse(200, body)(w, r)
				}
			}

			return false
		},
		"listing": echoResponse(200,
			"<ListBucketResult><Contents><Key>carbonio-check/0123456789abcdef/shared/mbox2.example.com</Key>"+
				"<ETag>ECHO</ETag></Contents></ListBucketResult>"),
	}

	for name, intercept := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			bubble.Run(t, func(t *testing.T) {
				mailstore := newTestMailstore(t, startFakeS3(t, fakes3.Options{Intercept: intercept}), "mbox1.example.com",
					nil, "mbox2.example.com")
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				defer cancel()

				observations := runProbes(ctx, t, mailstore, Module.Probes()...)
				encoded, err := json.Marshal(observations)
				require.NoError(t, err)

				findings, _ := judge(mailstore.scope, checks.NewObservations(observations))
				rendered := checkstest.RenderFindings(findings)

				for _, form := range forms {
					inJSON, err := json.Marshal(form)
					require.NoError(t, err)
					require.NotContains(t, string(encoded), strings.Trim(string(inJSON), `"`))
					require.NotContains(t, rendered, form)
				}
			})
		})
	}
}
