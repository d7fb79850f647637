package repository

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform/text"
)

// judgedDeb822Fields are the fields of a .sources file that decide which packages apt fetches.
var judgedDeb822Fields = []string{
	"types", "uris", "suites", "components", "architectures", "signed-by", "enabled", "trusted",
}

// findSourceEncodingFlaw returns the first invisible character or encoding problem that changes how the package manager
// reads a source file. It ignores a flaw in a comment, a description or a disabled entry.
func findSourceEncodingFlaw(file, content string) text.EncodingProblem {
	if flaw, _ := text.FindWrongEncodingOrBOM(content); flaw.Encoding != "" {
		return flaw
	}
	if isRepoFile(file) {
		content = text.TrimByteOrderMark(content)
	}
	entries := parseSourceFile(file, content)

	// A NUL byte ends a line for apt, so a file that is full of them shows no entry that could have a flaw.
	if strings.Contains(content, "\x00") && !slices.ContainsFunc(entries, func(e repoEntry) bool { return e.Problem == "" }) {
		flaw, _ := text.FindInvalidUTF8(content)
		return flaw
	}

	// If the lines end with carriage returns alone, the package manager reads the whole file as one line.
	if trimmed := text.TrimBlanks(content); strings.Contains(trimmed, "\r") && !strings.Contains(trimmed, "\n") {
		flaw, _ := text.FindEncodingProblemInLine(1, trimmed)
		return flaw
	}

	for i, line := range strings.Split(content, "\n") {
		line = cutSourceComment(file, line)
		flaw, found := text.FindEncodingProblemInLine(i+1, line)
		if !found || len(entries) == 0 || text.IsBlank(flaw.Char) {
			continue
		}

		entry := entries[entryIndexForLine(entries, flaw.Line)]
		changesEntry := !entry.Disabled && isJudgedSettingLine(file, line)
		breaksSyntax := entry.Problem != "" && !strings.ContainsAny(line, ":=")
		if changesEntry || breaksSyntax {
			return flaw
		}
	}
	return text.EncodingProblem{}
}

// entryIndexForLine returns the index of the entry that contains a line. The entries must be from one file.
func entryIndexForLine(entries []repoEntry, line int) int {
	next, _ := slices.BinarySearchFunc(entries, line+1, func(entry repoEntry, line int) int { return entry.Line - line })
	return max(next-1, 0)
}

// cutSourceComment returns a line of a source file without its comment and its trailing carriage returns.
func cutSourceComment(file, line string) string {
	switch {
	case isOneLineList(file):
		line, _, _ = strings.Cut(stripAptListComment(line), "\x00")
	case strings.HasPrefix(line, "#"), strings.HasPrefix(line, ";"):
		return ""
	}
	return strings.TrimRight(line, "\r")
}

// isJudgedSettingLine reports whether a line, as it appears on screen, holds a setting that the checks examine.
// It is also true for a line that looks like a comment but has an invisible character before its "#".
func isJudgedSettingLine(file, line string) bool {
	line = text.TrimBlanks(text.ReplaceOddCharacters(line))
	option, _, _ := strings.Cut(line, "=")
	field, _, _ := strings.Cut(strings.ToLower(line), ":")

	return isOneLineList(file) || strings.HasPrefix(line, "#") || strings.HasPrefix(line, "http") ||
		slices.Contains(judgedRepoOptions, text.TrimBlanks(option)) || slices.Contains(judgedDeb822Fields, text.TrimBlanks(field))
}

// markFlawedEntries sets problemEncodingFlaw on the entries that the file's invisible character or encoding problem
// affects. A problem without a line number, such as a wrong encoding, affects all of the file's entries.
func (f sourceFile) markFlawedEntries(entries []repoEntry) {
	first := slices.IndexFunc(entries, func(entry repoEntry) bool { return entry.File == f.Path })
	if first < 0 || f.Flaw == (text.EncodingProblem{}) {
		return
	}

	fileEntries := entries[first:]
	if end := slices.IndexFunc(fileEntries, func(entry repoEntry) bool { return entry.File != f.Path }); end >= 0 {
		fileEntries = fileEntries[:end]
	}

	for i := range fileEntries {
		if f.Flaw.Line == 0 || i == entryIndexForLine(fileEntries, f.Flaw.Line) {
			fileEntries[i].Problem, fileEntries[i].ProblemWord = problemEncodingFlaw, f.Flaw.String()
		}
	}
}

var (
	// quoteOrCommentPattern matches the quoted strings and the comments in a configuration file. An unusual character
	// may be intentional there.
	quoteOrCommentPattern = lazyregexp.New(`"[^"\n]*"|(#|//|(?m:^;)|Explanation:)[^\r\n]*|/\*(?s:.*?)\*/`)
	nonNewlinePattern     = lazyregexp.New(`[^\n]`)
)

// findConfigEncodingFlaw returns a configuration file's wrong encoding, or its first invisible character outside quotes
// and comments.
func findConfigEncodingFlaw(content string) text.EncodingProblem {
	if flaw, found := text.FindWrongEncodingOrBOM(content); found {
		return flaw
	}

	blanked := quoteOrCommentPattern.ReplaceAllStringFunc(content, func(match string) string {
		return nonNewlinePattern.ReplaceAllString(match, " ")
	})
	flaw, _ := text.FindEncodingProblem(blanked)
	return flaw
}
