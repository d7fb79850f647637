package storage

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/read/procfs"
)

// A readOnlyMount is a read-only mount of a writable file system, such as a bind mount, that holds a data directory.
type readOnlyMount struct {
	Point  string             `json:"point"`
	Stores []checks.DataStore `json:"stores"`
}

// findReadOnlyMounts returns the read-only mounts that hold a data directory, by device number.
//
// It reads the mount table of the first process, from which services inherit theirs. This process's own table would
// also show the read-only mounts of a sandbox, such as that of carbonio-check.service. It returns none if /proc hides
// the first process from this user.
func findReadOnlyMounts(host checks.Host) map[string][]readOnlyMount {
	table, _ := host.ReadFile(procfs.InitMountTable)
	mounts := parseMountinfo(table)

	byDevice := map[string][]readOnlyMount{}
	for _, location := range dataLocations {
		holders, _ := location.findMounts(host, mounts)
		for _, holder := range holders {
			if slices.Contains(holder.Options, "ro") && !holder.isFilesystemReadOnly {
				byDevice[holder.Device] = withStore(byDevice[holder.Device], holder.Point, location.store)
			}
		}
	}
	return byDevice
}

// withStore returns the mounts with the store listed once for the given mount point.
func withStore(mounts []readOnlyMount, point string, store checks.DataStore) []readOnlyMount {
	i := slices.IndexFunc(mounts, func(mount readOnlyMount) bool { return mount.Point == point })
	if i < 0 {
		return append(mounts, readOnlyMount{Point: point, Stores: []checks.DataStore{store}})
	}

	if !slices.Contains(mounts[i].Stores, store) {
		mounts[i].Stores = append(mounts[i].Stores, store)
	}
	return mounts
}

// judgeReadOnlyMount returns the failure for a read-only mount of a file system.
func judgeReadOnlyMount(filesystem filesystemResult, mount readOnlyMount) checks.Finding {
	point := mount.Point
	remedy := checks.Fixf("Unless %s was made read-only on purpose, remount it read-write. "+
		"If its entry in /etc/fstab has the option \"ro\", remove that option.", point).
		RunHere("mount -o remount,bind,rw %s", point)

	finding := diskErrorsCheck.Fail(filesystem, point, "%s holds service data but is mounted read-only", point).
		WithRemedy(remedy).
		WithAliases(dataDiskRefs(mount.Stores, filesystem.Vantage)...)
	finding = withReadOnlyHeadline(finding)
	if isWithin(zextrasDir, point) {
		return finding.CausedBy(optMountOptionsCheck.Ref(optDir), optMountOptionsCheck.Ref(zextrasDir))
	}
	return finding
}
