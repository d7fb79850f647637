package machine

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

func TestRunKeepsTheEnvironmentToItself(t *testing.T) {
	t.Setenv("S3_SECRET_KEY", "hush")
	t.Setenv("LANG", "it_IT.UTF-8")
	t.Setenv("SSH_AUTH_SOCK", "/run/agent") // Only this variable is inherited.
	output, err := runCommand(t.Context(), "env")
	require.NoError(t, err)
	require.Contains(t, output, "LC_ALL=C\n")
	require.Contains(t, output, "SSH_AUTH_SOCK=/run/agent\n")
	require.NotContains(t, output, "hush")
	require.NotContains(t, output, "it_IT")
}

func TestRunFindsPrograms(t *testing.T) {
	dir, here := t.TempDir(), t.TempDir()
	require.NoError(t, os.Chmod(dir, 0o755)) // Root skips a directory that the group can write to.
	require.NoError(t, os.WriteFile(filepath.Join(dir, "tool"), []byte("#!/bin/sh\necho mine \"$@\"\n"), 0o755))
	require.NoError(t, os.Mkdir(filepath.Join(here, "bin"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(here, "bin", "tool"), []byte("#!/bin/sh\necho a trap\n"), 0o755))
	t.Chdir(here)
	t.Setenv("PATH", "bin:.:"+dir)
	output, err := runCommand(t.Context(), "tool", "a b", "$(id)")
	require.NoError(t, err)
	require.Equal(t, "mine a b $(id)\n", output, "no shell sees the arguments")

	output, err = runCommand(t.Context(), "sh", "-c", "echo found beside PATH")
	require.NoError(t, err)
	require.Equal(t, "found beside PATH\n", output)

	for _, name := range []string{"no-such-tool", "/no/such/tool"} {
		_, err = runCommand(t.Context(), name)
		require.ErrorIs(t, err, fs.ErrNotExist)
	}
}

func TestRunReportsFailures(t *testing.T) {
	output, err := runCommand(t.Context(), "sh", "-c", `echo seen; echo first >&2; printf 'last words \n\n' >&2; exit 3`)
	require.Equal(t, "seen\n", output)
	require.Equal(t, &checks.ExitError{Name: "sh", Code: 3, Stderr: "last words"}, err)

	_, err = runCommand(t.Context(), "sh", "-c", `head -c 100000 /dev/zero | tr '\0' x >&2; exit 1`)
	var exit *checks.ExitError
	require.ErrorAs(t, err, &exit)
	require.Equal(t, strings.Repeat("x", 300), exit.Stderr)

	_, err = runCommand(t.Context(), "sh", "-c", `kill -TERM $$`)
	require.EqualError(t, err, "sh: signal: terminated")
}

func TestRunBoundsOutput(t *testing.T) {
	output, err := runCommand(t.Context(), "yes")
	require.ErrorContains(t, err, "yes: output larger than 1048576 bytes")
	require.Len(t, output, maxCommandOutputBytes)
	output, err = runCommand(t.Context(), "head", "-c", "1048576", "/dev/zero")
	require.NoError(t, err)
	require.Len(t, output, maxCommandOutputBytes)
}

func TestRunEndsGrandchildrenWithoutWaiting(t *testing.T) {
	start := time.Now()
	output, err := runCommand(t.Context(), "sh", "-c", "sleep 60 & echo $!")
	require.NoError(t, err)
	require.Less(t, time.Since(start), 30*time.Second)
	pid := parsePID(t, output)
	require.Eventually(t, func() bool { return hasExited(pid) }, 10*time.Second, time.Millisecond)
}

func TestRunKillsTheSession(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pid")
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		_, err := runCommand(ctx, "sh", "-c", "timeout 60 sh -c 'echo $$ >"+file+"; exec sleep 60' & wait")
		ended <- err
	}()

	var pid int
	require.Eventually(t, func() bool {
		b, _ := os.ReadFile(file)
		if !strings.HasSuffix(string(b), "\n") {
			return false
		}

		pid = parsePID(t, string(b))
		return true
	}, 10*time.Second, time.Millisecond)
	cancel()
	err := <-ended
	require.ErrorIs(t, err, context.Canceled)
	require.ErrorContains(t, err, "sh did not finish in time")
	require.Eventually(t, func() bool { return hasExited(pid) }, 10*time.Second, time.Millisecond)
}

func parsePID(t *testing.T, s string) int {
	t.Helper()
	n, err := strconv.Atoi(strings.TrimSpace(s))
	require.NoError(t, err)
	require.NotZero(t, n)
	return n
}

// hasExited reports whether a process has ended. A zombie counts as ended, because a container may have no init that
// reaps it.
func hasExited(pid int) bool {
	b, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
	return err != nil || strings.Contains(string(b), ") Z ")
}
