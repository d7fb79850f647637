package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/symlinks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// These are the unit directories of systemd.unit(5) that survive a reboot, in order of precedence.
// Generated units, such as those from fstab, rank below the administrator's units and above the packaged ones.
var (
	adminUnitDirs    = []string{"etc/systemd/system.control", "etc/systemd/system", "etc/systemd/system.attached"}
	packagedUnitDirs = []string{"usr/local/lib/systemd/system", "usr/lib/systemd/system", "lib/systemd/system"}
	allUnitDirs      = slices.Concat(adminUnitDirs, packagedUnitDirs)
)

// unitSettings holds the settings of a unit file and its drop-ins. It maps a key such as "Mount.What" to all values
// that were assigned to the key. An empty assignment discards the earlier values.
type unitSettings map[string][]string

// lastValue returns the effective value of a single-valued setting, or "" if the setting is absent.
func (s unitSettings) lastValue(key string) string {
	if values := s[key]; len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

// listValues returns the space-separated items of one or more list settings.
func (s unitSettings) listValues(keys ...string) []string {
	var items []string
	for _, key := range keys {
		for _, value := range s[key] {
			items = append(items, strings.Fields(value)...)
		}
	}
	return items
}

// addFile adds the settings of a unit file or drop-in, which has the format of systemd.syntax(7).
func (s unitSettings) addFile(content string) {
	var section, continued string
	for line := range strings.Lines(text.NormalizeNewlines(text.TrimByteOrderMark(content))) {
		line = text.TrimBlanks(line)

		// A comment is ignored even between the parts of a continued line.
		if strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";") {
			continue
		}

		if part, isContinued := strings.CutSuffix(line, `\`); isContinued {
			continued += part + " "
			continue
		}
		line = continued + line
		continued = ""

		if header, ok := strings.CutPrefix(line, "["); ok {
			section = strings.TrimSuffix(header, "]")
		} else if key, value, ok := strings.Cut(line, "="); ok {
			s.assign(section+"."+text.TrimBlanks(key), strings.ReplaceAll(text.TrimBlanks(value), "%%", "%"))
		}
	}
}

func (s unitSettings) assign(key, value string) {
	if value == "" {
		delete(s, key)
		return
	}
	s[key] = append(s[key], value)
}

// pathToUnitName returns the unit name for a mount point, escaped as by "systemd-escape --path", with suffix appended.
func pathToUnitName(point, suffix string) string {
	point = strings.Trim(path.Clean(point), "/")
	if point == "" {
		return "-" + suffix
	}

	var name strings.Builder
	for i, b := range []byte(point) {
		switch {
		case b == '/':
			name.WriteByte('-')
		case strings.IndexByte(asciiAlphanumerics+":_.", b) < 0, b == '.' && i == 0:
			fmt.Fprintf(&name, `\x%02x`, b)
		default:
			name.WriteByte(b)
		}
	}
	return name.String() + suffix
}

// unitNameToPath returns the mount point of a mount unit, or "" if the name has an invalid escape.
func unitNameToPath(name string) string {
	point, _ := strconv.Unquote(`"/` + strings.ReplaceAll(strings.TrimSuffix(name, ".mount"), "-", "/") + `"`)
	return point
}

// A unitFileIndex finds unit files.
// It lists each unit directory once, so that a lookup need not try to open the file in each of the six directories.
type unitFileIndex struct {
	host checks.Host
	// namesByDir maps each directory of systemd units to its sorted file names. A directory that cannot be listed is
	// absent from the map.
	namesByDir map[string][]string
}

func indexUnitFiles(host checks.Host) unitFileIndex {
	index := unitFileIndex{host, map[string][]string{}}
	for _, dir := range allUnitDirs {
		if entries, err := fs.ReadDir(host.Files, dir); err == nil || errors.Is(err, fs.ErrNotExist) {
			index.namesByDir[dir] = xslices.Map(entries, fs.DirEntry.Name)
		}
	}
	return index
}

// dirMayContainFile reports whether dir has an entry with that name, or could not be listed.
func (x unitFileIndex) dirMayContainFile(dir, name string) bool {
	names, isListed := x.namesByDir[dir]
	_, found := slices.BinarySearch(names, name)
	return found || !isListed
}

// findUnitFile returns the path and content of a unit's file in the first of dirs that has it, or "" if none has.
// The content is empty if the unit is masked, by a link to /dev/null or by an empty file.
func (x unitFileIndex) findUnitFile(unit string, dirs []string) (file, content string, err error) {
	candidates := []string{unit}
	if at := strings.Index(unit, "@"); at >= 0 {
		template := unit[:at+1] + path.Ext(unit)
		candidates = append(candidates, template)
	}

	for _, name := range candidates {
		for _, dir := range dirs {
			if !x.dirMayContainFile(dir, name) {
				continue
			}

			file := path.Join("/", dir, name)
			target := symlinks.Resolve(x.host, file)
			if target == "/dev/null" {
				return file, "", nil
			}

			content, err := x.host.ReadFile(target)
			if !errors.Is(err, fs.ErrNotExist) {
				return file, strings.TrimSpace(content), err
			}
		}
	}
	return "", "", nil
}

// applyDropIns adds the unit's drop-ins (UNIT.d/*.conf) and those for its type (such as mount.d/*.conf) to settings.
// It returns the path of the last drop-in. Of several drop-ins with one name, only the highest-ranking one counts.
func (x unitFileIndex) applyDropIns(unit string, settings unitSettings) (lastPath string) {
	pathsByName := map[string]string{}
	for _, unitOrType := range []string{unit, strings.TrimPrefix(path.Ext(unit), ".")} {
		for _, dir := range allUnitDirs {
			if !x.dirMayContainFile(dir, unitOrType+".d") {
				continue
			}

			// The error is ignored, because every user may list drop-ins.
			files, _ := x.host.Glob(path.Join(dir, escapeGlob(unitOrType)+".d/*.conf"))
			for _, file := range files {
				if pathsByName[path.Base(file)] == "" {
					pathsByName[path.Base(file)] = "/" + file
				}
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(pathsByName)) {
		lastPath = pathsByName[name]

		// The error is ignored, because systemd does not use an unreadable drop-in either.
		content, _ := x.host.ReadFile(symlinks.Resolve(x.host, lastPath))
		settings.addFile(content)
	}
	return lastPath
}
