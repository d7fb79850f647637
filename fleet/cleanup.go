package fleet

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// cleanupTimeout limits the playbook that removes the run's directory from the nodes.
const cleanupTimeout = 30 * time.Second

// cleanUpHosts removes the run's directory from the hosts that did not finish.
// It runs even if ctx is cancelled.
func (p Play) cleanUpHosts(ctx context.Context, dir string, hosts hostTracker, passwords []string, watcher Watcher) {
	p.Hosts = hosts.namesWhere(func(host *hostProgress) bool { return host.runDir == runDirPresent })
	if len(p.Hosts) == 0 {
		return
	}
	watcher.Cleaning()

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	cmd, err := p.preparePlaybook(ctx, dir, "clean")
	if err != nil {
		return
	}

	// The passwords that the user typed earlier are replayed, to avoid a second prompt.
	// Ansible runs in a new session without a terminal, so it reads them from standard input. They never touch a file.
	cmd.Stdin = strings.NewReader(strings.Join(passwords, "\n") + "\n")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}

	// The error is not needed, because Outcome.Left names each host that could not be cleaned up.
	_ = p.runPlaybook(ctx, cmd, func(event taskEvent) {
		if host := hosts[event.Host]; host != nil {
			host.applyEvent(event)
		}
	})
	if len(hosts.namesWithRunDir()) > 0 {
		p.terminateLeftoverProcesses()
	}
}

// runIDEnvironmentVariable returns the environment entry that identifies every local process that the play starts.
func (p Play) runIDEnvironmentVariable() string { return "CARBONIO_CHECK_RUN=" + p.ID }

// terminateLeftoverProcesses ends the local processes that ansible-playbook has left running. For example, when Ansible
// gives up on a task, the task's ssh process keeps waiting.
//
// The processes are found by an environment variable that holds the run's ID. Killing a separate process group would be
// simpler, but processes in such a group could not prompt on the terminal.
func (p Play) terminateLeftoverProcesses() {
	marker := []byte(p.runIDEnvironmentVariable() + "\x00")
	environPaths, _ := filepath.Glob("/proc/[0-9]*/environ")

	for _, environPath := range environPaths {
		// The error is ignored because the process may have ended, or belong to another user.
		environment, _ := os.ReadFile(environPath)
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(environPath)))
		if err == nil && bytes.Contains(environment, marker) {
			_ = syscall.Kill(pid, syscall.SIGTERM)
		}
	}
}
