package text

import (
	"fmt"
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
