package storage

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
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

	// While nothing is mounted on /opt, the volume pairs the parent's mount with the configuration of /opt.
	configured := volume
	if dir == optDir {
		configured.Mount.Point = optDir
	}

	switch {
	case mount.Type == "autofs":
		return optMountOptionsCheck.Unknown(l, dir, "nothing is mounted on the automount point %s yet", mount.Point)

	case unsuitableFilesystems[mount.Type] != "":
		finding := optMountOptionsCheck.Fail(l, dir,
			"Carbonio cannot be installed in %s because its file system, %s, %s", dir, mount.Type, unsuitableFilesystems[mount.Type]).
			Got("%s", mount).
			Want("ext4 or xfs").
			WithRemedy(replaceFilesystemRemedy(mount.Point))
		if mount.Point == optDir {
			return finding.CausedBy(optMountCheck.Ref(optDir))
		}
		return finding

	case len(restrictedNow) == 0 && len(restrictedAtBoot) > 0:
		return optMountOptionsCheck.Fail(l, dir,
			"according to %s, %s will be mounted with %s at the next boot",
			volume.Boot.configFilePath(), dir, english.List(restrictedAtBoot)).
			Got("%s", strings.Join(entry.Options, ",")).
			Want("%s", joinPermissiveOptions(restrictedAtBoot)).
			WithRemedy(configured.askIfShared(configured.replaceOptionsRemedy(oppositeMountOptions, byPlaybook)))

	case len(restrictedNow) == 0:
		return optMountOptionsCheck.Pass(l, dir, "%s is mounted read-write, with exec and suid (%s on %s)", dir, volume.Mount.Type, volume.Mount.Source)
	}

	lift := l.liftRestrictionsRemedy(volume, restrictedNow, restrictedAtBoot)
	if configured.Mount.Point != mount.Point {
		lift = l.liftRestrictionsRemedy(mountedVolume{Mount: mount}, restrictedNow, nil)
		if len(restrictedAtBoot) > 0 {
			lift = lift.Then(configured.replaceOptionsRemedy(oppositeMountOptions, byPlaybook))
		}
	}

	finding := optMountOptionsCheck.Fail(l, dir, "%s is mounted with the %s, so Carbonio cannot run",
		dir, english.Named("option", restrictedNow)).
		Got("%s", strings.Join(mount.Options, ",")).
		Want("%s", joinPermissiveOptions(restrictedNow)).
		WithRemedy(volume.askIfShared(lift))
	if restrictedNow[0] == "ro" {
		finding = withReadOnlyHeadline(finding)
	}
	if restrictedNow[0] == "ro" && strings.HasPrefix(mount.Type, "ext") {
		finding = finding.WithEvidence("note", "the kernel may have made the file system read-only after a disk error")
	}
	return finding
}

// askIfShared returns a remedy that lifts restrictions. If the volume holds more than /opt, as /var does when /opt links
// to it, the remedy starts with a condition and is left to a person.
func (v mountedVolume) askIfShared(lift checks.Remedy) checks.Remedy {
	point := v.Mount.Point
	if point == "/" || strings.HasPrefix(point+"/", optDir+"/") {
		return lift
	}

	steps := slices.Clone(lift)
	for i := range steps {
		steps[i].Automation = nil
	}
	return checks.Fixf("If your security policy allows you to remove the restrictive mount options from the whole %s "+
		"file system, follow the next steps. Otherwise, move /opt to a separate file system.", point).Then(steps)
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

// liftRestrictionsRemedy returns a remedy for a volume that is mounted with restrictions.
// It edits the configuration before it remounts, because a remount takes its other options from fstab.
func (l mountLayout) liftRestrictionsRemedy(volume mountedVolume, now, atBoot []string) checks.Remedy {
	point := volume.Mount.Point
	if slices.Contains(now, "ro") && !slices.Contains(atBoot, "ro") {
		return checks.Fixf("Check the kernel log for disk errors, which can make a file system read-only.").
			InspectHere(kernelErrorsCommand).
			Then(checks.Fixf("If the kernel log shows errors, repair the file system first, because writing could "+
				"damage it further. If there are no errors, remount %s with %s.", point, describePermissiveOptions(now)))
	}

	// A remount fails while the entry in fstab is wrong, and a failed task would end the node's play.
	action := remount{Point: point, Restrictions: now}
	remedy := checks.Fixf("Remount %s with %s.", point, describePermissiveOptions(now)).Automate(action)
	isEntryWrong := volume.Boot.effectiveEntry() != nil && l.judgeMountAfterReboot(volume).Status == checks.Fail
	if isEntryWrong {
		remedy = checks.Fixf("After you have corrected the entry in %s, remount %s.", volume.Boot.configFilePath(), point).Do(action)
	}

	if len(atBoot) == 0 {
		return remedy
	}
	return volume.replaceOptionsRemedy(oppositeMountOptions, !isEntryWrong).Then(remedy)
}

// describePermissiveOptions returns a phrase such as "the options exec and suid" for the options that lift restrictions.
func describePermissiveOptions(restrictions []string) string {
	return english.Named("the option", strings.Split(joinPermissiveOptions(restrictions), ","))
}
