package s3

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/fakes3"
	"carbonio-check/platform"
	"carbonio-check/s3bench"
)

func TestMain(m *testing.M) { checkstest.Main(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

const storageHostname = "s3.example.com"

// The fake host resolves these references to the fake server's credentials.
var (
	accessRef = platform.SecretRef{Env: "S3_ACCESS_KEY"}
	secretRef = platform.SecretRef{File: "/root/s3.key"}
)

// testMailstore is a mailstore that probes a fake object storage.
type testMailstore struct {
	server *fakes3.Server
	scope  checks.Scope
	host   checks.Host
}

// newTestMailstore returns a mailstore on which s3.example.com leads to the server.
// The function change can introduce a mistake into the bucket's configuration.
func newTestMailstore(t *testing.T, server *fakes3.Server, node string, change func(*platform.Bucket), others ...string) testMailstore {
	t.Helper()
	b := platform.Bucket{
		Endpoint: strings.Split(server.URL(), ":")[0] + "://" + storageHostname + ":9000", Bucket: fakes3.Bucket,
		Region: fakes3.Region, PathStyle: true, AccessKey: accessRef, SecretKey: secretRef,
	}
	if server.CAPEM() != nil {
		b.CAFile = "/etc/s3-ca.pem"
	}
	if change != nil {
		change(&b)
	}
	var nodes []platform.Node
	for _, m := range append([]string{node}, others...) {
		nodes = append(nodes, checkstest.Node(m, "", platform.ComponentMailstore))
	}
	p := testMailstore{server: server, scope: checkstest.Scope(nodes...)}
	p.scope.Vantages[0].Phase = checks.Preinstall
	BucketsSetting.Set(p.scope.Settings, []platform.Bucket{b})
	p.host = checks.Host{
		Files: checkstest.FakeFiles(map[string]string{"etc/s3-ca.pem": string(server.CAPEM())}),
		Run:   checkstest.FakeCommands(nil), Machine: checkstest.FakeMachine{},
		Secret:  fakeSecretLookup(map[platform.SecretRef]string{accessRef: fakes3.AccessKey, secretRef: fakes3.SecretKey}),
		Network: networkToServer(server),
	}
	return p
}

func fakeSecretLookup(known map[platform.SecretRef]string) func(platform.SecretRef) (string, error) {
	return func(r platform.SecretRef) (string, error) {
		if s, ok := known[r]; ok {
			return s, nil
		}
		return "", fmt.Errorf("the environment variable %s is empty or not set", r.Env)
	}
}

// networkToServer returns a network on which every name below example.com leads to the server.
func networkToServer(server *fakes3.Server) checkstest.FakeNetwork {
	_, address, _ := strings.Cut(server.URL(), "://")
	return checkstest.FakeNetwork{
		LookupFunc: func(_ context.Context, host string) ([]netip.Addr, error) {
			if !strings.HasSuffix(host, storageHostname) {
				return nil, errors.New("no such host")
			}
			return []netip.Addr{netip.MustParseAddr("192.0.2.7")}, nil
		},
		DialFunc: func(ctx context.Context, network, to string) (net.Conn, error) {
			if !strings.HasSuffix(to, storageHostname+":9000") && to != "192.0.2.7:9000" {
				return nil, errors.New("no such host")
			}
			return (&net.Dialer{}).DialContext(ctx, network, address)
		},
	}
}

func startFakeS3(t *testing.T, o fakes3.Options) *fakes3.Server {
	t.Helper()
	if o.TLS && o.Names == nil {
		o.Names = []string{storageHostname, "*." + storageHostname}
	}
	s, err := fakes3.Start(o)
	require.NoError(t, err)
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func denyActions(actions ...string) func(string) bool {
	return func(action string) bool { return slices.Contains(actions, action) }
}

// TestFaults probes a fake server with each type of fault, and compares the findings with a golden file.
func TestFaults(t *testing.T) {
	t.Parallel()
	type fault struct {
		options fakes3.Options
		bucket  func(*platform.Bucket)
		place   func(*testMailstore)
	}
	wrong := func(r platform.SecretRef, value string) func(*testMailstore) {
		return func(p *testMailstore) {
			known := map[platform.SecretRef]string{accessRef: fakes3.AccessKey, secretRef: fakes3.SecretKey}
			known[r] = value
			p.host.Secret = fakeSecretLookup(known)
		}
	}
	expired := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for title, f := range map[string]fault{
		"healthy":              {options: fakes3.Options{TLS: true}},
		"healthy-virtual-host": {options: fakes3.Options{TLS: true}, bucket: func(b *platform.Bucket) { b.PathStyle = false }},
		"healthy-no-region":    {options: fakes3.Options{TLS: true, Region: "eu-south-1"}, bucket: func(b *platform.Bucket) { b.Region = "" }},
		"plain-http":           {},
		"wrong-secret":         {options: fakes3.Options{TLS: true}, place: wrong(secretRef, "not the secret")},
		"unknown-key":          {options: fakes3.Options{TLS: true}, place: wrong(accessRef, "AKIDNOBODY")},
		"no-secret":            {options: fakes3.Options{TLS: true}, place: func(p *testMailstore) { p.host.Secret = fakeSecretLookup(nil) }},
		"wrong-region":         {options: fakes3.Options{TLS: true, Region: "eu-south-1"}},
		"wrong-region-redirected": {
			options: fakes3.Options{TLS: true, Region: "eu-south-1", Redirect: true},
		},
		"skewed-clock":          {options: fakes3.Options{TLS: true, Skew: -time.Hour}},
		"skewed-clock-accepted": {options: fakes3.Options{TLS: true, Skew: -time.Hour, AnyTime: true}},
		"drifting-clock":        {options: fakes3.Options{TLS: true, Skew: 5 * time.Minute}},
		"unknown-bucket":        {options: fakes3.Options{TLS: true}, bucket: func(b *platform.Bucket) { b.Bucket = "carbonio" }},
		"expired-certificate": {
			options: fakes3.Options{TLS: true, NotAfter: expired},
		},
		"wrong-name-certificate": {options: fakes3.Options{TLS: true, Names: []string{"minio.example.net"}}},
		"unknown-authority":      {options: fakes3.Options{TLS: true}, bucket: func(b *platform.Bucket) { b.CAFile = "" }},
		"no-ca-file":             {options: fakes3.Options{TLS: true}, bucket: func(b *platform.Bucket) { b.CAFile = "/etc/other.pem" }},
		"http-to-tls":            {bucket: func(b *platform.Bucket) { b.Endpoint = "https://" + storageHostname + ":9000" }},
		"unresolved":             {bucket: func(b *platform.Bucket) { b.Endpoint = "http://minio.example.net:9000" }},
		"unresolved-virtual-host": {
			options: fakes3.Options{TLS: true}, bucket: func(b *platform.Bucket) { b.PathStyle = false },
			place: func(p *testMailstore) {
				n := networkToServer(p.server)
				n.LookupFunc = func(context.Context, string) ([]netip.Addr, error) { return nil, errors.New("no such host") }
				n.DialFunc = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no such host") }
				p.host.Network = n
			},
		},
		"refused": {
			options: fakes3.Options{TLS: true},
			place: func(p *testMailstore) {
				n := networkToServer(p.server)
				n.DialFunc = func(context.Context, string, string) (net.Conn, error) {
					return nil, &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
				}
				p.host.Network = n
			},
		},
		"access-key-is-a-word": {options: fakes3.Options{TLS: true, AccessKey: "carbonio"}, place: wrong(accessRef, "carbonio")},
		"wrong-secret-denied": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
			return writeResponse(w, 403, "<Error><Code>AccessDenied</Code><Message>Forbidden: Invalid signature</Message><Resource>/carbonio-ha/</Resource><Region>garage</Region></Error>")
		}}},
		"unknown-key-denied": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
			return writeResponse(w, 403, "<Error><Code>AccessDenied</Code><Message>Forbidden: No such key: "+fakes3.AccessKey+"</Message></Error>")
		}}},
		"read-only":         {options: fakes3.Options{TLS: true, Deny: denyActions("s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload")}},
		"delete-denied":     {options: fakes3.Options{TLS: true, Deny: denyActions("s3:DeleteObject")}},
		"abort-denied":      {options: fakes3.Options{TLS: true, Deny: denyActions("s3:AbortMultipartUpload")}},
		"list-denied":       {options: fakes3.Options{TLS: true, Deny: denyActions("s3:ListBucket", "s3:ListBucketVersions")}},
		"everything-denied": {options: fakes3.Options{TLS: true, Deny: func(string) bool { return true }}},
		"least-privilege":   {options: fakes3.Options{TLS: true, Deny: denyActions("s3:GetBucketVersioning", "s3:GetBucketObjectLockConfiguration", "s3:GetLifecycleConfiguration", "s3:GetBucketLocation", "s3:ListBucketVersions")}},
		"least-privilege-null-version": {options: fakes3.Options{
			TLS: true, Deny: denyActions("s3:DeleteObjectVersion", "s3:ListBucketVersions"),
			Intercept: func(w http.ResponseWriter, r *http.Request) bool {
				if r.Method != http.MethodGet && r.Method != http.MethodHead {
					w.Header().Set("X-Amz-Version-Id", "null")
				}
				return false
			},
		}},
		"nothing-without-keys":              {options: fakes3.Options{TLS: true, Intercept: failAnonymousRequests}},
		"nothing-without-keys-wrong-secret": {options: fakes3.Options{TLS: true, Intercept: failAnonymousRequests}, place: wrong(secretRef, "not the secret")},
		"versioned":                         {options: fakes3.Options{TLS: true, Versioning: true}},
		"versioned-unreadable":              {options: fakes3.Options{TLS: true, Versioning: true, Deny: denyActions("s3:GetBucketVersioning", "s3:GetBucketObjectLockConfiguration")}},
		"version-delete-denied": {
			options: fakes3.Options{TLS: true, Versioning: true, Deny: denyActions("s3:DeleteObjectVersion")},
		},
		"object-lock":            {options: fakes3.Options{TLS: true, ObjectLock: true}},
		"object-lock-unreadable": {options: fakes3.Options{TLS: true, ObjectLock: true, Deny: denyActions("s3:GetBucketObjectLockConfiguration")}},
		"lifecycle-deletes": {options: fakes3.Options{TLS: true, Lifecycle: lifecycleRuleXML("expire", "<Expiration><Days>30</Days></Expiration>") +
			lifecycleRuleXML("tidy", "<AbortIncompleteMultipartUpload><DaysAfterInitiation>7</DaysAfterInitiation></AbortIncompleteMultipartUpload>")}},
		"lifecycle-archives": {options: fakes3.Options{TLS: true, Lifecycle: lifecycleRuleXML("archive", "<Transition><Days>30</Days><StorageClass>STANDARD_IA</StorageClass></Transition><Transition><Days>90</Days><StorageClass>GLACIER</StorageClass></Transition>")}},
		"lifecycle-moves": {options: fakes3.Options{TLS: true, Lifecycle: lifecycleRuleXML("tier", "<Transition><Date>2027-01-01T00:00:00Z</Date><StorageClass>WARM</StorageClass></Transition>") +
			lifecycleRuleXML("logs", "<Filter><And><Prefix>logs/</Prefix><Tag><Key>a</Key></Tag></And></Filter><Expiration><Days>1</Days></Expiration>") + lifecycleRuleXML("", "<Shred/>")}},
		"lifecycle-tidies": {options: fakes3.Options{TLS: true, Lifecycle: lifecycleRuleXML("uploads", "<AbortIncompleteMultipartUpload><DaysAfterInitiation>7</DaysAfterInitiation></AbortIncompleteMultipartUpload>") +
			lifecycleRuleXML("versions", "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration><Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>") +
			lifecycleRuleXML("cheaper", "<Transition><Days>30</Days><StorageClass>STANDARD_IA</StorageClass></Transition>") +
			lifecycleRuleXML("ours", "<Filter><Prefix>carbonio-check/</Prefix></Filter><Expiration><Days>1</Days></Expiration>") +
			strings.Replace(lifecycleRuleXML("off", "<Expiration><Days>1</Days></Expiration>"), "Enabled", "Disabled", 1)}},
		"web-page": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
			_, _ = io.WriteString(w, "<!DOCTYPE html><html><head><title>MinIO Console</title></head></html>")
			return true
		}}},
		"console-port": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			if r.Header.Get("Authorization") == "" {
				return writeResponse(w, 200, "<html></html>")
			}
			return writeResponse(w, 400, "<Error><Code>InvalidArgument</Code><Message>S3 API Requests must be made to API port.</Message></Error>")
		}}},
		"not-found-page": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
			return writeResponse(w, 404, "<html><head><title>404 Not Found</title></head></html>")
		}}},
		"part-too-large": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			return r.ContentLength > 1<<20 && writeResponse(w, 413, "<html><head><title>413 Request Entity Too Large</title></head></html>")
		}}},
		"no-write-quorum": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			return r.Method != http.MethodGet && r.Method != http.MethodHead && writeResponse(w, 503, "<Error><Code>SlowDownWrite</Code><Message>Resource requested is unwritable, please reduce your request rate</Message></Error>")
		}}},
		"no-read-quorum": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			return writeResponse(w, 503, "<Error><Code>SlowDownRead</Code><Message>Resource requested is unreadable, please reduce your request rate</Message></Error>")
		}}},
		"failed-once": {options: fakes3.Options{TLS: true, Intercept: interceptOnce(func(w http.ResponseWriter, r *http.Request) bool {
			return r.Method == http.MethodPut && writeResponse(w, 500, "<Error><Code>InternalError</Code><Message>We encountered an internal error. Please try again.</Message></Error>")
		})}},
		"abort-not-allowed": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			return r.Method == http.MethodDelete && r.URL.Query().Has("uploadId") && writeResponse(w, 405, "<Error><Code>MethodNotAllowed</Code><Message>The specified method is not allowed against this resource.</Message></Error>")
		}}},
		"no-second-listing": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			return r.URL.Query().Has("list-type") && writeResponse(w, 501, "<Error><Code>NotImplemented</Code><Message>ListObjectsV2 is not implemented.</Message></Error>")
		}}},
		"no-complete": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			return r.Method == http.MethodPost && r.URL.Query().Has("uploadId") && writeResponse(w, 501, "<Error><Code>NotImplemented</Code></Error>")
		}}},
		"nothing-optional": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			q := r.URL.Query()
			optional := q.Has("delete") || q.Has("lifecycle") || q.Has("versioning") || q.Has("object-lock") || q.Has("location") || q.Has("uploads") && r.Method == http.MethodGet ||
				r.Header.Get("X-Amz-Trailer")+r.Header.Get("X-Amz-Checksum-Crc32") != ""
			return optional && writeResponse(w, 501, "<Error><Code>NotImplemented</Code><Message>A header you provided implies functionality that is not implemented</Message></Error>")
		}}, bucket: func(b *platform.Bucket) { b.Region = "" }},
		"forbidden-by-a-proxy": {options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			return r.Method == http.MethodDelete && writeResponse(w, 403, "<html><head><title>Request blocked</title></head></html>")
		}}},
		"throttled":           {options: fakes3.Options{TLS: true, Throttle: func(int) bool { return true }}},
		"sometimes-throttled": {options: fakes3.Options{TLS: true, Throttle: func(n int) bool { return n%5 == 0 }}},
		"full":                {options: fakes3.Options{TLS: true, Full: true}},
		"corrupt":             {options: fakes3.Options{TLS: true, Corrupt: true}},
		"ranges-ignored":      {options: fakes3.Options{TLS: true, IgnoreRange: true}},
		"stale-list":          {options: fakes3.Options{TLS: true, StaleList: true}},
		"stale-delete":        {options: fakes3.Options{TLS: true, StaleDelete: true}},
		"no-s3": {
			options: fakes3.Options{TLS: true, Intercept: func(w http.ResponseWriter, _ *http.Request) bool {
				http.Error(w, "<html>Bad Gateway</html>", http.StatusBadGateway)
				return true
			}},
		},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			checkstest.RetryIfOverloaded(t, stepTimeout/8, func(a *checkstest.Attempt) {
				p := newTestMailstore(t, startFakeS3(t, f.options), "mbox1.example.com", f.bucket)
				if f.place != nil {
					f.place(&p)
				}
				looks := []checks.AnyProbe{endpointProbe, bucketProbe}
				findings, _ := judge(p.scope, checks.NewObservations(runProbes(t.Context(), t, p, looks...)))
				checkstest.Golden(a, filepath.Join("testdata", "faults", title+".golden"), maskVariableText(checkstest.RenderFindings(foldConsequences(findings))))
			})
		})
	}
}

