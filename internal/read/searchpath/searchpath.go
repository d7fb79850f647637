// Package searchpath separates the directories of PATH that no other user can change from those that must be skipped.
// A message about a missing program can then name the skipped directory that holds it.
package searchpath

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// An ExposedError reports a file, directory or link that an untrusted user can change.
type ExposedError struct {
	Path string
	// Owner is the untrusted user who owns it. It is empty if the fault is the write permission of group or others.
	Owner string
}

func (e *ExposedError) Error() string {
	if e.Owner == "" {
		return e.Path + " is writable by group or others"
	}
	return e.Path + " belongs to another user, " + e.Owner
}

// A Skipped is an entry of PATH that is not searched.
type Skipped struct {
	Dir    string
	Reason error
}

var errRelative = errors.New("it is not an absolute path")

// Split returns the directories of this process's PATH that may be searched, and those that may not. Entries that do
// not exist are in neither list. verify must return an error if an untrusted user can replace a directory.
func Split(verify func(dir string) error) (searched []string, skipped []Skipped) {
	for _, entry := range filepath.SplitList(os.Getenv("PATH")) {
		// The entry is cleaned, so that ".." after a link means the same here as in filepath.Join.
		dir := filepath.Clean(entry)
		info, err := os.Stat(dir)
		if err != nil || !info.IsDir() {
			continue
		}

		if reason := findSkipReason(dir, info, verify); reason != nil {
			skipped = append(skipped, Skipped{Dir: dir, Reason: reason})
		} else {
			searched = append(searched, dir)
		}
	}
	return searched, skipped
}

func findSkipReason(dir string, info fs.FileInfo, verify func(dir string) error) error {
	if !filepath.IsAbs(dir) {
		return errRelative
	}

	err := verify(dir)
	if exposed, ok := errors.AsType[*ExposedError](err); ok {
		// The advice that verify may have added is about a file.
		return exposed
	}

	if err == nil && IsSharedDir(info) {
		return &ExposedError{Path: dir}
	}
	return err
}

// IsSharedDir reports whether a directory is like /tmp, where nobody can replace another's file, but others can add one.
func IsSharedDir(info fs.FileInfo) bool {
	return info.Mode()&fs.ModeSticky != 0 && info.Mode().Perm()&0o022 != 0
}

// FindProgram returns the first skipped directory that holds a file with the given name.
func FindProgram(skipped []Skipped, name string) (Skipped, bool) {
	i := slices.IndexFunc(skipped, func(entry Skipped) bool {
		info, err := os.Stat(filepath.Join(entry.Dir, name))
		return err == nil && !info.IsDir()
	})
	if i < 0 {
		return Skipped{}, false
	}
	return skipped[i], true
}
