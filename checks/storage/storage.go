// Package storage checks a node's file systems: where /opt is, how it is mounted, and how much space is free.
//
// Five probes run on every node:
//
//   - mountLayoutProbe (layout.go) records the mounts that hold Carbonio's data, now and after the next boot.
//     judge_mount.go and judge_options.go compare the two, and remedy.go repairs a difference with actions.go.
//   - filesystemProbe (filesystem.go) records the usage of each file system, for judge_space.go and judge_size.go, and
//     whether it can be read.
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
	"carbonio-check/internal/judge/sizing"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/growth"
	"carbonio-check/internal/words/limits"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Module holds the checks whose IDs begin with "storage.".
var Module = &checks.Module{
	Name:   checkid.Storage,
	Topic:  "the disks",
	Checks: catalogue,
	Settings: []checks.AnySetting{
		spaceFreeSetting, inodesFreeSetting, checks.SizingProfilesSetting, plannedUsersSetting, userQuotaSetting,
	},
	Judge:       judge,
	Summarize:   summary.Func(summarize),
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
	layouts := map[string]mountLayoutData{}
	for result := range mountLayoutProbe.Results(observations) {
		layouts[result.Vantage], _ = result.Data()
	}

	for result := range filesystemProbe.Results(observations) {
		ofNode := filesystemsByNode[result.Vantage]
		usage := judgeUsage(scope, result, storesOn(result, ofNode))
		if holdsCurrentStore(scope, result, ofNode) {
			usage = xslices.Map(usage, func(finding checks.Finding) checks.Finding { return withEffectsOfFullStore(finding, result) })
		}
		for _, finding := range usage {
			findings = append(findings, withFreeSpace(scope, finding, result, layouts[result.Vantage], ofNode))
		}
	}

	for result := range mountLayoutProbe.Results(observations) {
		findings = append(findings, judgeLayout(scope, result, filesystemsByNode[result.Vantage])...)
	}
	foldLowSpaceIntoFloors(findings)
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
		Doc:     "Warn if a file system has less than this share of its " + resource + " free.",
		Unit:    "percent",
		Sources: []platform.Source{platform.SourcePolicy},
		Within:  checks.Clamped(0.0, 100),
	}
}

var plannedUsersSetting = &checks.Setting[int]{
	Key: "policy.users",
	Doc: "The number of users that a mailstore needs disk space for. If the value is 0, mail is not included in " +
		"the required disk size.",
	Unit:    "users",
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("the sizing example")},
	Within:  checks.Clamped(0, 1_000_000_000),
}

var userQuotaSetting = &checks.Setting[float64]{
	Key:     "policy.quota_gb",
	Default: 5,
	Doc:     "The mailbox quota of each user, which is used to calculate the required disk size.",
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
	ID:       checkid.StorageOptMount,
	Title:    "On a mailstore, /opt is a separate mount, now and after a reboot",
	Headline: checks.Headline{Problem: "/opt has no permanent disk of its own", Repair: "/opt now has its own disk"},
	Why: "Without a separate /opt, mail can fill the system disk, and if /opt is not mounted after a reboot, mail is " +
		"unavailable. Carbonio's documentation requires a separate /opt only for HA. On other platforms with several " +
		"servers, a shared disk causes only a warning. A single server and the other components need no separate /opt, " +
		"but one that they have must work.",
	Manual: "df -h /opt\n" +
		"findmnt -T /opt\n" +
		"grep /opt /etc/fstab\n" +
		"systemctl cat opt.mount opt.automount     # a unit in /etc/systemd/system overrides fstab",
	Remedy: checks.Fixf("Put /opt on a local disk with ext4 or XFS, and add the disk to /etc/fstab by its UUID. Move " +
		"the files in /opt to that disk before you mount it.").
		InspectHere("lsblk -f"),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("primary storage mounted on /opt"),
		platform.SourceManualScenarioRedundant.WithDetail("primary storage mounted on /opt"),
		cite.ManPage("systemd-fstab-generator", 8),
		cite.ManPage("systemd.mount", 5),
		cite.ManPage("systemd.unit", 5),
		cite.ManPage("autofs", 5),
	},
	Components: []platform.Component{platform.ComponentMailstore},
	Probes:     []checks.AnyProbe{mountLayoutProbe},
}

// Several checks share these limits.
var (
	filesystemsLimit = limits.Sentence("At most %s file systems of a node are examined. The rest get no finding.",
		maxFilesystems)
	dataDirectoriesLimit = "Data directories are found at Carbonio's default paths, through symbolic links, and " +
		"in the configuration of Kafka, ZooKeeper and, on Ubuntu, PostgreSQL. Additional mail volumes are checked " +
		"only if they are mounted below /opt."
)

