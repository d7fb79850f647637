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
