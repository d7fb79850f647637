package s3

import (
	"net/http"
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
		return (method == "" || r.Method == method) && writeResponse(w, status, "<Error><Code>"+code+"</Code><Message>"+message+"</Message></Error>")
	}}
}

// TestDialects checks the verdicts on the responses of real products. The responses come from
// Ceph's rgw_common.cc and rgw_lc_s3.cc,
// MinIO's api-errors.go, Garage's put.rs and lifecycle.rs, SeaweedFS's s3api_errors.go, Amazon's
// API reference and user guide.
func TestDialects(t *testing.T) {
	t.Parallel()
	lateError := func(w http.ResponseWriter, r *http.Request) bool {
		return r.URL.Query().Has("uploadId") && refuseRequests("POST", 200, "InternalError", "We encountered an internal error. Please try again.").Intercept(w, r)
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
	for title, c := range map[string]struct {
		options     fakes3.Options
		found, says string // The checks that fail or warn, and a part of their messages.
	}{
		"Ceph, a suspended user":    {refuseRequests("", 403, "UserSuspended", ""), "fail s3.credentials", "enable the account"},
		"Ceph, an archive zone":     {fakes3.Options{Lifecycle: lifecycleRuleXML("arch", "<Filter><ArchiveZone/></Filter><Expiration><Days>30</Days></Expiration>")}, "warn s3.lifecycle", "that its filter selects"},
		"MinIO, no token":           {refuseRequests("", 403, "InvalidTokenId", "The security token included in the request is invalid"), "fail s3.credentials", "temporary"},
		"MinIO, a disabled account": {refuseRequests("", 403, "InvalidAccessKeyId", "Your account is disabled; please contact your administrator."), "fail s3.credentials", "the account is blocked"},
		"MinIO, suspended versions": {fakes3.Options{Suspended: true, Deny: denyActions("s3:ListBucketVersions", "s3:DeleteObjectVersion")}, "warn s3.permissions", "once s3:DeleteObjectVersion is allowed"},
		"a code that is not known":  {refuseRequests("", 403, "NotSignedUp", ""), "fail s3.credentials", "forbids every request"},
		"Garage, a quota":           {refuseRequests("PUT", 403, "AccessDenied", "Forbidden: Object quota is reached, maximum objects for this bucket: 1"), "fail s3.bucket", "is full"},
		"Garage, no rules":          {noRules(404), "", "no lifecycle rule is enabled"},
		"Garage 1.1, no rules":      {noRules(204), "", "no lifecycle rule is enabled"},
		"SeaweedFS, a quota":        {refuseRequests("PUT", 500, "InternalError", "We encountered an internal error, please try again."), "fail s3.bucket", "quota"},
		"SeaweedFS, a limit":        {refuseRequests("PUT", 503, "ErrTooManyRequest", "Too many simultaneous request count"), "warn s3.bucket", "throttling"},
		"SeaweedFS, all is limited": {refuseRequests("", 503, "ErrTooManyRequest", "Too many simultaneous request count"), "", "pass s3.endpoint"},
		"Amazon, one late error":    {fakes3.Options{Intercept: interceptOnce(lateError)}, "", "pass s3.operations"},
		"Amazon, only late errors":  {fakes3.Options{Intercept: lateError}, "fail s3.bucket", "the object storage fails"},
		"Amazon, dots in the name":  {fakes3.Options{Bucket: "mail.example"}, "fail s3.endpoint", "path_style: true"},
		"Amazon, tiers":             {fakes3.Options{Lifecycle: lifecycleRuleXML("tiers", "<Transition><Days>30</Days><StorageClass>INTELLIGENT_TIERING</StorageClass></Transition>")}, "warn s3.lifecycle", "list-bucket-intelligent-tiering-configurations"},
		"nginx drops the port":      {fakes3.Options{Intercept: dropsPort}, "fail s3.credentials", "the keys are right"},
		"and the secret is wrong":   {fakes3.Options{Intercept: dropsPort, SecretKey: "another"}, "fail s3.credentials", "the secret key does not match"},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				findings := judgeInProcess(t, c.options)
				var found []string
				for _, f := range findings {
					if slices.Contains([]checks.Status{checks.Fail, checks.Warn}, f.Status) {
						found = append(found, string(f.Status)+" "+f.Check.ID)
					}
				}
				require.Equal(t, c.found, strings.Join(found, ", "), checkstest.RenderFindings(findings))
				require.Contains(t, checkstest.RenderFindings(findings), c.says)
			})
		})
	}
}

// judgeInProcess returns the findings for a fake server that runs in a synctest bubble.
// If the options name a bucket, that bucket is addressed as a virtual host.
func judgeInProcess(t *testing.T, o fakes3.Options) []checks.Finding {
	t.Helper()
	o.TLS, o.InProcess = true, true
	p := newTestMailstore(t, startFakeS3(t, o), "mbox1.example.com", func(b *platform.Bucket) {
		if o.Bucket != "" {
			b.Bucket, b.PathStyle = o.Bucket, false
		}
	})
	n := networkToServer(p.server)
	n.DialFunc = p.server.Dial
	p.host.Network = n
	findings, _ := judge(p.scope, checks.NewObservations(runProbes(t.Context(), t, p, endpointProbe, bucketProbe)))
	return foldConsequences(findings)
}
