package clock

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/beevik/ntp"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/fakentp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

func TestReadActiveConfig(t *testing.T) {
	for name, test := range map[string]struct {
		files map[string]string
		want  string
	}{
		"nothing": {nil, ``},
		"ubuntu chrony": {map[string]string{
			"etc/chrony/chrony.conf":                       "confdir /etc/chrony/conf.d\n! server no.example.com\npool ntp.ubuntu.com        iburst maxsources 4\nsourcedir /run/chrony-dhcp\nsourcedir /etc/chrony/sources.d\n",
			"etc/chrony/conf.d/local.conf":                 "Server 10.0.0.1 port 1123 iburst\n",
			"etc/chrony/sources.d/office.sources":          "peer 10.0.0.2\n",
			"etc/chrony/sources.d/office.sources.dpkg-old": "server old.example.com\n",
			"run/chrony-dhcp/eth0.sources":                 "server 10.0.0.254 iburst\n",
			"etc/systemd/timesyncd.conf":                   "[Time]\nNTP=left.over.example.com\n",
		}, `/etc/chrony/conf.d/local.conf: 10.0.0.1:1123 ntp.ubuntu.com 10.0.0.254 10.0.0.2`},
		"rhel chrony": {map[string]string{
			"etc/chrony.conf": "# comment\npool 2.rhel.pool.ntp.org iburst\nrefclock PHC /dev/ptp0 poll 2\ninclude /etc/chrony.d/*.conf\n",
			"etc/chrony.d/a":  "server not.included.example.com\n",
		}, `/etc/chrony.conf: 2.rhel.pool.ntp.org refclock=PHC /dev/ptp0 missing=/dev/ptp0`},
		"chrony including itself": {map[string]string{"etc/chrony.conf": "include /etc/chrony.conf\nserver a.example.com\nserver a.example.com\n"}, `/etc/chrony.conf: a.example.com refused=line 1 of /etc/chrony.conf`},
		"ntpd": {map[string]string{
			"etc/ntpsec/ntp.conf": "server -4 ntp1.example.com iburst # near\npool 0.ubuntu.pool.ntp.org\nserver 127.127.1.0\nserver 127.127.20.0\nserver\n",
		}, `/etc/ntpsec/ntp.conf: ntp1.example.com 0.ubuntu.pool.ntp.org refclock=127.127.20.0`},
		"ubuntu timesyncd as packaged": {map[string]string{
			"etc/systemd/timesyncd.conf": "[Time]\n#NTP=\n#FallbackNTP=ntp.ubuntu.com\n",
		}, `/etc/systemd/timesyncd.conf: ntp.ubuntu.com`},
		"timesyncd with a drop-in that starts anew": {map[string]string{
			"etc/systemd/timesyncd.conf":               "[Time]\nNTP=a.example.com b.example.com\nFallbackNTP=c.example.com\n",
			"etc/systemd/timesyncd.conf.d/office.conf": "[Time]\nNTP=\nNTP=10.0.0.1\n",
		}, `/etc/systemd/timesyncd.conf.d/office.conf: 10.0.0.1`},
		"timesyncd by DHCP": {map[string]string{
			"etc/systemd/timesyncd.conf": "[Time]\n#FallbackNTP=ntp.ubuntu.com\n",
			"run/systemd/netif/state":    "OPER_STATE=routable\nNTP=10.0.0.254\n",
		}, `/run/systemd/netif/state: 10.0.0.254`},
		"a directory of chrony hides files of the same name in the next": {map[string]string{
			"etc/chrony/chrony.conf": "confdir /etc/chrony/a /etc/chrony/b\n",
			"etc/chrony/a/x.conf":    "server a.example.com\n", "etc/chrony/b/x.conf": "server hidden.example.com\n", "etc/chrony/b/w.conf": "server b.example.com\n",
		}, `/etc/chrony/b/w.conf: b.example.com a.example.com`},
		"of chrony's two files the distribution's": {map[string]string{
			"etc/chrony.conf": "server other.example.com\n", "etc/chrony/chrony.conf": "server a.example.com\n",
		}, `/etc/chrony/chrony.conf: a.example.com`},
		"a comment behind a server ends chronyd": {map[string]string{
			"etc/chrony.conf": "server a.example.com iburst # ours\nserver b.example.com\n",
		}, `/etc/chrony.conf: b.example.com refused=line 1 of /etc/chrony.conf`},
		"a PHC that is not there": {map[string]string{
			"etc/chrony/chrony.conf": "refclock PHC /dev/ptp_hyperv poll 3 dpoll -2 offset 0 stratum 2\nrefclock PPS /dev/pps0:clear\nrefclock SHM 0\nmakestep 1.0 -1\n",
			"dev/pps0":               "", "dev/null": "",
		}, `/etc/chrony/chrony.conf: refclock=PHC /dev/ptp_hyperv refclock=PPS /dev/pps0:clear refclock=SHM 0 missing=/dev/ptp_hyperv`},
		"chrony was removed, its file is left": {map[string]string{
			"etc/chrony/chrony.conf":     "server 127.0.8.124 iburst\n",
			"etc/systemd/timesyncd.conf": "[Time]\nNTP=127.0.8.123\n",
			"etc/systemd/system/sysinit.target.wants/systemd-timesyncd.service": "",
		}, `/etc/systemd/timesyncd.conf: 127.0.8.123`},
		"timesyncd outside of its section": {map[string]string{
			"etc/systemd/timesyncd.conf":          "NTP=127.0.8.123\n[time]\n[Resolve]\nFallbackNTP=127.0.8.124\n",
			"etc/systemd/timesyncd.conf.d/a.conf": "[Time]\n# NTP=no.example.com\nNTP=a.example.com \\\n; a comment\n b.example.com\n",
		}, `/etc/systemd/timesyncd.conf.d/a.conf: a.example.com b.example.com ignored=/etc/systemd/timesyncd.conf:1 ignored=/etc/systemd/timesyncd.conf:4`},
		"a drop-in of timesyncd hides that of the packages": {map[string]string{
			"etc/systemd/timesyncd.conf.d/a.conf":     "[Time]\nNTP=a.example.com\n",
			"usr/lib/systemd/timesyncd.conf.d/a.conf": "[Time]\nNTP=hidden.example.com\n",
			"run/systemd/timesyncd.conf.d/b.conf":     "[Time]\nNTP=b.example.com\n",
		}, `/etc/systemd/timesyncd.conf.d/a.conf: a.example.com b.example.com`},
		"more servers than anyone has": {map[string]string{
			"etc/chrony.conf": "server a\n" + strings.Repeat("server a\n", 100) + repeatNumbered("server s%d\n", 100),
		}, `/etc/chrony.conf: a` + repeatNumbered(" s%d", maxTimeServers-1)},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, test.want, formatConfig(readActiveConfig(checks.Host{Files: checkstest.FakeFiles(test.files)}, nil)))
		})
	}
}

