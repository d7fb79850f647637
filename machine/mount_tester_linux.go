package machine

import (
	"context"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// mountTesterName is the name under which this program starts itself to test a mount. It is shown by ps.
const mountTesterName = "carbonio-check-mount-test"

// init turns this process into a mount tester if it was started as one. That happens here instead of in main, so that it
// works in every program that calls [Local], including tests.
func init() {
	if len(os.Args) == 2 && os.Args[0] == mountTesterName {
		runMountTester(os.Args[1])
	}
}

// runMountTester writes one byte, accesses a mount point, and exits. It ignores all errors, because the parent process
// repeats the calls once it knows that they return.
func runMountTester(point string) {
	go func() {
		// The parent holds the other end of the standard input, so this ends the test when the parent exits.
		_, _ = io.Copy(io.Discard, os.Stdin)
		syscall.Exit(0)
	}()
	_, _ = os.Stdout.WriteString("\n")

	_ = syscall.Statfs(point, &syscall.Statfs_t{})
	_, _ = os.Stat(point)
	if dir, err := os.OpenFile(point, os.O_RDONLY|syscall.O_DIRECTORY, 0); err == nil {
		_, _ = dir.ReadDir(1)
	}
	syscall.Exit(0)
}

// A mountTest is a child process that accesses one mount point.
type mountTest struct {
	// started is closed when the child begins its access. The time until then is not the mount's fault.
	started   chan struct{}
	startedAt time.Time
	// done is closed when the child has exited, or could not be started.
	done chan struct{}
}

func startMountTest(point string) *mountTest {
	test := &mountTest{started: make(chan struct{}), done: make(chan struct{})}

	go func() {
		defer close(test.done)

		cmd, err := startMountTester(point)
		test.startedAt = time.Now()
		close(test.started)

		// If no child can be started, the mount counts as responsive, so that it is still checked.
		if err == nil {
			_ = cmd.Wait()
		}
	}()
	return test
}

// startMountTester starts the child process, and returns when the child is about to access the mount point.
func startMountTester(point string) (*exec.Cmd, error) {
	cmd := &exec.Cmd{
		Path:        "/proc/self/exe",
		Args:        []string{mountTesterName, point},
		Dir:         "/",
		Env:         []string{},
		SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}

	// cmd keeps both pipes open until the child has exited.
	if _, err := cmd.StdinPipe(); err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}

	_, _ = stdout.Read(make([]byte, 1))
	return cmd, nil
}

// wait returns nil when the test has ended, or syscall.ETIMEDOUT when it has run for longer than patience.
func (t *mountTest) wait(ctx context.Context, patience time.Duration) error {
	select {
	case <-t.started:
	case <-ctx.Done():
		return ctx.Err()
	}

	select {
	case <-t.done:
	case <-time.After(time.Until(t.startedAt.Add(patience))):
	case <-ctx.Done():
		return ctx.Err()
	}

	if !t.isDone() {
		return syscall.ETIMEDOUT
	}
	return nil
}

func (t *mountTest) isDone() bool { return isClosed(t.done) }

// hasHungFor reports whether the test is still running after the given time.
func (t *mountTest) hasHungFor(duration time.Duration) bool {
	return isClosed(t.started) && !t.isDone() && time.Since(t.startedAt) >= duration
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}
