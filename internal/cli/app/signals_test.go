package app

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// signalWatcherVariable makes the test binary act as the program that receives the signals.
const signalWatcherVariable = "TEST_SIGNAL_WATCHER"

func TestMain(m *testing.M) {
	if os.Getenv(signalWatcherVariable) == "" {
		os.Exit(m.Run())
	}

	ctx, _ := WatchSignals()
	_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
	<-ctx.Done()

	// timeout(1) repeats the signal at once.
	_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
	fmt.Println("cleaning up")
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// startInterruptedProgram starts a program that has received SIGTERM twice, and cleans up until stdin is closed.
func startInterruptedProgram(t *testing.T) (cmd *exec.Cmd, stdin io.Closer) {
	t.Helper()
	cmd = exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), signalWatcherVariable+"=1")

	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())

	_, err = bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err, "the repeated signal ended the program")
	return cmd, stdin
}

func TestRepeatedSignalIsOneRequest(t *testing.T) {
	cmd, stdin := startInterruptedProgram(t)
	require.NoError(t, stdin.Close())
	require.NoError(t, cmd.Wait())
}

func TestLaterSignalEndsTheProgram(t *testing.T) {
	cmd, _ := startInterruptedProgram(t)
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()

	require.Eventually(t, func() bool {
		return cmd.Process.Signal(syscall.SIGTERM) != nil
	}, 30*time.Second, 10*time.Millisecond)
	require.EqualError(t, <-exited, "signal: terminated")
}

func TestOnlySIGTERMIsATermination(t *testing.T) {
	defer signal.Reset()

	for sent, want := range map[syscall.Signal]bool{syscall.SIGTERM: true, syscall.SIGINT: false} {
		ctx, stop := WatchSignals()
		require.NoError(t, syscall.Kill(os.Getpid(), sent))
		<-ctx.Done()
		stop()

		require.Equal(t, want, errors.Is(context.Cause(ctx), ErrTerminated), sent)
		require.ErrorIs(t, context.Cause(ctx), context.Canceled)
	}
}
