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
	"carbonio-check/platform/text"
)

// unitDirs are the directories of systemd.unit(5) that are the same after a reboot,
// the strongest first. Generators write theirs, such as those of fstab,
// between the two halves.
var (
	ownUnits  = []string{"etc/systemd/system.control", "etc/systemd/system", "etc/systemd/system.attached"}
	soldUnits = []string{"usr/local/lib/systemd/system", "usr/lib/systemd/system", "lib/systemd/system"}
	unitDirs  = slices.Concat(ownUnits, soldUnits)
)

// mostUnits bounds how many units of a boot are read.
const mostUnits = 2000

// A unit is the settings of a unit file and its drop-ins: "Mount.What" to
// all that was assigned, where an empty assignment starts anew.
type unit map[string][]string

// last is the value of a setting that holds one.
func (u unit) last(key string) string {
	if values := u[key]; len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

// words are the values of a setting that holds a list.
func (u unit) words(keys ...string) []string {
	var out []string
	for _, key := range keys {
		for _, value := range u[key] {
			out = append(out, strings.Fields(value)...)
		}
	}
	return out
}

// read adds a unit file, systemd.syntax(7).
func (u unit) read(content string) {
	section, rest := "", ""
	for line := range strings.Lines(text.Newlines(text.CutMark(content))) {
		line = text.Trim(line)
		if strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";") {
			continue // between two halves of a line as well
		}
		if half, more := strings.CutSuffix(line, `\`); more {
			rest += half + " "
			continue
		}
		line, rest = rest+line, ""
		if name, ok := strings.CutPrefix(line, "["); ok {
			section = strings.TrimSuffix(name, "]")
			continue
		}
		key, value, ok := strings.Cut(line, "=")
		key, value = section+"."+text.Trim(key), strings.ReplaceAll(text.Trim(value), "%%", "%")
		switch {
		case !ok:
		case value == "":
			delete(u, key)
		default:
			u[key] = append(u[key], value)
		}
	}
}

// unitName is the unit of a mount point, as systemd-escape --path writes it.
func unitName(point, suffix string) string {
	point = strings.Trim(path.Clean(point), "/")
	if point == "" {
		return "-" + suffix
	}
	var out strings.Builder
	for i, b := range []byte(point) {
		switch {
		case b == '/':
			out.WriteByte('-')
		case strings.IndexByte(plainLetters+":_.", b) < 0, b == '.' && i == 0:
			fmt.Fprintf(&out, `\x%02x`, b)
		default:
			out.WriteByte(b)
		}
	}
	return out.String() + suffix
}

// unitPoint is the mount point of a unit, and empty when no mount point has its name.
func unitPoint(name string) string {
	point, _ := strconv.Unquote(`"/` + strings.ReplaceAll(strings.TrimSuffix(name, ".mount"), "-", "/") + `"`)
	return point
}

// A tree is what is in the directories of units, by directory and in order: most names are in
// one of six. Of a directory that may not be read, nothing is known.
type tree struct {
	checks.Host
	names map[string][]string
}

func readTree(host checks.Host) tree {
	t := tree{host, map[string][]string{}}
	for _, dir := range unitDirs {
		if entries, err := fs.ReadDir(host.Files, dir); err == nil || errors.Is(err, fs.ErrNotExist) {
			t.names[dir] = []string{}
			for _, e := range entries {
				t.names[dir] = append(t.names[dir], e.Name())
			}
		}
	}
	return t
}

// has says whether a directory may have a file or directory of that name.
func (t tree) has(dir, name string) bool {
	names, known := t.names[dir]
	_, found := slices.BinarySearch(names, name)
	return found || !known
}

// file finds the file of a unit in the directories: the first wins. A mask is a
// link to /dev/null, or an empty file.
func (t tree) file(name string, dirs []string) (file, text string, err error) {
	names := []string{name}
	if at := strings.Index(name, "@"); at >= 0 {
		names = append(names, name[:at+1]+path.Ext(name)) // the template
	}
	for _, n := range names {
		for _, dir := range dirs {
			if !t.has(dir, n) {
				continue
			}
			file := path.Join("/", dir, n)
			target := follow(t.Host, file)
			if target == "/dev/null" {
				return file, "", nil
			}
			text, err := t.ReadFile(target)
			if !errors.Is(err, fs.ErrNotExist) {
				return file, strings.TrimSpace(text), err
			}
		}
	}
	return "", "", nil
}

// dropIns adds the settings of NAME.d/*.conf, and of those for all units of a type.
// A file of one name is read once, from the strongest directory. It returns the last.
func (t tree) dropIns(name string, u unit) (last string) {
	files := map[string]string{}
	for _, of := range []string{name, strings.TrimPrefix(path.Ext(name), ".")} {
		for _, dir := range unitDirs {
			if !t.has(dir, of+".d") {
				continue
			}
			found, _ := t.Glob(path.Join(dir, globSafe(of)+".d/*.conf")) // everybody may read them
			for _, f := range found {
				if files[path.Base(f)] == "" {
					files[path.Base(f)] = f
				}
			}
		}
	}
	for _, base := range slices.Sorted(maps.Keys(files)) {
		text, _ := t.ReadFile(follow(t.Host, "/"+files[base])) // one that may not be read changes nothing for systemd either
		u.read(text)
		last = "/" + files[base]
	}
	return last
}

// globSafe is a name of which a pattern matches only itself: \x2d stands in the
// names of units.
func globSafe(name string) string { return strings.ReplaceAll(name, `\`, `\\`) }

// A start is what the next boot starts.
type start struct {
	units map[string]bool
	paths []string // for which mounts are required
}

// boots are the targets that a boot reaches on every server. (rescue.target and
// emergency.target are no boot on which mail runs.)
var boots = []string{"sysinit.target", "basic.target", "local-fs.target", "remote-fs.target", "multi-user.target"}

// nextStart follows what units pull in, from default.target on.
func (t tree) nextStart() start {
	s := start{units: map[string]bool{}}
	todo := slices.Clone(boots)
	if file, _, _ := t.file("default.target", unitDirs); file == "" {
		todo = append(todo, "graphical.target")
	} else {
		todo = append(todo, path.Base(follow(t.Host, file)))
	}
	links := t.startLinks()
	for len(todo) > 0 && len(s.units) < mostUnits {
		name := todo[0]
		todo = todo[1:]
		if s.units[name] {
			continue
		}
		u := unit{}
		_, text, err := t.file(name, unitDirs)
		u.read(text)
		if text != "" && err == nil {
			t.dropIns(name, u)
		}
		s.units[name] = true
		todo = append(todo, links[name]...)
		todo = append(todo, u.words("Unit.Wants", "Unit.Requires", "Unit.BindsTo", "Unit.Upholds")...)
		s.paths = append(s.paths, u.words("Unit.RequiresMountsFor", "Service.WorkingDirectory", "Service.RootDirectory")...)
	}
	return s
}

// startLinks are the links of NAME.wants and NAME.requires, by NAME.
func (t tree) startLinks() map[string][]string {
	out := map[string][]string{}
	for _, dir := range unitDirs {
		for _, name := range t.names[dir] {
			kind := path.Ext(name)
			if !slices.Contains([]string{".wants", ".requires", ".upholds"}, kind) {
				continue
			}
			links, _ := fs.ReadDir(t.Files, path.Join(dir, name)) // everybody may read them
			for _, link := range links {
				by := strings.TrimSuffix(name, kind)
				out[by] = append(out[by], link.Name())
			}
		}
	}
	return out
}

// mounts says whether the mount at a point is started: by itself, or because
// something that is started needs what is below it.
func (s start) mounts(point string) bool {
	if s.units[unitName(point, ".mount")] {
		return true
	}
	below := unitName(point, "-")
	for name := range s.units {
		if strings.HasPrefix(name, below) && strings.HasSuffix(name, ".mount") {
			return true
		}
	}
	return slices.ContainsFunc(s.paths, func(p string) bool { return within(strings.TrimLeft(p, "-~"), point) })
}

// reached are the directories that the boot mounts or needs, and those above them.
func (s start) reached() map[string]bool {
	paths := slices.Clone(s.paths)
	for name := range s.units {
		if ext := path.Ext(name); ext == ".mount" || ext == ".automount" {
			paths = append(paths, unitPoint(strings.TrimSuffix(name, ext)+".mount"))
		}
	}
	out := map[string]bool{}
	for _, p := range paths {
		for dir := path.Clean(strings.TrimLeft(p, "-~")); !out[dir]; dir = path.Dir(dir) {
			out[dir] = true
		}
	}
	return out
}
