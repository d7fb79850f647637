package hosts

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// A draft is an /etc/hosts with some corrections made. Its lines keep their numbers, so that a finding about a line has
// the same target before and after: a line that is commented out becomes empty, and a new one is appended.
type draft struct {
	observed, lines []string
	// movedComments holds the numbers of the lines whose comment goes to a line of its own.
	movedComments []int
	changes       []change
}

// A change is a set of edits that are made together or not at all.
type change struct {
	lineNumbers []int
	// subjects are those of its edits; see [edit.subjects].
	subjects []string
	// neededBy lists the findings that a report shows, and that the change helps to fix.
	neededBy       []checks.FindingRef
	renamesMachine bool
	// addresses are the addresses that it gives to nodes. The one that a reversed line already has is not among them.
	addresses []checks.NodeAddress
	// isHarmless is set if that holds for all its edits; see [edit].
	isHarmless bool
}

func newDraft(content string) draft {
	lines := strings.Split(content, "\n")
	return draft{observed: lines, lines: lines}
}

func (d draft) clone() draft {
	return draft{d.observed, slices.Clone(d.lines), slices.Clone(d.movedComments), slices.Clone(d.changes)}
}

func (d draft) String() string { return strings.Join(d.lines, "\n") }

func (d draft) renamesMachine() bool {
	return slices.ContainsFunc(d.changes, func(c change) bool { return c.renamesMachine })
}

// apply makes an edit, and returns the number of its line.
func (d *draft) apply(e edit) int {
	if e.isAddition() {
		d.lines = append(d.lines, e.entry.String())
		return len(d.lines)
	}

	line := &d.lines[e.line.Line-1]
	entry, comment := splitComment(*line)
	switch {
	case e.movesComment:
		*line = entry
		d.movedComments = append(d.movedComments, e.line.Line)
	case len(e.entry.names) == 0:
		*line = ""
	default:
		*line = e.entry.String() + comment
	}
	return e.line.Line
}

// splitComment returns the entry of a line, and the rest, which starts with the white space after the last name.
func splitComment(line string) (entry, rest string) {
	entry, _, _ = strings.Cut(line, "#")
	entry = strings.TrimRightFunc(entry, text.IsBlank)
	return entry, line[len(entry):]
}

// independentChanges returns the draft's changes, merged wherever one may rely on another because they share a line or a
// subject. Any choice among the results can be made without the others.
func (d draft) independentChanges() []change {
	var merged []change
	for _, next := range d.changes {
		var rest []change
		for _, earlier := range merged {
			if next.overlaps(earlier) {
				next = earlier.mergedWith(next)
			} else {
				rest = append(rest, earlier)
			}
		}
		merged = append(rest, next)
	}
	return merged
}

func (c change) overlaps(other change) bool {
	return haveCommonItem(c.lineNumbers, other.lineNumbers) || haveCommonItem(c.subjects, other.subjects)
}

func haveCommonItem[T comparable](a, b []T) bool {
	return slices.ContainsFunc(a, func(item T) bool { return slices.Contains(b, item) })
}

func (c change) mergedWith(other change) change {
	return change{
		lineNumbers:    slices.Concat(c.lineNumbers, other.lineNumbers),
		subjects:       slices.Concat(c.subjects, other.subjects),
		neededBy:       slices.Concat(c.neededBy, other.neededBy),
		renamesMachine: c.renamesMachine || other.renamesMachine,
		addresses:      slices.Concat(c.addresses, other.addresses),
		isHarmless:     c.isHarmless && other.isHarmless,
	}
}

// isNeededByCheck reports whether a finding of the check needs the change.
func (c change) isNeededByCheck(checkID string) bool {
	return slices.ContainsFunc(c.neededBy, func(ref checks.FindingRef) bool { return ref.Check() == checkID })
}

// A lineDiff is the difference between a line as it was observed and as it is wanted.
type lineDiff struct {
	// before is empty if the line is appended, and after is empty if it is commented out.
	before, after string
	movesComment  bool
	// isRepetition is set if an earlier line has the same entry, and has another fate.
	isRepetition bool
}

// diff returns the lines that the changes affect, in the order of the file.
func (d draft) diff(changes []change) []lineDiff {
	isChanged := changedLines(changes)
	fateOfFirst := map[string]string{}

	var diffs []lineDiff
	for i := range d.lines {
		before := d.observedEntry(i)
		after := before
		if isChanged[i+1] {
			after = entryText(d.lines[i])
		}

		fate, isRepeated := fateOfFirst[before]
		if !isRepeated && before != "" {
			fateOfFirst[before] = after
		}

		movesComment := isChanged[i+1] && after != "" && slices.Contains(d.movedComments, i+1)
		if before != after || movesComment {
			diffs = append(diffs, lineDiff{before, after, movesComment, isRepeated && fate != after && before != after})
		}
	}
	return diffs
}

func changedLines(changes []change) map[int]bool {
	isChanged := map[int]bool{}
	for _, c := range changes {
		for _, number := range c.lineNumbers {
			isChanged[number] = true
		}
	}
	return isChanged
}

func (d draft) observedEntry(index int) string {
	if index >= len(d.observed) {
		return ""
	}
	return entryText(d.observed[index])
}

// entriesAfter returns the file's entries once the changes are made, and no others.
func (d draft) entriesAfter(changes []change) []string {
	isChanged := changedLines(changes)

	entries := make([]string, len(d.lines))
	for i, line := range d.lines {
		if isChanged[i+1] {
			entries[i] = entryText(line)
		} else {
			entries[i] = d.observedEntry(i)
		}
	}
	return entries
}

// visibleASCII returns the entries without white space and without characters outside ASCII, which the observation may
// not have kept byte for byte.
func visibleASCII(entries []string) []string {
	return xslices.Map(entries, func(entry string) string {
		return strings.Map(func(r rune) rune {
			if r < '!' || r > '~' {
				return -1
			}
			return r
		}, entry)
	})
}

// checksum returns the start of the SHA-256 of the joined texts. It guards against accidents, not against forgery.
func checksum(texts []string) string {
	const length = 4

	sum := sha256.Sum256([]byte(strings.Join(texts, "")))
	return hex.EncodeToString(sum[:length])
}
