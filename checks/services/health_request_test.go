package services

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/meshdef"
)

const (
	testServiceAddress = "127.78.0.10:10000"
	testCheckURL       = "http://" + testServiceAddress + "/check"
)

// A meshedService is a service with one HTTP check, and the local Consul agent's view of that check.
type meshedService struct {
	// name, url and settings make up the definition. The first two have defaults.
	name, url, settings string
	serve               http.HandlerFunc
	// consulStatus is the status of the check. If it is empty, the agent hides its checks.
	consulStatus string
	// consulURL is the URL that the agent has loaded, if it differs from the definition.
	consulURL string
}

// host returns a host that has the service and the agent. A connection to any other address fails the test.
func (s meshedService) host(t *testing.T) checks.Host {
	t.Helper()
	name, url := cmp.Or(s.name, "carbonio-message-dispatcher-http"), cmp.Or(s.url, testCheckURL)

	// The fields and the output are those of Consul's agent/checks/check.go.
	agent := pipe.HTTPServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		agentChecks := map[string]map[string]string{}
		if s.consulStatus != "" {
			agentChecks["service:"+name] = map[string]string{
				"ServiceName": name,
				"Type":        "http",
				"Status":      s.consulStatus,
				"Output":      "HTTP GET " + cmp.Or(s.consulURL, url) + ": 200 OK Output: ",
			}
		}
		_ = json.NewEncoder(w).Encode(agentChecks)
	}))

	servers := map[string]func(net.Conn){testServiceAddress: pipe.HTTPServer(s.serve), meshAgentAddress: agent}
	return checks.Host{
		Files: checkstest.FakeFiles(map[string]string{
			meshdef.Dir + "/a.hcl": fmt.Sprintf(
				"services {\n name = %q\n check {\n http = %q\n %s\n }\n}\n", name, url, s.settings),
			"usr/lib/systemd/system/carbonio-message-dispatcher.service": "",
		}),
		Run: checkstest.FakeCommands(nil),
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			if !assert.Contains(t, servers, address) {
				return nil, net.ErrClosed
			}
			return pipe.Dialer(servers[address])(ctx, network, address)
		}},
	}
}

// check runs services.health, and returns its only finding.
func (s meshedService) check(t *testing.T) checks.Finding {
	t.Helper()

	findings, _ := runCheck(t, healthCheck, checkstest.Scope(checkstest.Node("a", "")), s.host(t))
	require.Len(t, findings, 1)
	return findings[0]
}

func replyWith(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

// redirectTo returns a handler that redirects the URL of the check, and is healthy at any other path.
func redirectTo(location string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/check" {
			http.Redirect(w, r, location, http.StatusFound)
		}
	}
}

// MongooseIM 6.4.0 takes a GET for an empty GraphQL query, unless the client prefers text.
func TestTheDispatcherIsAskedAsConsulAsksIt(t *testing.T) {
	finding := meshedService{serve: func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Accept"), "text/*") {
			replyWith(http.StatusBadRequest, `{"errors":[{"extensions":{"code":"no_query_supplied"}}]}`)(w, r)
		}
	}}.check(t)

	assert.Equal(t, checks.Pass, finding.Status, finding.Message)
}

func TestHealthRequestFollowsTheDefinition(t *testing.T) {
	tests := map[string]struct{ settings, want string }{
		"the defaults": {"", `GET 127.78.0.10:10000 ["text/plain, text/*, */*"] "Consul Health Check" [] ""`},
		"a method and a body": {
			`method = "POST"` + "\n" + `body = "{\"ping\": 1}"`,
			`POST 127.78.0.10:10000 ["text/plain, text/*, */*"] "Consul Health Check" [] "{\"ping\": 1}"`,
		},
		"a body in a here-document": {
			"method = \"PUT\"\nbody = <<EOT\n{ \"\nEOT",
			`PUT 127.78.0.10:10000 ["text/plain, text/*, */*"] "Consul Health Check" [] "{ \"\n"`,
		},
		"headers": {
			`header = { Accept = ["application/json"], Host = ["chats"], "X-Key" = ["a", "b"], User-Agent = ["mine"] }`,
			`GET chats ["application/json"] "mine" ["a" "b"] ""`,
		},
	}

	for name, test := range tests {
		requests := make(chan string, 1)
		meshedService{settings: test.settings, serve: func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			requests <- fmt.Sprintf("%s %s %q %q %q %q", r.Method, r.Host, r.Header["Accept"], r.UserAgent(), r.Header["X-Key"], body)
		}}.check(t)

		assert.Equal(t, test.want, <-requests, name)
	}
}

