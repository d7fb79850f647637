package fleetrun

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// runLockAddress is the abstract socket (unix(7)) that serves as the lock. Unlike a lock file, it needs no
// world-writable directory and disappears with the process.
const runLockAddress = "@carbonio-check-fleet"

// AcquireWorkDir takes the lock for fleet runs and returns a temporary directory for this run.
// The release function removes the directory and frees the lock.
func AcquireWorkDir() (dir string, release func(), err error) {
	lock, err := acquireRunLock()
	if err != nil {
		return "", nil, err
	}

	dir, err = os.MkdirTemp("", "carbonio-check-fleet-")
	if err != nil {
		lock.Close()
		return "", nil, err
	}

	return dir, func() {
		_ = os.RemoveAll(dir)
		lock.Close()
	}, nil
}

// acquireRunLock prevents a second fleet run on this machine by any user, because two runs would observe each
// other's activity. Any local user could hold the lock, so the error explains how to find its holder.
func acquireRunLock() (net.Listener, error) {
	lock, err := net.Listen("unix", runLockAddress)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, errors.New(
			"another carbonio-check fleet is running on this machine, so wait until it has finished; " +
				"root can find its process with: ss -xlp src " + runLockAddress)
	}
	return lock, err
}

// runningPlaybookWarnings returns a note for each ansible-playbook that is running among the processes in procDir,
// because the changes that a playbook makes may look like faults. The forks of a playbook are not counted.
func runningPlaybookWarnings(procDir string) []string {
	parentByPID := map[string]string{}
	cmdlinePaths, _ := filepath.Glob(procDir + "/[0-9]*/cmdline")
	for _, cmdlinePath := range cmdlinePaths {
		if processDir := filepath.Dir(cmdlinePath); isPlaybookProcess(cmdlinePath) {
			parentByPID[filepath.Base(processDir)] = readParentPID(processDir)
		}
	}

	var notes []string
	for _, pid := range slices.Sorted(maps.Keys(parentByPID)) {
		if _, isFork := parentByPID[parentByPID[pid]]; !isFork {
			notes = append(notes, fmt.Sprintf(
				"an Ansible playbook (process %s) was running at the same time, so its changes may appear as problems", pid))
		}
	}
	return notes
}

// isPlaybookProcess reports whether a process runs ansible-playbook, directly or through a program such as
// python3 or sudo.
func isPlaybookProcess(cmdlinePath string) bool {
	// The error is ignored, because the process may have ended.
	cmdline, _ := os.ReadFile(cmdlinePath)
	args := strings.Split(string(bytes.TrimRight(cmdline, "\x00")), "\x00")

	position := slices.IndexFunc(args, func(arg string) bool { return filepath.Base(arg) == "ansible-playbook" })
	return position == 0 || position == 1
}

// readParentPID returns the ID of a process's parent, or "" if the process has ended.
func readParentPID(processDir string) string {
	status, _ := os.ReadFile(filepath.Join(processDir, "status"))
	_, rest, _ := strings.Cut(string(status), "\nPPid:\t")
	parentPID, _, _ := strings.Cut(rest, "\n")
	return parentPID
}
