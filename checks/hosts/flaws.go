package hosts

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// commentWithBareCRPattern matches a comment followed by a lone carriage return and the start of an IP address. A
// carriage return alone does not end a line, so the system reads that address as part of the comment.
var commentWithBareCRPattern = lazyregexp.New(`#[^\n]*\r[ \t]*\d`)

// findFileEncodingProblem returns an encoding problem that hides lines of /etc/hosts from the system, or the zero value
// if there is none. It looks only for the problems that no single entry shows: a wrong file encoding, NUL bytes that
// leave no usable entry, and a lone carriage return in a comment.
func findFileEncodingProblem(content string) text.EncodingProblem {
	if flaw, _ := text.FindWrongEncodingOrBOM(content); flaw.Encoding != "" {
		return flaw
	}
	if strings.Contains(content, "\x00") && !slices.ContainsFunc(platform.ParseHosts(content), platform.HostsLine.IsUsedByResolver) {
		flaw, _ := text.FindInvalidUTF8(content)
		return flaw
	}

	match := commentWithBareCRPattern.FindStringIndex(content)
	if match == nil {
		return text.EncodingProblem{}
	}

	lineStart := strings.LastIndex(content[:match[0]], "\n") + 1
	lineNumber := strings.Count(content[:lineStart], "\n") + 1
	flaw, _ := text.FindEncodingProblemInLine(lineNumber, content[lineStart:match[1]])
	return flaw
}

// rawEntry returns a line without its comment. An observation is JSON, which has U+FFFD in place of each byte that is not
// UTF-8, so another such byte stands for it.
func rawEntry(line platform.HostsLine) string {
	entry, _, _ := strings.Cut(line.Raw, "#")
	return strings.ReplaceAll(entry, "\ufffd", "\xff")
}

// visibleFields returns the fields of a line as a person sees them, without invisible characters or the comment.
func visibleFields(line platform.HostsLine) []string {
	return text.Fields(text.ReplaceOddCharacters(text.NormalizeNewlines(rawEntry(line))))
}

// findLineEncodingProblem returns the first invisible or misleading character before the line's comment, if there is
// one.
func findLineEncodingProblem(line platform.HostsLine) (text.EncodingProblem, bool) {
	return text.FindEncodingProblemInLine(line.Line, rawEntry(line))
}

// needsConversion reports whether the system does not even see where the file's entries begin and end.
func (f nodeHostsFile) needsConversion() bool {
	return f.Flaw != (text.EncodingProblem{}) || slices.ContainsFunc(f.lines, hasBareCR)
}

func hasBareCR(line platform.HostsLine) bool {
	flaw, _ := findLineEncodingProblem(line)
	return line.Problem != "" && flaw.Char == '\r'
}

// repairEncodingRemedy returns the remedy for odd characters in a whole file. The system may read more lines afterwards.
func repairEncodingRemedy(path string, flaw text.EncodingProblem) checks.Remedy {
	repair := fix.RepairEncoding{Path: path, Problem: flaw}
	return repair.Advice().Automate(nameChange{repair, path})
}

// judgeInvisibleCharacter returns the finding for a malformed line that contains an invisible character.
// It returns false if the line has no such character.
func (f nodeHostsFile) judgeInvisibleCharacter(line platform.HostsLine) (checks.Finding, bool) {
	flaw, found := findLineEncodingProblem(line)
	if !found {
		return checks.Finding{}, false
	}

	hidesNeededName := slices.ContainsFunc(visibleFields(line), func(name string) bool {
		return f.isNodeName(name) || name == "localhost" && len(f.lookup(name)) == 0
	})

	c := advise(checks.Fixf("If the line in /etc/hosts is still needed and its address is correct, retype the line in " +
		"an editor. Otherwise, comment it out."))
	switch {
	case !hidesNeededName && !slices.Contains(visibleFields(line), "localhost"):
	case hasBareCR(line), flaw.IsNotUTF8():
		c = advise(repairEncodingRemedy(hostsPath, flaw))
	default:
		c = f.retype(line)
	}

	report := chooseFailOrWarn(syntaxCheck, hidesNeededName)
	finding := report(f, lineLocation(line), "%s", flaw.DescribeMisreading(hostsPath, "the system")).Got("%s", formatLines(line))
	return f.withCorrection(finding, c), true
}

// retype returns the correction that writes a line as it appears in an editor.
func (f nodeHostsFile) retype(line platform.HostsLine) correction {
	c := advise(checks.Fixf("Retype the line in an editor."))

	visible := platform.ParseHosts(strings.Join(visibleFields(line), " "))
	if len(visible) == 1 && len(visible[0].Names) > 0 && visible[0].Address.IsValid() {
		entry := hostsEntry{visible[0].Address, visible[0].Names}
		if i := slices.IndexFunc(entry.names, f.isNodeName); i >= 0 && !entry.address.IsLoopback() {
			entry = f.entryWithNameFirst(visible[0], entry.names[i])
		}

		_, repair := f.correctIgnoredLine(line, entry)
		c.edits = repair.edits
	}
	return c
}
