package system

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/read/procfs"
	"carbonio-check/platform"
)

// kernelCounters reads the kernel's counters for this node.
//
// In a container, most files in /proc describe the whole host, whose load is no fault of the node. There, a file counts
// only if the container's manager has mounted its own version over it, as LXCFS does. The container's control group
// takes the place of the other files.
type kernelCounters struct {
	host        checks.Host
	inContainer bool
	mounts      []procfs.Mount
	// readErr is the first error from a counter that exists but could not be read. A probe must return it.
	readErr error
}

// openKernelCounters returns an error if /proc cannot be read, so that this is not mistaken for a missing counter.
func openKernelCounters(host checks.Host) (*kernelCounters, error) {
	table, err := host.ReadFile(procfs.OwnMountTable)
	return &kernelCounters{host: host, inContainer: systemd.IsInContainer(host), mounts: procfs.ParseMounts(table)}, err
}

// readProc returns the content of a file below /proc, or "" if the file is missing or describes a container's host.
func (c *kernelCounters) readProc(name string) string {
	file := path.Join("/proc", name)
	isReplaced := slices.ContainsFunc(c.mounts, func(mount procfs.Mount) bool {
		return mount.Point == file || mount.Point == "/proc/pressure" && path.Dir(file) == mount.Point
	})
	if c.inContainer && !isReplaced {
		return ""
	}

	return c.read(file)
}

// readCgroup returns the content of a file of the container's control group (version 2), or "" if there is none.
func (c *kernelCounters) readCgroup(name string) string {
	if !c.inContainer {
		return ""
	}

	// The host's root group has no file cgroup.type. A container sees that group if it has no cgroup namespace.
	if c.read("/sys/fs/cgroup/cgroup.type") == "" {
		return ""
	}
	return c.read("/sys/fs/cgroup/" + name)
}

// read returns the content of a file, or "" if it cannot be read. It records the error unless the counter is absent.
// A kernel whose pressure accounting is switched off may have the files, but does not support reading them.
func (c *kernelCounters) read(file string) string {
	content, err := c.host.ReadFile(file)
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, errors.ErrUnsupported) {
		c.readErr = cmp.Or(c.readErr, err)
	}
	return content
}

// parseCounters returns the numbers in lines such as "oom_kill 2" and "MemTotal: 8000 kB", by name.
func parseCounters(content string) map[string]uint64 {
	counters := map[string]uint64{}
	for line := range strings.Lines(content) {
		fields := strings.Fields(strings.TrimSuffix(strings.TrimSpace(line), "kB"))
		if len(fields) < 2 {
			continue
		}
		if value, err := strconv.ParseUint(fields[len(fields)-1], 10, 64); err == nil {
			counters[strings.TrimSuffix(fields[0], ":")] = value
		}
	}
	return counters
}

// parseNumberField returns the whole number in a field of a line, counted from 0. It returns 0 if there is none.
func parseNumberField(line string, index int) uint64 {
	fields := strings.Fields(line)
	if index >= len(fields) {
		return 0
	}

	value, _ := strconv.ParseUint(fields[index], 10, 64)
	return value
}

// newPercentSetting returns a setting for a threshold between 0 and 100 %.
func newPercentSetting(key string, defaultValue float64, doc string) *checks.Setting[float64] {
	return &checks.Setting[float64]{
		Key:     key,
		Default: defaultValue,
		Doc:     doc,
		Unit:    "percent",
		Sources: []platform.Source{platform.SourcePolicy},
		Within:  checks.Between(0.0, 100),
	}
}
