package system

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/platform"
)

// autoUpdatesCheck warns about automatic updates that would disturb Carbonio.
// It warns even about Ubuntu 24.04's default configuration, which restarts every service that uses an updated library.
// With that default, all nodes restart their services within the same hour. One line in needrestart's configuration
// prevents these restarts.
var autoUpdatesCheck = &checks.Check{
	ID:       "system.updates",
	Title:    "Automatic updates do not upgrade or restart Carbonio",
	Headline: checks.Headline{Problem: "auto-updates can disrupt Carbonio", Repair: "auto-updates now spare Carbonio"},
	Why: "Automatic updates can upgrade or restart all nodes at the same time, which takes the whole platform down. " +
		"They also skip the backups and the manual steps in the release notes. Ubuntu 24.04 restarts every service " +
		"that uses an updated library, so an OpenSSL update restarts the databases and mailstores.",
	Manual: "apt-config dump | grep -E 'Unattended-Upgrade::(Allowed|Origins|Automatic-Reboot|Package-Blacklist)'\n" +
		"grep -r '^.nrconf{restart}' /etc/needrestart     # on Ubuntu 24.04, without it: automatically\n" +
		"systemctl is-enabled apt-daily-upgrade.timer     # on Ubuntu\n" +
		"systemctl is-enabled dnf-automatic.timer; cat /etc/dnf/automatic.conf     # on RHEL",
	Remedy: excludeCarbonioRemedy,
	Sources: []platform.Source{
		platform.SourceUbuntuUpdatesDocs,
		platform.SourceUbuntuNeedrestartNotice,
		platform.SourceDNFAutomaticDocs,
		platform.SourceManualUpgrade,
	},
	Probes: []checks.AnyProbe{autoUpdatesProbe},
}

var autoUpdatesProbe = checks.NewLocalProbe("updates", observeAutoUpdates)

// carbonioCorePackage is the package that every Carbonio node has.
const carbonioCorePackage = "carbonio-core"

// autoUpdateData describes the effects of a node's automatic updates. An empty field means that an effect is absent.
type autoUpdateData struct {
	// UpgradeSetting is the setting that includes Carbonio's packages in automatic updates, such as "origin=*".
	UpgradeSetting string `json:"carbonio,omitempty"`
	// RebootTime is when the node reboots after an automatic update, such as "now" or "02:00".
	RebootTime string `json:"reboot,omitempty"`
	// RestartSetting is the setting that restarts services after one of their libraries was updated.
	RestartSetting string `json:"services,omitempty"`
}

func observeAutoUpdates(ctx context.Context, host checks.Host) (autoUpdateData, error) {
	hasUnattendedUpgrades, aptErr := host.Exists("usr/bin/unattended-upgrade")
	hasDNFAutomatic, dnfErr := host.Exists(dnfAutomaticPath)
	err := cmp.Or(aptErr, dnfErr)
	if err != nil {
		return autoUpdateData{}, err
	}

	var data autoUpdateData
	var timers []string
	switch {
	case hasUnattendedUpgrades:
		timers = []string{"apt-daily-upgrade.timer"}
		data, err = observeUnattendedUpgrades(ctx, host)
	case hasDNFAutomatic:
		timers = []string{"dnf-automatic.timer", "dnf-automatic-install.timer"}
		data, err = observeDNFAutomatic(host)
	default:
		return autoUpdateData{}, requirePackageDatabase(host)
	}
	if err != nil || data == (autoUpdateData{}) {
		return data, err
	}

	if enabled, err := isAnyTimerEnabled(ctx, host, timers); !enabled {
		return autoUpdateData{}, err
	}
	return data, nil
}

// isAnyTimerEnabled reports whether systemd has at least one of the timers enabled.
func isAnyTimerEnabled(ctx context.Context, host checks.Host, timers []string) (bool, error) {
	states, err := host.Run(ctx, "systemctl", append([]string{"is-enabled"}, timers...)...)

	// A non-zero exit status is no error here. It means that no timer is enabled, or that systemd is not running.
	if _, exited := errors.AsType[*checks.ExitError](err); err != nil && !exited {
		return false, err
	}
	return slices.Contains(strings.Fields(states), "enabled"), nil
}

// requirePackageDatabase returns an error if the file system has no database of dpkg or rpm.
// Without such a database, the probe cannot conclude that automatic updates are not installed.
func requirePackageDatabase(host checks.Host) error {
	for _, database := range []string{"var/lib/dpkg/status", "var/lib/rpm", "usr/lib/sysimage/rpm"} {
		if exists, err := host.Exists(database); exists || err != nil {
			return err
		}
	}
	return errors.New("neither dpkg nor rpm is installed")
}

