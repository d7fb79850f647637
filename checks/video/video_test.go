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

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// packagedConfig is an excerpt of the janus.jcfg that Carbonio's package installs.
var packagedConfig = carbonio.Output("janus/janus.jcfg")

// observeWithJanus returns the findings for a node with the given janus.jcfg and a fake Janus.
func observeWithJanus(t *testing.T, config string, janus http.HandlerFunc) []checks.Finding {
	t.Helper()

	server := httptest.NewServer(janus)
	defer server.Close()

	files := map[string]string{}
	if config != "" {
		files["etc/janus/janus.jcfg"] = config
	}

	scope := checkstest.Scope(checkstest.Node("video1.example.com", "10.0.0.51", platform.ComponentVideo))

	return checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
		Files: checkstest.FakeFiles(files),
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			require.Equal(t, "127.0.0.1:8088", address)
			return (&net.Dialer{}).DialContext(ctx, network, server.Listener.Addr().String())
		}},
	})
}

func janusInfoHandler(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/janus/info" {
			_, _ = io.WriteString(w, text)
		}
	}
}

func TestObserve(t *testing.T) {
	tests := map[string]struct {
		config string
		janus  http.HandlerFunc
		want   []checks.Status // The statuses of video.ports, video.nat and video.range.
	}{
		"healthy": {
			config: packagedConfig,
			janus:  janusInfoHandler(`{"janus": "server_info", "public-ip": "203.0.113.7"}`),
			want:   []checks.Status{checks.Pass, checks.Pass, checks.Pass},
		},
		"several public addresses": {
			config: packagedConfig,
			janus: janusInfoHandler(
				`{"janus": "server_info", "public-ip": "10.0.0.1", "public-ips": ["10.0.0.1", "203.0.113.7"]}`,
			),
			want: []checks.Status{checks.Pass, checks.Pass, checks.Pass},
		},
		"not restarted": {
			config: packagedConfig,
			janus:  janusInfoHandler(`{"janus": "server_info", "local-ip": "10.0.0.51"}`),
			want:   []checks.Status{checks.Pass, checks.Fail, checks.Pass},
		},
		"another program on the port": {
			config: packagedConfig,
			janus:  janusInfoHandler(`<html>`),
			want:   []checks.Status{checks.Fail, checks.Pass, checks.Pass},
		},
		"no file": {
			janus: janusInfoHandler(`{"janus": "server_info"}`),
			want:  []checks.Status{checks.Pass, checks.Fail, checks.Skip},
		},
		"hangs up at once": {
			config: packagedConfig,
			janus:  func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
			want:   []checks.Status{checks.Fail, checks.Pass, checks.Pass},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var got []checks.Status
			findings := observeWithJanus(t, test.config, test.janus)
			for _, finding := range findings {
				got = append(got, finding.Status)
			}
			require.Equal(t, test.want, got, checkstest.RenderFindings(findings))
		})
	}
}

func TestParse(t *testing.T) {
	address := "203.0.113.7"
	ports := "20000-40000"
	require.Equal(t, janusConfig{PublicAddress: &address, PortRange: &ports}, parseJanusConfig(packagedConfig))
	require.Zero(t, parseJanusConfig("#nat_1_1_mapping = \"1.2.3.4\"\n"))
}

func FuzzParse(f *testing.F) {
	f.Add(packagedConfig)
	f.Fuzz(func(t *testing.T, text string) {
		config := parseJanusConfig(text)
		first, last, ok := parsePortRange(valueOrEmpty(config.PortRange))
		require.True(t, !ok || first > 0 && first <= last && last <= 65535)
	})
}

// A remedy leaves exactly one active line for its key, even if janus.jcfg has commented examples.
func TestRemediesSetEachValueOnce(t *testing.T) {
	tests := map[string]string{
		"other values": strings.NewReplacer("203.0.113.7", "198.51.100.1", "20000-40000", "10000-12000").
			Replace(packagedConfig),
		"empty values": strings.NewReplacer("203.0.113.7", "", "20000-40000", "").Replace(packagedConfig),
		"only in comments": strings.NewReplacer("\tnat_1_1_mapping", "\t#nat_1_1_mapping", "\trtp_port_range",
			"\t#rtp_port_range").Replace(packagedConfig),
	}

	for name, config := range tests {
		t.Run(name, func(t *testing.T) {
			disk := checkstest.NewDisk(t, map[string]string{"etc/janus/janus.jcfg": config})
			for _, finding := range observeWithoutJanus(t, disk) {
				if finding.Check != janusRespondsCheck {
					require.NotEqual(t, checks.Pass, finding.Status, finding.Message)
					disk.RunRemedy(t, finding.Remedy.String())
					disk.RunRemedy(t, finding.Remedy.String()) // Running the remedy again must change nothing.
				}
			}

			for _, finding := range observeWithoutJanus(t, disk) {
				require.True(t, finding.Check == janusRespondsCheck || finding.Status == checks.Pass,
					checkstest.RenderFindings([]checks.Finding{finding}))
			}

			text, err := fs.ReadFile(disk.Files(), "etc/janus/janus.jcfg")
			require.NoError(t, err)

			for _, key := range []string{"nat_1_1_mapping", "rtp_port_range"} {
				require.Len(t, regexp.MustCompile(`(?m)^\s*`+key+` *=`).FindAll(text, -1), 1, string(text))
			}
		})
	}
}

// observeWithoutJanus returns the findings for a node whose public address is in the inventory and whose Janus
// is not running.
func observeWithoutJanus(t *testing.T, disk checkstest.Disk) []checks.Finding {
	t.Helper()

	inventory, err := platform.ParseInventory("inventory",
		strings.NewReader("[videoServers]\nvideo1.example.com public_ip_address=203.0.113.7\n"))
	require.NoError(t, err)

	scope := checkstest.Scope(checkstest.Node("video1.example.com", "10.0.0.51", platform.ComponentVideo))
	scope.Topology.Inventory = inventory

	return checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
		Files: disk.Files(),
		Network: checkstest.FakeNetwork{
			DialFunc: func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED },
		},
	})
}

func TestParsePortRange(t *testing.T) {
	for text, want := range map[string][2]int{"1-65535": {1, 65535}, "40000 - 20000": {20000, 40000}, "5-5": {5, 5}} {
		first, last, ok := parsePortRange(text)
		require.True(t, ok, text)
		require.Equal(t, want, [2]int{first, last}, text)
	}

	for _, text := range []string{"", "20000", "0-100", "1-65536", "x-100", "100-x"} {
		_, _, ok := parsePortRange(text)
		require.False(t, ok, text)
	}
}
