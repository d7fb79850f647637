package output

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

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
	// callerDir is the file's directory if the file goes to the caller of sudo, and otherwise nil.
	callerDir *os.File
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
		err = file.create(existing, worldReadable)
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

// create opens the temporary file. Under sudo, it goes to the caller if the caller owns its directory, and so could
// create it anyway. In another directory, a file of the caller might be trusted as if root had written it.
func (f *outputFile) create(replaced os.FileInfo, worldReadable bool) error {
	owner := fileOwner{uid: os.Geteuid(), gid: unchangedID}
	if caller, isSudo := findSudoCaller(); isSudo {
		if f.callerDir = openDirOwnedBy(filepath.Dir(f.finalPath), caller.uid); f.callerDir != nil {
			owner = caller
		}
	}

	if err := f.createTempFile(); err != nil {
		return err
	}
	if f.callerDir != nil {
		// Some file systems, such as FAT, refuse a change of owner. That is no reason to lose the report.
		_ = f.handle.Chown(owner.uid, owner.gid)
	}
	return setPermissions(f.handle, owner.uid, replaced, worldReadable)
}

// locate returns the directory and the name by which openat(2) and its relatives find a path beside the output.
// The caller's directory is never looked up again, because the caller could replace it with a link during the run.
func (f *outputFile) locate(path string) (dirFD int, name string) {
	if f.callerDir == nil {
		return unix.AT_FDCWD, path
	}
	return int(f.callerDir.Fd()), filepath.Base(path)
}

// isReplacedAtomically reports whether the result goes to a temporary file that must be committed.
func (f *outputFile) isReplacedAtomically() bool { return f.finalPath != "" }

// commit flushes the temporary file to disk and renames it to its final path.
func (f *outputFile) commit() error {
	if err := f.handle.Sync(); err != nil {
		return err
	}

	if f.tempPath == "" {
		if err := f.linkTempFile(); err != nil {
			return err
		}
	}

	if err := f.handle.Close(); err != nil {
		return err
	}

	dirFD, tempName := f.locate(f.tempPath)
	_, finalName := f.locate(f.finalPath)
	if err := unix.Renameat(dirFD, tempName, dirFD, finalName); err != nil {
		return &os.LinkError{Op: "rename", Old: f.tempPath, New: f.finalPath, Err: err}
	}

	f.handle = nil
	return nil
}

// discard closes the file and its directory, and removes the file unless it has been committed.
func (f *outputFile) discard() {
	if f.callerDir != nil {
		defer f.callerDir.Close()
	}
	if f.handle == nil {
		return
	}

	_ = f.handle.Close()
	if f.tempPath != "" {
		dirFD, name := f.locate(f.tempPath)
		_ = unix.Unlinkat(dirFD, name, 0)
	}
}

// setPermissions sets the mode of a new output file. By default, only the owner may read the file. If worldReadable is
// true, everybody may.
//
// The parameter replaced describes the existing file that the output replaces, or is nil. If that file belongs to the
// current user or to ownerUID, its mode and group are copied. They are never copied from another user's file, because
// anybody could have put such a file into a world-writable directory.
func setPermissions(file *os.File, ownerUID int, replaced os.FileInfo, worldReadable bool) error {
	mode := os.FileMode(0o600)

	if replaced != nil {
		if former := ownerOf(replaced); former.uid == os.Geteuid() || former.uid == ownerUID {
			mode = replaced.Mode().Perm()
			if err := file.Chown(unchangedID, former.gid); err != nil {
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

// createNamedTempFile creates a hidden file beside the final path.
func (f *outputFile) createNamedTempFile() error {
	f.tempPath = uniqueSiblingPath(f.finalPath)
	dirFD, name := f.locate(f.tempPath)

	fd, err := unix.Openat(dirFD, name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return &os.PathError{Op: "open", Path: f.tempPath, Err: err}
	}

	f.handle = os.NewFile(uintptr(fd), f.tempPath)
	return nil
}
