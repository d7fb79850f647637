package main

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// What failed is looked at again until it passes, and only that. The first evidence is kept.
func TestWhatFailedIsLookedAtAgain(t *testing.T) {
	root := t.TempDir()
	write := func(name, text string) {
		file := filepath.Join(root, "etc", name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	}
	write("hostname", "mta1.example.com\n")
	write("os-release", "ID=ubuntu\nVERSION_ID=\"24.04\"\nVERSION_CODENAME=noble\n")
	write("hosts", "localhost 127.0.0.1\n")
	f := newFlags(catalogue(t))
	f.root, f.phase, f.retry, f.pause = root, "preinstall", 3, 0
	cmd := &cobra.Command{}
	cmd.SetErr(io.Discard)
	node, look, err := f.look(t.Context(), cmd, []string{"hosts.syntax", "system.os"})
	require.NoError(t, err)
	looks := 0
	record, err := f.again(t.Context(), io.Discard, node, func(sel runner.Selection) runner.Node {
		if looks++; looks == 2 {
			write("hosts", "127.0.0.1 localhost\n")
		}
		later := look(sel)
		assert.NotContains(t, later.Planned, "system.base")
		return later
	})
	require.NoError(t, err)
	assert.Equal(t, 2, looks)
	assert.Equal(t, runner.Passed, runner.Judge(f.suite, record).Verdict)
	require.Len(t, record.Notes, 1)
	assert.Regexp(t, `^hosts.syntax failed, then passed: .*the name comes before the address`, record.Notes[0])
}

// What was new until a run was interrupted is shown, and nothing is kept: the next one, which sees
// all, says it again.
func TestAnInterruptedWatch(t *testing.T) {
	found := func(check string, status checks.Status) report.Result {
		return report.Result{Check: check, Target: "svc1", Vantage: "svc1", Status: status, Message: "as it is"}
	}
	f := newFlags(catalogue(t))
	f.outputs, f.changes, f.state, f.remind = []string{"tty"}, true, t.TempDir(), time.Hour
	for _, c := range []struct {
		interrupted bool
		rest        checks.Status
		says        string
	}{
		{true, checks.Unknown, "svc1: 1 new  (first run), interrupted: the rest was not checked"},
		{false, checks.Warn, "svc1: 2 new (1 to fix, 1 warning)  (first run)"},
		{true, checks.Unknown, ""},
	} {
		var out bytes.Buffer
		cmd := &cobra.Command{}
		cmd.SetOut(&out)
		s, err := f.open(cmd)
		require.NoError(t, err)
		r := report.Report{
			Run:      report.Run{Started: time.Now(), Interrupted: c.interrupted, Vantages: []checks.Vantage{{Node: "svc1"}}},
			Findings: []report.Result{found("dns.mx", checks.Fail), found("clock.offset", c.rest)},
		}
		require.NoError(t, s.write(r, f.remind))
		s.close()
		first, _, _ := strings.Cut(out.String(), "\n")
		assert.Equal(t, c.says, first)
	}
}

func TestWaitEndsOnTime(t *testing.T) {
	f := newFlags(catalogue(t))
	f.root, f.phase, f.as, f.wait, f.pause = t.TempDir(), "preinstall", "mta1.example.com", 25*time.Second, 10*time.Second
	node, _, err := f.look(t.Context(), &cobra.Command{}, []string{"hosts.syntax"})
	require.NoError(t, err)
	synctest.Test(t, func(t *testing.T) {
		node.Run.Started = time.Now()
		var looks []time.Duration
		record, err := f.again(t.Context(), io.Discard, node, func(runner.Selection) runner.Node {
			looks = append(looks, time.Since(node.Run.Started))
			return runner.Node{}
		})
		require.NoError(t, err)
		assert.Equal(t, []time.Duration{10 * time.Second, 20 * time.Second, 25 * time.Second}, looks)
		assert.Equal(t, f.wait, record.Run.Took)
	})
}

func TestAnInterruptedRetryKeepsWhatWasSeen(t *testing.T) {
	f := newFlags(catalogue(t))
	f.root, f.phase, f.as, f.retry, f.pause = t.TempDir(), "preinstall", "mta1.example.com", 1, 0
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	node, look, err := f.look(ctx, &cobra.Command{}, []string{"hosts.syntax"})
	require.NoError(t, err)
	seen := slices.Clone(node.Observations)
	record, err := f.again(ctx, io.Discard, node, func(sel runner.Selection) runner.Node {
		interrupt()
		return look(sel)
	})
	require.NoError(t, err)
	assert.True(t, record.Run.Interrupted)
	assert.Equal(t, seen, record.Observations)
}
