package catalogue

// This file describes the settings that hold a check's thresholds.

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/cite"
	"carbonio-check/platform"
)

// maxDefaultLength is the length of the longest default that is shown in place.
const maxDefaultLength = 40

// settingsOf returns the settings that a check cites, in that order.
func settingsOf(suite checks.Suite, check *checks.Check) []checks.SettingInfo {
	declared := suite.Settings()

	var cited []checks.SettingInfo
	for _, name := range cite.SettingNames(check.Sources) {
		if i := slices.IndexFunc(declared, func(setting checks.AnySetting) bool { return setting.Name() == name }); i >= 0 {
			cited = append(cited, declared[i].About())
		}
	}
	return cited
}

// formatSettings returns each setting's key and default, and its description below them.
func formatSettings(settings []checks.SettingInfo) string {
	const indent = "  "

	var lines []string
	for _, setting := range settings {
		if profiles, isList := setting.Default.([]platform.Profile); isList {
			lines = append(lines, setting.Key+":")
			for _, profile := range profiles {
				lines = append(lines, indent+describeProfile(profile))
			}
		} else {
			lines = append(lines, setting.Key+": "+DescribeDefault(setting))
		}
		lines = append(lines, wrapAfter(indent, setting.Doc))
	}
	return strings.Join(lines, "\n")
}

func describeProfile(profile platform.Profile) string {
	return fmt.Sprintf("%-14s %2d CPUs, %2g GB of memory, %3g GB of disk", profile.Name, profile.CPUs, profile.MemoryGB, profile.DiskGB)
}

// DescribeDefault returns a setting's default with its unit, or "none". A long default is replaced by a reference.
func DescribeDefault(setting checks.SettingInfo) string {
	if duration, isDuration := setting.Default.(platform.Duration); isDuration {
		return checks.FormatSetting(duration)
	}

	encoded, err := json.Marshal(setting.Default)
	text := strings.Trim(string(encoded), `"`)
	switch {
	case err != nil || strings.HasPrefix(text, "{") || text == "null" || text == "":
		return "none"
	case len(text) > maxDefaultLength:
		return "the list in configuration.sample.yaml"
	}
	return strings.TrimSpace(text + " " + strings.TrimPrefix(setting.Unit, "a number of "))
}
