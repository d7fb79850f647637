package repository

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// judgeSyntax returns the finding on whether one of Carbonio's source files has a valid, enabled entry.
func (n nodeSources) judgeSyntax(file parsedFile) checks.Finding {
	if rejected, ok := n.findFileProblem(file.sourceFile); ok {
		return n.judgeRejection(rejected)
	}

	hasEnabledEntry := false
	for _, entry := range xslices.Filter(file.entries, repoEntry.isCarbonio) {
		if entry.Problem != "" {
			return n.judgeRejection(n.rejectionForEntry(entry))
		}
		if !entry.providesPackages() {
			continue
		}

		if finding, found := n.findEntryMistake(entry); found {
			return finding
		}
		hasEnabledEntry = true
	}

	switch {
	case hasEnabledEntry:
		return syntaxCheck.Pass(n, file.Path, "the entry in %s is valid and enabled", file.Path)
	case len(n.carbonioEntries) > 0:
		return syntaxCheck.Skip(n, file.Path, "the file has no enabled entry, and %s is used instead", n.carbonioEntries[0].File)
	}

	finding := syntaxCheck.Fail(n, file.Path, "%s contains only comments or disabled entries", file.Path).
		Want("%s", n.sampleCarbonioEntry(n.channel.name)).
		WithRemedy(n.enableEntryRemedy(file))
	return n.withCommentedEntries(finding, file.sourceFile)
}

// findEntryMistake returns the finding for a Carbonio entry that is well-formed but will not work as intended.
func (n nodeSources) findEntryMistake(entry repoEntry) (finding checks.Finding, found bool) {
	// An entry without components, as every dnf entry is, cannot lack "main".
	// Only apt's entries have architectures and components.
	lacksMain := len(entry.Components) > 0 && !slices.Contains(entry.Components, "main")

	switch {
	case entry.ConflictsWith != "":
		return syntaxCheck.Warn(n, entry.File,
			"another entry at %s has the same URL and suite but no signing key, so apt will fail if the order of the "+
				"two entries changes",
			entry.ConflictsWith).
			Got("%s", truncateQuotedText(entry.Raw)).
			Want("one entry").
			WithRemedy(n.disableKeylessRivalRemedy(entry)), true

	case !entry.includesAMD64():
		return syntaxCheck.Fail(n, entry.File,
			"the entry at %s is not for amd64, which is the only architecture that Carbonio supports", entry).
			Got("%s", truncateQuotedText(strings.Join(entry.Arches, ", "))).
			Want("amd64").
			WithRemedy(n.automate(checks.Fixf("Set the architecture of the entry in %s to amd64.", entry.File),
				rewriteEntry(entry, limitToAMD64))), true

	case entry.mentionsAnyKeyword(carbonioRepositoryHost) && !entry.isForeign() && lacksMain:
		useMain := rewriteEntry(entry, func(e *repoEntry) { e.Components = []string{"main"} })
		return syntaxCheck.Fail(n, entry.File,
			"the entry at %s does not include the component \"main\", which contains Carbonio's packages", entry).
			Got("%s", truncateQuotedText(strings.Join(entry.Components, " "))).
			Want("main").
			WithRemedy(n.automate(checks.Fixf("Set the component of the entry in %s to \"main\".", entry.File), useMain)), true
	}
	return n.judgeURLs(syntaxCheck, entry.File, entry)
}

