package storage

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// The functions in this file return an empty command or remedy if a value is not safe to paste into a shell.
// The finding then shows the general remedy from the catalogue.

// daemonReloadLine is appended to a command that changes fstab or a unit, so that systemd notices the change.
const daemonReloadLine = "\nsystemctl daemon-reload"

// These are the positions of two fields in a line of fstab, counted from 0.
const (
	fstabDeviceField = 0
	fstabTypeField   = 2
)

// preferredFstabSource returns the best name for the mounted file system in fstab. That is its UUID if known, because
// /dev/sdb1 may be another disk after a reboot. For a bind mount it is the source directory.
func (v mountedVolume) preferredFstabSource() string {
	switch {
	case v.isBindMount():
		return v.Boot.BindSource
	case v.Boot.UUID != "":
		return "UUID=" + v.Boot.UUID
	}
	return v.Mount.Source
}

// hasStableFstabSource reports whether preferredFstabSource is certain to name the same file system after a reboot.
func (v mountedVolume) hasStableFstabSource() bool { return v.isBindMount() || v.Boot.UUID != "" }

// isBindMount reports whether the volume is configured as a bind mount. For a volume without a configuration, it
// reports whether the current mount looks like a bind mount.
func (v mountedVolume) isBindMount() bool {
	if entry := v.Boot.effectiveEntry(); entry != nil {
		return entry.isBind()
	}
	return v.Mount.Root != "/" && v.Mount.Type != "btrfs"
}

// fstabLine returns a line for /etc/fstab that reproduces the current mount.
func (v mountedVolume) fstabLine() string {
	mount := v.Mount
	if v.isBindMount() {
		return fmt.Sprintf("%s %s none bind 0 0", v.preferredFstabSource(), mount.Point)
	}

	options := "defaults"
	fsckPass := 0
	switch {
	case mount.Type == "btrfs":
		options += ",subvol=" + mount.Root
	case mount.isRemote():
		options += ",_netdev"
	case strings.HasPrefix(mount.Type, "ext"):
		fsckPass = 2
	}
	return fmt.Sprintf("%s %s %s %s 0 %d", v.preferredFstabSource(), mount.Point, mount.Type, options, fsckPass)
}

// addToFstabRemedy returns a remedy that adds the current mount to /etc/fstab.
func (v mountedVolume) addToFstabRemedy() checks.Remedy {
	if !checks.IsShellSafe(v.preferredFstabSource(), v.Mount.Point, v.Mount.Type, v.Mount.Root) {
		return nil
	}

	command := fmt.Sprintf(`! mountpoint -q %s || findmnt --fstab -M %[1]s || printf '\n%%s\n' '%s' >> /etc/fstab`,
		v.Mount.Point, v.fstabLine())
	remedy := checks.RunHere(command + daemonReloadLine)

	// Only the fstab line for /opt may be added automatically, by a playbook.
	// Any other disk may be attached only temporarily, and its line would then delay the boot.
	if v.Mount.Point == optDir && v.hasStableFstabSource() {
		remedy = remedy.Automatable("cat " + fstabPath)
	}
	return remedy.Then(checks.RunHere("findmnt --verify").Repeatable())
}

// configChangeRemedy returns a remedy that runs command, which edits the volume's configuration.
// A playbook may apply a change to fstab or a unit, but not to an autofs map, because a map serves other mounts too.
func (v mountedVolume) configChangeRemedy(command string) checks.Remedy {
	switch {
	case v.Boot.AutofsMap != "":
		return checks.RunHere(command)
	case v.Boot.Unit != "":
		return checks.RunHere(command).Automatable("cat " + v.quotedDropInDir() + "/*")
	}
	return checks.RunHere(command).Automatable("cat " + fstabPath)
}

// correctDeviceRemedy returns a remedy that replaces an unusable device name with the device that is mounted now.
func (v mountedVolume) correctDeviceRemedy() checks.Remedy {
	command := v.setMountFieldCommand(fstabDeviceField, "What", v.preferredFstabSource())
	if !v.hasStableFstabSource() {
		return checks.RunHere(command)
	}
	return v.configChangeRemedy(command)
}

// editFstabLineCommand returns a command that runs a sed script on the volume's line in fstab.
// The command finds the line by its content, because the line number may have changed before the command runs.
func (v mountedVolume) editFstabLineCommand(script string) string {
	entry := v.Boot.Fstab

	point := cmp.Or(entry.WrittenPoint, v.Mount.Point)
	if !checks.IsShellSafe(point) {
		return ""
	}

	specPattern := `[^#[:space:]]\S*`
	if checks.IsShellSafe(entry.Spec) {
		specPattern = regexp.QuoteMeta(entry.Spec)
	}

	command := fmt.Sprintf(`sed -i -E '\!^\s*%s\s+%s(\s|$)!{%s}' /etc/fstab`, specPattern, regexp.QuoteMeta(point), script)
	return command + daemonReloadLine
}