func TestHealthVerdictAgreesWithConsul(t *testing.T) {
	databaseDown := carbonio.HealthHandler("carbonio-tasks.database-down", "/rest/health/ ", "/check ").ServeHTTP
	metrics := strings.Repeat("node_load1 0.5\n", maxHealthReplyBytes)

	cutShort := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "100")
		_, _ = io.WriteString(w, "{")
	}

	tests := map[string]struct {
		service meshedService
		want    checks.Status
	}{
		"a long reply":                 {meshedService{serve: replyWith(200, metrics)}, checks.Pass},
		"a long error":                 {meshedService{serve: replyWith(500, metrics)}, checks.Fail},
		"a body that is cut short":     {meshedService{serve: cutShort}, checks.Pass},
		"a redirect":                   {meshedService{serve: redirectTo("/up")}, checks.Pass},
		"a redirect loop":              {meshedService{serve: redirectTo("/check")}, checks.Fail},
		"a redirect that is disabled":  {meshedService{serve: redirectTo("/up"), settings: "disable_redirects = true"}, checks.Fail},
		"a redirect to another server": {meshedService{serve: redirectTo("http://example.com/")}, checks.Unknown},
		"a redirect to another server that Consul passes": {
			meshedService{serve: redirectTo("http://example.com/"), consulStatus: "passing"}, checks.Pass,
		},
		"a redirect to another server that Consul fails": {
			meshedService{serve: redirectTo("http://example.com/"), consulStatus: "critical"}, checks.Fail,
		},

		"403 that Consul passes": {meshedService{serve: replyWith(403, ""), consulStatus: "passing"}, checks.Pass},
		"429 that Consul passes": {meshedService{serve: replyWith(429, ""), consulStatus: "passing"}, checks.Pass},
		"503 that Consul passes": {meshedService{serve: replyWith(503, ""), consulStatus: "passing"}, checks.Pass},
		"429 that Consul sees":   {meshedService{serve: replyWith(429, ""), consulStatus: "warning"}, checks.Warn},
		"503 that Consul sees":   {meshedService{serve: replyWith(503, ""), consulStatus: "critical"}, checks.Fail},
		"503 without Consul":     {meshedService{serve: replyWith(503, "")}, checks.Fail},
		"503 while Consul passes another URL": {
			meshedService{serve: replyWith(503, ""), consulStatus: "passing", consulURL: testCheckURL + "/other"}, checks.Fail,
		},

		"a dependency that is down": {meshedService{serve: databaseDown, consulStatus: "passing"}, checks.Fail},
		"a known readiness URL": {
			meshedService{name: "carbonio-files", serve: replyWith(500, ""), consulStatus: "passing"}, checks.Fail,
		},
		"a list of dependencies that is cut short": {
			meshedService{name: "carbonio-ws-collaboration", serve: cutShort, consulStatus: "passing"}, checks.Fail,
		},
	}

	for name, test := range tests {
		finding := test.service.check(t)
		assert.Equal(t, test.want, finding.Status, "%s: %s", name, finding.Message)
	}
}

// An administrator can raise the timeout of a check beyond the time that the probe has.
func TestASlowServiceThatConsulWaitsFor(t *testing.T) {
	tests := map[string]checks.Status{`timeout = "30s"`: checks.Pass, `timeout = "1s"`: checks.Fail}

	for settings, want := range tests {
		t.Run(settings, func(t *testing.T) {
			t.Parallel()
			bubble.Run(t, func(t *testing.T) {
				hang := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
				finding := meshedService{settings: settings, serve: hang, consulStatus: "passing"}.check(t)
				assert.Equal(t, want, finding.Status, finding.Message)
			})
		})
	}
}

