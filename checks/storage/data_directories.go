package storage

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"syscall"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/symlinks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// A dataLocation describes where a data store keeps its files.
type dataLocation struct {
	store checks.DataStore
	// homes are the directories that Carbonio's packages and installer use, on Ubuntu and on RHEL.
	// Every file system that is mounted on or below one of them belongs to the store.
	homes []string
	// configFiles is a glob pattern for the files in which an administrator can set further homes.
	configFiles string
	// setting matches a line of those files, and captures a list of directories that is separated by commas.
	setting *lazyregexp.Regexp
	// contents are glob patterns for the directories in a home that hold the data. Each may be a link to another disk.
	// If none of them exists, the home itself holds the data.
	contents []string
}

var dataLocations = []dataLocation{
	{
		store:       checks.PostgresData,
		homes:       []string{"/var/lib/postgresql", "/var/lib/pgsql"},
		configFiles: "/etc/postgresql/*/*/postgresql.conf",
		setting:     lazyregexp.New(`(?m)^[ \t]*data_directory[ \t=]+'([^'\n]+)'`),
		// A cluster is in 16/main on Ubuntu and in 16/data on RHEL. A configured home is the cluster itself.
		contents: []string{
			"base", "pg_wal", "pg_tblspc/*",
			"data/base", "data/pg_wal", "data/pg_tblspc/*",
			"[0-9]*/*/base", "[0-9]*/*/pg_wal", "[0-9]*/*/pg_tblspc/*",
		},
	},
	{
		store:    checks.LDAPData,
		homes:    []string{"/opt/zextras/data/ldap"},
		contents: []string{"mdb/db", "accesslog/db", "config"},
	},
	{
		store:    checks.ConsulData,
		homes:    []string{"/var/lib/service-discover"},
		contents: []string{"data"},
	},
	{
		store:       checks.KafkaData,
		homes:       []string{"/var/lib/queue/kafka"},
		configFiles: "/opt/kafka/config/server.properties",
		setting:     lazyregexp.New(`(?m)^[ \t]*(?:metadata\.)?log\.dirs?[ \t]*=(.+)`),
		contents:    []string{"logs"},
	},
	{
		store:       checks.ZooKeeperData,
		homes:       []string{"/var/lib/queue/zookeeper"},
		configFiles: "/opt/zookeeper/conf/zoo.cfg",
		setting:     lazyregexp.New(`(?m)^[ \t]*data(?:Log)?Dir[ \t]*=(.+)`),
		contents:    []string{"version-2"},
	},
	{
		store:       checks.RabbitMQData,
		homes:       []string{"/var/lib/carbonio-message-broker"},
		configFiles: "/etc/carbonio/message-broker/rabbitmq-env.conf",
		setting:     lazyregexp.New(`(?m)^[ \t]*(?:RABBITMQ_)?MNESIA_(?:BASE|DIR)=["']?([^"'\s]+)`),
		contents:    []string{"mnesia"},
	},
	{
		store:    checks.MariaDBData,
		homes:    []string{"/opt/zextras/db"},
		contents: []string{"data"},
	},
	{
		store: checks.MailboxData,
		homes: []string{"/opt/zextras/store", "/opt/zextras/index", "/opt/zextras/redolog"},
	},
	{
		store: checks.MailQueueData,
		homes: []string{"/opt/zextras/data/postfix/spool"},
	},
}

// maxPatternMatches limits the number of paths that one pattern in a dataLocation expands to.
const maxPatternMatches = 64

// findStoresByDevice returns the data stores on each file system of this machine, by device number. It also returns the
// set of devices that hold a data directory itself.
func findStoresByDevice(
	host checks.Host, mounts []activeMount,
) (stores map[string][]checks.DataStore, holdsDirectory map[string]bool) {
	stores = map[string][]checks.DataStore{}
	holdsDirectory = map[string]bool{}

	for _, location := range dataLocations {
		holders, below := location.findMounts(host, mounts)
		for _, mount := range holders {
			holdsDirectory[mount.Device] = true
		}
		for _, mount := range slices.Concat(holders, below) {
			if !slices.Contains(stores[mount.Device], location.store) {
				stores[mount.Device] = append(stores[mount.Device], location.store)
			}
		}
	}
	return stores, holdsDirectory
}

// findMounts returns the mounts that hold the store's data directories, and the mounts below its directories.
// It returns none if the directories do not exist.
func (l dataLocation) findMounts(host checks.Host, mounts []activeMount) (holders, below []activeMount) {
	for _, home := range slices.Concat(l.homes, l.readConfiguredHomes(host)) {
		home = symlinks.Resolve(host, home)
		if isAbsent(host, home) {
			continue
		}
		below = append(below, mountsWithin(mounts, home)...)

		var dirs []string
		for _, pattern := range l.contents {
			dirs = append(dirs, expandPattern(host, home, pattern)...)
		}
		if len(dirs) == 0 {
			dirs = []string{home}
		}

		for _, dir := range dirs {
			dir = symlinks.Resolve(host, dir)
			holder, _ := findMount(mounts, dir)
			holders = append(holders, holder)
			below = append(below, mountsWithin(mounts, dir)...)
		}
	}
	return holders, below
}