// setMountFieldCommand returns a command that sets a value in the volume's configuration.
// fstabField is the value's position in a line of fstab, and unitKey is the name of the same value in a mount unit.
func (v mountedVolume) setMountFieldCommand(fstabField int, unitKey, value string) string {
	switch {
	case !checks.IsShellSafe(value), v.hasUnsafeAutofsMapPath():
		return ""
	case v.Boot.Unit != "":
		return v.writeDropInCommand(unitKey, value)
	case v.Boot.AutofsMap != "":
		return "vi " + v.Boot.AutofsMap + "\nsystemctl reload autofs"
	}
	return v.editFstabLineCommand(fmt.Sprintf(`s|^(\s*(\S+\s+){%d})\S+|\1%s|`, fstabField, value))
}

// hasUnsafeAutofsMapPath reports whether the volume has an autofs map whose path is not safe to paste into a shell.
func (v mountedVolume) hasUnsafeAutofsMapPath() bool {
	return v.Boot.AutofsMap != "" && !checks.IsShellSafe(v.Boot.AutofsMap)
}

// replaceOptionsCommand returns a command that replaces mount options in the volume's configuration.
// replacements maps an old option to its new one.
func (v mountedVolume) replaceOptionsCommand(replacements map[string]string) string {
	options := slices.Clone(v.Boot.effectiveEntry().Options)

	var substitutions, pastedValues []string
	for i, option := range options {
		replacement := replacements[option]
		if replacement == "" {
			continue
		}

		options[i] = replacement
		pastedValues = append(pastedValues, option, replacement)
		substitutions = append(substitutions,
			fmt.Sprintf(`s!([[:space:],-])%s(,|[[:space:]]|$)!\1%s\2!`, option, replacement))
	}
	script := strings.Join(substitutions, "; ")

	switch {
	case !checks.IsShellSafe(pastedValues...), v.hasUnsafeAutofsMapPath():
		return ""
	case v.Boot.AutofsMap != "":
		return fmt.Sprintf("sed -i -E '%s' %s\nsystemctl reload autofs", script, v.Boot.AutofsMap)
	case v.Boot.Unit != "":
		return v.writeDropInCommand("Options", strings.Join(options, ","))
	}
	return v.editFstabLineCommand(script)
}

// writeDropInCommand returns a command that overrides one setting of the volume's mount unit with a drop-in.
// The drop-in's name begins with "zz-", so that systemd reads it last.
func (v mountedVolume) writeDropInCommand(key, value string) string {
	if !checks.IsShellSafe(value, strings.ReplaceAll(v.Boot.Unit, `\`, "")) {
		return ""
	}

	command := fmt.Sprintf(`[ ! -e %s ] || { mkdir -p %s; printf '[Mount]\n%s=%s\n' > %[2]s/zz-%[5]s.conf; }`,
		quoteUnitName(v.Boot.Unit), v.quotedDropInDir(), key, value, strings.ToLower(key))
	return command + daemonReloadLine
}

func (v mountedVolume) quotedDropInDir() string {
	return quoteUnitName("/etc/systemd/system/" + pathToUnitName(v.Mount.Point, ".mount") + ".d")
}

// reformatOptCommand returns the commands that format the disk of /opt with ext4, if its file system is unsuitable.
func (l mountLayout) reformatOptCommand() string {
	device, fsType := l.OptMount.Source, l.OptMount.Type
	if !strings.HasPrefix(device, "/dev/") || !checks.IsShellSafe(device) || unsuitableFilesystems[fsType] == "" {
		return ""
	}

	deleteOldLine := ""
	if l.OptBoot.Fstab != nil {
		deleteOldLine = l.optVolume().editFstabLineCommand("d") + "\n"
	}

	return fmt.Sprintf(
		"if findmnt -t %s -S %s -M /opt && umount /opt && mkfs.ext4 %[2]s; then     # it deletes what is there: copy that first\n"+
			"%secho \"UUID=$(blkid -s UUID -o value %[2]s) /opt ext4 defaults 0 2\" >> /etc/fstab\n"+
			"systemctl daemon-reload && mount /opt; fi",
		fsType, device, deleteOldLine)
}

// remountRemedy returns a remedy that changes a mount's options until the next boot.
// A playbook must not remount read-write, because the kernel may have made the file system read-only after an error.
func remountRemedy(point, options string) checks.Remedy {
	remedy := checks.RunHere(fmt.Sprintf("! mountpoint -q %s || mount -o remount,%s %[1]s", point, options))
	if strings.Contains(options, "rw") {
		return remedy
	}
	return remedy.Automatable("findmnt -no OPTIONS " + point)
}

// quoteUnitName returns a unit's name or path, quoted for a shell if necessary.
// The backslash is the only character in a unit name that is special to a shell.
func quoteUnitName(unit string) string {
	if checks.IsShellSafe(unit) {
		return unit
	}
	return "'" + unit + "'"
}
