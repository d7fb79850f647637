package text

import (
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ByteOrderMark is the UTF-8 byte order mark, which Windows editors put at the start of a file.
const ByteOrderMark = "\ufeff"

// These are the values of [EncodingProblem.Encoding]. Those that a byte order mark names are spelled as iconv expects
// them. Any other value in a stored observation counts as unknown.
const (
	encodingUTF16   = "UTF-16" // PowerShell's > operator writes it.
	encodingUTF32   = "UTF-32"
	encodingUnknown = "unknown"
)

// newDecoder returns the decoder for the files that are meant for carbonio-check itself. It converts UTF-16 that has a
// byte order mark, and drops the mark. Other bytes pass unchanged, so that a parser can report them.
func newDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// NewUTF8Reader is [DecodeToUTF8] for a stream.
func NewUTF8Reader(r io.Reader) io.Reader { return transform.NewReader(r, newDecoder()) }

// DecodeToUTF8 returns the content of a file without its byte order mark, and converted if that mark names UTF-16.
func DecodeToUTF8(content string) string {
	// The decoder cannot fail, because it replaces invalid UTF-16 by U+FFFD.
	decoded, _, _ := transform.String(newDecoder(), content)
	return decoded
}

// TrimByteOrderMark returns s without a leading byte order mark. Use it to imitate a program that ignores the mark.
func TrimByteOrderMark(s string) string { return strings.TrimPrefix(s, ByteOrderMark) }

// FindWrongEncodingOrBOM returns a problem if the content of a file starts with a byte order mark. The problem has an
// encoding unless the mark is that of UTF-8.
func FindWrongEncodingOrBOM(content string) (EncodingProblem, bool) {
	switch {
	case strings.HasPrefix(content, ByteOrderMark):
		return EncodingProblem{Char: '\ufeff', Line: 1, Column: 1}, true
	case strings.HasPrefix(content, "\xff\xfe\x00\x00"), strings.HasPrefix(content, "\x00\x00\xfe\xff"):
		return EncodingProblem{Encoding: encodingUTF32}, true
	case strings.HasPrefix(content, "\xff\xfe"), strings.HasPrefix(content, "\xfe\xff"):
		return EncodingProblem{Encoding: encodingUTF16}, true
	}
	return EncodingProblem{}, false
}
