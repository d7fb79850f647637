package video

import (
	"context"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

// jcfg is a part of the file as the package has it.
var jcfg = carbonio.Says("janus/janus.jcfg")

// look observes a node with that file, whose Janus is a web server.
func look(t *testing.T, file string, janus http.HandlerFunc) []checks.Finding {
	t.Helper()
	s := httptest.NewServer(janus)
	defer s.Close()
	files := map[string]string{}
	if file != "" {
		files["etc/janus/janus.jcfg"] = file
	}
	return checkstest.ObserveAndJudge(t, Module, checkstest.Scope(checkstest.Node("video1.example.com", "10.0.0.51", platform.Video)), checks.Host{
		Files: checkstest.FakeFiles(files),
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			require.Equal(t, "127.0.0.1:8088", address)
			return (&net.Dialer{}).DialContext(ctx, network, s.Listener.Addr().String())
		}},
	})
}

func says(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/janus/info" {
			_, _ = io.WriteString(w, text)
		}
	}
}

func TestObserve(t *testing.T) {
	for name, c := range map[string]struct {
		file  string
		janus http.HandlerFunc
		want  []checks.Status // nat, ports, range, as observed
	}{
		"healthy":          {jcfg, says(`{"janus": "server_info", "public-ip": "203.0.113.7"}`), []checks.Status{checks.Pass, checks.Pass, checks.Pass}},
		"several":          {jcfg, says(`{"janus": "server_info", "public-ip": "10.0.0.1", "public-ips": ["10.0.0.1", "203.0.113.7"]}`), []checks.Status{checks.Pass, checks.Pass, checks.Pass}},
		"not restarted":    {jcfg, says(`{"janus": "server_info", "local-ip": "10.0.0.51"}`), []checks.Status{checks.Pass, checks.Fail, checks.Pass}},
		"something else":   {jcfg, says(`<html>`), []checks.Status{checks.Fail, checks.Pass, checks.Pass}},
		"no file":          {"", says(`{"janus": "server_info"}`), []checks.Status{checks.Pass, checks.Fail, checks.Skip}},
		"hangs up at once": {jcfg, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, []checks.Status{checks.Fail, checks.Pass, checks.Pass}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []checks.Status
			findings := look(t, c.file, c.janus)
			for _, f := range findings {
				got = append(got, f.Status)
			}
			require.Equal(t, c.want, got, checkstest.RenderFindings(findings))
		})
	}
}

func TestParse(t *testing.T) {
	address, ports := "203.0.113.7", "20000-40000"
	require.Equal(t, configuration{Address: &address, Ports: &ports}, parse(jcfg))
	require.Zero(t, parse("#nat_1_1_mapping = \"1.2.3.4\"\n"))
}

func FuzzParse(f *testing.F) {
	f.Add(jcfg)
	f.Fuzz(func(t *testing.T, text string) {
		c := parse(text)
		first, last, ok := parsePorts(value(c.Ports))
		require.True(t, !ok || first > 0 && first <= last && last <= 65535)
	})
}

// What is pasted sets each value once, whatever the comments beside it say.
func TestRemediesArePasted(t *testing.T) {
	for name, file := range map[string]string{
		"another":          strings.NewReplacer("203.0.113.7", "198.51.100.1", "20000-40000", "10000-12000").Replace(jcfg),
		"empty":            strings.NewReplacer("203.0.113.7", "", "20000-40000", "").Replace(jcfg),
		"only in comments": strings.NewReplacer("\tnat_1_1_mapping", "\t#nat_1_1_mapping", "\trtp_port_range", "\t#rtp_port_range").Replace(jcfg),
	} {
		t.Run(name, func(t *testing.T) {
			disk := checkstest.NewDisk(t, map[string]string{"etc/janus/janus.jcfg": file})
			for _, f := range find(t, disk) {
				if f.Check != ports {
					require.NotEqual(t, checks.Pass, f.Status, f.Message)
					disk.RunRemedy(t, f.Remedy.String())
					disk.RunRemedy(t, f.Remedy.String()) // a second time changes nothing
				}
			}
			for _, f := range find(t, disk) {
				require.True(t, f.Check == ports || f.Status == checks.Pass, checkstest.RenderFindings([]checks.Finding{f}))
			}
			text, err := fs.ReadFile(disk.Files(), "etc/janus/janus.jcfg")
			require.NoError(t, err)
			for _, key := range []string{"nat_1_1_mapping", "rtp_port_range"} {
				require.Len(t, regexp.MustCompile(`(?m)^\s*`+key+` *=`).FindAll(text, -1), 1, string(text))
			}
		})
	}
}

// find is what is found of a node whose public address is in the inventory, and on which
// Janus does not run.
func find(t *testing.T, disk checkstest.Disk) []checks.Finding {
	t.Helper()
	inv, err := platform.ParseInventory("inventory", strings.NewReader("[videoServers]\nvideo1.example.com public_ip_address=203.0.113.7\n"))
	require.NoError(t, err)
	scope := checkstest.Scope(checkstest.Node("video1.example.com", "10.0.0.51", platform.Video))
	scope.Topology.Inventory = inv
	return checkstest.ObserveAndJudge(t, Module, scope, checks.Host{Files: disk.Files(), Network: checkstest.FakeNetwork{
		DialFunc: func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED },
	}})
}
