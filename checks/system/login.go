package system

import (
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func isLocaleVariable(key string) bool {
	return key == "LANG" || key == "LANGUAGE" || strings.HasPrefix(key, "LC_")
}

// localeCategories are the variables LC_… that locale(1) prints. Terminals send others, such as LC_TERMINAL.
var localeCategories = strings.Fields(`LC_ALL LC_CTYPE LC_NUMERIC LC_TIME LC_COLLATE LC_MONETARY LC_MESSAGES
	LC_PAPER LC_NAME LC_ADDRESS LC_TELEPHONE LC_MEASUREMENT LC_IDENTIFICATION`)

// loginLocale is the locale of the SSH login that we run in, with what the client forwarded;
// nil outside of one. With carbonio-check fleet it is Ansible's own login.
func loginLocale(host checks.Host) (map[string]string, error) {
	vars, err := host.Environ("LANG", "LC_", "SSH_CONNECTION")
	if vars["SSH_CONNECTION"] == "" {
		return nil, err
	}
	maps.DeleteFunc(vars, func(key, _ string) bool {
		return key != "LANG" && key != "LANGUAGE" && !slices.Contains(localeCategories, key)
	})
	return vars, nil
}

// foreign is the first variable whose value the installer refuses; empty if there is none.
func foreign(vars map[string]string) string {
	for _, key := range slices.Sorted(maps.Keys(vars)) {
		if isForeign(key, vars[key]) {
			return key
		}
	}
	return ""
}

func isForeign(key, value string) bool {
	if key != "LANGUAGE" {
		return value != "" && !isEnglish(value)
	}
	return slices.ContainsFunc(strings.Split(value, ":"), func(language string) bool {
		name, _, _ := strings.Cut(language, ".")
		return name != "" && name != "en" && name != "en_US"
	})
}

// judgeLogin judges what a login gets on a system whose locale is right. It only warns: the
// installer's changelog announces the test for 26.12, and that of 26.9 goes on.
func judgeLogin(s sight[locale], files []localeFile) checks.Finding {
	const refused = ", which the installer refuses from 26.12 on"
	source := platform.InstallerGates.On("validate_system_locale")
	fine := language.Pass(s, s.Vantage, "the system locale is en_US.UTF-8")
	if s.node.Phase != checks.Preinstall {
		return fine
	}
	for _, f := range files {
		if key := foreign(f.Vars); key != "" {
			return language.Warn(s, s.Vantage, "%s names another language"+refused, key).
				Got("%s=%s in %s", key, f.Vars[key], f.Path).Want("no %s, or one of en_US", key).WithRemedy(changingLocale(unset(files))).WithSources(source)
		}
	}
	if key := foreign(s.saw.Login); key != "" {
		return language.Warn(s, s.Vantage, "this SSH login has another locale than the system"+refused).
			Got("%s=%s", key, s.saw.Login[key]).Want("en_US.UTF-8").WithSources(source).
			WithRemedy(checks.Advise("ssh forwards the locale of the machine that you come from; there, before you log in again or run the playbook:").
				Then(checks.Run(`unset LANGUAGE "${!LC_@}"; export LANG=en_US.UTF-8`)))
	}
	return fine
}
