// Package storage checks the file systems: where /opt is, how it is mounted, and
// how much is free.
package storage

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:        "storage",
	Checks:      catalogue,
	Settings:    []checks.AnySetting{spaceFree, inodesFree, checks.SizingProfiles, users, quota},
	Judge:       judge,
	Local:       true,
	RemedyScope: checks.RemedyOnStorage,
}

var (
	spaceFree  = least("policy.space_free", "space")
	inodesFree = least("policy.inodes_free", "inodes")
)

func least(key, of string) *checks.Setting[float64] {
	return &checks.Setting[float64]{
		Key:     key,
		Default: 10,
		Doc:     "The minimum share of its " + of + " that a file system must have free.",
		Unit:    "per cent",
		Sources: []platform.Source{platform.Policy},
		Within:  checks.Clamped(0.0, 100),
	}
}

var users = &checks.Setting[int]{
	Key:     "policy.users",
	Doc:     "How many users a mailstore must have room for; 0 leaves mail out of the calculation.",
	Unit:    "users",
	Sources: []platform.Source{platform.Requirements.On("the sizing example")},
	Within:  checks.Clamped(0, 1_000_000_000),
}

var quota = &checks.Setting[float64]{
	Key:     "policy.quota_gb",
	Default: 5,
	Doc:     "How much mail each user may keep.",
	Unit:    "GB of 10^9 bytes",
	Sources: []platform.Source{platform.Requirements.On("the sizing example: 150 users of 5 GB")},
	Within:  checks.Clamped(0.0, 1e6),
}

var catalogue = []*checks.Check{optMount, dataDisks, optOptions, tmpOptions, diskErrors, space, inodes, size}

var (
	layouts = &checks.Probe[checks.NoParams, layout]{
		Kind:    "layout",
		Targets: layoutTargets,
		Observe: observeLayout,
	}
	filesystems = &checks.Probe[disk, filesystem]{
		Kind:    "filesystem",
		Targets: filesystemTargets,
		Observe: observeFilesystem,
	}
)

var optMount = &checks.Check{
	ID:    "storage.opt-mount",
	Title: "/opt of a mailstore is a separate mount, now and after a reboot",
	Why: "Mail is stored below /opt. On the system's disk it can fill the system; if the mount is missing after " +
		"a reboot, or is of another disk, the node starts without its mail.",
	Manual: "df -h /opt\n" +
		"findmnt -T /opt\n" +
		"grep /opt /etc/fstab\n" +
		"systemctl cat opt.mount opt.automount     # a unit in /etc/systemd/system is stronger than fstab",
	Remedy: checks.RunHere("lsblk -f     # find the disk for the mail").Repeatable().Then(checks.Advise(
		"if it is empty, format it with mkfs.ext4; add it to /etc/fstab: UUID=… /opt ext4 defaults 0 2\n" +
			"then, before anything is installed below /opt: systemctl daemon-reload && mount /opt")),
	Sources:    []platform.Source{platform.ScenarioHA.On("primary storage mounted on /opt"), platform.Redundant.On("primary storage mounted on /opt"), platform.ManPages.On("systemd-fstab-generator(8), systemd.mount(5), systemd.unit(5), autofs(5)")},
	Components: []platform.Component{platform.Mailstore},
	Probes:     []checks.AnyProbe{layouts},
}

var dataDisks = &checks.Check{
	ID:    "storage.disks",
	Title: "The disks below /opt and /var are mounted, and come back after a reboot as they are now",
	Why: "Message stores, the data of Kafka, ZooKeeper and PostgreSQL, and logs may have disks of their own. " +
		"One that is missing, now or after a reboot, leaves its service without its data, or with an empty " +
		"directory that it fills anew: what it writes there is hidden as soon as the disk is back.",
	Manual:  "findmnt -lo TARGET,SOURCE,FSTYPE,OPTIONS --real\nfindmnt --verify\ncat /etc/fstab",
	Remedy:  checks.RunHere("findmnt --verify     # then list each disk in /etc/fstab, by its UUID: lsblk -f").Repeatable(),
	Sources: []platform.Source{platform.ManPages.On("systemd-fstab-generator(8), systemd.mount(5), systemd.unit(5), autofs(5)")},
	Probes:  []checks.AnyProbe{layouts},
	Since:   "0.2",
}

