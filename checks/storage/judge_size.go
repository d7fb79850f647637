package storage

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/sizing"
	"carbonio-check/internal/model/mark"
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

	// minUsableSmallDiskFraction applies instead to the sizes of Community Edition and of the smallest role. The
	// partitions for EFI and swap take a larger share of such a small disk.
	minUsableSmallDiskFraction = 0.90

	// minInstallableDiskGB is the disk of the smallest role. A single server has that role too.
	minInstallableDiskGB = 30
)

// A diskRequirement is the disk space that some of a node's file systems must have together.
type diskRequirement struct {
	// system is the node's minimum. It is zero for file systems that hold only mail.
	system sizing.Minimum
	mail   mailRequirement
	// rulesOutInstallation is set for a single server whose disks together are too small to begin with.
	rulesOutInstallation bool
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

// judgeSize returns the findings on whether the disks are large enough for the node's sizing profile and, on a
// mailstore, for its users. If /opt is on the root file system, that disk must hold both the system and the mail.
func (l mountLayout) judgeSize(scope checks.Scope, filesystems []filesystemResult) []checks.Finding {
	system := sizing.MinimumFor(scope, l.Vantage)

	var mail mailRequirement
	if l.isMailstore || system.HasUnknownRoles {
		mail = mailRequirement{plannedUsersSetting.Value(scope), userQuotaSetting.Value(scope)}
	}

	required := diskRequirement{system: system}
	if scope.IsSingleServer() && scope.Vantage(l.Vantage).Phase == checks.Preinstall {
		required.rulesOutInstallation = isSmallerThan(filesystems, min(system.DiskGB, minInstallableDiskGB))
	}

	if l.isOptOnRootDevice() || !l.isMailstore {
		required.mail = mail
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

	findings := []checks.Finding{l.judgeTotalSize("/", systemFilesystems, required)}
	if mail.gigabytes() > 0 {
		findings = append(findings, l.judgeTotalSize(optDir, mailFilesystems, diskRequirement{mail: mail}))
	}
	return findings
}

// isSmallerThan reports whether the file systems together are known to be smaller than a small disk of the given size.
func isSmallerThan(filesystems []filesystemResult, gigabytes float64) bool {
	var totalBytes uint64
	for _, result := range filesystems {
		usage, hasData := result.Data()
		if !hasData || usage.isUnreadable() {
			return false
		}
		totalBytes += usage.Total
	}
	return float64(totalBytes) < gigabytes*bytesPerGB*minUsableSmallDiskFraction
}

// judgeTotalSize returns the finding on whether the file systems together meet the requirement.
// A file system that could not be measured matters only if the others are too small.
func (l mountLayout) judgeTotalSize(
	target string, filesystems []filesystemResult, required diskRequirement,
) checks.Finding {
	if required.gigabytes() == 0 {
		return diskSizeCheck.Skip(l, target, "policy.profiles sets no disk size for this node's components")
	}

	var (
		totalBytes                     uint64
		mostGrowable                   filesystemData
		measured                       []filesystemResult
		measuredNames, unmeasuredNames []string
	)
	for _, result := range filesystems {
		usage, hasData := result.Data()
		if !hasData || usage.isUnreadable() {
			unmeasuredNames = append(unmeasuredNames, result.Target.Name)
			continue
		}

		totalBytes += usage.Total
		measured = append(measured, result)
		measuredNames = append(measuredNames, result.Target.Name)
		if usage.SpareBytes > mostGrowable.SpareBytes {
			mostGrowable = usage
		}
	}
	slices.Sort(measuredNames)
	slices.Sort(unmeasuredNames)

	basis := checks.Combine(measured...)
	size := amount.Size(totalBytes)
	capacity := checks.Textf("%s of %s", english.ByCount(len(measuredNames), "capacity", "total capacity"), english.List(measuredNames))
	switch {
	case required.isMetBy(totalBytes):
		return required.system.Complete(
			diskSizeCheck.Pass(basis, target, "the %s is %s (%s)", capacity, size, required.describe()))
	case len(filesystems) == 0:
		return diskSizeCheck.Unknown(l, target, "the size of %s was not checked", target)
	case len(unmeasuredNames) > 0:
		return diskSizeCheck.Unknown(l, target, "could not check the size of %s", english.List(unmeasuredNames)).
			CausedBy(xslices.Map(unmeasuredNames, diskErrorsCheck.Ref)...)
	}

	verdict, need := diskSizeCheck.Warn, required.describe()
	if smallestGB := required.system.SmallestRole.DiskGB; isSmallerThan(filesystems, smallestGB) {
		verdict, need = diskSizeCheck.Fail, checks.Textf("even the smallest role needs %g GB", smallestGB)
	}

	finding := verdict(basis, target, "the %s is %s, but %s", capacity, size, need).
		Got("%s (%s)%s", size, amount.BinarySize(totalBytes), mostGrowable.spareSpaceNote()).
		Want("%g GB (%s)", required.gigabytes(), amount.BinarySize(required.gigabytes()*bytesPerGB)).
		WithEvidence("sum", "%s", required.calculation()).
		WithRemedy(l.enlargeRemedy(required, mostGrowable))

	if required.rulesOutInstallation && finding.Status == checks.Warn {
		finding.Status = checks.Fail
		finding.Marks.Add(mark.WasWarning)
	}
	return required.system.Complete(finding)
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
