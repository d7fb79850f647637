package system

import (
	"context"
	"encoding/json"
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// The probe detects automatic updates, and whether they include Carbonio's packages.
// A test in fixtures/real compares our matching of origin patterns with that of unattended-upgrades.
func TestObserveUpdates(t *testing.T) {
	const (
		aptRuns  = "APT::Periodic::Unattended-Upgrade \"1\";\n"
		anything = "Unattended-Upgrade::Origins-Pattern:: \"origin=*\";\n"
		aptState = "systemctl is-enabled apt-daily-upgrade.timer"
		dnfState = "systemctl is-enabled dnf-automatic.timer dnf-automatic-install.timer"
	)

	apt := func(config, state string) checks.Host {
		return checks.Host{
			Files: checkstest.FakeFiles(map[string]string{
				"usr/bin/unattended-upgrade": "",
				"var/lib/dpkg/status":        dpkgStatus("bash"),
			}),
			Run: checkstest.FakeCommands(map[string]string{"apt-config dump": config, aptState: state + "\n"}),
		}
	}

	dnf := func(config string, extraFiles map[string]string) checks.Host {
		files := map[string]string{dnfAutomaticPath: "[commands]\n" + config}
		maps.Copy(files, extraFiles)
		return checks.Host{
			Files: checkstest.FakeFiles(files),
			Run:   checkstest.FakeCommands(map[string]string{dnfState: "enabled\ndisabled\n"}),
		}
	}

	held := apt(aptRuns+anything, "enabled")
	held.Files = checkstest.FakeFiles(map[string]string{
		"usr/bin/unattended-upgrade": "",
		"var/lib/dpkg/status":        "Package: carbonio-core\nStatus: hold ok installed\n",
	})

	// restarting returns a host whose apt hook calls needrestart with the given arguments and configuration.
	withNeedrestart := func(arguments string, config map[string]string) checks.Host {
		host := apt(aptRuns+"DPkg::Post-Invoke:: \"test -x /usr/lib/needrestart/apt-pinvoke && /usr/lib/needrestart/apt-pinvoke"+arguments+" || true\";\n", "enabled")
		files := map[string]string{
			"usr/bin/unattended-upgrade":       "",
			"etc/needrestart/needrestart.conf": "#$nrconf{restart} = 'i';\n",
		}

		maps.Copy(files, config)
		host.Files = checkstest.FakeFiles(files)
		return host
	}

	const mode = "etc/needrestart/conf.d/mode.conf"

	tests := map[string]struct {
		host checks.Host
		want autoUpdateData
	}{
		"services on 24.04": {
			host: withNeedrestart(" -m u", nil),
			want: autoUpdateData{RestartSetting: "the default of Ubuntu 24.04"},
		},
		"services on 22.04": {host: withNeedrestart("", nil), want: autoUpdateData{}},
		"services are only listed": {
			host: withNeedrestart(" -m u", map[string]string{mode: "$nrconf{restart} = 'l';\n"}),
			want: autoUpdateData{},
		},
		"a mode that needrestart 3.6-7ubuntu4 ignores": {
			host: withNeedrestart(" -m u", map[string]string{
				mode:                   "$nrconf{restart} = 'l';\n",
				"usr/sbin/needrestart": "$opt_r = 'a' if($opt_m eq 'u' && !defined($nrconf{ui}));\n",
			}),
			want: autoUpdateData{RestartSetting: "this version ignores $nrconf{restart}"},
		},
		"services are restarted interactively": {
			host: withNeedrestart(" -m u", map[string]string{mode: "$nrconf{ui} = 'NeedRestart::UI::stdio';\n"}),
			want: autoUpdateData{},
		},
		"services by a setting": {
			host: withNeedrestart("", map[string]string{mode: "$nrconf{restart} = 'a';\n"}),
			want: autoUpdateData{RestartSetting: "$nrconf{restart} = 'a'"},
		},
		"services except Carbonio's": {
			host: withNeedrestart(" -m u", map[string]string{mode: "$nrconf{override_rc}{qr(^carbonio)} = 0;\n"}),
			want: autoUpdateData{},
		},

		"Ubuntu defaults": {
			host: apt(aptRuns+"Unattended-Upgrade::Allowed-Origins:: \"${distro_id}:${distro_codename}-security\";\n",
				"enabled"),
			want: autoUpdateData{},
		},
		"everything": {host: apt(aptRuns+anything, "enabled"), want: autoUpdateData{UpgradeSetting: "origin=*"}},
		"everything except Carbonio": {
			host: apt(aptRuns+anything+"Unattended-Upgrade::Package-Blacklist:: \"carbonio\";\n", "enabled"),
			want: autoUpdateData{},
		},
		"Carbonio is on hold": {host: held, want: autoUpdateData{}},
		"a scheduled reboot": {
			host: apt(aptRuns+"Unattended-Upgrade::Automatic-Reboot \"true\";\n"+
				"Unattended-Upgrade::Automatic-Reboot-Time \"02:00\";\n", "enabled"),
			want: autoUpdateData{RebootTime: "02:00"},
		},
		"an immediate reboot": {
			host: apt(aptRuns+"Unattended-Upgrade::Automatic-Reboot \"true\";\n", "enabled"),
			want: autoUpdateData{RebootTime: "now"},
		},
		"switched off": {
			host: apt("APT::Periodic::Unattended-Upgrade \"0\";\n"+anything, "enabled"),
			want: autoUpdateData{},
		},
		"all periodic jobs switched off": {
			host: apt("APT::Periodic::Enable \"0\";\n"+aptRuns+anything, "enabled"),
			want: autoUpdateData{},
		},
		"without its timer": {host: apt(aptRuns+anything, "masked"), want: autoUpdateData{}},
		"without any program": {
			host: checks.Host{
				Files: checkstest.FakeFiles(map[string]string{"var/lib/dpkg/status": dpkgStatus("bash")}),
			},
			want: autoUpdateData{},
		},

		"dnf defaults": {host: dnf("upgrade_type = default\napply_updates = no\n", nil), want: autoUpdateData{}},
		"dnf upgrades": {
			host: dnf("upgrade_type = default\napply_updates = yes\nreboot = when-needed\n", nil),
			want: autoUpdateData{UpgradeSetting: "upgrade_type = default", RebootTime: "now"},
		},
		"dnf upgrades through its install timer": {
			host: dnf("", map[string]string{"etc/systemd/system/timers.target.wants/dnf-automatic-install.timer": ""}),
			want: autoUpdateData{UpgradeSetting: "upgrade_type = default"},
		},
		"dnf only for security": {
			host: dnf("upgrade_type = security\napply_updates = yes\nreboot = never\n", nil),
			want: autoUpdateData{},
		},
		"dnf excludes Carbonio": {
			host: dnf("apply_updates = yes\n",
				map[string]string{"etc/dnf/dnf.conf": "[main]\nexcludepkgs=kernel* carbonio*\n"}),
			want: autoUpdateData{},
		},
		"dnf excludes another package": {
			host: dnf("apply_updates = yes\n", map[string]string{"etc/dnf/dnf.conf": "[main]\nexclude=kernel*\n"}),
			want: autoUpdateData{UpgradeSetting: "upgrade_type = default"},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			got, err := runProbe(t, "updates", test.host)
			require.NoError(t, err)
			want, err := json.Marshal(test.want)
			require.NoError(t, err)
			require.JSONEq(t, string(want), got)
		})
	}

	disabled := apt(aptRuns+anything, "")
	runOthers := disabled.Run

	disabled.Run = func(ctx context.Context, name string, args ...string) (string, error) {
		if name == "systemctl" {
			return "disabled\n", &checks.ExitError{Name: name, Code: 1}
		}

		return runOthers(ctx, name, args...)
	}

	got, err := runProbe(t, "updates", disabled)
	require.NoError(t, err)
	require.JSONEq(t, "{}", got, "a disabled timer's exit status is not an error")
}
