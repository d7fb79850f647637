package system

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var localeCheck = &checks.Check{
	ID:       "system.locale",
	Title:    "The system locale is en_US.UTF-8, and that locale is installed",
	Headline: checks.Headline{Problem: "locale en_US.UTF-8 is not fully set", Repair: "the locale is now en_US.UTF-8"},
	Why: "A locale other than en_US.UTF-8 changes PostgreSQL's sort order and the command output that Carbonio's " +
		"scripts depend on. " +
		"From release 26.12, Carbonio's installer also rejects other values of LANGUAGE.",
	Manual: "cat /etc/default/locale /etc/locale.conf; locale; locale -a | grep en_US",
	Remedy: checks.Fixf("If no other program depends on the current system locale, set it to en_US.UTF-8.").RunHere("localectl set-locale LANG=en_US.UTF-8"),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("locale"),
		platform.SourceInstallPlaybookGates.WithDetail("validate_system_locale, from 26.12"),
	},
	Probes: []checks.AnyProbe{localeProbe},
}

var localeProbe = checks.NewLocalProbe("locale", observeLocale)

type localeData struct {
	Files []localeFile `json:"files"`
	// LinkedAtBoot is set if every boot replaces /etc/default/locale with a link to /etc/locale.conf.
	// Ubuntu 24.04 does that, through tmpfiles.d(5).
	LinkedAtBoot bool `json:"linked,omitempty"`
	// Generated lists the en_US locales that the machine has.
	Generated []string `json:"generated"`
	// NoGenerator is set if the program locale-gen, from Ubuntu's package "locales", is missing.
	NoGenerator bool `json:"no_generator,omitempty"`
}

// A localeFile sets LANG, LANGUAGE and the LC_ variables for the whole system.
type localeFile struct {
	Path string            `json:"path"`
	Vars map[string]string `json:"vars"`
	// IsLink is set if the file is a symbolic link to /etc/locale.conf, as /etc/default/locale is on Ubuntu 24.04.
	IsLink bool `json:"link,omitempty"`
}

// realPath returns the file that a fix edits. Ansible's backup of a symbolic link fails on some file systems.
func (f localeFile) realPath() string {
	if f.IsLink {
		return rhelLocalePath
	}
	return f.Path
}

const (
	ubuntuLocalePath = "/etc/default/locale"
	rhelLocalePath   = "/etc/locale.conf"
	// debianTmpfilesPath lists the links that Ubuntu and Debian create at boot.
	debianTmpfilesPath = "/usr/lib/tmpfiles.d/debian.conf"
	// etcEnvironmentPath is the file that pam_env(8) reads at every login.
	// Its LC_ variables apply on top of the system locale.
	etcEnvironmentPath = "/etc/environment"
)

var localeFilePaths = []string{ubuntuLocalePath, rhelLocalePath, etcEnvironmentPath}

func observeLocale(ctx context.Context, host checks.Host) (localeData, error) {
	files, err := readLocaleFiles(host)
	if err != nil {
		return localeData{}, err
	}

	bootLinks, err := host.ReadFile(debianTmpfilesPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return localeData{}, err
	}

	data := localeData{
		Files:        files,
		LinkedAtBoot: strings.Contains(bootLinks, ubuntuLocalePath),
		NoGenerator:  findTool(host, "locale-gen").Path == "",
	}

	output, err := host.Run(ctx, "locale", "-a")
	data.Generated = xslices.Filter(strings.Fields(output), func(name string) bool {
		return strings.HasPrefix(name, "en_US")
	})
	return data, err
}

// readLocaleFiles returns the locale files that exist. It leaves out /etc/environment if that sets no locale variable.
func readLocaleFiles(host checks.Host) ([]localeFile, error) {
	var files []localeFile
	for _, path := range localeFilePaths {
		content, err := host.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}

		vars := parseShellAssignments(content)
		maps.DeleteFunc(vars, func(key, _ string) bool { return !isLocaleVariable(key) })
		if path != etcEnvironmentPath || len(vars) > 0 {
			target, _ := fs.ReadLink(host.Files, path[1:])
			isLink := target == rhelLocalePath || target == "../locale.conf"
			files = append(files, localeFile{Path: path, Vars: vars, IsLink: isLink})
		}
	}
	return files, nil
}

