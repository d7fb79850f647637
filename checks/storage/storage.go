// Package storage checks a node's file systems: where /opt is, how it is mounted, and how much space is free.
//
// Five probes run on every node:
//
//   - mountLayoutProbe (layout.go) records the mounts that hold Carbonio's data, now and after the next boot.
//     judge_mount.go and judge_options.go compare the two, and remedy.go repairs a difference with actions.go.
//   - filesystemProbe (filesystem.go) records the usage of each file system, for judge_space.go, and whether it can be read.
//     data_directories.go finds the file systems that hold the data of PostgreSQL, LDAP and the other stores.
//   - tmpProbe (tmp.go) records whether /tmp allows programs to run.
//   - tmpAccessProbe (tmp_access.go) records whether ordinary users can write to /tmp, now and after the next boot.
//   - diskErrorsProbe (disk_errors.go) records the errors of ext4 and the state of RAID arrays.
//
// The hard part is predicting the next boot. boot.go does that from fstab (fstab.go), systemd's unit files (units.go)
// and the maps of autofs (autofs.go). Start reading at judge, below.
package storage

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module holds the checks whose IDs begin with "storage.".
var Module = &checks.Module{
	Name:   "storage",
	Checks: catalogue,
	Settings: []checks.AnySetting{
		spaceFreeSetting, inodesFreeSetting, checks.SizingProfilesSetting, plannedUsersSetting, userQuotaSetting,
	},
	Judge:       judge,
	Local:       true,
	RemedyScope: checks.RemedyOnStorage,
}

var catalogue = []*checks.Check{
	optMountCheck, dataDisksCheck, optMountOptionsCheck, tmpExecutableCheck, tmpAccessCheck, diskErrorsCheck,
	freeSpaceCheck, freeInodesCheck, diskSizeCheck,
}

const (
	bootDir    = "/boot"
	optDir     = "/opt"
	tmpDir     = "/tmp"
	zextrasDir = "/opt/zextras"
	fstabPath  = "/etc/fstab"

	// maxFilesystems limits the number of file systems that a probe records for one node.
	maxFilesystems = 32
)

// judge returns the findings of every storage check. Its second result is always nil, because this package examines no
// clustered service.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var findings []checks.Finding

	filesystemsByNode := map[string][]filesystemResult{}
	for result := range filesystemProbe.Results(observations) {
		filesystemsByNode[result.Vantage] = append(filesystemsByNode[result.Vantage], result)
	}
	for result := range filesystemProbe.Results(observations) {
		findings = append(findings, judgeUsage(scope, result, storesOn(result, filesystemsByNode[result.Vantage]))...)
	}

	for result := range mountLayoutProbe.Results(observations) {
		findings = append(findings, judgeLayout(scope, result, filesystemsByNode[result.Vantage])...)
	}
	for result := range tmpProbe.Results(observations) {
		findings = append(findings, judgeTmpMount(scope, result))
	}
	for result := range tmpAccessProbe.Results(observations) {
		findings = append(findings, judgeTmpAccess(result))
	}
	for result := range diskErrorsProbe.Results(observations) {
		findings = append(findings, judgeDiskErrors(result, filesystemsByNode[result.Vantage])...)
	}
	return findings, nil
}

var (
	spaceFreeSetting  = newMinFreeSetting("policy.space_free", "space")
	inodesFreeSetting = newMinFreeSetting("policy.inodes_free", "inodes")
)

// newMinFreeSetting returns a setting for the percentage of a resource that a file system must have free.
func newMinFreeSetting(key, resource string) *checks.Setting[float64] {
	return &checks.Setting[float64]{
		Key:     key,
		Default: 10,
		Doc:     "The minimum share of its " + resource + " that a file system must have free.",
		Unit:    "per cent",
		Sources: []platform.Source{platform.SourcePolicy},
		Within:  checks.Clamped(0.0, 100),
	}
}

var plannedUsersSetting = &checks.Setting[int]{
	Key:     "policy.users",
	Doc:     "How many users a mailstore must have room for; 0 leaves mail out of the calculation.",
	Unit:    "users",
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("the sizing example")},
	Within:  checks.Clamped(0, 1_000_000_000),
}

var userQuotaSetting = &checks.Setting[float64]{
	Key:     "policy.quota_gb",
	Default: 5,
	Doc:     "How much mail each user may keep.",
	Unit:    "GB of 10^9 bytes",
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("the sizing example: 150 users of 5 GB")},
	Within:  checks.Clamped(0.0, 1e6),
}

