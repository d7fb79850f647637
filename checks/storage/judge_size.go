package storage

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/sizing"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	bytesPerGB = 1e9

	// minUsableDiskFraction is the share of the required size that a file system must have.
	// It allows for the space that a file system keeps for itself.
	// A disk that is sold as 100 GB shows a few per cent less.
	minUsableDiskFraction = 0.95

	// minUsableSmallDiskFraction applies instead to the sizes of Community Edition and to the floor. The
	// partitions for EFI and swap take a larger share of such a small disk.
	minUsableSmallDiskFraction = 0.90
)

// A diskRequirement is the disk space that some of a node's file systems must have together.
type diskRequirement struct {
	// system is the node's minimum. It is zero for file systems that hold only mail.
	system sizing.Minimum
	mail   mailRequirement
}

// A mailRequirement is the disk space for the planned users.
type mailRequirement struct {
	users   int
	quotaGB float64
}

func (m mailRequirement) gigabytes() float64 { return float64(m.users) * m.quotaGB }

func (r diskRequirement) gigabytes() float64 { return r.system.DiskGB + r.mail.gigabytes() }

func (r diskRequirement) isMetBy(bytes uint64) bool {
	systemFraction := minUsableDiskFraction
	if r.system.IsCommunity {
		systemFraction = minUsableSmallDiskFraction
	}
	return float64(bytes) >= (r.system.DiskGB*systemFraction+r.mail.gigabytes()*minUsableDiskFraction)*bytesPerGB
}

// describe returns a clause that states the required size.
func (r diskRequirement) describe() checks.Text {
	if !r.system.IsForSingleServer() {
		return checks.Textf("%g GB is required", r.gigabytes())
	}
	return r.system.Describe(func(profile platform.Profile) checks.Text {
		return checks.Textf("%g GB", profile.DiskGB+r.mail.gigabytes())
	})
}

// addTo returns the finding with the required size as its evidence.
func (r diskRequirement) addTo(finding checks.Finding) checks.Finding {
	return finding.Want("%g GB (%s)", r.gigabytes(), amount.BinarySize(r.gigabytes()*bytesPerGB)).WithEvidence("sum", "%s", r.calculation())
}

// calculation returns a text that shows how the required size was calculated.
func (r diskRequirement) calculation() string {
	system := fmt.Sprintf("%g GB for the system (profile %s)", r.system.DiskGB, r.system.Name)
	mail := fmt.Sprintf("%d users × %g GB = %g GB of mail", r.mail.users, r.mail.quotaGB, r.mail.gigabytes())

	switch {
	case r.mail.gigabytes() == 0:
		return system
	case r.system.DiskGB == 0:
		return mail
	}
	return fmt.Sprintf("%s + %s = %g GB", system, mail, r.gigabytes())
}

// judgeSize returns the findings on whether the disks are large enough. The first has the target "/", which stands for
// the whole node, and also reports the floors.
func (l mountLayout) judgeSize(scope checks.Scope, filesystems []filesystemResult) []checks.Finding {
	required := diskRequirement{system: sizing.MinimumFor(scope, l.Vantage)}
	if l.isMailstore || required.system.HasUnknownRoles {
		required.mail = mailRequirement{plannedUsersSetting.Value(scope), userQuotaSetting.Value(scope)}
	}
	floor := required.system.Floor
	homeBytes := l.largeHomeBytes(filesystems)
	if floor.Applies() {
		filesystems = xslices.Filter(filesystems, l.willBeUsed)
	}

	findings := l.judgeProfile(filesystems, required)
	isRootTooSmall := isWarning(findings[0])
	if floor.Applies() {
		if !slices.ContainsFunc(findings[1:], isWarning) {
			findings[0] = l.withSmallMailDisk(findings[0], filesystems, required)
		}
		findings[0] = l.withFloors(findings[0], filesystems, required)
		isRootTooSmall = isRootTooSmall || l.blamesRoot(findings[0], l.findShortages(filesystems, floor))
	}

	if isRootTooSmall && homeBytes > 0 {
		findings[0] = findings[0].WithRemedy(reclaimHomeRemedy(homeBytes).Then(findings[0].Remedy.Or(diskSizeCheck.Remedy)))
	}
	return findings
}

// blamesRoot reports whether the finding on the floors is a problem that a larger root file system would help to solve.
func (l mountLayout) blamesRoot(finding checks.Finding, shortages []shortage) bool {
	if len(shortages) > 0 {
		return slices.ContainsFunc(shortages, func(s shortage) bool { return s.Target.Ask.Device == l.RootMount.Device })
	}
	return finding.Status == checks.Fail || isWarning(finding) && l.zextrasDevice() == l.RootMount.Device
}

func isWarning(finding checks.Finding) bool { return finding.Status == checks.Warn }