func isLocaleVariable(key string) bool {
	return key == "LANG" || key == "LANGUAGE" || strings.HasPrefix(key, "LC_")
}

// judgeLocale returns a finding for the first problem with the system locale. Its remedy fixes all of the problems.
func judgeLocale(result pernode.Result[localeData]) checks.Finding {
	data := result.Data
	fail := func(format string, args ...any) checks.Finding {
		return localeCheck.Fail(result, result.Vantage, format, args...).
			Want("LANG=en_US.UTF-8").
			WithRemedy(data.remedy(result.Node.OS))
	}

	systemFiles := data.systemLocaleFiles(result.Node.OS)
	if len(systemFiles) == 0 {
		return fail("no system locale is set").Got("neither %s nor %s", ubuntuLocalePath, rhelLocalePath)
	}

	for i, file := range systemFiles {
		verb, when := "is", ""
		if i > 0 {
			verb, when = "will be", " after a reboot"
		}

		lang := file.Vars["LANG"]
		if lang == "" {
			return fail("no system locale %s set%s", verb, when).Got("no LANG in %s", file.Path)
		}
		if !isUSEnglishUTF8(lang) {
			return fail("the system locale %s %s instead of en_US.UTF-8%s", verb, lang, when).
				Got("LANG=%s in %s", lang, file.Path)
		}
	}

	loginFiles := slices.Concat(systemFiles, data.filesWithPath(etcEnvironmentPath))
	for _, file := range loginFiles {
		for _, key := range slices.Sorted(maps.Keys(file.Vars)) {
			if value := file.Vars[key]; strings.HasPrefix(key, "LC_") && isNonUSLocale(key, value) {
				return fail("%s overrides the system locale with %s", key, value).Got("%s=%s in %s", key, value, file.Path)
			}
		}
	}

	switch {
	case !result.Proof().IsComplete():
		return localeCheck.UnknownFromProbe(result, result.Vantage)
	case !slices.ContainsFunc(data.Generated, isUSEnglishUTF8):
		return fail("the locale en_US.UTF-8 is selected but has not been generated").Got("no en_US.utf8 in the output of locale -a")
	}
	return judgeLanguage(result, loginFiles)
}

// filesWithPath returns a slice with the one locale file at that path, or nil if the file does not exist.
func (d localeData) filesWithPath(path string) []localeFile {
	return xslices.Filter(d.Files, func(file localeFile) bool { return file.Path == path })
}

// systemLocaleFiles returns the files that set the system locale. That is normally one file: /etc/locale.conf on RHEL,
// and /etc/default/locale elsewhere. If that file is missing, the other one is returned.
// Both files are returned if their variables differ and the next boot will replace /etc/default/locale with a link to
// /etc/locale.conf.
func (d localeData) systemLocaleFiles(os checks.OS) []localeFile {
	ubuntu, rhel := d.filesWithPath(ubuntuLocalePath), d.filesWithPath(rhelLocalePath)

	switch {
	case isRHEL(os) && len(rhel) > 0, len(ubuntu) == 0:
		return rhel
	case d.LinkedAtBoot && len(rhel) > 0 && !maps.Equal(ubuntu[0].Vars, rhel[0].Vars):
		return slices.Concat(ubuntu, rhel)
	}
	return ubuntu
}

// isUSEnglishUTF8 reports whether value is en_US.UTF-8 in any spelling that glibc accepts, such as en_US.utf8.
func isUSEnglishUTF8(value string) bool {
	language, codeset, _ := strings.Cut(value, ".")
	return language == "en_US" && strings.ToLower(strings.ReplaceAll(codeset, "-", "")) == "utf8"
}
