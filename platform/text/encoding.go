package text

import (
	"bufio"
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// Mark is the byte order mark, with which Windows begins a file.
const Mark = "\ufeff"

// CutMark is a text without its byte order mark, for a reader that passes over it.
func CutMark(s string) string { return strings.TrimPrefix(s, Mark) }

// enough is how many bytes tell an encoding.
const enough = 4

// Encoding finds the flaw of a file as a whole: it is in UTF-16 or UTF-32, or begins with a
// byte order mark.
func Encoding(file string) (Flaw, bool) {
	switch {
	case strings.HasPrefix(file, Mark):
		return Flaw{Char: '\ufeff', Line: 1, Column: 1}, true
	case strings.HasPrefix(file, "\xff\xfe\x00\x00"), strings.HasPrefix(file, "\x00\x00\xfe\xff"):
		return Flaw{Encoding: utf32}, true
	case strings.HasPrefix(file, "\xff\xfe"), strings.HasPrefix(file, "\xfe\xff"):
		return Flaw{Encoding: utf16}, true
	case len(file) < enough:
	case file[0] != 0 && file[1] == 0 && file[2] != 0 && file[3] == 0:
		return Flaw{Encoding: utf16LE}, true
	case file[0] == 0 && file[1] != 0 && file[2] == 0 && file[3] != 0:
		return Flaw{Encoding: utf16BE}, true
	}
	return Flaw{}, false
}

// The encodings, by the names that iconv knows.
const (
	utf16   = "UTF-16" // with a mark, as PowerShell's > writes it
	utf16LE = "UTF-16LE"
	utf16BE = "UTF-16BE"
	utf32   = "UTF-32"
	windows = "WINDOWS-1252" // a guess, for what is not UTF-8
)

// NewReader gives a file as it was meant: UTF-16 as UTF-8, and without a byte order mark. It is
// for the files of which we are the reader.
func NewReader(r io.Reader) io.Reader {
	b := bufio.NewReader(r)
	head, err := b.Peek(enough)
	if err != nil { // Peek has taken it, and r may not say it twice
		return io.MultiReader(strings.NewReader(CutMark(string(head))), failing{err})
	}
	flaw, _ := Encoding(string(head))
	switch {
	case strings.HasPrefix(string(head), gzipped):
		return failing{errCompressed}
	case flaw.Encoding == utf16, flaw.Encoding == utf16LE:
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder().Reader(b)
	case flaw.Encoding == utf16BE:
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder().Reader(b)
	case flaw.Char != 0:
		_, _ = b.Discard(len(Mark)) // it has been read
	}
	return b
}

type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

// Decode is [NewReader] for a file that has been read.
func Decode(file string) string {
	if flaw, _ := Encoding(file); flaw.Encoding == "" {
		return CutMark(file)
	}
	var b strings.Builder
	_, _ = io.Copy(&b, NewReader(strings.NewReader(file))) // what cannot be decoded is replaced
	return b.String()
}
