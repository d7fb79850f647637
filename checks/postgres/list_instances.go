package postgres

// This file finds the PostgreSQL servers of the local node, whether they run or not.

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

var (
	portSettingPattern          = lazyregexp.New(`(?m)^\s*port\s*=?\s*'?(\d{1,5})\b`)
	dataDirectorySettingPattern = lazyregexp.New(`(?m)^\s*data_directory\s*=?\s*'(/[^'\n]{1,255})'`)
	majorVersionPattern         = lazyregexp.New(`^\d{1,2}(\.\d)?$`)
)

// versionFilePatterns find the data directories of Ubuntu's packages, of PostgreSQL's packages for RHEL, and of RHEL's own.
var versionFilePatterns = []string{
	"var/lib/postgresql/*/*/PG_VERSION", "var/lib/pgsql/*/*/PG_VERSION", "var/lib/pgsql/*/PG_VERSION",
}

// listInstances returns the servers that postgresql-common manages, and then those that have only a data directory.
func listInstances(host checks.Host) []instance {
	var instances []instance

	configs, _ := fs.Glob(host.Files, "etc/postgresql/*/*/postgresql.conf")
	for _, config := range configs[:min(len(configs), maxInstances)] {
		if content, err := host.ReadFile(config); err == nil {
			dir := path.Dir(config)
			found := instance{Version: path.Base(path.Dir(dir)), Name: path.Base(dir), Port: postgresPort}
			found.Directory = path.Join("/var/lib/postgresql", found.Version, found.Name)
			instances = append(instances, found.withSettings(content).withState(host))
		}
	}

	for _, pattern := range versionFilePatterns {
		files, _ := fs.Glob(host.Files, pattern)
		for _, file := range files[:min(len(files), maxInstances)] {
			version, _ := host.ReadFile(file) // Without a version, the directory is left out.
			found := instance{Version: strings.TrimSpace(version), Directory: "/" + path.Dir(file)}

			isListed := slices.ContainsFunc(instances, func(i instance) bool { return i.Directory == found.Directory })
			if isListed || !majorVersionPattern.MatchString(found.Version) {
				continue
			}

			if content, err := host.ReadFile(found.Directory + "/postgresql.conf"); err == nil {
				found.Port = postgresPort
				found = found.withSettings(content)
			}
			instances = append(instances, found.withState(host))
		}
	}
	return instances
}

// withSettings returns the instance with the port and the data directory that a postgresql.conf sets.
func (i instance) withSettings(config string) instance {
	for _, setting := range portSettingPattern.FindAllStringSubmatch(config, -1) {
		i.Port, _ = strconv.Atoi(setting[1])
	}
	for _, setting := range dataDirectorySettingPattern.FindAllStringSubmatch(config, -1) {
		i.Directory = path.Clean(setting[1])
	}
	return i
}

// withState returns the instance with its state, and with the port that it really uses if it runs. The first line of
// postmaster.pid is the process ID and the fourth is the port (src/include/utils/pidfile.h). The file survives a crash.
func (i instance) withState(host checks.Host) instance {
	content, err := host.ReadFile(i.Directory + "/postmaster.pid")
	if errors.Is(err, fs.ErrNotExist) {
		i.State = instanceStopped
	}

	lines := strings.Split(content, "\n")
	pid, err := strconv.Atoi(lines[0])
	if err != nil || len(lines) < 4 {
		return i
	}

	// On RHEL, the units of versions before 16 start the server through the link "postmaster".
	program, _ := host.ReadFile("/proc/" + strconv.Itoa(pid) + "/comm")
	if program != "postgres\n" && program != "postmaster\n" {
		i.State = instanceStopped
		return i
	}

	i.State = instanceRunning
	if port, err := strconv.ParseUint(lines[3], 10, 16); err == nil {
		i.Port = int(port)
	}
	return i
}
