package storage

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// A mountLayout holds one node's current mounts and those of its next boot, together with the other facts that the
// checks need.
type mountLayout struct {
	checks.LocalResult[mountLayoutData]
	mountLayoutData
	// rootFilesystem is the usage of the file system that holds "/". It is zero if that could not be measured.
	rootFilesystem filesystemData
	isMailstore    bool
	isInstalled    bool
	// wantsSeparateOpt is not set on a single server. The size of its disk is checked instead.
	wantsSeparateOpt bool
	// requiresSeparateOpt is set in the HA scenario, the only one for which the manual demands a separate /opt.
	requiresSeparateOpt bool
	// mayBeMailstore is set if a list of names, or the guess from /etc/hosts, leaves open whether the node is a mailstore.
	mayBeMailstore bool
}

func (l mountLayout) isOptOnRootDevice() bool { return l.OptMount.Device == l.RootMount.Device }

// judgeLayout returns one node's findings on its mounts, their options and the size of its disks.
func judgeLayout(
	scope checks.Scope, result checks.LocalResult[mountLayoutData], filesystems []filesystemResult,
) []checks.Finding {
	data, hasData := result.Data()
	if !hasData {
		return []checks.Finding{
			optMountCheck.UnknownFromProbe(result, optDir),
			dataDisksCheck.UnknownFromProbe(result, result.Vantage),
			optMountOptionsCheck.UnknownFromProbe(result, optDir),
			diskSizeCheck.UnknownFromProbe(result, "/"),
		}
	}

	layout := mountLayout{
		LocalResult:         result,
		mountLayoutData:     data,
		isMailstore:         scope.Node(result.Vantage).Has(platform.ComponentMailstore),
		isInstalled:         scope.Vantage(result.Vantage).Phase != checks.Preinstall,
		wantsSeparateOpt:    !scope.IsSingleServer(),
		requiresSeparateOpt: scope.Scenario() == checks.HA,
		mayBeMailstore:      soleserver.IsOneOfListed(scope, result.Vantage) || soleserver.IsScenarioGuessed(scope, result.Vantage),
	}
	for _, filesystem := range filesystems {
		if filesystem.Target.Ask.Device == data.RootMount.Device {
			layout.rootFilesystem, _ = filesystem.Data()
		}
	}

	findings := []checks.Finding{layout.judgeOptMountForRoles(), layout.judgeMountOptions(optDir, layout.optVolume())}
	findings = append(findings, layout.judgeDataDisks()...)
	if data.ZextrasMount.Point != data.OptMount.Point {
		findings = append(findings, layout.judgeMountOptions(zextrasDir, layout.zextrasVolume()))
	}
	return append(findings, layout.judgeSize(scope, filesystems)...)
}

func (l mountLayout) optVolume() mountedVolume { return mountedVolume{l.OptMount, l.OptBoot} }

// zextrasVolume returns the volume that holds /opt/zextras. It is meant for nodes on which /opt/zextras and /opt are on
// different mounts.
func (l mountLayout) zextrasVolume() mountedVolume {
	for _, volume := range l.DataVolumes {
		if volume.Mount.Point == l.ZextrasMount.Point {
			return volume
		}
	}
	return mountedVolume{Mount: l.ZextrasMount}
}

// unsuitableFilesystems maps the file system types that cannot hold Carbonio to the reason. Carbonio sets owners,
// permissions and file capabilities, creates links, and has file names that differ only in case.
var unsuitableFilesystems = map[string]string{
	"vfat":     "does not support owners, permissions or links",
	"msdos":    "does not support owners, permissions or links",
	"exfat":    "does not support owners, permissions or links",
	"fuseblk":  "does not support owners or file capabilities",
	"ntfs":     "does not support owners or file capabilities",
	"ntfs3":    "does not support owners or file capabilities",
	"hfs":      "is not case-sensitive",
	"hfsplus":  "is not case-sensitive",
	"iso9660":  "is read-only",
	"udf":      "does not support file capabilities",
	"squashfs": "is read-only",
	"erofs":    "is read-only",
}

