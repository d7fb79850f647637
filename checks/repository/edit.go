package repository

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"carbonio-check/checks"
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

// edited runs sed with these arguments on a file, if that is still there.
func edited(file, format string, words ...any) string {
	arguments := pasted(format, words...)
	if arguments == "" {
		return ""
	}
	return pasted("[ ! -e %s ] || sed -i %s %[1]s", file, command(arguments))
}

// commentedOut makes a line of a list a comment.
func commentedOut(file, raw string) string { return edited(file, "'%ss/^/# /'", lineOf(raw)) }

// keptOnce makes all repetitions of a line comments.
func keptOnce(file, raw string) string {
	return edited(file, "'0,%sb; %[1]ss/^/# /'", lineOf(raw))
}

// rewritten puts another entry in the place of a line.
func rewritten(file, raw, entry string) string {
	return edited(file, "'%sc %s'", lineOf(raw), listLine(entry))
}

// reworded puts another word in the place of a whole one.
func reworded(file, word, by string) string {
	return edited(file, `'s|\([[:space:]=:,"]\)%s\([[:space:],"].*\)\?$|\1%s\2|'`, command(literal(word)), by)
}

// setAside renames a file so that it is not read, and keeps one that was set aside before.
func setAside(file string) string {
	return pasted("[ ! -e %s ] || mv --backup=numbered %[1]s %[1]s.disabled", file)
}

// mended takes a flaw out of every line of a file: none of them means it.
func mended(file string, f text.Flaw) string {
	if f.Mend(file) == "" {
		return ""
	}
	return pasted("[ ! -e %s ] || %s", file, command(f.Mend(file)))
}

// download writes a key. The old one stays unless a whole key has arrived.
func download(url, file string, binary bool) string {
	var convert command
	if binary {
		convert = " | gpg --dearmor"
	}
	return pasted("wget -O- -T 20 -t 2 \"%s\"%s > %s.new &&\ngpg --show-keys %[3]s.new && chmod 644 %[3]s.new && mv %[3]s.new %[3]s", command(url), convert, file)
}

// unlessWritten runs commands unless the file has been given an entry in the meantime.
func unlessWritten(file, commands string) string {
	if commands == "" {
		return ""
	}
	return fmt.Sprintf("grep -qsE '^(deb |baseurl)' %s || (%s)", file, commands)
}

// propose is a change that somebody has to agree to: it drops what was written, or chooses a source.
func (s system) propose(change string) checks.Remedy { return s.refreshed(checks.RunHere(change)) }

// mend is a change of files that needs no decision.
func (s system) mend(change string, files ...string) checks.Remedy {
	if !checks.IsShellSafe(files...) {
		return s.propose(change)
	}
	return s.refreshed(checks.RunHere(change).Automatable("cat " + strings.Join(files, " ")))
}

// refreshed has the package manager read its lists after a change. That is no task for a
// playbook: it fails as long as any other list is wrong.
func (s system) refreshed(change checks.Remedy) checks.Remedy {
	if change == nil {
		return nil
	}
	return change.Then(checks.RunHere(s.refresh).Repeatable())
}

// either is the first remedy, or without one the second.
func either(first, second checks.Remedy) checks.Remedy {
	if first == nil {
		return second
	}
	return first
}

// A command is text of our own, which a remedy may hold as it is.
type command string

// A listLine is an entry of apt, for between single quotes.
type listLine string

// What is safe to paste of a file: as a word, and between single quotes.
const (
	inWord  = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._:-"
	inQuote = inWord + " []=,+@~"
)

// pasted is a remedy; empty, and the catalogue speaks, where a word from a file is not
// safe to paste.
func pasted(format string, words ...any) string {
	for _, w := range words {
		safe, text := "", ""
		switch w := w.(type) {
		case string:
			safe, text = inWord, w
		case listLine:
			safe, text = inQuote, string(w)
		}
		if strings.Trim(text, safe) != "" || strings.Contains(text, platform.Redacted) {
			return ""
		}
	}
	return fmt.Sprintf(format, words...)
}
