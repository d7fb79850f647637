package machine

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"carbonio-check/checks"
)

const (
	maxOutput    = 1 << 20 // of standard output; what we ask for is a few kilobytes
	maxLastWords = 300     // of standard error, for a message
	// pipeGrace is how long a program's children may hold its output once it has
	// ended itself, or was killed.
	pipeGrace = 500 * time.Millisecond
)

// sbin is searched after PATH: an ordinary user's and cron's lack it, and
// getenforce, dmidecode or subscription-manager are there.
var sbin = []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"}

// sshAgent names the socket of the agent that holds the user's SSH keys: without it, ssh
// would fail where Ansible does not.
const sshAgent = "SSH_AUTH_SOCK"

// run is the checks.Command of this machine.
func run(ctx context.Context, name string, args ...string) (string, error) {
	who := account{
		path: append(filepath.SplitList(os.Getenv("PATH")), sbin...),
		env:  []string{"LC_ALL=C", "HOME=/"}, most: maxOutput,
	}
	if agent := os.Getenv(sshAgent); agent != "" {
		who.env = append(who.env, sshAgent+"="+agent)
	}
	return runAs(ctx, who, name, args)
}

// An account is whom a program runs as, and what it finds there.
type account struct {
	path, env  []string
	credential *syscall.Credential // nil: our own
	nice       int
	most       int // bytes of output
}

// runAs finds a program and runs it.
func runAs(ctx context.Context, who account, name string, args []string) (string, error) {
	program, err := find(name, who.path)
	if err != nil {
		return "", err
	}
	return execute(ctx, who, program, name, args)
}

// execute runs a program. It gets an environment that says the same on every machine
// and holds none of our secrets, no input, and its own session: it can neither ask on
// the terminal nor outlive the context with its children.
func execute(ctx context.Context, who account, program, name string, args []string) (string, error) {
	out, words := &head{limit: who.most}, &tail{limit: 8 * maxLastWords}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Args[0] = name
	cmd.Dir = "/"
	cmd.Env = append(who.env, "PATH="+strings.Join(who.path, string(filepath.ListSeparator)))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Credential: who.credential}
	cmd.Cancel = func() error { return killSession(cmd.Process.Pid) }
	err := capture(cmd, who.nice, out, words)
	return out.text.String(), verdict(ctx, name, err, out, words.last())
}

// killSession ends a program and its children, also those in a process group of their own, as
// timeout(1) makes one.
func killSession(leader int) error {
	err := syscall.Kill(-leader, syscall.SIGKILL)
	processes, _ := os.ReadDir("/proc")
	for _, p := range processes {
		if pid, err := strconv.Atoi(p.Name()); err == nil {
			if session, _ := unix.Getsid(pid); session == leader {
				_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended since
			}
		}
	}
	return err
}

// capture runs a command, and copies all that it writes.
func capture(cmd *exec.Cmd, nice int, out, words io.Writer) error {
	stdout, err := newOutput(out)
	if err != nil {
		return err
	}
	stderr, err := newOutput(words)
	if err != nil {
		stdout.end(time.Now())
		return cmp.Or(err, <-stdout.copied)
	}
	cmd.Stdout, cmd.Stderr = stdout.w, stderr.w
	if err = cmd.Start(); err == nil {
		// Of its session: what it has started by now is in it too. That it ended
		// already is no error.
		_ = syscall.Setpriority(syscall.PRIO_PGRP, cmd.Process.Pid, nice)
		err = cmd.Wait()
	}
	until := time.Now().Add(pipeGrace)
	stdout.end(until)
	stderr.end(until)
	return cmp.Or(err, <-stdout.copied, <-stderr.copied)
}

// verdict says how a program ended, as checks.Command promises.
func verdict(ctx context.Context, name string, err error, out *head, words string) error {
	var exit *exec.ExitError
	switch {
	case out.full:
		return fmt.Errorf("%s: output larger than %d bytes", name, out.limit)
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("%s did not finish in time: %w", name, ctx.Err())
	case errors.As(err, &exit) && exit.Exited():
		return &checks.ExitError{Name: name, Code: exit.ExitCode(), Stderr: words}
	}
	return fmt.Errorf("%s: %w", name, err)
}

// find looks the program up in the absolute directories of path.
func find(name string, path []string) (string, error) {
	if strings.Contains(name, "/") {
		return exec.LookPath(name)
	}
	for _, dir := range path {
		if !filepath.IsAbs(dir) {
			continue // the current directory is nobody's to trust
		}
		if program, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return program, nil
		}
	}
	return "", fmt.Errorf("%s: %w", name, fs.ErrNotExist)
}

// head keeps the first bytes of an output, and ends what writes more.
type head struct {
	text  strings.Builder
	limit int
	full  bool
}

var errFull = errors.New("output too large")

func (h *head) Write(p []byte) (int, error) {
	room := h.limit - h.text.Len()
	if len(p) > room {
		h.full = true
		h.text.Write(p[:room])
		return room, errFull
	}
	return h.text.Write(p)
}

// tail keeps the last bytes of an output.
type tail struct {
	data  []byte
	limit int
}

func (t *tail) Write(p []byte) (int, error) {
	t.data = append(t.data, p...)
	if over := len(t.data) - t.limit; over > 0 {
		t.data = slices.Delete(t.data, 0, over)
	}
	return len(p), nil
}

// last is the last line that says something.
func (t *tail) last() string {
	text := bytes.TrimSpace(t.data)
	line := bytes.TrimSpace(text[bytes.LastIndexByte(text, '\n')+1:])
	return strings.ToValidUTF8(string(line[:min(len(line), maxLastWords)]), "")
}
