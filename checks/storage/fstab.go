package storage

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// An entry says what is mounted, and how: a line of fstab(5), or a mount unit.
type entry struct {
	Spec    string   `json:"spec"` // "UUID=…", "/dev/sdb1", "nas:/mail"
	Type    string   `json:"type"`
	Options []string `json:"options"`
	Line    int      `json:"line,omitempty"`    // of /etc/fstab
	Written string   `json:"written,omitempty"` // the mount point, where fstab spells it otherwise: "/opt/", or a link
	point   string
}

// fstabEscapes are those that getmntent(3) knows, which reads fstab for systemd.
var fstabEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`, `\\`, `\`)

// parseFstab reads fstab(5) as systemd-fstab-generator does. Of two lines for one
// mount point, systemd takes the first (mount -a the last).
func parseFstab(text string, follow func(string) string) []entry {
	var out []entry
	n, known := 0, map[string]bool{}
	for line := range strings.Lines(text) {
		n++
		f := strings.FieldsFunc(strings.TrimRight(line, "\r\n"), func(r rune) bool { return r == ' ' || r == '\t' })
		if len(f) < 2 || strings.HasPrefix(f[0], "#") {
			continue
		}
		f = append(f, "", "")
		for i, field := range f {
			f[i] = fstabEscapes.Replace(field)
		}
		point := follow(path.Clean(f[1]))
		if !path.IsAbs(f[1]) || known[point] || f[2] == "swap" || f[2] == "autofs" {
			continue
		}
		known[point] = true
		e := entry{Spec: f[0], Type: f[2], Options: splitOptions(f[3]), Line: n, point: point}
		if f[1] != point {
			e.Written = f[1]
		}
		out = append(out, e.needed())
	}
	return out
}

// needed is the entry without the login to another machine.
func (e entry) needed() entry {
	if !strings.HasPrefix(node(e.Spec), "/dev/") { // the label of a disk may look like a login
		e.Spec = platform.RedactSource(e.Spec)
	}
	e.Options = neededOptions(e.Type, e.Options)
	return e
}

// withoutLogin are the types of file systems whose options never hold a credential.
var withoutLogin = []string{"", "auto", "none", "ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "tmpfs", "overlay", "autofs", "nfs", "nfs4"}

// neededOptions leaves out the values that no judge reads, where one of them may be a credential.
func neededOptions(fstype string, options []string) []string {
	if slices.Contains(withoutLogin, fstype) {
		return options
	}
	out := slices.Clone(options)
	for i, o := range out {
		if name, _, valued := strings.Cut(o, "="); valued && name != "comment" && !strings.HasPrefix(name, "x-systemd.") {
			out[i] = name + "=" + platform.Redacted
		}
	}
	return out
}

func splitOptions(list string) []string {
	if list == "" {
		return nil
	}
	options := strings.Split(list, ",")
	for i, o := range options {
		options[i] = text.Trim(o)
	}
	return options
}

// tags are what mount(8) takes instead of a device, and the directory in which
// udev has a link of that name.
var tags = map[string]string{
	"UUID": "by-uuid", "LABEL": "by-label", "PARTUUID": "by-partuuid", "PARTLABEL": "by-partlabel", "ID": "by-id",
}

// node is the device file that a tag stands for; anything else is itself.
func node(spec string) string {
	tag, value, _ := strings.Cut(spec, "=")
	by, known := tags[tag]
	if !known {
		return spec
	}
	if n := len(value); n > 1 && (value[0] == '"' || value[0] == '\'') && value[n-1] == value[0] {
		value = value[1 : n-1]
	}
	return "/dev/disk/" + by + "/" + encodeName(value)
}

// encodeName writes a label as udev names its link: "mail data" is mail\x20data
// (libudev, udev_util_encode_string).
func encodeName(s string) string {
	var out strings.Builder
	for _, r := range s {
		switch {
		case r == utf8.RuneError, r < utf8.RuneSelf && !strings.ContainsRune(plainLetters+"#+-.:=@_", r):
			fmt.Fprintf(&out, `\x%02x`, r)
		default:
			out.WriteRune(r)
		}
	}
	return out.String()
}

const plainLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

// has says whether an option is given, with whatever value.
func (e entry) has(option string) bool {
	return slices.ContainsFunc(e.Options, func(o string) bool { return o == option || strings.HasPrefix(o, option+"=") })
}

// last says whether, of an option and its opposite, the first is the last given.
func (e entry) last(option, opposite string) bool {
	for _, o := range slices.Backward(e.Options) {
		if o == option || o == opposite {
			return o == option
		}
	}
	return false
}

// bind says whether it mounts a directory a second time.
func (e entry) bind() bool {
	return (e.has("bind") || e.has("rbind")) && !strings.HasPrefix(node(e.Spec), "/dev/")
}

// automount says whether it is mounted on the first access.
func (e entry) automount() bool {
	return e.has("x-systemd.automount") || slices.Contains(e.Options, "comment=systemd.automount")
}

// targets are the units that start the mount of a line of fstab.
func (e entry) targets() []string {
	var out []string
	for _, o := range e.Options {
		for _, by := range []string{"x-systemd.wanted-by=", "x-systemd.required-by="} {
			if unit, ok := strings.CutPrefix(o, by); ok {
				out = append(out, unit)
			}
		}
	}
	if len(out) == 0 && !e.last("noauto", "auto") {
		out = []string{"local-fs.target"}
	}
	return out
}

// forbids lists which of ro, noexec and nosuid hold for a mount with these options:
// user, users, group and owner imply some (mount(8)), and the last word counts.
func (e entry) forbids() []string {
	holds := map[string]bool{}
	for _, o := range e.Options {
		switch o {
		case "ro", "rw":
			holds["ro"] = o == "ro"
		case "exec", "noexec":
			holds["noexec"] = o == "noexec"
		case "suid", "nosuid":
			holds["nosuid"] = o == "nosuid"
		case "user", "users":
			holds["noexec"], holds["nosuid"] = true, true
		case "group", "owner":
			holds["nosuid"] = true
		}
	}
	return slices.DeleteFunc([]string{"ro", "noexec", "nosuid"}, func(o string) bool { return !holds[o] })
}
