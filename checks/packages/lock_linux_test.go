package packages

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// realProcFS is a file system with the /proc of this machine.
type realProcFS struct{ fs.FS }

func (f realProcFS) Open(name string) (fs.File, error) {
	if strings.HasPrefix(name, "proc/") {
		return os.DirFS("/").Open(name)
	}
	return f.FS.Open(name)
}

// A lock of the kind that dpkg takes is found in the real /proc/locks until it is released.
func TestRealLock(t *testing.T) {
	root := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(root, "var/lib/dpkg"), 0o755))
	file, err := os.Create(filepath.Join(root, "var/lib/dpkg/lock-frontend"))
	require.NoError(t, err)

	host := checks.Host{Files: realProcFS{os.DirFS(root)}}
	require.NoError(t, syscall.FcntlFlock(file.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}))
	got, err := LockHolders(host)
	require.NoError(t, err)
	require.Equal(t, []LockHolder{{os.Getpid(), "packages.test"}}, got)
	require.NoError(t, file.Close())

	got, err = LockHolders(host)
	require.NoError(t, err)
	require.Empty(t, got)
}
