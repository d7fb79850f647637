package system

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

var pressureCheck = &checks.Check{
	ID:       "system.pressure",
	Title:    "Programs rarely have to wait for memory or disks",
	Headline: checks.Headline{Problem: "programs stall on slow disks", Repair: "the disks keep up again"},
	Why: "When programs are blocked waiting for memory or a disk, mail is delayed, logins time out and clusters lose " +
		"their leader. " +
		"The check reads the share of time in which no program could run, which the kernel calls full pressure. " +
		"It warns only if both the 1-minute and the 5-minute average are high. Time spent waiting for a CPU is not counted.",
	Manual: "grep full /proc/pressure/memory /proc/pressure/io",
	Remedy: checks.Fixf("Find the programs that cause the load, or give the node more memory or faster disks.").
		InspectHere("vmstat 1 5"),
	Sources: []platform.Source{cite.Settings(memoryPressureSetting, ioPressureSetting)},
	Probes:  []checks.AnyProbe{pressureProbe},
	Metrics: []*checks.Metric{memoryPressureMetric, ioPressureMetric, diskWaitMetric},
	Limits: []string{
		"The check is skipped if the kernel provides no pressure stall information. On RHEL, enable it with the boot " +
			"parameter psi=1.",
		containerLimit,
	},
}

var (
	memoryPressureSetting = newPercentSetting("policy.memory_pressure", 10,
		"Warn if all programs are blocked waiting for memory for more than this share of the time.")

	// One program that reads a disk on an otherwise idle node counts as full pressure, so this limit is much higher.
	ioPressureSetting = newPercentSetting("policy.io_pressure", 50,
		"Warn if all programs are blocked waiting for a disk for more than this share of the time.")
)

var (
	memoryPressureMetric = &checks.Metric{
		Name:  "system_memory_pressure_ratio",
		Doc:   "The share of time that all programs were blocked waiting for memory in the last 5 minutes.",
		Noise: 0.02,
	}
	ioPressureMetric = &checks.Metric{
		Name:  "system_io_pressure_ratio",
		Doc:   "The share of time that all programs were blocked waiting for a disk in the last 5 minutes.",
		Noise: 0.1,
	}
	diskWaitMetric = &checks.Metric{
		Name:  "system_disk_write_wait_seconds",
		Doc:   "The average duration of a write on the slowest disk, since the last boot.",
		Noise: 0.005,
	}
)

var pressureProbe = checks.NewLocalProbe("pressure", observePressure)

type pressureData struct {
	// Memory and IO are nil if the kernel or the container does not measure them.
	Memory *fullPressure `json:"memory,omitempty"`
	IO     *fullPressure `json:"io,omitempty"`
	// WriteWaitSeconds is the average duration of a write on the slowest disk. It is 0 if that is not known.
	WriteWaitSeconds float64 `json:"write_wait_seconds,omitempty"`
}

// A fullPressure is the percentage of time in which all programs that had work to do waited for one resource.
type fullPressure struct {
	OneMinute   float64 `json:"avg60"`
	FiveMinutes float64 `json:"avg300"`
}

// exceeds reports whether the pressure has been above the limit for minutes, and still is.
func (p fullPressure) exceeds(limit float64) bool {
	return min(p.OneMinute, p.FiveMinutes) > limit
}

func observePressure(_ context.Context, host checks.Host) (pressureData, error) {
	counters, err := openKernelCounters(host)
	if err != nil {
		return pressureData{}, err
	}

	read := func(resource string) *fullPressure {
		return parseFullPressure(cmp.Or(counters.readProc("pressure/"+resource), counters.readCgroup(resource+".pressure")))
	}
	data := pressureData{Memory: read("memory"), IO: read("io")}
	if counters.readErr != nil {
		return pressureData{}, counters.readErr
	}

	// The wait is only a measurement, so the check does not depend on it.
	data.WriteWaitSeconds = slowestWriteWait(counters.readProc("diskstats"))
	return data, nil
}

var fullPressurePattern = lazyregexp.New(`(?m)^full avg10=\S+ avg60=(\d{1,3}\.\d+) avg300=(\d{1,3}\.\d+)`)

// parseFullPressure returns the line "full" of a pressure file, or nil if there is none.
func parseFullPressure(content string) *fullPressure {
	match := fullPressurePattern.FindStringSubmatch(content)
	if match == nil {
		return nil
	}

	// Parsing cannot fail, because the pattern matches only numbers.
	oneMinute, _ := strconv.ParseFloat(match[1], 64)
	fiveMinutes, _ := strconv.ParseFloat(match[2], 64)
	return &fullPressure{OneMinute: oneMinute, FiveMinutes: fiveMinutes}
}

// slowestWriteWait returns the longest average duration of a write in /proc/diskstats, in seconds.
func slowestWriteWait(diskstats string) float64 {
	const (
		writesField       = 7
		millisecondsField = 10
		// minWrites leaves out the devices that are hardly used, such as the EFI partition.
		minWrites = 1000
	)

	var slowest float64
	for line := range strings.Lines(diskstats) {
		if writes := parseNumberField(line, writesField); writes >= minWrites {
			slowest = max(slowest, float64(parseNumberField(line, millisecondsField))/1000/float64(writes))
		}
	}
	return slowest
}

func judgePressure(result pernode.Result[pressureData]) checks.Finding {
	finding := judgePressureLimits(result)

	data := result.Data
	if data.Memory != nil {
		finding = finding.WithMeasurement(memoryPressureMetric, data.Memory.FiveMinutes/100)
	}
	if data.IO != nil {
		finding = finding.WithMeasurement(ioPressureMetric, data.IO.FiveMinutes/100)
	}
	if data.WriteWaitSeconds > 0 {
		finding = finding.WithMeasurement(diskWaitMetric, data.WriteWaitSeconds)
	}
	return finding
}

func judgePressureLimits(result pernode.Result[pressureData]) checks.Finding {
	node, data := result.Vantage, result.Data
	memoryLimit, ioLimit := memoryPressureSetting.Value(result.Scope), ioPressureSetting.Value(result.Scope)

	const message = "all active processes were waiting for %s during %.0f%% of the last 5 minutes, which exceeds the limit of %g%%"
	switch {
	case data.Memory == nil || data.IO == nil:
		return pressureCheck.Skip(result, node, "this kernel or container does not measure memory and disk pressure")

	// Memory comes first, because a node that is short of memory also waits for its disks.
	case data.Memory.exceeds(memoryLimit):
		finding := pressureCheck.Warn(result, node, message, "memory", data.Memory.FiveMinutes, memoryLimit).
			WithRemedy(largestProcessesRemedy)
		return headline.Mark(finding, "programs stall on low memory", "memory suffices again")

	case data.IO.exceeds(ioLimit):
		return pressureCheck.Warn(result, node, message, "a disk", data.IO.FiveMinutes, ioLimit).
			WithRemedy(checks.Fixf("Find the programs that are waiting, and check whether the disk is overloaded or failing.").
				InspectHere("vmstat 1 5\nps -eo state,pid,user,comm | grep '^D'"))
	}
	return pressureCheck.Pass(result, node, "there is no sustained memory or disk pressure")
}
