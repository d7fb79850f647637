package machine

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"
)

// maxSymlinks is the number of symbolic links that one path may contain, as in Linux (path_resolution(7)).
const maxSymlinks = 40

// A finalLinkMode determines how a symbolic link at the end of a path is treated.
type finalLinkMode bool

const (
	// finalLinkFollow resolves a link at the end of the path to its target, as stat does.
	finalLinkFollow finalLinkMode = true
	// finalLinkKeep leaves a link at the end of the path unresolved, as lstat does.
	finalLinkKeep finalLinkMode = false
)

// A chrootFS presents a directory as a whole file system, and resolves symbolic links as they would be resolved
// after chroot(2). An absolute link such as /etc/localtime -> /usr/share/zoneinfo/UTC stays below the directory,
// and ".." stops at it.
type chrootFS struct{ dir fs.FS }

// openChroot returns the file system below dir. As a second safeguard, os.Root refuses any path that leaves dir.
func openChroot(dir string) (diskFS, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return diskFS{}, err
	}
	return diskFS{chrootFS{root.FS()}, dir}, nil
}

// Open implements [fs.FS].
func (c chrootFS) Open(name string) (fs.File, error) {
	return withResolvedPath(c, "open", name, finalLinkFollow, fs.FS.Open)
}

// Stat implements [fs.StatFS].
func (c chrootFS) Stat(name string) (fs.FileInfo, error) {
	return withResolvedPath(c, "stat", name, finalLinkFollow, fs.Stat)
}

// ReadDir implements [fs.ReadDirFS].
func (c chrootFS) ReadDir(name string) ([]fs.DirEntry, error) {
	return withResolvedPath(c, "readdir", name, finalLinkFollow, fs.ReadDir)
}

// Lstat implements [fs.ReadLinkFS].
func (c chrootFS) Lstat(name string) (fs.FileInfo, error) {
	return withResolvedPath(c, "lstat", name, finalLinkKeep, fs.Lstat)
}

// ReadLink implements [fs.ReadLinkFS].
func (c chrootFS) ReadLink(name string) (string, error) {
	return withResolvedPath(c, "readlink", name, finalLinkKeep, fs.ReadLink)
}

// withResolvedPath resolves the links in name, and returns the result of operation on the resolved path.
// opName names the operation in the error for a path that cannot be resolved.
func withResolvedPath[T any](
	c chrootFS, opName, name string, mode finalLinkMode, operation func(fs.FS, string) (T, error),
) (T, error) {
	var zero T
	if !fs.ValidPath(name) {
		return zero, &fs.PathError{Op: opName, Path: name, Err: fs.ErrInvalid}
	}

	resolved, err := c.resolveLinks(name, mode)
	if err != nil {
		return zero, &fs.PathError{Op: opName, Path: name, Err: err}
	}
	return operation(c.dir, resolved)
}

// resolveLinks returns name without symbolic links. It calls Lstat on every element of the path,
// and on every element of each link's target.
func (c chrootFS) resolveLinks(name string, mode finalLinkMode) (string, error) {
	resolved := "."
	remaining := strings.Split(name, "/")
	linkCount := 0

	for len(remaining) > 0 {
		element := remaining[0]
		remaining = remaining[1:]
		if element == ".." {
			resolved = path.Dir(resolved) // The parent of "." is "." itself, so the path cannot leave the root.
			continue
		}

		next := path.Join(resolved, element)
		target, isLink, err := c.readIfLink(next)
		if err != nil {
			return "", err
		}
		if !isLink || len(remaining) == 0 && mode == finalLinkKeep {
			resolved = next
			continue
		}

		if linkCount++; linkCount > maxSymlinks {
			return "", syscall.ELOOP
		}
		if strings.HasPrefix(target, "/") {
			resolved = "."
		}
		remaining = append(strings.Split(target, "/"), remaining...)
	}
	return resolved, nil
}

// readIfLink reports whether name is a symbolic link, and returns its target if it is.
func (c chrootFS) readIfLink(name string) (target string, isLink bool, err error) {
	info, err := fs.Lstat(c.dir, name)
	if err != nil {
		return "", false, unwrapPathError(err)
	}
	if info.Mode().Type() != fs.ModeSymlink {
		return "", false, nil
	}

	target, err = fs.ReadLink(c.dir, name)
	return target, true, unwrapPathError(err)
}

// unwrapPathError returns the cause inside an *fs.PathError, or err itself for any other error. The path in the
// PathError is dropped because its links are partly resolved, so the caller would not recognise the path.
func unwrapPathError(err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return pathErr.Err
	}
	return err
}