func repeatNumbered(format string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

func formatConfig(c timeConfig) string {
	if c.File == "" {
		return ""
	}
	out := c.File + ":"
	for _, s := range c.Servers {
		out += " " + s.String()
	}
	for _, r := range c.Refclocks {
		out += " refclock=" + r
	}
	for _, m := range c.MissingDevices {
		out += " missing=" + m
	}
	for _, l := range c.IgnoredLines {
		out += " ignored=" + l
	}
	if c.SyntaxError != "" {
		out += " refused=" + c.SyntaxError
	}
	return out
}

// The running service's configuration counts, even if other services left their files behind.
func TestConfigComesFromRunningService(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"etc/chrony/chrony.conf":     "server a.example.com\n",
		"etc/ntp.conf":               "server b.example.com\n",
		"etc/systemd/timesyncd.conf": "[Time]\n",
		"usr/lib/systemd/system/multi-user.target.wants/chrony.service": "",
	})}
	for running, want := range map[string]string{"chronyd": "/etc/chrony/chrony.conf: a.example.com", "ntpd": "/etc/ntp.conf: b.example.com", "systemd-timesyncd": ""} {
		c := readActiveConfig(host, []string{running, phc2sysService})
		require.Equal(t, running, c.Service)
		require.Equal(t, want, formatConfig(c))
	}
	files := host.Files.(fstest.MapFS)
	files["etc/systemd/system/chrony.service"] = &fstest.MapFile{Data: []byte("/dev/null"), Mode: fs.ModeSymlink | 0o777}
	files["etc/systemd/system/multi-user.target.wants/ntp.service"] = &fstest.MapFile{}
	require.Equal(t, "ntpd", readActiveConfig(host, nil).Service, "chrony is masked")
}

