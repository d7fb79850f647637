package cli

// This file turns the modules' settings into flags.

import (
	"github.com/spf13/pflag"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/config"
)

// addStatementFlags adds the flags that override a key of the configuration, such as --domain and --timezone.
// They store their values in settings.
func addStatementFlags(flags *pflag.FlagSet, suite checks.Suite, settings checks.Settings) {
	for _, setting := range suite.Settings() {
		if text, isText := setting.(*checks.Setting[string]); isText && text.Key != "" && text.Flag != "" {
			flags.Var(statementValue{text, settings}, text.Flag, text.Doc)
		}
	}
}

// A statementValue stores the value of a flag under its setting's key, to override the configuration, and under the flag's
// name, by which reports show its origin and fleet passes it on.
type statementValue struct {
	setting  *checks.Setting[string]
	settings checks.Settings
}

func (v statementValue) Set(typed string) error {
	value := config.CanonicalValue(v.setting, typed)
	v.settings[v.setting.Key] = value
	v.settings["--"+v.setting.Flag] = value

	if v.setting.Check == nil {
		return nil
	}
	return v.setting.Check(value)
}

func (v statementValue) String() string {
	value, _ := v.settings[v.setting.Key].(string)
	return value
}

func (statementValue) Type() string { return "string" }

// addSettingFlags adds the remaining flags that the check modules declare for their settings, such as --trace. Call the
// returned function after the command line has been parsed, to get the settings that the user gave as flags.
func addSettingFlags(flags *pflag.FlagSet, suite checks.Suite) func() checks.Settings {
	boolFlags := map[string]*bool{}
	stringFlags := map[string]*string{}
	for _, setting := range suite.Settings() {
		info := setting.About()
		if info.Flag == "" || flags.Lookup(info.Flag) != nil {
			continue
		}

		if _, isString := info.Default.(string); isString {
			stringFlags[setting.Name()] = flags.String(info.Flag, "", info.Doc)
		} else {
			boolFlags[setting.Name()] = flags.Bool(info.Flag, false, info.Doc)
		}
	}

	return func() checks.Settings {
		given := checks.Settings{}
		for name, value := range boolFlags {
			if *value {
				given[name] = true
			}
		}
		for name, value := range stringFlags {
			if *value != "" {
				given[name] = *value
			}
		}
		return given
	}
}
