package repository

import (
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	"carbonio-check/internal/read/dnfconf"
	"carbonio-check/internal/x/xslices"
)

// A repoEntry is the definition of one repository in a configuration file of apt or dnf.
type repoEntry struct {
	File string
	Line int
	// Raw is the first line of the entry, as it is written in the file.
	Raw string
	// ID is the name of the entry's section in a .repo file. It is empty for apt.
	ID string
	// SourceOnly is set for a deb-src entry, from which no package is installed.
	SourceOnly bool
	URIs       []string
	Suites     []string
	Components []string
	// Arches lists the architectures to which apt limits the entry. It is nil for the system's own architecture.
	Arches []string
	// Keys holds the values of apt's option signed-by or dnf's option gpgkey.
	Keys []string
	// Unsigned is set if signatures are not verified: apt has trusted=yes, or dnf has no kind of gpgcheck.
	Unsigned bool
	Disabled bool
	// Problem is the reason why the package manager cannot use the entry.
	Problem entryProblem
	// ProblemWord is the offending word of the entry, which the error message quotes.
	ProblemWord string
	// ConflictsWith is the location of an earlier entry that sets other options for the same URL and suite.
	ConflictsWith string

	options entryOptions
	// isOtherVendor is set if the entry only shares a file or a key with Carbonio's or PostgreSQL's.
	isOtherVendor bool
}

// entryOptions maps an entry's option names to their values.
// For apt the names are those of the one-line format, such as "arch", "arch+" and "signed-by".
type entryOptions map[string]string

// String returns the entry's location, such as "/etc/apt/sources.list:3".
func (e repoEntry) String() string { return fmt.Sprintf("%s:%d", e.File, e.Line) }

// maxEntriesPerFile limits the entries that are parsed in one file. A real file has about a dozen.
const maxEntriesPerFile = dnfconf.MaxSections

// parseSourceFile returns the entries in a file of apt or dnf. The file's extension selects the format.
func parseSourceFile(file, content string) []repoEntry {
	var entries []repoEntry
	switch path.Ext(file) {
	case ".list":
		entries = parseOneLineAptList(content)
	case ".sources":
		entries = parseDeb822(content)
	case ".repo":
		entries = parseRepoFile(content)
	}

	if len(entries) > maxEntriesPerFile {
		overflow := repoEntry{Line: entries[maxEntriesPerFile].Line, Problem: problemTooManyEntries}
		entries = append(entries[:maxEntriesPerFile], overflow)
	}

	for i := range entries {
		entry := &entries[i]
		entry.File = file
		if !isRepoFile(file) {
			entry.Arches = entry.options.architectures()
			entry.Keys = splitSignedBy(entry.options["signed-by"])
			entry.Unsigned = parseAptBool(entry.options["trusted"]) == "yes"
		}
	}
	return entries
}

// isRepoFile reports whether file is one of dnf's .repo files.
func isRepoFile(file string) bool { return path.Ext(file) == ".repo" }

// isOneLineList reports whether file has apt's one-line format, as opposed to the deb822 format.
func isOneLineList(file string) bool { return path.Ext(file) == ".list" }

// splitList returns the items of a value in an apt entry that are separated by spaces, commas or newlines.
func splitList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(" ,\n", r) })
}

// isPostgres reports whether the entry belongs to the PostgreSQL project (PGDG).
func (e repoEntry) isPostgres() bool {
	return !e.isOtherVendor && (e.mentionsAnyKeyword("postgresql.org", "-pgdg") || isNamedAfterPGDG(e.File))
}

// isCarbonio reports whether the entry is for Carbonio's repository.
// The file name counts too, because mirrors are common and some customers have had repository hosts of their own.
func (e repoEntry) isCarbonio() bool {
	return !e.isOtherVendor && !e.isPostgres() && (e.mentionsAnyKeyword("zextras") || isNamedAfterCarbonio(e.File))
}

// isOfSameVendor reports whether both entries are Carbonio's, both PostgreSQL's, or both neither.
func (e repoEntry) isOfSameVendor(other repoEntry) bool {
	return e.isCarbonio() == other.isCarbonio() && e.isPostgres() == other.isPostgres()
}