// failAnonymousRequests fails requests without keys.
func failAnonymousRequests(w http.ResponseWriter, r *http.Request) bool {
	return r.Header.Get("Authorization") == "" && writeResponse(w, 500, "Internal Server Error")
}

// lifecycleRuleXML returns the XML of an enabled lifecycle rule.
func lifecycleRuleXML(id, actions string) string {
	return "<Rule><ID>" + id + "</ID><Status>Enabled</Status>" + actions + "</Rule>"
}

// writeResponse sends a response and returns true, which tells the fake server that the request was handled.
func writeResponse(w http.ResponseWriter, status int, body string) bool {
	w.Header().Set("Date", time.Now().UTC().Format(http.TimeFormat))
	w.WriteHeader(status)
	_, _ = io.WriteString(w, body)
	return true
}

// interceptOnce returns an interceptor that stops intercepting after it has handled one request.
func interceptOnce(intercept func(http.ResponseWriter, *http.Request) bool) func(http.ResponseWriter, *http.Request) bool {
	var done atomic.Bool
	return func(w http.ResponseWriter, r *http.Request) bool {
		if done.Load() || !intercept(w, r) {
			return false
		}
		done.Store(true)
		return true
	}
}

// foldConsequences replaces each consequence of a failure with the name of its root cause,
// and fills in defaults from the catalogue, as the runner does.
func foldConsequences(findings []checks.Finding) []checks.Finding {
	cause := func(f checks.Finding) (checks.Finding, bool) {
		needs := slices.Clone(f.Needs)
		for _, c := range f.Check.Needs {
			needs = append(needs, c.Ref(f.Target))
		}
		for _, n := range needs {
			for _, other := range findings {
				if other.Status == checks.Fail && other.Check.Ref(other.Target) == n {
					return other, true
				}
			}
		}
		return f, false
	}
	out := slices.Clone(findings)
	for i, f := range out {
		root, explained := f, false
		for next, ok := cause(f); ok; next, ok = cause(next) {
			root, explained = next, true
		}
		switch {
		case explained && (f.Status == checks.Fail || f.Status == checks.Unknown):
			out[i].Status, out[i].Remedy, out[i].Message = checks.Skip, nil, checks.Textf("blocked by %s", root.Check.Ref(root.Target))
		case len(f.Remedy) == 0 && (f.Status == checks.Fail || f.Status == checks.Warn):
			out[i].Remedy = f.Check.Remedy
		}
	}
	slices.SortStableFunc(out, func(a, b checks.Finding) int {
		return cmp.Compare(slices.Index(catalogue, a.Check), slices.Index(catalogue, b.Check))
	})
	return out
}

