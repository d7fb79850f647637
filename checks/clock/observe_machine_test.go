package clock

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/bubble"
)

const timedatectlCommand = "timedatectl show -p NTPSynchronized -p NTP -p CanNTP -p Timezone -p LocalRTC"

func TestObserveMachine(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		"etc/adjtime":     "0.000000 1741788390 0.000000\n1741788390\nLOCAL\n",
		"etc/chrony.conf": "server 10.0.0.1\n",
	})

	maps.Copy(files, fakeZoneFiles())
	files["etc/localtime"] = &fstest.MapFile{
		Data: []byte("../usr/share/zoneinfo/Europe/Rome"),
		Mode: fs.ModeSymlink | 0o777,
	}

	host := checks.Host{
		Files: files,
		Run: checkstest.FakeCommands(map[string]string{
			timedatectlCommand: "Timezone=Europe/Rome\nLocalRTC=yes\nNTP=yes\nNTPSynchronized=no\nCanNTP=yes\n",
		}),
		Machine: checkstest.FakeMachine{
			ClockState: checks.Clock{Synchronized: true, MaxError: time.Millisecond},
			Programs: []checks.Process{
				{PID: 1, Name: "systemd"},
				{PID: 7, Name: "chronyd"},
				{PID: 8, Name: "chronyd"},
				{PID: 9, Name: "systemd-timesyn"},
				{PID: 10, Name: "sshd"},
			},
		},
	}

	data, err := observeClockState(t.Context(), host)
	require.NoError(t, err)
	require.Equal(t, clockStateData{
		Kernel: &checks.Clock{Synchronized: true, MaxError: time.Millisecond},
		Timedatectl: map[string]string{
			"Timezone":        "Europe/Rome",
			"LocalRTC":        "yes",
			"NTP":             "yes",
			"NTPSynchronized": "no",
			"CanNTP":          "yes",
		},
		Services:     []string{"chronyd", "systemd-timesyncd"},
		AllProcesses: true,
		Zone:         "Europe/Rome",
		ZoneNames:    []string{"Europe/Rome", "Europe/Vatican"},
		RTC:          "LOCAL",
		Config:       timeServiceConfig{Service: "chronyd", File: "/etc/chrony.conf", Servers: []timeServer{{"10.0.0.1", 123}}},
		ReadErrors:   map[string]checks.ProbeError{},
	}, data)
}

func TestObserveBareContainer(t *testing.T) {
	host := checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{".dockerenv": ""}),
		Run:     checkstest.FakeCommands(nil),
		Machine: checkstest.FakeMachine{Err: errors.New("operation not permitted")},
	}

	data, err := observeClockState(t.Context(), host)
	require.NoError(t, err)
	require.Equal(t, "docker", data.Container)
	require.Equal(t, "UTC", data.Zone, "without /etc/localtime")
	require.Equal(t, "UTC", data.RTC, "without /etc/adjtime")
	require.Nil(t, data.Kernel)
	require.Equal(t, checks.ProbeError{Code: checks.CodeOther, Words: "operation not permitted"},
		data.ReadErrors["kernel"])
	require.Contains(t, data.ReadErrors["timedatectl"].Words, "file does not exist")
}

// If D-Bus hangs, the probe loses only the output of timedatectl.
func TestObserveMachineWithAHangingBus(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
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

		data, err := observeClockState(ctx, host)
		require.NoError(t, err)
		require.NoError(t, ctx.Err(), "timedatectl must not use up the probe's timeout")
		require.True(t, data.Kernel.Synchronized)
		require.Equal(t, checks.CodeTimeout, data.ReadErrors["timedatectl"].Code)
	})
}
