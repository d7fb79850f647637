package storage

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

// judgeMountOptions returns the finding on whether the volume that holds dir allows writing, executing and setuid, both
// now and after a reboot.
func (l mountLayout) judgeMountOptions(dir string, volume mountedVolume) checks.Finding {
	mount, entry := volume.Mount, volume.Boot.effectiveEntry()

	restrictedNow := mountEntry{Options: mount.Options}.restrictiveOptions()
	var restrictedAtBoot []string
	if entry != nil && volume.Boot.isMountedAfterBoot() {
		restrictedAtBoot = entry.restrictiveOptions()
	}

	switch {
	case mount.Type == "autofs":
		return optMountOptionsCheck.Unknown(l, dir, "nothing is mounted on the automount point %s yet", mount.Point)

	case unsuitableFilesystems[mount.Type] != "":
		return optMountOptionsCheck.Fail(l, dir,
			"%s is on %s, which %s: it cannot hold Carbonio", dir, mount.Type, unsuitableFilesystems[mount.Type]).
			Got("%s", mount).
			Want("ext4 or xfs").
			WithRemedy(checks.RunHere(l.reformatOptCommand())).
			CausedBy(optMountCheck.Ref(dir))

	case len(restrictedNow) == 0 && len(restrictedAtBoot) > 0:
		return optMountOptionsCheck.Fail(l, dir,
			"the next boot mounts %s %s (%s)", dir, strings.Join(restrictedAtBoot, ", "), volume.Boot.configFilePath()).
			Got("%s", strings.Join(entry.Options, ",")).
			Want("%s", joinPermissiveOptions(restrictedAtBoot)).
			WithRemedy(volume.liftRestrictionsRemedy())

	case len(restrictedNow) == 0:
		return optMountOptionsCheck.Pass(l, dir, "%s is mounted read-write, with exec and suid", dir)
	}

	remedy := remountRemedy(mount.Point, joinPermissiveOptions(restrictedNow))
	if len(restrictedAtBoot) > 0 {
		// The remedy edits the configuration before it remounts, because a remount takes its other options from fstab.
		remedy = volume.liftRestrictionsRemedy().Then(remedy)
	}

	finding := optMountOptionsCheck.Fail(l, dir, "%s is mounted %s", dir, strings.Join(restrictedNow, ", ")).
		Got("%s", strings.Join(mount.Options, ",")).
		Want("%s", joinPermissiveOptions(restrictedNow)).
		WithRemedy(remedy, mount.Point)
	if restrictedNow[0] == "ro" && strings.HasPrefix(mount.Type, "ext") {
		finding = finding.WithEvidence("note", "the kernel makes a file system read-only after an error: see dmesg")
	}
	return finding
}

// oppositeMountOptions maps each mount option that restricts a mount to the option that lifts the restriction.
var oppositeMountOptions = map[string]string{
	"ro":     "rw",
	"noexec": "exec",
	"nosuid": "suid",
	"user":   "nouser",
	"users":  "nousers",
	"group":  "nogroup",
	"owner":  "noowner",
}

// joinPermissiveOptions returns the options that lift the restrictions, such as "exec,suid".
func joinPermissiveOptions(restrictions []string) string {
	return strings.Join(xslices.Map(restrictions, func(option string) string { return oppositeMountOptions[option] }), ",")
}

// liftRestrictionsRemedy returns a remedy that replaces the restricting options in the volume's configuration.
func (v mountedVolume) liftRestrictionsRemedy() checks.Remedy {
	return v.configChangeRemedy(v.replaceOptionsCommand(oppositeMountOptions))
}