// readConfiguredHomes returns the directories that the store's configuration sets. It ignores unreadable files.
func (l dataLocation) readConfiguredHomes(host checks.Host) []string {
	if l.setting == nil {
		return nil
	}

	var homes []string
	for _, file := range expandPattern(host, "/", l.configFiles) {
		content, _ := host.ReadFile(file)
		for _, match := range l.setting.FindAllStringSubmatch(content, maxPatternMatches) {
			for dir := range strings.SplitSeq(match[1], ",") {
				homes = append(homes, path.Clean(strings.TrimSpace(dir)))
			}
		}
	}
	return xslices.Filter(homes, func(dir string) bool { return path.IsAbs(dir) && dir != "/" })
}

// expandPattern returns the paths below dir that match a glob pattern. Unlike [fs.Glob], it keeps a path that cannot be
// examined, such as a link to a dead disk.
func expandPattern(host checks.Host, dir, pattern string) []string {
	paths := []string{dir}
	for element := range strings.SplitSeq(pattern, "/") {
		var matches []string
		for _, parent := range paths {
			matches = append(matches, matchInDirectory(host, parent, element)...)
		}
		paths = matches[:min(len(matches), maxPatternMatches)]
	}
	return paths
}

// matchInDirectory returns the paths in dir whose last element matches the pattern.
func matchInDirectory(host checks.Host, dir, pattern string) []string {
	if !strings.Contains(pattern, "*") {
		if name := path.Join(dir, pattern); !isAbsent(host, name) {
			return []string{name}
		}
		return nil
	}

	// The error is ignored, because the mounts below an unreadable directory are found in the mount table.
	entries, _ := fs.ReadDir(host.Files, strings.TrimPrefix(dir, "/"))

	var matches []string
	for _, entry := range entries {
		if isMatch, _ := path.Match(pattern, entry.Name()); isMatch {
			matches = append(matches, path.Join(dir, entry.Name()))
		}
	}
	return matches
}

// isAbsent reports whether a path is known not to exist.
func isAbsent(host checks.Host, name string) bool {
	exists, err := host.Exists(name)
	return !exists && (err == nil || errors.Is(err, syscall.ENOTDIR))
}

// mountsWithin returns the mounts on dir and below it.
func mountsWithin(mounts []activeMount, dir string) []activeMount {
	return xslices.Filter(mounts, func(mount activeMount) bool { return isWithin(mount.Point, dir) })
}

func asMounts(filesystems []filesystemResult) []activeMount {
	return xslices.Map(filesystems, func(result filesystemResult) activeMount { return activeMount{Point: result.Target.Name} })
}

// inferStores returns the data stores that a default installation has on a mount point, given all file systems of the
// node. It serves observations of 0.3.0 and earlier, which do not record the stores.
func inferStores(point string, filesystems []filesystemResult) []checks.DataStore {
	mounts := asMounts(filesystems)

	var stores []checks.DataStore
	for _, location := range dataLocations {
		isOnPoint := slices.ContainsFunc(location.homes, func(home string) bool {
			holder, _ := findMount(mounts, home)
			return holder.Point == point || isWithin(point, home)
		})
		if isOnPoint {
			stores = append(stores, location.store)
		}
	}
	return stores
}

// withStoresBelow returns the failure of a missing mount as the cause and the explanation of the failures of the stores
// that have a home on or below its mount point.
func withStoresBelow(failure checks.Finding, point string) checks.Finding {
	for _, location := range dataLocations {
		if slices.ContainsFunc(location.homes, func(home string) bool { return isWithin(home, point) }) {
			failure = failure.WithAliases(checks.DataDiskRef(location.store, failure.Vantage))
			failure.Units = append(failure.Units, programs.UnitsWithData(location.store)...)
			failure.ExplainsUnits = true
		}
	}
	return failure
}

// minWritableBytes returns the free space below which a store's writes start to fail.
func minWritableBytes(store checks.DataStore) uint64 {
	switch store {
	case checks.PostgresData:
		return 16 << 20 // PostgreSQL allocates a whole WAL segment at once.
	case checks.MailQueueData:
		return 10_240_000 * 3 / 2 // Postfix refuses mail below 1.5 times message_size_limit; this is its default.
	case checks.RabbitMQData:
		return 50e6 // This is the default of disk_free_limit, below which RabbitMQ blocks all publishers.
	default:
		return 4 << 20 // A failed write can leave a few blocks free.
	}
}

// dataDiskRefs returns the references by which the stores' failures name a file system of the node as their cause.
func dataDiskRefs(stores []checks.DataStore, node string) []checks.FindingRef {
	return xslices.Map(stores, func(store checks.DataStore) checks.FindingRef { return checks.DataDiskRef(store, node) })
}
