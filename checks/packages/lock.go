package packages

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"carbonio-check/checks"
)

// A LockHolder is a process that holds the lock of a package manager.
type LockHolder struct {
	PID  int    `json:"pid"`
	Name string `json:"name,omitempty"`
}

var packageManagerLockPaths = []string{"var/lib/dpkg/lock-frontend", "var/lib/dpkg/lock", "var/lib/rpm/.rpm.lock"}

// LockHolders returns the processes that hold a lock of dpkg or rpm, sorted by PID.
// It needs no root, because it looks up the inodes of the lock files in /proc/locks.
func LockHolders(host checks.Host) ([]LockHolder, error) {
	procLocks, err := host.ReadFile("proc/locks")
	if err != nil {
		return nil, err
	}

	var holders []LockHolder
	for _, lockPath := range packageManagerLockPaths {
		info, err := fs.Stat(host.Files, lockPath)
		if err != nil {
			continue // this package manager is not installed
		}
		if stat, ok := info.Sys().(*syscall.Stat_t); ok {
			holders = append(holders, parseLockHolders(host, procLocks, stat.Ino)...)
		}
	}

	slices.SortStableFunc(holders, func(a, b LockHolder) int { return a.PID - b.PID })
	return slices.Compact(holders), nil
}

// parseLockHolders returns the processes that hold a write lock on an inode.
// A line of /proc/locks looks like "1: POSIX  ADVISORY  WRITE 708 fe:00:398608 0 EOF"; see proc(5).
func parseLockHolders(host checks.Host, procLocks string, inode uint64) []LockHolder {
	var holders []LockHolder
	for line := range strings.Lines(procLocks) {
		fields := strings.Fields(line)
		if len(fields) < 6 || fields[3] != "WRITE" || !strings.HasSuffix(fields[5], fmt.Sprintf(":%d", inode)) {
			continue
		}

		pid, err := strconv.Atoi(fields[4])
		if err != nil {
			continue
		}

		name, _ := host.ReadFile(path.Join("proc", fields[4], "comm")) // the process may have exited by now
		holders = append(holders, LockHolder{PID: pid, Name: strings.TrimSpace(name)})
	}
	return holders
}
