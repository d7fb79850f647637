package storage

import (
	"errors"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A mount is a line of /proc/self/mountinfo.
type mount struct {
	Device  string   `json:"device"` // "8:17", the same for every mount of one file system
	Root    string   `json:"root"`   // the directory of the file system that is mounted; a bind mount's is not "/"
	Point   string   `json:"point"`
	Type    string   `json:"type"`
	Source  string   `json:"source"`
	Options []string `json:"options"` // of the mount, then of the file system
}

// String is what mount(8) prints.
func (m mount) String() string {
	return m.Source + " on " + m.Point + " type " + m.Type + " (" + strings.Join(m.Options, ",") + ")"
}

func (m mount) inMemory() bool { return m.Type == "tmpfs" || m.Type == "ramfs" }

// remote says whether another machine, or a user program, serves the file system.
func (m mount) remote() bool {
	network := []string{"nfs", "nfs4", "cifs", "smb3", "9p", "ceph", "glusterfs", "ocfs2", "gfs2", "lustre", "afs"}
	return slices.Contains(network, m.Type) || strings.HasPrefix(m.Type, "fuse")
}

// fixed says whether free space means nothing: memory, images that are always
// full, and automount points with nothing mounted.
func (m mount) fixed() bool {
	return m.inMemory() || slices.Contains([]string{"squashfs", "iso9660", "erofs", "autofs"}, m.Type)
}

// disk says whether it is a whole file system on a disk of this machine.
func (m mount) disk() bool {
	return !m.fixed() && !m.remote() && m.Type != "overlay" &&
		(m.Root == "/" && strings.HasPrefix(m.Source, "/dev/") || m.Type == "btrfs" || m.Type == "zfs")
}

// readMounts reads those of this machine, of which one holds every path.
func readMounts(host checks.Host) ([]mount, error) {
	text, err := host.ReadFile("proc/self/mountinfo")
	if err != nil {
		return nil, err
	}
	mounts := parseMounts(text)
	if _, ok := holder(mounts, "/"); !ok {
		return nil, errors.New("/proc/self/mountinfo shows no mount of /")
	}
	return mounts, nil
}

// parseMounts reads proc_pid_mountinfo(5):
//
//	137 69 8:17 / /opt rw,noatime shared:7 - ext4 /dev/sdb1 rw,errors=remount-ro
func parseMounts(text string) []mount {
	var out []mount
	for line := range strings.Lines(text) {
		// Neither half can hold " - ": a space inside a name is written \040.
		left, right, ok := strings.Cut(line, " - ")
		f, g := strings.Fields(left), strings.Fields(right)
		if !ok || len(f) < 6 || len(g) < 2 {
			continue
		}
		options := strings.Split(f[5], ",")
		if len(g) > 2 {
			options = append(options, strings.Split(g[2], ",")...)
		}
		out = append(out, mount{
			Device: f[2], Root: unescape(f[3]), Point: unescape(f[4]),
			Type: g[0], Source: platform.RedactSource(unescape(g[1])), Options: neededOptions(g[0], distinct(options)),
		})
	}
	return out
}

// distinct drops duplicates, and "rw" beside "ro": either the mount or the file
// system makes it read-only.
func distinct(options []string) []string {
	readOnly := slices.Contains(options, "ro")
	var out []string
	for _, o := range options {
		if !slices.Contains(out, o) && (o != "rw" || !readOnly) {
			out = append(out, o)
		}
	}
	return out
}

var escaped = regexp.MustCompile(`\\[0-3][0-7]{2}`)

// unescape turns \040 into a space, as mountinfo and fstab write it.
func unescape(s string) string {
	return escaped.ReplaceAllStringFunc(s, func(code string) string {
		b, _ := strconv.ParseUint(code[1:], 8, 8) // it matched
		return string([]byte{byte(b)})
	})
}

// holder is the mount that holds a path: the deepest, and the last of those
// mounted over each other.
func holder(mounts []mount, name string) (mount, bool) {
	var best mount
	for _, m := range mounts {
		if within(name, m.Point) && len(m.Point) >= len(best.Point) {
			best = m
		}
	}
	return best, best.Point != ""
}

// within says whether a path is the directory or below it.
func within(name, dir string) bool {
	return name == dir || strings.HasPrefix(name, strings.TrimSuffix(dir, "/")+"/")
}

// mostLinks is how many symbolic links a path may take, as in Linux (path_resolution(7)).
const mostLinks = 40

// follow resolves the symbolic links of a path.
func follow(host checks.Host, name string) string {
	for range mostLinks {
		next := withoutLink(host, name)
		if next == name {
			break
		}
		name = next
	}
	return name
}

// withoutLink replaces the first directory of a path that is a link.
func withoutLink(host checks.Host, name string) string {
	for at := 1; at < len(name) && path.IsAbs(name); at++ {
		if at != len(name)-1 && name[at+1] != '/' {
			continue
		}
		dir, rest := name[:at+1], name[at+1:]
		if target, err := fs.ReadLink(host.Files, dir[1:]); err == nil {
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(dir), target)
			}
			return path.Join(target, rest)
		}
	}
	return name
}
