package packages

// dnf has no holds. Its options excludepkgs and includepkgs and its plugin versionlock have the same effect.

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// HeldByVersionLock is the value of [Package.HeldBy] for dnf's plugin versionlock.
const HeldByVersionLock = "versionlock"

// Held returns the installed packages for which dnf's configuration hides newer versions.
//
// The options of a single repository count only for Carbonio's and PostgreSQL's packages. Where any other package comes
// from is known only from dnf's cache.
func (m dnfManager) Held(ctx context.Context) ([]Package, error) {
	installed, listErr := List(ctx, m.host)
	main, enabled, configErr := readDNFConfig(m.host)
	locks, locksErr := readVersionLocks(m.host, main)

	sectionsByPublisher := map[Publisher][]dnfSection{}
	for _, section := range enabled {
		publisher := section.repository().Publisher()
		sectionsByPublisher[publisher] = append(sectionsByPublisher[publisher], section)
	}

	disabledFilters := main.list("disable_excludes")
	findFilter := func(section dnfSection, p Package) hold {
		if slices.Contains(disabledFilters, "all") || slices.Contains(disabledFilters, section.ID) {
			return hold{}
		}
		return section.findFilter(p)
	}

	var held []Package
	for _, p := range installed {
		sources := xslices.Filter(sectionsByPublisher[publisherOfPackage(p.Name)], func(s dnfSection) bool { return s.mayServe(p) })
		repositoryHolds := xslices.Map(sources, func(section dnfSection) hold { return findFilter(section, p) })

		// One repository that offers the package is enough for an upgrade.
		var repositoryHold hold
		if len(repositoryHolds) > 0 && !slices.Contains(repositoryHolds, hold{}) {
			repositoryHold = repositoryHolds[0]
		}

		if found := cmp.Or(locks.find(p), findFilter(main, p), repositoryHold); found != (hold{}) {
			p.Want, p.HeldBy, p.HeldIn = wantHold, found.by, found.file
			held = append(held, p)
		}
	}
	return slices.CompactFunc(held, func(a, b Package) bool { return a.Name == b.Name }), errors.Join(listErr, configErr, locksErr)
}

// A hold is the option or plugin that holds a package, and the file that configures it. The zero value is no hold.
type hold struct{ by, file string }

// publisherOfPackage returns the publisher of Carbonio's and PostgreSQL's packages, and "" for all others.
func publisherOfPackage(name string) Publisher {
	switch {
	case IsCarbonioName(name):
		return PublisherCarbonio
	case IsDatabaseName(name):
		return PublisherPostgreSQL
	}
	return ""
}

// postgresVersionPattern captures the major version in the name of a PostgreSQL package for RHEL.
var postgresVersionPattern = lazyregexp.New(`^postgresql(\d+)`)

// mayServe reports whether a repository of a package's publisher may have that package.
// PostgreSQL has a repository for each major version, such as pgdg16, and pgdg-common for all other packages.
func (s dnfSection) mayServe(p Package) bool {
	if !strings.HasPrefix(s.ID, "pgdg") {
		return true
	}
	if match := postgresVersionPattern.FindStringSubmatch(p.Name); match != nil {
		return strings.HasPrefix(s.ID, "pgdg"+match[1])
	}
	return strings.HasPrefix(s.ID, "pgdg-common")
}

// findFilter returns the option of the section that hides newer versions of a package.
func (s dnfSection) findFilter(p Package) hold {
	matches := func(pattern string) bool { return matchesNewerVersion(pattern, p) }

	for _, option := range []string{"exclude", "excludepkgs"} {
		if slices.ContainsFunc(s.list(option), matches) {
			return hold{option, s.file}
		}
	}
	if included := s.list("includepkgs"); len(included) > 0 && !slices.ContainsFunc(included, matches) {
		return hold{"includepkgs", s.file}
	}
	return hold{}
}

// versionedSpecPattern captures the name and the version in "NAME-[EPOCH:]VERSION…".
var versionedSpecPattern = lazyregexp.New(`^(.+?)-(?:\d+:)?(\d+(?:[.*-].*)?)$`)

// matchesNewerVersion reports whether a pattern for packages matches a newer version of an installed one.
// See "Specifying packages" in dnf(8).
func matchesNewerVersion(pattern string, p Package) bool {
	if matchesEveryVersion(pattern, p.Name) {
		return true
	}

	match := versionedSpecPattern.FindStringSubmatch(pattern)
	if match == nil || !matchesGlob(match[1], p.Name) {
		return false
	}

	// A pattern such as "26.*" that matches the installed version also matches the next ones.
	named, installed := versionNumbers(match[2]), versionNumbers(p.Version)
	isOpenEnded := len(named) < 3 && strings.HasSuffix(match[2], "*") && matchesGlob(match[2], p.Version)
	return isOpenEnded || slices.Compare(named, installed) > 0
}

// matchesEveryVersion reports whether a pattern for packages matches the named one, whatever its version.
func matchesEveryVersion(pattern, name string) bool {
	suffixes := []string{"", ".x86_64", ".noarch", "-99999-1.x86_64"}
	return slices.ContainsFunc(suffixes, func(suffix string) bool { return matchesGlob(pattern, name+suffix) })
}

func matchesGlob(pattern, name string) bool {
	matches, _ := path.Match(pattern, name) // A malformed pattern matches nothing.
	return matches
}

var numberPattern = lazyregexp.New(`\d+`)

// versionNumbers returns the numbers in a version, without those of the release after a hyphen.
func versionNumbers(version string) []int {
	version, _, _ = strings.Cut(version, "-")
	return xslices.Map(numberPattern.FindAllString(version, -1), func(digits string) int {
		number, _ := strconv.Atoi(digits)
		return number
	})
}

// versionLocks is the list of the plugin versionlock; see dnf-versionlock(8).
type versionLocks struct {
	file string
	// entries are packages that are locked to a version, or with a leading "!" versions that are excluded.
	entries []string
}

// readVersionLocks returns the plugin's list, which is empty if the plugin is absent or switched off.
func readVersionLocks(host checks.Host, main dnfSection) (versionLocks, error) {
	sections, err := readDNFFile(host, "/etc/dnf/plugins/versionlock.conf")
	plugin := mainSection(sections)

	locks := versionLocks{file: plugin.Options["locklist"]}
	if locks.file == "" || !plugin.isOn("enabled", true) || !main.isOn("plugins", true) {
		return versionLocks{}, err
	}

	list, err := host.ReadFile(locks.file)
	if errors.Is(err, fs.ErrNotExist) {
		return versionLocks{}, nil
	}
	for line := range strings.Lines(list) {
		if entry := strings.TrimSpace(line); entry != "" && entry[0] != '#' {
			locks.entries = append(locks.entries, entry)
		}
	}
	return locks, err
}

func (l versionLocks) find(p Package) hold {
	for _, entry := range l.entries {
		pattern, isExclusion := strings.CutPrefix(entry, "!")
		match := versionedSpecPattern.FindStringSubmatch(pattern)

		if isExclusion && matchesNewerVersion(pattern, p) || !isExclusion && match != nil && matchesGlob(match[1], p.Name) {
			return hold{HeldByVersionLock, l.file}
		}
	}
	return hold{}
}
