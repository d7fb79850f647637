package storage

// This file judges whether the disks can take an installation at all. The package sizing has the numbers.

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/sizing"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

const backupDir = zextrasDir + "/backup"

// installedDirs lists where an installation writes, with the free space that each directory needs.
var installedDirs = []struct {
	path   string
	freeGB float64
}{
	{zextrasDir, sizing.ZextrasFreeGB},
	{"/usr", sizing.SystemFreeGB},
	{"/var", sizing.SystemFreeGB},
}

// deviceOf returns the device on which one of installedDirs lies, or will lie.
func (l mountLayout) deviceOf(dir string, filesystems []filesystemResult) string {
	if dir == zextrasDir {
		return l.zextrasDevice()
	}

	// A bind mount is only among the volumes, because each device is measured once.
	for _, volume := range l.DataVolumes {
		if volume.Mount.Point == dir {
			return volume.Mount.Device
		}
	}
	for _, result := range filesystems {
		if result.Target.Name == dir {
			return result.Target.Ask.Device
		}
	}
	return l.RootMount.Device
}

func (d mountLayoutData) zextrasDevice() string {
	return cmp.Or(d.ZextrasMount.Device, d.OptMount.Device)
}

// willHoldMail reports whether /opt/zextras, or a part of it other than the backup, will lie on the file system.
func (l mountLayout) willHoldMail(result filesystemResult) bool {
	point := result.Target.Name
	return result.Target.Ask.Device == l.zextrasDevice() || isWithin(point, zextrasDir) && !isWithin(point, backupDir)
}

// willBeUsed reports whether the system or a new installation keeps its files on the file system.
func (l mountLayout) willBeUsed(result filesystemResult) bool {
	return l.willHoldMail(result) || !isWithin(result.Target.Name, optDir) && result.Target.Name != tmpDir
}

// A shortage is a file system with too little free space for the directories that will lie on it.
type shortage struct {
	filesystemResult
	floor    sizing.Floor
	usage    filesystemData
	dirs     []string
	neededGB float64
	// mailGB is the size below which the file system would still get a warning, because it will hold mail.
	mailGB float64
}

func (l mountLayout) findShortages(filesystems []filesystemResult, floor sizing.Floor) []shortage {
	var shortages []shortage
	for _, result := range filesystems {
		s := shortage{filesystemResult: result, floor: floor}
		s.usage, _ = result.Data()
		for _, dir := range installedDirs {
			if l.deviceOf(dir.path, filesystems) == result.Target.Ask.Device {
				s.dirs = append(s.dirs, dir.path)
				s.neededGB = floor.Free(s.neededGB + dir.freeGB)
			}
		}

		if floor.Mailstore != "" && slices.Contains(s.dirs, zextrasDir) {
			s.mailGB = floor.Disk(sizing.MailDiskGB)
		}
		if s.usage.Total > 0 && float64(s.usage.Free) < s.neededGB*bytesPerGB {
			shortages = append(shortages, s)
		}
	}
	return shortages
}

func (s shortage) describe() checks.Text {
	return checks.Textf("%s has %s free, but %s", s.Target.Name, amount.Size(s.usage.Free), s.floor.Describe(english.List(s.dirs), s.neededGB))
}

func (s shortage) evidence() checks.Text {
	return checks.Textf("%s of %s free on %s%s", amount.Size(s.usage.Free), amount.Size(s.usage.Total), s.Target.Name, s.usage.spareSpaceNote())
}

func (s shortage) remedy() checks.Remedy {
	point := s.Target.Name
	if float64(s.usage.Total) < s.mailGB*minUsableDiskFraction*bytesPerGB {
		return checks.Fixf("Enlarge %s, so that at least %g GB is free. To hold mail, it should have %g GB or more.", point, s.neededGB, s.mailGB).
			InspectHere("lsblk")
	}
	if float64(s.usage.Total) < s.neededGB*bytesPerGB {
		return checks.Fixf("Enlarge %s, so that at least %g GB is free.", point, s.neededGB).InspectHere("lsblk")
	}
	return checks.Fixf("Enlarge %s, or delete files that you no longer need, so that at least %g GB is free.", point, s.neededGB).
		InspectHere("%s", listLargestCommand(point))
}

