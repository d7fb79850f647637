package s3

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakes3"
	"carbonio-check/platform"
)

// refuseRequests returns options for a server that sends an S3 error to every request with the given method.
// An empty method matches all requests.
func refuseRequests(method string, status int, code, message string) fakes3.Options {
	return fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
		return (method == "" || r.Method == method) &&
			writeResponse(w, status, "<Error><Code>"+code+"</Code><Message>"+message+"</Message></Error>")
	}}
}

// renameInResponses returns an interceptor that serves a healthy bucket. Its responses to POST have another name for one
// XML element, and no namespace.
func renameInResponses(t *testing.T, from, to string) func(http.ResponseWriter, *http.Request) bool {
	healthy := startFakeS3(t, fakes3.Options{})
	rename := strings.NewReplacer(from, to, ` xmlns="http://s3.amazonaws.com/doc/2006-03-01/"`, "")

	return func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPost {
			healthy.ServeHTTP(w, r)
			return true
		}

		response := httptest.NewRecorder()
		healthy.ServeHTTP(response, r)
		return writeResponse(w, response.Code, rename.Replace(response.Body.String()))
	}
}

// TestDialects checks the verdicts on the responses of real products. The responses come from
// Ceph's rgw_common.cc and rgw_lc_s3.cc, MinIO's api-errors.go, Garage's put.rs and lifecycle.rs,
// SeaweedFS's s3api_errors.go, "rclone serve s3" 1.73, and Amazon's API reference and user guide.
func TestDialects(t *testing.T) {
	t.Parallel()

	lateError := func(w http.ResponseWriter, r *http.Request) bool {
		return r.URL.Query().Has("uploadId") &&
			refuseRequests("POST", 200, "InternalError", "We encountered an internal error. Please try again.").
				Intercept(w, r)
	}

	noRules := func(status int) fakes3.Options {
		return fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			return r.URL.Query().Has("lifecycle") && writeResponse(w, status, "")
		}}
	}

	dropsPort := func(_ http.ResponseWriter, r *http.Request) bool {
		r.Host, _, _ = strings.Cut(r.Host, ":")
		return false
	}

	tests := map[string]struct {
		options fakes3.Options
		// wantProblems lists the checks that fail or warn.
		wantProblems string
		// wantText is a part of the rendered findings.
		wantText string
	}{
		"Ceph, a suspended user": {
			options:      refuseRequests("", 403, "UserSuspended", ""),
			wantProblems: "fail s3.credentials",
			wantText:     "Enable the account",
		},
		"Ceph, an archive zone": {
			options: fakes3.Options{
				Lifecycle: lifecycleRuleXML("arch",
					"<Filter><ArchiveZone/></Filter><Expiration><Days>30</Days></Expiration>"),
			},
			wantProblems: "warn s3.lifecycle",
			wantText:     "that its filter selects",
		},
		"MinIO, no token": {
			options: refuseRequests("", 403, "InvalidTokenId",
				"The security token included in the request is invalid"),
			wantProblems: "fail s3.credentials",
			wantText:     "temporary",
		},
		"MinIO, a disabled account": {
			options: refuseRequests("", 403, "InvalidAccessKeyId",
				"Your account is disabled; please contact your administrator."),
			wantProblems: "fail s3.credentials",
			wantText:     "the account is blocked",
		},
		"MinIO, suspended versions": {
			options: fakes3.Options{
				Suspended: true,
				Deny:      denyActions("s3:ListBucketVersions", "s3:DeleteObjectVersion"),
			},
			wantProblems: "warn s3.permissions",
			wantText:     "s3:DeleteObjectVersion on arn:aws:s3:::carbonio-ha/carbonio-check/*, then delete",
		},
		"a code that is not known": {
			options:      refuseRequests("", 403, "NotSignedUp", ""),
			wantProblems: "fail s3.credentials",
			wantText:     "denies all requests signed with the S3 keys",
		},
		"Garage, a quota": {
			options: refuseRequests("PUT", 403, "AccessDenied",
				"Forbidden: Object quota is reached, maximum objects for this bucket: 1"),
			wantProblems: "fail s3.bucket",
			wantText:     "is full",
		},
		"Garage, no rules":     {options: noRules(404), wantProblems: "", wantText: "no lifecycle rule is enabled"},
		"Garage 1.1, no rules": {options: noRules(204), wantProblems: "", wantText: "no lifecycle rule is enabled"},
		"SeaweedFS, a quota": {
			options: refuseRequests("PUT", 500, "InternalError",
				"We encountered an internal error, please try again."),
			wantProblems: "fail s3.bucket",
			wantText:     "quota",
		},
		"SeaweedFS, a limit": {
			options:      refuseRequests("PUT", 503, "ErrTooManyRequest", "Too many simultaneous request count"),
			wantProblems: "fail s3.bucket",
			wantText:     "raise the request rate limits",
		},
		"rclone, another root element": {
			options:      fakes3.Options{Intercept: renameInResponses(t, "InitiateMultipartUploadResult", "InitiateMultipartUpload")},
			wantProblems: "",
			wantText:     "pass s3.operations",
		},
		"a bulk deletion with another root element": {
			options:      fakes3.Options{Intercept: renameInResponses(t, "DeleteResult", "DeleteObjectsOutput")},
			wantProblems: "",
			wantText:     "delete several objects at once: ok",
		},
		"a finished upload without the bucket's name": {
			options:      fakes3.Options{Intercept: renameInResponses(t, "Bucket", "Container")},
			wantProblems: "",
			wantText:     "pass s3.operations",
		},
		"MinIO behind a wildcard name": {
			options: fakes3.Options{Bucket: "mail", Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
				return writeResponse(w, 200, `<ListAllMyBucketsResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Buckets/></ListAllMyBucketsResult>`)
			}},
			wantProblems: "fail s3.endpoint",
			wantText:     "Enable path_style",
		},
		"SeaweedFS, every request is limited": {
			options:      refuseRequests("", 503, "ErrTooManyRequest", "Too many simultaneous request count"),
			wantProblems: "",
			wantText:     "pass s3.endpoint",
		},
		"Amazon, one late error": {
			options:      fakes3.Options{Intercept: interceptOnce(lateError)},
			wantProblems: "",
			wantText:     "pass s3.operations",
		},
		"Amazon, only late errors": {
			options:      fakes3.Options{Intercept: lateError},
			wantProblems: "fail s3.bucket",
			wantText:     "is returning server errors",
		},
		"Amazon, dots in the name": {
			options:      fakes3.Options{Bucket: "mail.example"},
			wantProblems: "fail s3.endpoint",
			wantText:     "Enable path_style",
		},
		"Amazon, tiers": {
			options: fakes3.Options{
				Lifecycle: lifecycleRuleXML("tiers",
					"<Transition><Days>30</Days><StorageClass>INTELLIGENT_TIERING</StorageClass></Transition>"),
			},
			wantProblems: "warn s3.lifecycle",
			wantText:     "list-bucket-intelligent-tiering-configurations",
		},
		"nginx drops the port": {
			options:      fakes3.Options{Intercept: dropsPort},
			wantProblems: "fail s3.credentials",
			wantText:     "the keys are correct",
		},
		"nginx drops the port and the secret is wrong": {
			options:      fakes3.Options{Intercept: dropsPort, SecretKey: "another"},
			wantProblems: "fail s3.credentials",
			wantText:     "the secret key does not match",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				findings := judgeInProcess(t, test.options)
				require.Equal(t, test.wantProblems, listWithStatus(findings, checks.Fail, checks.Warn), checkstest.RenderFindings(findings))
				require.Contains(t, checkstest.RenderFindings(findings), test.wantText)
			})
		})
	}
}

