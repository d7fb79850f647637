package clock

import (
	"strings"

	"carbonio-check/platform/text"
)

// recordEncodingProblem records the first invisible or look-alike character that changes how the service reads its
// files.
func (c *timeServiceConfig) recordEncodingProblem(file, content string, significant func(string) any) {
	if flaw, found := text.FindMisreading(content, significant); found && c.FlawedFile == "" {
		c.Flaw = flaw
		c.FlawedFile = "/" + file
	}
}

// significantNTPLines returns the lines that chronyd or ntpd acts on, without comments or extra white space.
func significantNTPLines(content string) any {
	var lines []string
	for line := range strings.Lines(content) {
		line, _, _ = strings.Cut(line, "#")
		if fields := text.Fields(line); len(fields) > 0 && !strings.ContainsAny(fields[0][:1], "!;%") {
			lines = append(lines, strings.Join(fields, " "))
		}
	}
	return lines
}

// significantSystemdLines returns the lines of a systemd file that do not look like a comment or a blank line.
func significantSystemdLines(content string) any {
	var lines []string
	for _, line := range logicalSystemdLines(content) {
		if visible := text.TrimBlanks(text.ReplaceOddCharacters(line)); visible != "" && visible[0] != '#' &&
			visible[0] != ';' {
			lines = append(lines, line)
		}
	}
	return lines
}
