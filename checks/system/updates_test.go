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

// What installs updates by itself, and whether Carbonio's are among them. How
// unattended-upgrades reads its patterns is compared with it in fixtures/real.
func TestObserveUpdates(t *testing.T) {
	const (
		aptRuns  = "APT::Periodic::Unattended-Upgrade \"1\";\n"
		anything = "Unattended-Upgrade::Origins-Pattern:: \"origin=*\";\n"
		aptState = "systemctl is-enabled apt-daily-upgrade.timer"
		dnfState = "systemctl is-enabled dnf-automatic.timer dnf-automatic-install.timer"
	)
	apt := func(config, state string) checks.Host {
		return checks.Host{
			Files: checkstest.FakeFiles(map[string]string{"usr/bin/unattended-upgrade": "", "var/lib/dpkg/status": dpkg("bash")}),
			Run:   checkstest.FakeCommands(map[string]string{"apt-config dump": config, aptState: state + "\n"}),
		}
	}
	dnf := func(config string, more map[string]string) checks.Host {
		files := map[string]string{dnfAutomatic: "[commands]\n" + config}
		maps.Copy(files, more)
		return checks.Host{Files: checkstest.FakeFiles(files), Run: checkstest.FakeCommands(map[string]string{dnfState: "enabled\ndisabled\n"})}
	}
	held := apt(aptRuns+anything, "enabled")
	held.Files = checkstest.FakeFiles(map[string]string{"usr/bin/unattended-upgrade": "", "var/lib/dpkg/status": "Package: carbonio-core\nStatus: hold ok installed\n"})
	// needrestart is called as by Ubuntu 24.04, or as by 22.04, and configured.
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
		want automation
	}{
		"services on 24.04":        {restarting(" -m u", nil), automation{Services: "the default of Ubuntu 24.04"}},
		"services on 22.04":        {restarting("", nil), automation{}},
		"services that are listed": {restarting(" -m u", map[string]string{mode: "$nrconf{restart} = 'l';\n"}), automation{}},
		"a mode that needrestart 3.6-7ubuntu4 ignores": {
			restarting(" -m u", map[string]string{
				mode: "$nrconf{restart} = 'l';\n", "usr/sbin/needrestart": "$opt_r = 'a' if($opt_m eq 'u' && !defined($nrconf{ui}));\n",
			}),
			automation{Services: "this version ignores $nrconf{restart}"},
		},
		"services that are asked about": {restarting(" -m u", map[string]string{mode: "$nrconf{ui} = 'NeedRestart::UI::stdio';\n"}), automation{}},
		"services by a setting":         {restarting("", map[string]string{mode: "$nrconf{restart} = 'a';\n"}), automation{Services: "$nrconf{restart} = 'a'"}},
		"services but Carbonio's":       {restarting(" -m u", map[string]string{mode: "$nrconf{override_rc}{qr(^carbonio)} = 0;\n"}), automation{}},

		"Ubuntu as it comes":     {apt(aptRuns+"Unattended-Upgrade::Allowed-Origins:: \"${distro_id}:${distro_codename}-security\";\n", "enabled"), automation{}},
		"everything":             {apt(aptRuns+anything, "enabled"), automation{Carbonio: "origin=*"}},
		"but not Carbonio":       {apt(aptRuns+anything+"Unattended-Upgrade::Package-Blacklist:: \"carbonio\";\n", "enabled"), automation{}},
		"which is held":          {held, automation{}},
		"and a restart":          {apt(aptRuns+"Unattended-Upgrade::Automatic-Reboot \"true\";\nUnattended-Upgrade::Automatic-Reboot-Time \"02:00\";\n", "enabled"), automation{Reboot: "02:00"}},
		"a restart at once":      {apt(aptRuns+"Unattended-Upgrade::Automatic-Reboot \"true\";\n", "enabled"), automation{Reboot: "now"}},
		"switched off":           {apt("APT::Periodic::Unattended-Upgrade \"0\";\n"+anything, "enabled"), automation{}},
		"all of it switched off": {apt("APT::Periodic::Enable \"0\";\n"+aptRuns+anything, "enabled"), automation{}},
		"without its timer":      {apt(aptRuns+anything, "masked"), automation{}},
		"without any program":    {checks.Host{Files: checkstest.FakeFiles(map[string]string{"var/lib/dpkg/status": dpkg("bash")})}, automation{}},

		"dnf as it comes":        {dnf("upgrade_type = default\napply_updates = no\n", nil), automation{}},
		"dnf upgrades":           {dnf("upgrade_type = default\napply_updates = yes\nreboot = when-needed\n", nil), automation{Carbonio: "upgrade_type = default", Reboot: "now"}},
		"by its timer":           {dnf("", map[string]string{"etc/systemd/system/timers.target.wants/dnf-automatic-install.timer": ""}), automation{Carbonio: "upgrade_type = default"}},
		"dnf only for security":  {dnf("upgrade_type = security\napply_updates = yes\nreboot = never\n", nil), automation{}},
		"dnf leaves out some":    {dnf("apply_updates = yes\n", map[string]string{"etc/dnf/dnf.conf": "[main]\nexcludepkgs=kernel* carbonio*\n"}), automation{}},
		"dnf leaves out another": {dnf("apply_updates = yes\n", map[string]string{"etc/dnf/dnf.conf": "[main]\nexclude=kernel*\n"}), automation{Carbonio: "upgrade_type = default"}},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := observed(t, "updates", c.host)
			require.NoError(t, err)
			want, err := json.Marshal(c.want)
			require.NoError(t, err)
			require.JSONEq(t, string(want), got)
		})
	}

	off := apt(aptRuns+anything, "")
	said := off.Run
	off.Run = func(ctx context.Context, name string, args ...string) (string, error) {
		if name == "systemctl" {
			return "disabled\n", &checks.ExitError{Name: name, Code: 1}
		}
		return said(ctx, name, args...)
	}
	got, err := observed(t, "updates", off)
	require.NoError(t, err)
	require.JSONEq(t, "{}", got, "the exit status of a disabled timer")
}
