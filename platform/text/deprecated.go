// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package text

import (
	"io"
	"os"
)

// Deprecated: Use [ByteOrderMark].
const Mark = ByteOrderMark

// Deprecated: Use [TrimByteOrderMark].
func CutMark(s string) string { return TrimByteOrderMark(s) }

// Deprecated: Use [FindWrongEncodingOrBOM].
func Encoding(file string) (EncodingProblem, bool) { return FindWrongEncodingOrBOM(file) }

// Deprecated: Use [EncodingProblem].
type Flaw = EncodingProblem

// Deprecated: Use [EncodingProblem.FixCommand].
func (f EncodingProblem) Mend(file string) string { return f.FixCommand(file) }

// Deprecated: Use [EncodingProblem.FixCommandForKey].
func (f EncodingProblem) MendAt(file, key string) string { return f.FixCommandForKey(file, key) }

// Deprecated: Use [EncodingProblem.AsFileError].
func (f EncodingProblem) In(file string) error { return f.AsFileError(file) }

// Deprecated: Use [EncodingProblem.DescribeMisreading].
func (f EncodingProblem) Misleads(file, reader string) string {
	return f.DescribeMisreading(file, reader)
}

// Deprecated: Use [FindEncodingProblem].
func Find(file string) (EncodingProblem, bool) { return FindEncodingProblem(file) }

// Deprecated: Use [FindEncodingProblemInLine].
func InLine(n int, line string) (EncodingProblem, bool) { return FindEncodingProblemInLine(n, line) }

// Deprecated: Use [FindInvalidUTF8].
func NotUTF8(file string) (EncodingProblem, bool) { return FindInvalidUTF8(file) }

// Deprecated: Use [FindMisreading].
func Misread(file string, read func(file string) any) (EncodingProblem, bool) {
	return FindMisreading(file, read)
}

// Deprecated: Use [ExplainParseError].
func Explain(file, content string, err error, read func(content string) error) error {
	return ExplainParseError(file, content, err, read)
}

// Deprecated: Use [RestoreInvalidBytes].
func Unreplaced(line string) string { return RestoreInvalidBytes(line) }

// Deprecated: Use [ReplaceOddCharacters].
func Clean(line string) string { return ReplaceOddCharacters(line) }

// Deprecated: Use [NormalizeNewlines].
func Newlines(s string) string { return NormalizeNewlines(s) }

// Deprecated: Use [TooLargeError].
type TooLarge = TooLargeError

// Deprecated: Use [ReadLimited].
func Read(name string, r io.Reader, limit int) (string, error) { return ReadLimited(name, r, limit) }

// Deprecated: Use [OpenRegularFile].
func Open(name string) (*os.File, error) { return OpenRegularFile(name) }

// Deprecated: Use [DecodeToUTF8].
func Decode(file string) string { return DecodeToUTF8(file) }

// Deprecated: Use [NewUTF8Reader].
func NewReader(r io.Reader) io.Reader { return NewUTF8Reader(r) }

// Deprecated: Use [TrimBlanks].
func Trim(s string) string { return TrimBlanks(s) }
