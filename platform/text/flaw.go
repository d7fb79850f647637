package text

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A Flaw is what is in a file although an editor does not show it: an encoding, or a character
// that is invisible or looks like another. It holds nothing else of the file, so an observation
// may keep it.
type Flaw struct {
	Encoding string `json:"encoding,omitempty"` // empty where it is one character
	Char     rune   `json:"char,omitempty"`
	Line     int    `json:"line,omitempty"`   // from 1
	Column   int    `json:"column,omitempty"` // in characters, from 1
}

// Find finds the first flaw of a file. CRLF is none.
func Find(file string) (Flaw, bool) {
	if f, ok := Encoding(file); ok {
		return f, true
	}
	n := 0
	for line := range strings.Lines(file) {
		n++
		if f, ok := InLine(n, strings.TrimRight(line, "\r\n")); ok {
			return f, true
		}
	}
	return Flaw{}, false
}

// InLine finds the first flaw of line n. The caller cuts off the end that the reader passes
// over: a comment, a carriage return.
func InLine(n int, line string) (Flaw, bool) {
	return inLine(n, line, func(r rune) bool { name, _ := describe(r); return name != "" })
}

// NotUTF8 finds the first byte of a file that is not UTF-8.
func NotUTF8(file string) (Flaw, bool) {
	if f, _ := Encoding(file); f.Encoding != "" {
		return f, true
	}
	n := 0
	for line := range strings.Lines(file) {
		if n++; !utf8.ValidString(line) {
			return inLine(n, line, func(rune) bool { return false })
		}
	}
	return Flaw{}, false
}

func inLine(n int, line string, odd func(rune) bool) (Flaw, bool) {
	column := 0
	for i, r := range line {
		column++
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(line[i:], string(utf8.RuneError)):
			return Flaw{Encoding: windows, Line: n, Column: column}, true
		case odd(r):
			return Flaw{Char: r, Line: n, Column: column}, true
		}
	}
	return Flaw{}, false
}

// describe names a character, and says what was meant by it. An ordinary one has no name.
func describe(r rune) (name, meant string) {
	switch {
	case ' ' <= r && r <= '~', r == '\t', r == '\n':
	case r == '\r':
		return "a carriage return", ""
	case r == '\ufeff':
		return "a byte order mark", ""
	case r == '\u00a0', r == '\u202f':
		return "a no-break space", " "
	case r == '\u200b':
		return "a zero-width space", ""
	case r == '\u00ad':
		return "a soft hyphen", ""
	case strings.ContainsRune("“”„«»", r):
		return "a typographic quotation mark", `"`
	case strings.ContainsRune("‘’", r):
		return "a typographic quotation mark", "'"
	case '\u2010' <= r && r <= '\u2014', r == '\u2212':
		return "a typographic dash", "-"
	case unicode.IsControl(r):
		return fmt.Sprintf("a control character (%U)", r), ""
	case unicode.IsSpace(r):
		return fmt.Sprintf("a typographic space (%U)", r), " "
	case unicode.Is(unicode.Cf, r):
		return fmt.Sprintf("an invisible character (%U)", r), ""
	}
	return "", ""
}

// latinSpace is the no-break space of a file that Windows saved as "ANSI".
const latinSpace = "\xa0"

// Unreplaced is a line that has been through JSON, which replaces each byte that is not UTF-8,
// with such a byte in its place again: the one that an editor does not show.
func Unreplaced(line string) string {
	return strings.ReplaceAll(line, string(utf8.RuneError), latinSpace)
}

// Clean is a line as it looks: with the plain character in the place of each flaw.
func Clean(line string) string {
	var b strings.Builder
	for i, r := range line {
		if r == utf8.RuneError && line[i] == latinSpace[0] {
			r = ' '
		}
		if name, meant := describe(r); name != "" {
			b.WriteString(meant)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// Name is the flaw without its place: "a no-break space".
func (f Flaw) Name() string {
	switch f.Encoding {
	case "":
		name, _ := describe(f.Char)
		return name
	case windows:
		return "a character that is not UTF-8 (Latin-1?)"
	}
	return "the encoding " + f.Encoding
}

// String is what a file "has": "a no-break space at line 7, column 12", "the encoding UTF-16".
func (f Flaw) String() string {
	if f.Line == 0 {
		return f.Name()
	}
	return fmt.Sprintf("%s at line %d, column %d", f.Name(), f.Line, f.Column)
}

// Mend is the command that takes the flaw, and all that are like it, out of a file. The file
// keeps its owner and mode. Of an encoding that we do not know it is empty.
func (f Flaw) Mend(file string) string { return f.mend(file, "") }

// MendAt is Mend for a file in which other lines may mean their typographic quotation marks and
// dashes, as a password does: these are replaced only in the lines that have the key.
func (f Flaw) MendAt(file, key string) string {
	return f.mend(file, "/"+notWord.ReplaceAllString(key, ".*")+"/")
}

var notWord = regexp.MustCompile(`\W+`)

func (f Flaw) mend(file, lines string) string {
	file, next := quoted(file), quoted(file+".utf8")
	convert := fmt.Sprintf(`cp -p %s %s && iconv -f %s -t UTF-8 %[1]s > %[2]s && sed -i 's/\r$//' %[2]s && mv %[2]s %[1]s`, file, next, f.Encoding)
	switch { // iconv would garble a file that has been mended before
	case slices.Contains([]string{utf16, utf16LE, utf16BE, utf32}, f.Encoding):
		return `if grep -qaP '\x00' ` + file + "; then " + convert + "; fi"
	case f.Encoding == windows:
		return "if ! iconv -f UTF-8 -t UTF-8 " + file + " >/dev/null 2>&1; then " + convert + "; fi"
	case f.Encoding != "":
		return ""
	}
	return "sed -i --follow-symlinks '" + f.script(lines) + "' " + file
}

// script is for sed. What can be seen is replaced only in the lines of that address.
func (f Flaw) script(lines string) string {
	if f.Char == '\r' {
		return `s/\r*$//; s/\r/\n/g`
	}
	var char strings.Builder
	for _, b := range []byte(string(f.Char)) {
		fmt.Fprintf(&char, `\x%02x`, b)
	}
	switch _, meant := describe(f.Char); meant {
	case `"`:
		return lines + `s/\xe2\x80\x9c\|\xe2\x80\x9d\|\xe2\x80\x9e\|\xc2\xab\|\xc2\xbb/"/g`
	case "'":
		return lines + `s/\xe2\x80\x98\|\xe2\x80\x99/\x27/g`
	case "-":
		return lines + "s/" + char.String() + "/-/g"
	case " ":
		return "s/" + char.String() + "/ /g"
	}
	return "s/" + char.String() + "//g"
}

// In is the flaw as the reason to refuse a file, with the command that mends it.
func (f Flaw) In(file string) error {
	return fmt.Errorf("%s has %s; to mend it: %s", file, f, f.Mend(file))
}

// quoted is the name of a file as one word of a shell, and no option.
func quoted(file string) string {
	if strings.HasPrefix(file, "-") {
		file = "./" + file
	}
	if strings.Trim(file, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/") == "" {
		return file
	}
	return "'" + strings.ReplaceAll(file, "'", `'\''`) + "'"
}
