// Package symlinks resolves the symbolic links in a path on a host.
package symlinks

import (
	"io/fs"
	"path"

	"carbonio-check/checks"
)

// maxSymlinks is the number of symbolic links that Linux follows in one path (path_resolution(7)).
const maxSymlinks = 40

// Resolve returns the path with its symbolic links resolved. The path does not have to exist.
func Resolve(host checks.Host, name string) string {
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
