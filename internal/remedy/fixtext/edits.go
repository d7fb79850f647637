package fixtext

// This file shows the lines that a fix changes, in the manner of a diff.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// These signs start the lines of an edit. A line without one is the path of a file.
const (
	contextSign = "  "
	removedSign = "- "
	addedSign   = "+ "
	remarkSign  = "~ "
)

// An EditLine is a line from [FormatEdits].
type EditLine string

// IsRemoved reports whether the line shows text that goes.
func (l EditLine) IsRemoved() bool { return strings.HasPrefix(string(l), removedSign) }

// IsAdded reports whether the line shows text that comes.
func (l EditLine) IsAdded() bool { return strings.HasPrefix(string(l), addedSign) }

// IsRemark reports whether the line is our own sentence. No other line may be wrapped, because it may be copied.
func (l EditLine) IsRemark() bool { return strings.HasPrefix(string(l), remarkSign) }

// EditLines returns the lines that show one edit, without its path.
func EditLines(edit checks.Edit) []string {
	lines := []string{removedSign + edit.Old, addedSign + edit.New, remarkSign + edit.Remark}
	if maskPattern.MatchString(edit.New) {
		lines = []string{
			remarkSign + "find this line, which is not shown in full:",
			contextSign + edit.Old,
			remarkSign + describeMaskedChange(edit.Old, edit.New),
			remarkSign + edit.Remark,
		}
	}
	return xslices.Filter(lines, func(line string) bool { return len(line) > len(removedSign) })
}

// FormatEdits returns the lines of the edits, each file's below its path.
func FormatEdits(edits []checks.Edit) []string {
	var lines []string
	for i, edit := range edits {
		if i == 0 || edits[i-1].Path != edit.Path {
			lines = append(lines, edit.Path)
		}
		lines = append(lines, EditLines(edit)...)
	}
	return lines
}

// WithEdits returns the sentence of a step followed by its edits, unless it has them already. The path of the only file
// is left out if the sentence names it.
func WithEdits(sentence string, edits []checks.Edit) string {
	if _, shown, _ := CutEdits(sentence, edits); len(shown) > 0 || len(edits) == 0 {
		return sentence
	}

	lines := FormatEdits(edits)
	isOneFile := xslices.All(edits, func(edit checks.Edit) bool { return edit.Path == lines[0] })
	if isOneFile && strings.Contains(sentence, lines[0]) {
		lines = lines[1:]
	}
	return strings.TrimPrefix(sentence+"\n"+strings.Join(lines, "\n"), "\n")
}

// CutEdits divides prose into the lines that show the edits, and the text around them. If it shows none, all of it is
// in before.
func CutEdits(prose string, edits []checks.Edit) (before string, shown []string, after string) {
	isEditLine := map[string]bool{}
	for _, line := range FormatEdits(edits) {
		isEditLine[line] = true
	}

	lines := strings.Split(prose, "\n")
	start := slices.IndexFunc(lines, func(line string) bool { return isEditLine[line] })
	if start < 0 {
		return prose, nil, ""
	}

	end := start
	for end < len(lines) && isEditLine[lines[end]] {
		end++
	}
	return strings.Join(lines[:start], "\n"), lines[start:end], strings.Join(lines[end:], "\n")
}
