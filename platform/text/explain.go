package text

import (
	"errors"
	"fmt"
	"reflect"
	"sort"
	"strings"
)

// ExplainParseError returns a clearer error if an invisible or look-alike character made a file fail to parse. err is
// the error that the function parse returned for the file's content.
//
// ExplainParseError replaces such characters and calls parse again. If the same error occurs, it returns err. Otherwise
// it returns an error that names the character. The message of err should start with "file:line", so that the character
// nearest to that line is named.
func ExplainParseError(file, content string, err error, parse func(content string) error) error {
	if _, isExplained := errors.AsType[FileError](err); isExplained {
		return err
	}

	content = NormalizeNewlines(content)
	cause, found := FindEncodingProblem(content)
	if !found {
		return err
	}

	if retryErr := parse(ReplaceOddCharacters(content)); retryErr != nil && retryErr.Error() == err.Error() {
		return err
	}

	// If the error names no line, errorLine stays 0 and the first problem in the file is blamed.
	var errorLine int
	_, _ = fmt.Sscanf(strings.TrimPrefix(err.Error(), file), ":%d", &errorLine)

	if nearest, found := findProblemNearLine(content, errorLine); found {
		cause = nearest
	}
	return cause.AsFileError(file)
}

// findProblemNearLine returns the last encoding problem up to and including targetLine or, if there is none, the first
// problem after it. It ignores comments that start with #.
func findProblemNearLine(content string, targetLine int) (nearest EncodingProblem, found bool) {
	lineNumber := 0
	for line := range strings.Lines(content) {
		lineNumber++
		if found && lineNumber > targetLine {
			break
		}

		line, _, _ = strings.Cut(line, "#")
		if problem, ok := FindEncodingProblemInLine(lineNumber, line); ok {
			nearest, found = problem, true
		}
	}
	return nearest, found
}

// FindMisreading returns the first encoding problem that makes the parse function read the content differently from how
// an editor shows it. It is for parsers that never return an error. A problem that does not change the parsed result,
// such as an odd character in a comment, is ignored.
func FindMisreading(content string, parse func(content string) any) (EncodingProblem, bool) {
	if problem, _ := FindWrongEncodingOrBOM(content); problem.Encoding != "" {
		return problem, true
	}
	if _, found := FindEncodingProblemInLine(0, content); !found {
		return EncodingProblem{}, false
	}

	lines := strings.SplitAfter(content, "\n")
	original := parse(content)
	changesWhenCleanedUpTo := func(lastIndex int) bool {
		cleaned := ReplaceOddCharacters(NormalizeNewlines(strings.Join(lines[:lastIndex+1], "")))
		rest := strings.Join(lines[lastIndex+1:], "")
		return !reflect.DeepEqual(original, parse(cleaned+rest))
	}
	if !changesWhenCleanedUpTo(len(lines) - 1) {
		return EncodingProblem{}, false
	}

	i := sort.Search(len(lines), changesWhenCleanedUpTo)
	return FindEncodingProblemInLine(i+1, lines[i])
}

// DescribeMisreading returns the message for a finding that the named program misreads the file because of p.
func (p EncodingProblem) DescribeMisreading(file, program string) string {
	return fmt.Sprintf("%s has %s, so %s misreads it", file, p, program)
}
