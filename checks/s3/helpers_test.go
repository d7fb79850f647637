package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakes3"
	"carbonio-check/platform"
)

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
func newTestMailstore(
	t *testing.T, server *fakes3.Server, node string, change func(*platform.Bucket), others ...string,
) testMailstore {
	t.Helper()

	bucket := platform.Bucket{
		Endpoint:  strings.Split(server.URL(), ":")[0] + "://" + storageHostname + ":9000",
		Bucket:    fakes3.DefaultBucket,
		Region:    fakes3.DefaultRegion,
		PathStyle: true,
		AccessKey: accessRef,
		SecretKey: secretRef,
	}

	if server.CAPEM() != nil {
		bucket.CAFile = "/etc/s3-ca.pem"
	}

	if change != nil {
		change(&bucket)
	}

	var nodes []platform.Node
	for _, name := range append([]string{node}, others...) {
		nodes = append(nodes, checkstest.Node(name, "", platform.ComponentMailstore))
	}

	mailstore := testMailstore{server: server, scope: checkstest.Scope(nodes...)}
	mailstore.scope.Vantages[0].Phase = checks.Preinstall
	BucketsSetting.Set(mailstore.scope.Settings, []platform.Bucket{bucket})

	mailstore.host = checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{"etc/s3-ca.pem": string(server.CAPEM())}),
		Run:     checkstest.FakeCommands(nil),
		Machine: checkstest.FakeMachine{},
		Secret: fakeSecretLookup(map[platform.SecretRef]string{
			accessRef: fakes3.DefaultAccessKey,
			secretRef: fakes3.DefaultSecretKey,
		}),
		Network: networkToServer(server),
	}

	return mailstore
}

func fakeSecretLookup(secrets map[platform.SecretRef]string) func(platform.SecretRef) (string, error) {
	return func(ref platform.SecretRef) (string, error) {
		if secret, ok := secrets[ref]; ok {
			return secret, nil
		}
		return "", fmt.Errorf("the environment variable %s is empty or not set", ref.Env)
	}
}

// networkToServer returns a network on which every name below example.com leads to the server.
func networkToServer(server *fakes3.Server) checkstest.FakeNetwork {
	return checkstest.FakeNetwork{
		LookupFunc: func(_ context.Context, host string) ([]netip.Addr, error) {
			if !strings.HasSuffix(host, storageHostname) {
				return nil, errors.New("no such host")
			}
			return []netip.Addr{netip.MustParseAddr("192.0.2.7")}, nil
		},
		DialFunc: func(ctx context.Context, network, destination string) (net.Conn, error) {
			if !strings.HasSuffix(destination, storageHostname+":9000") && destination != "192.0.2.7:9000" {
				return nil, errors.New("no such host")
			}
			return server.Dial(ctx, network, destination)
		},
	}
}

func startFakeS3(t *testing.T, options fakes3.Options) *fakes3.Server {
	t.Helper()

	if options.TLS && options.Names == nil {
		options.Names = []string{storageHostname, "*." + storageHostname}
	}

	options.InProcess = true
	server, err := fakes3.Start(options)
	require.NoError(t, err)
	t.Cleanup(func() { _ = server.Close() })
	return server
}

func denyActions(actions ...string) func(string) bool {
	return func(action string) bool { return slices.Contains(actions, action) }
}

// failAnonymousRequests fails requests without keys.
func failAnonymousRequests(w http.ResponseWriter, r *http.Request) bool {
	return r.Header.Get("Authorization") == "" && writeResponse(w, 500, "Internal Server Error")
}

// readFromSecondStore imitates a load balancer in front of two separate stores. The second store gets the requests that
// read an object or continue an upload.
func readFromSecondStore(t *testing.T) func(http.ResponseWriter, *http.Request) bool {
	second := startFakeS3(t, fakes3.Options{})

	return func(w http.ResponseWriter, r *http.Request) bool {
		isObjectRead := r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/carbonio-check/")
		isPart := r.Method == http.MethodPut && r.URL.Query().Has("uploadId")
		if isObjectRead || isPart {
			second.ServeHTTP(w, r)
		}
		return isObjectRead || isPart
	}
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
func interceptOnce(
	intercept func(http.ResponseWriter, *http.Request) bool,
) func(http.ResponseWriter, *http.Request) bool {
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
	findCause := func(finding checks.Finding) (checks.Finding, bool) {
		needs := slices.Clone(finding.Needs)
		for _, check := range finding.Check.Needs {
			needs = append(needs, check.Ref(finding.Target))
		}

		for _, need := range needs {
			for _, other := range findings {
				if other.Status == checks.Fail && other.Check.Ref(other.Target) == need {
					return other, true
				}
			}
		}

		return finding, false
	}

	folded := slices.Clone(findings)
	for i, finding := range folded {
		root := finding
		explained := false

		for next, ok := findCause(finding); ok; next, ok = findCause(next) {
			root = next
			explained = true
		}

		switch {
		case explained && (finding.Status == checks.Fail || finding.Status == checks.Unknown):
			folded[i].Status, folded[i].Remedy, folded[i].Message = checks.Skip, nil, checks.Textf("blocked by %s",
				root.Check.Ref(root.Target))
		case len(finding.Remedy) == 0 && (finding.Status == checks.Fail || finding.Status == checks.Warn):
			folded[i].Remedy = finding.Check.Remedy
		}
	}

	slices.SortStableFunc(folded, func(a, b checks.Finding) int {
		return cmp.Compare(slices.Index(catalogue, a.Check), slices.Index(catalogue, b.Check))
	})

	return folded
}

var (
	runIDPattern      = regexp.MustCompile(`carbonio-check/[0-9a-f]{16}/`)
	keyTagPattern     = regexp.MustCompile(`-[0-9a-f]{16}\b`)
	validUntilPattern = regexp.MustCompile(`valid until \d{4}-\d\d-\d\d`)
	writeTimePattern  = regexp.MustCompile(`(a small object takes|s3_write_seconds\W+) ?[\d.]+(ms|s)?`)
	uploadIDPattern   = regexp.MustCompile(`u0000000\d`)
)

// maskVariableText returns the text without the parts that differ in every run.
func maskVariableText(text string) string {
	text = runIDPattern.ReplaceAllString(text, "carbonio-check/RUN/")
	text = writeTimePattern.ReplaceAllString(text, "$1 TIME")
	text = keyTagPattern.ReplaceAllString(text, "-TAG")
	text = uploadIDPattern.ReplaceAllString(text, "UPLOAD")
	return validUntilPattern.ReplaceAllString(text, "valid until DAY")
}

// runProbes runs each probe with its own deadline, and returns the observations after a round trip through JSON.
func runProbes(
	ctx context.Context, t *testing.T, mailstore testMailstore, probes ...checks.AnyProbe,
) []checks.Observation {
	t.Helper()

	var observations []checks.Observation
	for _, probe := range probes {
		plan, err := probe.Plan(mailstore.scope, mailstore.host)
		require.NoError(t, err)

		for _, planned := range plan {
			observation := checks.Observation{
				Subject: "s3",
				Kind:    planned.Kind,
				Target:  planned.Target,
				Vantage: mailstore.scope.Self().Node,
				At:      time.Now(),
			}

			if observation.Data, err = planned.Observe(ctx, mailstore.host); err != nil {
				probeErr := checks.ClassifyError(err)
				observation.Unseen = &probeErr
			}

			observations = append(observations, observation)
		}
	}

	return observations
}
