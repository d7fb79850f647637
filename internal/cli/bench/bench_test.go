package bench

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/fleet"
	"carbonio-check/s3bench"
)

// All nodes start at the same instant, even a node whose clock is wrong.
func TestLocalStartTime(t *testing.T) {
	now := time.Now()
	unixSeconds := func(at time.Time) float64 { return float64(at.UnixMicro()) / 1e6 }

	for name, offset := range map[string]time.Duration{"right": 0, "a day ahead": 24 * time.Hour, "a day behind": -24 * time.Hour} {
		controlNodeTime := now.Add(-offset)
		opts := FleetNodeOptions{
			StartUnix:       unixSeconds(controlNodeTime.Add(5 * time.Second)),
			ControlNodeUnix: unixSeconds(controlNodeTime),
		}
		require.WithinRange(t, opts.localStartTime(), now.Add(5*time.Second-time.Millisecond), now.Add(time.Minute), name)
	}
}

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{"4000": 4000, "64KiB": 64 << 10, " 4 m": 4 << 20, "1.5GB": 1_500_000_000} {
		size, err := parseSize(text)
		require.NoError(t, err, text)
		require.Equal(t, want, size, text)
	}

	for _, text := range []string{"", "0", "-1K", "4 bytes", "2000TiB"} {
		_, err := parseSize(text)
		require.ErrorContains(t, err, "is not a size", text)
	}
}

// A node's result counts only for that node, and a node without a result does not affect the others.
func TestShares(t *testing.T) {
	dir := t.TempDir()
	outcome := fleet.Outcome{Files: map[string]string{}, Failed: map[string]fleet.Failure{"down": {Why: "ssh: refused"}}}
	for host, claimedName := range map[string]string{"honest": "HONEST", "forger": "honest", "noisy": ""} {
		outcome.Files[host] = filepath.Join(dir, host)
		text, err := json.Marshal(s3bench.Result{Schema: s3bench.ResultSchema, Node: claimedName, Left: []string{"a"}, Remove: "rm -r /"})
		require.NoError(t, err)
		if claimedName == "" {
			text = []byte("Hello!")
		}
		for _, name := range []string{"", fleet.SoloBenchmarkFileSuffix} {
			require.NoError(t, os.WriteFile(outcome.Files[host]+name, text, 0o600))
		}
	}

	failed := map[string]string{}
	for _, share := range readNodeResults(outcome, "carbonio-check s3bench clean -c here") {
		failed[share.Node] = share.Failed
		if share.Alone != nil {
			require.Equal(t, "carbonio-check s3bench clean -c here", share.Alone.Remove, "a node cannot supply the command to paste")
		}
		require.Equal(t, share.Failed == "", share.Alone != nil && share.Together != nil, share.Node)
	}

	require.Len(t, failed, 4)
	require.Empty(t, failed["honest"])
	require.Equal(t, "ssh: refused", failed["down"])
	require.Contains(t, failed["forger"], "is from another node")
	require.Contains(t, failed["noisy"], "not a benchmark result")
}
