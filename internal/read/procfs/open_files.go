package procfs

// This file reads how many files a process has open, from proc_pid_fd(5) and proc_pid_limits(5).

import (
	"cmp"
	"fmt"
	"io/fs"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// OpenFiles is the number of a process's open file descriptors, and their soft limit.
type OpenFiles struct{ Open, Limit int }

var limitPattern = lazyregexp.New(`(?m)^Max open files +(\d+)`)

// ReadOpenFiles returns the usage of a process. Only root can read that of another user's process.
func ReadOpenFiles(host checks.Host, pid int) (OpenFiles, error) {
	limits, limitsErr := host.ReadFile(fmt.Sprintf("proc/%d/limits", pid))
	descriptors, listErr := fs.ReadDir(host.Files, fmt.Sprintf("proc/%d/fd", pid))
	if err := cmp.Or(limitsErr, listErr); err != nil {
		return OpenFiles{}, err
	}

	// The file is empty while the process exits.
	match := limitPattern.FindStringSubmatch(limits)
	if match == nil {
		return OpenFiles{}, fmt.Errorf("process %d has no limit on open files", pid)
	}

	limit, err := strconv.Atoi(match[1])
	return OpenFiles{Open: len(descriptors), Limit: limit}, err
}
