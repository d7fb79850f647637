package repository

import (
	"fmt"
	"strings"

	"carbonio-check/internal/read/dnfconf"
)

// An entryProblem is a reason why a package manager cannot use an entry.
type entryProblem string

// These are apt's syntax errors. At the first one, apt stops and reads no source list at all.
const (
	problemByteOrderMark           entryProblem = "bom"
	problemUnknownType             entryProblem = "type"
	problemUnclosedOptions         entryProblem = "unclosed-options"
	problemNoBlankAfterBracket     entryProblem = "touching-bracket"
	problemBadOption               entryProblem = "option"
	problemTooFewWords             entryProblem = "too-few-words"
	problemNotURL                  entryProblem = "url"
	problemNoURL                   entryProblem = "no-url"
	problemNoSuite                 entryProblem = "no-suite"
	problemNoComponent             entryProblem = "no-component"
	problemComponentAfterPathSuite entryProblem = "path-with-component"
	problemMalformedField          entryProblem = "field"
	problemNoTypesField            entryProblem = "no-types"
	problemBadSignedBy             entryProblem = "signed-by"
	problemConflictingOptions      entryProblem = "conflict"
)

// These problems mean that an entry's syntax is valid, but apt may be unable to download from its URL scheme.
const (
	problemNoDownloadMethod       entryProblem = "no-method"
	problemOptionalDownloadMethod entryProblem = "added-method"
)

// problemEncodingFlaw means that an invisible character or a wrong encoding changes the meaning of an entry.
const problemEncodingFlaw entryProblem = "flaw"

// These are dnf's syntax errors. dnf ignores the file or the section that has one.
const (
	problemUnclosedSection                  = entryProblem(dnfconf.UnclosedSection)
	problemEmptySection                     = entryProblem(dnfconf.EmptySection)
	problemTextAfterSection                 = entryProblem(dnfconf.TextAfterSection)
	problemNoSection                        = entryProblem(dnfconf.NoSection)
	problemStrayIndent                      = entryProblem(dnfconf.StrayIndent)
	problemMalformedOptionLine              = entryProblem(dnfconf.MalformedOptionLine)
	problemBadSectionName      entryProblem = "section"
	problemNoBaseURL           entryProblem = "no-baseurl"
	problemDuplicateID         entryProblem = "listed-twice"
)

// These problems mean that our parser disagrees with the package manager, or gave up on a file.
const (
	problemRejectedByApt      entryProblem = "not-understood"
	problemNotReadByManager   entryProblem = "not-read"
	problemSyntaxOnlyAptKnows entryProblem = "new-syntax"
	problemTooManyEntries     entryProblem = "too-many"
)

// problemDescriptions holds the message for each problem. A %s in a message stands for the offending word.
var problemDescriptions = map[entryProblem]string{
	problemByteOrderMark: "the file starts with a byte order mark, which the package manager reads as part of " +
		"the first word",
	problemUnknownType:             "the entry starts with %s instead of deb or deb-src",
	problemUnclosedOptions:         "the options are missing their closing bracket",
	problemNoBlankAfterBracket:     "a space is missing between the closing bracket and the URL",
	problemBadOption:               "the option %s does not have the form name=value",
	problemTooFewWords:             "the entry is missing its URL, suite or components",
	problemNotURL:                  "%s is not a URL",
	problemNoURL:                   "the URL is missing",
	problemNoSuite:                 "the suite is missing",
	problemNoComponent:             "the component \"main\" is missing after the suite",
	problemComponentAfterPathSuite: "the suite %s ends with a slash and so cannot have components",
	problemMalformedField:          "a line is not a field name followed by a colon and a value",
	problemNoTypesField:            "the Types field is missing",
	problemBadSignedBy:             "the signed-by value %s is neither a path nor a fingerprint of 40 hexadecimal digits",
	problemConflictingOptions:      "another entry for the same URL and suite has a different value for %s",
	problemNoDownloadMethod:        "the URL scheme %s is not supported",
	problemOptionalDownloadMethod:  "could not run apt to check whether it supports the URL scheme %s",
	problemEncodingFlaw:            "the file has %s",
	problemUnclosedSection:         "the section header is missing its closing bracket",
	problemEmptySection:            "the section has no name",
	problemTextAfterSection:        "there is extra text after the section header",
	problemNoSection:               "a section header is missing",
	problemStrayIndent:             "the text is indented like a continuation line, but no option comes before it",
	problemMalformedOptionLine:     "the text does not have the form key=value",
	problemBadSectionName:          "the section name %s contains an invalid character",
	problemNoBaseURL:               "the baseurl option is missing",
	problemTooManyEntries:          fmt.Sprintf("the file has more than %d entries, so some of them were not checked", maxEntriesPerFile),
	problemSyntaxOnlyAptKnows:      "apt accepts the entry, but carbonio-check cannot parse it",
	problemRejectedByApt:           "a repository entry is invalid",
	problemNotReadByManager:        "the entry is valid, but the package manager is configured to read other files instead",
	problemDuplicateID:             "dnf ignores this repository because its ID is already used at %s",
}

// describe returns the message for the problem, with word as the offending word.
func (p entryProblem) describe(word string) string {
	description := problemDescriptions[p]
	if strings.Contains(description, "%s") {
		return fmt.Sprintf(description, truncateQuotedText(word))
	}
	return description
}

// isLimitOfOurParser reports whether the problem is a limit of carbonio-check, so the package manager may accept the
// entry.
func (p entryProblem) isLimitOfOurParser() bool {
	return p == problemSyntaxOnlyAptKnows || p == problemTooManyEntries || p == problemOptionalDownloadMethod
}