var (
	runID    = regexp.MustCompile(`carbonio-check/[0-9a-f]{16}/`)
	keyTag   = regexp.MustCompile(`-[0-9a-f]{16}\b`)
	until    = regexp.MustCompile(`valid until \d{4}-\d\d-\d\d`)
	uploadID = regexp.MustCompile(`u0000000\d`)
)

// maskVariableText returns the text without the parts that differ in every run.
func maskVariableText(text string) string {
	text = runID.ReplaceAllString(text, "carbonio-check/RUN/")
	text = keyTag.ReplaceAllString(text, "-TAG")
	text = uploadID.ReplaceAllString(text, "UPLOAD")
	return until.ReplaceAllString(text, "valid until DAY")
}

// A server that accepts connections but never responds costs only one probe timeout.
func TestASilentServer(t *testing.T) {
	release := make(chan struct{})
	s := startFakeS3(t, fakes3.Options{Intercept: func(http.ResponseWriter, *http.Request) bool { <-release; return true }})
	defer close(release)
	p := newTestMailstore(t, s, "mbox1.example.com", nil)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	findings, _ := judge(p.scope, checks.NewObservations(runProbes(ctx, t, p, Module.Probes()...)))
	require.NotEmpty(t, findings)
	for _, f := range findings {
		require.NotEqual(t, checks.Pass, f.Status, "%s: %s", f.Check.ID, f.Message)
	}
}

