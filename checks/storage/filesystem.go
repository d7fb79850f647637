package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/symlinks"
	"carbonio-check/platform"
)

// filesystemParams identifies the file system that filesystemProbe measures.
type filesystemParams struct {
	// Device is the device number, such as "8:17".
	Device string `json:"device"`
	// Stores lists the data stores on the file system. It is nil only in observations of 0.3.0 and earlier.
	Stores []checks.DataStore `json:"stores,omitzero"`
	// MustBeWritable is set if the file system holds a data directory itself. One that is only mounted below such a
	// directory may be a read-only snapshot or archive.
	MustBeWritable bool `json:"must_be_writable,omitempty"`
	// ReadOnlyMounts lists the mounts that keep a service from writing to its data, although the file system is writable.
	ReadOnlyMounts []readOnlyMount `json:"read_only_mounts,omitempty"`
}

// filesystemData describes how full a file system is and how much it could grow.
type filesystemData struct {
	checks.Usage
	// LogicalVolume is the device-mapper name of the LVM volume. It is set only if the volume group has spare space.
	LogicalVolume string `json:"volume,omitempty"`
	// SpareBytes is the space in the LVM volume group that no logical volume uses.
	SpareBytes uint64 `json:"spare,omitempty"`
	// HasIOError is set if the file system answers with an I/O error. Its usage is then not recorded.
	HasIOError bool `json:"io_error,omitempty"`
	// IsHung is set if the file system did not respond. Its usage is then not recorded.
	IsHung bool `json:"hung,omitempty"`
	// IsReadOnly is set if the file system itself is read-only, and not only this process's mount of it.
	IsReadOnly bool `json:"read_only,omitempty"`
}

// isUnreadable reports whether the file system hangs or returns an I/O error.
func (d filesystemData) isUnreadable() bool { return d.HasIOError || d.IsHung }

type filesystemResult = checks.ProbeResult[filesystemParams, filesystemData]

// filesystemTimeout is longer than the time after which [checks.Machine.Usage] reports a mount as hung.
const filesystemTimeout = 10 * time.Second

// deadFilesystemErrors are the errors of a file system that has lost its disk, its server or its FUSE program.
var deadFilesystemErrors = []error{syscall.EIO, syscall.ENOTCONN, syscall.ESTALE, syscall.EHOSTDOWN}

// storesOn returns the data stores on one of a node's file systems.
func storesOn(result filesystemResult, filesystems []filesystemResult) []checks.DataStore {
	if stores := result.Target.Ask.Stores; stores != nil {
		return stores
	}
	return inferStores(result.Target.Name, filesystems)
}

// monitoredDirectories returns the directories whose file systems matter for the node's components.
func monitoredDirectories(node platform.Node) []string {
	paths := []string{"/", optDir, zextrasDir, "/var", "/var/lib", "/var/log", "/var/cache", bootDir, "/usr", tmpDir}
	if node.Has(platform.ComponentKafka, platform.ComponentZooKeeper) {
		// Kafka and ZooKeeper both keep their data in this directory.
		paths = append(paths, "/var/lib/queue")
	}
	if node.Has(platform.ComponentDatabase) {
		// PostgreSQL uses the first directory on Ubuntu and the second on RHEL.
		paths = append(paths, "/var/lib/postgresql", "/var/lib/pgsql")
	}
	return paths
}

// filesystemTargets returns the file systems to probe, each only once: those that hold one of the node's
// monitoredDirectories or the data of a store, and those that are mounted below /opt.
// Each file system is probed separately, so that a hanging network mount does not affect the results for the others.
func filesystemTargets(scope checks.Scope, host checks.Host) ([]checks.Target[filesystemParams], error) {
	mounts, err := readVisibleMounts(host)
	if err != nil {
		return nil, fmt.Errorf("cannot read the mount table: %w", err)
	}
	node := scope.Node(scope.Self().Node)
	storesByDevice, mustBeWritable := findStoresByDevice(host, mounts)
	readOnlyMounts := findReadOnlyMounts(host)

	var targets []checks.Target[filesystemParams]
	addTarget := func(mount activeMount) {
		isListed := slices.ContainsFunc(targets, func(target checks.Target[filesystemParams]) bool {
			return target.Ask.Device == mount.Device || target.Name == mount.Point
		})
		stores := storesByDevice[mount.Device]
		canFillUp := !mount.isFreeSpaceMeaningless() || mount.isInMemory() && len(stores) > 0

		if !isListed && canFillUp && len(targets) < maxFilesystems {
			params := filesystemParams{
				Device:         mount.Device,
				Stores:         append([]checks.DataStore{}, stores...),
				MustBeWritable: mustBeWritable[mount.Device],
				ReadOnlyMounts: readOnlyMounts[mount.Device],
			}
			targets = append(targets, checks.Target[filesystemParams]{Name: mount.Point, Node: node.Name, Ask: params})
		}
	}

	for _, dir := range monitoredDirectories(node) {
		if mount, ok := findMount(mounts, symlinks.Resolve(host, dir)); ok {
			addTarget(mount)
		}
	}
	for _, mount := range mounts {
		if len(storesByDevice[mount.Device]) > 0 {
			addTarget(mount)
		}
	}
	for _, mount := range mounts {
		if strings.HasPrefix(mount.Point, optDir+"/") {
			addTarget(mount)
		}
	}
	return targets, nil
}

func observeFilesystem(
	ctx context.Context, host checks.Host, target checks.Target[filesystemParams],
) (filesystemData, error) {
	usage, err := host.Machine.Usage(ctx, target.Name)
	if err == nil {
		// An XFS that has shut down still responds to statfs, so the directory is read too. Other errors are no fault of
		// the file system: the directory may be closed to this user.
		if readErr := readOneEntry(host, target.Name); isDeadFilesystemError(readErr) {
			err = readErr
		}
	}

	switch {
	case isDeadFilesystemError(err):
		return filesystemData{HasIOError: true}, nil
	case errors.Is(err, syscall.ETIMEDOUT):
		return filesystemData{IsHung: true}, nil
	case err != nil:
		return filesystemData{}, err
	}

	// The error is ignored, because the mount table could be read when the targets were listed.
	mounts, _ := readMounts(host)
	mount, _ := findMount(mounts, target.Name)

	data := filesystemData{Usage: usage, IsReadOnly: mount.isFilesystemReadOnly}
	data.LogicalVolume, data.SpareBytes = findSpareLVMSpace(host, target.Ask.Device)
	return data, nil
}

func isDeadFilesystemError(err error) bool {
	return slices.ContainsFunc(deadFilesystemErrors, func(dead error) bool { return errors.Is(err, dead) })
}

// readOneEntry calls stat on a directory and reads one of its entries.
func readOneEntry(host checks.Host, dir string) error {
	name := cmp.Or(strings.TrimPrefix(dir, "/"), ".")
	if info, err := fs.Stat(host.Files, name); err != nil || !info.IsDir() {
		return err
	}

	file, err := host.Files.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()

	if directory, ok := file.(fs.ReadDirFile); ok {
		if _, err := directory.ReadDir(1); !errors.Is(err, io.EOF) {
			return err
		}
	}
	return nil
}