// judgeNonCarbonioFiles returns at most one finding for each faulty source file that is not Carbonio's.
// Such files matter because one malformed list stops apt altogether, and an unreadable list may be malformed.
func (n nodeSources) judgeNonCarbonioFiles() []checks.Finding {
	isJudged := map[string]bool{}
	for _, file := range n.carbonioFiles {
		isJudged[file.Path] = true
	}

	var findings []checks.Finding
	add := func(finding checks.Finding) {
		if !isJudged[finding.Target] {
			isJudged[finding.Target] = true
			findings = append(findings, finding)
		}
	}

	for _, file := range n.Files {
		if rejected, ok := n.findFileProblem(file); ok && n.readsFile(file.Path) {
			add(n.judgeRejection(rejected))
		}
	}
	if !n.usesApt {
		return findings
	}

	for _, rejected := range n.Rejected {
		add(n.judgeRejection(rejected))
	}

	for _, file := range n.Files {
		switch file.ReadErr.Code {
		case checks.CodePermissionDenied:
			add(syntaxCheck.Unknown(n, file.Path,
				"%s", n.describeDeniedFile(file.Path)))
		case checks.CodeTooLarge:
			if n.Apt == nil {
				add(syntaxCheck.CouldNotCheck(n, file.Path, "%s", file.ReadErr))
			}
		case "":
			for _, entry := range n.entries {
				if entry.File == file.Path && entry.Problem != "" {
					add(n.judgeRejection(n.rejectionForEntry(entry)))
				}
			}
		}
	}
	return findings
}

// findFileProblem returns the problem that affects a whole file: apt's rejection of any entry in it, or else an
// invisible character or a wrong encoding.
func (n nodeSources) findFileProblem(file sourceFile) (rejectedSourceList, bool) {
	if rejected, ok := n.rejectionForFile(file.Path); ok {
		return rejected, true
	}
	hasFlaw := file.Flaw != text.EncodingProblem{}
	return rejectedSourceList{Path: file.Path, Code: problemEncodingFlaw, Flaw: file.Flaw}, hasFlaw
}

// rejectionForEntry returns the reason why the package manager rejects a faulty repository entry. It prefers the reason
// that the probe recorded on the node. If there is none, it returns the problem that this package's parser found.
func (n nodeSources) rejectionForEntry(entry repoEntry) rejectedSourceList {
	for _, rejected := range n.Rejected {
		if rejected.Path == entry.File && rejected.coversLine(entry.Line) {
			return rejected
		}
	}
	return newRejectedList(entry)
}

// judgeRejection returns the finding for a source file that the package manager cannot use.
func (n nodeSources) judgeRejection(rejected rejectedSourceList) checks.Finding {
	target := cmp.Or(rejected.Path, "the lists of apt")

	message := rejected.Code.describe(rejected.Word)
	switch {
	case rejected.Line > 0:
		message = fmt.Sprintf("at line %d of %s, %s", rejected.Line, target, message)
	case rejected.Path != "":
		message = fmt.Sprintf("in %s, %s", rejected.Path, message)
	}
	if rejected.Code.isLimitOfOurParser() {
		return syntaxCheck.Unknown(n, target, "%s", message).Got("%s", truncateQuotedText(rejected.Raw))
	}
	if rejected.Flaw != (text.EncodingProblem{}) {
		message = fmt.Sprintf("%s has %s", target, rejected.Flaw.String())
	}

	finding := syntaxCheck.Fail(n, target, "%s", message+n.managerReactionClause(rejected.Code))
	if rejected.Raw != "" {
		finding = finding.Got("%s", truncateQuotedText(rejected.Raw))
	}
	if rejected.AptMessage != "" {
		finding = finding.WithEvidence("apt", "%s", rejected.AptMessage)
	}
	return n.withRejectionRemedy(finding, rejected)
}

// managerReactionClause returns the end of a message, which states how the package manager reacts to the problem.
func (n nodeSources) managerReactionClause(problem entryProblem) string {
	switch {
	case problem == problemEncodingFlaw:
		return ", which " + n.managerName() + " cannot parse"
	case problem == problemNoDownloadMethod:
		return ", so apt fails"
	case n.usesApt && problem != problemNotReadByManager:
		return ", so apt rejects all source lists"
	}
	return ""
}

