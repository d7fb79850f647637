package report

import (
	"bytes"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/report/terminal"
)

func TestDiff(t *testing.T) {
	before, after := scenario{run: newRun("svc1")}, scenario{run: newRun("svc1")}
	before.add(
		newFinding(checks.Fail, "hosts.syntax", "/etc/hosts:4", "reversed"),
		newFinding(checks.Warn, "clock.offset", "svc1", "off by 0.6 s"),
		newFinding(checks.Warn, "storage.space", "/opt", "/opt is running out of space").
			Got("%s of %s free (%d %%)", checks.Amount("12 GB"), checks.Amount("100 GB"), 12),
		newFinding(checks.Warn, "dns.mx", "example.com", "leads elsewhere").Got("10.0.0.1"),
		newFinding(checks.Fail, "dns.forward", "svc2", "does not resolve"),
		newFinding(checks.Pass, "dns.resolvers", "10.0.0.53", "responds"))

	after.add(
		newFinding(checks.Pass, "hosts.syntax", "/etc/hosts:4", "good"),
		newFinding(checks.Fail, "clock.offset", "svc1", "off by 6 s"),
		newFinding(checks.Warn, "storage.space", "/opt", "/opt is running out of space").
			Got("%s of %s free (%d %%)", checks.Amount("11.5 GB"), checks.Amount("100 GB"), 11),
		newFinding(checks.Warn, "dns.mx", "example.com", "leads elsewhere").Got("10.0.0.2"),
		newFinding(checks.Unknown, "dns.resolvers", "10.0.0.53", "could not be seen"),
		newBlocked("dns.forward", "svc2", "dns.resolvers", "10.0.0.53"))

	var output bytes.Buffer
	older, newer := before.report(Options{}), after.report(Options{})
	worse, err := WriteDiff(&output, older, newer, terminal.Terminal{Width: terminal.DefaultWidth})
	require.NoError(t, err)
	require.True(t, worse)

	checkstest.Golden(t, "testdata/changes.txt", output.String())

	output.Reset()
	worse, err = WriteDiff(&output, newer, newer, terminal.Terminal{})
	require.NoError(t, err)
	require.False(t, worse)
	require.Empty(t, output.String(), "equal reports give no output")

	elsewhere := scenario{run: newRun("svc2")}
	_, err = WriteDiff(&output, newer, elsewhere.report(Options{}), terminal.Terminal{})
	require.ErrorContains(t, err, "different nodes (svc1.example.com and svc2.example.com)")
}

func TestAmount(t *testing.T) {
	tests := map[string]struct {
		metric string
		value  float64
	}{
		"3.21 ms":  {"network_rtt_seconds", 0.00321},
		"1m30s":    {"directory_lag_seconds", 90},
		"81 days":  {"certificate_remaining_seconds", 81 * 86400},
		"-3 days":  {"certificate_remaining_seconds", -3 * 86400},
		"93 %":     {"storage_free_ratio", 0.93},
		"12.4 GB":  {"storage_free_bytes", 12.4e9},
		"2.1 TB":   {"storage_free_bytes", 2.1e12},
		"0 bytes":  {"storage_free_bytes", 0},
		"3 GiB":    {"postgres_lag_bytes", 3 << 30},
		"104 MB/s": {"s3_read_bytes_per_second", 104e6},
		"411":      {"directory_entries", 411},
		"1200000":  {"directory_entries", 1.2e6},
		"0 ms":     {"clock_offset_seconds", -4.5e-8},
		"0.012 ms": {"clock_offset_seconds", 1.23e-5},
		"1000 ms":  {"network_rtt_seconds", 0.9997},
		"1 GB":     {"storage_free_bytes", 999.7e6},
	}

	for want, test := range tests {
		assert.Equal(t, want, FormatAmount(test.metric, test.value))
	}
}

// A report of the first release can be read, and its renamed checks match the current ones.
func TestReadReleased(t *testing.T) {
	text, err := os.ReadFile("testdata/released-v1.json")
	require.NoError(t, err)
	old, err := Read("old.json", text)
	require.NoError(t, err)

	found := map[string]Result{}
	for _, f := range old.Findings {
		found[f.Check+" "+f.Target] = f
	}

	require.Contains(t, found, "resilience.tolerance ")
	require.Contains(t, found, "repository.mixed all nodes")
	require.Equal(t, []Source{{Title: "repo-info; SEED-HA"}},
		found["repository.channel /etc/apt/sources.list.d/zextras.list:1"].Sources)
	require.Equal(t, "inventory.groups [mtaServers]", found["inventory.sizes [mtaServers]"].BlockedBy.String())

	now := scenario{run: newRun("mbox1")}
	now.add(
		withVantage(
			"mbox1",
			newFinding(checks.Warn, "repository.channel", "/etc/apt/sources.list.d/zextras.list:1",
				"RC is not for production"),
		),
		withVantage("", newFinding(checks.Pass, "inventory.groups", "[docsServers]", "is there")))

	var output bytes.Buffer
	worse, err := WriteDiff(&output, old, now.report(Options{}), terminal.Terminal{Width: terminal.DefaultWidth})
	require.NoError(t, err)
	require.False(t, worse)
	require.Contains(t, output.String(), "inventory.groups")
	require.NotContains(t, output.String(), "repository.channel")

	_, err = Read("new.json", bytes.Replace(text, []byte("report/v1"), []byte("report/v9"), 1))
	require.EqualError(t, err,
		"new.json: carbonio-check/report/v9 was written by a newer carbonio-check, but this version supports only v2; upgrade carbonio-check to read it")
}

// In the first run, every problem is new.
func TestChangesOfTheFirstRun(t *testing.T) {
	r := faultsScenario().report(Options{})
	var b bytes.Buffer
	require.NoError(t, WriteChanges(&b, r, time.Time{}, Compare(nil, r), terminal.Terminal{Width: terminal.DefaultWidth}))
	assert.Contains(t, b.String(), "svc1.example.com: 8 new (5 problems, 2 warnings, 1 unknown)  (first run)\n")
}
