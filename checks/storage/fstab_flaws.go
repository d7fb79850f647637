package storage

import (
	"path"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// findFstabEncodingFlaws returns the invisible characters and encoding problems that change the meaning of a line in
// fstab.
// The map's key is the line's mount point as it appears on screen.
func findFstabEncodingFlaws(fstab string) map[string]text.EncodingProblem {
	flaws := map[string]text.EncodingProblem{}
	record := func(flaw text.EncodingProblem, lines string) {
		asDisplayed := text.ReplaceOddCharacters(text.NormalizeNewlines(text.DecodeToUTF8(lines)))
		for _, entry := range parseFstab(asDisplayed, path.Clean) {
			flaws[entry.point] = flaw
		}
	}

	if flaw, _ := text.FindWrongEncodingOrBOM(fstab); flaw.Encoding != "" {
		record(flaw, fstab)
		return flaws
	}

	lineNumber := 0
	for line := range strings.Lines(fstab) {
		lineNumber++

		flaw, found := text.FindMisreading(line, parseLineWithoutPasswords)
		if found && isAccidentalCharacter(flaw, line) {
			flaw.Line = lineNumber
			record(flaw, line)
		}
	}
	return flaws
}

// parseLineWithoutPasswords parses a line of fstab and redacts the values that may be passwords. The result serves to
// detect unusual characters that are mistakes. A password is left out because it may contain any character.
func parseLineWithoutPasswords(line string) any {
	entries := parseUnredactedFstab(line, path.Clean)
	for i, entry := range entries {
		if !entry.namesDevice() {
			entries[i].Spec = platform.RedactMountSource(entry.Spec)
		}
		entries[i].Options = redactOptionValues(entry.Type, entry.Options)
	}
	return entries
}

// nonASCIIDevicePattern matches a device name at the start of a line, up to its first character that is not ASCII.
var nonASCIIDevicePattern = lazyregexp.New(`^\s*(\w*UUID=|/dev/)[[:graph:]]*[^[:ascii:]]`)

// wellFormedEntryPattern matches the three to six fields of a line of fstab, the last two of which are numbers.
var wellFormedEntryPattern = lazyregexp.New(`^\s*\S+(\s+\S+){2}(\s+\S+(\s+\d+){0,2})?\s*(\s#.*\s*)?$`)

// isAccidentalCharacter reports whether an unusual character in a line of fstab is certainly a mistake.
// A label, a path or a password may legitimately contain a typographic dash or a letter in another encoding.
func isAccidentalCharacter(flaw text.EncodingProblem, line string) bool {
	if flaw.Encoding != "" {
		// A byte that is not UTF-8 is a mistake if it stands where a space belongs.
		spaced := text.ReplaceOddCharacters(line)
		return flaw.Line > 0 && len(text.Fields(spaced)) != len(text.Fields(line)) && wellFormedEntryPattern.MatchString(spaced)
	}

	device := nonASCIIDevicePattern.FindString(line)
	return text.IsInvisible(flaw.Char) || device != "" && !strings.Contains(device, "label/")
}
