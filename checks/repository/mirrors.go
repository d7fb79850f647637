package repository

// A mirror may have any name. This file finds the sources that may be one, so that no remedy adds a vendor's own
// repository beside it unasked.

import (
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

var (
	// ubuntuArchivePattern matches the hosts, suites and components that only Ubuntu's own archive has.
	ubuntuArchivePattern = lazyregexp.New(`\bubuntu\.com/|-(updates|security|backports)( |$)| (universe|restricted|multiverse)( |$)`)

	requiredRepoIDPattern = lazyregexp.New(requiredRepoIDRegexp)

	// systemRepoIDPattern matches the IDs of the repositories of RHEL, its rebuilds and EPEL.
	systemRepoIDPattern = lazyregexp.New(requiredRepoIDRegexp + `|^(extras|rhel-|rhui-|ubi-)`)
)

// requiredRepoIDRegexp matches the IDs of BaseOS, AppStream, CodeReady and EPEL, which Carbonio's packages depend on.
const requiredRepoIDRegexp = `(?i)baseos|appstream|codeready|powertools|^(crb|epel)`

// isUnrecognised reports whether the entry provides packages, and is named after neither Carbonio nor PostgreSQL.
func (e repoEntry) isUnrecognised() bool {
	return e.providesPackages() && len(e.URIs) > 0 && !e.isCarbonio() && !e.isPostgres()
}

func (e repoEntry) mayBeDNFMirror() bool {
	return e.isUnrecognised() && !systemRepoIDPattern.MatchString(e.ID)
}

// findAptMirrors records the files whose entries may be mirrors.
func (d *sourcesData) findAptMirrors(ctx context.Context, host checks.Host, entries []repoEntry) {
	unrecognised := xslices.Filter(entries, repoEntry.isUnrecognised)

	isUbuntuURI := map[string]bool{}
	for _, entry := range unrecognised {
		if ubuntuArchivePattern.MatchString(strings.Join(slices.Concat(entry.URIs, entry.Suites, entry.Components), " ")) {
			isUbuntuURI[entry.URIs[0]] = true
		}
	}

	candidates := xslices.Filter(unrecognised, func(entry repoEntry) bool { return !isUbuntuURI[entry.URIs[0]] })
	for _, entry := range candidates {
		d.PossibleMirrors = appendUniqueCapped(d.PossibleMirrors, entry.File)
	}

	marked := slices.Clone(entries)
	markOtherVendors(marked, nil)
	if others := xslices.Filter(marked, func(entry repoEntry) bool { return entry.isOtherVendor }); len(others) > 0 {
		for _, entry := range findEntriesThatOfferCarbonio(ctx, host, others) {
			d.EntriesOfferingCarbonio = appendUniqueCapped(d.EntriesOfferingCarbonio, entry.String())
		}
	}
}

// findUnnamedMirror sets CarbonioMirror to the file of a repository that offers Carbonio's packages under another name.
// The search may download package lists, so it runs only if no entry is recognizable as Carbonio's.
func (d *sourcesData) findUnnamedMirror(ctx context.Context, host checks.Host) {
	hasCarbonioEntry := func(file sourceFile) bool {
		return slices.ContainsFunc(parseSourceFile(file.Path, file.Text), func(entry repoEntry) bool {
			return entry.providesPackages() && entry.isCarbonio()
		})
	}
	if len(d.PossibleMirrors) == 0 || slices.ContainsFunc(d.Files, hasCarbonioEntry) {
		return
	}

	ctx, cancel := checks.WithTimeFraction(ctx, managerQueryTimeFraction)
	defer cancel()

	mirror, _ := packages.FindUnnamedMirror(ctx, host)
	d.CarbonioMirror = mirror.File
}

// findEntriesThatOfferCarbonio returns the entries whose downloaded package lists have carbonio-core.
func findEntriesThatOfferCarbonio(ctx context.Context, host checks.Host, entries []repoEntry) []repoEntry {
	ctx, cancel := checks.WithTimeFraction(ctx, managerQueryTimeFraction)
	defer cancel()

	// The options keep apt from writing its cache. If apt fails, the entries remain possible mirrors.
	output, _ := host.Run(ctx, "apt-cache", "madison", "-o", "Dir::Cache::pkgcache=", "-o", "Dir::Cache::srcpkgcache=", "carbonio-core")

	var offering []repoEntry
	for line := range strings.Lines(output) {
		// A line has the form "carbonio-core | VERSION | URL SUITE/COMPONENT ARCH Packages".
		const urlField = 4
		fields := strings.Fields(line)
		if len(fields) <= urlField || fields[0] != "carbonio-core" {
			continue
		}

		isOffering := func(uri string) bool {
			return strings.TrimSuffix(stripSchemeAndLogin(uri), "/") == strings.TrimSuffix(stripSchemeAndLogin(fields[urlField]), "/")
		}
		for _, entry := range entries {
			if slices.ContainsFunc(entry.URIs, isOffering) {
				offering = append(offering, entry)
			}
		}
	}
	return offering
}

// addUnlessMirroredSentence returns the sentence "Add REPOSITORY", with a condition if another source may be a mirror.
func (n nodeSources) addUnlessMirroredSentence(repository shell.Command) checks.Remedy {
	if len(n.PossibleMirrors) == 0 {
		return checks.Fixf("Add %s", repository)
	}
	return checks.Fixf("Unless %s already configures a mirror, add %s", n.PossibleMirrors, repository).
		Or(checks.Fixf("Unless a mirror is already configured, add %s", repository))
}
