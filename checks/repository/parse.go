package repository

import (
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
)

// An entry is one repository as a file of apt or dnf describes it.
type entry struct {
	File       string
	Line       int
	Raw        string // its first line
	ID         string // dnf: the name of its section
	Source     bool   // deb-src only: nothing is installed from it
	URIs       []string
	Suites     []string // apt
	Components []string // apt
	Arches     []string // apt: only for these; nil: for the system's own
	Keys       []string // signed-by, gpgkey
	Unsigned   bool     // trusted=yes, or no gpgcheck of any kind
	Disabled   bool
	Problem    problem // why the package manager does not understand it
	Word       string  // the word that it does not understand
	Rival      string  // the entry that says something else of the same archive

	options options
}

// String is an entry as a person names it: "/etc/apt/sources.list:3".
func (e entry) String() string { return fmt.Sprintf("%s:%d", e.File, e.Line) }

// A problem is why a package manager does not understand an entry.
type problem string

// The problems of apt: the first one stops it, and it reads no list at all.
const (
	byteOrderMark     problem = "bom"
	unknownType       problem = "type"
	unclosedOptions   problem = "unclosed-options"
	touchingBracket   problem = "touching-bracket"
	badOption         problem = "option"
	tooFewWords       problem = "too-few-words"
	notURL            problem = "url"
	noURL             problem = "no-url"
	noSuite           problem = "no-suite"
	noComponent       problem = "no-component"
	pathWithComponent problem = "path-with-component"
	notField          problem = "field"
	noTypes           problem = "no-types"
	badSignedBy       problem = "signed-by"
	conflicting       problem = "conflict"
)

// The problems of an entry that apt reads, and cannot or may not be able to fetch.
const (
	noMethod    problem = "no-method"
	addedMethod problem = "added-method"
)

// flawed is the problem of an entry that is not what it looks like.
const flawed problem = "flaw"

// The problems of dnf: it leaves out the file, or the section.
const (
	unclosedSection   problem = "unclosed-section"
	emptySection      problem = "empty-section"
	textBehindSection problem = "text-behind-section"
	noSection         problem = "no-section"
	strayIndent       problem = "indent"
	notOption         problem = "not-option"
	badSection        problem = "section"
	noBaseURL         problem = "no-baseurl"
	listedTwice       problem = "listed-twice"
)

// The problems that only the package manager itself knows of.
const (
	notUnderstood problem = "not-understood"
	notRead       problem = "not-read"
	newSyntax     problem = "new-syntax"
	tooMany       problem = "too-many"
)

// meanings are the problems in words; %s is the word that is not understood.
var meanings = map[problem]string{
	byteOrderMark:     "it begins with a byte order mark, which the package manager takes as part of the first word",
	unknownType:       "the entry does not begin with deb or deb-src but with %s",
	unclosedOptions:   "the options are missing their closing bracket",
	touchingBracket:   "there must be a blank between the closing bracket and the URL",
	badOption:         "the option %s is not of the form name=value",
	tooFewWords:       "the line needs a URL, a suite and components",
	notURL:            "%s is not a URL",
	noURL:             "there is no URL",
	noSuite:           "there is no suite",
	noComponent:       "there is no component after the suite: main is missing",
	pathWithComponent: "the suite %s ends with a slash, which makes it a path, and a path has no components",
	notField:          "a line is not of the form Name: value",
	noTypes:           "there is no field Types",
	badSignedBy:       "signed-by is neither a path nor a fingerprint of 40 hexadecimal digits: %s",
	conflicting:       "another entry for the same URL and suite has another value of %s",
	noMethod:          "apt has no method for a URL that begins with %s",
	addedMethod:       "only apt knows whether it has the method %s, and it could not be asked",
	flawed:            "it has %s",
	unclosedSection:   "the section is missing its closing bracket",
	emptySection:      "the section has no name",
	textBehindSection: "there is text after the closing bracket of the section",
	noSection:         "the file does not begin with a [section]",
	strayIndent:       "the line is indented, but continues nothing",
	notOption:         "the line is not of the form key=value",
	badSection:        "the name of the section may not contain all of these characters: %s",
	noBaseURL:         "there is no baseurl",
	tooMany:           fmt.Sprintf("the file has more than %d entries, which are not all read", maxEntries),
	newSyntax:         "apt understands it, but carbonio-check does not",
	notUnderstood:     "apt does not understand it",
	notRead:           "the package manager does not read it, although it understands it: its own configuration names other files",
	listedTwice:       "another repository has the same name, and dnf ignores this one: %s",
}

