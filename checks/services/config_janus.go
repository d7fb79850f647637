package services

import (
	"context"
	"regexp"
	"slices"

	"carbonio-check/checks"
)

// janusSettingPattern matches a setting in libconfig syntax whose value is a string or a word. It ignores lists.
var janusSettingPattern = regexp.MustCompile(`(?m)^[\t ]*(\w+)[\t ]*[=:][\t ]*(?:"([^"\n]*)"|([\w.-]+))`)

// janusPerNodeSettings are the Janus settings that are expected to differ between video servers. Package video checks
// nat_1_1_mapping and rtp_port_range. The other settings name the server or its interfaces.
var janusPerNodeSettings = []string{"nat_1_1_mapping", "rtp_port_range", "server_name", "interface", "ice_enforce_list"}

// readJanusSettings returns the settings in the main configuration file of the video server.
func readJanusSettings(_ context.Context, host checks.Host) (settingValueCounts, error) {
	config, err := host.ReadFile(janusConfigPath)
	if err != nil {
		return nil, err
	}
	return parseJanusConfig(config), nil
}

// parseJanusConfig returns the settings in janus.jcfg that should be the same on all video servers.
func parseJanusConfig(config string) settingValueCounts {
	settings := settingValueCounts{}
	for _, match := range janusSettingPattern.FindAllStringSubmatch(config, -1) {
		name, quotedValue, bareValue := match[1], match[2], match[3]
		if !slices.Contains(janusPerNodeSettings, name) {
			settings.add(name, 1, quotedValue+bareValue)
		}
	}
	return settings
}