// If chronyd is installed, its own verdict on the configuration overrides our parser's.
func TestValidateWithChronyd(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/chrony.conf": "server a.example.com newoption\n"})}
	c := readActiveConfig(host, []string{"chronyd"})
	require.Equal(t, "line 1 of /etc/chrony.conf", c.SyntaxError)
	for stderr, want := range map[string]string{
		"2026-11-27T21:30:00Z Fatal error : Could not parse server directive at line 1": "Could not parse server directive at line 1",
		"Usage: chronyd [OPTION]...": "line 1 of /etc/chrony.conf",
	} {
		validated := c
		host.Run = func(_ context.Context, name string, args ...string) (string, error) {
			require.Equal(t, "chronyd -p -f /etc/chrony.conf", name+" "+strings.Join(args, " "))
			return "", &checks.ExitError{Name: name, Code: 1, Stderr: stderr}
		}
		validated.validateWithChronyd(t.Context(), host)
		require.Equal(t, want, validated.SyntaxError)
	}
	host.Run = checkstest.FakeCommands(map[string]string{"chronyd -p -f /etc/chrony.conf": "server a.example.com newoption\n"})
	c.validateWithChronyd(t.Context(), host)
	require.Empty(t, c.SyntaxError, "a newer chronyd knows the option")
}

func FuzzConfigured(f *testing.F) {
	f.Add("server a.example.com port 99999\ninclude [\nconfdir /\n")
	f.Add("[Time]\nNTP=\"a b\"\nFallbackNTP\n=")
	f.Add("server -4\nserver 127.127.\npool\x00\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, file := range []string{"etc/chrony.conf", "etc/ntp.conf", "etc/systemd/timesyncd.conf"} {
			c := readActiveConfig(checks.Host{Files: checkstest.FakeFiles(map[string]string{file: text})}, nil)
			require.LessOrEqual(t, len(c.Servers), maxTimeServers)
			for _, s := range c.Servers {
				require.NotEmpty(t, s.Name)
			}
		}
	})
}

func TestTargets(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("core.example.com", ""))
	local, err := machineProbe.Targets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []serverTarget{{Name: "core.example.com", Node: "core.example.com"}}, local)
	names := func(files map[string]string) string {
		all, err := timeServerTargets(scope, checks.Host{Files: checkstest.FakeFiles(files), Machine: checkstest.FakeMachine{}})
		require.NoError(t, err)
		var out []string
		for _, target := range all {
			out = append(out, target.Name+"="+target.Address)
		}
		return strings.Join(out, " ")
	}
	require.Equal(t, "ntp.ubuntu.com=ntp.ubuntu.com:123", names(nil))
	require.Equal(t, "::1=[::1]:123", names(map[string]string{"etc/chrony.conf": "server ::1\n"}))
	require.Empty(t, names(map[string]string{"etc/chrony.conf": "refclock PPS /dev/pps0\n"}), "nothing to ask where the machine has a clock of its own")
	ntpServersSetting.Set(scope.Settings, []string{"127.0.0.1:1123", "ntp.example.com"})
	require.Equal(t, "127.0.0.1:1123=127.0.0.1:1123 ntp.example.com=ntp.example.com:123", names(nil))
}

func TestSettings(t *testing.T) {
	for _, value := range []string{`["ntp.example.com", "10.0.0.1:1123", "::1", "[::1]:1123"]`, `[]`} {
		_, err := ntpServersSetting.Decode(checkstest.StrictDecoder([]byte(value)))
		require.NoError(t, err, value)
	}
	for _, value := range []string{`["ntp.example.com:0"]`, `["ntp.example.com:http"]`, `[""]`, `[":123"]`, `["ntp 1"]`, `["[::1]"]`} {
		_, err := ntpServersSetting.Decode(checkstest.StrictDecoder([]byte(value)))
		require.ErrorContains(t, err, "want a name or an address", value)
	}
	for _, value := range []string{`"0s"`, `"-5s"`, `"200h"`} {
		_, err := warnOffsetSetting.Decode(checkstest.StrictDecoder([]byte(value)))
		require.ErrorContains(t, err, "out of range", value)
		_, err = failOffsetSetting.Decode(checkstest.StrictDecoder([]byte(value)))
		require.ErrorContains(t, err, "out of range", value)
	}
}

type serverTarget = checks.Target[checks.NoParams]

