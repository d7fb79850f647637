package services

import (
	"context"
	"encoding/json"
	"io/fs"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

const (
	mainCF = `# as postconf -e leaves it
queue_directory = /opt/zextras/data/postfix/spool
mynetworks = 127.0.0.0/8, 10.0.0.0/24
smtpd_sender_restrictions = check_sender_access lmdb:/opt/zextras/conf/senders,
# a comment ends no value
	permit_mynetworks
message_size_limit = 10240000
message_size_limit = 52428800
queue_run_delay = 300s
myhostname = mail1.example.com
mydestination = localhost, mta1.example.com
smtp_sasl_password_maps = lmdb:/opt/zextras/conf/relay_password
relay_password = hunter2
`
	postconfDefaults = "message_size_limit = 10240000\nmynetworks = \nqueue_run_delay = 300s\n"
)

func alikeHost(files map[string]string, address string) checks.Host {
	return checks.Host{
		Files: checkstest.FakeFiles(files), Zextras: checkstest.FakeCommands(map[string]string{"/opt/zextras/common/sbin/postconf -d": postconfDefaults}),
		Machine: checkstest.FakeMachine{Links: []checks.Interface{{Name: "eth0", Addresses: []netip.Prefix{netip.MustParsePrefix(address)}}}},
	}
}

func configurationOf(t *testing.T, host checks.Host, node string, of platform.Component) configuration {
	t.Helper()
	got, err := observeConfiguration(t.Context(), host, checks.Target[platform.Component]{Node: node, Ask: of})
	require.NoError(t, err)
	return got
}

func TestConfigurationOfPostfix(t *testing.T) {
	look := func(text, node, address string) configuration {
		return configurationOf(t, alikeHost(map[string]string{"opt/zextras/common/conf/main.cf": text}, address), node, platform.MTA)
	}
	got := look(mainCF, "mta1.example.com", "10.0.0.31/24")
	values := map[string]string{}
	for name, s := range got {
		values[name] = s.Value
	}
	require.Equal(t, map[string]string{
		"message_size_limit":        "52428800",
		"mydestination":             "localhost mta1.example.com",
		"mynetworks":                "10.0.0.0/24 127.0.0.0/8",
		"queue_directory":           "/opt/zextras/data/postfix/spool",
		"smtp_sasl_password_maps":   "lmdb:/opt/zextras/conf/relay_password",
		"smtpd_sender_restrictions": "check_sender_access lmdb:/opt/zextras/conf/senders permit_mynetworks",
	}, values, "neither a default, nor a name of its own, nor a password")

	other := strings.NewReplacer("mta1", "mta2", "mail1", "mail2", "127.0.0.0/8, 10.0.0.0/24", "10.0.0.0/24 127.0.0.0/8", "queue_run_delay = 300s\n", "").Replace(mainCF)
	require.Empty(t, differences(got, look(other, "mta2.example.com", "10.0.0.32/24")))
	require.Equal(t, []string{"message_size_limit"}, differences(got, look(strings.ReplaceAll(other, "52428800", "1"), "mta2.example.com", "10.0.0.32/24")))
	require.Equal(t, []string{"smtpd_sender_restrictions"}, differences(got, look(strings.ReplaceAll(other, "permit_mynetworks", "reject"), "mta2.example.com", "10.0.0.32/24")))
}

// differences are the names of the settings in which the judge finds two nodes to differ.
func differences(a, b configuration) []string {
	var seen []checks.Observation
	for vantage, c := range map[string]configuration{"a": a, "b": b} {
		data, _ := json.Marshal(c)
		seen = append(seen, checks.Observation{Kind: configurationLook.Kind, Vantage: vantage, Data: data})
	}
	var out []string
	for _, d := range compare(slices.Collect(configurationLook.Results(checks.NewObservations(seen)))) {
		out = append(out, d.name)
	}
	return out
}

// The files of a proxy, as its templates come out; the last one is of an earlier release,
// and nginx does not read it.
func proxyFiles(name string) map[string]string {
	const includes = "opt/zextras/conf/nginx/includes/"
	return map[string]string{
		"opt/zextras/conf/nginx.conf":                        "working_directory /opt/zextras;\ninclude /opt/zextras/conf/nginx/includes/nginx.conf.web;\n#include /opt/zextras/conf/nginx/includes/nginx.conf.mail;\ninclude /opt/zextras/conf/nginx/includes/nginx.conf.gone;\n",
		includes + "nginx.conf.web":                          "http\n{\n    include /opt/zextras/common/conf/mime.types;\n    proxy_read_timeout 60s;\n    include /opt/zextras/conf/nginx/extensions/upstream-*.conf;\n}\n",
		"opt/zextras/conf/nginx/extensions/upstream-x.conf":  "server {\n  server_name " + name + "; # its own\n  zm_lookup_handlers https://proxy1.example.com:7072 https://proxy2.example.com:7072;\n  zm_lookup_master_auth_password \"hunter2\";\n  proxy_set_header Authorization \"Basic aHVudGVyMg\";\n}\n",
		"opt/zextras/conf/nginx/extensions/upstream-x.saved": "nothing of_this;\n",
		includes + "nginx.conf.mail":                         "left_by " + name + "-" + name + ";\n",
	}
}

func TestConfigurationOfNginx(t *testing.T) {
	files := proxyFiles("proxy1.example.com")
	got := configurationOf(t, alikeHost(files, "10.0.0.41/24"), "proxy1.example.com", platform.Proxy)
	names := []string{}
	for name := range got {
		names = append(names, name)
	}
	require.ElementsMatch(t, []string{
		"nginx.conf working_directory", "nginx.conf include", "nginx.conf.web http", "nginx.conf.web include", "nginx.conf.web proxy_read_timeout",
		"upstream-x.conf server", "upstream-x.conf server_name", "upstream-x.conf zm_lookup_handlers",
	}, names)
	require.Equal(t, "60s", got["nginx.conf.web proxy_read_timeout"].Value)

	other := proxyFiles("proxy2.example.com")
	require.Empty(t, differences(got, configurationOf(t, alikeHost(other, "10.0.0.42/24"), "proxy2.example.com", platform.Proxy)))
	other["opt/zextras/conf/nginx/includes/nginx.conf.web"] = strings.Replace(other["opt/zextras/conf/nginx/includes/nginx.conf.web"], "60s", "300s", 1)
	require.Equal(t, []string{"nginx.conf.web proxy_read_timeout"}, differences(got, configurationOf(t, alikeHost(other, "10.0.0.42/24"), "proxy2.example.com", platform.Proxy)))
}

const janusText = `general: {
	api_secret = "/opt/xy"	# of the platform
	event_loops = 32				# handles
	#debug_level = 7
	interface = "10.0.0.51"
	protected_folders = [
		"/bin"
	]
}
media: {
	rtp_port_range = "20000-30000"
	ice_enforce_list = "eth0"
	stun_server = "10.0.0.51"
}
nat: { nat_1_1_mapping = "1.2.3.4" }
`

func TestConfigurationOfJanus(t *testing.T) {
	require.Equal(t, statements{"event_loops": {"32": 1}, "stun_server": {"10.0.0.51": 1}}, parseJanus(janusText))
	look := func(text, address string) configuration {
		return configurationOf(t, alikeHost(map[string]string{"etc/janus/janus.jcfg": text}, address), "video.example.com", platform.Video)
	}
	other := strings.NewReplacer("10.0.0.51", "10.0.0.52", "20000-30000", "30001-40000").Replace(janusText)
	require.Empty(t, differences(look(janusText, "10.0.0.51/24"), look(other, "10.0.0.52/24")))
}

func TestWhoMayNotReadTheConfiguration(t *testing.T) {
	host := alikeHost(map[string]string{"opt/zextras/common/conf/main.cf": mainCF}, "10.0.0.31/24")
	host.Zextras = func(context.Context, string, ...string) (string, error) { return "", fs.ErrPermission }
	_, err := observeConfiguration(t.Context(), host, checks.Target[platform.Component]{Ask: platform.MTA})
	require.ErrorIs(t, err, fs.ErrPermission)
	_, err = observeConfiguration(t.Context(), host, checks.Target[platform.Component]{Ask: platform.Proxy})
	require.ErrorIs(t, err, fs.ErrNotExist)
}

// A platform with one MTA has nothing to compare, and its MTA runs no command for it.
func TestASingleMTAIsNotLookedAt(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("mta1.example.com", "10.0.0.31", platform.MTA))
	targets, err := configurationTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Len(t, targets, 1, "without an inventory nobody knows how many there are")
	scope.Topology.Inventory = &platform.Inventory{}
	targets, err = configurationTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Empty(t, targets)
}