var dataDisksCheck = &checks.Check{
	ID:       checkid.StorageDisks,
	Title:    "The disks under /opt and /var are mounted, now and after a reboot",
	Headline: checks.Headline{Problem: "a data disk may not mount at boot", Repair: "the data disks now mount at boot"},
	Why: "If a data disk is not mounted, its service fails or starts with an empty directory. Anything that the " +
		"service writes there is hidden when the disk is mounted again. Mail volumes, Kafka, ZooKeeper, PostgreSQL " +
		"and logs often have separate disks.",
	Manual: "findmnt -lo TARGET,SOURCE,FSTYPE,OPTIONS --real\nfindmnt --verify\ncat /etc/fstab",
	Remedy: checks.Fixf("List each disk in /etc/fstab by its UUID, and verify the file.").
		InspectHere("lsblk -f\nfindmnt --verify"),
	Sources: []platform.Source{
		cite.ManPage("systemd-fstab-generator", 8),
		cite.ManPage("systemd.mount", 5),
		cite.ManPage("systemd.unit", 5),
		cite.ManPage("autofs", 5),
	},
	Probes: []checks.AnyProbe{mountLayoutProbe},
	Since:  "0.2",
	Limits: []string{filesystemsLimit},
}

var optMountOptionsCheck = &checks.Check{
	ID:       "storage.opt-options",
	Title:    "/opt is mounted read-write, with exec and suid, now and after a reboot",
	Headline: checks.Headline{Problem: "/opt's mount options or type are wrong", Repair: "/opt's mount options are fixed"},
	Why: "Carbonio's programs run from /opt/zextras, so restrictive mount options on /opt prevent them from being " +
		"installed or started. The option \"ro\" prevents the installation, and \"noexec\" stops every program. The " +
		"option \"nosuid\" prevents nginx and slapd from opening ports below 1024.",
	Manual: "findmnt -n -o OPTIONS -T /opt",
	Remedy: checks.Fixf("Remove the mount options \"ro\", \"noexec\", \"nosuid\" and \"user\" from the configuration, " +
		"and remount the file system.").
		InspectHere("findmnt -T /opt"),
	Sources: []platform.Source{
		platform.SourceCoreRepo.WithDetail("postinst, setcap"),
		platform.SourceCoreUtilsRepo.WithDetail("postinst, setcap"),
		cite.ManPage("mount", 8),
	},
	Probes: []checks.AnyProbe{mountLayoutProbe},
}

var tmpExecutableCheck = &checks.Check{
	ID:       "storage.tmp",
	Title:    "Carbonio's installer can run its script in /tmp",
	Headline: checks.Headline{Problem: "the installer cannot run in /tmp", Repair: "the installer can run in /tmp"},
	Why: "If /tmp is mounted with noexec, an installation or upgrade stops with \"Permission denied\" after installing " +
		"the packages. Carbonio's installer copies apply-pending-setups.sh to /tmp on each node and runs it there. Without " +
		"an inventory, a single server or a list of names gets only a warning, because it can be installed without Ansible.",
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
	ID:       checkid.StorageErrors,
	Title:    "The file systems work and have no errors, and no RAID array is missing a disk",
	Headline: checks.Headline{Problem: "a data disk is failing", Repair: "the data disk works again"},
	Why: "A failing disk stops the services that store data on it, and mail can be lost. The check fails if a file system " +
		"hangs, returns an I/O error, or holds a service's data and is mounted read-only. It also reports the errors that " +
		"ext4 has recorded and degraded software RAID arrays, which often precede a disk failure.",
	Manual: "grep . /sys/fs/ext4/*/errors_count\ncat /proc/mdstat\nstat / /opt /opt/zextras/store",
	Remedy: checks.Fixf("Look for a failing disk in the kernel log.").InspectHere(kernelErrorsCommand),
	Sources: []platform.Source{
		platform.SourceExt4Docs,
		cite.ManPage("md", 4),
		cite.ManPage("e2fsck", 8),
	},
	Probes: []checks.AnyProbe{diskErrorsProbe, filesystemProbe},
	Limits: []string{
		"A failed disk is not detected while the kernel can list the mount point from its cache.",
		"Read-only bind mounts are taken from the mount table of process 1. The check misses one that exists only in " +
			"a service's mount namespace, and all of them if /proc hides process 1 from the current user.",
		filesystemsLimit,
		dataDirectoriesLimit,
	},
}

var (
	freeRatioMetric = &checks.Metric{
		Name:           "storage_free_ratio",
		Doc:            "The share of the file system that is free.",
		Noise:          0.02,
		IsHigherBetter: true,
	}
	freeBytesMetric = &checks.Metric{
		Name:           growth.Metric,
		Doc:            "The free space on the file system.",
		Noise:          100e6,
		IsHigherBetter: true,
	}
)

