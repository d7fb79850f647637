package storage

// RHEL's installer gives / two thirds of the disk, but at most 70 GiB, and /home the rest (anaconda.conf). Carbonio keeps
// nothing in /home, so that part of the disk never holds mail.

import (
	"context"

	"carbonio-check/checks"
	"carbonio-check/internal/words/amount"
)

const (
	homeDir = "/home"

	// minLargeHomeGB is the least size for which it is worth removing /home.
	minLargeHomeGB = 10
	// maxSmallRootGB is the size from which the root file system is enough for any edition.
	maxSmallRootGB = 100
)

// A homeVolume is the file system on /home. It is not among the targets of filesystemProbe, because a full /home does
// not harm Carbonio.
type homeVolume struct {
	Device string `json:"device"`
	Bytes  uint64 `json:"bytes"`
}

// observeHome returns the local file system that is mounted on /home, or the zero value if there is none to measure.
func observeHome(ctx context.Context, host checks.Host, mounts []activeMount) homeVolume {
	// ZFS datasets share the space of their pool.
	mount, _ := findMount(mounts, homeDir)
	if mount.Point != homeDir || !mount.isLocalDisk() || mount.Type == "zfs" {
		return homeVolume{}
	}

	// A hanging /home must not cost the layout.
	const timeFraction = 0.3
	ctx, cancel := checks.WithTimeFraction(ctx, timeFraction)
	defer cancel()

	usage, err := host.Machine.Usage(ctx, homeDir)
	if err != nil {
		return homeVolume{}
	}
	return homeVolume{Device: mount.Device, Bytes: usage.Total}
}

// largeHomeBytes returns the size of /home if it is large beside the root file system, and holds nothing of the system
// or of Carbonio. Otherwise it returns zero.
func (d mountLayoutData) largeHomeBytes(filesystems []filesystemResult) uint64 {
	var root filesystemData
	for _, result := range filesystems {
		switch result.Target.Ask.Device {
		case d.Home.Device:
			return 0
		case d.RootMount.Device:
			root, _ = result.Data()
		}
	}

	home := d.Home.Bytes
	isLarge := home >= root.Total || root.Total < maxSmallRootGB*bytesPerGB && home >= root.Total/3
	if root.Total == 0 || home < minLargeHomeGB*bytesPerGB || !isLarge {
		return 0
	}
	return home
}

// reclaimHomeRemedy returns the advice that precedes the remedy for a small root file system. It has no command, because
// it destroys a file system.
func reclaimHomeRemedy(homeBytes uint64) checks.Remedy {
	return checks.Fixf("Back up /home, and then give its %s to /, because Carbonio stores nothing in /home. XFS cannot "+
		"shrink, so remove the volume of /home and its line in /etc/fstab, extend /, and restore the files. If you keep "+
		"/home, or its space is not enough, continue as follows.", amount.Size(homeBytes))
}
