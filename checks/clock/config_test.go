package clock

import (
	"context"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestReadActiveConfig(t *testing.T) {
	tests := map[string]struct {
		files map[string]string
		want  string
	}{
		"nothing": {want: ``},
		"ubuntu chrony": {
			files: map[string]string{
				"etc/chrony/chrony.conf": "confdir /etc/chrony/conf.d\n" +
					"! server no.example.com\n" +
					"pool ntp.ubuntu.com        iburst maxsources 4\n" +
					"sourcedir /run/chrony-dhcp\n" +
					"sourcedir /etc/chrony/sources.d\n",
				"etc/chrony/conf.d/local.conf":                 "Server 10.0.0.1 port 1123 iburst\n",
				"etc/chrony/sources.d/office.sources":          "peer 10.0.0.2\n",
				"etc/chrony/sources.d/office.sources.dpkg-old": "server old.example.com\n",
				"run/chrony-dhcp/eth0.sources":                 "server 10.0.0.254 iburst\n",
				"etc/systemd/timesyncd.conf":                   "[Time]\nNTP=left.over.example.com\n",
			},
			want: `/etc/chrony/conf.d/local.conf: 10.0.0.1:1123 ntp.ubuntu.com 10.0.0.254 10.0.0.2`,
		},
		"rhel chrony": {
			files: map[string]string{
				"etc/chrony.conf": "# comment\npool 2.rhel.pool.ntp.org iburst\n" +
					"refclock PHC /dev/ptp0 poll 2\n" +
					"include /etc/chrony.d/*.conf\n",
				"etc/chrony.d/a": "server not.included.example.com\n",
			},
			want: `/etc/chrony.conf: 2.rhel.pool.ntp.org refclock=PHC /dev/ptp0 missing=/dev/ptp0`,
		},
		"chrony including itself": {
			files: map[string]string{
				"etc/chrony.conf": "include /etc/chrony.conf\nserver a.example.com\nserver a.example.com\n",
			},
			want: `/etc/chrony.conf: a.example.com refused=line 1 of /etc/chrony.conf`,
		},
		"ntpd": {
			files: map[string]string{
				"etc/ntpsec/ntp.conf": "server -4 ntp1.example.com iburst # near\n" +
					"pool 0.ubuntu.pool.ntp.org\n" +
					"server 127.127.1.0\n" +
					"server 127.127.20.0\n" +
					"server\n",
			},
			want: `/etc/ntpsec/ntp.conf: ntp1.example.com 0.ubuntu.pool.ntp.org refclock=127.127.20.0`,
		},
		"ubuntu timesyncd as packaged": {
			files: map[string]string{
				"etc/systemd/timesyncd.conf": "[Time]\n#NTP=\n#FallbackNTP=ntp.ubuntu.com\n",
			},
			want: `/etc/systemd/timesyncd.conf: ntp.ubuntu.com`,
		},
		"timesyncd with a drop-in that resets the list": {
			files: map[string]string{
				"etc/systemd/timesyncd.conf": "[Time]\nNTP=a.example.com b.example.com\n" +
					"FallbackNTP=c.example.com\n",
				"etc/systemd/timesyncd.conf.d/office.conf": "[Time]\nNTP=\nNTP=10.0.0.1\n",
			},
			want: `/etc/systemd/timesyncd.conf.d/office.conf: 10.0.0.1`,
		},
		"timesyncd by DHCP": {
			files: map[string]string{
				"etc/systemd/timesyncd.conf": "[Time]\n#FallbackNTP=ntp.ubuntu.com\n",
				"run/systemd/netif/state":    "OPER_STATE=routable\nNTP=10.0.0.254\n",
			},
			want: `/run/systemd/netif/state: 10.0.0.254`,
		},
		"a chrony confdir hides files of the same name in the next one": {
			files: map[string]string{
				"etc/chrony/chrony.conf": "confdir /etc/chrony/a /etc/chrony/b\n",
				"etc/chrony/a/x.conf":    "server a.example.com\n",
				"etc/chrony/b/x.conf":    "server hidden.example.com\n",
				"etc/chrony/b/w.conf":    "server b.example.com\n",
			},
			want: `/etc/chrony/b/w.conf: b.example.com a.example.com`,
		},
		"the distribution's chrony.conf takes precedence": {
			files: map[string]string{
				"etc/chrony.conf":        "server other.example.com\n",
				"etc/chrony/chrony.conf": "server a.example.com\n",
			},
			want: `/etc/chrony/chrony.conf: a.example.com`,
		},
		"a comment after a server is a chrony syntax error": {
			files: map[string]string{
				"etc/chrony.conf": "server a.example.com iburst # ours\nserver b.example.com\n",
			},
			want: `/etc/chrony.conf: b.example.com refused=line 1 of /etc/chrony.conf`,
		},
		"a missing PHC device": {
			files: map[string]string{
				"etc/chrony/chrony.conf": "refclock PHC /dev/ptp_hyperv poll 3 dpoll -2 offset 0 stratum 2\n" +
					"refclock PPS /dev/pps0:clear\n" +
					"refclock SHM 0\n" +
					"makestep 1.0 -1\n",
				"dev/pps0": "",
				"dev/null": "",
			},
			want: `/etc/chrony/chrony.conf: refclock=PHC /dev/ptp_hyperv refclock=PPS /dev/pps0:clear refclock=SHM 0 missing=/dev/ptp_hyperv`,
		},
		"chrony was removed, its file is left": {
			files: map[string]string{
				"etc/chrony/chrony.conf":     "server 127.0.8.124 iburst\n",
				"etc/systemd/timesyncd.conf": "[Time]\nNTP=127.0.8.123\n",
				"etc/systemd/system/sysinit.target.wants/systemd-timesyncd.service": "",
			},
			want: `/etc/systemd/timesyncd.conf: 127.0.8.123`,
		},
		"timesyncd outside of its section": {
			files: map[string]string{
				"etc/systemd/timesyncd.conf":          "NTP=127.0.8.123\n[time]\n[Resolve]\nFallbackNTP=127.0.8.124\n",
				"etc/systemd/timesyncd.conf.d/a.conf": "[Time]\n# NTP=no.example.com\nNTP=a.example.com \\\n; a comment\n b.example.com\n",
			},
			want: `/etc/systemd/timesyncd.conf.d/a.conf: a.example.com b.example.com ignored=/etc/systemd/timesyncd.conf:1 ignored=/etc/systemd/timesyncd.conf:4`,
		},
		"a timesyncd drop-in hides the packaged one": {
			files: map[string]string{
				"etc/systemd/timesyncd.conf.d/a.conf":     "[Time]\nNTP=a.example.com\n",
				"usr/lib/systemd/timesyncd.conf.d/a.conf": "[Time]\nNTP=hidden.example.com\n",
				"run/systemd/timesyncd.conf.d/b.conf":     "[Time]\nNTP=b.example.com\n",
			},
			want: `/etc/systemd/timesyncd.conf.d/a.conf: a.example.com b.example.com`,
		},
		"too many servers": {
			files: map[string]string{
				"etc/chrony.conf": "server a\n" + strings.Repeat("server a\n", 100) +
					repeatNumbered("server s%d\n", 100),
			},
			want: `/etc/chrony.conf: a` + repeatNumbered(" s%d", maxTimeServers-1),
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			config := readActiveConfig(checks.Host{Files: checkstest.FakeFiles(test.files)}, nil)
			require.Equal(t, test.want, formatConfig(config))
		})
	}
}

