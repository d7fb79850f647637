package storage

import (
	"strconv"
	"strings"

	"carbonio-check/checks"
)

// isWithin reports whether the path name is dir itself or lies below dir.
func isWithin(name, dir string) bool {
	return name == dir || strings.HasPrefix(name, strings.TrimSuffix(dir, "/")+"/")
}

// escapeGlob returns name with its backslashes escaped for a glob pattern. Unit names contain escapes such as \x2d.
func escapeGlob(name string) string { return strings.ReplaceAll(name, `\`, `\\`) }

// readIntOrZero returns the number in a file of /sys, or 0 if the file cannot be read or holds no number.
func readIntOrZero(host checks.Host, file string) int {
	content, _ := host.ReadFile(file)
	n, _ := strconv.Atoi(strings.TrimSpace(content))
	return n
}
