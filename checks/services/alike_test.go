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
	sampleMainCF = `# as postconf -e leaves it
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

func hostWithConfig(files map[string]string, address string) checks.Host {
	return checks.Host{
		Files:   checkstest.FakeFiles(files),
		Zextras: checkstest.FakeCommands(map[string]string{"/opt/zextras/common/sbin/postconf -d": postconfDefaults}),
		Machine: checkstest.FakeMachine{
			Links: []checks.Interface{{Name: "eth0", Addresses: []netip.Prefix{netip.MustParsePrefix(address)}}},
		},
	}
}

func observeConfigurationOf(t *testing.T, host checks.Host, node string, component platform.Component) configDigests {
	t.Helper()
	got, err := observeConfiguration(t.Context(), host, checks.Target[platform.Component]{Node: node, Ask: component})
	require.NoError(t, err)
	return got
}

func TestConfigurationOfPostfix(t *testing.T) {
	observe := func(text, node, address string) configDigests {
		return observeConfigurationOf(t,
			hostWithConfig(map[string]string{"opt/zextras/common/conf/main.cf": text}, address), node,
			platform.ComponentMTA)
	}

	got := observe(sampleMainCF, "mta1.example.com", "10.0.0.31/24")
	values := map[string]string{}
	for name, setting := range got {
		values[name] = setting.Value
	}

	require.Equal(t, map[string]string{
		"message_size_limit":        "52428800",
		"mydestination":             "localhost mta1.example.com",
		"mynetworks":                "10.0.0.0/24 127.0.0.0/8",
		"queue_directory":           "/opt/zextras/data/postfix/spool",
		"smtp_sasl_password_maps":   "lmdb:/opt/zextras/conf/relay_password",
		"smtpd_sender_restrictions": "check_sender_access lmdb:/opt/zextras/conf/senders permit_mynetworks",
	}, values, "defaults, the node's own name and passwords must be omitted")

	other := strings.NewReplacer("mta1", "mta2", "mail1", "mail2", "127.0.0.0/8, 10.0.0.0/24",
		"10.0.0.0/24 127.0.0.0/8", "queue_run_delay = 300s\n", "").Replace(sampleMainCF)
	require.Empty(t, differingSettings(got, observe(other, "mta2.example.com", "10.0.0.32/24")))

	otherLimit := observe(strings.ReplaceAll(other, "52428800", "1"), "mta2.example.com", "10.0.0.32/24")
	require.Equal(t, []string{"message_size_limit"}, differingSettings(got, otherLimit))

	otherRules := observe(strings.ReplaceAll(other, "permit_mynetworks", "reject"), "mta2.example.com", "10.0.0.32/24")
	require.Equal(t, []string{"smtpd_sender_restrictions"}, differingSettings(got, otherRules))
}

// differingSettings returns the names of the settings in which two configurations differ.
func differingSettings(a, b configDigests) []string {
	var observations []checks.Observation
	for vantage, digests := range map[string]configDigests{"a": a, "b": b} {
		data, _ := json.Marshal(digests)
		observations = append(observations,
			checks.Observation{Kind: configurationProbe.Kind, Vantage: vantage, Data: data})
	}

	results := slices.Collect(configurationProbe.Results(checks.NewObservations(observations)))
	var names []string
	for _, difference := range findSettingDifferences(results) {
		names = append(names, difference.name)
	}

	return names
}

// proxyFiles returns the files that a proxy's templates generate. The last file is left over from an earlier
// release, and nginx does not read it.
func proxyFiles(name string) map[string]string {
	const includes = "opt/zextras/conf/nginx/includes/"

	return map[string]string{
		"opt/zextras/conf/nginx.conf": "working_directory /opt/zextras;\n" +
			"include /opt/zextras/conf/nginx/includes/nginx.conf.web;\n" +
			"#include /opt/zextras/conf/nginx/includes/nginx.conf.mail;\n" +
			"include /opt/zextras/conf/nginx/includes/nginx.conf.gone;\n",
		includes + "nginx.conf.web": "http\n{\n    include /opt/zextras/common/conf/mime.types;\n" +
			"    proxy_read_timeout 60s;\n" +
			"    include /opt/zextras/conf/nginx/extensions/upstream-*.conf;\n" +
			"}\n",
		"opt/zextras/conf/nginx/extensions/upstream-x.conf": "server {\n  server_name " + name +
			"; # its own\n" +
			"  zm_lookup_handlers https://proxy1.example.com:7072 https://proxy2.example.com:7072;\n" +
			"  zm_lookup_master_auth_password \"hunter2\";\n" +
			"  proxy_set_header Authorization \"Basic aHVudGVyMg\";\n" +
			"}\n",
		"opt/zextras/conf/nginx/extensions/upstream-x.saved": "nothing of_this;\n",
		includes + "nginx.conf.mail":                         "left_by " + name + "-" + name + ";\n",
	}
}

func TestConfigurationOfNginx(t *testing.T) {
	files := proxyFiles("proxy1.example.com")
	got := observeConfigurationOf(t, hostWithConfig(files, "10.0.0.41/24"), "proxy1.example.com",
		platform.ComponentProxy)

	names := []string{}
	for name := range got {
		names = append(names, name)
	}

	require.ElementsMatch(t, []string{
		"nginx.conf working_directory",
		"nginx.conf include",
		"nginx.conf.web http",
		"nginx.conf.web include",
		"nginx.conf.web proxy_read_timeout",
		"upstream-x.conf server",
		"upstream-x.conf server_name",
		"upstream-x.conf zm_lookup_handlers",
	}, names)

	require.Equal(t, "60s", got["nginx.conf.web proxy_read_timeout"].Value)

	other := proxyFiles("proxy2.example.com")
	observeOther := func() configDigests {
		host := hostWithConfig(other, "10.0.0.42/24")
		return observeConfigurationOf(t, host, "proxy2.example.com", platform.ComponentProxy)
	}

	require.Empty(t, differingSettings(got, observeOther()))

	const webConfig = "opt/zextras/conf/nginx/includes/nginx.conf.web"
	other[webConfig] = strings.Replace(other[webConfig], "60s", "300s", 1)
	require.Equal(t, []string{"nginx.conf.web proxy_read_timeout"}, differingSettings(got, observeOther()))
}

const sampleJanusConfig = `general: {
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
	require.Equal(t, settingValueCounts{"event_loops": {"32": 1}, "stun_server": {"10.0.0.51": 1}},
		parseJanusConfig(sampleJanusConfig))

	observe := func(text, address string) configDigests {
		return observeConfigurationOf(t, hostWithConfig(map[string]string{"etc/janus/janus.jcfg": text}, address),
			"video.example.com", platform.ComponentVideo)
	}

	other := strings.NewReplacer("10.0.0.51", "10.0.0.52", "20000-30000", "30001-40000").Replace(sampleJanusConfig)
	require.Empty(t, differingSettings(observe(sampleJanusConfig, "10.0.0.51/24"), observe(other, "10.0.0.52/24")))
}

