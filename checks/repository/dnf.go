package repository

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"carbonio-check/internal/read/dnfconf"
)

// parseRepoFile returns the repositories in a .repo file (dnf.conf(5)).
// If the file has a syntax error, every entry carries that error, because dnf ignores the whole file.
func parseRepoFile(content string) []repoEntry {
	sections, problem, problemLine := dnfconf.Parse(content)

	var entries []repoEntry
	for _, section := range sections {
		if section.ID != "main" {
			entries = append(entries, entryFromSection(section))
		}
	}
	if problem == "" {
		return entries
	}

	if len(entries) == 0 {
		entries = []repoEntry{{}}
	}
	raw := strings.TrimRight(strings.Split(content, "\n")[problemLine-1], "\r")
	for i := range entries {
		entries[i].Line = problemLine
		entries[i].Raw = raw
		entries[i].Problem = entryProblem(problem)
	}
	return entries
}

// repoIDCharacters are the characters that dnf allows in a repository ID.
const repoIDCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:"

// entryFromSection returns the repository that dnf makes of a section.
func entryFromSection(section dnfconf.Section) repoEntry {
	options := entryOptions{}
	for name, value := range section.Options {
		options[name] = dnfconf.Unquote(value)
	}

	entry := repoEntry{
		ID:       section.ID,
		Line:     section.Line,
		Raw:      section.Header,
		URIs:     dnfconf.SplitList(strings.Join([]string{options["baseurl"], options["mirrorlist"], options["metalink"]}, " ")),
		Keys:     dnfconf.SplitList(options["gpgkey"]),
		Disabled: parseDNFBool(options["enabled"]) == "no",
		Unsigned: parseDNFBool(options["gpgcheck"]) != "yes" && parseDNFBool(options["repo_gpgcheck"]) != "yes",
		options:  options,
	}
	for i, uri := range entry.URIs {
		if strings.HasPrefix(uri, "/") {
			entry.URIs[i] = "file://" + uri
		}
	}

	switch {
	case strings.Trim(section.ID, repoIDCharacters) != "":
		entry.Problem, entry.ProblemWord = problemBadSectionName, section.ID
	case !entry.Disabled && len(entry.URIs) == 0:
		entry.Problem = problemNoBaseURL
	}
	return entry
}

// parseDNFBool returns "yes" or "no" as dnf reads the word. It returns "" for any other word, for which dnf keeps the
// option's default.
func parseDNFBool(word string) string {
	switch value, isValid := dnfconf.ParseBool(word); {
	case !isValid:
		return ""
	case value:
		return "yes"
	}
	return "no"
}

// parseRepoFiles returns the repositories of all .repo files, in the order in which dnf reads them.
// Of two repositories with the same ID, dnf uses the first.
func parseRepoFiles(files []sourceFile) []repoEntry {
	files = slices.Clone(files)
	slices.SortStableFunc(files, func(a, b sourceFile) int {
		return cmp.Or(
			cmp.Compare(slices.Index(dnfconf.DefaultReposDirs, path.Dir(a.Path)), slices.Index(dnfconf.DefaultReposDirs, path.Dir(b.Path))),
			cmp.Compare(strings.TrimSuffix(a.Path, ".repo"), strings.TrimSuffix(b.Path, ".repo")),
		)
	})

	var entries []repoEntry
	locationByID := map[string]string{}
	for _, file := range files {
		for _, entry := range parseSourceFile(file.Path, file.Text) {
			if entry.Problem == "" {
				if first, isDuplicate := locationByID[entry.ID]; isDuplicate {
					entry.Problem, entry.ProblemWord = problemDuplicateID, first
				} else {
					locationByID[entry.ID] = entry.String()
				}
			}
			entries = append(entries, entry)
		}
	}
	return entries
}
