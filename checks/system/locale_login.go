package system

import (
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

// localeCategories are the LC_ variables that locale(1) prints. Terminals send others too, such as LC_TERMINAL.
var localeCategories = strings.Fields(`LC_ALL LC_CTYPE LC_NUMERIC LC_TIME LC_COLLATE LC_MONETARY LC_MESSAGES
	LC_PAPER LC_NAME LC_ADDRESS LC_TELEPHONE LC_MEASUREMENT LC_IDENTIFICATION`)

// readLoginLocale returns the locale variables of the current SSH login, including those that the client forwarded. It
// returns nil outside an SSH login. Under "carbonio-check fleet" that is Ansible's SSH login.
func readLoginLocale(host checks.Host) (map[string]string, error) {
	vars, err := host.Environ("LANG", "LC_", "SSH_CONNECTION")
	if vars["SSH_CONNECTION"] == "" {
		return nil, err
	}

	maps.DeleteFunc(vars, func(key, _ string) bool {
		return key != "LANG" && key != "LANGUAGE" && !slices.Contains(localeCategories, key)
	})
	return vars, nil
}

// firstNonUSLocaleVariable returns the name of the first locale variable that is not US English, which Carbonio's
// installer refuses, or "".
func firstNonUSLocaleVariable(vars map[string]string) string {
	for _, key := range slices.Sorted(maps.Keys(vars)) {
		if isNonUSLocale(key, vars[key]) {
			return key
		}
	}
	return ""
}

// isNonUSLocale reports whether a locale variable selects anything other than US English.
func isNonUSLocale(key, value string) bool {
	if key != "LANGUAGE" {
		return value != "" && !isUSEnglishUTF8(value)
	}

	return slices.ContainsFunc(strings.Split(value, ":"), func(language string) bool {
		name, _, _ := strings.Cut(language, ".")
		return name != "" && name != "en" && name != "en_US"
	})
}

// judgeLoginLocale returns the finding on the locale variables of an SSH login. It is called only if the system locale
// is right. A wrong login locale is only a warning, because the 26.9 installer continues despite it. The installer's
// changelog announces that 26.12 will refuse it.
func judgeLoginLocale(result pernode.Result[localeData], files []localeFile) checks.Finding {
	const refused = ", which Carbonio's installer rejects in 26.12 and later"
	warn := func(format string, args ...any) checks.Finding {
		finding := localeCheck.Warn(result, result.Vantage, format, args...)
		if !result.Node.Release.Before(platform.Release{Year: 26, Month: 12}) {
			finding.Marks.Add(mark.StopsAnsibleInstallation)
		}
		return finding.WithSources(platform.SourceInstallPlaybookGates.WithDetail("validate_system_locale"))
	}

	pass := localeCheck.Pass(result, result.Vantage, "the system locale is en_US.UTF-8")
	if result.Node.Phase != checks.Preinstall {
		return pass
	}

	for _, file := range files {
		if key := firstNonUSLocaleVariable(file.Vars); key != "" {
			return warn("%s is set to a language other than US English"+refused, key).
				Got("%s=%s in %s", key, file.Vars[key], file.Path).
				Want("%s unset or set to en_US", key).
				WithRemedy(disableOverridesRemedy(files))
		}
	}

	key := firstNonUSLocaleVariable(result.Data.Login)
	if key == "" {
		return pass
	}

	remedy := checks.Fixf("If the node's locale has just been changed, log in again, because a session keeps the locale " +
		"that it began with. Ansible reuses its sessions until they have been idle for a minute. Otherwise SSH has forwarded " +
		"the locale, so reset it in the shell that you connect from, and log in or run Carbonio's installer from there.").
		Run(`unset LANGUAGE "${!LC_@}"` + "\nexport LANG=en_US.UTF-8")
	return warn("this SSH session uses a locale other than en_US.UTF-8"+refused).
		Got("%s=%s", key, result.Data.Login[key]).
		Want("en_US.UTF-8").
		WithRemedy(remedy)
}
