package storage

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/read/symlinks"
	"carbonio-check/platform/text"
)

// mountLayoutData describes the mounts that hold Carbonio's data, now and after a reboot.
type mountLayoutData struct {
	RootMount activeMount `json:"root"`
	// OptPath is /opt with its symbolic links resolved.
	OptPath string `json:"opt_path"`
	// OptMount is the mount that holds /opt. It is the root mount if /opt has no mount of its own.
	OptMount activeMount `json:"opt"`
	// ZextrasMount is the mount that holds /opt/zextras.
	ZextrasMount activeMount `json:"zextras"`
	// OptBoot describes how the next boot mounts /opt.
	OptBoot nextBootMount `json:"boot"`
	// DataVolumes lists the disks that are mounted below /opt, on /var or below /var.
	DataVolumes []mountedVolume `json:"below,omitempty"`
	// Missing lists the file systems for data directories that are not mounted now, but will be after the next boot.
	Missing []missingMount `json:"missing,omitempty"`
	// Home is set if /home is a local file system of its own.
	Home homeVolume `json:"home,omitzero"`
	// FstabErr is set if /etc/fstab could not be read, so the list of missing mounts may be incomplete.
	FstabErr checks.ProbeError `json:"fstab_unseen,omitzero"`
	// InContainer is set if the node is a container, whose host provides the mounts that the node does not configure.
	InContainer bool `json:"container,omitempty"`
}

// A mountedVolume is a current mount, together with the configuration that mounts it again at the next boot.
type mountedVolume struct {
	Mount activeMount   `json:"mount"`
	Boot  nextBootMount `json:"boot"`
}

// A missingMount is a mount that the next boot will make but that does not exist now.
type missingMount struct {
	Point string `json:"point"`
	// ParentMount is the mount that holds the directory in the meantime.
	ParentMount activeMount   `json:"holder"`
	Boot        nextBootMount `json:"boot"`
}

// A nextBootMount describes how the next boot treats one mount point.
// A systemd unit file takes precedence over a line in fstab, which takes precedence over an autofs map.
type nextBootMount struct {
	// Fstab is the mount point's line in /etc/fstab, or nil if there is none.
	Fstab *mountEntry `json:"fstab,omitempty"`
	// ReadErr is set if /etc/fstab or the mount's unit file could not be read.
	ReadErr checks.ProbeError `json:"fstab_unseen,omitzero"`
	// DiskMissing is set if the configuration names a disk that does not exist.
	DiskMissing bool `json:"no_disk,omitempty"`
	// Unit is the path of the systemd unit file or drop-in that configures the mount.
	Unit string `json:"unit,omitempty"`
	// AutofsMap is the path of the autofs map that configures the mount.
	AutofsMap string `json:"map,omitempty"`
	// Entry holds the device, type and options that the unit file or the autofs map configures.
	Entry *mountEntry `json:"mount,omitempty"`
	// Fault is the reason why systemd will not start the mount unit.
	Fault unitFault `json:"fault,omitempty"`
	// Enabled is set if the next boot starts the mount. For an autofs map, it is set if the boot starts autofs.
	Enabled bool `json:"enabled,omitempty"`
	// Automount is set if the file system is mounted on the first access.
	Automount bool `json:"automount,omitempty"`
	// UUID identifies the file system that is mounted now.
	UUID string `json:"uuid,omitempty"`
	// BindSource is another path at which the mounted directory is visible. A bind mount needs it as its source.
	BindSource string `json:"directory,omitempty"`
	// BootDevice is the device that the next boot mounts, with links resolved. It is empty if that is not known.
	BootDevice string `json:"device,omitempty"`
	// CurrentDevice is the device that is mounted now, with links resolved. It is empty if that is not known.
	CurrentDevice string `json:"mounted,omitempty"`
	// Flaw is an invisible character or a wrong encoding that corrupts the mount point's line in fstab.
	Flaw text.EncodingProblem `json:"flaw,omitzero"`
}

// A unitFault is a reason why systemd refuses to start a mount unit.
type unitFault string

const (
	unitFaultMasked unitFault = "masked"
	// unitFaultWrongMountPoint means that the setting Where= does not match the unit's name.
	unitFaultWrongMountPoint unitFault = "where"
	// unitFaultNoDevice means that the unit lacks the setting What=, which names the device.
	unitFaultNoDevice unitFault = "what"
)

// effectiveEntry returns the configuration that the next boot uses for the mount: that of the unit file or autofs map
// if there is one, or else the line in fstab. It returns nil if the configuration is absent or not known.
func (b nextBootMount) effectiveEntry() *mountEntry {
	if b.Unit != "" || b.AutofsMap != "" {
		return b.Entry
	}
	return b.Fstab
}

// configFilePath returns the path of the file that configures the mount.
func (b nextBootMount) configFilePath() string { return cmp.Or(b.Unit, b.AutofsMap, fstabPath) }

// isMountedAfterBoot reports whether the next boot mounts the file system, either at once or on the first access.
func (b nextBootMount) isMountedAfterBoot() bool {
	isSystemdAutomount := b.Automount && b.AutofsMap == ""
	isPlainFstabLine := b.Unit == "" && b.Fstab != nil && !b.Fstab.isAutomount()

	return b.Enabled || isSystemdAutomount ||
		isPlainFstabLine && slices.Contains(b.Fstab.unitsThatStartMount(), "local-fs.target")
}

func observeLayout(ctx context.Context, host checks.Host) (mountLayoutData, error) {
	mounts, err := readMounts(host)
	if err != nil {
		return mountLayoutData{}, err
	}

	// findMount cannot fail here, because readMounts guarantees a mount of "/", which holds every path.
	layout := mountLayoutData{OptPath: symlinks.Resolve(host, optDir), InContainer: systemd.IsInContainer(host)}
	layout.RootMount, _ = findMount(mounts, "/")
	layout.OptMount, _ = findMount(mounts, layout.OptPath)
	layout.ZextrasMount, _ = findMount(mounts, symlinks.Resolve(host, path.Join(layout.OptPath, path.Base(zextrasDir))))

	config := readBootConfig(host, mounts)
	layout.OptBoot = config.predictMount(layout.OptMount, optDir)

	for _, mount := range mounts {
		// Of several mounts on one mount point, only the topmost is visible.
		topmost, _ := findMount(mounts, mount.Point)
		isDataDisk := isDataDirectory(mount.Point) && mount.isLocalDisk() && topmost.isLocalDisk()
		isListed := slices.ContainsFunc(layout.DataVolumes, func(v mountedVolume) bool { return v.Mount.Point == mount.Point })

		if isDataDisk && !isListed && len(layout.DataVolumes) < maxFilesystems {
			volume := mountedVolume{topmost, config.predictMount(topmost, mount.Point)}
			layout.DataVolumes = append(layout.DataVolumes, volume)
		}
	}

	layout.Home = observeHome(ctx, host, mounts)
	layout.Missing = config.findMissingMounts()
	layout.FstabErr = config.fstabErr
	return layout, nil
}

// isDataDirectory reports whether a file system at the given mount point may hold Carbonio's data.
func isDataDirectory(point string) bool {
	return strings.HasPrefix(point, optDir+"/") || isWithin(point, "/var")
}
