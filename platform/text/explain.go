package text

import (
	"fmt"
	"reflect"
	"sort"
	"strings"
)

// Explain names the flaw that is the cause of err, which begins with "file:line" and with which
// read refused the content. A flaw is the cause if read gets further with the content as it
// looks. Otherwise the result is err.
func Explain(file, content string, err error, read func(content string) error) error {
	content = Newlines(content)
	cause, found := Find(content)
	if !found {
		return err
	}
	if again := read(Clean(content)); again != nil && again.Error() == err.Error() {
		return err
	}
	var at, n int
	_, _ = fmt.Sscanf(strings.TrimPrefix(err.Error(), file), ":%d", &at) // without a line it is the first
	found = false
	for line := range strings.Lines(content) { // the last one up to there, else the next
		if n++; found && n > at {
			break
		}
		line, _, _ = strings.Cut(line, "#")
		if f, ok := InLine(n, line); ok {
			cause, found = f, true
		}
	}
	return cause.In(file)
}

// Misread finds the first flaw because of which read, which refuses nothing, makes something
// else of a file than of the file as it looks. One in a comment, say, is none.
func Misread(file string, read func(file string) any) (Flaw, bool) {
	if flaw, _ := Encoding(file); flaw.Encoding != "" {
		return flaw, true
	}
	if _, found := InLine(0, file); !found {
		return Flaw{}, false
	}
	lines, is := strings.SplitAfter(file, "\n"), read(file)
	differs := func(last int) bool {
		clean := Clean(Newlines(strings.Join(lines[:last+1], "")))
		return !reflect.DeepEqual(is, read(clean+strings.Join(lines[last+1:], "")))
	}
	if !differs(len(lines) - 1) {
		return Flaw{}, false
	}
	i := sort.Search(len(lines), differs)
	return InLine(i+1, lines[i])
}

// Misleads is the sentence of a finding about a flaw.
func (f Flaw) Misleads(file, reader string) string {
	return fmt.Sprintf("%s has %s: %s does not read what an editor shows", file, f, reader)
}
