package repository

import (
	"path"
	"slices"
	"strings"

	"carbonio-check/platform/text"
)

// stanzaFields are those of a .sources file that say what is fetched.
var stanzaFields = []string{"types", "uris", "suites", "components", "architectures", "signed-by", "enabled", "trusted"}

// flawOf is the first flaw that changes what the package manager makes of a file. One in a
// comment, a description or a disabled entry does not.
func flawOf(file, content string) text.Flaw {
	if flaw, _ := text.Encoding(content); flaw.Encoding != "" {
		return flaw
	}
	if path.Ext(file) == ".repo" {
		content = text.CutMark(content)
	}
	if whole := text.Trim(content); strings.Contains(whole, "\r") && !strings.Contains(whole, "\n") { // to its reader it is one line
		flaw, _ := text.InLine(1, whole)
		return flaw
	}
	entries := parse(file, content)
	for i, line := range strings.Split(content, "\n") {
		line = significant(file, line)
		flaw, found := text.InLine(i+1, line)
		if !found || len(entries) == 0 || text.IsBlank(flaw.Char) {
			continue
		}
		if e := entries[entryAt(entries, flaw.Line)]; !e.Disabled && matters(file, line) || e.Problem != "" && !strings.ContainsAny(line, ":=") {
			return flaw
		}
	}
	return text.Flaw{}
}

// entryAt is the entry of a file to which a line belongs.
func entryAt(entries []entry, line int) int {
	after, _ := slices.BinarySearchFunc(entries, line+1, func(e entry, line int) int { return e.Line - line })
	return max(after-1, 0)
}

// significant is a line without its comment.
func significant(file, line string) string {
	switch {
	case path.Ext(file) == ".list":
		line, _, _ = strings.Cut(uncommented(line), "\x00")
	case strings.HasPrefix(line, "#"), strings.HasPrefix(line, ";"):
		return ""
	}
	return strings.TrimRight(line, "\r")
}

// matters says whether a line looks like one that is judged, or like a comment, which it is not.
func matters(file, line string) bool {
	line = text.Trim(text.Clean(line))
	option, _, _ := strings.Cut(line, "=")
	field, _, _ := strings.Cut(strings.ToLower(line), ":")
	return path.Ext(file) == ".list" || strings.HasPrefix(line, "#") || strings.HasPrefix(line, "http") ||
		slices.Contains(repoOptions, text.Trim(option)) || slices.Contains(stanzaFields, text.Trim(field))
}

// spoil marks the entries that the flaw of their file keeps from being what they look like.
func (f source) spoil(all []entry) {
	first := slices.IndexFunc(all, func(e entry) bool { return e.File == f.Path })
	if first < 0 || f.Flaw == (text.Flaw{}) {
		return
	}
	own := all[first:]
	if end := slices.IndexFunc(own, func(e entry) bool { return e.File != f.Path }); end >= 0 {
		own = own[:end]
	}
	for i := range own {
		if f.Flaw.Line == 0 || i == entryAt(own, f.Flaw.Line) {
			own[i].Problem, own[i].Word = flawed, f.Flaw.String()
		}
	}
}
