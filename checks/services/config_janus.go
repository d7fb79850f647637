package services

import (
	"context"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/read/janus"
)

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
	for _, setting := range janus.ParseSettings(config) {
		if !slices.Contains(janusPerNodeSettings, setting.Name) {
			settings.add(setting.Name, 1, setting.Value)
		}
	}
	return settings
}