// judgeOptMountForRoles returns the finding on /opt. Every role is installed there, so a failure is one of them all,
// unless /opt only lacks the separate disk that a mailstore needs.
func (l mountLayout) judgeOptMountForRoles() checks.Finding {
	ofAnyRole := l
	ofAnyRole.wantsSeparateOpt = false

	if finding := ofAnyRole.judgeOptMount(); finding.Status == checks.Fail {
		finding.Marks.Add(mark.FailsEveryRole)
		return finding
	}
	return l.judgeOptMount()
}

// judgeOptMount returns the finding on whether /opt is a suitable separate mount that comes back after a reboot.
func (l mountLayout) judgeOptMount() checks.Finding {
	mount := l.OptMount
	afterBoot := l.judgeMountAfterReboot(l.optVolume())

	var finding checks.Finding
	switch {
	case mount.Point != optDir:
		finding = l.judgeOptWithoutMount()

	case unsuitableFilesystems[mount.Type] != "":
		finding = optMountCheck.Fail(l, optDir,
			"Carbonio cannot be installed in /opt because its file system, %s, %s", mount.Type, unsuitableFilesystems[mount.Type]).
			WithRemedy(replaceFilesystemRemedy(optDir))

	case mount.isInMemory():
		finding = optMountCheck.Fail(l, optDir, "/opt is stored in memory (%s), so it will be empty after a reboot", mount.Type)

	case mount.Type == "autofs":
		finding = optMountCheck.Warn(l, optDir,
			"the automount point /opt is not mounted yet, so its file system could not be checked").
			WithRemedy(checks.Fixf("List the contents of /opt to trigger the automount, then run the " +
				"check again.").InspectHere("ls /opt"))

	case afterBoot.Status == checks.Fail:
		return afterBoot

	case mount.isRemote():
		finding = optMountCheck.Warn(l, optDir,
			"/opt is mounted from %s (%s), but indexes and databases need a local disk", mount.Source, mount.Type)

	case mount.Type == "overlay":
		finding = optMountCheck.Warn(l, optDir, "/opt is an overlay mount, so its data is stored on another file system")

	case l.isOptOnRootDevice():
		finding = l.judgeNotSeparate(l.verdictOnSystemDisk(),
			"/opt is on the root file system (%s), so mail can fill the system disk", mount.Source)

	default:
		return afterBoot
	}

	if finding.Status == checks.Skip {
		return finding
	}
	return finding.Got("%s", mount).Want("a local file system mounted on /opt")
}

// A verdictFunc is a method of a check that returns a finding, such as [checks.Check.Warn].
type verdictFunc = func(basis checks.Basis, target, format string, args ...any) checks.Finding

// verdictOnSystemDisk returns the verdict on an /opt that shares the root file system, however it gets there. A disk of
// its own for /opt/zextras keeps the mail off that file system too.
func (l mountLayout) verdictOnSystemDisk() verdictFunc {
	if l.requiresSeparateOpt && l.ZextrasMount.Device == l.RootMount.Device {
		return optMountCheck.Fail
	}
	return optMountCheck.Warn
}

// judgeNotSeparate returns the finding for an /opt that works, but is no separate mount.
func (l mountLayout) judgeNotSeparate(verdict verdictFunc, format string, args ...any) checks.Finding {
	switch {
	case !l.wantsSeparateOpt:
		return optMountCheck.Skip(l, optDir, "a single server needs no separate /opt")
	case l.mayBeMailstore && !l.requiresSeparateOpt:
		return optMountCheck.Skip(l, optDir, "only a mailstore needs a separate /opt, and the roles are unknown")
	}
	return verdict(l, optDir, format, args...)
}

