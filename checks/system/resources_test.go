package system

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

const highPressure = "some avg10=90.00 avg60=90.00 avg300=90.00 total=1\nfull avg10=80.00 avg60=70.50 avg300=60.25 total=1\n"

// starvedKernel holds the files of a kernel that is short of everything.
var starvedKernel = map[string]string{
	"proc/self/mountinfo":  "30 1 8:1 / / rw - ext4 /dev/sda1 rw\n31 30 0:5 / /proc/sys ro - proc proc rw\n",
	"proc/pressure/memory": highPressure,
	"proc/pressure/io":     highPressure,
	"proc/diskstats":       "8 0 sda 1 0 8 1 2000 0 8 1000000 0 0 0\n8 1 sdb 1 0 8 1 2 0 8 9000 0 0 0\n",
	"proc/meminfo":         "MemTotal: 1000 kB\nMemAvailable: 10 kB\nSwapTotal: 50 kB\nSwapFree: 20 kB\n",
	"proc/vmstat":          "pgfault 7\noom_kill 2\n",
	"proc/uptime":          "200000.00 1.00\n",
	"proc/loadavg":         "0.10 0.20 0.30 2/950 4242\n",
	"proc/7/maps":          strings.Repeat("00400000-00401000 r-xp\n", 95),

	"proc/net/stat/arp_cache":                    "entries  allocs\n000003f0  00000001\n",
	"proc/sys/net/ipv4/neigh/default/gc_thresh3": "1024\n",
	"proc/sys/net/netfilter/nf_conntrack_count":  "99\n",
	"proc/sys/net/netfilter/nf_conntrack_max":    "100\n",
	"proc/sys/fs/file-nr":                        "96\t0\t100\n",
	"proc/sys/fs/file-max":                       "100\n",
	"proc/sys/kernel/pid_max":                    "1000\n",
	"proc/sys/vm/max_map_count":                  "100\n",
}

type resourceData struct {
	pressure pressureData
	memory   memoryUseData
	kills    oomKillsData
	tables   []kernelTable
}

// observeResources runs the probes on starvedKernel with further files, and with the given output of journalctl.
func observeResources(t *testing.T, extraFiles map[string]string, journal string) resourceData {
	t.Helper()
	files := maps.Clone(starvedKernel)
	maps.Copy(files, extraFiles)
	host := checks.Host{
		Files:   checkstest.FakeFiles(files),
		Run:     func(context.Context, string, ...string) (string, error) { return journal, nil },
		Machine: checkstest.FakeMachine{Programs: []checks.Process{{PID: 7, Name: "java"}}},
	}

	pressure, err := observePressure(t.Context(), host)
	require.NoError(t, err)
	memory, err := observeMemoryUse(t.Context(), host)
	require.NoError(t, err)
	kills, err := observeOOMKills(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	tables, err := observeKernelTables(t.Context(), host)
	require.NoError(t, err)

	return resourceData{pressure, memory, kills, tables.Tables}
}

func TestResourcesOfAMachine(t *testing.T) {
	journal := fmt.Sprintf("%s mta1 kernel: Out of memory: Killed process 812 (clamd) total-vm:1563012kB\n",
		time.Now().Add(-time.Hour).Format(time.RFC3339))
	got := observeResources(t, nil, journal)

	require.Equal(t, pressureData{&fullPressure{70.5, 60.25}, &fullPressure{70.5, 60.25}, 0.5}, got.pressure)
	require.Equal(t, memoryUseData{Total: 1024000, Available: 10240, SwapUsed: 30720}, got.memory)
	require.Equal(t, []kernelTable{
		{conntrackSysctl, 99, 100}, {filesSysctl, 96, 100}, {pidsSysctl, 950, 1000}, {arpSysctl, 1008, 1024}, {mapsSysctl, 95, 100},
	}, got.tables)

	require.Len(t, got.kills.Logged, 1)
	require.Equal(t, "clamd", got.kills.Logged[0].Victim)
	require.InDelta(t, 60, got.kills.Logged[0].Age.Minutes(), 5)
}

func TestAFloodOfKernelErrorsLimitsWhatThePassClaims(t *testing.T) {
	entry := time.Now().Add(-10*time.Minute).Format(time.RFC3339) + " mta1 kernel: I/O error, dev sdb, sector 8\n"
	kills := observeResources(t, nil, strings.Repeat(entry, maxJournalEntries)).kills

	require.NotNil(t, kills.JournalCovers)
	require.InDelta(t, 10, kills.JournalCovers.Minutes(), 5)
}

func TestTheCacheOfZFSIsAvailableMemory(t *testing.T) {
	got := observeResources(t, map[string]string{"proc/spl/kstat/zfs/arcstats": "c_min 4 1000\nsize 4 501000\n"}, "")
	require.EqualValues(t, 510240, got.memory.Available)
}

func TestAContainerIgnoresTheCountersOfItsHost(t *testing.T) {
	got := observeResources(t, map[string]string{".dockerenv": "", "sys/fs/cgroup/io.pressure": highPressure}, "")
	require.Equal(t, resourceData{tables: []kernelTable{{conntrackSysctl, 99, 100}, {mapsSysctl, 95, 100}}}, got)
}

func TestAContainerUsesItsControlGroup(t *testing.T) {
	got := observeResources(t, map[string]string{
		"run/systemd/container":         "systemd-nspawn\n",
		"sys/fs/cgroup/cgroup.type":     "domain\n",
		"sys/fs/cgroup/memory.pressure": "full avg10=0.00 avg60=1.00 avg300=2.00 total=1\n",
		"sys/fs/cgroup/memory.max":      "1000\n",
		"sys/fs/cgroup/memory.current":  "1000\n",
		"sys/fs/cgroup/memory.stat":     "anon 400\nactive_file 200\ninactive_file 300\nslab_reclaimable 100\n",
		"sys/fs/cgroup/memory.events":   "oom 1\noom_kill 1\n",
	}, "2026-12-23T04:26:40+0000 mta1 systemd[1]: clamav.service: A process of this unit has been killed by the OOM killer.\n")

	require.Equal(t, pressureData{Memory: &fullPressure{1, 2}}, got.pressure)
	require.Equal(t, memoryUseData{Total: 1000, Available: 600}, got.memory)
	require.EqualValues(t, 1, *got.kills.SinceBoot)
	require.Equal(t, "clamav.service", got.kills.Logged[0].Victim)
}

func TestAContainerUsesTheFilesOfLXCFS(t *testing.T) {
	got := observeResources(t, map[string]string{
		"run/systemd/container": "lxc\n",
		"proc/self/mountinfo":   "40 31 0:50 /proc/meminfo /proc/meminfo rw - fuse.lxcfs lxcfs rw\n",
	}, "")

	require.EqualValues(t, 1024000, got.memory.Total)
	require.Zero(t, got.pressure)
}

func FuzzKernelCounters(f *testing.F) {
	for _, content := range starvedKernel {
		f.Add(content)
	}

	f.Fuzz(func(t *testing.T, content string) {
		parseCounters(content)
		parseFullPressure(content)
		parseARPEntries(content)
		require.GreaterOrEqual(t, slowestWriteWait(content), 0.0)
	})
}