// What is shown is short, and no credential.
func TestShownValues(t *testing.T) {
	for value, want := range map[string]bool{
		"10m": true, "yes": true, "$myhostname": true, "[::1]/128": true, "10.0.0.0/24": true, "mail.example.com:25": true, "lmdb:/etc/aliases": true,
		"aHVudGVyMg": false, "f3a9c1d200b7": false, "/aHVudGVyMg": false, "Basic": false, strings.Repeat("a", 101): false,
	} {
		require.Equal(t, want, shown(map[string]int{value: 1}) != "", value)
	}
}

func FuzzParseConfiguration(f *testing.F) {
	for _, text := range []string{mainCF, janusText, "a", " = \n =", "server_name x", "a_b \"c;\" {", "password = x", "\t# x\n y = 1"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		parsed := statements{}
		for name, value := range parsePostfix(text) {
			require.NotContains(t, value, "\n")
			parsed.add(name, 1, value)
		}
		for line := range strings.Lines(text) {
			if name, values := parseNginx(line); name != "" {
				require.NotEmpty(t, values)
				parsed.add(name, 1, values...)
			}
		}
		require.NotContains(t, parseJanus(text), "api_secret")
		for name, s := range parsed.digested(regexp.MustCompile(`x`)) {
			require.NotEmpty(t, s.Digest)
			require.LessOrEqual(t, len(s.Value), mostShown, name)
		}
	})
}