var freeSpaceCheck = &checks.Check{
	ID:       checks.StorageSpaceID,
	Title:    "The file systems have free space",
	Headline: checks.Headline{Problem: "a disk is short of space", Repair: "the disk has free space again"},
	Why: "A full file system stops mail delivery, the databases and Consul. The check covers the system directories, " +
		"the mounts under /opt, and every disk that holds a service's data. The check fails if less than 100 MB is " +
		"free. On a file system smaller than 1 GB, it fails if less than 10 % is free. If /boot is full, kernel " +
		"updates fail and block all later package installations. With --changes, the check also warns if a week of " +
		"steady growth will fill a file system within the next week.",
	Manual: "df -h / /opt /var /var/log /boot /usr /tmp",
	Remedy: checks.Fixf("Delete files that you no longer need, or enlarge the file system.").InspectHere("df -h"),
	Sources: []platform.Source{
		cite.Settings(spaceFreeSetting),
		platform.SourceCoreUtilsRepo.WithDetail("zmcontrol, zimbra_disk_threshold (100 MB)"),
	},
	Probes:  []checks.AnyProbe{filesystemProbe},
	Metrics: []*checks.Metric{freeRatioMetric, freeBytesMetric},
	Limits: []string{
		filesystemsLimit,
		dataDirectoriesLimit,
		"The forecast needs a run on most days of the last week. It does not see files that exist only between two " +
			"daily runs, such as a temporary backup.",
	},
}

var freeInodesCheck = &checks.Check{
	ID:       "storage.inodes",
	Title:    "The file systems have free inodes",
	Headline: checks.Headline{Problem: "a disk is short of inodes", Repair: "the disk has free inodes again"},
	Why:      "Each message is stored as a file, so no mail can be delivered without free inodes, even if there is free space.",
	Manual:   "df -i / /opt /var /var/log /boot /usr /tmp",
	Remedy:   checks.Fixf("Find the directories that contain the most files, or enlarge the file system.").InspectHere("df -i"),
	Sources:  []platform.Source{cite.Settings(inodesFreeSetting)},
	Probes:   []checks.AnyProbe{filesystemProbe},
	Limits:   []string{filesystemsLimit, dataDirectoriesLimit},
}

var diskSizeCheck = &checks.Check{
	ID:       checkid.StorageSize,
	Title:    "The disks are large enough for the node's components and users",
	Headline: checks.Headline{Problem: "the disks are too small", Repair: "the disks are large enough now"},
	Why: "A disk that is too small fills up, which stops mail delivery. The required size is the number of users times " +
		"their quota, plus space for the system. For example, 150 users with 5 GB each and 30 GB for the system need " +
		"780 GB. Sizes are in GB of 10^9 bytes, and a disk that is up to 5 % smaller still passes. A single server " +
		"needs 50 GB for Community Edition, where /opt counts too and 10 % less still passes. For Advanced, it needed 100 GB " +
		"in 2025. Ubuntu's installer uses half of the disk, at most 100 GiB, and leaves the rest free in the volume group. " +
		"RHEL's installer gives / at most 70 GiB, and /home the rest.",
	Manual: "df -H / /opt /var     # -H counts in GB, -h in GiB",
	Remedy: checks.Fixf("Enlarge the disk, or set policy.profiles, policy.users and policy.quota_gb to the values agreed with Zextras.").
		InspectHere("lsblk"),
	Sources: []platform.Source{
		cite.Settings(checks.SizingProfilesSetting, plannedUsersSetting, userQuotaSetting),
		platform.SourceManualRequirements.WithDetail("the sizing example"),
		sizing.SourceCommunity,
		platform.SourceManualSingleServer.WithDetail("2024-2025"),
		platform.SourceUbuntuAutoinstallDocs.WithDetail("sizing-policy"),
	},
	Probes: []checks.AnyProbe{mountLayoutProbe, filesystemProbe},
	Limits: []string{
		limits.Sentence("A small disk is a warning. Until Carbonio's packages are installed, a node fails without %s GB free for "+
			"/opt/zextras and %s GB each for /usr and /var, added up on a shared file system. Mounts below those directories "+
			"have no minimum.", sizing.ZextrasFreeGB, sizing.SystemFreeGB),
		limits.Sentence("Until then, a node that is or may be a mailstore also fails below %s GB in all, less 10 %%. It gets a "+
			"warning if /opt/zextras will have less than %s GB. Disks for /tmp, for the backup and for other directories in "+
			"/opt do not count.", sizing.MailstoreDiskGB, sizing.MailDiskGB),
		limits.Sentence("A separate /home does not count. The report names one of %s GB or more if it is at least as large as /, "+
			"or at least a third as large as a / of less than %s GB.", minLargeHomeGB, maxSmallRootGB),
		limits.OwnFloors,
		limits.CommunitySize,
	},
}
