package repository

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/dnfconf"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// A rejectedSourceList is a source list that the package manager cannot use, with the first entry that is at fault.
type rejectedSourceList struct {
	Path string `json:"path,omitempty"`
	Line int    `json:"line,omitempty"`
	// Raw is the text of the faulty line.
	Raw  string       `json:"raw,omitempty"`
	Code entryProblem `json:"code"`
	// Word is the offending word of the faulty line, which the error message quotes.
	Word string `json:"word,omitempty"`
	// ConflictsWith is the location of an earlier entry that sets other options for the same URL and suite.
	ConflictsWith string `json:"rival,omitempty"`
	// AptMessage is the error that apt itself printed.
	AptMessage string               `json:"apt,omitempty"`
	Flaw       text.EncodingProblem `json:"flaw,omitzero"`
}

// An aptReport is the result of "apt-get update --print-uris". Its errors are in sourcesData.Rejected.
type aptReport struct {
	// Indexes lists the URLs of the package indexes that apt would fetch for Carbonio and PostgreSQL.
	Indexes []string `json:"indexes,omitempty"`
}

// A dnfReport lists the repositories of Carbonio and PostgreSQL as dnf understands them, with variables expanded.
type dnfReport struct {
	Repos []dnfRepo `json:"repos,omitempty"`
}

type dnfRepo struct {
	ID      string   `json:"id"`
	Path    string   `json:"path"`
	URLs    []string `json:"urls,omitempty"`
	Enabled bool     `json:"enabled,omitempty"`
	// ChecksSignatures is set if gpgcheck or repo_gpgcheck is on.
	ChecksSignatures bool     `json:"checked,omitempty"`
	Keys             []string `json:"keys,omitempty"`
}

const (
	maxRecordedProblems  = 20
	maxRecordedIndexURLs = 100

	// managerQueryTimeFraction is the part of the probe's time in which the package managers must answer.
	// If they are slower, the judges rely on the parsed files alone.
	managerQueryTimeFraction = 0.6
)

// queryPackageManagers records the problems of the source files. It parses apt's source lists, and also asks apt and
// dnf themselves. The answers of apt and dnf take precedence over the results of our parsers.
func (d *sourcesData) queryPackageManagers(ctx context.Context, host checks.Host, aptLists []sourceFile) {
	ctx, cancel := checks.WithTimeFraction(ctx, managerQueryTimeFraction)
	defer cancel()

	entries := parseAptLists(aptLists)
	d.Rejected = findSyntaxErrors(entries)
	if len(d.Rejected) == 0 {
		// Unsupported URL schemes count only if there is no syntax error, because apt looks for its download methods
		// after it has parsed every list.
		d.Rejected = findUnsupportedSchemes(host, entries)
	}

	if len(entries) > 0 || mayHaveAptConfig(host, aptConfPath) {
		d.queryApt(ctx, host, entries)
	}
	d.AptConfig.queryAptPins(ctx, host)
	d.AptConfig.recordAptEncodingFlaws(host)

	d.Rejected = d.Rejected[:min(len(d.Rejected), maxRecordedProblems)]
	redactRejections(d.Rejected, aptLists)
	for i, rejected := range d.Rejected {
		if j := slices.IndexFunc(aptLists, func(file sourceFile) bool { return file.Path == rejected.Path }); j >= 0 {
			d.Rejected[i] = rejected.withEncodingFlaw(aptLists[j].Flaw)
		}
	}

	if slices.ContainsFunc(d.Files, func(file sourceFile) bool { return isRepoFile(file.Path) }) {
		d.queryDNF(ctx, host)
	}
}

// findSyntaxErrors returns the first problem of each file that has one.
func findSyntaxErrors(entries []repoEntry) []rejectedSourceList {
	var rejected []rejectedSourceList
	isRejected := map[string]bool{}
	for _, entry := range entries {
		if entry.Problem != "" && !isRejected[entry.File] {
			isRejected[entry.File] = true
			rejected = append(rejected, newRejectedList(entry))
		}
	}
	return rejected
}

// newRejectedList returns a record of the entry's problem. It removes only the secrets that are recognisable by their
// syntax, such as a login in a URL. If the entry comes from an unredacted file, the caller must therefore pass the
// result to redactRejections.
func newRejectedList(entry repoEntry) rejectedSourceList {
	return rejectedSourceList{
		Path:          entry.File,
		Line:          entry.Line,
		Raw:           truncateQuotedText(platform.Redact(entry.Raw)),
		Code:          entry.Problem,
		Word:          truncateQuotedText(platform.Redact(entry.ProblemWord)),
		ConflictsWith: entry.ConflictsWith,
	}
}

