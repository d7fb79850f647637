package storage

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/amount"
)

const (
	// minSpareLVMBytes is the least unused space in a volume group that is reported.
	// A smaller amount is only left over from rounding.
	minSpareLVMBytes = bytesPerGB

	bytesPerSector = 512
)

// findSpareLVMSpace returns the name of a device's LVM logical volume, and the unallocated space on the disks that hold
// that volume. It returns zero values if the device is no ordinary logical volume or has too little spare space.
// The function reads /sys, because vgs(8) needs root. As a result, it misses any disk of the volume group that this
// volume does not use yet.
func findSpareLVMSpace(host checks.Host, device string) (volume string, spareBytes uint64) {
	deviceDir := "sys/dev/block/" + device
	if !isLVMDevice(host, deviceDir) {
		return "", 0
	}

	diskDirs, _ := host.Glob(deviceDir + "/slaves/*")
	for _, diskDir := range diskDirs {
		if isLVMDevice(host, diskDir) {
			// The device is a thin volume or a snapshot. The free space of its pool is not examined.
			return "", 0
		}

		usedSectors := 0
		volumeDirs, _ := host.Glob(diskDir + "/holders/*")
		for _, volumeDir := range volumeDirs {
			usedSectors += readIntOrZero(host, volumeDir+"/size")
		}
		spareBytes += uint64(max(0, readIntOrZero(host, diskDir+"/size")-usedSectors)) * bytesPerSector
	}
	if spareBytes < minSpareLVMBytes {
		return "", 0
	}

	name, _ := host.ReadFile(deviceDir + "/dm/name")
	return strings.TrimSpace(name), spareBytes
}

// isLVMDevice reports whether a block device's directory in /sys belongs to an LVM volume.
func isLVMDevice(host checks.Host, deviceDir string) bool {
	uuid, _ := host.ReadFile(deviceDir + "/dm/uuid")
	return strings.HasPrefix(uuid, "LVM-")
}

// spareSpaceNote returns the end of a finding's message, which states how much the file system could grow.
// It is empty if there is no spare LVM space.
func (d filesystemData) spareSpaceNote() checks.Text {
	if d.SpareBytes == 0 {
		return checks.Text{}
	}
	return checks.Textf(", with another %s unallocated in the volume group", amount.Size(d.SpareBytes))
}

// growRemedy returns a remedy that extends the file system into its volume group's spare space, or nil.
func (d filesystemData) growRemedy() checks.Remedy {
	if !shell.IsPlain(d.LogicalVolume) {
		return nil
	}
	return checks.Fixf("If you do not need the volume group's free space for other volumes or snapshots, extend the "+
		"file system to use all of that space. This is hard to undo.").
		RunHere("lvextend --resizefs --extents +100%%FREE /dev/mapper/%s", d.LogicalVolume)
}

// createOptVolumeRemedy returns a remedy that creates a volume for /opt in the spare space of the system's volume
// group. It returns nil except on a mailstore that should have a separate /opt, has none, and is not installed yet.
//
// Each command runs only if the one before it has succeeded. So only a volume that has just been created is formatted,
// and the mount hides no files.
func (l mountLayout) createOptVolumeRemedy() checks.Remedy {
	group := volumeGroupName(l.rootFilesystem.LogicalVolume)
	if !l.isMailstore || !l.wantsSeparateOpt || l.isInstalled || !l.isOptOnRootDevice() || !shell.IsPlain(group) {
		return nil
	}

	// The remedy must not add a second entry for /opt.
	if l.OptBoot.effectiveEntry() != nil {
		return nil
	}

	device := "/dev/" + group + "/opt"
	entry := device + " /opt ext4 defaults 0 2"
	commands := safecmd.Chain(
		requireEmpty(optDir),
		shell.Commandf("lvcreate --extents 100%%FREE --name opt %s", group),
		shell.Commandf("mkfs.ext4 %s", device),
		fixtext.AsEdits(shell.Commandf(`printf '\n%%s\n' %s >> %s`, entry, fstabPath), checks.Edit{Path: fstabPath, New: entry}),
		fix.ReloadSystemd{}.Command(),
		shell.Commandf("mount /opt"),
	)
	return checks.Fixf("Create a volume for /opt from the %s of free space in %s, unless you need that space for other "+
		"volumes or snapshots.",
		amount.Size(l.rootFilesystem.SpareBytes), group).
		Do(managed.Edit(commands, fstabPath))
}

// volumeGroupName returns the volume group in a device-mapper name: "ubuntu-vg" for "ubuntu--vg-ubuntu--lv".
// A single hyphen separates the group from the volume, and a hyphen within either name is doubled.
func volumeGroupName(mapperName string) string {
	group, _, _ := strings.Cut(strings.ReplaceAll(mapperName, "--", "\x00"), "-")
	return strings.ReplaceAll(group, "\x00", "-")
}
