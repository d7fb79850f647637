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

// refusing answers the requests of a method, or all, with an error of S3.
func refusing(method string, status int, code, message string) fakes3.Options {
	return fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
		return (method == "" || r.Method == method) && respond(w, status, "<Error><Code>"+code+"</Code><Message>"+message+"</Message></Error>")
	}}
}

// What storages answer by their own sources, up to the verdict: Ceph's rgw_common.cc and rgw_lc_s3.cc,
// MinIO's api-errors.go, Garage's put.rs and lifecycle.rs, SeaweedFS's s3api_errors.go, Amazon's
// API reference and user guide.
func TestDialects(t *testing.T) {
	t.Parallel()
	lateError := func(w http.ResponseWriter, r *http.Request) bool {
		return r.URL.Query().Has("uploadId") && refusing("POST", 200, "InternalError", "We encountered an internal error. Please try again.").Intercept(w, r)
	}
	noRules := func(status int) fakes3.Options {
		return fakes3.Options{Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			return r.URL.Query().Has("lifecycle") && respond(w, status, "")
		}}
	}
	dropsPort := func(_ http.ResponseWriter, r *http.Request) bool {
		r.Host, _, _ = strings.Cut(r.Host, ":")
		return false
	}
	for title, c := range map[string]struct {
		options     fakes3.Options
		found, says string // all that fails or warns, and a part of what is said
	}{
		"Ceph, a suspended user":    {refusing("", 403, "UserSuspended", ""), "fail s3.credentials", "enable the account"},
		"Ceph, an archive zone":     {fakes3.Options{Lifecycle: rule("arch", "<Filter><ArchiveZone/></Filter><Expiration><Days>30</Days></Expiration>")}, "warn s3.lifecycle", "that its filter selects"},
		"MinIO, no token":           {refusing("", 403, "InvalidTokenId", "The security token included in the request is invalid"), "fail s3.credentials", "temporary"},
		"MinIO, a disabled account": {refusing("", 403, "InvalidAccessKeyId", "Your account is disabled; please contact your administrator."), "fail s3.credentials", "the account is blocked"},
		"MinIO, suspended versions": {fakes3.Options{Suspended: true, Deny: deny("s3:ListBucketVersions", "s3:DeleteObjectVersion")}, "warn s3.permissions", "once s3:DeleteObjectVersion is allowed"},
		"a code that is not known":  {refusing("", 403, "NotSignedUp", ""), "fail s3.credentials", "forbids every request"},
		"Garage, a quota":           {refusing("PUT", 403, "AccessDenied", "Forbidden: Object quota is reached, maximum objects for this bucket: 1"), "fail s3.bucket", "is full"},
		"Garage, no rules":          {noRules(404), "", "no lifecycle rule is enabled"},
		"Garage 1.1, no rules":      {noRules(204), "", "no lifecycle rule is enabled"},
		"SeaweedFS, a quota":        {refusing("PUT", 500, "InternalError", "We encountered an internal error, please try again."), "fail s3.bucket", "quota"},
		"SeaweedFS, a limit":        {refusing("PUT", 503, "ErrTooManyRequest", "Too many simultaneous request count"), "warn s3.bucket", "throttling"},
		"SeaweedFS, all is limited": {refusing("", 503, "ErrTooManyRequest", "Too many simultaneous request count"), "", "pass s3.endpoint"},
		"Amazon, one late error":    {fakes3.Options{Intercept: once(lateError)}, "", "pass s3.operations"},
		"Amazon, only late errors":  {fakes3.Options{Intercept: lateError}, "fail s3.bucket", "the object storage fails"},
		"Amazon, dots in the name":  {fakes3.Options{Bucket: "mail.example"}, "fail s3.endpoint", "path_style: true"},
		"Amazon, tiers":             {fakes3.Options{Lifecycle: rule("tiers", "<Transition><Days>30</Days><StorageClass>INTELLIGENT_TIERING</StorageClass></Transition>")}, "warn s3.lifecycle", "list-bucket-intelligent-tiering-configurations"},
		"nginx drops the port":      {fakes3.Options{Intercept: dropsPort}, "fail s3.credentials", "the keys are right"},
		"and the secret is wrong":   {fakes3.Options{Intercept: dropsPort, SecretKey: "another"}, "fail s3.credentials", "the secret key does not match"},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				findings := inProcess(t, c.options)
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

// inProcess is what is found of a server in a bubble. A bucket with a name of its own is a virtual host.
func inProcess(t *testing.T, o fakes3.Options) []checks.Finding {
	t.Helper()
	o.TLS, o.InProcess = true, true
	p := at(t, start(t, o), "mbox1.example.com", func(b *platform.Bucket) {
		if o.Bucket != "" {
			b.Bucket, b.PathStyle = o.Bucket, false
		}
	})
	n := network(p.server)
	n.DialFunc = p.server.Dial
	p.host.Network = n
	findings, _ := judge(p.scope, checks.NewObservations(observe(t.Context(), t, p, endpoints, rounds)))
	return folded(findings)
}