// withEncodingFlaw returns r with flaw, the file's invisible character or wrong encoding, as the cause of the
// rejection. In a .list file, a flaw on another line than the rejected one is not taken as the cause.
// If the encoding is wrong, the quoted text is removed from r, because secrets cannot be recognised in such text.
func (r rejectedSourceList) withEncodingFlaw(flaw text.EncodingProblem) rejectedSourceList {
	if flaw.Line == 0 || flaw.Line == r.Line || strings.HasSuffix(r.Path, ".sources") {
		r.Flaw = flaw
	}
	if r.Flaw.IsNotUTF8() {
		r.Raw, r.Word = "", ""
	}
	return r
}

// queryApt records the indexes that apt would fetch, and the errors that it prints.
// An error is about a source list or about apt's configuration.
// After an error in its configuration, apt has not read the lists.
func (d *sourcesData) queryApt(ctx context.Context, host checks.Host, entries []repoEntry) {
	output, messages, err := d.AptConfig.runApt(ctx, host, AptListsCommand)
	if err != nil {
		if mayHaveAptConfig(host, aptConfPath) {
			d.AptConfig.QueryErr = checks.ClassifyError(err)
		}
		return
	}

	var listMessages []string
	for _, message := range messages {
		isAboutList := sourceListPathPattern.MatchString(message) || aptOptionErrorPattern.MatchString(message) ||
			slices.ContainsFunc(d.Rejected, func(r rejectedSourceList) bool { return r.matchesAptError(message) })
		if isAboutList {
			listMessages = append(listMessages, message)
		} else {
			d.AptConfig.recordError(host, configPathPattern.FindString(message), message)
		}
	}

	if len(messages) == 0 || len(listMessages) > 0 {
		d.Apt = &aptReport{Indexes: parseCarbonioAndPGDGIndexes(output, entries)}
		d.Rejected = rejectionsConfirmedByApt(d.Rejected, listMessages)
	}
}

// parseCarbonioAndPGDGIndexes returns the URLs of Carbonio's and PostgreSQL's package indexes in the output of
// "apt-get update --print-uris".
func parseCarbonioAndPGDGIndexes(output string, entries []repoEntry) []string {
	var archives []string
	for _, entry := range entries {
		if entry.isCarbonio() || entry.isPostgres() {
			archives = append(archives, entry.archiveIdentifiers()...)
		}
	}

	var indexes []string
	for line := range strings.Lines(output) {
		uri, isURI := strings.CutPrefix(line, "'")
		uri, _, _ = strings.Cut(uri, "' ")
		dir, _, isIndex := strings.Cut(uri, "/Packages")
		isRelevant := slices.ContainsFunc(archives, func(archive string) bool {
			return strings.HasPrefix(stripSchemeAndLogin(uri), archive)
		})

		if isURI && isIndex && isRelevant && len(indexes) < maxRecordedIndexURLs {
			// apt prints an @ as %40 if it considers the @ a part of the path. That @ may really be the end of
			// "user:password@", so restore it before the URL is redacted.
			index := strings.ReplaceAll(dir, "%40", "@") + "/Packages"
			indexes = append(indexes, platform.Redact(index))
		}
	}
	return indexes
}

// Most of apt's errors name the source list, but those about an option or a download method do not. See
// https://salsa.debian.org/apt-team/apt/-/blob/main/apt-pkg/sourcelist.cc.
var (
	sourceListPathPattern = lazyregexp.New(`/etc/apt/sources\.list(?:\.d/[A-Za-z0-9_:.-]+\.(?:list|sources))?`)
	aptOptionErrorPattern = lazyregexp.New(`^(Conflicting values|Invalid value) set`)
)

// matchesAptError reports whether an error message of apt describes the same problem as r.
func (r rejectedSourceList) matchesAptError(message string) bool {
	if r.Code == problemNoDownloadMethod || r.Code == problemOptionalDownloadMethod {
		return strings.Contains(message, "/methods/"+r.Word+" ") || strings.Contains(message, "method '"+r.Word+"'")
	}

	isOptionProblem := r.Code == problemConflictingOptions || r.Code == problemBadSignedBy
	return r.Path == sourceListPathPattern.FindString(message) ||
		isOptionProblem && aptOptionErrorPattern.MatchString(message)
}

