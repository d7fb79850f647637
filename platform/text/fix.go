package text

import (
	"fmt"
	"regexp"
	"strings"
)

// FixCommand returns a shell command that removes every occurrence of the problem from the file.
// The file keeps its owner and mode. The result is empty if the encoding is unknown.
func (p EncodingProblem) FixCommand(file string) string { return p.buildFixCommand(file, "") }

// FixCommandForKey is like FixCommand, but the command replaces typographic quotation marks and dashes only in the
// lines that contain the given key. Use this method if other lines may contain such characters on purpose, for example
// in a password.
func (p EncodingProblem) FixCommandForKey(file, key string) string {
	return p.buildFixCommand(file, "/"+nonWordPattern.ReplaceAllString(key, ".*")+"/")
}

var nonWordPattern = regexp.MustCompile(`\W+`)

// buildFixCommand returns a sed command for an odd character, or an iconv command for a wrong encoding.
func (p EncodingProblem) buildFixCommand(file, sedAddress string) string {
	original := shellQuoteFileName(file)
	if p.Encoding == "" {
		return "sed -i --follow-symlinks '" + p.sedScript(sedAddress) + "' " + original
	}

	convert := fmt.Sprintf(
		`cp -p %s %s && iconv -f %s -t UTF-8 %[1]s > %[2]s && sed -i 's/\r$//' %[2]s && mv %[2]s %[1]s`,
		original, shellQuoteFileName(file+".utf8"), p.Encoding,
	)

	// The conversion is guarded by a test, because iconv would garble a file that has already been converted.
	switch p.Encoding {
	case encodingUTF16, encodingUTF16LE, encodingUTF16BE, encodingUTF32:
		return `if grep -qaP '\x00' ` + original + "; then " + convert + "; fi"
	case encodingWindows1252:
		return "if ! iconv -f UTF-8 -t UTF-8 " + original + " >/dev/null 2>&1; then " + convert + "; fi"
	}
	return ""
}

// sedScript returns the sed script that replaces the odd character. Invisible characters are replaced everywhere,
// quotation marks and dashes only in the lines that sedAddress selects.
func (p EncodingProblem) sedScript(sedAddress string) string {
	if p.Char == '\r' {
		return `s/\r*$//; s/\r/\n/g`
	}

	var escaped strings.Builder
	for _, b := range []byte(string(p.Char)) {
		fmt.Fprintf(&escaped, `\x%02x`, b)
	}

	_, replacement := describeInvisibleOrLookalike(p.Char)
	switch replacement {
	case `"`:
		return sedAddress + `s/\xe2\x80\x9c\|\xe2\x80\x9d\|\xe2\x80\x9e\|\xc2\xab\|\xc2\xbb/"/g`
	case "'":
		return sedAddress + `s/\xe2\x80\x98\|\xe2\x80\x99/\x27/g`
	case "-":
		return sedAddress + "s/" + escaped.String() + "/-/g"
	case " ":
		return "s/" + escaped.String() + "/ /g"
	}
	return "s/" + escaped.String() + "//g"
}

// shellQuoteFileName returns the file name as a single shell word that no command can mistake for an option.
func shellQuoteFileName(file string) string {
	if strings.HasPrefix(file, "-") {
		file = "./" + file
	}

	if strings.Trim(file, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/") == "" {
		return file
	}
	return "'" + strings.ReplaceAll(file, "'", `'\''`) + "'"
}
