package repository

import (
	"cmp"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// parseAptLists returns the entries of all source lists, in the order in which apt reads them. It follows
// pkgSourceList::ReadMainList in https://salsa.debian.org/apt-team/apt/-/blob/main/apt-pkg/sourcelist.cc.
//
// apt stops at a file's first entry with a problem. The later entries are still returned, to show which repositories
// the administrator meant to use, but they are not tested for conflicts.
func parseAptLists(files []sourceFile) []repoEntry {
	files = slices.Clone(files)
	slices.SortStableFunc(files, func(a, b sourceFile) int {
		return cmp.Or(cmp.Compare(path.Dir(a.Path), path.Dir(b.Path)), cmp.Compare(a.Path, b.Path))
	})

	var entries []repoEntry
	optionsByArchive := map[string]entryOptions{}
	for _, file := range files {
		fileEntries := parseSourceFile(file.Path, file.Text)
		for i := range fileEntries {
			fileEntries[i].detectOptionConflict(optionsByArchive)
			if fileEntries[i].Problem != "" {
				break
			}
		}
		entries = append(entries, fileEntries...)
	}
	return entries
}

// validateAptFields returns the first problem with the entry's URIs, suites and components, and the offending word.
func (e repoEntry) validateAptFields() (entryProblem, string) {
	switch {
	case len(e.URIs) == 0:
		return problemNoURL, ""
	case len(e.Suites) == 0:
		return problemNoSuite, ""
	case !strings.Contains(e.URIs[0], ":"):
		return problemNotURL, e.URIs[0]
	}

	for _, suite := range e.Suites {
		isExactPath := strings.HasSuffix(suite, "/")
		if isExactPath && len(e.Components) > 0 {
			return problemComponentAfterPathSuite, suite
		}
		if !isExactPath && len(e.Components) == 0 {
			return problemNoComponent, ""
		}
	}

	for _, uri := range e.URIs {
		if !strings.Contains(uri, ":") {
			return problemNotURL, uri
		}
	}
	return "", ""
}

// parseAptBool returns "yes" or "no" as apt's StringToBool reads the word, or "" if the word is neither.
func parseAptBool(word string) string {
	word = strings.ToLower(word)
	switch {
	case slices.Contains([]string{"no", "false", "without", "off", "disable"}, word),
		aptNumericFalsePattern.MatchString(word):
		return "no"
	case slices.Contains([]string{"yes", "true", "with", "on", "enable"}, word), aptNumericTruePattern.MatchString(word):
		return "yes"
	}
	return ""
}

var (
	aptNumericFalsePattern = lazyregexp.New(`^[+-]?(0x)?0+$`)
	aptNumericTruePattern  = lazyregexp.New(`^\+?(0x)?0*1$`)
	leadingDigitsPattern   = lazyregexp.New(`^\d*`)
	keyFingerprintPattern  = lazyregexp.New(`^[0-9A-F]{40}!?$`)
)

// architectures returns the architectures that apt fetches for an entry with these options.
// It returns nil if no option selects any, in which case apt uses the system's architecture.
func (o entryOptions) architectures() []string {
	base, hasBase := o["arch"]
	added, removed := o["arch+"], o["arch-"]
	if !hasBase && added == "" && removed == "" {
		return nil
	}

	if !hasBase {
		base = "amd64"
	}
	return slices.DeleteFunc(splitList(base+","+added), func(arch string) bool {
		return slices.Contains(splitList(removed), arch)
	})
}

// detectOptionConflict sets e.Problem if the entry's options contradict an earlier entry for the same archive. An
// archive is a URL, without its scheme and login, together with a suite.
// optionsByArchive holds the options of the earlier entries, and the method adds this entry's options to that map.
// apt 2.0 to 2.8 accept an entry without a signing key followed by an entry with a key, but reject the opposite order.
// The method follows debSLTypeDebian::CreateItemInternal in
// https://salsa.debian.org/apt-team/apt/-/blob/main/apt-pkg/deb/debmetaindex.cc.
func (e *repoEntry) detectOptionConflict(optionsByArchive map[string]entryOptions) {
	// Each repository has a map of its apt options. firstEntryKey is an extra key of our own in that map.
	// Its value is the file and line where the repository is first defined.
	const firstEntryKey = "first"

	if e.Problem != "" || e.Disabled {
		return
	}

	current := e.archiveOptions()
	if signedBy := e.options["signed-by"]; signedBy != "" && current["signed-by"] == "" {
		e.Problem, e.ProblemWord = problemBadSignedBy, signedBy
		return
	}

	for _, archive := range e.archiveIdentifiers() {
		earlier, isKnown := optionsByArchive[archive]
		if !isKnown {
			optionsByArchive[archive] = maps.Clone(current)
			optionsByArchive[archive][firstEntryKey] = e.String()
			continue
		}

		if earlier["signed-by"] == "" && current["signed-by"] != "" {
			e.ConflictsWith = earlier[firstEntryKey]
		}
		if option := mergeArchiveOptions(earlier, current); option != "" {
			e.Problem, e.ProblemWord = problemConflictingOptions, option
			e.ConflictsWith = earlier[firstEntryKey]
			return
		}
	}
}

// mergeArchiveOptions compares the options of two apt entries for the same URL and suite. It returns the name of the
// first option in which the entries conflict, or "".
// apt lets the later entry add a few options that the earlier entry lacks, such as signed-by. Such an option is no
// conflict, and is copied into the map earlier.
func mergeArchiveOptions(earlier, later entryOptions) (conflictingOption string) {
	for _, name := range slices.Sorted(maps.Keys(later)) {
		if earlier[name] == later[name] {
			continue
		}

		mayBeSetLater := name == "signed-by" || strings.Contains(name, "-max") || strings.HasSuffix(name, "-min")
		if earlier[name] != "" || !mayBeSetLater {
			return name
		}
		earlier[name] = later[name]
	}
	return ""
}

// archiveOptions returns the entry's options that apply to a whole archive, in the form in which apt compares them.
func (e *repoEntry) archiveOptions() entryOptions {
	normalized := entryOptions{"signed-by": normalizeSignedBy(e.options["signed-by"])}

	// For these options, "no" is the same as no value.
	for _, name := range []string{"allow-insecure", "allow-weak", "allow-downgrade-to-insecure"} {
		normalized[name] = strings.TrimPrefix(parseAptBool(e.options[name]), "no")
	}

	// These options have three states: "yes", "no" and unset.
	for _, name := range []string{"trusted", "check-valid-until", "check-date"} {
		normalized[name] = ""
		if value, isSet := e.options[name]; isSet {
			normalized[name] = cmp.Or(parseAptBool(value), "no")
		}
	}

	for _, name := range []string{"valid-until-max", "valid-until-min", "date-max-future"} {
		normalized[name] = strings.TrimLeft(leadingDigitsPattern.FindString(e.options[name]), "0")
	}
	return normalized
}

// maxArchivesPerEntry limits the combinations of URL and suite in one entry. A real entry has only a few.
const maxArchivesPerEntry = 100

// archiveIdentifiers returns a string for each combination of the entry's URLs and suites, such as
// "host/path/dists/noble/".
// apt treats entries with the same string as one archive.
func (e repoEntry) archiveIdentifiers() []string {
	var keys []string
	for _, uri := range e.URIs {
		for _, suite := range e.Suites {
			if len(keys) == maxArchivesPerEntry {
				return keys
			}

			dir := suite
			if !strings.HasSuffix(suite, "/") {
				dir = "dists/" + suite + "/"
			}
			keys = append(keys, stripSchemeAndLogin(strings.TrimSuffix(uri, "/")+"/"+strings.TrimPrefix(dir, "/")))
		}
	}
	return keys
}

// stripSchemeAndLogin returns the host and path of a URL, with percent escapes and apt's $(ARCH) expanded.
func stripSchemeAndLogin(uri string) string {
	// apt percent-encodes the URLs that it prints.
	if unescaped, err := url.PathUnescape(uri); err == nil {
		uri = unescaped
	}

	_, location, _ := strings.Cut(strings.ReplaceAll(uri, "$(ARCH)", "amd64"), ":")
	authorityAndPath, hasAuthority := strings.CutPrefix(location, "//")
	if !hasAuthority {
		return location
	}

	authority, rest, _ := strings.Cut(authorityAndPath, "/")
	return authority[strings.LastIndex(authority, "@")+1:] + "/" + rest
}

// normalizeSignedBy returns a value of signed-by in the form in which apt compares it (NormalizeSignedBy in apt).
// It returns "" unless the value is an embedded key or a list of paths and fingerprints.
func normalizeSignedBy(signedBy string) string {
	if strings.Contains(signedBy, armourHeader) {
		return unfoldEmbeddedKey(signedBy)
	}

	keys := splitSignedBy(signedBy)
	for i, key := range keys {
		if strings.HasPrefix(key, "/") {
			continue
		}
		if !isFingerprint(key) {
			return ""
		}
		keys[i] = strings.ToUpper(key)
	}
	return strings.Join(keys, ",")
}

// isFingerprint reports whether a value of signed-by is a fingerprint, which names a key in apt's system-wide keyring.
func isFingerprint(key string) bool { return keyFingerprintPattern.MatchString(strings.ToUpper(key)) }

// embeddedKeyMarker is stored in repoEntry.Keys instead of a path if a .sources file contains the signing key itself.
const embeddedKeyMarker = "in the file itself"

// splitSignedBy returns the paths and fingerprints in a value of signed-by, or embeddedKeyMarker for an embedded key.
func splitSignedBy(signedBy string) []string {
	if strings.Contains(signedBy, armourHeader) {
		return []string{embeddedKeyMarker}
	}
	return strings.FieldsFunc(signedBy, func(r rune) bool { return r == ',' || text.IsBlank(r) })
}

// unfoldEmbeddedKey returns a key from a deb822 field without the indentation, and with "." turned into blank lines.
func unfoldEmbeddedKey(signedBy string) string {
	lines := xslices.Map(strings.Split(signedBy, "\n"), text.TrimBlanks)
	for i, line := range lines {
		if line == "." {
			lines[i] = ""
		}
	}
	return strings.Join(lines, "\n")
}

// isSpaceByte reports whether c is white space according to isspace(3) in the C locale.
func isSpaceByte(c byte) bool { return text.IsBlank(rune(c)) }