// runProbes runs each probe with its own deadline, and returns the observations after a round trip through JSON.
func runProbes(ctx context.Context, t *testing.T, p testMailstore, looks ...checks.AnyProbe) []checks.Observation {
	t.Helper()
	var seen []checks.Observation
	for _, look := range looks {
		plan, err := look.Plan(p.scope, p.host)
		require.NoError(t, err)
		for _, next := range plan {
			o := checks.Observation{Subject: "s3", Kind: next.Kind, Target: next.Target, Vantage: p.scope.Self().Node, At: time.Now()}
			if o.Data, err = next.Observe(ctx, p.host); err != nil {
				why := checks.ClassifyError(err)
				o.Unseen = &why
			}
			seen = append(seen, o)
		}
	}
	return seen
}

// Under any fault, the probes touch only keys below their own prefix, and delete every object that they are allowed to.
func TestItCannotHurt(t *testing.T) {
	t.Parallel()
	for title, o := range map[string]fakes3.Options{
		"healthy":   {},
		"versioned": {Versioning: true},
		"lock":      {ObjectLock: true},
		"full":      {Full: true},
		"small":     {Capacity: probeObjectSize + 100},
		"throttled": {Throttle: func(n int) bool { return n%3 == 0 }},
		"corrupt":   {Corrupt: true},
		"no puts":   {Deny: denyActions("s3:PutObject")},
		"no lists":  {Deny: denyActions("s3:ListBucket", "s3:ListBucketVersions")},
		"failing": {Intercept: func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodPut {
				w.WriteHeader(http.StatusInternalServerError)
			}
			return r.Method == http.MethodPut
		}},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			s := startFakeS3(t, o)
			foreign := putForeignObjects(s)
			p := newTestMailstore(t, s, "mbox1.example.com", nil, "mbox2.example.com")
			for _, look := range Module.Probes() {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				runProbes(ctx, t, p, look)
				cancel()
			}
			requireForeignObjectsIntact(t, s, foreign)
		})
	}
}

