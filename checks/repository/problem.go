package repository

import (
	"fmt"
	"strings"

	"carbonio-check/internal/dnfconf"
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
	problemByteOrderMark:           "it begins with a byte order mark, which the package manager takes as part of the first word",
	problemUnknownType:             "the entry does not begin with deb or deb-src but with %s",
	problemUnclosedOptions:         "the options are missing their closing bracket",
	problemNoBlankAfterBracket:     "there must be a blank between the closing bracket and the URL",
	problemBadOption:               "the option %s is not of the form name=value",
	problemTooFewWords:             "the line needs a URL, a suite and components",
	problemNotURL:                  "%s is not a URL",
	problemNoURL:                   "there is no URL",
	problemNoSuite:                 "there is no suite",
	problemNoComponent:             "there is no component after the suite: main is missing",
	problemComponentAfterPathSuite: "the suite %s ends with a slash, which makes it a path, and a path has no components",
	problemMalformedField:          "a line is not of the form Name: value",
	problemNoTypesField:            "there is no field Types",
	problemBadSignedBy:             "signed-by is neither a path nor a fingerprint of 40 hexadecimal digits: %s",
	problemConflictingOptions:      "another entry for the same URL and suite has another value of %s",
	problemNoDownloadMethod:        "apt has no method for a URL that begins with %s",
	problemOptionalDownloadMethod:  "only apt knows whether it has the method %s, and it could not be asked",
	problemEncodingFlaw:            "it has %s",
	problemUnclosedSection:         "the section is missing its closing bracket",
	problemEmptySection:            "the section has no name",
	problemTextAfterSection:        "there is text after the closing bracket of the section",
	problemNoSection:               "the file does not begin with a [section]",
	problemStrayIndent:             "the line is indented, but continues nothing",
	problemMalformedOptionLine:     "the line is not of the form key=value",
	problemBadSectionName:          "the name of the section may not contain all of these characters: %s",
	problemNoBaseURL:               "there is no baseurl",
	problemTooManyEntries:          fmt.Sprintf("the file has more than %d entries, which are not all read", maxEntriesPerFile),
	problemSyntaxOnlyAptKnows:      "apt understands it, but carbonio-check does not",
	problemRejectedByApt:           "apt does not understand it",
	problemNotReadByManager:        "the package manager does not read it, although it understands it: its own configuration names other files",
	problemDuplicateID:             "another repository has the same name, and dnf ignores this one: %s",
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
