package services

import (
	"context"
	"errors"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
)

// postfixPerNodeSettings are the Postfix settings that are expected to differ between MTAs, because they name the node
// or select one of its addresses.
var postfixPerNodeSettings = []string{
	"myhostname", "smtp_helo_name", "smtpd_banner",
	"inet_interfaces", "proxy_interfaces", "smtp_bind_address", "smtp_bind_address6",
}

// readPostfixSettings returns the settings in main.cf that differ from Postfix's defaults. A default value that is
// written out counts as not set.
func readPostfixSettings(ctx context.Context, host checks.Host) (settingValueCounts, error) {
	mainConfig, err := host.ReadFile(postfixConfigPath)
	if err != nil {
		return nil, err
	}

	output, err := host.Zextras(ctx, carbonio.PostconfPath, "-d")
	if err != nil {
		return nil, err
	}
	defaults := parsePostfixConfig(output)
	if len(defaults) == 0 {
		return nil, errors.New("postconf -d returned no settings")
	}

	settings := settingValueCounts{}
	for name, value := range parsePostfixConfig(mainConfig) {
		defaultValue, hasDefault := defaults[name]
		if slices.Contains(postfixPerNodeSettings, name) || hasDefault && value == defaultValue {
			continue
		}

		// The order of the entries in mynetworks matters only if one of them is an exclusion, which starts with "!".
		if name == "mynetworks" && !strings.Contains(value, "!") {
			settings.add(name, 1, strings.Fields(value)...)
		} else {
			settings.add(name, 1, value)
		}
	}
	return settings, nil
}

// parsePostfixConfig returns the "name = value" settings of a text, with commas replaced by spaces. As postconf(5)
// specifies, a line that starts with white space continues the previous one, and the last value of a name wins.
func parsePostfixConfig(text string) map[string]string {
	var logicalLines []string
	for line := range strings.Lines(text) {
		trimmed := strings.TrimSpace(line)
		if trimmed == "" || trimmed[0] == '#' {
			continue
		}

		if isContinuation := line[0] == ' ' || line[0] == '\t'; isContinuation && len(logicalLines) > 0 {
			logicalLines[len(logicalLines)-1] += " " + trimmed
		} else {
			logicalLines = append(logicalLines, trimmed)
		}
	}

	settings := map[string]string{}
	for _, line := range logicalLines {
		if name, value, ok := strings.Cut(line, "="); ok {
			settings[strings.TrimSpace(name)] = strings.Join(strings.Fields(strings.ReplaceAll(value, ",", " ")), " ")
		}
	}
	return settings
}