// putForeignObjects stores objects that the probes must not touch. One of them is below the probes' prefix.
func putForeignObjects(s *fakes3.Server) (versions []string) {
	for _, key := range []string{"store/1/2-3.msg", "probe", "carbonio-check/notes.txt", "carbonio-check/0123456789abcdef/probe", "shared/mbox1.example.com"} {
		s.Put(key, []byte("foreign "+key))
	}
	return s.Versions()
}

func requireForeignObjectsIntact(t *testing.T, s *fakes3.Server, foreign []string) {
	t.Helper()
	for _, m := range s.Mutations() {
		if m.Method == http.MethodPost && m.Key == "" {
			continue // A request for several keys is followed by an entry for each key.
		}
		require.Regexp(t, `^carbonio-check/[0-9a-f]{16}/(manifest|(probe|upload|joined|checked|shared/mbox1\.example\.com)-[0-9a-f]{16})$`, m.Key, "%+v", m)
		require.NotContains(t, m.Key, "0123456789abcdef", "%+v", m)
	}
	require.Equal(t, foreign, s.Versions(), "what the bucket holds afterwards")
	require.Empty(t, s.Uploads())
}

// If the server stops responding midway, the probe ends soon after its timeout and never after the run's deadline.
// The objects that could not be deleted are reported.
func TestFrozen(t *testing.T) {
	const look = 3 * time.Second
	for _, run := range []time.Duration{look + time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			var n atomic.Int64
			s := startFakeS3(t, fakes3.Options{InProcess: true, Intercept: func(_ http.ResponseWriter, r *http.Request) bool {
				if n.Add(1) > 8 {
					<-r.Context().Done()
					panic(http.ErrAbortHandler)
				}
				return false
			}})
			p := newTestMailstore(t, s, "mbox1.example.com", nil)
			p.host.Network = checkstest.FakeNetwork{DialFunc: s.Dial}
			ctx, cancel := context.WithTimeout(checks.WithRunDeadline(t.Context(), time.Now().Add(run)), look)
			defer cancel()
			began := time.Now()
			seen := runProbes(ctx, t, p, bucketProbe)
			require.LessOrEqual(t, time.Since(began), min(run, 20*time.Second), "one attempt to remove what was written, not 30 seconds of them")
			require.Contains(t, string(seen[0].Data), `"left":["carbonio-check/`)
		})
	}
}