var optOptions = &checks.Check{
	ID:    "storage.opt-options",
	Title: "/opt is mounted read-write, with exec and suid, now and after a reboot",
	Why: "Every program of Carbonio runs from /opt/zextras: noexec stops all of them, nosuid disables the file " +
		"capabilities that let nginx and slapd open ports below 1024, and nothing can be installed on a " +
		"read-only /opt.",
	Manual: "findmnt -n -o OPTIONS -T /opt",
	Remedy: checks.RunHere("mount -o remount,rw,exec,suid /opt         # now\n" +
		"vi /etc/fstab                              # and permanently: remove ro, noexec and nosuid"),
	Sources: []platform.Source{platform.CarbonioCore.On("postinst, setcap"), platform.CoreUtils.On("postinst, setcap"), platform.ManPages.On("mount(8)")},
	Probes:  []checks.AnyProbe{layouts},
}

var tmpOptions = &checks.Check{
	ID:    "storage.tmp",
	Title: "The playbook can run its script in /tmp",
	Why: "The playbooks that install and upgrade Carbonio copy apply-pending-setups.sh to /tmp of each node, " +
		"and run it there. With noexec, as hardening guides ask for, they stop with \"Permission denied\" after " +
		"all packages are installed.",
	Manual:  "findmnt -n -o OPTIONS -T /tmp",
	Remedy:  remountExec(tmpDir),
	Sources: []platform.Source{platform.Installer.On("execute-carbonio-pending-setups"), platform.UpgradePlaybook.On("execute-carbonio-pending-setups")},
	Phases:  []checks.Phase{checks.Preinstall, checks.Upgrade},
	Probes:  []checks.AnyProbe{scratches},
}

var diskErrors = &checks.Check{
	ID:    "storage.errors",
	Title: "The kernel has found no errors on file systems, and no array lacks a disk",
	Why: "A disk that fails shows it weeks before: the kernel records what it finds wrong on a file system, and " +
		"goes on, until the day on which it makes it read-only. An array goes on with one disk less in the same " +
		"way, and without a word.",
	Manual:  "grep . /sys/fs/ext4/*/errors_count\ncat /proc/mdstat",
	Remedy:  checks.RunHere("dmesg -T | grep -iE 'i/o error|ext4-fs error'     # which disk it is; then smartctl -a /dev/sdX").Repeatable(),
	Sources: []platform.Source{platform.Ext4, platform.ManPages.On("md(4), e2fsck(8)")},
	Probes:  []checks.AnyProbe{damages},
}

// What is measured of a file system.
var (
	freeSpace = &checks.Metric{Name: "storage_free_ratio", Doc: "The free share of the file system."}
	freeBytes = &checks.Metric{Name: "storage_free_bytes", Doc: "The free space of the file system."}
)

var space = &checks.Check{
	ID:    checks.StorageSpaceID,
	Title: "The file systems have free space",
	Why: "A full file system stops mail delivery, databases and the mesh at once; zmcontrol itself warns below " +
		"100 MB. With /boot full the next kernel stays half installed, and every later installation of a " +
		"package fails.",
	Manual:  "df -h / /opt /var /var/log /boot /usr /tmp",
	Remedy:  checks.RunHere("du -xh --max-depth=3 / | sort -h | tail -20     # find what fills it"),
	Sources: []platform.Source{platform.Policy.On("space_free"), platform.CoreUtils.On("zmcontrol, zimbra_disk_threshold (100 MB)")},
	Probes:  []checks.AnyProbe{filesystems},
	Metrics: []*checks.Metric{freeSpace, freeBytes},
}

