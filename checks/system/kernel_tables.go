package system

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

var kernelTablesCheck = &checks.Check{
	ID:       "system.kernel-tables",
	Title:    "The kernel's tables have free entries",
	Headline: checks.Headline{Problem: "a kernel table is filling up", Repair: "the kernel's tables have room again"},
	Why: "When a kernel table is full, the node drops new connections, or programs cannot open files or start threads. " +
		"The check covers tracked connections, open files, threads, ARP entries and the memory maps of Java processes. " +
		"In a container, the check skips the tables that are shared with the host.",
	Manual: "sysctl net.netfilter.nf_conntrack_count net.netfilter.nf_conntrack_max fs.file-nr\n" +
		"sysctl kernel.pid_max kernel.threads-max net.ipv4.neigh.default.gc_thresh3 vm.max_map_count",
	Remedy:  checks.Fixf("Find out what is filling the kernel table, or increase the table's size limit in /etc/sysctl.d."),
	Sources: []platform.Source{cite.Settings(kernelTableSetting)},
	Probes:  []checks.AnyProbe{kernelTablesProbe},
	Limits: []string{
		"Without root, the memory maps of other users' Java processes are not counted, and a pass says so.",
		limits.Sentence("At most %s memory maps are counted, in all processes together.", maxCountedMaps),
	},
}

var kernelTableSetting = newPercentSetting("policy.kernel_table_used", 90,
	"Warn if more than this share of a kernel table, such as the connection tracking table, is in use.")

var kernelTablesProbe = checks.NewLocalProbe("kernel-tables", observeKernelTables)

type kernelTablesData struct {
	Tables []kernelTable `json:"tables,omitempty"`
	// JavaMapsError is the reason why the memory maps of a Java process were not counted. Only root may read those of
	// other users.
	JavaMapsError checks.ProbeError `json:"java_maps_error,omitzero"`
}

type kernelTable struct {
	// Sysctl is the kernel setting that limits the table.
	Sysctl string `json:"sysctl"`
	Used   uint64 `json:"used"`
	Limit  uint64 `json:"limit"`
}

const (
	conntrackSysctl = "net.netfilter.nf_conntrack_max"
	filesSysctl     = "fs.file-max"
	pidsSysctl      = "kernel.pid_max"
	threadsSysctl   = "kernel.threads-max"
	arpSysctl       = "net.ipv4.neigh.default.gc_thresh3"
	mapsSysctl      = "vm.max_map_count"
)

var kernelTableNames = map[string]string{
	conntrackSysctl: "the connection tracking table",
	filesSysctl:     "the table of open files",
	pidsSysctl:      "the table of process IDs",
	threadsSysctl:   "the thread table",
	arpSysctl:       "the ARP table",
	mapsSysctl:      "the memory map table of a Java process",
}

// maxCountedMaps limits the lines that are read from the maps of all processes together.
const maxCountedMaps = 300_000

func observeKernelTables(ctx context.Context, host checks.Host) (kernelTablesData, error) {
	counters, err := openKernelCounters(host)
	if err != nil {
		return kernelTablesData{}, err
	}

	var data kernelTablesData
	add := func(sysctl string, used uint64) {
		if used == 0 {
			return
		}
		if limit := parseNumberField(counters.read("/proc/sys/"+strings.ReplaceAll(sysctl, ".", "/")), 0); limit > 0 {
			data.Tables = append(data.Tables, kernelTable{Sysctl: sysctl, Used: used, Limit: limit})
		}
	}

	// Connections are counted for each network namespace, so a container has its own count.
	connections := counters.read("/proc/sys/net/netfilter/nf_conntrack_count")
	add(conntrackSysctl, parseNumberField(connections, 0))
	add(filesSysctl, parseNumberField(counters.readProc("sys/fs/file-nr"), 0))

	// The fourth field of /proc/loadavg has the form "running/all".
	_, allThreads, _ := strings.Cut(counters.readProc("loadavg"), "/")
	add(pidsSysctl, parseNumberField(allThreads, 0))
	add(threadsSysctl, parseNumberField(allThreads, 0))

	add(arpSysctl, parseARPEntries(counters.readProc("net/stat/arp_cache")))

	javaMaps, err := countMostJavaMaps(ctx, host)
	add(mapsSysctl, javaMaps)
	data.JavaMapsError = checks.ClassifyError(err)
	return data, counters.readErr
}

// parseARPEntries returns the size of the ARP table. It is the first number below the heading, in hexadecimal.
func parseARPEntries(stat string) uint64 {
	_, rows, _ := strings.Cut(stat, "\n")
	first, _, _ := strings.Cut(rows, " ")
	entries, _ := strconv.ParseUint(first, 16, 64)
	return entries
}

// countMostJavaMaps returns the largest number of memory maps in a Java process. Kafka and the mailbox map each of their
// index files. It also returns the first error from a process that it could not examine.
func countMostJavaMaps(ctx context.Context, host checks.Host) (uint64, error) {
	processes, firstErr := host.Machine.Processes(ctx)

	var most, total uint64
	for _, process := range processes {
		if process.Name != "java" {
			continue
		}
		maps, err := host.Files.Open(fmt.Sprintf("proc/%d/maps", process.PID))
		if errors.Is(err, fs.ErrNotExist) {
			continue // The process has exited.
		}
		if err != nil {
			firstErr = cmp.Or(firstErr, err)
			continue
		}

		var count uint64
		for lines := bufio.NewScanner(maps); total < maxCountedMaps && lines.Scan(); total++ {
			count++
		}
		_ = maps.Close()
		most = max(most, count)
	}
	return most, firstErr
}

// judgeKernelTables returns a warning for each table that is nearly full, or one finding for the node.
func judgeKernelTables(result pernode.Result[kernelTablesData]) []checks.Finding {
	maxPercent := kernelTableSetting.Value(result.Scope)

	var warnings []checks.Finding
	for _, table := range result.Data.Tables {
		name, isKnown := kernelTableNames[table.Sysctl]
		percent := float64(table.Used) * 100 / float64(table.Limit)
		if !isKnown || percent <= maxPercent {
			continue
		}

		warnings = append(warnings, kernelTablesCheck.Warn(result, table.Sysctl,
			"%s is %.0f%% full, with %d of the %d entries that %s allows", name, percent, table.Used, table.Limit, table.Sysctl).
			Got("%.0f%%", percent).
			Want("at most %g%%", maxPercent).
			WithRemedy(checks.Fixf("Find out what is filling the kernel table, or increase %s in /etc/sysctl.d.", table.Sysctl)))
	}

	switch {
	case len(warnings) > 0:
		return warnings
	case !result.Proof().IsComplete():
		return []checks.Finding{kernelTablesCheck.UnknownFromProbe(result, result.Vantage)}
	case len(result.Data.Tables) == 0:
		return []checks.Finding{
			kernelTablesCheck.Skip(result, result.Vantage, "this kernel or container does not report kernel table usage"),
		}
	case result.Data.JavaMapsError != checks.ProbeError{}:
		return []checks.Finding{kernelTablesCheck.Pass(result, result.Vantage,
			"no kernel table is more than %g%% full, but the memory maps of Java processes were not counted", maxPercent).
			WithEvidence("not counted", "%s", checks.Amount(result.Data.JavaMapsError.String()))}
	}
	return []checks.Finding{kernelTablesCheck.Pass(result, result.Vantage, "no kernel table is more than %g%% full", maxPercent)}
}
