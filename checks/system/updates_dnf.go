package system

import (
	"cmp"
	"errors"
	"io/fs"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

const dnfAutomaticPath = "etc/dnf/automatic.conf"

var (
	dnfSettingPattern          = lazyregexp.New(`(?m)^[ \t]*(upgrade_type|apply_updates|reboot)[ \t]*[=:][ \t]*(\S+)`)
	dnfExcludesCarbonioPattern = lazyregexp.New(`(?m)^[ \t]*exclude(?:pkgs)?[ \t]*[=:].*\bcarbonio`)
)

// observeDNFAutomatic returns the effects that the configuration of dnf-automatic has.
func observeDNFAutomatic(host checks.Host) (autoUpdateData, error) {
	automaticConf, err := host.ReadFile(dnfAutomaticPath)
	if err != nil {
		return autoUpdateData{}, err
	}

	settings := map[string]string{}
	for _, match := range dnfSettingPattern.FindAllStringSubmatch(automaticConf, -1) {
		settings[match[1]] = strings.ToLower(match[2])
	}

	// dnf-automatic-install.timer installs updates regardless of apply_updates.
	hasInstallTimer, err := host.Exists("etc/systemd/system/timers.target.wants/dnf-automatic-install.timer")
	if err != nil || !hasInstallTimer && !isTruthyConfigValue(settings["apply_updates"]) {
		return autoUpdateData{}, err
	}

	var data autoUpdateData
	if strings.HasPrefix(settings["reboot"], "when-") {
		data.RebootTime = "now"
	}

	dnfConf, err := host.ReadFile("etc/dnf/dnf.conf")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return data, err
	}

	// Carbonio's repository announces no security updates, so the upgrade type "security" never upgrades Carbonio.
	if settings["upgrade_type"] != "security" && !dnfExcludesCarbonioPattern.MatchString(automaticConf+"\n"+dnfConf) {
		data.UpgradeSetting = "upgrade_type = " + cmp.Or(settings["upgrade_type"], "default")
	}
	return data, nil
}
