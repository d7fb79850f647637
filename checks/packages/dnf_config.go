package packages

// This file reads dnf's configuration (dnf.conf(5)). Every dnf command, even "dnf repolist", appends to dnf's logs, and
// on RHEL its plugin for subscriptions also rewrites redhat.repo. So the files are read directly.

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/dnfconf"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const dnfConfPath = "/etc/dnf/dnf.conf"

// A dnfSection is a section of dnf's configuration, with the file that holds it.
type dnfSection struct {
	dnfconf.Section
	file string
}

func (s dnfSection) list(option string) []string {
	return dnfconf.SplitList(dnfconf.Unquote(s.Options[option]))
}

// isOn returns the value of a Boolean option, or the default if the option is missing or invalid.
func (s dnfSection) isOn(option string, defaultValue bool) bool {
	if value, isValid := dnfconf.ParseBool(dnfconf.Unquote(s.Options[option])); isValid {
		return value
	}
	return defaultValue
}

// readDNFFile returns the sections of a file. It returns none if the file is missing, or has a syntax error, for which
// dnf ignores it too.
func readDNFFile(host checks.Host, file string) ([]dnfSection, error) {
	content, err := host.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	sections, syntaxErr, _ := dnfconf.Parse(content)
	if err != nil || syntaxErr != "" {
		return nil, err
	}
	return xslices.Map(sections, func(section dnfconf.Section) dnfSection { return dnfSection{section, file} }), nil
}

// mainSection returns the section [main], which is empty if there is none.
func mainSection(sections []dnfSection) dnfSection {
	if i := slices.IndexFunc(sections, func(section dnfSection) bool { return section.ID == "main" }); i >= 0 {
		return sections[i]
	}
	return dnfSection{}
}

// readDNFConfig returns dnf's general options, and the sections of its enabled repositories.
// Of two repositories with the same ID, dnf uses the first.
func readDNFConfig(host checks.Host) (main dnfSection, enabled []dnfSection, err error) {
	sections, err := readDNFFile(host, dnfConfPath)
	main = mainSection(sections)

	dirs := main.list("reposdir")
	if len(dirs) == 0 {
		dirs = dnfconf.DefaultReposDirs
	}
	for _, dir := range dirs {
		dirSections, dirErr := readReposDir(host, dir)
		sections = append(sections, dirSections...)
		err = cmp.Or(err, dirErr)
	}

	isDefined := map[string]bool{"main": true}
	for _, section := range sections {
		if !isDefined[section.ID] && section.isOn("enabled", main.isOn("enabled", true)) {
			enabled = append(enabled, section)
		}
		isDefined[section.ID] = true
	}
	return main, enabled, err
}

func readReposDir(host checks.Host, dir string) ([]dnfSection, error) {
	files, err := host.Glob(path.Join(dir, "[^.]*.repo"))
	slices.SortFunc(files, func(a, b string) int {
		return cmp.Compare(strings.TrimSuffix(a, ".repo"), strings.TrimSuffix(b, ".repo"))
	})

	var sections []dnfSection
	for _, file := range files {
		fileSections, fileErr := readDNFFile(host, path.Join("/", file))
		sections = append(sections, fileSections...)
		err = cmp.Or(err, fileErr)
	}
	return sections, err
}

var (
	// keyVendorPattern captures the vendor in the conventional name of a signing key's file.
	keyVendorPattern = lazyregexp.New(`/RPM-GPG-KEY-([\w.-]+)`)
	// urlSecretsPattern matches the login and the query of a URL. A password may contain a slash.
	urlSecretsPattern = lazyregexp.New(`(://).*@|\?.*`)
)

func (s dnfSection) repository() Repository {
	repository := Repository{Name: s.ID, File: s.file}
	if match := keyVendorPattern.FindStringSubmatch(s.Options["gpgkey"]); match != nil {
		repository.Origin = match[1]
	}

	for _, url := range slices.Concat(s.list("baseurl"), s.list("mirrorlist"), s.list("metalink")) {
		// Other words are mistakes, such as a comment or a password on an indented line.
		if strings.Contains(url, "://") || strings.HasPrefix(url, "/") {
			repository.URLs = append(repository.URLs, platform.Redact(urlSecretsPattern.ReplaceAllString(url, "$1")))
		}
	}
	return repository
}