// providesPackages reports whether the entry is enabled and is meant for binary packages.
func (e repoEntry) providesPackages() bool { return !e.Disabled && !e.SourceOnly }

// providesCarbonioOrPostgres reports whether the entry is meant to provide Carbonio's or PostgreSQL's packages.
func (e repoEntry) providesCarbonioOrPostgres() bool {
	return e.providesPackages() && (e.isCarbonio() || e.isPostgres())
}

// includesAMD64 reports whether apt fetches the entry for amd64, which is assumed to be the system's architecture.
func (e repoEntry) includesAMD64() bool { return e.Arches == nil || slices.Contains(e.Arches, "amd64") }

// mentionsAnyKeyword reports whether the entry's first line, ID, URIs or suites contain one of the lower-case keywords.
func (e repoEntry) mentionsAnyKeyword(keywords ...string) bool {
	searched := strings.ToLower(strings.Join(slices.Concat([]string{e.Raw, e.ID}, e.URIs, e.Suites), " "))
	return slices.ContainsFunc(keywords, func(keyword string) bool { return strings.Contains(searched, keyword) })
}

func isNamedAfterCarbonio(file string) bool {
	name := strings.ToLower(path.Base(file))
	return strings.HasPrefix(name, "zextras") || strings.HasPrefix(name, "carbonio")
}

func isNamedAfterPGDG(file string) bool {
	return strings.HasPrefix(strings.ToLower(path.Base(file)), "pgdg")
}

// These are the channels of Carbonio's repository.
const (
	channelRelease = "release"
	channelRC      = "rc"
	// channelUnnamed stands for the channel of a URL that names none, such as a mirror's.
	channelUnnamed = "unnamed"
)

// channelTitle returns a channel's name for a sentence. Carbonio's manual writes its two channels in capitals.
func channelTitle(channel string) string {
	if channel == channelRelease || channel == channelRC {
		return strings.ToUpper(channel)
	}
	return channel
}

// describeSetChannel returns what an entry is set to, such as "the RC channel". A name that differs from a real one only by
// its capitals would read like that channel, so it is shown as a part of the URL.
func describeSetChannel(channel string) string {
	if lower := strings.ToLower(channel); lower != channel && channelTitle(lower) != lower {
		return fmt.Sprintf("the path /%s/ (the channel's path is /%s/)", channel, lower)
	}
	return "the " + channelTitle(truncateQuotedText(channel)) + " channel"
}

// channels returns the distinct channels of the entry's URLs, sorted. A URL without a channel contributes "".
func (e repoEntry) channels() []string {
	var channels []string
	for _, uri := range e.URIs {
		// A "URL" that begins with "#" was meant to start a comment, so the remaining words are ignored.
		// The check "repository.syntax" reports that mistake.
		if strings.HasPrefix(uri, "#") {
			break
		}
		channels = append(channels, channelInURL(uri))
	}
	return xslices.SortedUnique(channels)
}

// channelInURL returns the path segment "release" or "rc". If there is neither, it returns the first path segment for
// Zextras' own hosts, and "" for any other host.
func channelInURL(uri string) string {
	// The login is removed first, because its redacted form is not valid in a URL.
	parsed, err := url.Parse("https://" + stripSchemeAndLogin(uri))
	if err != nil {
		return ""
	}

	segments := strings.Split(strings.Trim(parsed.Path, "/"), "/")
	for _, segment := range segments {
		if segment == channelRelease || segment == channelRC {
			return segment
		}
	}

	if strings.HasSuffix(parsed.Hostname(), "zextras.io") {
		return segments[0]
	}
	return ""
}

// maxQuoteBytes limits the text that a finding quotes from a file.
const maxQuoteBytes = 200

// truncateQuotedText returns text from a file, shortened so that a finding can quote it.
func truncateQuotedText(s string) string {
	if len(s) > maxQuoteBytes {
		return strings.ToValidUTF8(s[:maxQuoteBytes], "") + "…"
	}
	return s
}
