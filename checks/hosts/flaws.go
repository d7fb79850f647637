package hosts

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/lazyregexp"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// commentWithBareCRPattern matches a comment followed by a lone carriage return and the start of an IP address. A
// carriage return alone does not end a line, so the system reads that address as part of the comment.
var commentWithBareCRPattern = lazyregexp.New(`#[^\n]*\r[ \t]*\d`)

// findFileEncodingProblem returns an encoding problem that hides lines of /etc/hosts from the system, or the zero value
// if there is none. It looks only for the problems that can no longer be seen once the file's comments are stripped: a
// wrong file encoding, and a lone carriage return in a comment.
func findFileEncodingProblem(content string) text.EncodingProblem {
	if flaw, _ := text.FindWrongEncodingOrBOM(content); flaw.Encoding != "" {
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

// visibleFields returns the fields of a line as a person sees them, without invisible characters or the comment.
func visibleFields(line platform.HostsLine) []string {
	entry, _, _ := strings.Cut(line.Raw, "#")
	return text.Fields(text.ReplaceOddCharacters(text.NormalizeNewlines(text.RestoreInvalidBytes(entry))))
}

// findLineEncodingProblem returns the first invisible or misleading character before the line's comment, if there is
// one.
func findLineEncodingProblem(line platform.HostsLine) (text.EncodingProblem, bool) {
	entry, _, _ := strings.Cut(line.Raw, "#")
	return text.FindEncodingProblemInLine(line.Line, text.RestoreInvalidBytes(entry))
}

// encodingProblemHidingName returns the encoding problem in /etc/hosts that keeps the system from finding the given
// host name. It returns the zero value if there is none.
func (f nodeHostsFile) encodingProblemHidingName(name string) text.EncodingProblem {
	for _, line := range f.malformedByName[name] {
		if flaw, found := findLineEncodingProblem(line); found {
			return flaw
		}
	}
	return f.Flaw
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

	remedy := repairEncodingRemedy(hostsPath, flaw)
	if !hidesNeededName && !slices.Contains(visibleFields(line), "localhost") {
		remedy = checks.Fixf("If the line is still needed and its address is correct, retype it in an editor. Otherwise " +
			"comment it out.")
	}

	report := chooseFailOrWarn(syntaxCheck, hidesNeededName)
	return report(f, lineLocation(line), "%s", flaw.DescribeMisreading(hostsPath, "the system")).
		Got("%s", formatLines(line)).
		WithRemedy(remedy), true
}
