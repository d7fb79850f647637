package main

import (
	"bytes"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/runner"
)

// BenchmarkVersion measures the start of a process, and reports the binary's size.
func BenchmarkVersion(b *testing.B) {
	path := buildBinary(b)
	info, err := os.Stat(path)
	require.NoError(b, err)
	for b.Loop() {
		require.NoError(b, exec.Command(path, "version").Run())
	}

	b.ReportMetric(float64(info.Size())/1e6, "MB")
}

// BenchmarkAll measures how much longer `all` takes on this machine than its slowest probe.
func BenchmarkAll(b *testing.B) {
	path := buildBinary(b)
	var overhead time.Duration
	for b.Loop() {
		started := time.Now()
		// The output goes to a pipe and the node's name is given, so that only the probes themselves cause waiting.
		text, _ := exec.Command(path, "observe", "all", "--as", "srv1.example.com").Output()
		wall := time.Since(started)
		records, err := new(runner.Reader).Read("observe", bytes.NewReader(text))
		require.NoError(b, err)
		require.NotEmpty(b, records[0].Observations)

		var slowest time.Duration
		for _, o := range records[0].Observations {
			slowest = max(slowest, o.Took)
		}

		overhead += wall - slowest
	}
	b.ReportMetric(float64(overhead.Milliseconds())/float64(b.N), "ms-over-slowest")
}
