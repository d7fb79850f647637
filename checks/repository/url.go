package repository

import (
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

var (
	// builtinAptSchemes are the URL schemes that a default installation of apt can fetch.
	builtinAptSchemes = []string{
		"http", "https", "file", "copy", "cdrom", "mirror", "mirror+http", "mirror+https", "mirror+file", "mirror+copy",
	}

	// optionalAptSchemes are the URL schemes that apt can fetch only with a setting or an extra package.
	optionalAptSchemes = []string{
		"ftp", "ssh", "rsh", "mirror+ftp", "s3", "gs", "tor", "tor+http", "tor+https", "spacewalk", "ar+https",
	}

	// dnfSchemes are the URL schemes that dnf and its plugins can fetch.
	dnfSchemes = []string{"http", "https", "ftp", "ftps", "sftp", "file", "s3"}
)

// findUnsupportedSchemes returns a rejection for each enabled entry whose URL scheme apt may have no method for.
func findUnsupportedSchemes(host checks.Host, entries []repoEntry) []rejectedSourceList {
	var rejected []rejectedSourceList
	for _, entry := range entries {
		for _, uri := range entry.URIs {
			scheme, _, _ := strings.Cut(uri, ":")
			if entry.Disabled || slices.Contains(builtinAptSchemes, scheme) || len(rejected) == maxRecordedProblems {
				continue
			}

			entry.Problem, entry.ProblemWord = problemNoDownloadMethod, scheme
			hasMethod, _ := host.Exists("usr/lib/apt/methods/" + scheme)
			if hasMethod || slices.Contains(optionalAptSchemes, scheme) {
				entry.Problem = problemOptionalDownloadMethod
			}
			rejected = appendUniqueCapped(rejected, newRejectedList(entry))
		}
	}
	return rejected
}

var (
	// validHTTPURLPattern matches an HTTP or HTTPS URL that has a host and to which a path can be appended.
	validHTTPURLPattern = lazyregexp.New(`(?i)^https?://([^/]*@)?(\[[0-9a-f:.]+\]|[^/:@\s<>'",#]+)(:\d*)?([/?][^\s<>"#]*)?$`)

	// zextrasChannelPathPattern captures the channel in a location on repo.zextras.io, and the path below the channel.
	zextrasChannelPathPattern = lazyregexp.New(`(?i)^repo\.zextras\.io/(release|rc)(?:/(.*))?$`)

	// rhelDirPattern matches the name of a channel's directory for RHEL, such as "rhel9".
	rhelDirPattern = lazyregexp.New(`^rhel\d+$`)

	// mistypedSchemePattern matches a misspelled or missing "https://" before a host name.
	mistypedSchemePattern = lazyregexp.New(`^(?i:[htps]{3,6}[:;]?/+)?([\w-]+\.)`)
)

// A urlProblem describes a URL from which no packages can be fetched.
type urlProblem struct {
	url string
	// reason completes a sentence that begins with the URL. It is empty if the URL has no problem.
	reason string
	// corrected is the URL that was probably intended, or "" if that cannot be guessed.
	corrected string
	// isFatal is set if this URL makes the whole repository unusable, even if the repository also lists a good URL.
	isFatal bool
}

// startsLikeComment reports whether a URL in a .repo file is really the start of a comment after a value.
func startsLikeComment(url string) bool { return strings.IndexAny(url, "#;") == 0 }

// diagnoseURL returns the problem of a URL that the package manager accepts until it tries to fetch it.
func (n nodeSources) diagnoseURL(entry repoEntry, url string) urlProblem {
	scheme, afterScheme, _ := strings.Cut(strings.ToLower(url), ":")
	usesDNF := !n.usesApt
	problem := urlProblem{url: url, corrected: correctURL(url), isFatal: n.usesApt}

	switch {
	case usesDNF && strings.Contains(url, "$"):
		// A URL with an unexpanded variable cannot be diagnosed. judgeURLs reports it as unknown.
	case usesDNF && startsLikeComment(url):
		problem.reason = "is read as a URL, because dnf does not allow a comment after a value"
		problem.isFatal = true
	case usesDNF && scheme != "file" && !strings.HasPrefix(afterScheme, "//"):
		problem.reason = "is not a URL"
		problem.isFatal = true
	case usesDNF && !slices.Contains(dnfSchemes, scheme):
		problem.reason = "does not start with a protocol that dnf supports"
	case (scheme == "http" || scheme == "https") && !validHTTPURLPattern.MatchString(url):
		problem.reason = "is not a URL"
	default:
		if corrected := n.correctZextrasPath(entry, url); corrected != "" {
			problem.reason = "is not the documented URL of the Carbonio repository"
			problem.corrected = corrected
		}
	}
	return problem
}

// correctZextrasPath returns the right URL if url names a release channel on repo.zextras.io but a wrong directory in
// that channel. It returns "" for any other URL, and for an apt entry that gives an exact path instead of a suite.
func (n nodeSources) correctZextrasPath(entry repoEntry, url string) string {
	match := zextrasChannelPathPattern.FindStringSubmatch(path.Clean(stripSchemeAndLogin(url)))
	if match == nil {
		return ""
	}

	channel, dir := match[1], match[2]
	if n.usesApt && len(entry.Components) > 0 && dir != "ubuntu" || !n.usesApt && !rhelDirPattern.MatchString(dir) {
		return n.carbonioURL(channel)
	}
	return ""
}

// correctURL returns url without the quotes or brackets around it, and with its scheme corrected.
// It returns "" if it changed nothing, or if the result is still not a valid URL.
func correctURL(url string) string {
	corrected := strings.Trim(url, `<>()'"`)
	if !strings.HasPrefix(corrected, "http://") {
		corrected = mistypedSchemePattern.ReplaceAllString(corrected, "https://$1")
	}

	if corrected == url || !validHTTPURLPattern.MatchString(corrected) {
		return ""
	}
	return corrected
}

// judgeURLs returns a finding for the entry's first bad URL, or false if there is nothing to report.
// dnf tries an entry's URLs in turn, so a bad URL next to a good one may be only a warning.
func (n nodeSources) judgeURLs(check *checks.Check, target string, entry repoEntry) (checks.Finding, bool) {
	var problems []urlProblem
	for _, url := range entry.URIs {
		if problem := n.diagnoseURL(entry, url); problem.reason != "" {
			problems = append(problems, problem)
		}
	}

	if len(problems) == 0 {
		hasUnexpandedVariable := !n.usesApt && n.DNF == nil && entry.mentionsAnyKeyword("$")
		if !hasUnexpandedVariable {
			return checks.Finding{}, false
		}
		return check.Unknown(n, target, "could not run dnf to expand a variable in the URL"), true
	}

	report := check.Warn
	if len(problems) == len(entry.URIs) || slices.ContainsFunc(problems, func(p urlProblem) bool { return p.isFatal }) {
		report = check.Fail
	}
	first := problems[0]
	finding := report(n, target, "%s %s", truncateQuotedText(first.url), first.reason)

	if startsLikeComment(first.url) {
		removeComment := substitution{
			taskName:    "Remove the comment after the repository's URL",
			path:        entry.File,
			pattern:     `^(baseurl[^#;\n]*[^#; \t\n])\s+[#;].*`,
			replacement: `\1`,
		}
		return finding.WithRemedy(n.automate(checks.Fixf("Remove the comment after the URL in %s.", entry.File), removeComment)), true
	}
	if first.corrected == "" {
		return finding, true
	}

	finding = finding.Want("%s", truncateQuotedText(first.corrected))
	if n.fileContains(entry.File, first.url) {
		finding = finding.WithRemedy(n.correctURLRemedy(entry.File, first.url, first.corrected))
	}
	return finding, true
}

func (n nodeSources) correctURLRemedy(file, url, corrected string) checks.Remedy {
	return n.automate(checks.Fixf("Correct the URL in %s.", file), replaceWord(file, url, corrected))
}

// fileContains reports whether a source file contains url literally, and not in a form with variables or quotes.
func (n nodeSources) fileContains(path, url string) bool {
	return slices.ContainsFunc(n.Files, func(file sourceFile) bool {
		return file.Path == path && strings.Contains(file.Text, url)
	})
}