const timedatectlCommand = "timedatectl show -p NTPSynchronized -p NTP -p CanNTP -p Timezone -p LocalRTC"

func TestObserveMachine(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		"etc/adjtime":     "0.000000 1741788390 0.000000\n1741788390\nLOCAL\n",
		"etc/chrony.conf": "server 10.0.0.1\n",
	})
	files["etc/localtime"] = &fstest.MapFile{Data: []byte("/usr/share/zoneinfo/Europe/Rome"), Mode: fs.ModeSymlink | 0o777}
	host := checks.Host{
		Files: files,
		Run:   checkstest.FakeCommands(map[string]string{timedatectlCommand: "Timezone=Europe/Rome\nLocalRTC=yes\nNTP=yes\nNTPSynchronized=no\nCanNTP=yes\n"}),
		Machine: checkstest.FakeMachine{
			ClockState: checks.Clock{Synchronized: true, MaxError: time.Millisecond},
			Programs:   []checks.Process{{PID: 1, Name: "systemd"}, {PID: 7, Name: "chronyd"}, {PID: 8, Name: "chronyd"}, {PID: 9, Name: "systemd-timesyn"}, {PID: 10, Name: "sshd"}},
		},
	}
	m, err := observeMachine(t.Context(), host)
	require.NoError(t, err)
	require.Equal(t, machineData{
		Kernel:       &checks.Clock{Synchronized: true, MaxError: time.Millisecond},
		Timedatectl:  map[string]string{"Timezone": "Europe/Rome", "LocalRTC": "yes", "NTP": "yes", "NTPSynchronized": "no", "CanNTP": "yes"},
		Services:     []string{"chronyd", "systemd-timesyncd"},
		AllProcesses: true,
		Zone:         "Europe/Rome",
		RTC:          "LOCAL",
		Config:       timeConfig{Service: "chronyd", File: "/etc/chrony.conf", Servers: []timeServer{{"10.0.0.1", 123}}},
		ReadErrors:   map[string]checks.ProbeError{},
	}, m)
}

func TestObserveBareContainer(t *testing.T) {
	host := checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{".dockerenv": "", "etc/localtime": "TZif2", "etc/timezone": "Etc/UTC\n"}),
		Run:     checkstest.FakeCommands(nil),
		Machine: checkstest.FakeMachine{Err: errors.New("operation not permitted")},
	}
	m, err := observeMachine(t.Context(), host)
	require.NoError(t, err)
	require.Equal(t, "docker", m.Container)
	require.Equal(t, "Etc/UTC", m.Zone)
	require.Equal(t, "UTC", m.RTC, "without /etc/adjtime")
	require.Nil(t, m.Kernel)
	require.Equal(t, checks.ProbeError{Code: checks.CodeOther, Words: "operation not permitted"}, m.ReadErrors["kernel"])
	require.Contains(t, m.ReadErrors["timedatectl"].Words, "file does not exist")
}

// If D-Bus hangs, the probe loses only the output of timedatectl.
func TestObserveMachineWithAHangingBus(t *testing.T) {
	host := checks.Host{
		Files: checkstest.FakeFiles(nil),
		Run: func(ctx context.Context, name string, _ ...string) (string, error) {
			if name == "timedatectl" {
				<-ctx.Done()
			}
			return "", context.Cause(ctx)
		},
		Machine: checkstest.FakeMachine{ClockState: checks.Clock{Synchronized: true}},
	}
	ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	m, err := observeMachine(ctx, host)
	require.NoError(t, err)
	require.NoError(t, ctx.Err(), "nothing left of the look's time")
	require.True(t, m.Kernel.Synchronized)
	require.Equal(t, checks.CodeTimeout, m.ReadErrors["timedatectl"].Code)
}

// offsetTolerance is the error that a busy machine may add to a measured offset.
const offsetTolerance = 500 * time.Millisecond

// observeOneServer runs the server probe on one address, and requires that the data can be encoded as JSON.
func observeOneServer(t testing.TB, ctx context.Context, network checks.Network, address string) (serverData, error) {
	a, err := observeServer(ctx, checks.Host{Network: network}, serverTarget{Name: "ntp", Address: address})
	_, bad := json.Marshal(a)
	require.NoError(t, bad)
	return a, err
}

