package main

import (
	"encoding/base64"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"carbonio-check/fleet"
	"carbonio-check/s3bench"
)

// All nodes begin at the same instant, also one whose clock is wrong.
func TestBegin(t *testing.T) {
	now := time.Now()
	seconds := func(at time.Time) float64 { return float64(at.UnixMicro()) / 1e6 }
	for name, off := range map[string]time.Duration{"right": 0, "a day ahead": 24 * time.Hour, "a day behind": -24 * time.Hour} {
		control := now.Add(-off) // what time it is there
		f := &benchFlags{briefed: true, begin: seconds(control.Add(5 * time.Second)), controlled: seconds(control)}
		cmd := &cobra.Command{}
		cmd.SetIn(strings.NewReader(base64.StdEncoding.EncodeToString([]byte(`{"inventory": {}}`))))
		require.NoError(t, f.obey(cmd))
		require.WithinRange(t, f.bench.Begin, now.Add(5*time.Second-time.Millisecond), now.Add(time.Minute), name)
	}
}

// A node speaks for itself alone, and one that says nothing costs no other.
func TestShares(t *testing.T) {
	dir := t.TempDir()
	outcome := fleet.Outcome{Files: map[string]string{}, Failed: map[string]fleet.Failure{"down": {Why: "ssh: refused"}}}
	for host, speaker := range map[string]string{"honest": "HONEST", "forger": "honest", "noisy": ""} {
		outcome.Files[host] = filepath.Join(dir, host)
		text, err := json.Marshal(s3bench.Result{Schema: s3bench.Schema, Node: speaker, Left: []string{"a"}, Remove: "rm -r /"})
		require.NoError(t, err)
		if speaker == "" {
			text = []byte("Hello!")
		}
		for _, name := range []string{"", fleet.Alone} {
			require.NoError(t, os.WriteFile(outcome.Files[host]+name, text, 0o600))
		}
	}
	failed := map[string]string{}
	for _, s := range shares(outcome, "carbonio-check s3bench clean -c here") {
		failed[s.Node] = s.Failed
		if s.Alone != nil {
			require.Equal(t, "carbonio-check s3bench clean -c here", s.Alone.Remove, "a command to paste is ours")
		}
		require.Equal(t, s.Failed == "", s.Alone != nil && s.Together != nil, s.Node)
	}
	require.Len(t, failed, 4)
	require.Empty(t, failed["honest"])
	require.Equal(t, "ssh: refused", failed["down"])
	require.Contains(t, failed["forger"], "is from another node")
	require.Contains(t, failed["noisy"], "not a benchmark result")
}