// judgeOptWithoutMount returns the finding for a node that has nothing mounted on /opt itself.
func (l mountLayout) judgeOptWithoutMount() checks.Finding {
	parent, boot := l.OptMount, l.OptBoot
	isSymlink := l.OptPath != optDir

	// Nothing is mounted on /opt, so optVolume describes the parent mount, usually "/". Change its mount point to /opt,
	// so that a finding on a broken configuration names /opt.
	intended := l.optVolume()
	intended.Mount.Point = optDir

	switch {
	case isSymlink && l.isOptOnRootDevice():
		return l.judgeNotSeparate(l.verdictOnSystemDisk(), "/opt is a symbolic link to %s, which is on the root file system", l.OptPath)

	case isSymlink:
		return l.judgeNotSeparate(optMountCheck.Warn,
			"/opt is a symbolic link to %s (on %s) instead of a mount point", l.OptPath, parent.Point)

	case boot.Fault == unitFaultMasked && boot.Fstab != nil:
		finding := l.judgeUnitFault(intended)
		return finding.WithRemedy(finding.Remedy.Then(mountIfEmptyRemedy(optDir)))

	case boot.Flaw != text.EncodingProblem{}:
		return l.judgeFstabEncodingFlaw(intended)

	case boot.effectiveEntry() != nil && boot.isMountedAfterBoot() && !boot.DiskMissing:
		finding := optMountCheck.Fail(l, optDir,
			"/opt is not mounted, but %s lists it, so the mount at the next boot will hide any files that are there now",
			boot.configFilePath()).
			WithRemedy(mountIfEmptyRemedy(optDir))
		return headline.Mark(finding, "/opt is not mounted", "/opt is mounted again")

	case l.isOptOnRootDevice() && l.ZextrasMount.Device != l.RootMount.Device:
		return l.judgeNotSeparate(l.verdictOnSystemDisk(),
			"/opt/zextras is a separate mount (%s), but /opt is part of %s", l.ZextrasMount.Source, parent.Point)
	}

	if boot.DiskMissing && boot.isMountedAfterBoot() {
		// A disk that is configured but absent is a fault in any scenario.
		return optMountCheck.Fail(l, optDir, "/opt is not mounted because the disk that %s lists for it does not exist", boot.configFilePath()).
			WithRemedy(attachDiskRemedy(optDir, boot))
	}
	return l.judgeNotSeparate(l.verdictOnSystemDisk(), "/opt is part of %s (%s), not a separate mount", parent.Point, parent.Source).
		WithRemedy(l.createOptVolumeRemedy())
}

// judgeDataDisks returns a finding for each disk below /opt or /var, whether it is mounted or missing.
func (l mountLayout) judgeDataDisks() []checks.Finding {
	findings := slices.Concat(
		xslices.Map(l.DataVolumes, l.judgeMountAfterReboot),
		xslices.Map(l.Missing, l.judgeMissingMount),
	)

	switch {
	case l.FstabErr != checks.ProbeError{}:
		findings = append(findings, dataDisksCheck.Unknown(l, l.Vantage,
			"could not check for missing mounts under /opt or /var because %s", l.FstabErr))
	case len(findings) == 0:
		findings = append(findings, dataDisksCheck.Pass(l, l.Vantage, "no further disk is mounted inside /opt or /var"))
	}
	return findings
}

func (l mountLayout) judgeMissingMount(missing missingMount) checks.Finding {
	point, boot := missing.Point, missing.Boot

	entry := boot.effectiveEntry()
	if entry == nil {
		return dataDisksCheck.Unknown(l, point,
			"could not check whether a disk should be mounted on %s because %s", point, boot.ReadErr)
	}

	file := boot.configFilePath()
	finding := dataDisksCheck.Fail(l, point,
		"%s is not mounted, but %s lists it, so the mount at the next boot will hide any files that are there now", point, file).
		WithRemedy(mountIfEmptyRemedy(point))
	if boot.DiskMissing {
		finding = dataDisksCheck.Fail(l, point,
			"%s is not mounted because %s refers to %s, which does not exist", point, file, entry.Spec).
			WithRemedy(attachDiskRemedy(point, boot))
	}
	finding = headline.Disk(point).Mark(finding, "is not mounted", "is mounted again")
	return withStoresBelow(finding, point).Got("%s", missing.ParentMount).Want("%s on %s", entry.Spec, point)
}