func repeatNumbered(format string, count int) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, format, i)
	}
	return text.String()
}

func formatConfig(config timeServiceConfig) string {
	if config.File == "" {
		return ""
	}

	text := config.File + ":"
	for _, server := range config.Servers {
		text += " " + server.String()
	}

	for _, refclock := range config.Refclocks {
		text += " refclock=" + refclock
	}

	for _, device := range config.MissingDevices {
		text += " missing=" + device
	}

	for _, line := range config.IgnoredLines {
		text += " ignored=" + line
	}

	if config.SyntaxError != "" {
		text += " refused=" + config.SyntaxError
	}

	return text
}

// The running service's configuration counts, even if other services left their files behind.
func TestConfigComesFromRunningService(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"etc/chrony/chrony.conf":     "server a.example.com\n",
		"etc/ntp.conf":               "server b.example.com\n",
		"etc/systemd/timesyncd.conf": "[Time]\n",
		"usr/lib/systemd/system/multi-user.target.wants/chrony.service": "",
	})}

	tests := map[string]string{
		"chronyd":           "/etc/chrony/chrony.conf: a.example.com",
		"ntpd":              "/etc/ntp.conf: b.example.com",
		"systemd-timesyncd": "",
	}

	for running, want := range tests {
		config := readActiveConfig(host, []string{running, phc2sysService})
		require.Equal(t, running, config.Service)
		require.Equal(t, want, formatConfig(config))
	}

	files := host.Files.(fstest.MapFS)
	files["etc/systemd/system/chrony.service"] = &fstest.MapFile{
		Data: []byte("/dev/null"),
		Mode: fs.ModeSymlink | 0o777,
	}

	files["etc/systemd/system/multi-user.target.wants/ntp.service"] = &fstest.MapFile{}
	require.Equal(t, "ntpd", readActiveConfig(host, nil).Service, "chrony is masked")
}