// about is the problem in words.
func (p problem) about(word string) string {
	if m := meanings[p]; strings.Contains(m, "%s") {
		return fmt.Sprintf(m, clip(word))
	}
	return meanings[p]
}

// undecided says whether the problem is ours, and the package manager may have none.
func (p problem) undecided() bool { return p == newSyntax || p == tooMany || p == addedMethod }

// maxEntries bounds what is read of one file. A real one has a dozen entries.
const maxEntries = 1000

// parse reads a file of either package manager, by the extension it goes by.
func parse(file, text string) []entry {
	var out []entry
	switch path.Ext(file) {
	case ".list":
		out = parseList(text)
	case ".sources":
		out = parseSources(text)
	case ".repo":
		out = parseRepo(text)
	}
	if len(out) > maxEntries {
		out = append(out[:maxEntries], entry{Line: out[maxEntries].Line, Problem: tooMany})
	}
	for i := range out {
		e := &out[i]
		if e.File = file; path.Ext(file) != ".repo" {
			e.Arches, e.Keys, e.Unsigned = e.options.arches(), keys(e.options["signed-by"]), aptBool(e.options["trusted"]) == "yes"
		}
	}
	return out
}

// words splits a list of dnf or of apt's options.
func words(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(" ,\n", r) })
}

// ofPostgres says whether the entry is one of the PostgreSQL project (PGDG).
func (e entry) ofPostgres() bool {
	return e.mentions("postgresql.org", "-pgdg") || named(e.File, "pgdg")
}

// ofCarbonio says whether the entry is Carbonio's. Customers have had hosts of
// their own, and mirrors are common: the name of the file counts as well.
func (e entry) ofCarbonio() bool {
	return !e.ofPostgres() && (e.mentions("zextras") || named(e.File, "zextras", "carbonio"))
}

func (e entry) mentions(words ...string) bool {
	all := strings.ToLower(strings.Join(slices.Concat([]string{e.Raw, e.ID}, e.URIs, e.Suites), " "))
	return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(all, w) })
}

func named(file string, words ...string) bool {
	base := strings.ToLower(path.Base(file))
	return slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(base, w) })
}

// The channels of Carbonio's repository.
const (
	release = "release"
	rc      = "rc"
)

// channels are the segments of the URLs' paths that name the channel: the first
// one on Zextras' own host, and on any other the one that is called like one. A URL
// that names none is "".
func (e entry) channels() []string {
	var out []string
	for _, raw := range e.URIs {
		if strings.HasPrefix(raw, "#") { // meant as a comment, as repository.syntax says
			break
		}
		out = append(out, channelOf(raw))
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func channelOf(raw string) string {
	u, err := url.Parse("https://" + placeOf(raw)) // a login is left out, and what stands for it is none
	if err != nil {
		return ""
	}
	segments := strings.Split(strings.Trim(u.Path, "/"), "/")
	for _, s := range segments {
		if s == release || s == rc {
			return s
		}
	}
	if strings.HasSuffix(u.Hostname(), "zextras.io") {
		return segments[0]
	}
	return ""
}

// isFingerprint says whether a signed-by names a key of apt's own keyring.
func isFingerprint(key string) bool { return fingerprint.MatchString(strings.ToUpper(key)) }
