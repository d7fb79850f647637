package clock

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakentp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

func TestTargets(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("core.example.com", ""))
	local, err := clockStateProbe.Targets(scope, checks.Host{})
	require.NoError(t, err)
	require.Equal(t, []serverTarget{{Name: "core.example.com", Node: "core.example.com"}}, local)

	describeTargets := func(files map[string]string) string {
		targets, err := timeServerTargets(scope,
			checks.Host{Files: checkstest.FakeFiles(files), Machine: checkstest.FakeMachine{}})
		require.NoError(t, err)

		var pairs []string
		for _, target := range targets {
			pairs = append(pairs, target.Name+"="+target.Address)
		}

		return strings.Join(pairs, " ")
	}

	require.Equal(t, "ntp.ubuntu.com=ntp.ubuntu.com:123", describeTargets(nil))
	require.Equal(t, "::1=[::1]:123", describeTargets(map[string]string{"etc/chrony.conf": "server ::1\n"}))
	require.Empty(t, describeTargets(map[string]string{"etc/chrony.conf": "refclock PPS /dev/pps0\n"}),
		"a machine with a reference clock has no server to query")

	ntpServersSetting.Set(scope.Settings, []string{"127.0.0.1:1123", "ntp.example.com"})
	require.Equal(t, "127.0.0.1:1123=127.0.0.1:1123 ntp.example.com=ntp.example.com:123", describeTargets(nil))
}

func TestSettingOutranksOnlyBuiltInServers(t *testing.T) {
	const packaged = "[Time]\n#NTP=\n#FallbackNTP=pool.example.org\n"
	tests := []struct {
		timesyncdConf string
		setting       []string
		want          string
	}{
		{packaged, nil, "pool.example.org"},
		{packaged, []string{"ntp.example.com"}, "ntp.example.com"},
		{packaged, ntpServersSetting.Default, "ntp.ubuntu.com"},
		{packaged + "NTP=own.example.com\n", []string{"ntp.example.com"}, "own.example.com"},
		{packaged + "FallbackNTP=own.example.com\n", []string{"ntp.example.com"}, "own.example.com"},
	}

	for _, test := range tests {
		scope := checkstest.Scope(checkstest.Node("core.example.com", ""))
		if test.setting != nil {
			ntpServersSetting.Set(scope.Settings, test.setting)
		}
		files := checkstest.FakeFiles(map[string]string{"etc/systemd/timesyncd.conf": test.timesyncdConf})

		targets, err := timeServerTargets(scope, checks.Host{Files: files, Machine: checkstest.FakeMachine{}})
		require.NoError(t, err)
		require.Equal(t, []serverTarget{{Name: test.want, Address: test.want + ":123"}}, targets)
	}
}

func TestSettings(t *testing.T) {
	for _, value := range []string{`["ntp.example.com", "10.0.0.1:1123", "::1", "[::1]:1123"]`, `[]`} {
		_, err := ntpServersSetting.Decode(checkstest.StrictDecoder([]byte(value)))
		require.NoError(t, err, value)
	}

	values := []string{
		`["ntp.example.com:0"]`, `["ntp.example.com:http"]`, `[""]`, `[":123"]`, `["ntp 1"]`,
		`["[::1]"]`,
	}

	for _, value := range values {
		_, err := ntpServersSetting.Decode(checkstest.StrictDecoder([]byte(value)))
		require.ErrorContains(t, err, "is not a name or an address", value)
	}

	for _, value := range []string{`"0s"`, `"-5s"`, `"200h"`} {
		_, err := warnOffsetSetting.Decode(checkstest.StrictDecoder([]byte(value)))
		require.ErrorContains(t, err, "out of range", value)
		_, err = failOffsetSetting.Decode(checkstest.StrictDecoder([]byte(value)))
		require.ErrorContains(t, err, "out of range", value)
	}
}

type serverTarget = checks.Target[checks.NoParams]

// A time server that is 90 seconds ahead makes clock.offset fail, and no other check.
func TestWrongClockEndToEnd(t *testing.T) {
	address := startFakeNTP(t, fakentp.Options{Offset: 90 * time.Second})
	scope := checkstest.Scope(checkstest.Node("core.example.com", ""))
	_, port, _ := strings.Cut(address, ":")

	findings := checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{"etc/chrony.conf": "server 127.0.0.1 port " + port + "\n"}),
		Run:     checkstest.FakeCommands(nil),
		Network: checkstest.FakeNetwork{},
		Machine: checkstest.FakeMachine{
			ClockState: checks.Clock{Synchronized: true},
			Programs:   []checks.Process{{PID: 1, Name: "init"}, {PID: 9, Name: "chronyd"}},
		},
	})

	verdicts := map[string]checks.Status{}
	for _, finding := range findings {
		verdicts[finding.Check.ID+" "+finding.Target] = finding.Status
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
