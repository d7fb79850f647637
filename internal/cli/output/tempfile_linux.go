package output

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// createTempFile creates a file without a name in the directory of path, so that a killed run leaves nothing
// behind (O_TMPFILE, open(2)). If that is not possible, it creates a hidden file and also returns its name.
func createTempFile(path string) (*os.File, string, error) {
	// linkTempFile needs /proc to give the file a name later.
	if _, err := os.Stat("/proc/self/fd"); err != nil {
		return createNamedTempFile(path)
	}

	fd, err := unix.Open(filepath.Dir(path), unix.O_TMPFILE|unix.O_WRONLY|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return createNamedTempFile(path)
	}
	return os.NewFile(uintptr(fd), path), "", nil
}

// linkTempFile gives an unnamed temporary file a hidden name beside path, and returns that name.
func linkTempFile(file *os.File, path string) (string, error) {
	tempPath := uniqueSiblingPath(path)
	descriptorPath := fmt.Sprintf("/proc/self/fd/%d", file.Fd())
	return tempPath, unix.Linkat(unix.AT_FDCWD, descriptorPath, unix.AT_FDCWD, tempPath, unix.AT_SYMLINK_FOLLOW)
}