func startFakeNTP(t testing.TB, o fakentp.Options) string {
	s, err := fakentp.Start(o)
	require.NoError(t, err)
	t.Cleanup(func() { s.Close() })
	return s.Addr()
}

func TestObserveServer(t *testing.T) {
	for name, test := range map[string]struct {
		options fakentp.Options
		want    func(t *testing.T, a serverData)
	}{
		"right": {fakentp.Options{}, func(t *testing.T, a serverData) {
			require.Equal(t, queriesPerServer, a.Replies)
			require.Empty(t, a.Best.FailedTest)
			require.Equal(t, 2, a.Best.Stratum)
			require.Less(t, a.Best.Offset.Abs(), offsetTolerance)
		}},
		"an hour ahead": {fakentp.Options{Offset: time.Hour}, func(t *testing.T, a serverData) {
			require.InDelta(t, time.Hour, a.Best.Offset, float64(offsetTolerance))
		}},
		"a day behind": {fakentp.Options{Offset: -24 * time.Hour}, func(t *testing.T, a serverData) {
			require.InDelta(t, -24*time.Hour, a.Best.Offset, float64(offsetTolerance))
		}},
		"after 2036": {fakentp.Options{Offset: 15 * 365 * 24 * time.Hour}, func(t *testing.T, a serverData) {
			require.InDelta(t, 15*365*24*time.Hour, a.Best.Offset, float64(offsetTolerance))
		}},
		"far away": {fakentp.Options{Delay: 30 * time.Millisecond}, func(t *testing.T, a serverData) {
			require.GreaterOrEqual(t, a.Best.Delay, 29*time.Millisecond)
			require.Less(t, a.Best.Offset.Abs(), offsetTolerance)
		}},
		"not synchronised": {fakentp.Options{Stratum: 16}, func(t *testing.T, a serverData) {
			require.Equal(t, 16, a.Best.Stratum)
			require.NotEmpty(t, a.Best.FailedTest)
		}},
		"leap indicator 3": {fakentp.Options{Leap: 3}, func(t *testing.T, a serverData) {
			require.Equal(t, 3, a.Best.Leap)
			require.NotEmpty(t, a.Best.FailedTest)
		}},
		"kiss of death": {fakentp.Options{Kiss: "DENY"}, func(t *testing.T, a serverData) {
			require.Equal(t, "DENY", a.Best.Kiss)
			require.NotEmpty(t, a.Best.FailedTest)
		}},
		"negative delay": {fakentp.Options{Offset: 5 * time.Second, Held: 10 * time.Second}, func(t *testing.T, a serverData) {
			require.Equal(t, rejectNegativeDelay, a.Best.FailedTest)
		}},
		"far from the root": {fakentp.Options{Root: 17 * time.Second}, func(t *testing.T, a serverData) {
			require.Equal(t, rejectRootDistance, a.Best.FailedTest)
		}},
		"not so far": {fakentp.Options{Root: 4 * time.Second}, func(t *testing.T, a serverData) {
			require.Empty(t, a.Best.FailedTest)
			require.InDelta(t, 4*time.Second, a.Best.RootDistance, float64(10*time.Millisecond), "the judge knows whether the service takes it")
		}},
		"after strays": {fakentp.Options{Stray: 2}, func(t *testing.T, a serverData) {
			require.Equal(t, queriesPerServer, a.Replies)
			require.Empty(t, a.Best.FailedTest)
		}},
		"garbage": {fakentp.Options{Garbage: true}, func(t *testing.T, a serverData) {
			require.Nil(t, a.Best)
			require.Equal(t, peer.WrongProtocol, a.Contact.State)
			require.Contains(t, a.Contact.Words, "invalid mode")
		}},
		"forged": {fakentp.Options{Forged: true}, func(t *testing.T, a serverData) {
			require.Nil(t, a.Best)
			require.Equal(t, peer.WrongProtocol, a.Contact.State)
			require.Contains(t, a.Contact.Words, "didn't match")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			if test.options.Garbage || test.options.Forged { // The probe waits for a valid reply until its deadline.
				short, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
				defer cancel()
				ctx = short
			}
			a, err := observeOneServer(t, ctx, checkstest.FakeNetwork{}, startFakeNTP(t, test.options))
			require.NoError(t, err)
			test.want(t, a)
		})
	}
}