// judgeProfile returns the findings on whether the disks are large enough for the node's sizing profile and, on a
// mailstore, for its users. If /opt is on the root file system, that disk must hold both the system and the mail.
func (l mountLayout) judgeProfile(filesystems []filesystemResult, required diskRequirement) []checks.Finding {
	system, mail := required.system, required.mail
	if l.isOptOnRootDevice() || !l.isMailstore {
		return []checks.Finding{l.judgeTotalSize("/", filesystems, required)}
	}

	var systemFilesystems, mailFilesystems []filesystemResult
	for _, result := range filesystems {
		holdsMail := result.Target.Ask.Device == l.OptMount.Device || isWithin(result.Target.Name, optDir)
		if holdsMail {
			mailFilesystems = append(mailFilesystems, result)
		}
		// The size of Community Edition is for the system and Carbonio together, and Carbonio is in /opt.
		if !holdsMail || system.IsCommunity {
			systemFilesystems = append(systemFilesystems, result)
		}
	}

	findings := []checks.Finding{l.judgeTotalSize("/", systemFilesystems, diskRequirement{system: system})}
	if mail.gigabytes() > 0 {
		findings = append(findings, l.judgeTotalSize(optDir, mailFilesystems, diskRequirement{mail: mail}))
	}
	return findings
}

// A capacity is the size of several file systems together.
type capacity struct {
	bytes                uint64
	basis                checks.Provenance
	measured, unmeasured []string
	mostGrowable         filesystemData
}

func addUp(filesystems []filesystemResult) capacity {
	var total capacity
	var results []filesystemResult
	for _, result := range filesystems {
		usage, hasData := result.Data()
		if !hasData || usage.isUnreadable() {
			total.unmeasured = append(total.unmeasured, result.Target.Name)
			continue
		}

		total.bytes += usage.Total
		results = append(results, result)
		total.measured = append(total.measured, result.Target.Name)
		if usage.SpareBytes > total.mostGrowable.SpareBytes {
			total.mostGrowable = usage
		}
	}

	slices.Sort(total.measured)
	slices.Sort(total.unmeasured)
	total.basis = checks.Combine(results...)
	return total
}

// isBelow reports whether the file systems are known to be smaller than the given size.
func (c capacity) isBelow(gigabytes float64) bool {
	return c.bytes > 0 && len(c.unmeasured) == 0 && float64(c.bytes) < gigabytes*bytesPerGB
}

// describe returns a clause such as "the total capacity of / and /var is 25.0 GB".
func (c capacity) describe() checks.Text {
	noun := english.ByCount(len(c.measured), "capacity", "total capacity")
	return checks.Textf("the %s of %s is %s", noun, english.List(c.measured), amount.Size(c.bytes))
}

func (c capacity) evidence() checks.Text {
	return checks.Textf("%s (%s)%s", amount.Size(c.bytes), amount.BinarySize(c.bytes), c.mostGrowable.spareSpaceNote())
}

// judgeTotalSize returns the finding on whether the file systems together meet the requirement.
// A file system that could not be measured matters only if the others are too small.
func (l mountLayout) judgeTotalSize(
	target string, filesystems []filesystemResult, required diskRequirement,
) checks.Finding {
	if required.gigabytes() == 0 {
		return diskSizeCheck.Skip(l, target, "policy.profiles sets no disk size for %s", required.system.DescribeRoles())
	}

	total := addUp(filesystems)
	switch {
	case required.isMetBy(total.bytes):
		return required.system.Complete(
			diskSizeCheck.Pass(total.basis, target, "%s (%s)", total.describe(), required.describe()))
	case len(filesystems) == 0:
		return diskSizeCheck.Unknown(l, target, "the size of %s was not checked", target)
	case len(total.unmeasured) > 0:
		return diskSizeCheck.Unknown(l, target, "could not check the size of %s", english.List(total.unmeasured)).
			CausedBy(xslices.Map(total.unmeasured, diskErrorsCheck.Ref)...)
	}

	finding := diskSizeCheck.Warn(total.basis, target, "%s, but %s", total.describe(), required.describe()).
		Got("%s", total.evidence()).
		WithRemedy(l.enlargeRemedy(required, total.mostGrowable))
	return required.system.Complete(required.addTo(finding))
}

// enlargeRemedy returns the remedy for disks that are too small, or nil if the check's general remedy applies.
func (l mountLayout) enlargeRemedy(required diskRequirement, mostGrowable filesystemData) checks.Remedy {
	remedy := l.createOptVolumeRemedy().Or(mostGrowable.growRemedy())
	if !required.system.IsCommunity {
		return remedy
	}

	return remedy.Or(checks.Fixf("Enlarge the disk to %g GB. If it is already that large, extend its partition and file "+
		"system.", required.gigabytes()).InspectHere("lsblk"))
}
