package main

import (
	"bytes"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/runner"
)

// BenchmarkVersion measures a cold start (target: 20 ms) and reports the binary's size (target: 20 MB).
func BenchmarkVersion(b *testing.B) {
	path := buildBinary(b)
	info, err := os.Stat(path)
	require.NoError(b, err)
	for b.Loop() {
		require.NoError(b, exec.Command(path, "version").Run())
	}

	b.ReportMetric(float64(info.Size())/1e6, "MB")
}

// BenchmarkAll measures how much longer `all` takes on this machine than its slowest probe (target: 100 ms).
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

		var slowest time.Duration
		for _, o := range records[0].Observations {
			slowest = max(slowest, o.Took)
		}

		overhead += wall - slowest
	}
	b.ReportMetric(float64(overhead.Milliseconds())/float64(b.N), "ms-over-slowest")
}

// BenchmarkBlackHoledPorts probes 10 ports on each of 14 nodes in a network namespace that drops all packets. With
// --timeout 1s, the target is 1.3 s.
func BenchmarkBlackHoledPorts(b *testing.B) {
	if os.Getuid() != 0 {
		b.Skip("needs root: it makes a network namespace")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		b.Skip("needs ip of iproute2")
	}

	path := buildBinary(b)
	dir := b.TempDir()
	inventory := filepath.Join(dir, "inventory")
	script := filepath.Join(dir, "run.sh")
	var text, setup strings.Builder
	text.WriteString("[applicationServers]\nmbox0.example.com ansible_host=10.99.0.1\n")
	setup.WriteString("set -e\nip link set lo up\nip link add v0 type veth peer name v1\n" +
		"ip addr add 10.99.0.1/24 dev v0\nip link set v0 up\nip link set v1 up\n")
	for i := range 14 {
		a := netip.AddrFrom4([4]byte{10, 99, 0, byte(i + 2)})
		fmt.Fprintf(&text, "mbox%d.example.com ansible_host=%s\n", i+1, a)
		// Packets to a permanent ARP entry with an unused MAC address are lost.
		fmt.Fprintf(&setup, "ip neigh add %s lladdr 02:00:00:00:00:%02x dev v0 nud permanent\n", a, i+2)
	}

	fmt.Fprintf(&setup, "time -p %s observe network.port -i %s --as mbox0.example.com --timeout 1s > %s/seen\n", path, inventory, dir)
	require.NoError(b, os.WriteFile(inventory, []byte(text.String()), 0o600))
	require.NoError(b, os.WriteFile(script, []byte(setup.String()), 0o700))
	var ports int
	var wall float64
	for b.Loop() {
		output, err := exec.Command("unshare", "-n", "bash", script).CombinedOutput()
		require.NoError(b, err, string(output))

		_, rest, _ := strings.Cut(string(output), "real ")
		var real float64
		_, err = fmt.Sscanf(rest, "%f", &real)
		require.NoError(b, err, string(output))
		wall += real
		observations, err := os.ReadFile(filepath.Join(dir, "seen"))
		require.NoError(b, err)

		ports = bytes.Count(observations, []byte("\n")) - 1
	}
	b.ReportMetric(float64(ports), "ports")
	b.ReportMetric(wall/float64(b.N), "s-wall")
}
