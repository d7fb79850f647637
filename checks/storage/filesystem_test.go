package storage

import (
	"io/fs"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// shutDownFiles is a file system on which one directory answers stat with an I/O error, as XFS does after a shutdown.
type shutDownFiles struct {
	fstest.MapFS
	dir string
}

func (f shutDownFiles) Stat(name string) (fs.FileInfo, error) {
	if name == f.dir {
		return nil, &fs.PathError{Op: "stat", Path: name, Err: syscall.EIO}
	}
	return f.MapFS.Stat(name)
}

func TestAFilesystemWithAnIOErrorFails(t *testing.T) {
	const store = "/opt/zextras/store"
	usage := checks.Usage{Total: 100 * bytesPerGB, Free: 90 * bytesPerGB, Inodes: 100, InodesFree: 90}
	host := checks.Host{
		Files:   shutDownFiles{withUdevDisks(map[string]string{"proc/self/mountinfo": ubuntuMountinfo}), store[1:]},
		Machine: checkstest.FakeMachine{Usages: map[string]checks.Usage{"/": usage, "/opt": usage, store: usage}},
	}

	statuses := map[*checks.Check]checks.Status{}
	for _, finding := range checkstest.ObserveAndJudge(t, Module, singleNodeScope(platform.ComponentMailstore), host) {
		if finding.Target == store {
			statuses[finding.Check] = finding.Status
		}
	}

	require.Equal(t, checks.Fail, statuses[diskErrorsCheck])
	require.Equal(t, checks.Unknown, statuses[freeSpaceCheck])
	require.Equal(t, checks.Unknown, statuses[freeInodesCheck])
}

func TestAReadOnlyMountOfADataDirectoryFails(t *testing.T) {
	const (
		root     = "30 1 252:2 / / rw - ext4 /dev/vda2 rw\n"
		store    = "31 30 252:2 /opt/zextras/store /opt/zextras/store ro - ext4 /dev/vda2 rw\n"
		snapshot = "32 30 252:2 /old /opt/zextras/store/old ro - ext4 /dev/vda2 rw\n"
	)

	for name, test := range map[string]struct {
		machineMounts, ownMounts string
		want                     []string
	}{
		"a bind mount":                {root + store, root + store, []string{"/opt/zextras/store"}},
		"only this process's sandbox": {root, root + store, nil},
		"a snapshot below the store":  {root + snapshot, root + snapshot, nil},
		"the first process is hidden": {"", root + store, nil},
	} {
		usage := checks.Usage{Total: 100 * bytesPerGB, Free: 90 * bytesPerGB, Inodes: 100, InodesFree: 90}
		host := checks.Host{
			Files: withUdevDisks(map[string]string{
				"proc/1/mountinfo":        test.machineMounts,
				"proc/self/mountinfo":     test.ownMounts,
				"opt/zextras/store/0/msg": "",
			}),
			Machine: checkstest.FakeMachine{Usages: map[string]checks.Usage{"/": usage}},
		}

		var failed []string
		for _, finding := range checkstest.ObserveAndJudge(t, Module, singleNodeScope(platform.ComponentMailstore), host) {
			if finding.Check == diskErrorsCheck && finding.Status == checks.Fail {
				failed = append(failed, finding.Target)
			}
		}
		require.Equal(t, test.want, failed, name)
	}
}
