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

// judgeLanguage returns the finding on LANGUAGE and on /etc/environment. It is called only if the system locale is right.
// Another language is only a warning, because the 26.9 installer continues despite it. The candidate for 26.12 refuses it
// (zextras/carbonio-install-ansible, branch rc, commit 7976696).
func judgeLanguage(result pernode.Result[localeData], files []localeFile) checks.Finding {
	for _, file := range files {
		key := firstNonUSLocaleVariable(file.Vars)
		if key == "" || result.Node.Phase != checks.Preinstall {
			continue
		}

		finding := localeCheck.Warn(result, result.Vantage,
			"%s is set to a language other than US English, which Carbonio's installer rejects in 26.12 and later", key).
			Got("%s=%s in %s", key, file.Vars[key], file.Path).
			Want("%s unset or set to en_US", key).
			WithRemedy(disableOverridesRemedy(files)).
			WithSources(platform.SourceInstallPlaybookGates.WithDetail("validate_system_locale"))
		if !result.Node.Release.Before(platform.Release{Year: 26, Month: 12}) {
			finding.Marks.Add(mark.StopsAnsibleInstallation)
		}
		return finding
	}
	return localeCheck.Pass(result, result.Vantage, "the system locale is en_US.UTF-8")
}
