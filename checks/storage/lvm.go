package storage

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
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
	return checks.Textf("; its volume group has %s left", formatBytes(d.SpareBytes))
}

// growCommand returns the command that extends the file system into its volume group's spare space, or "".
func (d filesystemData) growCommand() string {
	if !checks.IsShellSafe(d.LogicalVolume) {
		return ""
	}
	return "lvextend --resizefs --extents +100%FREE /dev/mapper/" + d.LogicalVolume
}

// createOptVolumeCommand returns the commands that create a volume for /opt in the spare space of the system's volume
// group. It returns "" except on a mailstore that has /opt on its root file system and is not installed yet.
func (l mountLayout) createOptVolumeCommand() string {
	group := volumeGroupName(l.rootFilesystem.LogicalVolume)
	if !l.isMailstore || l.isInstalled || !l.isOptOnRootDevice() || !checks.IsShellSafe(group) {
		return ""
	}

	return fmt.Sprintf("lvcreate --extents 100%%FREE --name opt %s &&     # the %s that its volume group has left\n"+
		"mkfs.ext4 /dev/%[1]s/opt &&\necho '/dev/%[1]s/opt /opt ext4 defaults 0 2' >> /etc/fstab &&\n"+
		"systemctl daemon-reload && mount /opt      # before anything is installed below /opt",
		group, formatBytes(l.rootFilesystem.SpareBytes))
}

// volumeGroupName returns the volume group in a device-mapper name: "ubuntu-vg" for "ubuntu--vg-ubuntu--lv".
// A single hyphen separates the group from the volume, and a hyphen within either name is doubled.
func volumeGroupName(mapperName string) string {
	group, _, _ := strings.Cut(strings.ReplaceAll(mapperName, "--", "\x00"), "-")
	return strings.ReplaceAll(group, "\x00", "-")
}