// The fake NTP server cannot fail every sanity test, so this test builds the replies directly.
func TestInsane(t *testing.T) {
	now := time.Now()
	sound := ntp.Response{Stratum: 2, ReferenceTime: now.Add(-72 * time.Hour), Timestamps: ntp.ProtocolTimestamps{
		ClientXmit: now, ServerRecv: now.Add(time.Millisecond), ServerXmit: now.Add(time.Millisecond), ClientRecv: now.Add(2 * time.Millisecond),
	}}
	require.Empty(t, failedSanityTest(&sound), "set long ago, and still within its distance")
	for want, change := range map[string]func(r *ntp.Response){
		rejectKissOfDeath:         func(r *ntp.Response) { r.Stratum = 0 },
		rejectUnsynchronized:      func(r *ntp.Response) { r.Leap = ntp.LeapNotInSync },
		rejectRootDistance:        func(r *ntp.Response) { r.RootDelay = 32 * time.Second },
		rejectBeforeReferenceTime: func(r *ntp.Response) { r.ReferenceTime = now.Add(time.Second) },
		rejectNegativeDelay:       func(r *ntp.Response) { r.Timestamps.ServerRecv = now.Add(-10 * time.Second) },
	} {
		r := sound
		change(&r)
		require.Equal(t, want, failedSanityTest(&r))
	}
}

// A server that does not respond is a result, which the probe must return before its deadline.
func TestObserveServerSilent(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	a, err := observeOneServer(t, ctx, checkstest.FakeNetwork{}, startFakeNTP(t, fakentp.Options{Silent: true}))
	require.NoError(t, err)
	require.NoError(t, ctx.Err())
	require.Equal(t, serverData{Contact: peer.Contact{State: peer.NoResponse}}, a)
}

func TestObserveServerNobodyListens(t *testing.T) {
	s, err := fakentp.Start(fakentp.Options{})
	require.NoError(t, err)
	s.Close()
	a, err := observeOneServer(t, t.Context(), checkstest.FakeNetwork{}, s.Addr())
	require.NoError(t, err)
	require.Equal(t, peer.Contact{State: peer.Refused}, a.Contact)
}

// An interrupted probe returns an error. It must not report the server as unresponsive.
func TestObserveServerInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(20*time.Millisecond, cancel)
	_, err := observeOneServer(t, ctx, checkstest.FakeNetwork{}, startFakeNTP(t, fakentp.Options{Silent: true}))
	require.ErrorIs(t, err, context.Canceled)
}

// A rate-limited server replies only to the first request. The probe must not wait until its deadline for the rest.
func TestObserveServerThatLimitsItsRate(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	before := time.Now()
	a, err := observeOneServer(t, ctx, checkstest.FakeNetwork{}, startFakeNTP(t, fakentp.Options{Limit: 1}))
	require.NoError(t, err)
	require.Equal(t, 1, a.Replies)
	require.Empty(t, a.Best.FailedTest)
	require.Less(t, time.Since(before), 10*time.Second)
}

// A reply's arrival time is the kernel's timestamp, not the time at which the probe read the reply.
func TestObserveServerUsesKernelTimestamp(t *testing.T) {
	server := startFakeNTP(t, fakentp.Options{})
	n := checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
		return &lateTimestampConn{Conn: conn}, err
	}}
	got, err := observeOneServer(t, t.Context(), n, server)
	require.NoError(t, err)
	require.NotNil(t, got.Best)
	// The reply appears to take four hours, and the request no time.
	require.InDelta(t, 4*time.Hour, got.Best.Delay, float64(time.Minute))
	require.InDelta(t, -2*time.Hour, got.Best.Offset, float64(time.Minute))
}

// lateTimestampConn is a connection that reports every packet as received four hours in the future.
type lateTimestampConn struct {
	net.Conn
	read bool
}

func (s *lateTimestampConn) Read(b []byte) (int, error) {
	s.read = true
	return s.Conn.Read(b)
}

func (s *lateTimestampConn) Received() time.Time {
	if !s.read {
		return time.Time{}
	}
	return time.Now().Add(4 * time.Hour)
}

