// Package openfiles reads how many files a process has open, from proc_pid_fd(5) and proc_pid_limits(5).
package openfiles

import (
	"cmp"
	"fmt"
	"io/fs"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// Usage is the number of a process's open file descriptors, and their soft limit.
type Usage struct{ Open, Limit int }

var limitPattern = lazyregexp.New(`(?m)^Max open files +(\d+)`)

// Read returns the usage of a process. Only root can read that of another user's process.
func Read(host checks.Host, pid int) (Usage, error) {
	limits, limitsErr := host.ReadFile(fmt.Sprintf("proc/%d/limits", pid))
	descriptors, listErr := fs.ReadDir(host.Files, fmt.Sprintf("proc/%d/fd", pid))
	if err := cmp.Or(limitsErr, listErr); err != nil {
		return Usage{}, err
	}

	// The file is empty while the process exits.
	match := limitPattern.FindStringSubmatch(limits)
	if match == nil {
		return Usage{}, fmt.Errorf("process %d has no limit on open files", pid)
	}

	limit, err := strconv.Atoi(match[1])
	return Usage{Open: len(descriptors), Limit: limit}, err
}
