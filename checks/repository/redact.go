package repository

import (
	"slices"
	"strings"

	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// judgedRepoOptions are the options of a .repo file whose values the judges need.
var judgedRepoOptions = []string{"baseurl", "mirrorlist", "metalink", "gpgkey", "enabled", "gpgcheck", "repo_gpgcheck"}

// stripSecrets returns a source file without the places where people keep passwords: the logins in URLs, the text of
// comments, and the values of options that no judge needs. Every line keeps its number.
func stripSecrets(file, content string) string {
	lines := strings.Split(content, "\n")
	keepContinuation := true

	for i, line := range lines {
		// start is the position after a byte order mark, if the line has one.
		start := len(line) - len(text.TrimByteOrderMark(line))
		isComment := strings.HasPrefix(line[start:], "#") || isRepoFile(file) && strings.HasPrefix(line[start:], ";")

		switch {
		case isOneLineList(file):
			lines[i] = line[:min(len(cutListComment(line))+1, len(line))]
		case isComment:
			lines[i] = line[:start+1]
		case isRepoFile(file):
			lines[i], keepContinuation = redactRepoLine(line, keepContinuation)
		}
	}
	return platform.Redact(strings.Join(lines, "\n"))
}

// redactRepoLine returns the part of a line in a .repo file that may be recorded.
// An indented line continues the previous option, and is kept only if keepContinuation is set.
// The second result is the value of keepContinuation for the next line.
func redactRepoLine(line string, keepContinuation bool) (string, bool) {
	trimmed := strings.Trim(line, " \t\r")
	if trimmed == "" {
		return line, keepContinuation
	}

	isIndented := line[0] != trimmed[0]
	name, _, isOption := strings.Cut(line, "=")

	switch {
	case isIndented && keepContinuation, trimmed[0] == '[':
		return line, true
	case isIndented:
		// The usual mark for redacted text has square brackets, which would begin a section here.
		return " …", false
	case isOption && !slices.Contains(judgedRepoOptions, strings.TrimRight(name, " \t")):
		return name + "=" + platform.RedactionMarker, false
	}
	return line, true
}
