package storage

import (
	"errors"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/procfs"
	"carbonio-check/platform"
)

// An activeMount is a line of /proc/self/mountinfo.
type activeMount struct {
	// Device is the device number, such as "8:17". All mounts of one file system have the same number.
	Device string `json:"device"`
	// Root is the directory within the file system that is mounted. A bind mount may have a root other than "/".
	Root   string `json:"root"`
	Point  string `json:"point"`
	Type   string `json:"type"`
	Source string `json:"source"`
	// Options lists the mount's own options, followed by those of the file system.
	Options []string `json:"options"`

	// isFilesystemReadOnly is set if no mount of the file system can write. The option "ro" alone does not show that,
	// because a service's sandbox has read-only mounts of writable file systems.
	isFilesystemReadOnly bool
}

// String returns the mount in the format that mount(8) prints.
func (m activeMount) String() string {
	return m.Source + " on " + m.Point + " type " + m.Type + " (" + strings.Join(m.Options, ",") + ")"
}

func (m activeMount) isInMemory() bool { return m.Type == "tmpfs" || m.Type == "ramfs" }

// isRemote reports whether another machine, or a FUSE program, serves the file system.
func (m activeMount) isRemote() bool {
	networkTypes := []string{"nfs", "nfs4", "cifs", "smb3", "9p", "ceph", "glusterfs", "ocfs2", "gfs2", "lustre", "afs"}
	return slices.Contains(networkTypes, m.Type) || strings.HasPrefix(m.Type, "fuse")
}

// isFreeSpaceMeaningless reports whether free disk space is meaningless for the mount. That is so for file systems in
// memory, for read-only images, which are always full, and for automount points with nothing mounted.
func (m activeMount) isFreeSpaceMeaningless() bool {
	return m.isInMemory() || slices.Contains([]string{"squashfs", "iso9660", "erofs", "autofs"}, m.Type)
}

// isLocalDisk reports whether the mount is a whole file system, subvolume or dataset on one of this machine's disks.
func (m activeMount) isLocalDisk() bool {
	if m.isFreeSpaceMeaningless() || m.isRemote() || m.Type == "overlay" {
		return false
	}

	isWholeDevice := m.Root == "/" && strings.HasPrefix(m.Source, "/dev/")
	return isWholeDevice || m.Type == "btrfs" || m.Type == "zfs"
}

// readMounts returns this machine's mounts. It returns an error unless they include a mount of "/".
func readMounts(host checks.Host) ([]activeMount, error) {
	table, err := host.ReadFile(procfs.OwnMountTable)
	if err != nil {
		return nil, err
	}

	mounts := parseMountinfo(table)
	if _, ok := findMount(mounts, "/"); !ok {
		return nil, errors.New(procfs.OwnMountTable + " does not list the root file system")
	}
	return mounts, nil
}

// readVisibleMounts is like readMounts, but omits each mount that is hidden by a later one on the same mount point.
func readVisibleMounts(host checks.Host) ([]activeMount, error) {
	mounts, err := readMounts(host)

	topmost := map[string]int{}
	for i, mount := range mounts {
		topmost[mount.Point] = i
	}

	var visible []activeMount
	for i, mount := range mounts {
		if topmost[mount.Point] == i {
			visible = append(visible, mount)
		}
	}
	return visible, err
}

// parseMountinfo returns the mounts of a mount table, without the secrets in their sources and options.
func parseMountinfo(table string) []activeMount {
	var mounts []activeMount
	for _, mount := range procfs.ParseMounts(table) {
		options := dedupeOptions(slices.Concat(mount.Options, mount.FilesystemOptions))
		mounts = append(mounts, activeMount{
			Device:  mount.Device,
			Root:    mount.Root,
			Point:   mount.Point,
			Type:    mount.Type,
			Source:  platform.RedactMountSource(mount.Source),
			Options: redactOptionValues(mount.Type, options),

			// Newer kernels show "emergency_ro" for an ext4 that they have made read-only after an error.
			isFilesystemReadOnly: slices.Contains(mount.FilesystemOptions, "ro") ||
				slices.Contains(mount.FilesystemOptions, "emergency_ro"),
		})
	}
	return mounts
}

// dedupeOptions returns the options without duplicates. It also drops "rw" if "ro" is present, because either the
// mount or the file system can make a mount read-only.
func dedupeOptions(options []string) []string {
	isReadOnly := slices.Contains(options, "ro")

	var unique []string
	for _, option := range options {
		if !slices.Contains(unique, option) && (option != "rw" || !isReadOnly) {
			unique = append(unique, option)
		}
	}
	return unique
}

// findMount returns the mount that holds a path, which is the one with the longest matching mount point.
// Of several mounts on that mount point it returns the last, which hides the others.
func findMount(mounts []activeMount, name string) (activeMount, bool) {
	var best activeMount
	for _, mount := range mounts {
		if isWithin(name, mount.Point) && len(mount.Point) >= len(best.Point) {
			best = mount
		}
	}
	return best, best.Point != ""
}