var inodes = &checks.Check{
	ID:      "storage.inodes",
	Title:   "The file systems have inodes left",
	Why:     "Every message is a file: without inodes nothing can be delivered, however much space df shows.",
	Manual:  "df -i / /opt /var /var/log /boot /usr /tmp",
	Remedy:  checks.RunHere("du -x --inodes --max-depth=3 / | sort -n | tail -20     # find what uses them"),
	Sources: []platform.Source{platform.Policy.On("inodes_free")},
	Probes:  []checks.AnyProbe{filesystems},
}

var size = &checks.Check{
	ID:    "storage.size",
	Title: "The disks are as large as the components and users of the node need",
	Why: "Mail storage is users × quota, on top of what the system needs. The manual's example: 150 users × 5 " +
		"GB = 750 GB, plus 30 GB for the system, is 780 GB. Sizes are in GB of 10^9 bytes; 5 % less still " +
		"passes, because a file system keeps some space to itself. Ubuntu's installer gives the system half of " +
		"the disk, and never more than 100 GiB: the rest is left in the volume group.",
	Manual:  "df -H / /opt /var     # -H counts in GB, -h in GiB",
	Remedy:  checks.RunHere("lsblk     # find the disk to enlarge; or agree on its size with Zextras, and set profiles, users and quota_gb in the configuration").Repeatable(),
	Sources: []platform.Source{platform.Policy.On("profiles, users, quota_gb"), platform.Requirements.On("the sizing example"), platform.Subiquity.On("sizing-policy")},
	Probes:  []checks.AnyProbe{layouts, filesystems},
}

const (
	bootDir    = "/boot"
	optDir     = "/opt"
	zextrasDir = "/opt/zextras"
	// maxFilesystems bounds the targets of a node.
	maxFilesystems = 32
)

// A disk is where a file system is stored.
type disk struct {
	Device string `json:"device"` // "8:17"
}

func layoutTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	self := scope.Self().Node
	return []checks.Target[checks.NoParams]{{Name: self, Node: self}}, nil
}

// watched are the paths of a node whose file systems matter.
func watched(node platform.Node) []string {
	paths := []string{"/", optDir, zextrasDir, "/var", "/var/lib", "/var/log", "/var/cache", bootDir, "/usr", tmpDir}
	if node.Has(platform.Kafka, platform.ZooKeeper) {
		paths = append(paths, "/var/lib/queue") // data of both
	}
	if node.Has(platform.Database) {
		paths = append(paths, "/var/lib/postgresql", "/var/lib/pgsql") // Ubuntu, RHEL
	}
	return paths
}

// filesystemTargets are the file systems that hold a watched path, and those below
// /opt, each once, however often it is mounted. Each is a separate target, so
// that a mount whose server is gone affects no other verdict.
func filesystemTargets(scope checks.Scope, host checks.Host) ([]checks.Target[disk], error) {
	mounts, err := readMounts(host)
	if err != nil {
		return nil, fmt.Errorf("the mounts cannot be read: %w", err)
	}
	node := scope.Node(scope.Self().Node)
	var out []checks.Target[disk]
	add := func(m mount) {
		known := slices.ContainsFunc(out, func(t checks.Target[disk]) bool { return t.Ask.Device == m.Device || t.Name == m.Point })
		if !known && !m.fixed() && len(out) < maxFilesystems {
			out = append(out, checks.Target[disk]{Name: m.Point, Node: node.Name, Ask: disk{m.Device}})
		}
	}
	for _, p := range watched(node) {
		if m, ok := holder(mounts, follow(host, p)); ok {
			add(m)
		}
	}
	for _, m := range mounts {
		if strings.HasPrefix(m.Point, optDir+"/") {
			add(m)
		}
	}
	return out, nil
}
