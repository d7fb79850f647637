package packages

import (
	"context"
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/need"
)

// In these forms, ONE and TWO stand for the addresses of two proxies, and DIR for a directory with the programs
// "detect", "direct" and "silent". The repository's host is localhost.
var aptProxyForms = map[string]struct {
	// files are the contents of the files in apt.conf.d, in their order.
	files       []string
	environment string
}{
	"none":                    {},
	"plain":                   {files: []string{`Acquire::http::Proxy "http://ONE";`}},
	"only for HTTPS":          {files: []string{`Acquire::https::Proxy "http://ONE/";`}},
	"one for each scheme":     {files: []string{`Acquire::http::Proxy "http://ONE"; Acquire::https::Proxy "http://TWO";`}},
	"braces":                  {files: []string{`Acquire::http { Proxy "http://ONE"; };`}},
	"nested braces":           {files: []string{"Acquire {\n http {\n  Proxy \"http://ONE\";\n };\n};"}},
	"lower case":              {files: []string{`acquire::HTTP::proxy "http://ONE";`}},
	"value on its own line":   {files: []string{"Acquire::http::Proxy\n\"http://ONE\";"}},
	"later file":              {files: []string{`Acquire::http::Proxy "http://ONE";`, `Acquire::http::Proxy "http://TWO";`}},
	"later line":              {files: []string{"Acquire::http::Proxy \"http://ONE\";\nAcquire::http::Proxy \"http://TWO\";"}},
	"comments":                {files: []string{"/*\nAcquire::http::Proxy \"http://ONE\";\n*/\n# x\nAcquire::http::Proxy \"http://TWO\"; // y"}},
	"cleared":                 {files: []string{`Acquire::http::Proxy "http://ONE";`, "#clear Acquire::http::Proxy;"}},
	"for this host":           {files: []string{`Acquire::http::Proxy "http://ONE"; Acquire::http::Proxy::localhost "http://TWO";`}},
	"for another host":        {files: []string{`Acquire::http::Proxy::other.example.com "http://ONE";`}},
	"HTTPS for another host":  {files: []string{`Acquire::http::Proxy "http://ONE"; Acquire::https::Proxy::other.example.com "DIRECT";`}},
	"DIRECT for this host":    {files: []string{`Acquire::http::Proxy "http://ONE"; Acquire::http::Proxy::localhost "DIRECT";`}},
	"DIRECT for HTTPS":        {files: []string{`Acquire::http::Proxy "http://ONE"; Acquire::https::Proxy "DIRECT";`}},
	"false for HTTPS":         {files: []string{`Acquire::http::Proxy "http://ONE"; Acquire::https::Proxy "false";`}},
	"empty for HTTPS":         {files: []string{`Acquire::http::Proxy "http://ONE"; Acquire::https::Proxy "";`}},
	"punctuation in password": {files: []string{`Acquire::http::Proxy "http://bob:Plum7;x y'#=:@$&?@ONE";`}},
	"escapes in password":     {files: []string{`Acquire::http::Proxy "http://bob:Plum7%2F%40%x@ONE";`}},
	"detected":                {files: []string{`Acquire::http::Proxy-Auto-Detect "DIR/detect";`}},
	"detected for HTTPS":      {files: []string{`Acquire::http::Proxy "http://ONE"; Acquire::https::ProxyAutoDetect "DIR/detect";`}},
	"detected DIRECT":         {files: []string{`Acquire::http { Proxy "http://ONE"; Proxy-Auto-Detect "DIR/direct"; };`}},
	"nothing detected":        {files: []string{`Acquire::http { Proxy "http://ONE"; Proxy-Auto-Detect "DIR/silent"; };`}},
	"host before detection":   {files: []string{`Acquire::http { Proxy::localhost "http://ONE"; Proxy-Auto-Detect "DIR/detect"; };`}},
	"variable":                {environment: "http_proxy=http://ONE"},
	"variables":               {environment: "http_proxy=http://ONE https_proxy=http://TWO"},
	"empty variable":          {environment: "http_proxy=http://ONE https_proxy="},
	"upper-case variable":     {environment: "HTTP_PROXY=http://ONE HTTPS_PROXY=http://ONE"},
	"option before variable":  {files: []string{`Acquire::http::Proxy "http://ONE";`}, environment: "https_proxy=http://TWO"},
	"DIRECT before variable":  {files: []string{`Acquire::http::Proxy "DIRECT";`}, environment: "http_proxy=http://TWO"},
	"no_proxy":                {files: []string{`Acquire::http::Proxy "http://ONE";`}, environment: "no_proxy=example.com,LOCALHOST"},
	"no_proxy with a star":    {files: []string{`Acquire::http::Proxy "http://ONE";`}, environment: "no_proxy=*"},
}

// The installed apt downloads from a server of the test. It must use the proxy and the login that we expect.
func TestSlowProxyIsThatOfTheRealApt(t *testing.T) {
	need.Tool(t, aptHelperPath)

	var used atomic.Value // the address of the last proxy that got a request, and the login
	serve := func(isProxy bool) string {
		server := httptest.NewUnstartedServer(nil)
		address := server.Listener.Addr().String()
		server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if isProxy {
				login, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(r.Header.Get("Proxy-Authorization"), "Basic "))
				used.Store(address + " " + string(login))
			}
			w.WriteHeader(http.StatusNotFound)
		})
		server.Start()
		t.Cleanup(server.Close)
		return address
	}
	repository := strings.Replace(serve(false), "127.0.0.1", "localhost", 1)
	one, two := serve(true), serve(true)

	for name, form := range aptProxyForms {
		dir := t.TempDir()
		fill := strings.NewReplacer("ONE", one, "TWO", two, "DIR/", dir+"/").Replace
		write := func(file, content string) {
			require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(fill(content)+"\n"), 0o700))
		}

		require.NoError(t, os.Mkdir(filepath.Join(dir, "apt.conf.d"), 0o700))
		write("test.conf", `Dir::Etc "DIR/"; APT::Sandbox::User "root"; Acquire::Retries "0";`)
		write("detect", "#!/bin/sh\necho http://bob:Plum7@TWO")
		write("direct", "#!/bin/sh\necho DIRECT")
		write("silent", "#!/bin/sh")
		for i, content := range form.files {
			write("apt.conf.d/"+strings.Repeat("9", i+1), content)
		}

		// The form's environment stands in for the script that would read the variables of this machine.
		run := func(ctx context.Context, command ...string) (string, error) {
			cmd := exec.CommandContext(ctx, command[0], command[1:]...)
			cmd.Env = append(strings.Fields(fill(form.environment)), "PATH=/usr/bin:/bin", fill("APT_CONFIG=DIR/test.conf"))
			output, err := cmd.CombinedOutput()
			return string(output), err
		}
		host := checks.Host{Run: func(ctx context.Context, _ string, args ...string) (string, error) {
			require.Equal(t, []string{"-c", WithProxyVariablesScript, "sh"}, args[:3])
			return run(ctx, args[3:]...)
		}}
		settings, err := aptManager{host}.readSettings(t.Context())
		require.NoError(t, err)

		for _, scheme := range []string{"http", "https"} {
			address := scheme + "://" + repository + "/InRelease"
			used.Store(" ")
			output, _ := run(t.Context(), aptHelperPath, "download-file", address, filepath.Join(dir, "InRelease"))

			proxy := settings.proxyFor(t.Context(), host, address)
			assert.Equal(t, used.Load(), proxy.Address+" "+proxy.Login, "%s, %s: %s", name, scheme, output)
		}
	}
}
