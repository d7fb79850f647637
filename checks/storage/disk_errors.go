package storage

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/x/lazyregexp"
)

// diskErrorsData holds the disk problems that the kernel has recorded.
// Of the file systems, only ext4 keeps an error count. XFS shuts down at its first error.
type diskErrorsData struct {
	Filesystems []ext4Errors    `json:"files,omitempty"`
	Arrays      []degradedArray `json:"arrays,omitempty"`
	// Examined is the number of ext4 file systems and RAID arrays that the probe examined, including healthy ones.
	Examined int `json:"looked,omitempty"`
}

// ext4Errors describes the errors that the kernel has found on one ext4 file system.
type ext4Errors struct {
	// Point is the mount point. It is empty if this process does not see the file system mounted.
	Point  string    `json:"point,omitempty"`
	Source string    `json:"source"`
	Count  int       `json:"errors"`
	LastAt time.Time `json:"last,omitzero"`
}

// A degradedArray is a software RAID array (md(4)) that lacks at least one disk.
type degradedArray struct {
	Name       string `json:"name"`
	Disks      int    `json:"disks"`
	Missing    int    `json:"missing"`
	Rebuilding bool   `json:"rebuilding,omitempty"`
}

// mdstatArrayPattern matches an active array in /proc/mdstat. It captures the array's name, the number of disks that
// it should have, the number that it has, and the word "recovery" if it is being rebuilt:
//
//	md0 : active raid1 sdb1[1] sda1[0](F)
//	      1048512 blocks super 1.2 [2/1] [_U]
//	      [===>......]  recovery = 17.3% (181632/1048064) finish=0.5min
var mdstatArrayPattern = lazyregexp.New(`(?m)^(md\S*) : active.*\n.*\[(\d+)/(\d+)\](?:.*\n[ \t]+.*(recovery))?`)

func observeDiskErrors(_ context.Context, host checks.Host) (diskErrorsData, error) {
	mounts, err := readMounts(host)
	if err != nil {
		return diskErrorsData{}, err
	}

	countFiles, err := host.Glob("sys/fs/ext4/*/errors_count")
	if err != nil {
		return diskErrorsData{}, err
	}
	if len(countFiles) == 0 && slices.ContainsFunc(mounts, func(m activeMount) bool { return m.Type == "ext4" }) {
		return diskErrorsData{}, errors.New("/sys does not list the mounted file systems")
	}

	data := diskErrorsData{Examined: len(countFiles)}
	for _, file := range countFiles {
		if count := readIntOrZero(host, file); count > 0 && len(data.Filesystems) < maxFilesystems {
			data.Filesystems = append(data.Filesystems, describeExt4Errors(host, mounts, path.Dir(file), count))
		}
	}

	// The error is ignored, because a machine without RAID arrays may have no /proc/mdstat.
	mdstat, _ := host.ReadFile("proc/mdstat")
	for _, match := range mdstatArrayPattern.FindAllStringSubmatch(mdstat, maxFilesystems) {
		data.Examined++

		disks, _ := strconv.Atoi(match[2])
		present, _ := strconv.Atoi(match[3])
		if present < disks {
			array := degradedArray{Name: match[1], Disks: disks, Missing: disks - present, Rebuilding: match[4] != ""}
			data.Arrays = append(data.Arrays, array)
		}
	}
	return data, nil
}

// describeExt4Errors returns the error details of the file system that has the directory sysDir in /sys/fs/ext4.
func describeExt4Errors(host checks.Host, mounts []activeMount, sysDir string, count int) ext4Errors {
	kernelName := path.Base(sysDir)
	details := ext4Errors{Source: "/dev/" + kernelName, Count: count}

	if seconds := readIntOrZero(host, sysDir+"/last_error_time"); seconds > 0 {
		details.LastAt = time.Unix(int64(seconds), 0).UTC()
	}

	// If the device number cannot be read, the file system is reported under its kernel name.
	device, _ := host.ReadFile("sys/class/block/" + kernelName + "/dev")
	i := slices.IndexFunc(mounts, func(m activeMount) bool { return m.Device == strings.TrimSpace(device) && m.Root == "/" })
	if i >= 0 {
		details.Point = mounts[i].Point
		details.Source = mounts[i].Source
	}
	return details
}

// judgeDiskErrors returns a finding for each damaged file system and each degraded array, or a single finding for the
// node if there is no such problem.
func judgeDiskErrors(result checks.LocalResult[diskErrorsData], filesystems []filesystemResult) []checks.Finding {
	var findings []checks.Finding
	var dead []string
	for _, filesystem := range filesystems {
		if finding, isDead := judgeDeadFilesystem(filesystem, filesystems); isDead {
			findings = append(findings, finding)
			dead = append(dead, filesystem.Target.Name)
			continue
		}

		for _, mount := range filesystem.Target.Ask.ReadOnlyMounts {
			findings = append(findings, judgeReadOnlyMount(filesystem, mount))
			dead = append(dead, mount.Point)
		}
	}

	node := result.Vantage
	data, hasData := result.Data()
	if !hasData {
		return append(findings, diskErrorsCheck.UnknownFromProbe(result, node))
	}

	for _, filesystem := range data.Filesystems {
		if !slices.Contains(dead, filesystem.Point) {
			findings = append(findings, judgeExt4Errors(result, filesystem))
		}
	}
	for _, array := range data.Arrays {
		findings = append(findings, judgeDegradedArray(result, array))
	}

	switch {
	case len(findings) > 0:
		return findings
	case data.Examined == 0:
		return []checks.Finding{
			diskErrorsCheck.Skip(result, node, "the node has no ext4 file system or RAID array, so no error counters are available"),
		}
	}
	return []checks.Finding{diskErrorsCheck.Pass(result, node, "the kernel has recorded no file system errors, and no RAID array is missing a disk")}
}

