package judged

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// maxErrorLines is how many error lines of a finding are compared and shown.
const maxErrorLines = 3

// LastErrorLines returns the last of the finding's error lines that are not blank.
func LastErrorLines(finding *checks.Finding) []string {
	lines := xslices.Filter(finding.ErrorLines, func(line string) bool { return strings.TrimSpace(line) != "" })
	return lines[max(0, len(lines)-maxErrorLines):]
}
