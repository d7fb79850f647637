package storage

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/platform/text"
)

// responsibleCheck returns the check that reports on the volume.
func (v mountedVolume) responsibleCheck() *checks.Check {
	if v.Mount.Point == optDir {
		return optMountCheck
	}
	return dataDisksCheck
}

// judgeMountAfterReboot returns the finding on whether a mount comes back unchanged after a reboot.
// In a container, a mount that none of the container's files configures is assumed to be provided by the container's
// host.
func (l mountLayout) judgeMountAfterReboot(volume mountedVolume) checks.Finding {
	check := volume.responsibleCheck()
	point, source := volume.Mount.Point, volume.Mount.Source
	boot, entry := volume.Boot, volume.Boot.effectiveEntry()
	isConfigured := entry != nil || boot.Unit != ""

	switch {
	case boot.Fault != "":
		return l.judgeUnitFault(volume)

	case l.InContainer && !isConfigured:
		return check.Skip(l, point, "this node is a container, so the container's host controls whether %s is mounted "+
			"after a reboot", point)

	case boot.Flaw != text.EncodingProblem{}:
		return l.judgeFstabEncodingFlaw(volume)

	case entry != nil && entry.hasInvalidDevice():
		return l.judgeInvalidDevice(volume)

	case boot.DiskMissing:
		return check.Fail(l, point,
			"%s mounts %s from %s, but that device does not exist, so the next boot will time out waiting for it",
			boot.configFilePath(), point, entry.Spec).
			Got("%s", entry.Spec).
			Want("%s", volume.preferredFstabSource()).
			WithRemedy(volume.correctDeviceRemedy())

	case isConfigured && !boot.isMountedAfterBoot():
		return l.judgeNotMountedAtBoot(volume)

	case entry != nil:
		return l.compareWithBootEntry(volume)

	case boot.Enabled:
		return check.Pass(l, point, "%s is a separate volume (%s) and is mounted at boot by %s", point, source, boot.Unit)

	case volume.Mount.Type == "zfs":
		return check.Pass(l, point, "%s is a separate volume (%s) and is mounted at boot by ZFS", point, source)

	case boot.ReadErr != checks.ProbeError{}:
		return check.Unknown(l, point,
			"could not check whether %s is mounted at boot because %s", point, boot.ReadErr)

	case volume.isBindMount() && boot.BindSource == "":
		remedy := checks.Fixf("Add the bind mount to /etc/fstab. The following command shows the mount's source "+
			"directory in brackets.").
			InspectHere("findmnt -o SOURCE %s", point)
		return check.Fail(l, point, "the bind mount %s is not in /etc/fstab, so it will be missing after a reboot", point).
			Got("%s", volume.Mount).
			Want("DIRECTORY %s none bind 0 0", point).
			WithRemedy(remedy)
	}

	return check.Fail(l, point, "%s is not in /etc/fstab, so it will not be mounted after a reboot", point).
		Got("%s", volume.Mount).
		Want("%s", volume.fstabLine()).
		WithRemedy(volume.addToFstabRemedy())
}

// judgeUnitFault returns the failure for a mount unit that systemd will not start.
// A correct line in fstab does not help, because the unit file overrides that line.
func (l mountLayout) judgeUnitFault(volume mountedVolume) checks.Finding {
	check := volume.responsibleCheck()
	point, boot := volume.Mount.Point, volume.Boot

	switch boot.Fault {
	case unitFaultWrongMountPoint:
		return check.Fail(l, point,
			"the mount point in %s does not match the unit's name, so systemd will not mount %s", boot.Unit, point).
			Want("Where=%s", point).
			WithRemedy(volume.changeSettingRemedy(pointSetting, point, byPlaybook))

	case unitFaultNoDevice:
		return check.Fail(l, point, "%s does not specify a device, so systemd will not mount %s", boot.Unit, point).
			Want("What=%s", volume.preferredFstabSource()).
			WithRemedy(volume.changeSettingRemedy(deviceSetting, volume.preferredFstabSource(), byHand))
	}

	unit := pathToUnitName(point, ".mount")
	remedy := unmaskRemedy(point, ".mount")
	if boot.Fstab == nil {
		remedy = remedy.Then(volume.addToFstabRemedy())
	}
	return check.Fail(l, point, "%s is masked, so %s will not be mounted at boot", unit, point).
		Got("%s", boot.Unit).
		Want("an unmasked unit").
		WithRemedy(remedy)
}

// judgeFstabEncodingFlaw returns the failure for a line in fstab that an invisible character or a wrong encoding
// corrupts.
func (l mountLayout) judgeFstabEncodingFlaw(volume mountedVolume) checks.Finding {
	point, flaw := volume.Mount.Point, volume.Boot.Flaw
	repair := fix.RepairEncoding{Path: fstabPath, Problem: flaw, Key: point}
	remedy := changeConfig(repair.Advice(), repair, byPlaybook)
	return volume.responsibleCheck().Fail(l, point, "%s", flaw.DescribeMisreading(fstabPath, "the next boot")).WithRemedy(remedy)
}

