package storage

import (
	"cmp"
	"fmt"
	"regexp"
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
func (v volume) listed() checks.Remedy {
	if !checks.IsShellSafe(v.spec(), v.Mount.Point, v.Mount.Type, v.Mount.Root) {
		return nil
	}
	add := checks.RunHere(fmt.Sprintf(`! mountpoint -q %s || findmnt --fstab -M %[1]s || printf '\n%%s\n' '%s' >> /etc/fstab`, v.Mount.Point, v.fstabLine()) + reload)
	if v.Mount.Point == optDir && v.lasts() { // another disk may be there for a day, and would then hold up the boot
		add = add.Automatable("cat " + fstabFile)
	}
	return add.Then(checks.RunHere("findmnt --verify").Repeatable())
}

const reload = "\nsystemctl daemon-reload"

// lasts says whether its spec is certain to name the same after a reboot.
func (v volume) lasts() bool { return v.bound() || v.Boot.UUID != "" }

// mend leaves a change of fstab or of the unit to a playbook. A map of autofs serves other mounts too.
func (v volume) mend(change string) checks.Remedy {
	switch {
	case v.Boot.Map != "":
		return checks.RunHere(change)
	case v.Boot.Unit != "":
		return checks.RunHere(change).Automatable("cat " + v.dropIns() + "/*")
	}
	return checks.RunHere(change).Automatable("cat " + fstabFile)
}

// rename names what is mounted now, in place of something that cannot be mounted.
func (v volume) rename() checks.Remedy {
	change := v.change(0, "What", v.spec())
	if !v.lasts() {
		return checks.RunHere(change)
	}
	return v.mend(change)
}

// edit runs a script of sed on its line of fstab, wherever that is by then.
func (v volume) edit(script string) string {
	e := v.Boot.Fstab
	spec, point := `[^#[:space:]]\S*`, cmp.Or(e.Written, v.Mount.Point)
	if !checks.IsShellSafe(point) {
		return ""
	}
	if checks.IsShellSafe(e.Spec) {
		spec = regexp.QuoteMeta(e.Spec)
	}
	return fmt.Sprintf(`sed -i -E '\!^\s*%s\s+%s(\s|$)!{%s}' /etc/fstab`, spec, regexp.QuoteMeta(point), script) + reload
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
	case !checks.IsShellSafe(to), b.Map != "" && !checks.IsShellSafe(b.Map):
		return ""
	case b.Unit != "":
		return v.dropIn(key, to)
	case b.Map != "":
		return "vi " + b.Map + "\nsystemctl reload autofs"
	}
	return v.edit(fmt.Sprintf(`s|^(\s*(\S+\s+){%d})\S+|\1%s|`, field, to))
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
	case !checks.IsShellSafe(changed...), b.Map != "" && !checks.IsShellSafe(b.Map):
		return ""
	case b.Map != "":
		return fmt.Sprintf("sed -i -E '%s' %s\nsystemctl reload autofs", edit, b.Map)
	case b.Unit != "":
		return v.dropIn("Options", strings.Join(options, ","))
	}
	return v.edit(edit)
}

// dropIn is a file that has the last word on a setting of a mount unit.
func (v volume) dropIn(key, value string) string {
	if !checks.IsShellSafe(value, strings.ReplaceAll(v.Boot.Unit, `\`, "")) {
		return ""
	}
	return fmt.Sprintf(`[ ! -e %s ] || { mkdir -p %s; printf '[Mount]\n%s=%s\n' > %[2]s/zz-%[5]s.conf; }`,
		quoted(v.Boot.Unit), v.dropIns(), key, value, strings.ToLower(key)) + reload
}

func (v volume) dropIns() string {
	return quoted("/etc/systemd/system/" + unitName(v.Mount.Point, ".mount") + ".d")
}

// remount changes options until the next boot. What is read-only may be so after an error.
func remount(point, options string) checks.Remedy {
	fix := checks.RunHere(fmt.Sprintf("! mountpoint -q %s || mount -o remount,%s %[1]s", point, options))
	if strings.Contains(options, "rw") {
		return fix
	}
	return fix.Automatable("findmnt -no OPTIONS " + point)
}

// quoted is the name of a unit in a command: a backslash is the only mark in it
// that a shell would take for something.
func quoted(unit string) string {
	if checks.IsShellSafe(unit) {
		return unit
	}
	return "'" + unit + "'"
}
