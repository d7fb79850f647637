package clock

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// clockStateData is the state and the configuration of a node's clock.
type clockStateData struct {
	Kernel *checks.Clock `json:"kernel,omitempty"`
	// Timedatectl holds the properties NTP, NTPSynchronized, CanNTP, Timezone and LocalRTC.
	// It is empty if systemd's bus is not available.
	Timedatectl map[string]string `json:"timedatectl,omitempty"`
	// Services are the names of the running time services.
	Services []string `json:"services,omitempty"`
	// AllProcesses is set if the probe could see other users' processes. The mount option hidepid of /proc hides them.
	AllProcesses bool `json:"all_processes"`
	zoneData
	// RTC is the hardware clock's mode according to /etc/adjtime, either "UTC" or "LOCAL".
	RTC string `json:"rtc,omitempty"`
	// Container is the container technology, such as "docker". It is empty outside a container.
	Container string            `json:"container,omitempty"`
	Config    timeServiceConfig `json:"sources"`
	// ReadErrors holds the error for each field that could not be read, keyed by the field's JSON name.
	ReadErrors map[string]checks.ProbeError `json:"unread,omitempty"`
}

// observeClockState reads the state of this machine's clock. If one part cannot be read, it still reads the others.
func observeClockState(ctx context.Context, host checks.Host) (clockStateData, error) {
	data := clockStateData{Container: detectContainer(ctx, host), ReadErrors: map[string]checks.ProbeError{}}
	recordError := func(field string, err error) {
		if err != nil {
			data.ReadErrors[field] = checks.ClassifyError(err)
		}
	}

	kernel, err := host.Machine.Clock()
	recordError("kernel", err)
	if err == nil {
		data.Kernel = &kernel
	}

	data.Services, data.AllProcesses, err = runningTimeServices(ctx, host.Machine)
	recordError("services", err)

	data.Config = readActiveConfig(host, data.Services)
	data.Config.validateWithChronyd(ctx, host)

	data.zoneData, err = readTimeZone(host)
	recordError("zone", err)

	data.RTC, err = readHardwareClockMode(host)
	recordError("rtc", err)

	data.Timedatectl, err = queryTimedatectl(ctx, host)
	recordError("timedatectl", err)

	return data, nil
}

// queryTimedatectl returns systemd's time properties by name.
// It uses only half of the remaining time, so that the probe can still collect its other data if D-Bus hangs.
func queryTimedatectl(ctx context.Context, host checks.Host) (map[string]string, error) {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	properties := []string{"NTPSynchronized", "NTP", "CanNTP", "Timezone", "LocalRTC"}
	args := []string{"show"}
	for _, property := range properties {
		args = append(args, "-p", property)
	}

	output, err := host.Run(ctx, "timedatectl", args...)
	if err != nil {
		return nil, err
	}

	values := map[string]string{}
	for line := range strings.Lines(output) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		if slices.Contains(properties, key) {
			values[key] = value
		}
	}
	return values, nil
}

// phc2sysService is the service that sets the system clock from a PTP clock.
// The timemaster program runs it alongside chronyd.
const phc2sysService = "phc2sys"

// timeServiceByProcess maps a process name to the time service that it belongs to.
// The kernel truncates process names to 15 characters, so systemd-timesyncd has two entries.
var timeServiceByProcess = map[string]string{
	"chronyd":           "chronyd",
	"ntpd":              "ntpd",
	phc2sysService:      phc2sysService,
	"systemd-timesyn":   "systemd-timesyncd",
	"systemd-timesyncd": "systemd-timesyncd",
}

// runningTimeServices returns the sorted names of the running time services, and whether all processes were visible.
// If process 1 is visible, so are other users' processes.
func runningTimeServices(ctx context.Context, machine checks.Machine) (services []string, allVisible bool, err error) {
	processes, err := machine.Processes(ctx)
	for _, process := range processes {
		allVisible = allVisible || process.PID == 1
		if service, ok := timeServiceByProcess[process.Name]; ok {
			services = append(services, service)
		}
	}
	return xslices.SortedUnique(services), allVisible && err == nil, err
}

// readHardwareClockMode returns "LOCAL" or "UTC", according to the third line of /etc/adjtime.
// Like hwclock(8) and systemd, it assumes UTC if the file or the line is missing.
func readHardwareClockMode(host checks.Host) (string, error) {
	content, err := host.ReadFile("etc/adjtime")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}

	if lines := strings.Split(content, "\n"); len(lines) > 2 && strings.TrimSpace(lines[2]) == "LOCAL" {
		return "LOCAL", nil
	}
	return "UTC", nil
}

// detectContainer returns the container technology that this process runs in, or "" outside a container.
func detectContainer(ctx context.Context, host checks.Host) string {
	if content, err := host.ReadFile("run/systemd/container"); err == nil {
		return cmp.Or(strings.TrimSpace(content), "container")
	}

	markers := []struct{ file, kind string }{{".dockerenv", "docker"}, {"run/.containerenv", "podman"}}
	for _, marker := range markers {
		if exists, _ := host.Exists(marker.file); exists {
			return marker.kind
		}
	}

	// Outside a container, systemd-detect-virt prints "none" and exits with a non-zero status.
	output, err := host.Run(ctx, "systemd-detect-virt", "--container")
	if kind := strings.TrimSpace(output); err == nil && kind != "none" {
		return kind
	}
	return ""
}
