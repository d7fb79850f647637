package system

import (
	"strings"
)

// parseShellAssignments returns the variables that the lines NAME=value and NAME="value" of a file set.
func parseShellAssignments(content string) map[string]string {
	vars := map[string]string{}
	for line := range strings.Lines(content) {
		key, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if ok && !strings.HasPrefix(key, "#") {
			vars[strings.TrimPrefix(key, "export ")] = strings.Trim(value, `"'`)
		}
	}
	return vars
}