// These are the files that the remedies create on Ubuntu.
const (
	aptExclusionsPath     = "/etc/apt/apt.conf.d/90carbonio"
	aptRebootPath         = "/etc/apt/apt.conf.d/91carbonio"
	needrestartDropInPath = "/etc/needrestart/conf.d/carbonio.conf"
)

// These remedies keep automatic updates on, but exclude Carbonio or turn off the restarts.
// A new file is enough for apt, which reads its configuration files in order and appends to lists.
var (
	excludeCarbonioRemedy = checks.Fixf("%s", shell.PerOS(
		shell.Sentencef("Exclude Carbonio and its database from automatic updates, but only if you plan to update "+
			"them manually."),
		shell.Sentencef("Limit automatic updates to security updates, which never include Carbonio. Do this only if "+
			"you plan to install all other updates manually."),
	)).Do(managed.Edit(shell.PerOS(
		writeSettingCommand(aptExclusionsPath,
			`Unattended-Upgrade::Package-Blacklist { "carbonio"; "service-discover"; "postgresql"; "patroni"; };`),
		fixtext.AsEdits(safecmd.Edit("/"+dnfAutomaticPath,
			`sed -i --follow-symlinks -e '/^[ \t]*upgrade_type/d' -e 's/^\[commands\]/&\nupgrade_type = security/' /`+dnfAutomaticPath),
			fixtext.Setting("/"+dnfAutomaticPath, "upgrade_type in [commands]", "upgrade_type = security")),
	), aptExclusionsPath, "/"+dnfAutomaticPath)).Repeatable()

	disableRebootRemedy = checks.Fixf("Turn off automatic reboots, but only if you plan to reboot the node manually " +
		"after kernel updates.").Do(managed.Edit(shell.PerOS(
		writeSettingCommand(aptRebootPath, `Unattended-Upgrade::Automatic-Reboot "false";`),
		fixtext.AsEdits(safecmd.Edit("/"+dnfAutomaticPath,
			`sed -i --follow-symlinks 's/^[ \t]*reboot[ \t]*=.*/reboot = never/' /`+dnfAutomaticPath),
			fixtext.Setting("/"+dnfAutomaticPath, "reboot in [commands]", "reboot = never")),
	), aptRebootPath, "/"+dnfAutomaticPath)).Repeatable()

	disableRestartsRemedy = checks.Fixf("Prevent needrestart from restarting Carbonio's services.").Do(managed.Edit(
		writeSettingCommand(needrestartDropInPath,
			`$nrconf{override_rc}{qr(^(carbonio|service-discover|patroni|postgresql|kafka|zookeeper))} = 0;`),
		needrestartDropInPath,
	)).Repeatable()
)

// writeSettingCommand returns the commands that write a file with one constant line. An administrator may have created
// a file of the same name, so they make a backup first.
func writeSettingCommand(file string, line shell.Format) shell.Command {
	return safecmd.Chain(
		safecmd.Write(file, shell.Commandf(`echo %s > "$new"`, shell.Commandf(line).Quoted())),
		permissions.SetMode(permissions.SystemFile(file), "644").Command(),
	).ByHand(fixtext.Editing(checks.Edit{Path: file, New: string(line)}))
}

// judgeAutoUpdates returns a warning for each unwanted effect of automatic updates, or one pass.
func judgeAutoUpdates(result pernode.Result[autoUpdateData]) []checks.Finding {
	node, data := result.Vantage, result.Data
	var findings []checks.Finding

	if data.UpgradeSetting != "" {
		findings = append(findings, autoUpdatesCheck.Warn(result, "upgrade of "+node,
			"%s will upgrade Carbonio automatically when a new release is available", node).
			Got("the setting %s for automatic updates", data.UpgradeSetting).
			WithRemedy(excludeCarbonioRemedy))
	}

	if data.RebootTime != "" {
		findings = append(findings, autoUpdatesCheck.Warn(result, "restart of "+node,
			"%s reboots automatically after updates, possibly at the same time as other nodes", node).
			Got("automatic reboots scheduled for %q", data.RebootTime).
			WithRemedy(disableRebootRemedy))
	}

	if data.RestartSetting != "" {
		findings = append(findings, autoUpdatesCheck.Warn(result, "services of "+node,
			"%s restarts Carbonio's services automatically after updates, possibly at the same time as other nodes", node).
			Got("automatic restarts by needrestart (%s)", data.RestartSetting).
			WithRemedy(disableRestartsRemedy))
	}

	if len(findings) == 0 {
		return []checks.Finding{autoUpdatesCheck.Pass(result, node,
			"automatic updates do not upgrade Carbonio or restart the node")}
	}
	return findings
}
