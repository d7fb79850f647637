package machine

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const guardedMountinfo = `30 1 8:1 / / rw - ext4 /dev/sda1 rw
31 30 8:1 /etc /etc ro - ext4 /dev/sda1 rw
32 30 0:22 / /proc rw - proc proc rw
33 30 0:26 / /run rw - tmpfs tmpfs rw
34 30 0:40 / /mnt/old\040mail rw - autofs systemd-1 rw
35 34 0:41 / /mnt/old\040mail rw shared:1 - nfs4 nas:/mail rw
36 30 0:42 / /net rw - autofs systemd-1 rw
37 30 8:2 / /opt rw - xfs /dev/sda2 rw
`

func TestParseMountsThatCanHang(t *testing.T) {
	require.Equal(t, map[string]string{"/mnt/old mail": "35", "/opt": "37"}, parseMountsThatCanHang(guardedMountinfo))
}

func FuzzMountsThatCanHang(f *testing.F) {
	f.Add(guardedMountinfo)
	f.Fuzz(func(t *testing.T, mountinfo string) { require.NotContains(t, parseMountsThatCanHang(mountinfo), "/") })
}

func TestPathsThroughAHungMountAreRefusedUntilItResponds(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	point := filepath.Join(dir, "disk")
	require.NoError(t, os.MkdirAll(point+"/wal", 0o700))
	require.NoError(t, os.Symlink("disk/wal", dir+"/link"))

	test := &mountTest{started: make(chan struct{}), startedAt: time.Now().Add(-time.Minute), done: make(chan struct{})}
	close(test.started)
	guard := &mountGuard{
		readAt:   time.Now().Add(time.Hour),
		mountIDs: map[string]string{point: "1"},
		tests:    map[string]*mountTest{"1": test},
	}
	files := guardedFS{guard}

	_, err = fs.Stat(files, dir[1:]+"/link")
	require.ErrorIs(t, err, syscall.ETIMEDOUT)
	_, err = localMachine{mounts: guard}.Usage(t.Context(), point)
	require.ErrorIs(t, err, syscall.ETIMEDOUT)
	_, err = guard.guardCommand(runCommand)(t.Context(), point+"/program")
	require.ErrorIs(t, err, syscall.ETIMEDOUT)

	_, err = fs.ReadLink(files, dir[1:]+"/link")
	require.NoError(t, err, "the link itself is not on the mount")

	close(test.done)
	_, err = fs.Stat(files, dir[1:]+"/link")
	require.NoError(t, err)
}

func TestTheMountTesterExitsOnAHealthyDirectory(t *testing.T) {
	cmd, err := startMountTester(t.TempDir())
	require.NoError(t, err)
	require.NoError(t, cmd.Wait())
}
