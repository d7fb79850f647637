package checks

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"carbonio-check/platform/text"
)

// MaxFileSize is the size in bytes of the largest file that [Host.ReadFile] reads.
// Configuration files have a few kilobytes, so a larger one is a mistake or an attack.
const MaxFileSize = 1 << 20

// ReadFile returns the content of a small regular file. The leading slash of the name is optional.
// It returns an error for a file larger than [MaxFileSize] and for any other type of file, because a FIFO would
// hang the run and a device might never end.
func (h Host) ReadFile(name string) (string, error) { return h.ReadUpTo(name, MaxFileSize) }

// ReadUpTo is like [Host.ReadFile] with another size limit, in bytes.
func (h Host) ReadUpTo(name string, limit int) (string, error) {
	name = toFSPath(name)
	info, err := fs.Stat(h.Files, name)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("/%s is not a regular file (%s)", name, info.Mode().Type())
	}

	file, err := h.Files.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()

	return text.ReadLimited("/"+name, file, limit)
}

// Exists reports whether a path exists. It returns an error if that cannot be determined.
func (h Host) Exists(name string) (bool, error) {
	_, err := fs.Stat(h.Files, toFSPath(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// Glob returns the files that match a pattern of [path.Match]. Unlike [fs.Glob], it returns an error if it may not
// read a directory, so that an unreadable directory is not mistaken for an empty one.
func (h Host) Glob(pattern string) ([]string, error) {
	files := &permissionErrorRecordingFS{FS: h.Files}
	matches, err := fs.Glob(files, toFSPath(pattern))
	return matches, cmp.Or(err, files.denied)
}

// Environ returns the variables of our own environment whose names start with one of the prefixes. The others are
// withheld because they may hold secrets. Programs started by [Host.Run] do not inherit them. If the flag --root makes
// a directory stand in for the host, there are no variables.
func (h Host) Environ(prefixes ...string) (map[string]string, error) {
	environ, err := h.ReadFile("proc/self/environ")
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}

	variables := map[string]string{}
	for variable := range strings.SplitSeq(environ, "\x00") {
		name, value, _ := strings.Cut(variable, "=")
		for _, prefix := range prefixes {
			if strings.HasPrefix(name, prefix) {
				variables[name] = value
			}
		}
	}
	return variables, err
}

// A permissionErrorRecordingFS remembers the last permission error of ReadDir, which fs.Glob ignores.
type permissionErrorRecordingFS struct {
	fs.FS
	denied error
}

func (d *permissionErrorRecordingFS) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(d.FS, name)
	if errors.Is(err, fs.ErrPermission) {
		d.denied = err
	}
	return entries, err
}

// toFSPath returns name in the form that io/fs requires: clean, and without a leading slash.
func toFSPath(name string) string {
	return cmp.Or(strings.TrimPrefix(path.Clean("/"+name), "/"), ".")
}
