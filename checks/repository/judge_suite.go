package repository

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// judgeSuites returns the findings on whether each Carbonio entry is for this release of the operating system.
func (n nodeSources) judgeSuites() []checks.Finding {
	switch {
	case n.osRelease == "":
		return []checks.Finding{osSuiteCheck.Unknown(n, n.standardPath,
			"/etc/os-release does not identify the release of the operating system")}

	case !n.isSupportedRelease():
		want := support.DescribeSystems(n.release)
		finding := osSuiteCheck.Fail(n, n.osRelease,
			"Carbonio %s has no packages for %s", support.RulesOf(n.release), cmp.Or(n.node.OS.Pretty, n.osRelease)).
			Got("%s", n.osRelease).
			Want("%s", want).
			WithRemedy(checks.Fixf("Reinstall the node with %s.", want)).
			WithSources(platform.SourceManualRequirements).
			CausedBy(checks.SupportedOSRef(n.Vantage))
		return []checks.Finding{finding}

	case n.usesApt:
		return judgeEachOrFallback(n.carbonioEntries, n.judgeAptSuite, n.noCarbonioEntryFinding(osSuiteCheck))
	}
	return judgeEachOrFallback(n.carbonioEntries, n.judgeRHELVersionInURL, n.noCarbonioEntryFinding(osSuiteCheck))
}

func (n nodeSources) judgeAptSuite(entry repoEntry) checks.Finding {
	suites := strings.Join(entry.Suites, " ")
	if strings.HasSuffix(suites, "/") {
		return osSuiteCheck.Skip(n, entry.String(), "the repository entry specifies a directory path instead of a suite name")
	}
	if suites == n.osRelease {
		return osSuiteCheck.Pass(n, entry.String(), "the repository is for %s, which matches the operating system", suites)
	}
	if entry.isForeign() && !slices.ContainsFunc(entry.releaseSuites(""), func(suite string) bool { return suite != n.osRelease }) {
		return osSuiteCheck.Skip(n, entry.String(), "the mirror uses the custom suite %s", truncateQuotedText(suites))
	}

	return osSuiteCheck.Fail(n, entry.String(),
		"the Carbonio repository at %s is set to the suite %s, but this system needs %s", entry, truncateQuotedText(suites), n.osRelease).
		Got("%s", truncateQuotedText(suites)).
		Want("%s", n.osRelease).
		WithRemedy(n.correctSuiteRemedy(entry, n.osRelease))
}

// correctSuiteRemedy returns the remedy that gives an apt entry another suite.
func (n nodeSources) correctSuiteRemedy(entry repoEntry, suite string) checks.Remedy {
	action := cmp.Or(replaceSuite(entry, suite), rewriteEntry(entry, func(e *repoEntry) { e.Suites = []string{suite} }))

	// In a .sources file the field is replaced in every stanza that has this value. No other vendor's may have it.
	isUnaffected := func(other repoEntry) bool {
		return other.isOfSameVendor(entry) || !slices.Equal(other.Suites, entry.Suites)
	}
	if !isOneLineList(entry.File) && n.hasOnlyEntriesOf(entry.File, isUnaffected) {
		action = replaceField(entry.File, "Suites", strings.Join(entry.Suites, " "), suite)
	}

	sentence := checks.Fixf("Change the suite of the entry in %s to %s.", entry.File, suite)
	if entry.isForeign() {
		return foreignEntryAdvice(sentence)
	}
	return n.automate(sentence, action)
}

// rhelVersionInURLPattern captures a path segment such as "rhel9" in a URL, and the version number in that segment.
var rhelVersionInURLPattern = lazyregexp.New(`(?:^|[/ ])(rhel([0-9]+))(?:[/ ]|$)`)

func (n nodeSources) judgeRHELVersionInURL(entry repoEntry) checks.Finding {
	match := rhelVersionInURLPattern.FindStringSubmatch(strings.Join(entry.URIs, " "))
	if match == nil {
		return osSuiteCheck.Skip(n, entry.String(), "the repository URL does not include the release of the operating system")
	}

	segment, version := match[1], match[2]
	if version == n.osRelease {
		return osSuiteCheck.Pass(n, entry.String(), "the repository is for %s, which matches the operating system", segment)
	}

	return osSuiteCheck.Fail(n, entry.String(),
		"the Carbonio repository at %s is set to %s, but this system needs rhel%s", entry, segment, n.osRelease).
		Got("%s", segment).
		Want("rhel%s", n.osRelease).
		WithRemedy(n.automate(checks.Fixf("Replace %s with rhel%s in the URL in %s.", segment, n.osRelease, entry.File),
			n.replaceURLSegment(entry, segment, "rhel"+n.osRelease)))
}