// A single lost connection, during any request, is not reported as a fault of the object storage.
func TestSlowOneLostConnection(t *testing.T) { loseOneConnection(t, 1) }
func TestOneLostConnection(t *testing.T)     { loseOneConnection(t, 7) }

func loseOneConnection(t *testing.T, stride int64) {
	for last, whole := int64(1), false; !whole; last += stride {
		synctest.Test(t, func(t *testing.T) {
			var n atomic.Int64
			s := startFakeS3(t, fakes3.Options{InProcess: true, Intercept: func(http.ResponseWriter, *http.Request) bool {
				if n.Add(1) == last {
					panic(http.ErrAbortHandler)
				}
				return false
			}})
			p := newTestMailstore(t, s, "mbox1.example.com", nil)
			p.host.Network = checkstest.FakeNetwork{DialFunc: s.Dial}
			seen := runProbes(t.Context(), t, p, bucketProbe)
			require.NotRegexp(t, `"(error|unread|left)"`, string(seen[0].Data), last)
			whole = n.Load() < last
		})
	}
}

// An interruption at any request leaves nothing behind.
func TestSlowAnInterruptionLeavesNothing(t *testing.T) { interruptAnywhere(t, 1) }
func TestAnInterruptionLeavesNothing(t *testing.T)     { interruptAnywhere(t, 5) }

func interruptAnywhere(t *testing.T, stride int) {
	t.Parallel()
	for last := 0; last < 24; last += stride {
		ctx, cancel := context.WithCancel(t.Context())
		var n atomic.Int64
		s := startFakeS3(t, fakes3.Options{Versioning: last%2 == 0, Intercept: func(http.ResponseWriter, *http.Request) bool {
			if n.Add(1) == int64(last) {
				cancel()
			}
			return false
		}})
		foreign := putForeignObjects(s)
		p := newTestMailstore(t, s, "mbox1.example.com", nil)
		runProbes(ctx, t, p, bucketProbe)
		cancel()
		requireForeignObjectsIntact(t, s, foreign)
	}
}

// A server may echo the credentials in its errors. They must never appear in the observations.
func TestSecretsAreNotKept(t *testing.T) {
	t.Parallel()
	forms := []string{
		fakes3.SecretKey, fakes3.AccessKey, url.QueryEscape(fakes3.SecretKey), url.PathEscape(fakes3.SecretKey),
		base64.StdEncoding.EncodeToString([]byte(fakes3.SecretKey)), strings.ReplaceAll(fakes3.SecretKey, "/", `\/`),
	}
	all := strings.Join(forms, " | ")
	answer := func(status int, body string) func(http.ResponseWriter, *http.Request) bool {
		return func(w http.ResponseWriter, r *http.Request) bool {
			w.Header().Set("X-Echo", all)
			w.Header().Set("Etag", all)
			w.Header().Set("X-Amz-Version-Id", fakes3.SecretKey)
			w.Header().Set("X-Amz-Bucket-Region", fakes3.SecretKey)
			w.WriteHeader(status)
			_, _ = w.Write([]byte(strings.ReplaceAll(body, "ECHO", all+" "+r.Header.Get("Authorization"))))
			return true
		}
	}
	for title, intercept := range map[string]func(http.ResponseWriter, *http.Request) bool{
		"refusal": answer(403, "<Error><Code>ECHO</Code><Message>ECHO</Message><Region>ECHO</Region></Error>"),
		"clock":   answer(403, "<Error><Code>RequestTimeTooSkewed</Code><Message>ECHO</Message></Error>"),
		"region":  answer(400, "<Error><Code>AuthorizationHeaderMalformed</Code><Message>ECHO</Message><Region>ECHO</Region></Error>"),
		"no xml":  answer(502, "ECHO"),
		"success": answer(200, "<X><Status>ECHO</Status><Key>ECHO</Key><Rule><ID>ECHO</ID><Status>Enabled</Status></Rule></X>"),
		"page":    answer(200, "<html><title>ECHO</title></html>"),
		"properties": func(w http.ResponseWriter, r *http.Request) bool {
			for parameter, body := range map[string]string{
				"versioning":  "<VersioningConfiguration><Status>ECHO</Status></VersioningConfiguration>",
				"lifecycle":   "<LifecycleConfiguration><Rule><ID>ECHO</ID><Status>Enabled</Status><Filter><Prefix>ECHO</Prefix></Filter><Expiration><Days>ECHO</Days></Expiration><ECHO/></Rule></LifecycleConfiguration>",
				"object-lock": "<ObjectLockConfiguration><ObjectLockEnabled>ECHO</ObjectLockEnabled></ObjectLockConfiguration>",
			} {
				if r.URL.Query().Has(parameter) {
					return answer(200, body)(w, r)
				}
			}
			return false
		},
		"listing": answer(200, "<ListBucketResult><Contents><Key>carbonio-check/0123456789abcdef/shared/mbox2.example.com</Key><ETag>ECHO</ETag></Contents></ListBucketResult>"),
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			p := newTestMailstore(t, startFakeS3(t, fakes3.Options{Intercept: intercept}), "mbox1.example.com", nil, "mbox2.example.com")
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			seen := runProbes(ctx, t, p, Module.Probes()...)
			kept, err := json.Marshal(seen)
			require.NoError(t, err)
			findings, _ := judge(p.scope, checks.NewObservations(seen))
			told := checkstest.RenderFindings(findings)
			for _, form := range forms {
				inJSON, err := json.Marshal(form)
				require.NoError(t, err)
				require.NotContains(t, string(kept), strings.Trim(string(inJSON), `"`))
				require.NotContains(t, told, form)
			}
		})
	}
}

