package repository

// An entry is foreign if its URL is not the vendor's own. It may be a mirror with a suite, a component, a key and a
// channel of its own, or belong to somebody else. The right values are unknown, so no command or task may edit it.

import (
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

var (
	// vendorURLPattern matches a URL on a host of Zextras or PostgreSQL, even if its scheme is misspelled or missing.
	vendorURLPattern = lazyregexp.New(
		`(?i)^\W*([\w+]*[:;]?/+)?([^/]*@)?(repo\.zextras\.io|([\w-]+\.)+postgresql\.org)\.?(:\d+)?([^\w.@:-]|$)`)

	// urlInTextPattern matches a URL in text that could not be parsed.
	urlInTextPattern = lazyregexp.New(`[\w+]+:/+\S+`)

	commentPattern = lazyregexp.New(`(?m)(^|\s)#.*`)
)

// ubuntuCodenames are the names of Ubuntu's releases since 14.04.
var ubuntuCodenames = strings.Fields(`trusty utopic vivid wily xenial yakkety zesty artful bionic cosmic disco eoan focal
	groovy hirsute impish jammy kinetic lunar mantic noble oracular plucky questing resolute`)

func isForeignURL(url string) bool { return !vendorURLPattern.MatchString(url) }

// containsForeignURL reports whether the text has a foreign URL outside its comments.
func containsForeignURL(text string) bool {
	return slices.ContainsFunc(urlInTextPattern.FindAllString(commentPattern.ReplaceAllString(text, ""), -1), isForeignURL)
}

// isForeign reports whether any URL of the entry is neither Zextras' nor PostgreSQL's.
func (e repoEntry) isForeign() bool {
	if e.Problem != "" {
		return containsForeignURL(e.Raw + "\n" + strings.Join(e.URIs, " "))
	}

	urls := e.URIs
	if i := slices.IndexFunc(urls, startsLikeComment); i >= 0 {
		urls = urls[:i]
	}
	return slices.ContainsFunc(urls, isForeignURL)
}

// releaseSuites returns the suites that must match the system's release. A mirror may name its suites freely, so only
// those count that are an Ubuntu codename followed by suffix.
func (e repoEntry) releaseSuites(suffix string) []string {
	return xslices.Filter(e.Suites, func(suite string) bool {
		return !e.isForeign() || slices.Contains(ubuntuCodenames, strings.TrimSuffix(suite, suffix))
	})
}

// markOtherVendors marks the foreign entries that stand beside a vendor's own entry, and whose URL, suite and ID do not
// name that vendor. It leaves out the entries at the given locations, which apt knows to offer Carbonio.
func markOtherVendors(entries []repoEntry, offeringCarbonio []string) {
	own := xslices.Filter(entries, func(entry repoEntry) bool {
		return entry.providesCarbonioOrPostgres() && len(entry.URIs) > 0 && !entry.isForeign()
	})

	for i, entry := range entries {
		// The first line is left out, because it may name the vendor's keyring.
		names := repoEntry{ID: entry.ID, URIs: entry.URIs, Suites: entry.Suites}
		if entry.isForeign() && !names.mentionsAnyKeyword("zextras", "postgresql", "pgdg") {
			entries[i].isOtherVendor = slices.ContainsFunc(own, entry.isOfSameVendor) && !slices.Contains(offeringCarbonio, entry.String())
		}
	}
}

// editsForeignEntry reports whether the action would change or disable a foreign entry in a recorded file.
// Every edit of an entry must pass this test, through automate, propose or guard.
// It examines what the action matches, because an edit that is meant for one entry may reach others.
func (n nodeSources) editsForeignEntry(action checks.Action) bool {
	switch action := action.(type) {
	case sequence:
		return slices.ContainsFunc(action, func(step checks.AutomatableAction) bool { return n.editsForeignEntry(step) })
	case substitution:
		return action.pattern != "" && n.matchesForeignEntry(action.path, action.pattern)
	case commentOutStrayLines:
		return slices.ContainsFunc(n.entries, func(e repoEntry) bool { return e.File == action.path && !isListEntry(e.Raw) && e.isForeign() })
	case disableFile:
		return n.matchesForeignEntry(action.path, "")
	case fix.RepairEncoding:
		return n.matchesForeignEntry(action.Path, `[^\t -~]`)
	case setDNFOption:
		return slices.ContainsFunc(n.entries, func(e repoEntry) bool { return e.ID == action.repoID && e.isForeign() })
	}
	return false
}

// matchesForeignEntry reports whether the pattern matches a line of a foreign entry in a recorded file.
func (n nodeSources) matchesForeignEntry(file, pattern string) bool {
	i := slices.IndexFunc(n.Files, func(other sourceFile) bool { return other.Path == file })
	if i < 0 {
		return false
	}
	matcher, err := regexp.Compile(pattern)
	if err != nil {
		return true
	}

	var current repoEntry
	entries := xslices.Filter(n.entries, func(entry repoEntry) bool { return entry.File == file })
	for index, line := range strings.Split(n.Files[i].Text, "\n") {
		for len(entries) > 0 && entries[0].Line <= index+1 {
			current, entries = entries[0], entries[1:]
		}
		if matcher.MatchString(line) && (current.isForeign() || containsForeignURL(line)) {
			return true
		}
	}
	return false
}

// guard returns the action, or a refused one if it would edit a foreign entry.
func (n nodeSources) guard(action checks.Action) checks.Action {
	if n.editsForeignEntry(action) {
		return substitution{}
	}
	return action
}

// foreignEntryAdvice returns a sentence about a foreign entry, with the condition under which it applies.
func foreignEntryAdvice(sentence checks.Remedy) checks.Remedy {
	return checks.Fixf("This repository does not use the vendor's URL, so make sure that the following advice applies " +
		"before you use it.").Then(sentence)
}

// foreignKeyAdvice is the remedy for the key of a foreign entry.
var foreignKeyAdvice = checks.Fixf("If the entry is for a mirror, find out which key signs the mirror, and use that key in " +
	"the entry.")
