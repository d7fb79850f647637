package output

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"carbonio-check/runner"
)

// An outputFile is an open file that receives a result.
type outputFile struct {
	// handle is nil after the file has been committed.
	handle *os.File
	// finalPath is the name that the temporary file gets when it is complete.
	// It is empty for a pipe, a device or a descriptor, which is written directly.
	finalPath string
	// tempPath is the name of the temporary file. It is empty while that file has no name.
	tempPath string
}

// openFile opens a temporary file beside path, which will later replace the file at path. If path exists and is not a
// regular file, openFile opens path itself. A pipe or /dev/null must not be replaced, because other programs use it.
func openFile(path string, worldReadable bool) (*outputFile, error) {
	if path == "" {
		return nil, errors.New("--output: a file name is missing after =")
	}

	path, err := resolveLinks(path)
	if err != nil {
		return nil, fmt.Errorf("--output: cannot write %s: %w", path, err)
	}

	file := &outputFile{}
	existing, err := os.Stat(path)
	exists := err == nil
	switch {
	case isDescriptorPath(path):
		file.handle, err = openDescriptor(path)
	case exists && existing.IsDir():
		return nil, fmt.Errorf("--output: cannot write %s: it is a directory", path)
	case exists && !existing.Mode().IsRegular():
		// Without O_NONBLOCK, opening a pipe that has no reader would hang.
		file.handle, err = os.OpenFile(path, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	default:
		file.finalPath = path
		file.handle, file.tempPath, err = createTempFile(path)
		if err == nil {
			err = setPermissions(file.handle, existing, worldReadable)
		}
	}
	if err == nil {
		return file, nil
	}

	file.discard()
	if errors.Is(err, syscall.ENXIO) {
		return nil, fmt.Errorf("--output: cannot write %s: no process is reading from it", path)
	}
	return nil, fmt.Errorf("--output: cannot write %s: %w", path, errors.Unwrap(err))
}

// isReplacedAtomically reports whether the result goes to a temporary file that must be committed.
func (f *outputFile) isReplacedAtomically() bool { return f.finalPath != "" }

// commit flushes the temporary file to disk and renames it to its final path.
func (f *outputFile) commit() error {
	if err := f.handle.Sync(); err != nil {
		return err
	}

	if f.tempPath == "" {
		var err error
		if f.tempPath, err = linkTempFile(f.handle, f.finalPath); err != nil {
			return err
		}
	}

	if err := f.handle.Close(); err != nil {
		return err
	}
	if err := os.Rename(f.tempPath, f.finalPath); err != nil {
		return err
	}

	f.handle = nil
	return nil
}

// discard closes the file and removes its temporary name. It does nothing after a successful commit.
func (f *outputFile) discard() {
	if f.handle == nil {
		return
	}

	_ = f.handle.Close()
	if f.tempPath != "" {
		_ = os.Remove(f.tempPath)
	}
}

// setPermissions sets the mode of a new output file. By default, only the owner may read the file. If worldReadable is
// true, everybody may.
//
// The parameter replaced describes the existing file that the output replaces, or is nil. If the current user owns that
// file, its mode and group are copied. They are never copied from another user's file, because anybody could have put
// such a file into a world-writable directory.
func setPermissions(file *os.File, replaced os.FileInfo, worldReadable bool) error {
	mode := os.FileMode(0o600)

	if replaced != nil {
		if stat, ok := replaced.Sys().(*syscall.Stat_t); ok && int(stat.Uid) == os.Geteuid() {
			mode = replaced.Mode().Perm()
			if err := file.Chown(-1, int(stat.Gid)); err != nil {
				return err
			}
		}
	}

	if worldReadable {
		mode |= 0o044
	}
	return file.Chmod(mode)
}

// uniqueSiblingPath returns an unused name for a hidden file in the directory of path.
func uniqueSiblingPath(path string) string {
	return filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+"."+runner.NewID())
}

// createNamedTempFile creates a hidden file beside path, and returns it with its name.
func createNamedTempFile(path string) (*os.File, string, error) {
	tempPath := uniqueSiblingPath(path)
	file, err := os.OpenFile(tempPath, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	return file, tempPath, err
}