var (
	mountLayoutProbe = checks.NewLocalProbe("layout", observeLayout)
	tmpProbe         = checks.NewLocalProbe("tmp", observeTmpMount)
	diskErrorsProbe  = checks.NewLocalProbe("errors", observeDiskErrors)

	filesystemProbe = &checks.Probe[filesystemParams, filesystemData]{
		Kind:    "filesystem",
		Timeout: filesystemTimeout,
		Targets: filesystemTargets,
		Observe: observeFilesystem,
	}
)

var optMountCheck = &checks.Check{
	ID:    "storage.opt-mount",
	Title: "/opt of a mailstore is a separate mount, now and after a reboot",
	Why: "Mail is stored below /opt. On the system's disk it can fill the system; if the mount is missing after " +
		"a reboot, or is of another disk, the node starts without its mail. The manual demands a separate /opt only " +
		"for HA, so elsewhere one disk is a warning.",
	Manual: "df -h /opt\n" +
		"findmnt -T /opt\n" +
		"grep /opt /etc/fstab\n" +
		"systemctl cat opt.mount opt.automount     # a unit in /etc/systemd/system is stronger than fstab",
	Remedy: checks.Fixf("Give /opt a local disk with ext4 or XFS, and list it in /etc/fstab by its UUID. " +
		"Move what is in /opt to that disk before you mount it.").
		RunHere("lsblk -f").Repeatable(),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("primary storage mounted on /opt"),
		platform.SourceManualScenarioRedundant.WithDetail("primary storage mounted on /opt"),
		platform.SourceManPages.WithDetail("systemd-fstab-generator(8), systemd.mount(5), systemd.unit(5), autofs(5)"),
	},
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{mountLayoutProbe},
}

var dataDisksCheck = &checks.Check{
	ID:    "storage.disks",
	Title: "The disks below /opt and /var are mounted, and come back after a reboot as they are now",
	Why: "Message stores, the data of Kafka, ZooKeeper and PostgreSQL, and logs may have disks of their own. " +
		"One that is missing, now or after a reboot, leaves its service without its data, or with an empty " +
		"directory that it fills anew: what it writes there is hidden as soon as the disk is back.",
	Manual: "findmnt -lo TARGET,SOURCE,FSTYPE,OPTIONS --real\nfindmnt --verify\ncat /etc/fstab",
	Remedy: checks.Fixf("List each disk in /etc/fstab by its UUID, and verify the file.").
		RunHere("lsblk -f\nfindmnt --verify").Repeatable(),
	Sources: []platform.Source{
		platform.SourceManPages.WithDetail("systemd-fstab-generator(8), systemd.mount(5), systemd.unit(5), autofs(5)"),
	},
	Probes: []checks.AnyProbe{mountLayoutProbe},
	Since:  "0.2",
}

var optMountOptionsCheck = &checks.Check{
	ID:    "storage.opt-options",
	Title: "/opt is mounted read-write, with exec and suid, now and after a reboot",
	Why: "Every program of Carbonio runs from /opt/zextras: noexec stops all of them, nosuid disables the file " +
		"capabilities that let nginx and slapd open ports below 1024, and nothing can be installed on a " +
		"read-only /opt.",
	Manual: "findmnt -n -o OPTIONS -T /opt",
	Remedy: checks.Fixf("Remove the options ro, noexec, nosuid and user from the mount's configuration, and remount it.").
		RunHere("findmnt -T /opt").Repeatable(),
	Sources: []platform.Source{
		platform.SourceCoreRepo.WithDetail("postinst, setcap"),
		platform.SourceCoreUtilsRepo.WithDetail("postinst, setcap"),
		platform.SourceManPages.WithDetail("mount(8)"),
	},
	Probes: []checks.AnyProbe{mountLayoutProbe},
}

var tmpExecutableCheck = &checks.Check{
	ID:    "storage.tmp",
	Title: "The playbook can run its script in /tmp",
	Why: "The playbooks that install and upgrade Carbonio copy apply-pending-setups.sh to /tmp of each node, " +
		"and run it there. With noexec, as hardening guides ask for, they stop with \"Permission denied\" after " +
		"all packages are installed. A single server without an inventory may be installed without the playbooks, " +
		"and gets a warning.",
	Manual: "findmnt -n -o OPTIONS -T /tmp",
	Remedy: remountExecRemedy(tmpDir),
	Sources: []platform.Source{
		platform.SourceInstallPlaybook.WithDetail("execute-carbonio-pending-setups"),
		platform.SourceUpgradePlaybook.WithDetail("execute-carbonio-pending-setups"),
	},
	Phases: []checks.Phase{checks.Preinstall, checks.Upgrade},
	Probes: []checks.AnyProbe{tmpProbe},
}

