package text

import (
	"fmt"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

// FixCommand returns a shell command that removes every occurrence of the problem from the file.
// The file keeps its owner and mode, and a symbolic link stays one. The command first makes a backup.
// The result is empty if the file is not UTF-8 and no byte order mark names its encoding, because a guess could garble it.
func (p EncodingProblem) FixCommand(file string) string { return p.buildFixCommand(file, "") }

// FixCommandForKey is like FixCommand, but the command replaces typographic quotation marks and dashes only in the
// lines that contain the given key. Use this method if other lines may contain such characters on purpose, for example
// in a password.
func (p EncodingProblem) FixCommandForKey(file, key string) string {
	return p.buildFixCommand(file, "/"+nonWordPattern.ReplaceAllString(key, ".*")+"/")
}

var nonWordPattern = lazyregexp.New(`\W+`)

// buildFixCommand returns a sed command for an odd character, or an iconv command for a wrong encoding.
func (p EncodingProblem) buildFixCommand(file, sedAddress string) string {
	if p.IsNotUTF8() && !p.HasNamedEncoding() {
		return ""
	}

	original := shellQuoteFileName(file)
	backup := shellQuoteFileName(file + ".before-fix.bak")

	// This is the command of safecmd.Backup, whose package imports this one.
	makeBackup := "cp -p --backup=numbered " + original + " " + backup
	if p.Encoding == "" {
		return makeBackup + " && sed -i --follow-symlinks '" + p.sedScript(sedAddress) + "' " + original
	}

	// These are the steps of safecmd.Replace.
	convert := strings.Join([]string{
		"new=$(mktemp)",
		"iconv -f " + p.Encoding + ` -t UTF-8 -o "$new" ` + original,
		`sed -i 's/\r$//' "$new"`,
		makeBackup,
		`test -s "$new"`,
		`/bin/cp "$new" ` + original,
		`rm -f "$new"`,
	}, " && ")

	// iconv would garble a file that has already been converted. The bytes of these marks never occur in UTF-8.
	return `if LC_ALL=C grep -qaP '\xff\xfe|\xfe\xff' ` + original + "; then " + convert + "; fi"
}

// sedScript returns the sed script that replaces the odd character. Invisible characters are replaced everywhere,
// quotation marks and dashes only in the lines that sedAddress selects.
//
// The command is also part of one-line messages, so a pager may break it anywhere, and sed must then reject the script.
// So no replacement has a backslash, and the idle flag M follows g, which alone would be the command to empty a line.
func (p EncodingProblem) sedScript(sedAddress string) string {
	if p.Char == '\r' {
		return `s/\r*$//; y/\r/\n/`
	}

	characters, replacement := p.Replacement()
	var alternatives []string
	for _, character := range characters {
		var escaped strings.Builder
		for _, b := range []byte(string(character)) {
			fmt.Fprintf(&escaped, `\x%02x`, b)
		}
		alternatives = append(alternatives, escaped.String())
	}

	if strings.TrimSpace(replacement) == "" {
		sedAddress = ""
	}
	return sedAddress + "s/" + strings.Join(alternatives, `\|`) + "/" + strings.ReplaceAll(replacement, "'", `'\''`) + "/gM"
}

// Replacement returns the characters that the fix for an odd character replaces, and the text that it puts in their
// place. The characters are empty for text that is not UTF-8 and for wrong line endings, which no replacement can fix.
func (p EncodingProblem) Replacement() (characters, replacement string) {
	if p.IsNotUTF8() || p.Char == '\r' {
		return "", ""
	}

	switch _, replacement := describeInvisibleOrLookalike(p.Char); replacement {
	case `"`:
		return "“”„«»", replacement
	case "'":
		return "‘’", replacement
	case "-", " ":
		return string(p.Char), replacement
	}
	return string(p.Char), ""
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
