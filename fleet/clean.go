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

// cleaning is how long the nodes may take to remove what a run left there.
const cleaning = 30 * time.Second

// clean removes the folder of the run from the hosts that did not come to their last task.
// Nobody is asked for a password again: without a terminal Ansible reads it from standard input.
func (p Play) clean(ctx context.Context, dir string, all hosts, typed []string, watcher Watcher) {
	if p.Hosts = all.those(func(h *host) bool { return h.folder && !h.left }); len(p.Hosts) == 0 {
		return
	}
	watcher.Cleaning()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleaning)
	defer cancel()
	cmd, err := p.command(ctx, dir, "clean")
	if err != nil {
		return
	}
	cmd.Stdin = strings.NewReader(strings.Join(typed, "\n") + "\n")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	_ = perform(cmd, func(e event) { // where it fails, the host is named
		if h := all[e.Host]; h != nil {
			h.note(e)
		}
	})
	if len(all.those(func(h *host) bool { return h.folder })) > 0 {
		p.endStragglers()
	}
}

// mark is in the environment of all that the play starts on this machine.
func (p Play) mark() string { return "CARBONIO_CHECK_RUN=" + p.ID }

// endStragglers ends what ansible-playbook has left running here: when it gives up a task, the
// ssh of that task goes on waiting. They have no process group of their own, in which they could
// not ask on the terminal.
func (p Play) endStragglers() {
	files, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, file := range files {
		environment, _ := os.ReadFile(file) // it has ended, or is another user's
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		if err == nil && bytes.Contains(environment, []byte(p.mark()+"\x00")) {
			_ = syscall.Kill(pid, syscall.SIGTERM)
		}
	}
}
