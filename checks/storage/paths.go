package storage

import (
	"io/fs"
	"path"
	"strconv"
	"strings"

	"carbonio-check/checks"
)

// isWithin reports whether the path name is dir itself or lies below dir.
func isWithin(name, dir string) bool {
	return name == dir || strings.HasPrefix(name, strings.TrimSuffix(dir, "/")+"/")
}

// maxSymlinks is the number of symbolic links that Linux follows in one path (path_resolution(7)).
const maxSymlinks = 40

// resolveLinks returns the path with its symbolic links resolved. The path does not have to exist.
func resolveLinks(host checks.Host, name string) string {
	for range maxSymlinks {
		next := resolveFirstLink(host, name)
		if next == name {
			break
		}
		name = next
	}
	return name
}

// resolveFirstLink returns an absolute path with its first symbolic link replaced by the link's target.
func resolveFirstLink(host checks.Host, name string) string {
	if !path.IsAbs(name) {
		return name
	}

	for i := 1; i < len(name); i++ {
		endsComponent := i == len(name)-1 || name[i+1] == '/'
		if !endsComponent {
			continue
		}

		prefix, rest := name[:i+1], name[i+1:]
		target, err := fs.ReadLink(host.Files, prefix[1:])
		if err != nil {
			continue
		}

		if !path.IsAbs(target) {
			target = path.Join(path.Dir(prefix), target)
		}
		return path.Join(target, rest)
	}
	return name
}

// escapeGlob returns name with its backslashes escaped for a glob pattern. Unit names contain escapes such as \x2d.
func escapeGlob(name string) string { return strings.ReplaceAll(name, `\`, `\\`) }

// readIntOrZero returns the number in a file of /sys, or 0 if the file cannot be read or holds no number.
func readIntOrZero(host checks.Host, file string) int {
	content, _ := host.ReadFile(file)
	n, _ := strconv.Atoi(strings.TrimSpace(content))
	return n
}
