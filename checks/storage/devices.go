package storage

import (
	"fmt"
	"io/fs"
	"path"
	"strings"
	"unicode/utf8"

	"carbonio-check/checks"
	"carbonio-check/internal/read/symlinks"
)

// identifyDevices returns the canonical names of two devices. atBoot is the device that the mount entry configures, and
// now is the device that is currently mounted. A name is empty if it is not known.
// diskMissing reports whether the entry names a disk that udev does not know. On a machine without udev, such as a
// container or an image, it is true only if the entry's device name is invalid.
func (c bootConfig) identifyDevices(entry mountEntry, current activeMount) (atBoot, now string, diskMissing bool) {
	source := devicePathForSpec(entry.Spec)

	switch {
	case entry.hasInvalidDevice():
		return "", c.mountedDeviceName(current), true

	case entry.isBind():
		source = symlinks.Resolve(c.host, source)
		parent, _ := findMount(c.mounts, source)
		dirInFilesystem := path.Join(parent.Root, strings.TrimPrefix(source, parent.Point))
		return parent.Device + " " + dirInFilesystem, current.Device + " " + current.Root, false

	case strings.HasPrefix(source, "/dev/"):
		hasUdev, _ := c.host.Exists("dev/disk/by-uuid")
		exists, err := c.host.Exists(source)
		diskMissing = hasUdev && err == nil && !exists
		if !exists && strings.HasPrefix(source, "/dev/disk/") {
			return "", c.mountedDeviceName(current), diskMissing
		}
		return c.canonicalDeviceName(source), c.mountedDeviceName(current), diskMissing

	case strings.HasPrefix(current.Source, "/dev/loop"):
		backingFile, _ := c.host.ReadFile(path.Join("sys/block", path.Base(current.Source), "loop/backing_file"))
		return source, strings.TrimSpace(backingFile), false

	case current.isRemote(), current.Type == "zfs":
		return strings.TrimRight(source, "/"), strings.TrimRight(current.Source, "/"), false
	}
	return "", "", false
}

// findBindSource returns another path at which the mounted directory is visible, or "" if there is none.
func (c bootConfig) findBindSource(current activeMount) string {
	for _, other := range c.mounts {
		if other.Device == current.Device && other.Point != current.Point && isWithin(current.Root, other.Root) {
			return path.Join(other.Point, strings.TrimPrefix(current.Root, other.Root))
		}
	}
	return ""
}

// mountedDeviceName returns the canonical name of a mount's device. It prefers udev's link for the device number.
func (c bootConfig) mountedDeviceName(mount activeMount) string {
	if exists, _ := c.host.Exists(path.Join("dev/block", mount.Device)); exists {
		return c.canonicalDeviceName(path.Join("/dev/block", mount.Device))
	}
	return c.canonicalDeviceName(mount.Source)
}

// canonicalDeviceName returns the same name for all aliases of a device.
// A btrfs file system that spans several devices is named after its first device.
func (c bootConfig) canonicalDeviceName(name string) string {
	if resolved := symlinks.Resolve(c.host, name); resolved != name {
		name = resolved
	} else {
		name = lvmMapperPath(name)
	}

	// Errors are ignored, because every user may read this part of /sys.
	matches, _ := c.host.Glob(path.Join("sys/fs/btrfs/*/devices", escapeGlob(path.Base(name))))
	if len(matches) > 0 {
		members, _ := fs.ReadDir(c.host.Files, path.Dir(matches[0]))
		name = path.Join("/dev", members[0].Name())
	}
	return name
}

// lvmMapperPath converts /dev/GROUP/VOLUME to /dev/mapper/GROUP-VOLUME, as lvm(8) describes.
// It returns any other path unchanged.
func lvmMapperPath(device string) string {
	parts := strings.Split(device, "/")
	if len(parts) != 4 || parts[1] != "dev" {
		return device
	}

	group, volume := parts[2], parts[3]
	if group == "mapper" || group == "disk" || group == "block" {
		return device
	}
	return "/dev/mapper/" + strings.ReplaceAll(group, "-", "--") + "-" + strings.ReplaceAll(volume, "-", "--")
}

// findDeviceUUID returns the UUID of the file system on a device, or "" if udev has no link for it.
// It compares link targets: both /dev/mapper/vg-opt and /dev/disk/by-uuid/UUID lead to /dev/dm-0.
func findDeviceUUID(host checks.Host, device string) string {
	const byUUIDDir = "/dev/disk/by-uuid"
	kernelName := path.Base(symlinks.Resolve(host, device))

	// The error is ignored, because /dev/disk/by-uuid does not exist on a machine without udev.
	links, _ := fs.ReadDir(host.Files, byUUIDDir[1:])
	for _, link := range links {
		if path.Base(symlinks.Resolve(host, path.Join(byUUIDDir, link.Name()))) == kernelName {
			return link.Name()
		}
	}
	return ""
}

// udevDirByTag maps each tag that mount(8) accepts in place of a device to udev's directory of links for that tag.
var udevDirByTag = map[string]string{
	"UUID": "by-uuid", "LABEL": "by-label", "PARTUUID": "by-partuuid", "PARTLABEL": "by-partlabel", "ID": "by-id",
}

// devicePathForSpec returns udev's link for a tag such as LABEL=mail. It returns any other spec unchanged.
func devicePathForSpec(spec string) string {
	tag, value, _ := strings.Cut(spec, "=")
	dir, isTag := udevDirByTag[tag]
	if !isTag {
		return spec
	}

	if n := len(value); n > 1 && (value[0] == '"' || value[0] == '\'') && value[n-1] == value[0] {
		value = value[1 : n-1]
	}
	return "/dev/disk/" + dir + "/" + encodeUdevName(value)
}

// encodeUdevName returns the name of udev's link for a label: "mail data" becomes mail\x20data.
// It follows udev_util_encode_string in libudev.
func encodeUdevName(label string) string {
	var name strings.Builder
	for _, r := range label {
		if r == utf8.RuneError || r < utf8.RuneSelf && !strings.ContainsRune(asciiAlphanumerics+"#+-.:=@_", r) {
			fmt.Fprintf(&name, `\x%02x`, r)
		} else {
			name.WriteRune(r)
		}
	}
	return name.String()
}

const asciiAlphanumerics = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
