package text

import (
	"bufio"
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// ByteOrderMark is the UTF-8 byte order mark, which Windows editors put at the start of a file.
const ByteOrderMark = "\ufeff"

// These are the encodings that the package recognises, spelled as iconv expects them.
const (
	encodingUTF16       = "UTF-16" // UTF-16 with a byte order mark, which PowerShell's > operator writes.
	encodingUTF16LE     = "UTF-16LE"
	encodingUTF16BE     = "UTF-16BE"
	encodingUTF32       = "UTF-32"
	encodingWindows1252 = "WINDOWS-1252" // Any other text that is not valid UTF-8 is assumed to be Windows-1252.
)

// encodingSniffBytes is the number of leading bytes needed to recognise the encoding of a file.
const encodingSniffBytes = 4

// TrimByteOrderMark returns s without a leading byte order mark. Use it to imitate a program that ignores the mark.
func TrimByteOrderMark(s string) string { return strings.TrimPrefix(s, ByteOrderMark) }

// FindWrongEncodingOrBOM returns a problem if the content of a file is UTF-16 or UTF-32,
// or starts with a byte order mark. It inspects only the first bytes.
func FindWrongEncodingOrBOM(content string) (EncodingProblem, bool) {
	switch {
	case strings.HasPrefix(content, ByteOrderMark):
		return EncodingProblem{Char: '\ufeff', Line: 1, Column: 1}, true
	case strings.HasPrefix(content, "\xff\xfe\x00\x00"), strings.HasPrefix(content, "\x00\x00\xfe\xff"):
		return EncodingProblem{Encoding: encodingUTF32}, true
	case strings.HasPrefix(content, "\xff\xfe"), strings.HasPrefix(content, "\xfe\xff"):
		return EncodingProblem{Encoding: encodingUTF16}, true
	case len(content) < encodingSniffBytes:
		return EncodingProblem{}, false
	}

	// Without a byte order mark, UTF-16 is recognised by the zero that accompanies each ASCII character.
	switch {
	case content[0] != 0 && content[1] == 0 && content[2] != 0 && content[3] == 0:
		return EncodingProblem{Encoding: encodingUTF16LE}, true
	case content[0] == 0 && content[1] != 0 && content[2] == 0 && content[3] != 0:
		return EncodingProblem{Encoding: encodingUTF16BE}, true
	}
	return EncodingProblem{}, false
}

// NewUTF8Reader returns a reader that converts UTF-16 to UTF-8 and drops a byte order mark.
// It fails on gzip data. Use it for files that are meant for carbonio-check itself.
func NewUTF8Reader(r io.Reader) io.Reader {
	buffered := bufio.NewReader(r)
	head, err := buffered.Peek(encodingSniffBytes)
	if err != nil {
		// Peek has consumed the read error, which r may not return a second time.
		// Return a reader that yields the bytes read so far and then that error.
		return io.MultiReader(strings.NewReader(TrimByteOrderMark(string(head))), errorReader{err})
	}

	problem, _ := FindWrongEncodingOrBOM(string(head))
	switch {
	case strings.HasPrefix(string(head), gzipMagic):
		return errorReader{errCompressed}
	case problem.Encoding == encodingUTF16, problem.Encoding == encodingUTF16LE:
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder().Reader(buffered)
	case problem.Encoding == encodingUTF16BE:
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder().Reader(buffered)
	case problem.Char != 0:
		_, _ = buffered.Discard(len(ByteOrderMark)) // Discard cannot fail, because the bytes are already buffered.
	}
	return buffered
}

// An errorReader is an io.Reader that always fails with the same error.
type errorReader struct{ err error }

func (r errorReader) Read([]byte) (int, error) { return 0, r.err }

// DecodeToUTF8 returns the content of a file converted from UTF-16, if necessary, and without a byte order mark.
// It is [NewUTF8Reader] for content that is already in memory.
func DecodeToUTF8(content string) string {
	if problem, _ := FindWrongEncodingOrBOM(content); problem.Encoding == "" {
		return TrimByteOrderMark(content)
	}

	// Copy cannot fail here, because the decoder replaces invalid input instead of rejecting it.
	var decoded strings.Builder
	_, _ = io.Copy(&decoded, NewUTF8Reader(strings.NewReader(content)))
	return decoded.String()
}