// withRejectionRemedy returns the finding with a remedy that repairs the rejected entry if possible, or else disables it.
func (n nodeSources) withRejectionRemedy(finding checks.Finding, rejected rejectedSourceList) checks.Finding {
	file := rejected.Path
	disable := n.disableRejectedRemedy(rejected)

	repairedLine := repairAptListLine(rejected.Raw)
	isRepairable := isOneLineList(file) && rejected.Line > 0 && repairedLine != "" &&
		rejected.Code != problemConflictingOptions && rejected.Code != problemNotReadByManager

	switch {
	case rejected.Flaw != text.EncodingProblem{}:
		return finding.WithRemedy(n.repairEncodingRemedy(file, rejected.Flaw))

	case rejected.Code == problemNoDownloadMethod:
		return finding.WithRemedy(n.correctSchemeRemedy(rejected).Or(disable))

	case isRepairable:
		sentence, action := checks.Fixf("Correct the line in %s.", file), replaceLine(file, rejected.Raw, repairedLine)
		if n.editsForeignEntry(action) {
			return finding.Want("%s", repairedLine).WithRemedy(foreignEntryAdvice(sentence))
		}

		repair := n.withLaterStrayLines(sentence.Automate(action), rejected)
		return finding.Want("%s", repairedLine).WithRemedy(n.withRefresh(repair).Or(disable))

		// A correct entry can be rejected for a reason outside it, such as a conflict with another entry.
	case n.isCarbonioFile(file) && strings.TrimSpace(rejected.Raw) != n.sampleCarbonioEntry(n.channel.name).String():
		return finding.Want("%s", n.sampleCarbonioEntry(n.channel.name)).WithRemedy(disable)
	}
	return finding.WithRemedy(disable)
}

// correctSchemeRemedy returns the remedy that corrects a mistyped URL scheme in the rejected entry, or nil.
func (n nodeSources) correctSchemeRemedy(rejected rejectedSourceList) checks.Remedy {
	urls := parseAptListLine(rejected.Raw).URIs
	for _, entry := range n.entries {
		if entry.File == rejected.Path && entry.Line == rejected.Line {
			urls = entry.URIs
		}
	}

	for _, url := range urls {
		if corrected := correctURL(url); corrected != "" {
			return n.correctURLRemedy(rejected.Path, url, corrected)
		}
	}
	return nil
}

func (n nodeSources) isCarbonioFile(path string) bool {
	return slices.ContainsFunc(n.carbonioFiles, func(file parsedFile) bool { return file.Path == path })
}

var (
	noBlankBeforeOptionsPattern = lazyregexp.New(`^(deb(?:-src)?)\[`)
	noBlankAfterOptionsPattern  = lazyregexp.New(`^(deb(?:-src)?\s+\[[^\]]*\])([^\s])`)
)

// repairAptListLine returns a one-line entry without the mistakes that come from copying it from a web page.
// It returns "" if it changed nothing, or if apt would still reject the line.
func repairAptListLine(raw string) string {
	line := strings.Join(text.Fields(text.ReplaceOddCharacters(raw)), " ")
	line = noBlankBeforeOptionsPattern.ReplaceAllString(line, "$1 [")
	if strings.Count(line, "[") == 1 && !strings.Contains(line, "]") {
		line = strings.Replace(line, " http", "] http", 1)
	}
	line = noBlankAfterOptionsPattern.ReplaceAllString(line, "$1 $2")

	entry := parseAptListLine(line)
	switch entry.Problem {
	case problemComponentAfterPathSuite:
		suite := entry.ProblemWord
		if strings.Trim(suite, "./") == "" {
			return ""
		}
		line = strings.Replace(line, " "+suite+" ", " "+strings.TrimRight(suite, "/")+" ", 1)
	case problemNoComponent:
		if carbonioOrPGDGPattern.MatchString(line) {
			line += " main"
		}
	}

	// Parse the repaired line to see whether apt would accept it. The call of detectOptionConflict has no other entry
	// to compare with, and serves only to validate the option signed-by.
	repaired := parseAptListLine(line)
	repaired.detectOptionConflict(map[string]entryOptions{})
	if repaired.Problem != "" || line == raw {
		return ""
	}
	return line
}