// observeConcurrently runs the shared probe on several mailstores at the same time, each against its own server.
func observeConcurrently(t *testing.T, servers ...*fakes3.Server) (checks.Scope, []checks.Observation) {
	t.Helper()
	names := []string{"mbox1.example.com", "mbox2.example.com", "mbox3.example.com"}[:len(servers)]
	results := make(chan []checks.Observation, len(servers))
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second) // The probes wait for markers for half of this time.
	defer cancel()
	var scope checks.Scope
	for i, s := range servers {
		p := newTestMailstore(t, s, names[i], nil, slices.Delete(slices.Clone(names), i, i+1)...)
		go func() { results <- runProbes(ctx, t, p, sharedProbe) }()
		if i == 0 {
			scope = p.scope
			scope.Vantages = nil
		}
		scope.Vantages = append(scope.Vantages, p.scope.Self())
	}
	var seen []checks.Observation
	for range servers {
		seen = append(seen, <-results...)
	}
	return scope, seen
}

func sharedFinding(t *testing.T, scope checks.Scope, seen []checks.Observation) checks.Finding {
	t.Helper()
	found, _ := judge(scope, checks.NewObservations(seen))
	require.Len(t, found, 1)
	require.Equal(t, sharedCheck, found[0].Check)
	return found[0]
}

func TestMailstoresMeet(t *testing.T) {
	t.Parallel()
	checkstest.RetryIfOverloaded(t, 200*time.Millisecond, func(a *checkstest.Attempt) {
		s := startFakeS3(t, fakes3.Options{})
		scope, seen := observeConcurrently(t, s, s, s)
		f := sharedFinding(t, scope, seen)
		require.Equal(a, checks.Pass, f.Status, checkstest.RenderFindings([]checks.Finding{f}))
		require.Empty(a, s.Versions(), "the notes are gone")
	})
}

func TestMailstoresMissEachOther(t *testing.T) {
	t.Parallel()
	checkstest.RetryIfOverloaded(t, 200*time.Millisecond, func(a *checkstest.Attempt) {
		scope, seen := observeConcurrently(t, startFakeS3(t, fakes3.Options{}), startFakeS3(t, fakes3.Options{}))
		f := sharedFinding(t, scope, seen)
		require.Equal(a, checks.Fail, f.Status, checkstest.RenderFindings([]checks.Finding{f}))
		require.Contains(a, f.Evidence["seen"].String(), "neither saw the other's object")
	})
}

func TestDifference(t *testing.T) {
	want := []byte("0123456789")
	for _, c := range []struct{ got, want string }{
		{"0123456789", ""},
		{"", "0 bytes instead of 10"},
		{"01234", "5 bytes instead of 10"},
		{"01234567890", "more than the 10 bytes requested"},
		{"0123x56789", "different bytes from offset 4 of 10"},
	} {
		require.Equal(t, c.want, describeDifference([]byte(c.got), want))
	}
	require.False(t, bytes.Equal(randomBytes(64), randomBytes(64)))
}

func TestBuckets(t *testing.T) {
	good := platform.Bucket{Endpoint: "https://s3.example.com", Bucket: "carbonio-ha", AccessKey: accessRef, SecretKey: secretRef}
	other := good
	other.Bucket = "backup"
	for want, buckets := range map[string][]platform.Bucket{
		"":                     {good, other},
		"bucket 2: bucket is":  {good, {Endpoint: good.Endpoint, AccessKey: accessRef, SecretKey: secretRef}},
		"bucket 3: carbonio-h": {good, other, good},
	} {
		_, err := BucketsSetting.Decode(func(into any) error { *into.(*[]platform.Bucket) = buckets; return nil })
		if want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, "s3: "+want)
		}
	}
	_, err := minThroughputSetting.Decode(func(into any) error { *into.(*float64) = math.NaN(); return nil })
	require.Error(t, err)
	require.Equal(t, s3bench.Limits{Throughput: 100, TTFB: 50 * time.Millisecond, Stability: 2}, BenchmarkLimits(checks.Scope{}))
}

