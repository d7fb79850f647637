package replica

import (
	"context"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
)

const (
	mbox1 = "mbox1.example.com"
	mbox2 = "mbox2.example.com"
)

// BenchmarkAccounts looks at 50,000 accounts with a replica each.
func BenchmarkAccounts(b *testing.B) {
	const most = 50_000
	var accounts []string
	var names strings.Builder
	for i := range most {
		name := fmt.Sprintf("user%05d@example.com", i)
		accounts = append(accounts, carbonio.Account(name, fmt.Sprintf("9e94f5e0-8e0d-4f61-93aa-%012x", i), mbox1, carbonio.Says("carbonio/replica")))
		names.WriteString(name + "\n")
	}
	listed := carbonio.Listing(accounts...)
	host := checks.Host{Zextras: func(_ context.Context, _ string, args ...string) (string, error) {
		switch {
		case args[0] == "--json":
			return listed, nil
		case strings.HasPrefix(args[3], "(&"):
			return "", nil
		}
		return names.String(), nil
	}}
	b.ReportAllocs()
	var start, end syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &start))
	for b.Loop() {
		seen, err := observeAccounts(b.Context(), host, checks.Target[source]{Name: mbox1, Ask: source{Command: "ha", Lag: 100, Mailstores: []string{mbox1, mbox2}}})
		require.NoError(b, err)
		require.Equal(b, most, seen.Replicated)
		require.Empty(b, seen.Troubles)
	}
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &end))
	took := float64(end.Utime.Nano()+end.Stime.Nano()-start.Utime.Nano()-start.Stime.Nano()) / 1e9 / float64(b.N)
	b.ReportMetric(took, "cpu-s/op") // of which a busy machine changes little
	b.ReportMetric(float64(len(listed)), "bytes/listing")
}

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

// How many replicas are paused changes every night: that alone is nothing new.
func TestCountsAreAmounts(t *testing.T) {
	_, one := roll{Troubles: map[trouble]int{paused: 1, missing: 3}}.some(paused, missing)
	_, two := roll{Troubles: map[trouble]int{paused: 2, missing: 4}}.some(paused, missing)
	require.Equal(t, "1 paused, 3 missing", one.String())
	require.Equal(t, one.WithoutAmounts(), two.WithoutAmounts())
}

func TestRemovalSparesANewerLock(t *testing.T) {
	disk := checkstest.NewDisk(t, map[string]string{"var/lock": ""})
	disk.RunRemedy(t, lock{Path: "/var/lock", Since: time.Now().Add(-time.Hour)}.removal())
	file, err := fs.Stat(disk.Files(), "var/lock")
	require.NoError(t, err)
	for range 2 {
		disk.RunRemedy(t, lock{Path: "/var/lock", Since: file.ModTime()}.removal())
	}
	require.NoFileExists(t, string(disk)+"/var/lock")
}
