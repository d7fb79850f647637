package storage

import (
	"path"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// An autofsMap is a line of auto.master(5), which assigns a map file to a directory.
type autofsMap struct {
	// dir is the directory below which the map mounts its entries. It is "/-" for a direct map, whose keys are full paths.
	dir     string
	file    string
	options []string
}

// findAutofsEntry returns the autofs entry for a mount point, and the path of the map file that holds the entry. entry
// is nil if there is none. Only maps that are files are searched, not maps that a program or LDAP provides.
func findAutofsEntry(host checks.Host, point string) (entry *mountEntry, mapPath string) {
	for _, m := range readAutofsMaps(host) {
		isDirect := m.dir == "/-"
		key := point
		if !isDirect {
			if path.Dir(point) != m.dir {
				continue
			}
			key = path.Base(point)
		}

		// A map that cannot be read is treated as empty.
		content, _ := host.ReadFile(m.file)
		for line := range strings.Lines(content) {
			fields := strings.Fields(line)
			if len(fields) < 2 || strings.HasPrefix(fields[0], "#") {
				continue
			}
			if fields[0] == key || fields[0] == "*" && !isDirect {
				return parseAutofsEntry(fields[1:], key, m.options), m.file
			}
		}
	}
	return nil, ""
}

// readAutofsMaps returns the maps in /etc/auto.master and in /etc/auto.master.d, which Debian and RHEL include.
func readAutofsMaps(host checks.Host) []autofsMap {
	// Errors are ignored, because every user may read these files.
	included, _ := host.Glob("etc/auto.master.d/*.autofs")

	var found []autofsMap
	for _, file := range append([]string{"etc/auto.master"}, included...) {
		content, _ := host.ReadFile(file)
		for line := range strings.Lines(content) {
			if m, ok := parseAutoMasterLine(line); ok {
				found = append(found, m)
			}
		}
	}
	return found
}

// parseAutoMasterLine returns the map in a line of auto.master.
// It returns false for a comment, for an inclusion such as "+auto.master", and for a map that is not a file.
func parseAutoMasterLine(line string) (autofsMap, bool) {
	fields := strings.Fields(line)
	if len(fields) < 2 || !strings.HasPrefix(fields[0], "/") {
		return autofsMap{}, false
	}

	m := autofsMap{dir: path.Clean(fields[0]), file: strings.TrimPrefix(fields[1], "file:")}
	if !strings.Contains(m.file, "/") {
		m.file = path.Join("/etc", m.file)
	}

	// Mount options follow a single hyphen. Options with two hyphens are for the automount daemon.
	for _, field := range fields[2:] {
		if options, ok := strings.CutPrefix(field, "-"); ok && !strings.HasPrefix(options, "-") {
			m.options = append(m.options, splitOptions(options)...)
		}
	}
	return m, path.IsAbs(m.file)
}

// parseAutofsEntry returns the entry for the fields "[-options] location" that follow the key in a map (autofs(5)).
// A location such as :/dev/sdb1 is a local disk.
func parseAutofsEntry(fields []string, key string, mapOptions []string) *mountEntry {
	entry := mountEntry{Type: "nfs", Options: mapOptions}
	var location string
	for _, field := range fields {
		if options, ok := strings.CutPrefix(field, "-"); ok {
			entry.Options = append(entry.Options, splitOptions(options)...)
		} else {
			location = field
			entry.Spec = strings.ReplaceAll(strings.TrimPrefix(field, ":"), "&", key)
		}
	}

	for _, option := range entry.Options {
		if fsType, ok := strings.CutPrefix(option, "fstype="); ok {
			entry.Type = fsType
		}
	}
	if entry.Type == "bind" {
		entry.Type = "none"
		entry.Options = append(entry.Options, "bind")
	}

	// A field that does not look like a mount source may be the rest of a password that contains a space.
	isLocation := strings.Contains(location, ":") || path.IsAbs(entry.Spec) || entry.namesDevice()
	if entry.Spec != "" && !isLocation && entry.mayHaveCredentials() {
		entry.Spec = platform.RedactionMarker
	}
	return new(entry.withoutCredentials())
}
