package s3

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/fakes3"
	"carbonio-check/platform"
)

// TestFaults probes a fake server with each type of fault, and compares the findings with a golden file.
func TestFaults(t *testing.T) {
	t.Parallel()

	type fault struct {
		options fakes3.Options
		bucket  func(*platform.Bucket)
		// mailstore changes the mailstore before it is probed.
		mailstore func(*testMailstore)
	}

	withSecret := func(ref platform.SecretRef, value string) func(*testMailstore) {
		return func(mailstore *testMailstore) {
			secrets := map[platform.SecretRef]string{accessRef: fakes3.DefaultAccessKey, secretRef: fakes3.DefaultSecretKey}
			secrets[ref] = value
			mailstore.host.Secret = fakeSecretLookup(secrets)
		}
	}

	expired := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

	tests := map[string]fault{
		"healthy": {options: fakes3.Options{TLS: true}},
		"healthy-virtual-host": {
			options: fakes3.Options{TLS: true},
			bucket:  func(b *platform.Bucket) { b.PathStyle = false },
		},
		"healthy-no-region": {
			options: fakes3.Options{TLS: true, Region: "eu-south-1"},
			bucket:  func(b *platform.Bucket) { b.Region = "" },
		},
		"plain-http":   {},
		"wrong-secret": {options: fakes3.Options{TLS: true}, mailstore: withSecret(secretRef, "not the secret")},
		"unknown-key":  {options: fakes3.Options{TLS: true}, mailstore: withSecret(accessRef, "AKIDNOBODY")},
		"temporary-keys": {
			options:   fakes3.Options{TLS: true, AccessKey: "AKIDPERMANENT"},
			mailstore: withSecret(platform.SecretRef{Env: sessionTokenVariable}, "the-session-token"),
		},
		"no-secret": {
			options:   fakes3.Options{TLS: true},
			mailstore: func(p *testMailstore) { p.host.Secret = fakeSecretLookup(nil) },
		},
		"wrong-region": {options: fakes3.Options{TLS: true, Region: "eu-south-1"}},
		"wrong-region-redirected": {
			options: fakes3.Options{TLS: true, Region: "eu-south-1", Redirect: true},
		},
		"skewed-clock":          {options: fakes3.Options{TLS: true, Skew: -time.Hour}},
		"skewed-clock-accepted": {options: fakes3.Options{TLS: true, Skew: -time.Hour, AnyTime: true}},
		"drifting-clock":        {options: fakes3.Options{TLS: true, Skew: 5 * time.Minute}},
		"unknown-bucket": {
			options: fakes3.Options{TLS: true},
			bucket:  func(b *platform.Bucket) { b.Bucket = "carbonio" },
		},
		"expired-certificate": {
			options: fakes3.Options{TLS: true, NotAfter: expired},
		},
		"wrong-name-certificate": {options: fakes3.Options{TLS: true, Names: []string{"minio.example.net"}}},
		"unknown-authority":      {options: fakes3.Options{TLS: true}, bucket: func(b *platform.Bucket) { b.CAFile = "" }},
		"no-ca-file": {
			options: fakes3.Options{TLS: true},
			bucket:  func(b *platform.Bucket) { b.CAFile = "/etc/other.pem" },
		},
		"http-to-tls": {bucket: func(b *platform.Bucket) { b.Endpoint = "https://" + storageHostname + ":9000" }},
		"unresolved":  {bucket: func(b *platform.Bucket) { b.Endpoint = "http://minio.example.net:9000" }},
		"unresolved-virtual-host": {
			options: fakes3.Options{TLS: true},
			bucket:  func(b *platform.Bucket) { b.PathStyle = false },
			mailstore: func(p *testMailstore) {
				network := networkToServer(p.server)
				network.LookupFunc = func(context.Context, string) ([]netip.Addr, error) {
					return nil, errors.New("no such host")
				}
				network.DialFunc = func(context.Context, string, string) (net.Conn, error) {
					return nil, errors.New("no such host")
				}

				p.host.Network = network
			},
		},
		"refused": {
			options: fakes3.Options{TLS: true},
			mailstore: func(p *testMailstore) {
				network := networkToServer(p.server)
				network.DialFunc = func(context.Context, string, string) (net.Conn, error) {
					return nil, &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
				}
				p.host.Network = network
			},
		},
		"access-key-is-a-word": {
			options:   fakes3.Options{TLS: true, AccessKey: "carbonio"},
			mailstore: withSecret(accessRef, "carbonio"),
		},
		"wrong-secret-denied": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
				return writeResponse(w, 403,
					"<Error><Code>AccessDenied</Code><Message>Forbidden: Invalid signature</Message>"+
						"<Resource>/carbonio-ha/</Resource><Region>garage</Region></Error>")
			},
		}},
		"unknown-key-denied": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
				return writeResponse(w, 403,
					"<Error><Code>AccessDenied</Code><Message>Forbidden: No such key: "+fakes3.DefaultAccessKey+
						"</Message></Error>")
			},
		}},
		"read-only": {
			options: fakes3.Options{
				TLS:  true,
				Deny: denyActions("s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload"),
			},
		},
		"delete-denied": {options: fakes3.Options{TLS: true, Deny: denyActions("s3:DeleteObject")}},
		"abort-denied":  {options: fakes3.Options{TLS: true, Deny: denyActions("s3:AbortMultipartUpload")}},
		"list-denied": {
			options: fakes3.Options{TLS: true, Deny: denyActions("s3:ListBucket", "s3:ListBucketVersions")},
		},
		"everything-denied": {options: fakes3.Options{TLS: true, Deny: func(string) bool { return true }}},
		"least-privilege": {
			options: fakes3.Options{
				TLS: true,
				Deny: denyActions("s3:GetBucketVersioning", "s3:GetBucketObjectLockConfiguration",
					"s3:GetLifecycleConfiguration", "s3:GetBucketLocation", "s3:ListBucketVersions"),
			},
		},
		"least-privilege-null-version": {options: fakes3.Options{
			TLS:  true,
			Deny: denyActions("s3:DeleteObjectVersion", "s3:ListBucketVersions"),
			Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				if r.Method != http.MethodGet && r.Method != http.MethodHead {
					w.Header().Set("X-Amz-Version-Id", "null")
				}
				return false
			},
		}},
		"nothing-without-keys": {options: fakes3.Options{TLS: true, Intercept: failAnonymousRequests}},
		"nothing-without-keys-wrong-secret": {
			options:   fakes3.Options{TLS: true, Intercept: failAnonymousRequests},
			mailstore: withSecret(secretRef, "not the secret"),
		},
		"versioned": {options: fakes3.Options{TLS: true, Versioning: true}},
		"versioned-unreadable": {
			options: fakes3.Options{
				TLS:        true,
				Versioning: true,
				Deny:       denyActions("s3:GetBucketVersioning", "s3:GetBucketObjectLockConfiguration"),
			},
		},
		"version-delete-denied": {
			options: fakes3.Options{TLS: true, Versioning: true, Deny: denyActions("s3:DeleteObjectVersion")},
		},
		"object-lock": {options: fakes3.Options{TLS: true, ObjectLock: true}},
		"object-lock-unreadable": {
			options: fakes3.Options{
				TLS:        true,
				ObjectLock: true,
				Deny:       denyActions("s3:GetBucketObjectLockConfiguration"),
			},
		},
		"lifecycle-deletes": {options: fakes3.Options{
			TLS: true,
			Lifecycle: lifecycleRuleXML("expire", "<Expiration><Days>30</Days></Expiration>") +
				lifecycleRuleXML("tidy",
					"<AbortIncompleteMultipartUpload><DaysAfterInitiation>7</DaysAfterInitiation>"+
						"</AbortIncompleteMultipartUpload>"),
		}},
		"lifecycle-archives": {
			options: fakes3.Options{
				TLS: true,
				Lifecycle: lifecycleRuleXML("archive",
					"<Transition><Days>30</Days><StorageClass>STANDARD_IA</StorageClass></Transition>"+
						"<Transition><Days>90</Days><StorageClass>GLACIER</StorageClass></Transition>"),
			},
		},
		"lifecycle-moves": {options: fakes3.Options{
			TLS: true,
			Lifecycle: lifecycleRuleXML("tier",
				"<Transition><Date>2027-01-01T00:00:00Z</Date><StorageClass>WARM</StorageClass></Transition>") +
				lifecycleRuleXML("logs",
					"<Filter><And><Prefix>logs/</Prefix><Tag><Key>a</Key></Tag></And></Filter>"+
						"<Expiration><Days>1</Days></Expiration>") + lifecycleRuleXML("", "<Shred/>"),
		}},
		"lifecycle-tidies": {options: fakes3.Options{
			TLS: true,
			Lifecycle: lifecycleRuleXML("uploads",
				"<AbortIncompleteMultipartUpload><DaysAfterInitiation>7</DaysAfterInitiation>"+
					"</AbortIncompleteMultipartUpload>") +
				lifecycleRuleXML("versions",
					"<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>"+
						"<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>") +
				lifecycleRuleXML("cheaper",
					"<Transition><Days>30</Days><StorageClass>STANDARD_IA</StorageClass></Transition>") +
				lifecycleRuleXML("ours",
					"<Filter><Prefix>carbonio-check/</Prefix></Filter><Expiration><Days>1</Days></Expiration>") +
				strings.Replace(lifecycleRuleXML("off", "<Expiration><Days>1</Days></Expiration>"), "Enabled",
					"Disabled", 1),
		}},
		"web-page": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
				_, _ = io.WriteString(w, "<!DOCTYPE html><html><head><title>MinIO Console</title></head></html>")
				return true
			},
		}},
		"console-port": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				if r.Header.Get("Authorization") == "" {
					return writeResponse(w, 200, "<html></html>")
				}
				return writeResponse(w, 400,
					"<Error><Code>InvalidArgument</Code><Message>S3 API Requests must be made to API port.</Message></Error>")
			},
		}},
		"console-port-forbids": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
				return writeResponse(w, 403,
					"<Error><Code>AccessDenied</Code><Message>S3 API Request made to Console port. S3 Requests should be sent to API port.</Message></Error>")
			},
		}},
		"not-found-page": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
				return writeResponse(w, 404, "<html><head><title>404 Not Found</title></head></html>")
			},
		}},
		"part-too-large": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				return r.ContentLength > 1<<20 &&
					writeResponse(w, 413, "<html><head><title>413 Request Entity Too Large</title></head></html>")
			},
		}},
		"no-write-quorum": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				return r.Method != http.MethodGet && r.Method != http.MethodHead &&
					writeResponse(w, 503,
						"<Error><Code>SlowDownWrite</Code>"+
							"<Message>Resource requested is unwritable, please reduce your request rate</Message></Error>")
			},
		}},
		"no-read-quorum": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				return writeResponse(w, 503,
					"<Error><Code>SlowDownRead</Code>"+
						"<Message>Resource requested is unreadable, please reduce your request rate</Message></Error>")
			},
		}},
		"failed-once": {options: fakes3.Options{
			TLS: true,
			Intercept: interceptOnce(func(w http.ResponseWriter, r *http.Request) bool {
				return r.Method == http.MethodPut &&
					writeResponse(w, 500,
						"<Error><Code>InternalError</Code>"+
							"<Message>We encountered an internal error. Please try again.</Message></Error>")
			}),
		}},
		"abort-not-allowed": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				return r.Method == http.MethodDelete && r.URL.Query().Has("uploadId") &&
					writeResponse(w, 405,
						"<Error><Code>MethodNotAllowed</Code>"+
							"<Message>The specified method is not allowed against this resource.</Message></Error>")
			},
		}},
		"no-second-listing": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				return r.URL.Query().Has("list-type") &&
					writeResponse(w, 501,
						"<Error><Code>NotImplemented</Code><Message>ListObjectsV2 is not implemented.</Message></Error>")
			},
		}},
		"no-complete": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				return r.Method == http.MethodPost && r.URL.Query().Has("uploadId") &&
					writeResponse(w, 501, "<Error><Code>NotImplemented</Code></Error>")
			},
		}},
		"nothing-optional": {
			options: fakes3.Options{
				TLS: true,
				Intercept: func(w http.ResponseWriter, r *http.Request) bool {
					query := r.URL.Query()
					optional := query.Has("delete") || query.Has("lifecycle") || query.Has("versioning") ||
						query.Has("object-lock") || query.Has("location") ||
						query.Has("uploads") && r.Method == http.MethodGet ||
						r.Header.Get("X-Amz-Trailer")+r.Header.Get("X-Amz-Checksum-Crc32") != ""

					return optional && writeResponse(w, 501,
						"<Error><Code>NotImplemented</Code>"+
							"<Message>A header you provided implies functionality that is not implemented</Message></Error>")
				},
			},
			bucket: func(b *platform.Bucket) { b.Region = "" },
		},
		"forbidden-by-a-proxy": {options: fakes3.Options{
			TLS: true,
			Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				return r.Method == http.MethodDelete &&
					writeResponse(w, 403, "<html><head><title>Request blocked</title></head></html>")
			},
		}},
		"throttled":                  {options: fakes3.Options{TLS: true, Throttle: func(int) bool { return true }}},
		"sometimes-throttled":        {options: fakes3.Options{TLS: true, Throttle: func(n int) bool { return n%5 == 0 }}},
		"full":                       {options: fakes3.Options{TLS: true, Full: true}},
		"corrupt":                    {options: fakes3.Options{TLS: true, Corrupt: true}},
		"ranges-ignored":             {options: fakes3.Options{TLS: true, IgnoreRange: true}},
		"stale-list":                 {options: fakes3.Options{TLS: true, StaleList: true}},
		"stale-delete":               {options: fakes3.Options{TLS: true, StaleDelete: true}},
		"balancer-before-two-stores": {options: fakes3.Options{TLS: true, Intercept: readFromSecondStore(t)}},
		"no-s3": {
			options: fakes3.Options{
				TLS: true,
				Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
					http.Error(w, "<html>Bad Gateway</html>", http.StatusBadGateway)
					return true
				},
			},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			bubble.Run(t, func(t *testing.T) {
				mailstore := newTestMailstore(t, startFakeS3(t, test.options), "mbox1.example.com", test.bucket)
				if test.mailstore != nil {
					test.mailstore(&mailstore)
				}

				probes := []checks.AnyProbe{endpointProbe, bucketProbe}
				findings, _ := judge(mailstore.scope,
					checks.NewObservations(runProbes(t.Context(), t, mailstore, probes...)))

				rendered := maskVariableText(checkstest.RenderFindings(foldConsequences(findings)))
				checkstest.Golden(t, filepath.Join("testdata", "faults", name+".golden"), rendered)

				requireNoSettingNamedWithFlags(t, mailstore, probes)
			})
		})
	}
}
