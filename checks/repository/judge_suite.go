package repository

import (
	"cmp"
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// judgeSuites returns the findings on whether each Carbonio entry is for this release of the operating system.
func (n nodeSources) judgeSuites() []checks.Finding {
	switch {
	case n.osRelease == "":
		return []checks.Finding{osSuiteCheck.Unknown(n, n.standardPath,
			"/etc/os-release does not say which release of the operating system this is")}

	case !n.isSupportedRelease():
		want := n.osName + " " + strings.Join(n.supportedReleases, " or ")
		finding := osSuiteCheck.Fail(n, n.osRelease,
			"Carbonio %s has no packages for %s", n.node.Release, cmp.Or(n.node.OS.Pretty, n.osRelease)).
			Got("%s", n.osRelease).
			Want("%s", want).
			WithRemedy(checks.Advise("reinstall the node with " + want)).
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
		return osSuiteCheck.Skip(n, entry.String(), "the entry names a path, not a suite")
	}
	if suites == n.osRelease {
		return osSuiteCheck.Pass(n, entry.String(), "%s, like the system", suites)
	}

	finding := osSuiteCheck.Fail(n, entry.String(), "the suite is not the one for this system").
		Got("%s", truncateQuotedText(suites)).
		Want("%s", n.osRelease)

	if isOneLineList(entry.File) {
		command := cmp.Or(
			rewriteEntryCommand(entry, func(e *repoEntry) { e.Suites = []string{n.osRelease} }),
			sedCommand(entry.File, "'%ss| %s | %s |'", sedLineAddress(entry.Raw), suites, n.osRelease),
		)
		return finding.WithRemedy(
			remedyOrFallback(n.automaticRemedy(command, entry.File), n.manualRemedy(n.reconfigureCommand(entry))))
	}

	// The suggested command replaces every "Suites:" line that has this value, even in another vendor's entry. So the
	// command is offered only for a file that is named after Carbonio.
	if isNamedAfterCarbonio(entry.File) {
		suitesPattern := shellSafeText(strings.ReplaceAll(sedLiteral(truncateQuotedText(suites)), " ", `\s\+`))
		command := sedCommand(entry.File, "'s|^Suites:\\s*%s\\s*$|Suites: %s|I'", suitesPattern, n.osRelease)
		return finding.WithRemedy(n.automaticRemedy(command, entry.File))
	}
	return finding
}

// rhelVersionInURLPattern captures a path segment such as "rhel9" in a URL, and the version number in that segment.
var rhelVersionInURLPattern = regexp.MustCompile(`(?:^|[/ ])(rhel([0-9]+))(?:[/ ]|$)`)

func (n nodeSources) judgeRHELVersionInURL(entry repoEntry) checks.Finding {
	match := rhelVersionInURLPattern.FindStringSubmatch(strings.Join(entry.URIs, " "))
	if match == nil {
		return osSuiteCheck.Skip(n, entry.String(), "the URL does not say which release of the operating system it is for")
	}

	segment, version := match[1], match[2]
	if version == n.osRelease {
		return osSuiteCheck.Pass(n, entry.String(), "%s, like the system", segment)
	}

	return osSuiteCheck.Fail(n, entry.String(), "the repository is for another release of the operating system").
		Got("%s", segment).
		Want("rhel%s", n.osRelease).
		WithRemedy(n.automaticRemedy(sedCommand(entry.File, "'s|/%s|/rhel%s|'", segment, n.osRelease), entry.File))
}
