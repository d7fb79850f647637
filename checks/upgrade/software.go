package upgrade

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/packages"
)

// softwareData describes the software on a node that a newer release may no longer support.
type softwareData struct {
	// HasAdvanced is set if carbonio-advanced is installed. The Community Edition lacks that package.
	HasAdvanced bool `json:"advanced,omitempty"`
	// PostgresVersions lists the major versions of PostgreSQL that are running on the node.
	PostgresVersions []int `json:"postgres,omitempty"`
	// UsesZooKeeper is set if Kafka keeps its metadata in ZooKeeper and not in KRaft.
	UsesZooKeeper bool `json:"zookeeper,omitempty"`
	// HasConfigGenerator is set if the obsolete package config-generator is installed.
	HasConfigGenerator bool `json:"generator,omitempty"`
	// ModifiedConffiles lists the changed configuration files for which dpkg may prompt during the upgrade.
	ModifiedConffiles []string `json:"modified,omitempty"`
	// ConffilesErr is the error from comparing configuration files with the versions in their packages.
	// If it is set, the list of modified files may be incomplete.
	ConffilesErr checks.ProbeError `json:"modified_unseen,omitzero"`
}

type softwareResult = checks.LocalResult[softwareData]

func observeSoftware(ctx context.Context, host checks.Host) (softwareData, error) {
	installed, err := packages.InstalledNames(ctx, host)
	if err != nil {
		return softwareData{}, err
	}

	modified, conffilesErr := findModifiedConffiles(ctx, host, installed)
	data := softwareData{
		HasAdvanced:        slices.Contains(installed, "carbonio-advanced"),
		HasConfigGenerator: slices.Contains(installed, configGeneratorPackage),
		ModifiedConffiles:  modified,
		ConffilesErr:       checks.ClassifyError(conffilesErr),
	}

	if data.UsesZooKeeper, err = carbonio.HasZooKeeper(host); err != nil {
		return data, err
	}
	data.PostgresVersions, err = runningPostgresVersions(host)
	return data, err
}

// runningPostgresVersions returns the major versions of PostgreSQL that are running.
// A running server has the file postmaster.pid in its data directory, whose path contains the version.
func runningPostgresVersions(host checks.Host) ([]int, error) {
	layouts := []struct{ baseDir, dataDir string }{{"var/lib/postgresql", "main"}, {"var/lib/pgsql", "data"}}

	var versions []int
	for _, layout := range layouts {
		entries, err := fs.ReadDir(host.Files, layout.baseDir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return versions, err
		}

		for _, entry := range entries {
			version, err := strconv.Atoi(entry.Name())
			if err != nil {
				continue
			}

			isRunning, err := host.Exists(path.Join(layout.baseDir, entry.Name(), layout.dataDir, "postmaster.pid"))
			if err != nil {
				return versions, err
			}
			if isRunning {
				versions = append(versions, version)
			}
		}
	}
	return versions, nil
}