// rejectionsConfirmedByApt returns a rejection for each of apt's error messages, with the details from our parser if it
// found the same problem. It drops the problems that only our parser found.
func rejectionsConfirmedByApt(parsed []rejectedSourceList, aptMessages []string) []rejectedSourceList {
	var confirmed []rejectedSourceList
	for _, message := range aptMessages {
		matching := xslices.Filter(parsed, func(r rejectedSourceList) bool { return r.matchesAptError(message) })
		if len(matching) == 0 {
			matching = []rejectedSourceList{{Path: sourceListPathPattern.FindString(message), Code: problemRejectedByApt}}
		}

		for _, rejected := range matching {
			rejected.AptMessage = truncateQuotedText(message)
			if rejected.Code == problemOptionalDownloadMethod {
				rejected.Code = problemNoDownloadMethod
			}
			confirmed = append(confirmed, rejected)
		}
	}
	return confirmed
}

// dnfScriptOutput is the JSON document that [dnfconf.ListScript] prints.
type dnfScriptOutput struct {
	Repos  []dnfRepo `json:"repos"`
	Error  string    `json:"error"`
	Logged []string  `json:"logged"`
}

// queryDNF records the repositories, warnings and errors that dnf's library reports.
func (d *sourcesData) queryDNF(ctx context.Context, host checks.Host) {
	output, err := runDNFScript(ctx, host)

	// An error from dnf counts as a mistake in its configuration, unless it comes from a lack of privileges or
	// resources.
	if output.Error != "" {
		_, err = host.ReadFile(dnfConfPath)
		if privilegeOrResourceErrorPattern.MatchString(output.Error) {
			err = errors.New(redactMessage(output.Error))
		} else if !errors.Is(err, fs.ErrPermission) {
			d.DNFConfig.recordError(host, configPathPattern.FindString(output.Error), redactMessage(output.Error))
			return
		}
	}

	if err != nil {
		if hasDNFConf, _ := host.Exists(dnfConfPath); hasDNFConf {
			d.DNFConfig.QueryErr = checks.ClassifyError(err)
		}
		return
	}

	d.DNF = &dnfReport{output.carbonioAndPGDGRepos()}
	for _, warning := range output.Logged {
		if d.isConfigWarning(warning) {
			d.DNFConfig.Warnings = appendUniqueCapped(d.DNFConfig.Warnings, truncateQuotedText(redactMessage(warning)))
		}
	}
}

// runDNFScript runs [dnfconf.ListScript] and returns its output.
// On RHEL 8, dnf's library is installed only for platform-python.
func runDNFScript(ctx context.Context, host checks.Host) (dnfScriptOutput, error) {
	stdout, err := host.Run(ctx, "/usr/libexec/platform-python", "-I", "-c", dnfconf.ListScript)
	if err != nil {
		stdout, err = host.Run(ctx, "/usr/bin/python3", "-I", "-c", dnfconf.ListScript)
	}

	var output dnfScriptOutput
	decodeErr := json.Unmarshal([]byte(stdout), &output)
	return output, cmp.Or(err, decodeErr)
}

// isConfigWarning reports whether a warning from dnf points to a real mistake in its configuration.
func (d *sourcesData) isConfigWarning(warning string) bool {
	isAboutDeniedFile := slices.ContainsFunc(d.Files, func(file sourceFile) bool {
		return file.ReadErr.Code == checks.CodePermissionDenied && strings.Contains(warning, file.Path)
	})

	// A repository without a name is harmless, because dnf uses its ID instead.
	isAboutMissingName := strings.Contains(warning, "is missing name")

	return !isAboutDeniedFile && !isAboutMissingName && !privilegeOrResourceErrorPattern.MatchString(warning)
}

// carbonioAndPGDGRepos returns the repositories of Carbonio and PostgreSQL, with their secrets redacted.
func (o dnfScriptOutput) carbonioAndPGDGRepos() []dnfRepo {
	var repos []dnfRepo
	for _, repo := range o.Repos {
		searched := strings.Join(append([]string{repo.Path, repo.ID}, repo.URLs...), " ")
		isRelevant := carbonioOrPGDGPattern.MatchString(searched) ||
			isNamedAfterCarbonio(repo.Path) || isNamedAfterPGDG(repo.Path)

		if isRelevant && len(repos) < maxRecordedIndexURLs {
			repo.URLs = redactDNFURLs(repo.URLs)
			repo.Keys = redactDNFURLs(repo.Keys)
			repos = append(repos, repo)
		}
	}
	return repos
}
