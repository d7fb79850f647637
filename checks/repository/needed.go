package repository

import (
	"path"
	"slices"
	"strings"

	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// repoOptions are those of a .repo file whose values are judged.
var repoOptions = []string{"baseurl", "mirrorlist", "metalink", "gpgkey", "enabled", "gpgcheck", "repo_gpgcheck"}

// needed is the text of a list without what no judge reads, and where people note their
// passwords: comments, and the values of other options. Each line keeps its number.
func needed(file, content string) string {
	lines := strings.Split(content, "\n")
	judged := true // the option that an indented line continues
	for i, l := range lines {
		start := len(l) - len(text.CutMark(l))
		switch ext := path.Ext(file); {
		case ext == ".list":
			lines[i] = l[:min(len(uncommented(l))+1, len(l))]
		case strings.HasPrefix(l[start:], "#"), ext == ".repo" && strings.HasPrefix(l[start:], ";"):
			lines[i] = l[:start+1]
		case ext == ".repo":
			lines[i], judged = repoLine(l, judged)
		}
	}
	return platform.Redact(strings.Join(lines, "\n"))
}

// repoLine is what is kept of a line of a .repo file, and whether a line that continues it is.
func repoLine(l string, judged bool) (string, bool) {
	content := strings.Trim(l, " \t\r")
	key, _, isOption := strings.Cut(l, "=")
	switch {
	case content == "", l[0] != content[0] && judged:
		return l, judged
	case content[0] == '[':
		return l, true
	case l[0] != content[0]:
		return " …", false // in brackets it would begin a section
	case isOption && !slices.Contains(repoOptions, strings.TrimRight(key, " \t")):
		return key + "=" + platform.Redacted, false
	}
	return l, true
}
