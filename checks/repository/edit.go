package repository

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// The commands here find what they change by its content: by the time one is pasted, another may
// have moved the lines, or it has been pasted before. Each is empty where it is not safe to paste.

// literal is the regular expression of sed for a text, between single quotes and bars. What an
// observation does not keep of the text may be anything.
func literal(s string) string {
	script := strings.ContainsAny(s, "`;|\n") // it is not to look like one
	var b strings.Builder
	for _, r := range strings.ReplaceAll(s, platform.Redacted, "…") {
		switch {
		case r == '…', r == utf8.RuneError:
			b.WriteString(".*")
		case strings.ContainsRune(`[*.^$\`, r):
			b.WriteString(`\` + string(r))
		case r == ']', !script && strings.ContainsRune(inQuote+`<>"()`, r):
			b.WriteRune(r)
		default:
			for _, c := range []byte(string(r)) {
				fmt.Fprintf(&b, `\x%02x`, c)
			}
		}
	}
	return b.String()
}

// lineOf is the address of a one-line entry.
func lineOf(raw string) command { return command(`\|^\s*` + literal(clip(raw)) + `\s*\(#.*\)\?$|`) }

// commentedOut makes a line of a list a comment.
func commentedOut(file, raw string) string { return pasted("sed -i '%ss/^/# /' %s", lineOf(raw), file) }

// keptOnce makes all repetitions of a line comments.
func keptOnce(file, raw string) string {
	return pasted("sed -i '0,%sb; %[1]ss/^/# /' %s", lineOf(raw), file)
}

// rewritten puts another entry in the place of a line.
func rewritten(file, raw, entry string) string {
	return pasted("sed -i '%sc %s' %s", lineOf(raw), listLine(entry), file)
}

// reworded puts another word in the place of a whole one.
func reworded(file, word, by string) string {
	return pasted(`sed -i 's|\([[:space:]=:,"]\)%s\([[:space:],"].*\)\?$|\1%s\2|' %s`, command(literal(word)), by, file)
}

// setAside renames a file so that it is not read, and keeps one that was set aside before.
func setAside(file string) string {
	return pasted("[ ! -e %s ] || mv --backup=numbered %[1]s %[1]s.disabled", file)
}

// mended takes a flaw out of every line of a file: none of them means it.
func mended(file string, f text.Flaw) string {
	if pasted("%s", file) == "" {
		return ""
	}
	return strings.Replace(f.Mend(file), fmt.Sprintf("'%ds/", f.Line), "'s/", 1)
}

// refreshed is a change, after which the package manager reads its lists again.
func (s system) refreshed(change string) string {
	if change == "" {
		return ""
	}
	return change + " && " + s.refresh
}
