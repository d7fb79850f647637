package storage

import (
	"path"
	"strings"

	"carbonio-check/checks"
)

// An autofsMap is a line of auto.master(5): the maps of a directory, or direct ones.
type autofsMap struct {
	at, file string
	options  []string
}

// autofsEntry finds what the maps of autofs mount at a point, and in which
// file. Only maps that are files are read; one of a program or a directory server has
// no entry.
func autofsEntry(host checks.Host, point string) (e *entry, file string) {
	for _, m := range autofsMaps(host) {
		key := point
		if m.at != "/-" {
			if path.Dir(point) != m.at {
				continue
			}
			key = path.Base(point)
		}
		text, _ := host.ReadFile(m.file) // without one there is no entry
		for line := range strings.Lines(text) {
			f := strings.Fields(line)
			if len(f) < 2 || strings.HasPrefix(f[0], "#") || f[0] != key && (f[0] != "*" || m.at == "/-") {
				continue
			}
			return mapEntry(f[1:], key, m.options), m.file
		}
	}
	return nil, ""
}

// autofsMaps reads /etc/auto.master, and the files that Debian and RHEL add to it.
func autofsMaps(host checks.Host) []autofsMap {
	files, _ := host.Glob("etc/auto.master.d/*.autofs") // everybody may read it
	var out []autofsMap
	for _, file := range append([]string{"etc/auto.master"}, files...) {
		text, _ := host.ReadFile(file)
		for line := range strings.Lines(text) {
			f := strings.Fields(line)
			if len(f) < 2 || !strings.HasPrefix(f[0], "/") {
				continue // a comment, or +auto.master
			}
			m := autofsMap{at: path.Clean(f[0]), file: strings.TrimPrefix(f[1], "file:")}
			if !strings.Contains(m.file, "/") {
				m.file = path.Join("/etc", m.file)
			}
			for _, o := range f[2:] {
				if o, ok := strings.CutPrefix(o, "-"); ok && !strings.HasPrefix(o, "-") {
					m.options = append(m.options, splitOptions(o)...)
				}
			}
			if path.IsAbs(m.file) {
				out = append(out, m)
			}
		}
	}
	return out
}

// mapEntry reads autofs(5): [-options] location, where :/dev/sdb1 is a disk.
func mapEntry(f []string, key string, options []string) *entry {
	e := entry{Options: options}
	for _, word := range f {
		if o, ok := strings.CutPrefix(word, "-"); ok {
			e.Options = append(e.Options, splitOptions(o)...)
			continue
		}
		e.Spec = strings.ReplaceAll(strings.TrimPrefix(word, ":"), "&", key)
	}
	e.Type = "nfs"
	for _, o := range e.Options {
		if t, ok := strings.CutPrefix(o, "fstype="); ok {
			e.Type = t
		}
	}
	if e.Type == "bind" {
		e.Type, e.Options = "none", append(e.Options, "bind")
	}
	return new(e.needed())
}
