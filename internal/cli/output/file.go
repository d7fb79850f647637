package output

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"carbonio-check/internal/x/safepath"
	"carbonio-check/runner"
)

// An outputFile is an open file that receives a result.
type outputFile struct {
	place *safepath.Place
	// handle is nil after the file has been committed.
	handle *os.File
	// dir holds the temporary file that replaces the file at place when it is complete.
	// It is nil for a pipe, a device or a descriptor, which is written directly.
	dir *safepath.Dir
	// tempName is the name of the temporary file. It is empty while that file has no name.
	tempName string
}

// openFile opens the output at path. If path is a symbolic link, the output replaces its target and not the link.
func openFile(path string, worldReadable bool) (*outputFile, error) {
	if path == "" {
		return nil, errors.New("--output: a file name is missing after =")
	}

	place, err := safepath.Locate(path)
	if err != nil {
		return nil, cannotWriteError(path, err)
	}

	file := &outputFile{place: place}
	if err := file.open(worldReadable); err != nil {
		file.discard()
		return nil, cannotWriteError(path, err)
	}
	return file, nil
}

func cannotWriteError(path string, err error) error {
	err = withoutPath(err)
	if errors.Is(err, unix.ENXIO) {
		err = errors.New("no process is reading from it")
	}
	return fmt.Errorf("--output: cannot write %s: %w", path, err)
}

// withoutPath returns the cause of an error that names a path, for a message that names the path as it was typed.
func withoutPath(err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return pathErr.Err
	}
	return err
}

// open opens a temporary file that will later replace the output. If the output exists and is not a regular file, it
// opens that file itself. A pipe or /dev/null must not be replaced, because other programs use it.
func (f *outputFile) open(worldReadable bool) error {
	existing, err := f.place.Stat()

	switch kind := existing.Mode & unix.S_IFMT; {
	case descriptorPathPattern.MatchString(f.place.Path()):
		f.handle, err = openDescriptor(f.place)
	case err != nil:
		err = f.create(nil, worldReadable)
	case kind == unix.S_IFREG:
		err = f.create(&existing, worldReadable)
	case kind == unix.S_IFDIR:
		err = errors.New("it is a directory")
	default:
		f.handle, err = f.place.Open(os.O_WRONLY)
	}
	return err
}

// create opens the temporary file. Under sudo, it goes to the caller if the caller owns its directory, and so could
// create it anyway. In another directory, a file of the caller might be trusted as if root had written it.
func (f *outputFile) create(replaced *unix.Stat_t, worldReadable bool) (err error) {
	if f.dir, err = f.place.DirForReplacing(); err != nil {
		return err
	}

	// A file without a name is preferred, because a killed run then leaves nothing behind.
	if f.handle, err = f.dir.CreateUnnamed(f.place.Name()); err != nil {
		f.tempName = f.newTempName()
		if f.handle, err = f.dir.OpenFile(f.tempName, os.O_WRONLY|os.O_CREATE|os.O_EXCL); err != nil {
			return err
		}
	}

	ownerUID := os.Geteuid()
	if caller, isSudo := findSudoCaller(); isSudo && f.dir.Owner() == caller.uid {
		// Some file systems, such as FAT, refuse a change of owner. That is no reason to lose the report.
		_ = f.handle.Chown(caller.uid, caller.gid)
		ownerUID = caller.uid
	}
	return setPermissions(f.handle, ownerUID, replaced, worldReadable)
}

// newTempName returns an unused name for a hidden file beside the output.
func (f *outputFile) newTempName() string { return "." + f.place.Name() + "." + runner.NewID() }

// isReplacedAtomically reports whether the result goes to a temporary file that must be committed.
func (f *outputFile) isReplacedAtomically() bool { return f.dir != nil }

// commit flushes the temporary file to disk and gives it the output's name.
func (f *outputFile) commit() error {
	if err := f.handle.Sync(); err != nil {
		return err
	}

	if f.tempName == "" {
		f.tempName = f.newTempName()
		if err := f.dir.Link(f.handle, f.tempName); err != nil {
			return err
		}
	}

	if err := f.handle.Close(); err != nil {
		return err
	}
	if err := f.dir.Rename(f.tempName, f.place.Name()); err != nil {
		return err
	}

	f.handle = nil
	return nil
}

// discard closes the file and its directory, and removes the file unless it has been committed.
func (f *outputFile) discard() {
	defer f.place.Close()
	if f.handle == nil {
		return
	}

	_ = f.handle.Close()
	if f.tempName != "" {
		_ = f.dir.Remove(f.tempName)
	}
}

// setPermissions sets the mode of a new output file. By default, only the owner may read the file. If worldReadable is
// true, everybody may.
//
// The parameter replaced describes the existing file that the output replaces, or is nil. If that file belongs to the
// current user or to ownerUID, its mode and group are copied. They are never copied from another user's file, because
// anybody could have put such a file into a world-writable directory.
func setPermissions(file *os.File, ownerUID int, replaced *unix.Stat_t, worldReadable bool) error {
	mode := os.FileMode(0o600)

	if replaced != nil && (int(replaced.Uid) == os.Geteuid() || int(replaced.Uid) == ownerUID) {
		mode = os.FileMode(replaced.Mode).Perm()
		if err := file.Chown(unchangedID, int(replaced.Gid)); err != nil {
			return err
		}
	}

	if worldReadable {
		mode |= 0o044
	}
	return file.Chmod(mode)
}
