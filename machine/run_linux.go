package machine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"carbonio-check/checks"
)

const (
	// maxCommandOutputBytes limits a command's standard output. The commands that probes run print a few kilobytes.
	maxCommandOutputBytes = 1 << 20
	// childOutputGracePeriod is how long a program's children may keep its output open after it has exited or was
	// killed.
	childOutputGracePeriod = 500 * time.Millisecond
	// sshAgentVariable is the environment variable with the socket of the user's SSH agent.
	// Commands inherit it, because otherwise ssh would fail where Ansible succeeds.
	sshAgentVariable = "SSH_AUTH_SOCK"
)

// systemBinDirs are searched after PATH. The PATH of an ordinary user or of cron lacks the sbin directories,
// which hold programs such as getenforce, dmidecode and subscription-manager.
var systemBinDirs = []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"}

// A runEnvironment describes the user, environment and limits with which a program runs.
type runEnvironment struct {
	// searchPath holds the directories in which the program is looked up. It also becomes the program's PATH.
	searchPath []string
	// env holds the program's environment variables, except PATH.
	env []string
	// credential is nil if the program runs as the current user.
	credential     *syscall.Credential
	nice           int
	maxOutputBytes int
}

// runCommand is the checks.Command that runs a program on this machine, as the current user.
func runCommand(ctx context.Context, name string, args ...string) (string, error) {
	environment := runEnvironment{
		searchPath:     append(InheritedSearchPath(), systemBinDirs...),
		env:            []string{"LC_ALL=C", "HOME=/"},
		maxOutputBytes: maxCommandOutputBytes,
	}
	if agentSocket := os.Getenv(sshAgentVariable); agentSocket != "" {
		environment.env = append(environment.env, sshAgentVariable+"="+agentSocket)
	}
	return findAndRun(ctx, environment, name, args)
}

// findAndRun looks the program up in the environment's search path, runs it, and returns its standard output.
func findAndRun(ctx context.Context, environment runEnvironment, name string, args []string) (string, error) {
	programPath, err := findExecutable(name, environment.searchPath)
	if err != nil {
		return "", err
	}
	return runProgram(ctx, environment, programPath, name, args)
}

// findExecutable returns the path of the named program. It ignores the relative directories in searchPath,
// because the current directory cannot be trusted.
func findExecutable(name string, searchPath []string) (string, error) {
	if strings.Contains(name, "/") {
		return exec.LookPath(name)
	}

	for _, dir := range searchPath {
		if !filepath.IsAbs(dir) {
			continue
		}
		if programPath, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return programPath, nil
		}
	}
	return "", fmt.Errorf("%s: %w", name, fs.ErrNotExist)
}

// runProgram runs the program at programPath and returns its standard output, up to the environment's limit.
func runProgram(
	ctx context.Context, environment runEnvironment, programPath, name string, args []string,
) (string, error) {
	return captureOutput(name, environment.maxOutputBytes, func(stdout io.Writer) error {
		return streamProgram(ctx, environment, stdout, programPath, name, args)
	})
}

// captureOutput returns what a program writes to its standard output. More than maxBytes is an error.
func captureOutput(name string, maxBytes int, run func(stdout io.Writer) error) (string, error) {
	stdout := &headBuffer{limit: maxBytes}
	err := run(stdout)
	if stdout.isFull {
		err = fmt.Errorf("%s: output larger than %d bytes", name, maxBytes)
	}
	return stdout.text.String(), err
}

// streamProgram runs the program at programPath and copies its standard output to stdout.
//
// The program gets no input. It gets a fixed environment, so that it behaves alike on every machine and inherits no
// secrets. It runs in its own session, so that it cannot prompt on the terminal.
//
// When ctx ends, the program and all of its children are killed. The program's process group is also killed after the
// program has exited, and when carbonio-check itself ends.
func streamProgram(
	ctx context.Context, environment runEnvironment, stdout io.Writer, programPath, name string, args []string,
) error {
	cmd := exec.CommandContext(ctx, programPath, args...)
	cmd.Args[0] = name
	cmd.Dir = "/"
	cmd.Env = append(environment.env, "PATH="+strings.Join(environment.searchPath, string(filepath.ListSeparator)))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Credential: environment.credential, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return killSession(cmd.Process.Pid) }

	stderr := &tailBuffer{limit: 8 * maxStderrLineBytes}
	err := runAndCapture(cmd, environment.nice, stdout, stderr)
	return commandError(ctx, name, err, stderr)
}

// killSession kills a session leader and all processes in its session. That includes children in a process group
// of their own, which timeout(1) creates, for example.
func killSession(leaderPID int) error {
	err := syscall.Kill(-leaderPID, syscall.SIGKILL)

	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, parseErr := strconv.Atoi(entry.Name())
		if parseErr != nil {
			continue
		}
		if sessionID, _ := unix.Getsid(pid); sessionID == leaderPID {
			// The error is ignored, because the process may have ended in the meantime.
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
	return err
}

// runAndCapture runs cmd with the given nice value, and copies all of its output to stdout and stderr.
func runAndCapture(cmd *exec.Cmd, nice int, stdout, stderr io.Writer) error {
	stdoutPipe, err := newOutputPipe()
	if err != nil {
		return err
	}
	stderrPipe, err := newOutputPipe()
	if err != nil {
		stdoutPipe.close()
		return err
	}
	cmd.Stdout = stdoutPipe.writer
	cmd.Stderr = stderrPipe.writer

	// Stay on this thread, because the kernel sends the program its parent-death signal as soon as the thread that
	// started it ends (prctl(2)).
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	if err := cmd.Start(); err != nil {
		stdoutPipe.close()
		stderrPipe.close()
		return err
	}
	killGroup := killGroupWhenParentExits(cmd.Process.Pid)
	defer killGroup()

	// The output is read only from here on, so a program whose output has been read cannot leave children behind.
	stdoutPipe.startCopying(stdout)
	stderrPipe.startCopying(stderr)

	// The priority is set for the process group, to include children that have already started.
	// The call fails harmlessly if the program has already exited.
	_ = syscall.Setpriority(syscall.PRIO_PGRP, cmd.Process.Pid, nice)
	err = cmd.Wait()

	readDeadline := time.Now().Add(childOutputGracePeriod)
	stdoutPipe.finish(readDeadline)
	stderrPipe.finish(readDeadline)
	return cmp.Or(err, <-stdoutPipe.copied, <-stderrPipe.copied)
}

// commandError converts the error from running a program into the error that checks.Command promises.
func commandError(ctx context.Context, name string, runErr error, stderr *tailBuffer) error {
	if pathErr, ok := errors.AsType[*fs.PathError](runErr); ok && pathErr.Path == os.DevNull {
		// The error is not wrapped, because callers take fs.ErrNotExist to mean that the program is not installed.
		return fmt.Errorf("%s cannot start: %s", name, pathErr.Error())
	}

	switch {
	case runErr == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("%s did not finish in time: %w", name, ctx.Err())
	}

	if exitErr, ok := errors.AsType[*exec.ExitError](runErr); ok && exitErr.Exited() {
		return &checks.ExitError{Name: name, Code: exitErr.ExitCode(), Stderr: stderr.lastLine()}
	}
	return fmt.Errorf("%s: %w", name, runErr)
}