func TestHealthRemedySendsConsulsRequest(t *testing.T) {
	const headers = "-H 'Accept: text/plain, text/*, */*' -A 'Consul Health Check' "

	tests := map[string]string{
		"":                         "curl -siL " + headers + testCheckURL + "\n",
		`method = "POST"`:          "curl -siL -X POST " + headers + testCheckURL + "\n",
		`method = "HEAD"`:          "curl -siL -I " + headers + testCheckURL + "\n",
		"disable_redirects = true": "curl -si " + headers + testCheckURL + "\n",
		`header { X-Key = ["a"] }`: "/etc/zextras/service-discover/a.hcl",
	}

	for settings, want := range tests {
		finding := meshedService{settings: settings, serve: replyWith(500, "")}.check(t)
		assert.Contains(t, finding.Remedy.String(), want)
	}
}

func TestHealthRemedyNamesOnlyUnitsThatExist(t *testing.T) {
	tests := map[string]string{
		"carbonio-message-dispatcher-http": "journalctl -u carbonio-message-dispatcher ",
		"carbonio-authz":                   "tail -n 50 " + programs.MailboxLog,
		"carbonio-of-tomorrow":             "ss -ltnp 'sport = :10000'",
	}

	for name, want := range tests {
		remedy := meshedService{name: name, serve: replyWith(500, "")}.check(t).Remedy.String()
		assert.Contains(t, remedy, want)
		assert.NotContains(t, remedy, "-u "+name+" ")
	}
}

func TestNoSecretOfADefinitionIsStoredOrReported(t *testing.T) {
	const secret = "s3cr3t-4f9a"
	echo := func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, password, _ := r.BasicAuth()
		key := strings.TrimPrefix(r.Header.Get("X-Key"), "Bearer ")

		received := key + r.URL.Query().Get("k") + password + string(body)
		assert.Equal(t, secret, received)
		replyWith(http.StatusForbidden, strings.Repeat(".", 190)+received)(w, r)
	}

	tests := map[string]meshedService{
		"a header":           {serve: echo, settings: `header { X-Key = ["` + secret + `"] }`},
		"a part of a header": {serve: echo, settings: `header { X-Key = ["Bearer ` + secret + `"] }`},
		"a body":             {serve: echo, settings: `method = "POST", body = "` + secret + `"`},
		"a query":            {serve: echo, url: testCheckURL + "?k=" + secret},
		"a login":            {serve: echo, url: "http://me:" + secret + "@" + testServiceAddress},
		"an ACL token":       {serve: replyWith(500, secret), settings: `token = "` + secret + `"`},
	}

	module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{healthCheck, meshRegistrationCheck}, Judge: judge}
	scope := checkstest.Scope(checkstest.Node("a", ""))

	for name, service := range tests {
		observations := checkstest.Observe(t, module, scope, service.host(t))
		stored, err := json.Marshal(observations)
		require.NoError(t, err)
		findings, _ := judge(scope, checks.NewObservations(observations))

		report := checkstest.RenderFindings(findings)
		assert.NotContains(t, string(stored)+report, secret[:6], name)
		assert.Contains(t, report, "curl -siL", name)
	}
}

// The paths are those of the templates in carbonio-files-ce, carbonio-preview-ce and carbonio-user-management.
func TestHealthOfServicesThatConsulChecksOnlyForLiveness(t *testing.T) {
	tests := []struct{ name, path, sample, want string }{
		{"carbonio-files", "/q/health/live", "carbonio-files", "pass .* is healthy"},
		{"carbonio-files", "/q/health/live", "carbonio-files.storages-down", "fail .* cannot use its carbonio-storages dependency"},
		{"carbonio-preview", "/health/live/", "carbonio-preview", "pass .* is healthy"},
		{"carbonio-preview", "/health/live/", "carbonio-preview.storages-down", "warn .* cannot use its carbonio-storages dependency"},
		{"carbonio-user-management", "/q/health/live", "carbonio-tasks.quarkus", "pass .* its readiness was not checked"},
	}

	for _, test := range tests {
		finding := meshedService{
			name:         test.name,
			url:          "http://" + testServiceAddress + test.path,
			serve:        carbonio.HealthHandler(test.sample).ServeHTTP,
			consulStatus: "passing",
		}.check(t)

		assert.Regexp(t, "^"+test.want+"$", string(finding.Status)+" "+finding.Message.String())
	}
}
