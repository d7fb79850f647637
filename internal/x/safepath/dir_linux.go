package safepath

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// searchOnlyFlag opens a directory that we may enter but not list.
const searchOnlyFlag = unix.O_PATH

func isInProc(fd int) bool {
	var stat unix.Statfs_t
	return unix.Fstatfs(fd, &stat) == nil && stat.Type == unix.PROC_SUPER_MAGIC
}

// readLink returns an entry that is a link. It opens the link itself, so that the owner and the target are of the same.
func (d *Dir) readLink(name string) (found link, isLink bool) {
	fd, err := unix.Openat(d.fd, name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return link{}, false
	}
	defer unix.Close(fd)

	var stat unix.Stat_t
	target := make([]byte, unix.PathMax)
	length, err := unix.Readlinkat(fd, "", target)
	if err != nil || unix.Fstat(fd, &stat) != nil {
		return link{}, false
	}
	return link{path: d.Path(name), target: string(target[:length]), owner: int(stat.Uid)}, true
}

// CreateUnnamed creates a file that vanishes unless [Dir.Link] gives it a name (O_TMPFILE, open(2)). Not every file
// system supports that. Errors of the file mention the given name.
func (d *Dir) CreateUnnamed(name string) (*os.File, error) {
	// Link needs /proc.
	if _, err := os.Stat("/proc/self/fd"); err != nil {
		return nil, err
	}

	fd, err := unix.Openat(d.fd, ".", unix.O_TMPFILE|unix.O_WRONLY|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, d.pathError("open", name, err)
	}
	return os.NewFile(uintptr(fd), d.Path(name)), nil
}

// Link gives a file from [Dir.CreateUnnamed] a name that is not in use.
func (d *Dir) Link(file *os.File, name string) error {
	descriptorPath := fmt.Sprintf("/proc/self/fd/%d", file.Fd())
	return d.pathError("link", name, unix.Linkat(unix.AT_FDCWD, descriptorPath, d.fd, name, unix.AT_SYMLINK_FOLLOW))
}
