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

// LockHolders finds who holds a lock of dpkg or rpm: /proc/locks names its inode, and is for
// everybody to read.
func LockHolders(host checks.Host) ([]LockHolder, error) {
	locks, err := host.ReadFile("proc/locks")
	if err != nil {
		return nil, err
	}
	var out []LockHolder
	for _, name := range []string{"var/lib/dpkg/lock-frontend", "var/lib/dpkg/lock", "var/lib/rpm/.rpm.lock"} {
		info, err := fs.Stat(host.Files, name)
		if err != nil {
			continue // there is no such package manager
		}
		if stat, ok := info.Sys().(*syscall.Stat_t); ok {
			out = append(out, holding(host, locks, stat.Ino)...)
		}
	}
	slices.SortStableFunc(out, func(a, b LockHolder) int { return a.PID - b.PID })
	return slices.Compact(out), nil
}

// holding reads lines such as "1: POSIX  ADVISORY  WRITE 708 fe:00:398608 0 EOF": proc(5).
func holding(host checks.Host, locks string, inode uint64) []LockHolder {
	var out []LockHolder
	for line := range strings.Lines(locks) {
		f := strings.Fields(line)
		if len(f) < 6 || f[3] != "WRITE" || !strings.HasSuffix(f[5], fmt.Sprintf(":%d", inode)) {
			continue
		}
		pid, err := strconv.Atoi(f[4])
		if err != nil {
			continue
		}
		name, _ := host.ReadFile(path.Join("proc", f[4], "comm")) // it may have ended by now
		out = append(out, LockHolder{pid, strings.TrimSpace(name)})
	}
	return out
}