func TestTargets(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("mbox1.example.com", "", platform.ComponentMailstore), checkstest.Node("mbox2.example.com", "", platform.ComponentMailstore))
	names := func() (out []string) {
		for _, look := range Module.Probes() {
			plan, err := look.Plan(scope, checks.Host{})
			require.NoError(t, err)
			for _, p := range plan {
				out = append(out, p.Kind+" "+p.Target.Name+" "+p.Target.Address)
			}
		}
		return out
	}
	require.Equal(t, []string{"carbonio mbox1.example.com "}, names())
	BucketsSetting.Set(scope.Settings, []platform.Bucket{
		{Endpoint: "https://s3.example.com", Bucket: "a", PathStyle: true},
		{Endpoint: "https://s3.example.com", Bucket: "b", PathStyle: true},
		{Endpoint: "http://s3.example.com", Bucket: "c"},
	})
	BenchmarkSetting.Set(scope.Settings, true)
	scope.Vantages[0].Phase = checks.Preinstall
	require.Equal(t, []string{
		"endpoint s3.example.com:443 s3.example.com:443", "endpoint c.s3.example.com:80 c.s3.example.com:80",
		"bucket a at s3.example.com s3.example.com:443", "bucket b at s3.example.com s3.example.com:443", "bucket c at s3.example.com c.s3.example.com:80",
		"shared a at s3.example.com s3.example.com:443", "shared b at s3.example.com s3.example.com:443", "shared c at s3.example.com c.s3.example.com:80",
		"benchmark a at s3.example.com s3.example.com:443", "benchmark b at s3.example.com s3.example.com:443", "benchmark c at s3.example.com c.s3.example.com:80",
	}, names())
	targets, err := sharedTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []string{"mbox2.example.com"}, targets[0].Ask.Others)
}

// mailstoreWithDialer returns a mailstore that opens every connection with the given function.
func mailstoreWithDialer(t *testing.T, dial func(context.Context) (net.Conn, error)) testMailstore {
	t.Helper()
	p := newTestMailstore(t, startFakeS3(t, fakes3.Options{TLS: true}), "mbox1.example.com", nil)
	n := networkToServer(p.server)
	n.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }
	p.host.Network = n
	return p
}

// A failure on this machine is not reported as a fault of the object storage.
func TestLocalFailures(t *testing.T) {
	for name, c := range map[string]struct {
		dial func(context.CancelFunc) error
		code checks.ErrorCode
	}{
		"no descriptors": {func(context.CancelFunc) error { return &net.OpError{Op: "dial", Err: syscall.EMFILE} }, checks.CodeOverloaded},
		"interrupted":    {func(end context.CancelFunc) error { end(); return context.Canceled }, checks.CodeInterrupted},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			p := mailstoreWithDialer(t, func(context.Context) (net.Conn, error) { return nil, c.dial(cancel) })
			for _, look := range []checks.AnyProbe{endpointProbe, bucketProbe} {
				seen := runProbes(ctx, t, p, look)
				require.Equal(t, c.code, seen[0].Unseen.Code)
				findings, _ := judge(p.scope, checks.NewObservations(seen))
				for _, f := range findings {
					require.Equal(t, checks.Unknown, f.Status, f.Message)
				}
			}
		})
	}
}

func TestContacts(t *testing.T) {
	for name, c := range map[string]struct {
		serve func(net.Conn)
		want  addressData
	}{
		"mute":    {func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }, addressData{Contact: peer.Contact{State: peer.AcceptsButSilent}}},
		"hung up": {func(c net.Conn) { _, _ = c.Read(make([]byte, 1<<10)) }, addressData{Contact: peer.Contact{State: peer.HungUp}}},
		"another protocol": {
			func(c net.Conn) { _, _ = c.Read(make([]byte, 1<<10)); _, _ = io.WriteString(c, "220 mail ESMTP\r\n") },
			addressData{Contact: peer.Contact{State: peer.ConnectionBroken, Words: "tls: first record does not look like a TLS handshake"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			to := checkstest.Serve(t, c.serve)
			p := mailstoreWithDialer(t, func(ctx context.Context) (net.Conn, error) { return (&net.Dialer{}).DialContext(ctx, "tcp", to) })
			targets, err := endpointTargets(p.scope, p.host)
			require.NoError(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
			defer cancel()
			r, err := observeEndpoint(ctx, p.host, targets[0])
			require.NoError(t, err)
			c.want.Address = "192.0.2.7:9000"
			require.Equal(t, []addressData{c.want}, r.Addresses)
		})
	}
}

// A bucket with object lock is not benchmarked, because the written objects might stay forever.
func TestMeasurement(t *testing.T) {
	p := newTestMailstore(t, startFakeS3(t, fakes3.Options{ObjectLock: true}), "mbox1.example.com", nil)
	BenchmarkSetting.Set(p.scope.Settings, true)
	require.JSONEq(t, `{"locked": true, "refused": "`+s3bench.ErrObjectLock.Error()+`"}`, string(runProbes(t.Context(), t, p, benchmarkProbe)[0].Data))
	p.host.Secret = nil
	require.JSONEq(t, `{"unopened": "credentials cannot be fetched here"}`, string(runProbes(t.Context(), t, p, benchmarkProbe)[0].Data))
}

// Garage gives every object a version ID although versioning is off, and it keeps no old versions.
func TestVersionsWithoutVersioning(t *testing.T) {
	for want, r := range map[int]bucketData{
		0: {Versioned: true},
		1: {Versioned: true, UnreadProperties: []string{propertyVersioning}},
	} {
		rules, _ := bucketState{bucketData: r}.unexpectedSettings()
		require.Len(t, rules, want)
	}
}