func TestRemovedServiceIsNotRead(t *testing.T) {
	const units = "usr/lib/systemd/system/"
	link := func(unit string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("../../../../" + units + unit), Mode: fs.ModeSymlink}
	}
	files := fstest.MapFS{
		"etc/chrony/chrony.conf":     {Data: []byte("sever a.example.com\n")},
		"etc/systemd/timesyncd.conf": {Data: []byte("[Time]\nNTP=b.example.com\n")},
	}
	read := func() timeServiceConfig { return readActiveConfig(checks.Host{Files: files}, nil) }
	require.Equal(t, "line 1 of /etc/chrony/chrony.conf", read().SuspectLine)

	files["etc/chrony/chrony.conf"].Data = nil
	files[units+"systemd-journald.service"] = &fstest.MapFile{}
	files[units+"chrony.service"] = &fstest.MapFile{}
	files["etc/systemd/system/sysinit.target.wants/systemd-timesyncd.service"] = link("systemd-timesyncd.service")
	require.Equal(t, "chronyd", read().Service, "chrony is disabled, and the link of timesyncd leads nowhere")

	files["etc/systemd/system/multi-user.target.wants/chrony.service"] = link("chrony.service")
	require.Equal(t, "chronyd", read().Service, "chrony is enabled")

	delete(files, units+"chrony.service")
	require.Empty(t, read().Service, "no time service is installed")
}

func TestMaskedServiceIsNotReplaced(t *testing.T) {
	const unit = "systemd-timesyncd.service"
	files := fstest.MapFS{
		"etc/systemd/timesyncd.conf":                      {Data: []byte("[Time]\nNTP=office.example.com\n")},
		"etc/systemd/system/" + unit:                      {Data: []byte("/dev/null"), Mode: fs.ModeSymlink},
		"usr/lib/systemd/system/" + unit:                  {},
		"usr/lib/systemd/system/systemd-journald.service": {},
	}
	node := nodeClock{hasConfirmedTime: true}
	node.machine.Config = readActiveConfig(checks.Host{Files: files}, nil)
	require.Equal(t, "/etc/systemd/timesyncd.conf", node.machine.Config.File)

	step := node.startServiceRemedy()[0]
	require.Equal(t, "systemctl unmask "+unit+" && systemctl enable --now "+unit, step.Run)
	require.Nil(t, step.Automation)

	delete(files, "usr/lib/systemd/system/"+unit)
	require.Empty(t, readActiveConfig(checks.Host{Files: files}, nil).MaskedUnit, "Debian masks the unit of a removed package")
}

func TestStartedServiceIsVerified(t *testing.T) {
	for _, action := range []startTimeService{{}, {Package: "chrony", Unit: "chrony.service"}} {
		tasks := action.Automation().Tasks
		require.Subset(t, tasks[len(tasks)-1].Args["argv"], []string{"is-active", "chrony.service"})
	}
}

// If chronyd is installed, its own verdict on the configuration overrides our parser's.
func TestValidateWithChronyd(t *testing.T) {
	host := checks.Host{
		Files: checkstest.FakeFiles(map[string]string{"etc/chrony.conf": "server a.example.com newoption\n"}),
	}

	config := readActiveConfig(host, []string{"chronyd"})
	require.Equal(t, "line 1 of /etc/chrony.conf", config.SyntaxError)

	tests := map[string]string{
		"2026-11-27T21:30:00Z Fatal error : Could not parse server directive at line 1": "Could not parse server directive at line 1",
		"Usage: chronyd [OPTION]...": "line 1 of /etc/chrony.conf",
	}

	for stderr, want := range tests {
		validated := config
		host.Run = func(_ context.Context, name string, args ...string) (string, error) {
			require.Equal(t, "chronyd -p -f /etc/chrony.conf", name+" "+strings.Join(args, " "))
			return "", &checks.ExitError{Name: name, Code: 1, Stderr: stderr}
		}

		validated.validateWithChronyd(t.Context(), host)
		require.Equal(t, want, validated.SyntaxError)
	}

	host.Run = checkstest.FakeCommands(map[string]string{
		"chronyd -p -f /etc/chrony.conf": "server a.example.com newoption\n",
	})

	config.validateWithChronyd(t.Context(), host)
	require.Empty(t, config.SyntaxError, "a newer chronyd knows the option")
}

func FuzzConfigured(f *testing.F) {
	f.Add("server a.example.com port 99999\ninclude [\nconfdir /\n")
	f.Add("[Time]\nNTP=\"a b\"\nFallbackNTP\n=")
	f.Add("server -4\nserver 127.127.\npool\x00\n")

	f.Fuzz(func(t *testing.T, text string) {
		for _, file := range []string{"etc/chrony.conf", "etc/ntp.conf", "etc/systemd/timesyncd.conf"} {
			config := readActiveConfig(checks.Host{Files: checkstest.FakeFiles(map[string]string{file: text})}, nil)
			require.LessOrEqual(t, len(config.Servers), maxTimeServers)
			for _, server := range config.Servers {
				require.NotEmpty(t, server.Name)
			}
		}
	})
}
