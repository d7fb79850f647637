package output

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// createTempFile creates a file without a name in the output's directory, so that a killed run leaves nothing
// behind (O_TMPFILE, open(2)). If that is not possible, it creates a hidden file.
func (f *outputFile) createTempFile() error {
	// linkTempFile needs /proc to give the file a name later.
	if _, err := os.Stat("/proc/self/fd"); err != nil {
		return f.createNamedTempFile()
	}

	dirFD, name := f.locate(f.finalPath)
	fd, err := unix.Openat(dirFD, filepath.Dir(name), unix.O_TMPFILE|unix.O_WRONLY|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return f.createNamedTempFile()
	}

	f.handle = os.NewFile(uintptr(fd), f.finalPath)
	return nil
}

// linkTempFile gives an unnamed temporary file a hidden name beside the final path.
func (f *outputFile) linkTempFile() error {
	f.tempPath = uniqueSiblingPath(f.finalPath)
	dirFD, name := f.locate(f.tempPath)

	descriptorPath := fmt.Sprintf("/proc/self/fd/%d", f.handle.Fd())
	return unix.Linkat(unix.AT_FDCWD, descriptorPath, dirFD, name, unix.AT_SYMLINK_FOLLOW)
}