var diskErrorsCheck = &checks.Check{
	ID:    "storage.errors",
	Title: "The kernel has found no errors on file systems, and no array lacks a disk",
	Why: "A disk that fails shows it weeks before: the kernel records what it finds wrong on a file system, and " +
		"goes on, until the day on which it makes it read-only. An array goes on with one disk less in the same " +
		"way, and without a word. XFS shuts down at its first error, but stays in the mount table as writable.",
	Manual:  "grep . /sys/fs/ext4/*/errors_count\ncat /proc/mdstat\nstat / /opt /opt/zextras/store",
	Remedy:  checks.Fixf("Find the failing disk in the kernel's log.").RunHere(kernelErrorsCommand).Repeatable(),
	Sources: []platform.Source{platform.SourceExt4Docs, platform.SourceManPages.WithDetail("md(4), e2fsck(8)")},
	Probes:  []checks.AnyProbe{diskErrorsProbe, filesystemProbe},
}

var (
	freeRatioMetric = &checks.Metric{Name: "storage_free_ratio", Doc: "The free share of the file system."}
	freeBytesMetric = &checks.Metric{Name: "storage_free_bytes", Doc: "The free space of the file system."}
)

var freeSpaceCheck = &checks.Check{
	ID:    checks.StorageSpaceID,
	Title: "The file systems have free space",
	Why: "A full file system stops mail delivery, databases and the mesh at once; zmcontrol itself warns below " +
		"100 MB. With /boot full the next kernel stays half installed, and every later installation of a " +
		"package fails.",
	Manual: "df -h / /opt /var /var/log /boot /usr /tmp",
	Remedy: checks.Fixf("Find out what fills the file system, or enlarge it.").RunHere("df -h").Repeatable(),
	Sources: []platform.Source{
		platform.SourcePolicy.WithDetail("space_free"),
		platform.SourceCoreUtilsRepo.WithDetail("zmcontrol, zimbra_disk_threshold (100 MB)"),
	},
	Probes:  []checks.AnyProbe{filesystemProbe},
	Metrics: []*checks.Metric{freeRatioMetric, freeBytesMetric},
}

var freeInodesCheck = &checks.Check{
	ID:      "storage.inodes",
	Title:   "The file systems have inodes left",
	Why:     "Every message is a file: without inodes nothing can be delivered, however much space df shows.",
	Manual:  "df -i / /opt /var /var/log /boot /usr /tmp",
	Remedy:  checks.Fixf("Find out what uses the inodes, or enlarge the file system.").RunHere("df -i").Repeatable(),
	Sources: []platform.Source{platform.SourcePolicy.WithDetail("inodes_free")},
	Probes:  []checks.AnyProbe{filesystemProbe},
}

var diskSizeCheck = &checks.Check{
	ID:    "storage.size",
	Title: "The disks are as large as the components and users of the node need",
	Why: "Mail storage is users × quota, on top of what the system needs. The manual's example: 150 users × 5 " +
		"GB = 750 GB, plus 30 GB for the system, is 780 GB. Sizes are in GB of 10^9 bytes; 5 % less still " +
		"passes, because a file system keeps some space to itself. Ubuntu's installer gives the system half of " +
		"the disk, and never more than 100 GiB: the rest is left in the volume group.",
	Manual: "df -H / /opt /var     # -H counts in GB, -h in GiB",
	Remedy: checks.Fixf("Enlarge the disk, or set policy.profiles, policy.users and policy.quota_gb to what was agreed with Zextras.").
		RunHere("lsblk").Repeatable(),
	Sources: []platform.Source{
		platform.SourcePolicy.WithDetail("profiles, users, quota_gb"),
		platform.SourceManualRequirements.WithDetail("the sizing example"),
		platform.SourceUbuntuAutoinstallDocs.WithDetail("sizing-policy"),
	},
	Probes: []checks.AnyProbe{mountLayoutProbe, filesystemProbe},
}