func TestUnreadableConfigurationIsAnError(t *testing.T) {
	host := hostWithConfig(map[string]string{"opt/zextras/common/conf/main.cf": sampleMainCF}, "10.0.0.31/24")
	host.Zextras = func(context.Context, string, ...string) (string, error) { return "", fs.ErrPermission }
	_, err := observeConfiguration(t.Context(), host, checks.Target[platform.Component]{Ask: platform.ComponentMTA})
	require.ErrorIs(t, err, fs.ErrPermission)
	_, err = observeConfiguration(t.Context(), host, checks.Target[platform.Component]{Ask: platform.ComponentProxy})
	require.ErrorIs(t, err, fs.ErrNotExist)
}

// A platform with one MTA has nothing to compare, and its MTA runs no command for it.
func TestSingleMTAIsNotProbed(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("mta1.example.com", "10.0.0.31", platform.ComponentMTA))
	targets, err := configurationTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Len(t, targets, 1, "without an inventory the number of MTAs is unknown")

	scope.Topology.Inventory = &platform.Inventory{}
	targets, err = configurationTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Empty(t, targets)
}

// Only short values that cannot be credentials are displayed.
func TestDisplayableValue(t *testing.T) {
	tests := map[string]bool{
		"10m":                    true,
		"yes":                    true,
		"$myhostname":            true,
		"[::1]/128":              true,
		"10.0.0.0/24":            true,
		"mail.example.com:25":    true,
		"lmdb:/etc/aliases":      true,
		"aHVudGVyMg":             false,
		"f3a9c1d200b7":           false,
		"/aHVudGVyMg":            false,
		"Basic":                  false,
		strings.Repeat("a", 101): false,
	}

	for value, want := range tests {
		require.Equal(t, want, displayableValue(map[string]int{value: 1}) != "", value)
	}
}

func FuzzParseConfiguration(f *testing.F) {
	texts := []string{
		sampleMainCF, sampleJanusConfig, "a", " = \n =", "server_name x", "a_b \"c;\" {",
		"password = x", "\t# x\n y = 1",
	}

	for _, text := range texts {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		parsed := settingValueCounts{}
		for name, value := range parsePostfixConfig(text) {
			require.NotContains(t, value, "\n")
			parsed.add(name, 1, value)
		}

		for line := range strings.Lines(text) {
			if name, values := parseNginxDirective(line); name != "" {
				require.NotEmpty(t, values)
				parsed.add(name, 1, values...)
			}
		}

		require.NotContains(t, parseJanusConfig(text), "api_secret")

		for name, setting := range parsed.digest(regexp.MustCompile(`x`)) {
			require.NotEmpty(t, setting.Digest)
			require.LessOrEqual(t, len(setting.Value), maxDisplayedValueBytes, name)
		}
	})
}
