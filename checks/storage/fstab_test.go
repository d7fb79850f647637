package storage

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestDevicePathForSpec(t *testing.T) {
	tests := map[string]string{
		`/dev/sdb1`:    `/dev/sdb1`,
		`UUID=0c6d`:    `/dev/disk/by-uuid/0c6d`,
		`LABEL="mail"`: `/dev/disk/by-label/mail`,
		`LABEL='mail'`: `/dev/disk/by-label/mail`,
		`LABEL="mail`:  `/dev/disk/by-label/\x22mail`,
		`LABEL="`:      `/dev/disk/by-label/\x22`,
		`LABEL=stores`: `/dev/disk/by-label/stores`,
		`LABEL=a b`:    `/dev/disk/by-label/a\x20b`,
		`LABEL=città`:  `/dev/disk/by-label/città`,
	}

	for spec, want := range tests {
		assert.Equal(t, want, devicePathForSpec(spec), spec)
	}
}

func TestPathToUnitName(t *testing.T) {
	assert.Equal(t, `opt-v1.2.mount`, pathToUnitName("/opt/v1.2", ".mount"))
	assert.Equal(t, `\x2esnapshots.mount`, pathToUnitName("/.snapshots", ".mount"))
}

func newEntry(spec, fsType, options string) mountEntry {
	return mountEntry{Spec: spec, Type: fsType, Options: splitOptions(options)}
}

func TestMountEntryOptions(t *testing.T) {
	assert.True(t, newEntry("/srv/opt", "none", "rbind").isBind())
	assert.False(t, newEntry("/dev/sdb1", "ext4", "bind").isBind(), "a device is not a directory")

	assert.True(t, newEntry("/dev/sdb1", "ext4", "x-systemd.automount=yes").isAutomount())
	assert.True(t, newEntry("/dev/sdb1", "ext4", "comment=systemd.automount").isAutomount())

	assert.True(t, newEntry("/dev/sdb1", "ext4", "auto,noauto").isNoAuto())
	assert.False(t, newEntry("/dev/sdb1", "ext4", "noauto,auto").isNoAuto())
}

func TestHasInvalidDevice(t *testing.T) {
	assert.True(t, newEntry("sdb1", "ext4", "").hasInvalidDevice())
	assert.False(t, newEntry("dev/sdb1", "ext4", "").hasInvalidDevice(), "systemd mounts from the root directory")
	assert.False(t, newEntry("srv/opt", "ext4", "bind").hasInvalidDevice(), "a bind mount needs no device")
}

func TestAcceptsType(t *testing.T) {
	assert.True(t, newEntry("/dev/sdb1", "auto", "").acceptsFilesystemType("ext4"))
	assert.True(t, newEntry("/dev/sdb1", "xfs,ext4", "").acceptsFilesystemType("ext4"))
	assert.True(t, newEntry("/dev/sdb1", "novfat", "").acceptsFilesystemType("ext4"))
	assert.True(t, newEntry("/srv/opt", "xfs", "bind").acceptsFilesystemType("ext4"),
		"mount ignores the type of a bind mount")
	assert.False(t, newEntry("/dev/sdb1", "xfs", "").acceptsFilesystemType("ext4"))
}

// A playbook may add a mount to fstab only for /opt, and only under a name that survives a reboot.
func TestAddToFstabIsAutomatable(t *testing.T) {
	remedy := func(point, root string, boot nextBootMount) checks.Remedy {
		mount := activeMount{Point: point, Root: root, Type: "ext4", Source: "/dev/sdb1"}
		return mountedVolume{mount, boot}.addToFstabRemedy()
	}

	assert.NotNil(t, remedy("/opt", "/", nextBootMount{UUID: "0c6d"})[0].Automation)
	assert.NotNil(t, remedy("/opt", "/opt", nextBootMount{BindSource: "/srv/opt"})[0].Automation)
	assert.Nil(t, remedy("/opt", "/", nextBootMount{})[0].Automation)
	assert.Nil(t, remedy("/var/log", "/", nextBootMount{UUID: "0c6d"})[0].Automation)
}
