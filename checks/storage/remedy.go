package storage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// A remedy in this file is refused if a value is not safe to paste. Its fallback is advice, or the general remedy from
// the catalogue.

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
	if slices.Contains(mount.Options, "nodev") {
		options += ",nodev"
	}
	return fmt.Sprintf("%s %s %s %s 0 %d", v.preferredFstabSource(), mount.Point, mount.Type, options, fsckPass)
}

// addToFstabRemedy returns a remedy that adds the current mount to /etc/fstab.
func (v mountedVolume) addToFstabRemedy() checks.Remedy {
	if !shell.IsPlain(v.preferredFstabSource(), v.Mount.Point, v.Mount.Type, v.Mount.Root) {
		return nil
	}

	// Only the fstab line for /opt may be added automatically, by a playbook.
	// Any other disk may be attached only temporarily, and its line would then delay the boot.
	canAutomate := v.Mount.Point == optDir && v.hasStableFstabSource()
	remedy := checks.Fixf("If this disk will stay attached, add %s to /etc/fstab. The node will then wait for the disk at boot.", v.Mount.Point)
	remedy = changeConfig(remedy, addFstabEntry{Point: v.Mount.Point, Line: v.fstabLine()}, canAutomate)

	return remedy.Then(checks.Fixf("Then check /etc/fstab for errors.").InspectHere("findmnt --verify"))
}

// The values of the parameter canAutomate. A change is made by hand if it needs a decision, such as which disk is right.
const (
	byPlaybook = true
	byHand     = false
)

// changeConfig returns the remedy followed by an action on fstab or a unit, and the reload that makes systemd notice it.
func changeConfig(remedy checks.Remedy, action checks.AutomatableAction, canAutomate bool) checks.Remedy {
	if canAutomate && len(action.Automation().Tasks) > 0 {
		return remedy.Automate(action).Automate(fix.ReloadSystemd{})
	}
	return remedy.Do(action).Do(fix.ReloadSystemd{})
}

// A mountSetting is one value in the configuration of a mount.
type mountSetting struct {
	// name is the word for the value in a sentence.
	name string
	// unitKey is its key in a mount unit.
	unitKey string
	// fstabField is its position in a line of fstab, counted from 0.
	fstabField int
}

var (
	deviceSetting  = mountSetting{name: "device", unitKey: "What", fstabField: 0}
	pointSetting   = mountSetting{name: "mount point", unitKey: "Where", fstabField: 1}
	typeSetting    = mountSetting{name: "type", unitKey: "Type", fstabField: 2}
	optionsSetting = mountSetting{name: "options", unitKey: "Options", fstabField: 3}
)

// changeSettingRemedy returns a remedy that changes a value in the volume's configuration.
// An autofs map gets only advice, because it serves other mounts too.
func (v mountedVolume) changeSettingRemedy(setting mountSetting, value string, canAutomate bool) checks.Remedy {
	advice := checks.Fixf("Correct the %s of %s in %s.", setting.name, v.Mount.Point, v.Boot.configFilePath())

	switch {
	case v.Boot.AutofsMap != "":
		return checks.Fixf("Set the %s of %s to %s in %s, and then reload autofs.",
			setting.name, v.Mount.Point, value, v.Boot.AutofsMap).Or(advice)

	case v.Boot.Unit != "":
		// The drop-in's name begins with "zz-", so that systemd reads it last.
		dropIn := fix.WriteFile{
			Path: fmt.Sprintf("/etc/systemd/system/%s.d/zz-%s.conf",
				pathToUnitName(v.Mount.Point, ".mount"), strings.ToLower(setting.unitKey)),
			Lines:           []string{"[Mount]", setting.unitKey + "=" + value},
			CreateDirectory: true,
		}
		sentence := checks.Fixf("Set %s=%s in the unit that mounts %s.", setting.unitKey, value, v.Mount.Point)
		return changeConfig(sentence, dropIn, canAutomate).Or(advice)
	}

	entry := v.Boot.Fstab
	fields := []string{entry.Spec, cmp.Or(entry.WrittenPoint, v.Mount.Point), entry.Type, strings.Join(entry.Options, ",")}
	sentence := checks.Fixf("In /etc/fstab, set the %s of %s to %s.", setting.name, v.Mount.Point, value)
	return changeConfig(sentence, setFstabField{Fields: fields, Index: setting.fstabField, Value: value}, canAutomate).Or(advice)
}

// correctDeviceRemedy returns a remedy that replaces an unusable device name with the device that is mounted now.
func (v mountedVolume) correctDeviceRemedy() checks.Remedy {
	return v.changeSettingRemedy(deviceSetting, v.preferredFstabSource(), v.hasStableFstabSource())
}

// replaceOptionsRemedy returns a remedy that replaces mount options in the volume's configuration.
// replacements maps an old option to its new one.
func (v mountedVolume) replaceOptionsRemedy(replacements map[string]string, canAutomate bool) checks.Remedy {
	options := xslices.Map(v.Boot.effectiveEntry().Options, func(option string) string {
		return cmp.Or(replacements[option], option)
	})
	return v.changeSettingRemedy(optionsSetting, strings.Join(options, ","), canAutomate)
}

// unmaskRemedy returns a remedy that unmasks the unit of a mount point. The suffix is ".mount" or ".automount".
func unmaskRemedy(point, suffix string) checks.Remedy {
	return checks.Fixf("If the unit that mounts %s no longer needs to be masked, unmask it.", point).
		RunHere("systemctl unmask %s", quotedUnitName(point, suffix))
}

// mountIfEmptyRemedy returns a remedy that mounts a configured file system, unless that would hide files.
func mountIfEmptyRemedy(point string) checks.Remedy {
	return checks.Fixf("Move any files in %s to another directory, then mount the file system.", point).
		InspectHere("ls -A %s", point).
		RunHere("%s", shell.Join(" &&\n", requireEmpty(point), shell.Commandf("mount %s", point)))
}

// attachDiskRemedy returns the remedy for a mount whose configured disk does not exist.
func attachDiskRemedy(point string, boot nextBootMount) checks.Remedy {
	return checks.Fixf("Attach the disk, or correct the device name in %s.", boot.configFilePath()).InspectHere("lsblk -f").
		Then(mountIfEmptyRemedy(point))
}

// requireEmpty returns a guard that stops unless the directory is empty.
func requireEmpty(dir string) shell.Command {
	return safecmd.Require(shell.Commandf(`test -z "$(ls -A %s)"`, dir), "%s is not empty", dir)
}

// replaceFilesystemRemedy returns the remedy for a file system whose type cannot hold Carbonio.
// It has no command that formats, because that would erase the disk.
func replaceFilesystemRemedy(point string) checks.Remedy {
	return checks.Fixf("Format the disk for %s with ext4 or XFS, and correct its line in /etc/fstab. Formatting erases "+
		"the disk, so copy its files first.", point).
		InspectHere("ls -A %s", point)
}

// quotedUnitName returns the name of a mount point's unit as one word. The name may have escapes such as \x2d.
func quotedUnitName(point, suffix string) shell.Command {
	if !shell.IsHarmless(point) {
		return shell.Refused
	}
	return shell.Quote(pathToUnitName(point, suffix))
}
