package system

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/amount"
	"carbonio-check/platform"
)

const containerLimit = "In a container, the check needs the container's control group (version 2) or the files of " +
	"LXCFS. It is skipped without them, because the kernel's other counters describe the host. With systemd 252, " +
	"the nightly unit does not see the files of LXCFS."

var availableMemoryCheck = &checks.Check{
	ID:       "system.memory-available",
	Title:    "The node has enough available memory",
	Headline: checks.Headline{Problem: "memory is running low", Repair: "enough memory is available again"},
	Why: "When memory runs out, the node becomes very slow and the kernel kills services, often ClamAV or the mailbox. " +
		"Caches that the kernel can free count as available. Used swap space is only reported as a metric.",
	Manual:  "free -h",
	Remedy:  largestProcessesRemedy,
	Sources: []platform.Source{cite.Settings(availableMemorySetting)},
	Probes:  []checks.AnyProbe{memoryUseProbe},
	Metrics: []*checks.Metric{availableMemoryMetric, usedSwapMetric},
	Limits:  []string{containerLimit},
}

var largestProcessesRemedy = checks.Fixf("Find the programs that use the most memory, or give the node more memory.").
	InspectHere("ps -eo rss,user,comm --sort=-rss | head")

var availableMemorySetting = newPercentSetting("policy.memory_available", 3,
	"Warn if less than this share of the memory is available.")

var (
	availableMemoryMetric = &checks.Metric{
		Name:           "system_memory_available_ratio",
		Doc:            "The share of memory that is available.",
		Noise:          0.1,
		IsHigherBetter: true,
	}
	usedSwapMetric = &checks.Metric{
		Name:  "system_swap_used_bytes",
		Doc:   "The amount of swap space in use.",
		Noise: 250e6,
	}
)

var memoryUseProbe = checks.NewLocalProbe("memory-use", observeMemoryUse)

// memoryUseData holds sizes in bytes. Total is 0 in a container that has no memory limit.
type memoryUseData struct {
	Total     uint64 `json:"total"`
	Available uint64 `json:"available"`
	SwapUsed  uint64 `json:"swap_used"`
}

func observeMemoryUse(_ context.Context, host checks.Host) (memoryUseData, error) {
	counters, err := openKernelCounters(host)
	if err != nil {
		return memoryUseData{}, err
	}

	data := readMemoryUse(counters)
	if counters.readErr != nil {
		return memoryUseData{}, counters.readErr
	}
	return data, nil
}

func readMemoryUse(counters *kernelCounters) memoryUseData {
	meminfo := parseCounters(counters.readProc("meminfo"))
	availableKiB, isKnown := meminfo["MemAvailable"]
	if !isKnown {
		return readCgroupMemoryUse(counters)
	}

	// ZFS shrinks its cache on demand, but the kernel does not count that cache as available.
	zfs := parseCounters(counters.readProc("spl/kstat/zfs/arcstats"))
	return memoryUseData{
		Total:     meminfo["MemTotal"] * 1024,
		Available: availableKiB*1024 + subtractOrZero(zfs["size"], zfs["c_min"]),
		SwapUsed:  subtractOrZero(meminfo["SwapTotal"], meminfo["SwapFree"]) * 1024,
	}
}

// readCgroupMemoryUse returns the memory that a container uses of its limit.
func readCgroupMemoryUse(counters *kernelCounters) memoryUseData {
	limit := parseNumberField(counters.readCgroup("memory.max"), 0)
	if limit == 0 {
		return memoryUseData{}
	}

	stat := parseCounters(counters.readCgroup("memory.stat"))
	caches := stat["active_file"] + stat["inactive_file"] + stat["slab_reclaimable"]
	used := subtractOrZero(parseNumberField(counters.readCgroup("memory.current"), 0), caches)

	return memoryUseData{
		Total:     limit,
		Available: subtractOrZero(limit, used),
		SwapUsed:  parseNumberField(counters.readCgroup("memory.swap.current"), 0),
	}
}

func subtractOrZero(a, b uint64) uint64 { return a - min(a, b) }

func judgeAvailableMemory(result pernode.Result[memoryUseData]) checks.Finding {
	node, data := result.Vantage, result.Data
	if data.Total == 0 {
		return availableMemoryCheck.Skip(result, node, "no memory limit could be found for this container")
	}

	ratio := float64(data.Available) / float64(data.Total)
	minPercent := availableMemorySetting.Value(result.Scope)

	finding := availableMemoryCheck.Pass(result, node, "%s of memory is available (%.0f%%)", amount.BinarySize(data.Available), ratio*100)
	if ratio*100 < minPercent {
		finding = availableMemoryCheck.Warn(result, node,
			"only %.1f%% of the memory is available, which is below the minimum of %g%%", ratio*100, minPercent).
			Got("%s of %s", amount.BinarySize(data.Available), amount.BinarySize(data.Total))
		finding = fault.Starved.On(node).Mark(finding)
		finding.Marks.Add(mark.HeadsItsEffects)
	}
	return finding.WithMeasurement(availableMemoryMetric, ratio).WithMeasurement(usedSwapMetric, float64(data.SwapUsed))
}