// judgeInProcess returns the findings for a fake server that runs in a synctest bubble.
// If the options name a bucket, that bucket is addressed as a virtual host.
func judgeInProcess(t *testing.T, options fakes3.Options) []checks.Finding {
	t.Helper()

	options.TLS = true
	options.InProcess = true

	mailstore := newTestMailstore(t, startFakeS3(t, options), "mbox1.example.com", func(b *platform.Bucket) {
		if options.Bucket != "" {
			b.Bucket = options.Bucket
			b.PathStyle = false
		}
	})

	network := networkToServer(mailstore.server)
	network.DialFunc = mailstore.server.Dial
	mailstore.host.Network = network
	findings, _ := judge(mailstore.scope,
		checks.NewObservations(runProbes(t.Context(), t, mailstore, endpointProbe, bucketProbe)))
	return foldConsequences(findings)
}

// listWithStatus returns the findings with one of the statuses, such as "fail s3.bucket, warn s3.writes".
func listWithStatus(findings []checks.Finding, statuses ...checks.Status) string {
	var listed []string
	for _, finding := range findings {
		if slices.Contains(statuses, finding.Status) {
			listed = append(listed, string(finding.Status)+" "+finding.Check.ID)
		}
	}
	return strings.Join(listed, ", ")
}

// Whatever a server that is no S3 API sends, it gets one failure and nothing is left unexplained.
func TestOtherServersGetOneFailure(t *testing.T) {
	bodies := []string{"", "<html><title>Welcome</title></html>", `{"status": "OK"}`, "<Health><Status>OK</Status></Health>"}

	for _, status := range []int{200, 204, 301, 400, 401, 404, 405, 500, 501} {
		for _, body := range bodies {
			synctest.Test(t, func(t *testing.T) {
				findings := judgeInProcess(t, fakes3.Options{Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
					return writeResponse(w, status, body)
				}})
				require.Equal(t, "fail s3.endpoint", listWithStatus(findings, checks.Fail, checks.Warn, checks.Unknown), "%d %s", status, body)
			})
		}
	}
}

