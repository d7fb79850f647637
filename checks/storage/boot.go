package storage

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/read/symlinks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// A bootConfig predicts the mounts of the next boot from the machine's configuration files.
//
// It does not query systemd, because "systemctl show" describes the current mount, and the units in /run reflect
// fstab as of the last daemon-reload. It reads unit files in the order of systemd.unit(5), and fstab in the way of
// systemd-fstab-generator(8).
type bootConfig struct {
	host   checks.Host
	mounts []activeMount
	units  unitFileIndex
	fstab  []mountEntry
	// fstabFlaws maps a mount point to the invisible character or wrong encoding that corrupts its line in fstab.
	fstabFlaws map[string]text.EncodingProblem
	// fstabErr is set if /etc/fstab exists but could not be read.
	fstabErr checks.ProbeError
	started  bootDependencies
}

func readBootConfig(host checks.Host, mounts []activeMount) bootConfig {
	units := indexUnitFiles(host)
	config := bootConfig{host: host, mounts: mounts, units: units, started: units.resolveBootDependencies()}

	content, err := host.ReadFile("etc/fstab")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		config.fstabErr = checks.ClassifyError(err)
	}
	if isFstabDisabled(host) {
		return config
	}
	config.fstabFlaws = findFstabEncodingFlaws(content)

	// systemd-fstab-generator ignores devices in a container whose /sys is read-only. Outside a container, a read-only
	// /sys only means that this process runs as a service with ProtectKernelTunables.
	sys, _ := findMount(mounts, "/sys")
	ignoresDevices := systemd.IsInContainer(host) && sys.Point == "/sys" && slices.Contains(sys.Options, "ro")

	entries := parseFstab(content, func(point string) string { return symlinks.Resolve(host, point) })
	config.fstab = xslices.Filter(entries, func(e mountEntry) bool { return !ignoresDevices || !e.namesDevice() })

	// Record the paths that the boot needs for the lines in fstab. Before systemd mounts a directory, it also mounts
	// the file systems of that directory's parents.
	for _, entry := range config.fstab {
		if entry.isAutomount() {
			config.started.paths = append(config.started.paths, path.Dir(entry.point))
		} else if config.started.startsAnyUnit(entry.unitsThatStartMount()) {
			config.started.paths = append(config.started.paths, entry.point)
		}
	}
	return config
}

// isFstabDisabled reports whether the kernel command line makes systemd-fstab-generator(8) ignore /etc/fstab.
func isFstabDisabled(host checks.Host) bool {
	cmdline, _ := host.ReadFile("proc/cmdline")
	parameters := strings.Fields(cmdline)
	return slices.Contains(parameters, "fstab=no") || slices.Contains(parameters, "fstab=0")
}

// predictMount returns what the next boot will mount at the given mount point. The argument current is the mount that
// holds that directory now. The result also identifies the current mount's device, so that a judge can compare the two.
func (c bootConfig) predictMount(current activeMount, point string) nextBootMount {
	boot := nextBootMount{
		ReadErr:    c.fstabErr,
		UUID:       findDeviceUUID(c.host, current.Source),
		BindSource: c.findBindSource(current),
	}

	if i := slices.IndexFunc(c.fstab, func(e mountEntry) bool { return e.point == point }); i >= 0 {
		boot.Fstab = &c.fstab[i]
	}
	c.applyMountUnit(&boot, point)
	c.setEnabledAndAutomount(&boot, point)

	if boot.Fstab == nil && boot.Unit == "" {
		if boot.Entry, boot.AutofsMap = findAutofsEntry(c.host, point); boot.AutofsMap != "" {
			boot.Enabled = c.started.units["autofs.service"]
			boot.Automount = true
		}
	}

	// An invisible character or a wrong encoding in an fstab line matters only if no unit file overrides fstab, and no
	// other line for the mount point takes effect.
	flaw := c.fstabFlaws[point]
	if boot.configFilePath() == fstabPath && (boot.Fstab == nil || boot.Fstab.Line == flaw.Line) {
		boot.Flaw = flaw
	}

	if entry := boot.effectiveEntry(); entry != nil {
		boot.BootDevice, boot.CurrentDevice, boot.DiskMissing = c.identifyDevices(*entry, current)
	}
	return boot
}

