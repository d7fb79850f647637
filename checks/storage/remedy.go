package storage

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// fstabLine mounts what is mounted now.
func (v volume) fstabLine() string {
	options, check := "defaults", 0
	if v.bound() {
		return fmt.Sprintf("%s %s none bind 0 0", v.spec(), v.Mount.Point)
	}
	switch m := v.Mount; {
	case m.Type == "btrfs":
		options += ",subvol=" + m.Root
	case m.remote():
		options += ",_netdev"
	case strings.HasPrefix(m.Type, "ext"):
		check = 2
	}
	return fmt.Sprintf("%s %s %s %s 0 %d", v.spec(), v.Mount.Point, v.Mount.Type, options, check)
}

// listed adds it to fstab. Empty, and the catalogue speaks, where it would not be safe
// to paste; so with all that follow.
func (v volume) listed() string {
	if !checks.Plain(v.spec(), v.Mount.Point, v.Mount.Type, v.Mount.Root) {
		return ""
	}
	return "echo '" + v.fstabLine() + "' >> /etc/fstab\nsystemctl daemon-reload && findmnt --verify"
}

// spec names what is mounted by its UUID when that is known: /dev/sdb1 may be
// another disk after a reboot. A bind mount is named by its directory.
func (v volume) spec() string {
	switch {
	case v.bound():
		return v.Boot.Directory
	case v.Boot.UUID != "":
		return "UUID=" + v.Boot.UUID
	}
	return v.Mount.Source
}

// bound says whether it is, or is to be, a directory that is mounted a second time.
func (v volume) bound() bool {
	if e := v.Boot.entry(); e != nil {
		return e.bind()
	}
	return v.Mount.Root != "/" && v.Mount.Type != "btrfs"
}

// change puts another word in a field of the line of fstab, or in its place in the
// unit.
func (v volume) change(field int, key, to string) string {
	b := v.Boot
	switch {
	case !checks.Plain(to), b.Map != "" && !checks.Plain(b.Map):
		return ""
	case b.Unit != "":
		return dropIn(unitName(v.Mount.Point, ".mount"), key, to)
	case b.Map != "":
		return "vi " + b.Map + "\nsystemctl reload autofs"
	}
	return fmt.Sprintf(`sed -i -E '%ds|^(\s*(\S+\s+){%d})\S+|\1%s|' /etc/fstab`, b.Fstab.Line, field, to) + "\nsystemctl daemon-reload"
}

// replace puts an option in the place of each of some.
func (v volume) replace(with map[string]string) string {
	b := v.Boot
	options := slices.Clone(b.entry().Options)
	var edits, changed []string
	for i, o := range options {
		if to := with[o]; to != "" {
			options[i], changed = to, append(changed, o, to)
			edits = append(edits, fmt.Sprintf(`s!([[:space:],-])%s(,|[[:space:]]|$)!\1%s\2!`, o, to))
		}
	}
	edit := strings.Join(edits, "; ")
	switch {
	case !checks.Plain(changed...), b.Map != "" && !checks.Plain(b.Map):
		return ""
	case b.Map != "":
		return fmt.Sprintf("sed -i -E '%s' %s\nsystemctl reload autofs", edit, b.Map)
	case b.Unit != "":
		return dropIn(unitName(v.Mount.Point, ".mount"), "Options", strings.Join(options, ","))
	}
	return fmt.Sprintf("sed -i -E '%d{%s}' /etc/fstab\nsystemctl daemon-reload", b.Fstab.Line, edit)
}

// dropIn is a file that has the last word on a setting of a mount unit.
func dropIn(name, key, value string) string {
	if !checks.Plain(value) {
		return ""
	}
	dir := quoted("/etc/systemd/system/" + name + ".d")
	return fmt.Sprintf("mkdir -p %s\nprintf '[Mount]\\n%s=%s\\n' > %[1]s/zz-%[4]s.conf\nsystemctl daemon-reload", dir, key, value, strings.ToLower(key))
}

// quoted is the name of a unit in a command: a backslash is the only mark in it
// that a shell would take for something.
func quoted(unit string) string {
	if checks.Plain(unit) {
		return unit
	}
	return "'" + unit + "'"
}
