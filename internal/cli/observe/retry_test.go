package observe

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/records"
	"carbonio-check/machine"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

func newTestEnv(t *testing.T) app.Env {
	t.Helper()
	suite, err := subjects.Assemble()
	require.NoError(t, err)
	return app.Env{Suite: suite, Stderr: io.Discard, NewHost: machine.Local}
}

// newEmptyRootObserver returns an observer of hosts.syntax on a file system without /etc/hosts, so the check fails.
func newEmptyRootObserver(t *testing.T, env app.Env) *Observer {
	t.Helper()
	opts := Options{Root: t.TempDir(), Phase: checks.Preinstall, NodeName: "mta1.example.com"}
	observer, err := NewObserver(t.Context(), env, opts, []string{"hosts.syntax"})
	require.NoError(t, err)
	return observer
}

// Only the failed checks are retried, until they pass. A note keeps the first message.
func TestRetryProbesFailedChecksUntilTheyPass(t *testing.T) {
	root := t.TempDir()
	writeEtcFile := func(name, text string) {
		path := filepath.Join(root, "etc", name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}
	writeEtcFile("hostname", "mta1.example.com\n")
	writeEtcFile("os-release", "ID=ubuntu\nVERSION_ID=\"24.04\"\nVERSION_CODENAME=noble\n")
	writeEtcFile("hosts", "localhost 127.0.0.1\n")

	env := newTestEnv(t)
	opts := Options{Root: root, Phase: checks.Preinstall}
	observer, err := NewObserver(t.Context(), env, opts, []string{"hosts.syntax", "system.os"})
	require.NoError(t, err)
	node := observer.Observe(t.Context(), observer.Selection)

	retries := 0
	repairBeforeSecondRetry := func(ctx context.Context, selection runner.Selection) runner.Node {
		if retries++; retries == 2 {
			writeEtcFile("hosts", "127.0.0.1 localhost\n")
		}
		retried := observer.Observe(ctx, selection)
		assert.NotContains(t, retried.Planned, "system.base")
		return retried
	}
	record, err := Retry(t.Context(), env, RetryOptions{MaxRetries: 3}, records.Merger{}, node, repairBeforeSecondRetry)
	require.NoError(t, err)

	assert.Equal(t, 2, retries)
	assert.Equal(t, runner.VerdictPassed, runner.Judge(env.Suite, record).Verdict)
	require.Len(t, record.Notes, 1)
	assert.Regexp(t, `^hosts.syntax failed, then passed: .*the name comes before the address`, record.Notes[0])
}

func TestWaitEndsOnTime(t *testing.T) {
	env := newTestEnv(t)
	observer := newEmptyRootObserver(t, env)
	node := observer.Observe(t.Context(), observer.Selection)
	opts := RetryOptions{MaxWait: 25 * time.Second, Pause: 10 * time.Second}

	synctest.Test(t, func(t *testing.T) {
		node.Run.Started = time.Now()
		var retryTimes []time.Duration
		recordTime := func(context.Context, runner.Selection) runner.Node {
			retryTimes = append(retryTimes, time.Since(node.Run.Started))
			return runner.Node{}
		}

		record, err := Retry(t.Context(), env, opts, records.Merger{}, node, recordTime)
		require.NoError(t, err)
		assert.Equal(t, []time.Duration{10 * time.Second, 20 * time.Second, 25 * time.Second}, retryTimes)
		assert.Equal(t, opts.MaxWait, record.Run.Took)
	})
}

func TestInterruptedRetryKeepsTheEarlierObservations(t *testing.T) {
	env := newTestEnv(t)
	observer := newEmptyRootObserver(t, env)
	node := observer.Observe(t.Context(), observer.Selection)
	firstObservations := slices.Clone(node.Observations)

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	interruptAndObserve := func(ctx context.Context, selection runner.Selection) runner.Node {
		interrupt()
		return observer.Observe(ctx, selection)
	}
	record, err := Retry(ctx, env, RetryOptions{MaxRetries: 1}, records.Merger{}, node, interruptAndObserve)
	require.NoError(t, err)

	assert.True(t, record.Run.Interrupted)
	assert.Equal(t, firstObservations, record.Observations)
}
