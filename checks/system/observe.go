package system

import (
	"strings"

	"carbonio-check/checks"
)

// optionalProbeError returns the probe error for err, or the zero value if err is nil.
// A probe stores it in its data when only one part of the data could not be collected.
func optionalProbeError(err error) checks.ProbeError {
	if err == nil {
		return checks.ProbeError{}
	}
	return checks.ClassifyError(err)
}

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
