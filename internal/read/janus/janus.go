// Package janus reads the configuration of Janus, the WebRTC server in Carbonio's video server.
package janus

import "carbonio-check/internal/x/lazyregexp"

// ConfigPath is the main configuration file.
const ConfigPath = "/etc/janus/janus.jcfg"

// A Setting is a key and its value. The section that holds it is not recorded.
type Setting struct {
	Name, Value string
	// IsString is set if the value is in quotes.
	IsString bool
}

// settingPattern matches a setting in libconfig syntax on a line of its own, as Carbonio's setup script expects it.
var settingPattern = lazyregexp.New(`(?m)^[\t ]*(\w+)[\t ]*[=:][\t ]*(?:"([^"\n]*)"|([\w.-]+))`)

// ParseSettings returns the settings whose value is a string or a word, in the order of the file. It ignores lists.
func ParseSettings(config string) []Setting {
	var settings []Setting
	for _, match := range settingPattern.FindAllStringSubmatch(config, -1) {
		name, quotedValue, bareValue := match[1], match[2], match[3]
		settings = append(settings, Setting{Name: name, Value: quotedValue + bareValue, IsString: bareValue == ""})
	}
	return settings
}