// judgeDeadFilesystem returns a failure, and true, if one of a node's file systems cannot be read, or holds a data store
// and cannot be written.
func judgeDeadFilesystem(filesystem filesystemResult, filesystems []filesystemResult) (checks.Finding, bool) {
	point := filesystem.Target.Name
	stores := storesOn(filesystem, filesystems)
	usage, _ := filesystem.Data()

	var finding checks.Finding
	switch {
	case usage.HasIOError:
		finding = diskErrorsCheck.Fail(filesystem, point, "%s cannot be read because of an I/O error on its file system", point)
		finding = headline.Disk(point).Mark(finding, "has I/O errors", "can be read again")
	case usage.IsHung:
		finding = diskErrorsCheck.Fail(filesystem, point, "%s cannot be read because its file system is not responding", point)
		finding = headline.Disk(point).Mark(finding, "does not respond", "responds again")
	case usage.IsReadOnly && filesystem.Target.Ask.MustBeWritable:
		finding = diskErrorsCheck.Fail(filesystem, point, "%s holds service data, but its file system is read-only", point)
		finding = withReadOnlyHeadline(finding)
		if isWithin(zextrasDir, point) {
			finding = finding.CausedBy(optMountOptionsCheck.Ref(optDir), optMountOptionsCheck.Ref(zextrasDir))
		}
	default:
		return checks.Finding{}, false
	}

	// A file system cannot be reached if it is mounted below an unreadable one.
	for _, parent := range filesystems {
		parentUsage, _ := parent.Data()
		if parentUsage.isUnreadable() && parent.Target.Name != point && isWithin(point, parent.Target.Name) {
			finding = finding.CausedBy(diskErrorsCheck.Ref(parent.Target.Name))
		}
	}

	remedy := checks.Fixf("Look for a failed disk or file server in the kernel log.").InspectHere(kernelErrorsCommand).
		Then(checks.Fixf("When the disk or file server works again, stop the services that use %s. Then unmount the "+
			"file system and mount it again. Back up the disk before any repair, because a repair may discard files.", point))
	return finding.WithRemedy(remedy).WithAliases(dataDiskRefs(stores, filesystem.Vantage)...), true
}

func judgeExt4Errors(basis checks.Basis, filesystem ext4Errors) checks.Finding {
	var lastError checks.Text
	if !filesystem.LastAt.IsZero() {
		lastError = checks.Textf(", most recently on %s", checks.Amount(filesystem.LastAt.Format(time.DateOnly)))
	}

	target := cmp.Or(filesystem.Point, filesystem.Source)
	finding := diskErrorsCheck.Warn(basis, target, "the kernel has recorded file system errors on %s", target).
		Got("%s%s", checks.CountOf(filesystem.Count, "error"), lastError).
		WithRemedy(filesystem.repairRemedy())
	return headline.Disk(filesystem.Point).Mark(finding, "has file system errors", "has no errors any more")
}

func judgeDegradedArray(basis checks.Basis, array degradedArray) checks.Finding {
	name := array.Name
	if array.Rebuilding {
		finding := diskErrorsCheck.Warn(basis, name, "the RAID array %s is being rebuilt, so its redundancy is reduced", name).
			WithRemedy(checks.Fixf("Wait until the array is rebuilt.").InspectHere("cat /proc/mdstat"))
		return headline.Mark(finding, "a RAID array is being rebuilt", "the RAID array is complete again")
	}

	// Format the number of missing disks as a string. When findings of two runs are compared, numeric arguments of a
	// message are ignored. With a string, the loss of another disk counts as a change.
	missing := strconv.Itoa(array.Missing)
	remedy := checks.Fixf("Find the failed disk, replace it, and add the new disk to the array with mdadm.").
		InspectHere("mdadm --detail /dev/%s", name)
	finding := diskErrorsCheck.Fail(basis, name, "the RAID array %s is missing %s of its %d disks", name, missing, array.Disks).
		WithRemedy(remedy)
	return headline.Mark(finding, "a RAID array has lost a disk", "the RAID array is complete again")
}

// kernelErrorsCommand shows the errors that the kernel has logged.
const kernelErrorsCommand = "dmesg --ctime --level=emerg,alert,crit,err"

// repairRemedy returns the remedy for a file system with errors. A check of the file system also clears its error count.
// That check is only advice, because it needs downtime and may discard damaged files.
func (e ext4Errors) repairRemedy() checks.Remedy {
	remedy := checks.Fixf("Check the kernel log for signs of a failing disk.").InspectHere(kernelErrorsCommand)
	if e.Point == "/" {
		return remedy.Then(checks.Fixf("Make a backup, then reboot the node. The file system is checked during the boot, " +
			"which may discard damaged files."))
	}

	return remedy.Then(checks.Fixf("Make a backup, stop the services that use the file system, unmount it, and check %s "+
		"with e2fsck. The repair may discard damaged files.", e.Source))
}
