package safepath

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// A Dir is an open directory. Its methods take the name of an entry, and follow no link, because the directory may
// belong to another user.
type Dir struct {
	fd   int
	path string
	stat unix.Stat_t
	// isInProc is set for a directory of /proc. Its links are the kernel's, and are followed.
	isInProc bool
}

// openDirAt opens a directory as openat(2) does, and gives it a path for messages.
func openDirAt(parentFD int, name string, flags int, path string) (*Dir, error) {
	fd, err := unix.Openat(parentFD, name, flags|searchOnlyFlag|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}

	dir := &Dir{fd: fd, path: path, isInProc: isInProc(fd)}
	if err := unix.Fstat(fd, &dir.stat); err != nil {
		dir.Close()
		return nil, dir.pathError("stat", ".", err)
	}
	return dir, nil
}

// Close closes the directory. It may be called again.
func (d *Dir) Close() {
	_ = unix.Close(d.fd)
	d.fd = -1
}

// Owner returns the ID of the directory's owner.
func (d *Dir) Owner() int { return int(d.stat.Uid) }

// Path returns the path of an entry. It is for messages, because it may lead elsewhere by now.
func (d *Dir) Path(name string) string { return filepath.Join(d.path, name) }

// OpenFile opens an entry with the flags of [os.OpenFile]. A new file gets mode 0600. It does not wait for the other end
// of a pipe.
func (d *Dir) OpenFile(name string, flags int) (*os.File, error) {
	fd, err := unix.Openat(d.fd, name, flags|d.noFollowFlag()|unix.O_NONBLOCK|unix.O_NOCTTY|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, d.pathError("open", name, err)
	}
	return os.NewFile(uintptr(fd), d.Path(name)), nil
}

// Stat describes an entry.
func (d *Dir) Stat(name string) (unix.Stat_t, error) {
	var stat unix.Stat_t
	err := unix.Fstatat(d.fd, name, &stat, unix.AT_SYMLINK_NOFOLLOW)
	return stat, d.pathError("stat", name, err)
}

// Rename gives an entry another name, and replaces the entry that had it.
func (d *Dir) Rename(oldName, newName string) error {
	return d.pathError("replace", newName, unix.Renameat(d.fd, oldName, d.fd, newName))
}

// Remove removes an entry that is no directory.
func (d *Dir) Remove(name string) error {
	return d.pathError("remove", name, unix.Unlinkat(d.fd, name, 0))
}

// Names returns the sorted names of the entries.
func (d *Dir) Names() ([]string, error) {
	file, err := d.OpenFile(".", os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	names, err := file.Readdirnames(0)
	slices.Sort(names)
	return names, err
}

// Sync flushes the directory to disk, so that a rename in it survives a crash.
func (d *Dir) Sync() error {
	file, err := d.OpenFile(".", os.O_RDONLY)
	if err != nil {
		return err
	}
	defer file.Close()
	return file.Sync()
}

func (d *Dir) isSticky() bool { return d.stat.Mode&unix.S_ISVTX != 0 }

func (d *Dir) noFollowFlag() int {
	if d.isInProc {
		return 0
	}
	return unix.O_NOFOLLOW
}

// checkAccess returns an error unless the calling thread has the rights of access(2) to the directory. Before Linux 5.8
// the library decides that by the mode alone.
func (d *Dir) checkAccess(rights uint32) error {
	return d.pathError("access", ".", unix.Faccessat(d.fd, ".", rights, unix.AT_EACCESS))
}

// pathError returns err with the path of an entry, or nil if err is nil.
func (d *Dir) pathError(operation, name string, err error) error {
	if err == nil {
		return nil
	}
	return &fs.PathError{Op: operation, Path: d.Path(name), Err: err}
}