// withFloors returns the finding on the node's disks, or a failure if they are too small or too full for an installation.
func (l mountLayout) withFloors(finding checks.Finding, filesystems []filesystemResult, required diskRequirement) checks.Finding {
	floor := required.system.Floor
	floorGB := floor.Disk(sizing.MailstoreDiskGB)
	total := addUp(filesystems)
	shortages := l.findShortages(filesystems, floor)

	var clauses, evidence []checks.Text
	var remedy checks.Remedy
	isTooSmall := floor.Mailstore != "" && total.isBelow(floorGB*minUsableSmallDiskFraction)
	if isTooSmall {
		clauses = append(clauses, checks.Textf("%s, but %s", total.describe(), floor.Describe(floor.Mailstore, floorGB)))
		evidence = append(evidence, total.evidence())
		remedy = l.enlargeRemedy(required, total.mostGrowable).Or(diskSizeCheck.Remedy)
	}

	// If the only disk is too small, its free space is no further problem.
	if !isTooSmall || len(shortages) > 0 && len(shortages[0].dirs) < len(installedDirs) {
		clauses = append(clauses, xslices.Map(shortages, shortage.describe)...)
		evidence = append(evidence, xslices.Map(shortages, shortage.evidence)...)
		remedy = slices.Concat(xslices.Map(shortages, shortage.remedy)...).Then(remedy)
	}
	if len(clauses) == 0 {
		return finding
	}

	failure := diskSizeCheck.Fail(total.basis, "/", "%s", checks.JoinTexts(clauses, "; ")).
		Got("%s", checks.JoinTexts(evidence, "; ")).
		WithRemedy(remedy)
	if isTooSmall && required.system.DiskGB > 0 {
		failure = required.addTo(failure)
	} else if isWarning(finding) {
		failure = failure.WithEvidence("also", "%s", finding.Message) // A disk should have to be enlarged only once.
	}

	switch {
	case len(shortages) == 0:
		failure = required.system.ForMailstore(failure)
	case len(shortages) == 1 && !isTooSmall:
		// The command takes all of the volume group's spare space, so it cannot serve several volumes.
		only := shortages[0]
		failure = failure.WithRemedy(remedy.Then(only.usage.growRemedy())).CausedBy(freeSpaceCheck.Ref(only.Target.Name))
	}
	if l.OptMount.Point != optDir && l.OptBoot.effectiveEntry() != nil {
		failure = failure.CausedBy(optMountCheck.Ref(optDir)) // The disk exists, but is not mounted.
	}
	for _, short := range shortages {
		failure = failure.WithAliases(shortageRef(l.Vantage, short.Target.Name))
	}
	return failure
}

// withSmallMailDisk returns the finding on the node's disks, as a warning if a mailstore's large disks are not those on
// which the mail will lie.
func (l mountLayout) withSmallMailDisk(finding checks.Finding, filesystems []filesystemResult, required diskRequirement) checks.Finding {
	floor := required.system.Floor
	neededGB := floor.Disk(sizing.MailDiskGB)
	need := floor.Describe("the mail of "+floor.Mailstore, neededGB)
	if finding.Status == checks.Pass && required.mail.gigabytes() > neededGB {
		neededGB = required.mail.gigabytes()
		need = checks.Textf("the mail of %s needs %g GB", checks.CountOf(required.mail.users, "user"), neededGB)
	}

	mailDisks := addUp(xslices.Filter(filesystems, l.willHoldMail))
	isOnlyDisk := len(mailDisks.measured) == len(filesystems)
	if floor.Mailstore == "" || isOnlyDisk || !mailDisks.isBelow(neededGB*minUsableDiskFraction) {
		return finding
	}

	message := checks.Textf("%s, but %s", mailDisks.describe(), need)
	remedy := checks.Fixf("Enlarge %s to at least %g GB, because Carbonio stores the mail in /opt/zextras.", mailDisks.measured[0], neededGB)
	if finding.Status == checks.Pass || finding.Status == checks.Skip {
		return required.system.ForMailstore(diskSizeCheck.Warn(mailDisks.basis, "/", "%s", message).
			Got("%s", mailDisks.evidence()).
			Want("%g GB", neededGB).
			WithRemedy(remedy.InspectHere("lsblk")))
	}

	finding.Message = checks.Textf("%s; %s", finding.Message, message)
	return finding.WithRemedy(remedy.Then(finding.Remedy.Or(diskSizeCheck.Remedy)))
}

// shortageRef refers to the failure that reports too little space for the installation on a file system of the node.
func shortageRef(node, mountPoint string) checks.FindingRef {
	return diskSizeCheck.Ref(checks.ServiceTarget("shortage on "+mountPoint, node))
}

// foldLowSpaceIntoFloors makes a warning about free space a consequence of the failure that reports the same shortage.
func foldLowSpaceIntoFloors(findings []checks.Finding) {
	isShort := map[checks.FindingRef]bool{}
	for _, finding := range findings {
		for _, alias := range finding.Aliases {
			isShort[alias] = true
		}
	}

	for i, finding := range findings {
		if cause := shortageRef(finding.Vantage, finding.Target); finding.Check == freeSpaceCheck && isWarning(finding) && isShort[cause] {
			findings[i] = finding.CausedBy(cause)
			findings[i].MayBeConsequence = true
		}
	}
}
