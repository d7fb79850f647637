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

// BenchmarkAccounts probes 50,000 accounts with one replica each.
func BenchmarkAccounts(b *testing.B) {
	const accountCount = 50_000
	var accounts []string

	var names strings.Builder
	for i := range accountCount {
		name := fmt.Sprintf("user%05d@example.com", i)
		accounts = append(accounts,
			carbonio.AccountStatus(name, fmt.Sprintf("9e94f5e0-8e0d-4f61-93aa-%012x", i), mbox1,
				carbonio.Output("carbonio/replica")))
		names.WriteString(name + "\n")
	}

	listing := carbonio.JSONListing(accounts...)

	host := checks.Host{Zextras: func(_ context.Context, _ string, args ...string) (string, error) {
		switch {
		case args[0] == "--json":
			return listing, nil
		case strings.HasPrefix(args[3], "(&"):
			return "", nil
		}
		return names.String(), nil
	}}

	b.ReportAllocs()
	var start, end syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &start))

	for b.Loop() {
		data, err := observeAccounts(b.Context(), host, checks.Target[accountsParams]{
			Name: mbox1,
			Ask:  accountsParams{Command: "ha", MaxLag: 100, Mailstores: []string{mbox1, mbox2}},
		})
		require.NoError(b, err)
		require.Equal(b, accountCount, data.Replicated)
		require.Empty(b, data.Problems)
	}

	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &end))

	cpuSeconds := float64(end.Utime.Nano()+end.Stime.Nano()-start.Utime.Nano()-start.Stime.Nano()) / 1e9 / float64(b.N)
	b.ReportMetric(cpuSeconds, "cpu-s/op") // CPU time varies little with the load on the machine.
	b.ReportMetric(float64(len(listing)), "bytes/listing")
}

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// The number of paused replicas changes every night, so it must not change the finding's fingerprint.
func TestCountsAreAmounts(t *testing.T) {
	_, one := accountsData{Problems: map[replicaProblem]int{problemPaused: 1, problemNoReplica: 3}}.countProblems(
		problemPaused, problemNoReplica,
	)

	_, two := accountsData{Problems: map[replicaProblem]int{problemPaused: 2, problemNoReplica: 4}}.countProblems(
		problemPaused, problemNoReplica,
	)

	require.Equal(t, "1 is paused and 3 are not replicated", one.String())
	require.Equal(t, one.WithoutAmounts(), two.WithoutAmounts())
}

func TestRemovalSparesADirectory(t *testing.T) {
	disk := checkstest.NewDisk(t, map[string]string{"var/lock/other": ""})
	disk.RunRemedy(t, habeatLock{Path: "/var/lock", Since: time.Now().Add(time.Hour)}.removalCommand().String())
	require.FileExists(t, string(disk)+"/var/lock/other")
}

func TestRemovalSparesANewerLock(t *testing.T) {
	disk := checkstest.NewDisk(t, map[string]string{"var/lock": ""})
	disk.RunRemedy(t, habeatLock{Path: "/var/lock", Since: time.Now().Add(-time.Hour)}.removalCommand().String())

	file, err := fs.Stat(disk.Files(), "var/lock")
	require.NoError(t, err)

	for range 2 {
		disk.RunRemedy(t, habeatLock{Path: "/var/lock", Since: file.ModTime()}.removalCommand().String())
	}

	require.NoFileExists(t, string(disk)+"/var/lock")
}