// judgeInvalidDevice returns the failure for an entry whose first field cannot be the name of a device.
func (l mountLayout) judgeInvalidDevice(volume mountedVolume) checks.Finding {
	point, spec := volume.Mount.Point, volume.Boot.effectiveEntry().Spec

	finding := volume.responsibleCheck().Fail(l, point,
		"%s mounts %s from %s, which is not a device, so the mount will fail at the next boot",
		volume.Boot.configFilePath(), point, spec)
	if strings.HasPrefix(spec, ";") {
		finding = finding.WithEvidence("note", "a comment must start with #, not with a semicolon")
	}
	return finding.Got("%s", spec).Want("%s", volume.preferredFstabSource()).WithRemedy(volume.correctDeviceRemedy())
}

// judgeNotMountedAtBoot returns the failure for a mount that is configured but that nothing starts at boot.
func (l mountLayout) judgeNotMountedAtBoot(volume mountedVolume) checks.Finding {
	check := volume.responsibleCheck()
	point, boot := volume.Mount.Point, volume.Boot

	enableMount := checks.Fixf("Configure %s to be mounted at boot.", point).Automate(mountAtBoot{Point: point})

	switch {
	case boot.AutofsMap != "":
		enableAutofs := checks.Fixf("Enable autofs so that it starts at boot.").Automate(fix.EnableUnit{Unit: "autofs"})
		return check.Fail(l, point, "%s is mounted by autofs (%s), but autofs is not enabled at boot", point, boot.AutofsMap).
			WithRemedy(enableAutofs)

	case boot.Unit != "":
		return check.Fail(l, point, "%s is not enabled, so %s will not be mounted at boot", boot.Unit, point).
			WithRemedy(enableMount)

	case boot.Fstab.isAutomount():
		automountUnit := pathToUnitName(point, ".automount")
		return check.Fail(l, point, "%s is masked, so %s will not be mounted after a reboot", automountUnit, point).
			WithRemedy(unmaskRemedy(point, ".automount"))

	case boot.Fstab.isNoAuto():
		return check.Fail(l, point, "%s has the option noauto in /etc/fstab, so it will not be mounted at boot", point).
			Got("%s", strings.Join(boot.Fstab.Options, ",")).
			Want("auto").
			WithRemedy(volume.replaceOptionsRemedy(map[string]string{"noauto": "auto"}, byPlaybook))
	}

	return check.Fail(l, point,
		"/etc/fstab mounts %s only when %s starts, which does not happen at boot",
		point, strings.Join(boot.Fstab.unitsThatStartMount(), " or ")).
		Got("%s", strings.Join(boot.Fstab.Options, ",")).
		WithRemedy(enableMount)
}

// compareWithBootEntry returns the finding on whether the next boot mounts the same device, file system type and
// subvolume that are mounted now.
func (l mountLayout) compareWithBootEntry(volume mountedVolume) checks.Finding {
	check := volume.responsibleCheck()
	mount, point := volume.Mount, volume.Mount.Point
	boot, entry := volume.Boot, volume.Boot.effectiveEntry()
	file := boot.configFilePath()
	wrongSubvolume := entry.mismatchedSubvolumeOption(mount)

	switch {
	case mount.Type == "autofs":
		return check.Unknown(l, point, "nothing is mounted on the automount point %s yet", point)

	case boot.BootDevice != "" && boot.CurrentDevice != "" && boot.BootDevice != boot.CurrentDevice:
		bootDevice := entry.Spec
		if bootDevice != boot.BootDevice {
			bootDevice += ", which is " + boot.BootDevice
		}
		return check.Fail(l, point,
			"according to %s, %s will be mounted on %s at the next boot, but %s is mounted there now", file, entry.Spec, point, mount.Source).
			Got("%s", bootDevice).
			Want("%s", volume.preferredFstabSource()).
			WithRemedy(volume.changeSettingRemedy(deviceSetting, volume.preferredFstabSource(), byHand))

	case !entry.acceptsFilesystemType(mount.Type):
		return check.Fail(l, point, "according to %s, %s will be mounted as %s at the next boot, but its file "+
			"system type is %s", file, point, entry.Type, mount.Type).
			Got("%s", entry.Type).
			Want("%s", mount.Type).
			WithRemedy(volume.changeSettingRemedy(typeSetting, mount.Type, byPlaybook))

	case wrongSubvolume != "":
		remedy := volume.replaceOptionsRemedy(map[string]string{wrongSubvolume: "subvol=" + mount.Root}, byHand)
		return check.Fail(l, point,
			"%s uses the subvolume %s now, but %s specifies a different one for the next boot", point, mount.Root, file).
			Got("%s", wrongSubvolume).
			Want("subvol=%s", mount.Root).
			WithRemedy(remedy)

	case boot.Automount && !boot.Enabled, boot.AutofsMap != "":
		return check.Pass(l, point,
			"%s is a separate volume (%s) and is mounted on first access, as set in %s", point, mount.Source, file)

	case boot.Unit != "":
		return check.Pass(l, point, "%s is a separate volume (%s) and is mounted at boot by %s", point, mount.Source, boot.Unit)
	}
	return check.Pass(l, point, "%s is a separate mount (%s) and is listed in /etc/fstab", point, mount.Source)
}
