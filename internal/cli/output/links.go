package output

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"carbonio-check/internal/lazyregexp"
)

// maxSymlinks is the number of symbolic links that the kernel follows in one path.
const maxSymlinks = 40

// descriptorDirPattern matches the directories that list the open descriptors of a process, and captures the
// process ID. /dev/stdout is a link into such a directory.
var descriptorDirPattern = lazyregexp.New(`^/dev/fd$|^/proc/(\d+)(/task/\d+)?/fd$`)

// resolveLinks returns the path to which a symbolic link leads, whether or not a file exists there,
// so that the output replaces the link's target and not the link.
// Like the kernel, it refuses another user's link in a world-writable directory (fs.protected_symlinks, proc(5)).
func resolveLinks(path string) (string, error) {
	for range maxSymlinks {
		target, err := os.Readlink(path)
		if err != nil || isDescriptorPath(path) {
			return filepath.Clean(path), nil
		}
		if isUntrustedLink(path) {
			return path, errors.New("it is a link that belongs to another user")
		}

		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(path), target)
		}
		path = target
	}
	return path, syscall.ELOOP
}

// isUntrustedLink reports whether the link is in a sticky, world-writable directory such as /tmp,
// and belongs neither to the current user nor to the directory's owner.
func isUntrustedLink(path string) bool {
	link, linkErr := os.Lstat(path)
	dir, dirErr := os.Stat(filepath.Dir(path))
	if linkErr != nil || dirErr != nil {
		return false
	}
	if dir.Mode()&os.ModeSticky == 0 || dir.Mode().Perm()&0o002 == 0 {
		return false
	}

	linkOwner := link.Sys().(*syscall.Stat_t).Uid
	dirOwner := dir.Sys().(*syscall.Stat_t).Uid
	return int(linkOwner) != os.Geteuid() && linkOwner != dirOwner
}

// isDescriptorPath reports whether path names an open file descriptor, as /dev/fd/3 does.
func isDescriptorPath(path string) bool {
	dir, err := filepath.EvalSymlinks(filepath.Dir(path))
	return err == nil && descriptorDirPattern.MatchString(dir)
}

// openDescriptor opens a path such as /dev/fd/3 for writing. If the descriptor belongs to this process, it is
// duplicated instead of reopened, so that the file offset is shared. Later writes to the descriptor then follow the
// report, and a log file that the shell opened with >> is not overwritten.
func openDescriptor(path string) (*os.File, error) {
	dir, _ := filepath.EvalSymlinks(filepath.Dir(path))
	pid := descriptorDirPattern.FindStringSubmatch(dir)[1]
	isOtherProcess := pid != "" && pid != strconv.Itoa(os.Getpid())

	descriptor, err := strconv.Atoi(filepath.Base(path))
	if err != nil || isOtherProcess {
		return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|syscall.O_NONBLOCK, 0)
	}

	duplicate, err := syscall.Dup(descriptor)
	if err != nil {
		return nil, os.NewSyscallError("dup", err)
	}
	syscall.CloseOnExec(duplicate)
	return os.NewFile(uintptr(duplicate), path), nil
}
