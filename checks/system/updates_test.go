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
			Files: checkstest.FakeFiles(map[string]string{"usr/bin/unattended-upgrade": "", "var/lib/dpkg/status": dpkgStatus("bash")}),
			Run:   checkstest.FakeCommands(map[string]string{"apt-config dump": config, aptState: state + "\n"}),
		}
	}

	dnf := func(config string, more map[string]string) checks.Host {
		files := map[string]string{dnfAutomaticPath: "[commands]\n" + config}
		maps.Copy(files, more)
		return checks.Host{Files: checkstest.FakeFiles(files), Run: checkstest.FakeCommands(map[string]string{dnfState: "enabled\ndisabled\n"})}
	}

	held := apt(aptRuns+anything, "enabled")
	held.Files = checkstest.FakeFiles(map[string]string{"usr/bin/unattended-upgrade": "", "var/lib/dpkg/status": "Package: carbonio-core\nStatus: hold ok installed\n"})
	// restarting returns a host whose apt hook calls needrestart with the given arguments and configuration.
	restarting := func(how string, config map[string]string) checks.Host {
		host := apt(aptRuns+"DPkg::Post-Invoke:: \"test -x /usr/lib/needrestart/apt-pinvoke && /usr/lib/needrestart/apt-pinvoke"+how+" || true\";\n", "enabled")
		files := map[string]string{"usr/bin/unattended-upgrade": "", "etc/needrestart/needrestart.conf": "#$nrconf{restart} = 'i';\n"}
		maps.Copy(files, config)
		host.Files = checkstest.FakeFiles(files)
		return host
	}

	const mode = "etc/needrestart/conf.d/mode.conf"

	for name, c := range map[string]struct {
		host checks.Host
		want autoUpdateData
	}{
		"services on 24.04":        {restarting(" -m u", nil), autoUpdateData{RestartSetting: "the default of Ubuntu 24.04"}},
		"services on 22.04":        {restarting("", nil), autoUpdateData{}},
		"services that are listed": {restarting(" -m u", map[string]string{mode: "$nrconf{restart} = 'l';\n"}), autoUpdateData{}},
		"a mode that needrestart 3.6-7ubuntu4 ignores": {
			restarting(" -m u", map[string]string{
				mode: "$nrconf{restart} = 'l';\n", "usr/sbin/needrestart": "$opt_r = 'a' if($opt_m eq 'u' && !defined($nrconf{ui}));\n",
			}),
			autoUpdateData{RestartSetting: "this version ignores $nrconf{restart}"},
		},
		"services that are asked about": {restarting(" -m u", map[string]string{mode: "$nrconf{ui} = 'NeedRestart::UI::stdio';\n"}), autoUpdateData{}},
		"services by a setting":         {restarting("", map[string]string{mode: "$nrconf{restart} = 'a';\n"}), autoUpdateData{RestartSetting: "$nrconf{restart} = 'a'"}},
		"services but Carbonio's":       {restarting(" -m u", map[string]string{mode: "$nrconf{override_rc}{qr(^carbonio)} = 0;\n"}), autoUpdateData{}},

		"Ubuntu as it comes":     {apt(aptRuns+"Unattended-Upgrade::Allowed-Origins:: \"${distro_id}:${distro_codename}-security\";\n", "enabled"), autoUpdateData{}},
		"everything":             {apt(aptRuns+anything, "enabled"), autoUpdateData{UpgradeSetting: "origin=*"}},
		"but not Carbonio":       {apt(aptRuns+anything+"Unattended-Upgrade::Package-Blacklist:: \"carbonio\";\n", "enabled"), autoUpdateData{}},
		"which is held":          {held, autoUpdateData{}},
		"and a restart":          {apt(aptRuns+"Unattended-Upgrade::Automatic-Reboot \"true\";\nUnattended-Upgrade::Automatic-Reboot-Time \"02:00\";\n", "enabled"), autoUpdateData{RebootTime: "02:00"}},
		"a restart at once":      {apt(aptRuns+"Unattended-Upgrade::Automatic-Reboot \"true\";\n", "enabled"), autoUpdateData{RebootTime: "now"}},
		"switched off":           {apt("APT::Periodic::Unattended-Upgrade \"0\";\n"+anything, "enabled"), autoUpdateData{}},
		"all of it switched off": {apt("APT::Periodic::Enable \"0\";\n"+aptRuns+anything, "enabled"), autoUpdateData{}},
		"without its timer":      {apt(aptRuns+anything, "masked"), autoUpdateData{}},
		"without any program":    {checks.Host{Files: checkstest.FakeFiles(map[string]string{"var/lib/dpkg/status": dpkgStatus("bash")})}, autoUpdateData{}},

		"dnf as it comes":        {dnf("upgrade_type = default\napply_updates = no\n", nil), autoUpdateData{}},
		"dnf upgrades":           {dnf("upgrade_type = default\napply_updates = yes\nreboot = when-needed\n", nil), autoUpdateData{UpgradeSetting: "upgrade_type = default", RebootTime: "now"}},
		"by its timer":           {dnf("", map[string]string{"etc/systemd/system/timers.target.wants/dnf-automatic-install.timer": ""}), autoUpdateData{UpgradeSetting: "upgrade_type = default"}},
		"dnf only for security":  {dnf("upgrade_type = security\napply_updates = yes\nreboot = never\n", nil), autoUpdateData{}},
		"dnf leaves out some":    {dnf("apply_updates = yes\n", map[string]string{"etc/dnf/dnf.conf": "[main]\nexcludepkgs=kernel* carbonio*\n"}), autoUpdateData{}},
		"dnf leaves out another": {dnf("apply_updates = yes\n", map[string]string{"etc/dnf/dnf.conf": "[main]\nexclude=kernel*\n"}), autoUpdateData{UpgradeSetting: "upgrade_type = default"}},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := runProbe(t, "updates", c.host)
			require.NoError(t, err)
			want, err := json.Marshal(c.want)
			require.NoError(t, err)
			require.JSONEq(t, string(want), got)
		})
	}

	off := apt(aptRuns+anything, "")
	runOthers := off.Run
	off.Run = func(ctx context.Context, name string, args ...string) (string, error) {
		if name == "systemctl" {
			return "disabled\n", &checks.ExitError{Name: name, Code: 1}
		}

		return runOthers(ctx, name, args...)
	}

	got, err := runProbe(t, "updates", off)
	require.NoError(t, err)
	require.JSONEq(t, "{}", got, "the exit status of a disabled timer")
}
