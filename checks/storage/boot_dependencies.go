package storage

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/internal/read/symlinks"
	"carbonio-check/internal/x/xslices"
)

// maxBootUnits limits the number of units that are read to predict the next boot.
const maxBootUnits = 2000

// bootDependencies holds the units that the next boot starts, and the paths that those units need mounted.
type bootDependencies struct {
	units map[string]bool
	paths []string
}

// standardBootTargets are the systemd targets that every normal boot reaches.
// Booting into rescue.target or emergency.target is not considered, because no mail service runs then.
var standardBootTargets = []string{
	"sysinit.target", "basic.target", "local-fs.target", "remote-fs.target", "multi-user.target",
}

// resolveBootDependencies returns everything that default.target and the standard targets pull in.
func (x unitFileIndex) resolveBootDependencies() bootDependencies {
	defaultTarget := "graphical.target"
	if file, _, _ := x.findUnitFile("default.target", allUnitDirs); file != "" {
		defaultTarget = path.Base(symlinks.Resolve(x.host, file))
	}

	started := bootDependencies{units: map[string]bool{}}
	links := x.readDependencyLinks()
	queue := append(slices.Clone(standardBootTargets), defaultTarget)

	for len(queue) > 0 && len(started.units) < maxBootUnits {
		unit := queue[0]
		queue = queue[1:]
		if started.units[unit] {
			continue
		}
		started.units[unit] = true

		settings := unitSettings{}
		_, content, err := x.findUnitFile(unit, allUnitDirs)
		settings.addFile(content)
		if content != "" && err == nil {
			x.applyDropIns(unit, settings)
		}

		queue = append(queue, links[unit]...)
		queue = append(queue, settings.listValues("Unit.Wants", "Unit.Requires", "Unit.BindsTo", "Unit.Upholds")...)
		started.paths = append(started.paths,
			settings.listValues("Unit.RequiresMountsFor", "Service.WorkingDirectory", "Service.RootDirectory")...)
	}
	return started
}

// readDependencyLinks returns, for each unit, the units that are linked in its .wants, .requires and .upholds
// directories.
func (x unitFileIndex) readDependencyLinks() map[string][]string {
	linksByUnit := map[string][]string{}
	for _, dir := range allUnitDirs {
		for _, name := range x.namesByDir[dir] {
			suffix := path.Ext(name)
			if !slices.Contains([]string{".wants", ".requires", ".upholds"}, suffix) {
				continue
			}

			// The error is ignored, because every user may list these directories.
			links, _ := fs.ReadDir(x.host.Files, path.Join(dir, name))
			unit := strings.TrimSuffix(name, suffix)
			linksByUnit[unit] = append(linksByUnit[unit], xslices.Map(links, fs.DirEntry.Name)...)
		}
	}
	return linksByUnit
}

// startsAnyUnit reports whether the boot starts at least one of the units.
func (d bootDependencies) startsAnyUnit(units []string) bool {
	return slices.ContainsFunc(units, func(unit string) bool { return d.units[unit] })
}

// startsMount reports whether the next boot mounts a file system at the given path. The boot does so if it starts that
// path's mount unit, or if another started unit needs the path or a path below it.
func (d bootDependencies) startsMount(point string) bool {
	if d.units[pathToUnitName(point, ".mount")] {
		return true
	}

	submountPrefix := pathToUnitName(point, "-")
	for unit := range d.units {
		if strings.HasPrefix(unit, submountPrefix) && strings.HasSuffix(unit, ".mount") {
			return true
		}
	}
	return slices.ContainsFunc(d.paths, func(needed string) bool {
		return isWithin(trimWorkingDirectoryPrefix(needed), point)
	})
}

// requiredDirectories returns the set of directories that the boot mounts or needs, and all of their parents.
func (d bootDependencies) requiredDirectories() map[string]bool {
	paths := slices.Clone(d.paths)
	for unit := range d.units {
		if suffix := path.Ext(unit); suffix == ".mount" || suffix == ".automount" {
			paths = append(paths, unitNameToPath(strings.TrimSuffix(unit, suffix)+".mount"))
		}
	}

	required := map[string]bool{}
	for _, needed := range paths {
		for dir := path.Clean(trimWorkingDirectoryPrefix(needed)); !required[dir]; dir = path.Dir(dir) {
			required[dir] = true
		}
	}
	return required
}

// trimWorkingDirectoryPrefix returns the path in a value of WorkingDirectory=, which may begin with "-" or "~".
func trimWorkingDirectoryPrefix(value string) string { return strings.TrimLeft(value, "-~") }