func TestObserveServerByName(t *testing.T) {
	_, port, _ := strings.Cut(startFakeNTP(t, fakentp.Options{}), ":")
	dead := netip.MustParseAddr("127.0.0.2")
	network := checkstest.FakeNetwork{LookupFunc: func(_ context.Context, name string) ([]netip.Addr, error) {
		switch name {
		case "ntp.example.com":
			return []netip.Addr{dead, netip.MustParseAddr("127.0.0.1")}, nil
		case "empty.example.com":
			return nil, nil
		}
		return nil, fmt.Errorf("lookup %s: no such host", name)
	}}
	a, err := observeOneServer(t, t.Context(), network, "ntp.example.com:"+port)
	require.NoError(t, err)
	require.Equal(t, "127.0.0.1:"+port, a.Best.Address, "one of the two addresses is enough")
	require.Equal(t, queriesPerServer/2, a.Replies)

	a, err = observeOneServer(t, t.Context(), network, "gone.example.com:"+port)
	require.NoError(t, err)
	require.Equal(t, serverData{ResolveErr: "lookup gone.example.com: no such host"}, a)

	a, err = observeOneServer(t, t.Context(), network, "empty.example.com:"+port)
	require.NoError(t, err)
	require.Equal(t, serverData{ResolveErr: "it has no address"}, a)
}

// A failure on this machine is a probe error, because it proves nothing about the server.
func TestObserveServerLocalFailure(t *testing.T) {
	for name, cause := range map[string]error{
		"no descriptors": syscall.EMFILE, "a local firewall": syscall.EPERM,
	} {
		t.Run(name, func(t *testing.T) {
			network := checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
				return nil, &net.OpError{Op: "dial", Net: "udp", Err: os.NewSyscallError("socket", func() syscall.Errno {
					var target syscall.Errno
					_ = errors.As(cause, &target)
					return target
				}())}
			}}
			a, err := observeOneServer(t, t.Context(), network, "10.0.0.1:123")
			require.ErrorIs(t, err, cause)
			require.Zero(t, a)
		})
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	_, err := observeOneServer(t, ctx, checkstest.FakeNetwork{LookupFunc: func(ctx context.Context, _ string) ([]netip.Addr, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}}, "ntp.example.com:123")
	require.ErrorIs(t, err, context.DeadlineExceeded, "a resolver that is silent")
}

func TestIsBetterReply(t *testing.T) {
	slow, quick := ntpReply{Delay: 40 * time.Millisecond}, ntpReply{Delay: 9 * time.Millisecond}
	refused := ntpReply{Delay: time.Millisecond, FailedTest: "kiss of death received"}
	for _, test := range []struct {
		a, b ntpReply
		want bool
	}{{quick, slow, true}, {slow, quick, false}, {slow, refused, true}, {refused, slow, false}} {
		require.Equal(t, test.want, isBetterReply(test.a, test.b), "%v %v", test.a, test.b)
	}
}

// A time server that is 90 seconds ahead makes clock.offset fail, and no other check.
func TestWrongClockEndToEnd(t *testing.T) {
	address := startFakeNTP(t, fakentp.Options{Offset: 90 * time.Second})
	scope := checkstest.Scope(checkstest.Node("core.example.com", ""))
	_, port, _ := strings.Cut(address, ":")
	found := checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{"etc/chrony.conf": "server 127.0.0.1 port " + port + "\n"}),
		Run:     checkstest.FakeCommands(nil),
		Network: checkstest.FakeNetwork{},
		Machine: checkstest.FakeMachine{ClockState: checks.Clock{Synchronized: true}, Programs: []checks.Process{{PID: 1, Name: "init"}, {PID: 9, Name: "chronyd"}}},
	})
	verdicts := map[string]checks.Status{}
	for _, f := range found {
		verdicts[f.Check.ID+" "+f.Target] = f.Status
	}
	require.Equal(t, map[string]checks.Status{
		"clock.service core.example.com":      checks.Pass,
		"clock.sources core.example.com":      checks.Pass,
		"clock.synchronized core.example.com": checks.Pass,
		"clock.rtc core.example.com":          checks.Pass,
		"clock.timezone core.example.com":     checks.Pass,
		"clock.offset core.example.com":       checks.Fail,
	}, verdicts)
}

// The four queries run concurrently, so a server that is 20 ms away should cost one round trip.
func BenchmarkOffset(b *testing.B) {
	address := startFakeNTP(b, fakentp.Options{Delay: 20 * time.Millisecond})
	for b.Loop() {
		a, err := observeOneServer(b, b.Context(), checkstest.FakeNetwork{}, address)
		if err != nil || a.Replies != queriesPerServer {
			b.Fatal(a, err)
		}
	}
}
