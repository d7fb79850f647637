package config

import (
	"cmp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// CanonicalValue returns the value of a flag in the spelling that a configuration file would give its setting.
func CanonicalValue(setting *checks.Setting[string], typed string) string {
	return cmp.Or(canonicalChoice(specForSetting(setting), typed), typed)
}

// canonicalChoice returns the value of an enumeration that the user means, or "" if there is none. People copy such
// values from reports, so it ignores case and also accepts titles, such as "Community Edition" for "community".
func canonicalChoice(spec valueSpec, typed string) string {
	for value, title := range spec.titlesByChoice() {
		if strings.EqualFold(typed, value) || strings.EqualFold(typed, title) {
			return value
		}
	}
	return ""
}

// titlesByChoice returns the values of an enumeration, each with the name that reports print for it.
// The map is empty for any other kind of value.
func (s valueSpec) titlesByChoice() map[string]string {
	titles := map[string]string{}

	switch {
	case s.key == checks.ScenarioSetting.Key:
		for _, scenario := range []checks.Scenario{checks.SingleServer, checks.MultiServer, checks.HA} {
			titles[string(scenario)] = scenario.Title()
		}
	case s.key == checks.EditionSetting.Key, decodesIntoType[checks.Edition](s):
		for _, edition := range []checks.Edition{checks.EditionCommunity, checks.EditionAdvanced} {
			titles[string(edition)] = edition.Title()
		}
	case decodesIntoType[platform.Component](s):
		for _, info := range platform.Components {
			titles[string(info.Component)] = info.Name
		}
	case decodesIntoType[checks.Status](s):
		titles[string(checks.Fail)] = "failure"
		titles[string(checks.Warn)] = "warning"
		titles[string(checks.Unknown)] = "unknown"
	case s.key == "channel":
		titles["rc"] = "RC"
		titles["release"] = "RELEASE"
	case strings.HasSuffix(s.key, ".os"):
		titles["ubuntu"] = "Ubuntu"
		titles["rhel"] = "RHEL"
	}
	return titles
}
