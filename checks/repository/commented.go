package repository

// This file finds a Carbonio entry that is commented out. It shows the channel from which the node was installed, and a new
// entry with another channel would mix the two.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// maxCommentedEntries limits what is recorded. A real file has at most one for each channel.
const maxCommentedEntries = 4

// findCommentedEntries returns the comments of a file that are Carbonio's entries and nothing else, because any other word
// could be a password.
func findCommentedEntries(file, content string) string {
	if !isOneLineList(file) {
		return ""
	}

	var found []string
	for line := range strings.Lines(content) {
		comment, isComment := strings.CutPrefix(strings.TrimSpace(line), "#")
		if !isComment || !strings.Contains(comment, "zextras") || len(found) == maxCommentedEntries {
			continue
		}

		for _, entry := range parseSourceFile(file, stripSecrets(file, strings.TrimLeft(comment, "# \t"))) {
			if entry.Problem == "" && entry.providesPackages() && !entry.isForeign() && slices.Equal(entry.Components, []string{"main"}) {
				found = append(found, entry.Raw)
			}
		}
	}
	return strings.Join(found, "\n")
}

func (f sourceFile) commentedEntries() []repoEntry {
	return parseSourceFile(f.Path, f.CommentedEntries)
}

// withCommentedEntries returns the finding on a file without an enabled entry, with those that it has as comments.
func (n nodeSources) withCommentedEntries(finding checks.Finding, file sourceFile) checks.Finding {
	entries := file.commentedEntries()
	if len(entries) == 0 {
		return finding
	}

	lines := xslices.Map(entries, func(entry repoEntry) string { return "# " + entry.Raw })
	channels := xslices.SortedUnique(slices.Concat(xslices.Map(entries, repoEntry.channels)...))
	finding = finding.Got("%s", multiline.Join(lines)).WithEvidence("channel", "%s", strings.ToUpper(strings.Join(channels, ", ")))

	if len(entries) > 1 || !n.wouldWork(entries[0]) {
		return finding
	}
	sentence := checks.Fixf("Enable the entry for the %s channel in %s, unless it was commented out on purpose.", strings.ToUpper(channels[0]), file.Path)
	return finding.WithRemedy(n.withRefresh(sentence.Do(uncommentLine(file.Path, entries[0].Raw)).Or(sentence)))
}

// wouldWork reports whether an entry fits the platform's channel and the system, and has its key. An upgrade of Ubuntu
// comments out an entry, and may leave the old suite in it.
func (n nodeSources) wouldWork(entry repoEntry) bool {
	hasKey := slices.ContainsFunc(entry.Keys, func(path string) bool {
		key, isRecorded := n.findKeyFile(path)
		return isRecorded && !key.Missing
	})
	return hasKey && n.channel.fits(entry) && !n.isMisplaced(entry) && slices.Equal(entry.Suites, []string{n.osRelease})
}

func uncommentLine(file, raw string) substitution {
	return substitution{
		path:         file,
		pattern:      `^\s*#[# ]*\s*(` + textPattern(raw) + `)` + endOfEntryPattern,
		replacement:  `\1\2`,
		recordedText: "# " + raw,
	}
}