// findMissingMounts returns the mounts for data directories that the next boot will make but that do not exist now.
// An automount that is waiting for its first access counts as mounted.
func (c bootConfig) findMissingMounts() []missingMount {
	var missing []missingMount
	for _, point := range c.candidateMountPoints() {
		parent, _ := findMount(c.mounts, point)
		isMounted := parent.Point == point || parent.Type == "autofs"
		if !isDataDirectory(point) || isMounted || len(missing) == maxFilesystems {
			continue
		}

		boot := c.predictMount(parent, point)
		entry := boot.effectiveEntry()
		isUnknown := entry == nil && boot.Unit == "" && boot.ReadErr != checks.ProbeError{}
		isExpected := entry != nil && boot.isMountedAfterBoot() && !(activeMount{Type: entry.Type}).isFreeSpaceMeaningless()

		if isUnknown || isExpected {
			missing = append(missing, missingMount{point, parent, boot})
		}
	}
	return missing
}

// candidateMountPoints returns the sorted mount points that the next boot may mount.
func (c bootConfig) candidateMountPoints() []string {
	var points []string

	// Take an fstab line only if it is an automount, if a unit starts it, or if a started unit requires its directory.
	// The boot mounts no other line, and examining all lines of a very large fstab would take seconds.
	required := c.started.requiredDirectories()
	for _, entry := range c.fstab {
		if entry.isAutomount() || len(entry.unitsThatStartMount()) > 0 || required[entry.point] {
			points = append(points, entry.point)
		}
	}

	// Only the administrator's mount units count. A packaged unit, such as var-lib-machines.mount, may have conditions.
	for name := range c.started.units {
		if path.Ext(name) != ".mount" {
			continue
		}
		if file, _, _ := c.units.findUnitFile(name, adminUnitDirs); file != "" {
			points = append(points, unitNameToPath(name))
		}
	}
	return xslices.SortedUnique(points)
}

// applyMountUnit looks for a systemd unit file or drop-in that overrides fstab for the given mount point. If it finds
// one, it sets boot.Unit, and also sets boot.Entry or, if systemd would refuse the unit, boot.Fault.
func (c bootConfig) applyMountUnit(boot *nextBootMount, point string) {
	name := pathToUnitName(point, ".mount")

	// A line in fstab generates a systemd unit, which overrides a packaged unit file but not one that the administrator
	// wrote.
	dirs := allUnitDirs
	settings := unitSettings{}
	if boot.Fstab != nil {
		dirs = adminUnitDirs
		settings = unitSettings{
			"Mount.What":    {boot.Fstab.Spec},
			"Mount.Type":    {boot.Fstab.Type},
			"Mount.Options": {strings.Join(boot.Fstab.Options, ",")},
		}
	}

	file, content, err := c.units.findUnitFile(name, dirs)
	switch {
	case err != nil:
		boot.ReadErr = checks.ClassifyError(err)
		return
	case file != "":
		boot.Unit = file
		settings = unitSettings{}
		settings.addFile(content)
	case boot.Fstab == nil:
		return
	}

	lastDropIn := c.units.applyDropIns(name, settings)
	entry := mountEntry{
		Spec:    settings.lastValue("Mount.What"),
		Type:    settings.lastValue("Mount.Type"),
		Options: splitOptions(settings.lastValue("Mount.Options")),
	}.withoutCredentials()

	isFstabUnchanged := file == "" && (lastDropIn == "" || entry.hasSameSourceAndOptions(*boot.Fstab))
	if isFstabUnchanged {
		return
	}

	where := settings.lastValue("Mount.Where")
	switch {
	case file != "" && content == "":
		boot.Fault = unitFaultMasked
	case where != "" && path.Clean(where) != point:
		boot.Fault = unitFaultWrongMountPoint
	case entry.Spec == "":
		boot.Fault = unitFaultNoDevice
	default:
		boot.Unit = cmp.Or(file, lastDropIn)
		boot.Entry = &entry
	}
}

// setEnabledAndAutomount sets two fields of the argument boot. Enabled becomes true if the next boot mounts a file
// system at the given path. Automount becomes true if that path is mounted on the first access.
func (c bootConfig) setEnabledAndAutomount(boot *nextBootMount, point string) {
	name := pathToUnitName(point, ".automount")
	isFstabAutomount := boot.Fstab != nil && boot.Fstab.isAutomount()

	dirs := allUnitDirs
	if isFstabAutomount {
		dirs = adminUnitDirs
	}

	// The error is ignored, because systemd does not use an unreadable unit file either.
	file, content, _ := c.units.findUnitFile(name, dirs)
	isMasked := file != "" && content == ""
	boot.Automount = isFstabAutomount && !isMasked || content != "" && c.started.units[name]

	isConfigured := boot.Fstab != nil || boot.Unit != ""
	isStartedByFstab := boot.Fstab != nil && !isFstabAutomount && c.started.startsAnyUnit(boot.Fstab.unitsThatStartMount())
	boot.Enabled = isConfigured && c.started.startsMount(point) || isStartedByFstab
}
