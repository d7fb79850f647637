package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// filesystemParams identifies the file system that filesystemProbe measures.
type filesystemParams struct {
	// Device is the device number, such as "8:17".
	Device string `json:"device"`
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
}

type filesystemResult = checks.ProbeResult[filesystemParams, filesystemData]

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
// monitoredDirectories, and those that are mounted below /opt.
// Each file system is probed separately, so that a hanging network mount does not affect the results for the others.
func filesystemTargets(scope checks.Scope, host checks.Host) ([]checks.Target[filesystemParams], error) {
	mounts, err := readMounts(host)
	if err != nil {
		return nil, fmt.Errorf("the mounts cannot be read: %w", err)
	}
	node := scope.Node(scope.Self().Node)

	var targets []checks.Target[filesystemParams]
	addTarget := func(mount activeMount) {
		isListed := slices.ContainsFunc(targets, func(target checks.Target[filesystemParams]) bool {
			return target.Ask.Device == mount.Device || target.Name == mount.Point
		})
		if !isListed && !mount.isFreeSpaceMeaningless() && len(targets) < maxFilesystems {
			params := filesystemParams{mount.Device}
			targets = append(targets, checks.Target[filesystemParams]{Name: mount.Point, Node: node.Name, Ask: params})
		}
	}

	for _, dir := range monitoredDirectories(node) {
		if mount, ok := findMount(mounts, resolveLinks(host, dir)); ok {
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
		// An XFS that has shut down still answers statfs, but not stat. If stat hangs, the runner abandons this probe at
		// its deadline. It is not called after a statfs that hung, so a dead mount ties up only one thread.
		_, statErr := fs.Stat(host.Files, cmp.Or(strings.TrimPrefix(target.Name, "/"), "."))
		if errors.Is(statErr, syscall.EIO) {
			err = statErr
		}
	}

	switch {
	case errors.Is(err, syscall.EIO):
		return filesystemData{HasIOError: true}, nil
	case err != nil:
		return filesystemData{}, err
	}

	data := filesystemData{Usage: usage}
	data.LogicalVolume, data.SpareBytes = findSpareLVMSpace(host, target.Ask.Device)
	return data, nil
}