func TestOldVersions(t *testing.T) {
	expiring := func(filter, limits string) string {
		return lifecycleRuleXML("old", "<Filter>"+filter+"</Filter><NoncurrentVersionExpiration>"+limits+"</NoncurrentVersionExpiration>")
	}
	const day, quarter, longer = "<NoncurrentDays>1</NoncurrentDays>", "<NoncurrentDays>90</NoncurrentDays>", "<NoncurrentDays>91</NoncurrentDays>"

	tests := map[string]struct {
		options fakes3.Options
		isFreed bool
	}{
		"after a day":           {fakes3.Options{Lifecycle: expiring("<Prefix></Prefix>", day)}, true},
		"at the limit":          {fakes3.Options{Lifecycle: expiring("", quarter)}, true},
		"by the sooner rule":    {fakes3.Options{Lifecycle: expiring("", longer) + expiring("", day)}, true},
		"too late":              {fakes3.Options{Lifecycle: expiring("", longer)}, false},
		"under a prefix":        {fakes3.Options{Lifecycle: expiring("<Prefix>logs/</Prefix>", day)}, false},
		"with a tag":            {fakes3.Options{Lifecycle: expiring("<Tag><Key>a</Key></Tag>", day)}, false},
		"except for the newest": {fakes3.Options{Lifecycle: expiring("", day+"<NewerNoncurrentVersions>1</NewerNoncurrentVersions>")}, false},
		"by a disabled rule":    {fakes3.Options{Lifecycle: strings.Replace(expiring("", day), "Enabled", "Disabled", 1)}, false},
		"with object lock":      {fakes3.Options{Lifecycle: expiring("", day), ObjectLock: true}, false},
		"with an unknown lock": {
			fakes3.Options{Lifecycle: expiring("", day), Deny: denyActions("s3:GetBucketObjectLockConfiguration")}, false,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				test.options.Versioning = true
				findings := judgeInProcess(t, test.options)

				if test.isFreed {
					require.Empty(t, listWithStatus(findings, checks.Fail, checks.Warn, checks.Unknown))
					require.Contains(t, checkstest.RenderFindings(findings), "is versioned, and a lifecycle rule deletes old versions")
				} else {
					require.Equal(t, "warn s3.bucket", listWithStatus(findings, checks.Fail, checks.Warn, checks.Unknown))
				}
			})
		})
	}
}
