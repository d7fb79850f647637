package storage

import (
	"context"
	"io/fs"
	"math"
	"path"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

// ubuntuMountinfo is a shortened mountinfo of Ubuntu 24.04 with a separate disk for /opt.
const ubuntuMountinfo = `24 30 0:22 / /proc rw,nosuid,nodev,noexec,relatime shared:12 - proc proc rw
30 1 252:2 / / rw,relatime shared:1 - ext4 /dev/vda2 rw,errors=remount-ro
33 30 0:26 / /run rw,nosuid,nodev,noexec,relatime shared:5 - tmpfs tmpfs rw,size=401564k,mode=755
90 30 7:1 / /snap/core22/1748 ro,nodev,relatime shared:46 - squashfs /dev/loop1 ro,errors=continue
137 30 252:17 / /opt rw,noatime shared:70 - ext4 /dev/vdb1 rw
138 137 0:50 / /opt/zextras/tmp rw shared:71 - tmpfs tmpfs rw
139 137 252:33 / /opt/zextras/store rw shared:72 - xfs /dev/vdc rw,attr2
141 137 252:17 /spool /opt/zextras/spool rw shared:72 - ext4 /dev/vdb1 rw
140 30 252:49 /queue /var/lib/queue rw,relatime shared:73 - ext4 /dev/vdd rw
`

func TestParseMounts(t *testing.T) {
	got := parseMountinfo("137 69 8:17 /my\\040mail /opt\\011\\134x ro,noatime shared:7 master:2 - fuse.sshfs a\\040b rw,ro,user_id=0\n" +
		"no mount at all\n1 2 3 - 4\n1 1 0:1 / / rw - tmpfs tmpfs\n")
	require.Equal(t, []activeMount{
		{Device: "8:17", Root: "/my mail", Point: "/opt\t\\x", Type: "fuse.sshfs", Source: "a b", Options: []string{"ro", "noatime", "user_id=[redacted]"}},
		{Device: "0:1", Root: "/", Point: "/", Type: "tmpfs", Source: "tmpfs", Options: []string{"rw"}},
	}, got)
}

func TestFindMount(t *testing.T) {
	mounts := parseMountinfo(ubuntuMountinfo + "141 137 252:65 / /opt rw - ext4 /dev/vde rw\n")
	for path, want := range map[string]string{
		"/":                    "/dev/vda2",
		"/opt":                 "/dev/vde", // This mount hides /dev/vdb1.
		"/opt/zextras":         "/dev/vde",
		"/opt/zextras/store/0": "/dev/vdc",
		"/optional":            "/dev/vda2",
	} {
		m, ok := findMount(mounts, path)
		require.True(t, ok)
		require.Equal(t, want, m.Source, path)
	}

	_, ok := findMount(nil, "/")
	require.False(t, ok)
}

func FuzzMounts(f *testing.F) {
	f.Add(ubuntuMountinfo)
	f.Add("UUID=a\\040 /opt ext4\n \\777 - \\ - \\0")
	f.Fuzz(func(t *testing.T, text string) {
		for _, m := range parseMountinfo(text) {
			require.NotEmpty(t, m.Type)
		}

		for _, e := range parseFstab(text, path.Clean) {
			require.Contains(t, text, e.Type)
			require.NotContains(t, pathToUnitName(e.point, ".mount"), "/")
			require.Equal(t, e.point, unitNameToPath(pathToUnitName(e.point, ".mount")))

			for _, o := range e.restrictiveOptions() {
				require.Contains(t, oppositeMountOptions, o)
			}
		}

		unitSettings{}.addFile(text)
		findMount(parseMountinfo(text), "/opt")
	})
}

func FuzzBoot(f *testing.F) {
	f.Add("/- /etc/auto.direct -ro\n", "/opt -fstype=xfs :/dev/vdb1\n", "[Mount]\nWhat=LABEL=a%%b\\\n Where=/opt\nOptions=\n")
	f.Fuzz(func(t *testing.T, master, direct, unit string) {
		files := withUdevDisks(map[string]string{
			"proc/self/mountinfo": ubuntuMountinfo, "etc/auto.master": master, "etc/auto.direct": direct, "etc/systemd/system/opt.mount": unit,
			"etc/systemd/system/default.target": unit,
		})

		l, err := observeLayout(t.Context(), checks.Host{Files: files})
		require.NoError(t, err)
		if e := l.OptBoot.Entry; e != nil && l.OptBoot.Unit != "" {
			require.NotEmpty(t, e.Spec)
		}
	})
}

func singleNodeScope(c ...platform.Component) checks.Scope {
	return checkstest.Scope(checkstest.Node("a.example.com", "", c...), checkstest.Node("b.example.com", ""))
}

func TestTargets(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"proc/self/mountinfo": ubuntuMountinfo})}
	names := func(c platform.Component) string {
		targets, err := filesystemTargets(singleNodeScope(c), host)
		require.NoError(t, err)
		var out []string
		for _, target := range targets {
			require.Equal(t, "a.example.com", target.Node)

			out = append(out, target.Name)
		}

		return strings.Join(out, " ")
	}
	require.Equal(t, "/ /opt /opt/zextras/store", names(platform.ComponentMailstore))
	require.Equal(t, "/ /opt /var/lib/queue /opt/zextras/store", names(platform.ComponentKafka))

	host.Files = checkstest.FakeFiles(map[string]string{"proc/self/mountinfo": ubuntuMountinfo + "142 30 252:1 / /boot rw - ext4 /dev/vda1 rw\n143 30 252:3 / /var/log rw - ext4 /dev/vda3 rw\n"})
	require.Equal(t, "/ /opt /var/log /boot /opt/zextras/store", names(platform.ComponentMailstore))

	_, err := filesystemTargets(singleNodeScope(platform.ComponentKafka), checks.Host{Files: checkstest.FakeFiles(nil)})
	require.ErrorIs(t, err, fs.ErrNotExist)

	here, err := mountLayoutProbe.Targets(singleNodeScope(), host)
	require.NoError(t, err)
	require.Equal(t, []checks.Target[checks.NoParams]{{Name: "a.example.com", Node: "a.example.com"}}, here)
}

func symlinkTo(to string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte(to), Mode: fs.ModeSymlink | 0o777}
}

// withUdevDisks returns the files together with udev's links for /dev/vdb1 and the logical volume vg/opt.
func withUdevDisks(files map[string]string) fstest.MapFS {
	out := checkstest.FakeFiles(files)
	out["dev/vdb1"] = &fstest.MapFile{}
	out["dev/vdc"] = &fstest.MapFile{}
	out["dev/dm-0"] = &fstest.MapFile{}
	out["dev/mapper/vg-opt"] = symlinkTo("../dm-0")
	out["dev/disk/by-uuid/0c6d"] = symlinkTo("../../vdb1")
	out["dev/disk/by-uuid/77aa"] = symlinkTo("../../dm-0")
	return out
}

func TestObserveLayout(t *testing.T) {
	const fstab = "# <file system> <mount point>\n#UUID=old /opt ext4 defaults 0 2\nUUID=0c6d /opt/ ext4 defaults,nofail 0 2\n"
	const lvm = "30 1 252:2 / / rw - ext4 /dev/vda2 rw\n31 30 253:0 / /opt rw - xfs /dev/mapper/vg-opt rw\n"

	for name, test := range map[string]struct {
		files map[string]string
		links map[string]string
		want  func(t *testing.T, l mountLayoutData)
	}{
		"fstab by UUID": {map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": fstab}, nil, func(t *testing.T, l mountLayoutData) {
			require.Equal(t, "/dev/vdb1", l.OptMount.Source)
			require.Equal(t, "/opt", l.ZextrasMount.Point)
			require.Equal(t, nextBootMount{
				Fstab: &mountEntry{Spec: "UUID=0c6d", Type: "ext4", Options: []string{"defaults", "nofail"}, Line: 3, WrittenPoint: "/opt/", point: "/opt"},
				UUID:  "0c6d", Enabled: true, BootDevice: "/dev/vdb1", CurrentDevice: "/dev/vdb1",
			}, l.OptBoot)
		}},
		"fstab by a UUID that is gone": {map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": "UUID=\"dead\" /opt ext4\n"}, nil, func(t *testing.T, l mountLayoutData) {
			require.True(t, l.OptBoot.DiskMissing)
		}},
		"fstab by a device that is gone": {map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": "/dev/vdz1 /opt ext4\n"}, nil, func(t *testing.T, l mountLayoutData) {
			require.True(t, l.OptBoot.DiskMissing)
		}},
		"fstab by a share": {map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": "nas:/opt /opt nfs\n"}, nil, func(t *testing.T, l mountLayoutData) {
			require.False(t, l.OptBoot.DiskMissing)
		}},
		"logical volume": {map[string]string{"proc/self/mountinfo": lvm, "etc/fstab": "/dev/mapper/vg-opt /opt xfs defaults 0 0"}, nil, func(t *testing.T, l mountLayoutData) {
			require.Equal(t, "77aa", l.OptBoot.UUID)
			require.False(t, l.OptBoot.DiskMissing)
		}},
		"no fstab": {map[string]string{"proc/self/mountinfo": ubuntuMountinfo}, nil, func(t *testing.T, l mountLayoutData) {
			require.Equal(t, nextBootMount{UUID: "0c6d"}, l.OptBoot)
		}},
		"systemd unit": {
			map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/systemd/system/opt.mount": "[Mount]\n"},
			map[string]string{"etc/systemd/system/local-fs.target.wants/opt.mount": "/etc/systemd/system/opt.mount"},
			func(t *testing.T, l mountLayoutData) {
				require.Equal(t, "/etc/systemd/system/opt.mount", l.OptBoot.Unit)
				require.True(t, l.OptBoot.Enabled)
			},
		},
		"systemd unit that nothing wants": {map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/systemd/system/opt.mount": "[Mount]\n"}, nil, func(t *testing.T, l mountLayoutData) {
			require.NotEmpty(t, l.OptBoot.Unit)
			require.False(t, l.OptBoot.Enabled)
		}},
		"symbolic link": {map[string]string{"proc/self/mountinfo": ubuntuMountinfo}, map[string]string{"opt": "var/lib/queue/opt"}, func(t *testing.T, l mountLayoutData) {
			require.Equal(t, "/var/lib/queue/opt", l.OptPath)
			require.Equal(t, "/dev/vdd", l.OptMount.Source)
			require.Equal(t, "/dev/vdd", l.ZextrasMount.Source)
		}},
		"symbolic link to itself": {map[string]string{"proc/self/mountinfo": ubuntuMountinfo}, map[string]string{"opt": "/opt"}, func(t *testing.T, l mountLayoutData) {
			require.Equal(t, "/opt", l.OptPath)
		}},
		"container": {map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "run/systemd/container": "lxc"}, nil, func(t *testing.T, l mountLayoutData) {
			require.True(t, l.InContainer)
		}},
		"/sys is read-only for a service": {map[string]string{
			"proc/self/mountinfo": ubuntuMountinfo + "\n150 30 0:21 / /sys ro - sysfs sysfs rw", "etc/fstab": "UUID=0c6d /opt ext4 defaults 0 2\n",
		}, nil, func(t *testing.T, l mountLayoutData) {
			require.NotNil(t, l.OptBoot.Fstab)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			files := withUdevDisks(test.files)
			for at, to := range test.links {
				files[at] = symlinkTo(to)
			}
			l, err := observeLayout(t.Context(), checks.Host{Files: files})
			require.NoError(t, err)
			test.want(t, l)
		})
	}
}

// The probe predicts the next boot from the unit files, masks, links and drop-ins
// in the directories of systemd.unit(5).
func TestObserveBoot(t *testing.T) {
	const etc, local, usr = "etc/systemd/system/", "usr/local/lib/systemd/system/", "usr/lib/systemd/system/"
	const fstab = "UUID=0c6d /opt ext4 defaults 0 2\n"
	const noauto = "UUID=0c6d /opt ext4 noauto 0 2\n"
	const unit = "[Unit]\nDescription=Mail\n[Mount]\n# Where=/else\nWhat = /dev/disk/by-uuid/0c6d\nWhere=/opt\nType=ext4\nOptions=noexec, \\\n; a comment\nnoatime\n"
	mounted := func(b nextBootMount) *mountEntry { return b.Entry }

	for name, test := range map[string]struct {
		files, links map[string]string
		want         func(t *testing.T, b nextBootMount)
	}{
		"a unit of the administrator, instead of fstab": {map[string]string{"etc/fstab": fstab, etc + "opt.mount": unit}, nil, func(t *testing.T, b nextBootMount) {
			require.Equal(t, "/"+etc+"opt.mount", b.Unit)
			require.Equal(t, &mountEntry{Spec: "/dev/disk/by-uuid/0c6d", Type: "ext4", Options: []string{"noexec", "noatime"}}, mounted(b))
			require.Equal(t, "/dev/vdb1", b.BootDevice)
		}},
		"fstab, instead of a unit of a package": {map[string]string{"etc/fstab": fstab, usr + "opt.mount": unit}, nil, func(t *testing.T, b nextBootMount) {
			require.Empty(t, b.Unit)
			require.Equal(t, "UUID=0c6d", b.effectiveEntry().Spec)
			require.True(t, b.Enabled)
		}},
		"a unit in /usr/local, wanted from /etc": {map[string]string{local + "opt.mount": unit}, map[string]string{etc + "multi-user.target.wants/opt.mount": "/" + local + "opt.mount"}, func(t *testing.T, b nextBootMount) {
			require.Equal(t, "/"+local+"opt.mount", b.Unit)
			require.True(t, b.Enabled)
		}},
		"a unit that the link of an alias leads to": {map[string]string{"srv/units/opt.mount": unit}, map[string]string{etc + "opt.mount": "/srv/units/opt.mount"}, func(t *testing.T, b nextBootMount) {
			require.NotNil(t, b.Entry)
		}},
		"a unit of this boot only": {map[string]string{"run/systemd/system/opt.mount": unit}, nil, func(t *testing.T, b nextBootMount) { require.Nil(t, b.effectiveEntry()) }},
		"wanted by what no boot reaches": {map[string]string{etc + "opt.mount": unit}, map[string]string{etc + "rescue.target.wants/opt.mount": "../opt.mount"}, func(t *testing.T, b nextBootMount) {
			require.False(t, b.Enabled)
		}},
		"wanted by a service that is wanted": {
			map[string]string{etc + "opt.mount": unit, usr + "mail.service": "[Unit]\nRequires=opt.mount\n"},
			map[string]string{etc + "multi-user.target.wants/mail.service": "/" + usr + "mail.service"},
			func(t *testing.T, b nextBootMount) { require.True(t, b.Enabled) },
		},
		"noauto, for a service that works there": {
			map[string]string{"etc/fstab": noauto, usr + "mail.service": "[Service]\nWorkingDirectory=-/opt/zextras\n"},
			map[string]string{etc + "multi-user.target.wants/mail.service": "/" + usr + "mail.service"},
			func(t *testing.T, b nextBootMount) { require.True(t, b.Enabled) },
		},
		"noauto, for a mount below it": {map[string]string{"etc/fstab": noauto + "/dev/vdc /opt/zextras/store xfs\n"}, nil, func(t *testing.T, b nextBootMount) { require.True(t, b.Enabled) }},
		"masked":                       {map[string]string{"etc/fstab": fstab}, map[string]string{etc + "opt.mount": "/dev/null"}, func(t *testing.T, b nextBootMount) { require.Equal(t, unitFaultMasked, b.Fault) }},
		"masked by an empty file":      {map[string]string{"etc/fstab": fstab, etc + "opt.mount": "\n"}, nil, func(t *testing.T, b nextBootMount) { require.Equal(t, unitFaultMasked, b.Fault) }},
		"for another directory":        {map[string]string{etc + "opt.mount": "[Mount]\nWhat=/dev/vdb1\nWhere=/mail\n"}, nil, func(t *testing.T, b nextBootMount) { require.Equal(t, unitFaultWrongMountPoint, b.Fault) }},
		"of nothing":                   {map[string]string{etc + "opt.mount": "[Mount]\nWhere=/opt\n"}, nil, func(t *testing.T, b nextBootMount) { require.Equal(t, unitFaultNoDevice, b.Fault) }},
		"a drop-in for fstab": {map[string]string{"etc/fstab": fstab, etc + "opt.mount.d/10-ro.conf": "[Mount]\nOptions=ro\n"}, nil, func(t *testing.T, b nextBootMount) {
			require.Equal(t, "/"+etc+"opt.mount.d/10-ro.conf", b.Unit)
			require.Equal(t, []string{"ro"}, mounted(b).Options)
			require.True(t, b.Enabled)
		}},
		"a drop-in that one of the same name replaces": {map[string]string{etc + "opt.mount": unit, usr + "opt.mount.d/a.conf": "[Mount]\nType=xfs\n", etc + "opt.mount.d/a.conf": "[Mount]\nOptions=\n"}, nil, func(t *testing.T, b nextBootMount) {
			require.Equal(t, "ext4", mounted(b).Type)
			require.Empty(t, mounted(b).Options)
		}},
		"an automount unit": {map[string]string{etc + "opt.mount": unit, etc + "opt.automount": "[Automount]\nWhere=/opt\n"}, map[string]string{etc + "local-fs.target.wants/opt.automount": "../opt.automount"}, func(t *testing.T, b nextBootMount) {
			require.True(t, b.Automount)
			require.False(t, b.Enabled)
		}},
		"the automount of fstab, masked": {map[string]string{"etc/fstab": "UUID=0c6d /opt ext4 x-systemd.automount\n"}, map[string]string{etc + "opt.automount": "/dev/null"}, func(t *testing.T, b nextBootMount) {
			require.False(t, b.isMountedAfterBoot())
		}},
		"a direct map of autofs": {
			map[string]string{"etc/auto.master": "+auto.master\n/- auto.direct --timeout=60 -nosuid\n", "etc/auto.direct": "# mail\n/opt -fstype=ext4,noatime :/dev/vdb1\n"},
			map[string]string{etc + "multi-user.target.wants/autofs.service": "/" + usr + "autofs.service"},
			func(t *testing.T, b nextBootMount) {
				require.Equal(t, "/etc/auto.direct", b.AutofsMap)
				require.Equal(t, []string{"nosuid"}, mounted(b).restrictiveOptions())
				require.Equal(t, "ext4", mounted(b).Type)
				require.Equal(t, b.CurrentDevice, b.BootDevice)
				require.True(t, b.isMountedAfterBoot())
			},
		},
		"autofs, not started": {map[string]string{"etc/auto.master.d/mail.autofs": "/- file:/etc/auto.direct\n", "etc/auto.direct": "/opt nas:/mail\n"}, nil, func(t *testing.T, b nextBootMount) {
			require.Equal(t, "nas:/mail", mounted(b).Spec)
			require.False(t, b.isMountedAfterBoot())
		}},
		"fstab that the kernel's command line turns off": {map[string]string{"etc/fstab": fstab, "proc/cmdline": "ro quiet fstab=no\n"}, nil, func(t *testing.T, b nextBootMount) { require.Nil(t, b.effectiveEntry()) }},
		"a device, in a container": {map[string]string{"etc/fstab": fstab, "run/systemd/container": "lxc", "proc/self/mountinfo": ubuntuMountinfo + "9 1 0:3 / /sys ro - sysfs sysfs ro\n"}, nil, func(t *testing.T, b nextBootMount) {
			require.Nil(t, b.effectiveEntry())
		}},
		"another disk": {map[string]string{"etc/fstab": "UUID=77aa /opt ext4\n"}, nil, func(t *testing.T, b nextBootMount) { require.NotEqual(t, b.CurrentDevice, b.BootDevice) }},
		"the disk by its number": {map[string]string{"etc/fstab": "/dev/disk/by-uuid/0c6d /opt ext4\n", "proc/self/mountinfo": strings.ReplaceAll(ubuntuMountinfo, "/dev/vdb1", "/dev/root")}, map[string]string{"dev/block/252:17": "../vdb1"}, func(t *testing.T, b nextBootMount) {
			require.Equal(t, "/dev/vdb1", b.CurrentDevice)
			require.Equal(t, b.CurrentDevice, b.BootDevice)
		}},
		"a logical volume by both its names": {map[string]string{"etc/fstab": "/dev/vg-0/opt /opt ext4\n", "proc/self/mountinfo": strings.ReplaceAll(ubuntuMountinfo, "/dev/vdb1", "/dev/mapper/vg--0-opt")}, nil, func(t *testing.T, b nextBootMount) {
			require.Equal(t, b.CurrentDevice, b.BootDevice)
		}},
		"another disk of the same btrfs": {map[string]string{
			"etc/fstab": "/dev/vdc /opt btrfs\n", "sys/fs/btrfs/77/devices/vdb1": "", "sys/fs/btrfs/77/devices/vdc": "",
		}, nil, func(t *testing.T, b nextBootMount) { require.Equal(t, b.CurrentDevice, b.BootDevice) }},
		"a directory that is bound, by a link": {map[string]string{"etc/fstab": "/srv/queue/mail /opt none bind\n", "proc/self/mountinfo": strings.ReplaceAll(ubuntuMountinfo, "252:17 / /opt rw", "252:49 /queue/mail /opt rw")}, map[string]string{"srv": "var/lib"}, func(t *testing.T, b nextBootMount) {
			require.Equal(t, b.CurrentDevice, b.BootDevice)
		}},
		"a drop-in about something else": {map[string]string{"etc/fstab": fstab, etc + "opt.mount.d/a.conf": "[Unit]\nAfter=x.service\n"}, nil, func(t *testing.T, b nextBootMount) { require.Empty(t, b.Unit) }},
		"a directory that is bound": {map[string]string{"etc/fstab": "/var/lib/queue/mail /opt none bind\n", "proc/self/mountinfo": strings.ReplaceAll(ubuntuMountinfo, "252:17 / /opt rw", "252:49 /queue/mail /opt rw")}, nil, func(t *testing.T, b nextBootMount) {
			require.Equal(t, "252:49 /queue/mail", b.BootDevice)
			require.Equal(t, b.CurrentDevice, b.BootDevice)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			files := withUdevDisks(map[string]string{"proc/self/mountinfo": ubuntuMountinfo})
			for at, text := range test.files {
				files[at] = &fstest.MapFile{Data: []byte(text)}
			}
			for at, to := range test.links {
				files[at] = symlinkTo(to)
			}
			l, err := observeLayout(t.Context(), checks.Host{Files: files})
			require.NoError(t, err)
			test.want(t, l.OptBoot)
		})
	}
}

// The probe finds the data directories that the next boot will mount but that are not mounted now.
func TestObserveMissing(t *testing.T) {
	const queue, unit = "/var/lib/queue", "etc/systemd/system/var-lib-queue.mount"
	const wanted = "etc/systemd/system/local-fs.target.wants/var-lib-queue.mount"
	system := strings.Join(strings.SplitAfter(ubuntuMountinfo, "\n")[:5], "") // These mounts include /opt but nothing below /var.

	for name, test := range map[string]struct {
		files, links map[string]string
		want         []string
	}{
		"in fstab":                       {map[string]string{"etc/fstab": "/dev/vdc /var/lib/queue xfs nofail\n/dev/vdb1 /opt/mail\\040store xfs\n"}, nil, []string{"/opt/mail store", queue}},
		"a bind mount, and a share":      {map[string]string{"etc/fstab": "/srv/queue /var/lib/queue none bind\nnas:/mail /opt/zextras/store nfs _netdev\n"}, nil, []string{"/opt/zextras/store", queue}},
		"noauto":                         {map[string]string{"etc/fstab": "/dev/vdc /var/lib/queue xfs noauto\n"}, nil, nil},
		"masked":                         {map[string]string{"etc/fstab": "/dev/vdc /var/lib/queue xfs\n"}, map[string]string{unit: "/dev/null"}, nil},
		"swap, memory, and other places": {map[string]string{"etc/fstab": "/dev/vdc none swap\n/var/swap /var/swap swap\ntmpfs /var/tmp tmpfs\n/dev/vdc /srv xfs\n"}, nil, nil},
		"an automount that waits": {map[string]string{
			"etc/fstab": "/dev/vdc /var/lib/queue xfs x-systemd.automount\n", "proc/self/mountinfo": system + "150 30 0:60 / /var/lib/queue rw - autofs systemd-1 rw\n",
		}, nil, nil},
		"an automount that was not set up": {map[string]string{"etc/fstab": "/dev/vdc /var/lib/queue xfs x-systemd.automount\n"}, nil, []string{queue}},
		"a unit":                           {map[string]string{unit: "[Mount]\nWhat=/dev/vdc\nWhere=/var/lib/queue\n"}, map[string]string{wanted: "../var-lib-queue.mount"}, []string{queue}},
		"a unit that nothing wants":        {map[string]string{unit: "[Mount]\nWhat=/dev/vdc\nWhere=/var/lib/queue\n"}, nil, nil},
		"a unit of a package": {
			map[string]string{"usr/lib/systemd/system/var-lib-machines.mount": "[Unit]\nConditionPathExists=/var/lib/machines.raw\n[Mount]\nWhat=/var/lib/machines.raw\nWhere=/var/lib/machines\n"},
			map[string]string{"usr/lib/systemd/system/remote-fs.target.wants/var-lib-machines.mount": "../var-lib-machines.mount"},
			nil,
		},
		"a unit that cannot be read": {map[string]string{unit + "/directory": ""}, map[string]string{wanted: "../var-lib-queue.mount"}, []string{queue + " unseen"}},
	} {
		t.Run(name, func(t *testing.T) {
			files := withUdevDisks(map[string]string{"proc/self/mountinfo": system})
			for at, text := range test.files {
				files[at] = &fstest.MapFile{Data: []byte(text)}
			}
			for at, to := range test.links {
				files[at] = symlinkTo(to)
			}
			l, err := observeLayout(t.Context(), checks.Host{Files: files})
			require.NoError(t, err)
			var got []string
			for _, m := range l.Missing {
				require.Contains(t, []string{"/", "/opt"}, m.ParentMount.Point)
				if m.Boot.effectiveEntry() == nil {
					m.Point += " unseen"
				}
				got = append(got, m.Point)
			}
			require.Equal(t, test.want, got)
		})
	}
}

func TestObserveLayoutErrors(t *testing.T) {
	for _, text := range []string{"", "garbage\n", "137 30 252:17 / /opt rw - ext4 /dev/vdb1 rw\n"} {
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"proc/self/mountinfo": text})}
		_, err := observeLayout(t.Context(), host)
		require.ErrorContains(t, err, "no mount of /")
	}
}

// A stale mount blocks only its own probe, which ends at its deadline.
func TestObserveStaleMount(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	_, err := observeFilesystem(ctx, checks.Host{Machine: staleMountMachine{}}, checks.Target[filesystemParams]{Name: "/opt"})
	require.ErrorIs(t, err, context.DeadlineExceeded)
}

type staleMountMachine struct{ checkstest.FakeMachine }

func (staleMountMachine) Usage(ctx context.Context, _ string) (checks.Usage, error) {
	<-ctx.Done()
	return checks.Usage{}, ctx.Err()
}

// The probes and the judge together find no problem on a healthy mailstore.
func TestObserveAndJudgeHealthyMailstore(t *testing.T) {
	scope := singleNodeScope(platform.ComponentMailstore)
	plannedUsersSetting.Set(scope.Settings, 150)
	room := checks.Usage{Total: 900 * bytesPerGB, Free: 800 * bytesPerGB, Inodes: 100, InodesFree: 99}

	for _, f := range checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
		Files:   withUdevDisks(map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": "UUID=0c6d /opt ext4 defaults 0 2\n/dev/vdc /opt/zextras/store xfs\n", "sys/fs/ext4/vdb1/errors_count": "0\n"}),
		Machine: checkstest.FakeMachine{Usages: map[string]checks.Usage{"/": room, "/opt": room, "/opt/zextras/store": room}},
	}) {
		require.Equal(t, checks.Pass, f.Status, checkstest.RenderFindings([]checks.Finding{f}))
	}
}

// The probe finds the half of the volume group that Ubuntu's installer leaves free.
// It does not examine the pool of a thin volume.
func TestSpareLVMSpace(t *testing.T) {
	sys := map[string]string{
		"sys/dev/block/253:0/dm/uuid": "LVM-x\n", "sys/dev/block/253:0/dm/name": "ubuntu--vg-ubuntu--lv\n", "sys/dev/block/253:0/slaves/sda3/size": "1000000000\n",
		"sys/dev/block/253:0/slaves/sda3/holders/dm-0/size": "200000000\n", "sys/dev/block/253:0/slaves/sda3/holders/dm-1/size": "100000000\n",
		"sys/dev/block/253:4/dm/uuid": "CRYPT-LUKS2-x\n", "sys/dev/block/253:4/slaves/sdb/size": "1000000000\n",
		"sys/dev/block/253:5/dm/uuid": "LVM-y\n", "sys/dev/block/253:5/slaves/dm-3/dm/uuid": "LVM-y-tpool\n", "sys/dev/block/253:5/slaves/dm-3/size": "1000000000\n",
	}

	for device, want := range map[string]filesystemData{"253:0": {LogicalVolume: "ubuntu--vg-ubuntu--lv", SpareBytes: 700_000_000 * 512}, "253:4": {}, "253:5": {}, "8:1": {}} {
		volume, left := findSpareLVMSpace(checks.Host{Files: checkstest.FakeFiles(sys)}, device)
		require.Equal(t, want, filesystemData{LogicalVolume: volume, SpareBytes: left}, device)
	}
}

// A configured list of sizing profiles replaces the built-in list.
func TestProfiles(t *testing.T) {
	scope := singleNodeScope(platform.ComponentMailstore)
	checks.SizingProfilesSetting.Set(scope.Settings, []platform.Profile{{Name: "large", Components: []platform.Component{platform.ComponentMailstore}, DiskGB: 500}})
	room := checks.Usage{Total: 100 * bytesPerGB, Free: 90 * bytesPerGB}

	for _, f := range checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
		Files:   withUdevDisks(map[string]string{"proc/self/mountinfo": ubuntuMountinfo}),
		Machine: checkstest.FakeMachine{Usages: map[string]checks.Usage{"/": room, "/opt": room, "/opt/zextras/store": room}},
	}) {
		if f.Check == diskSizeCheck {
			require.Equal(t, checks.Warn, f.Status)
			require.Contains(t, f.Evidence["sum"].String(), "500 GB for the system (profile large)")
		}
	}
}

func TestSettings(t *testing.T) {
	for setting, values := range map[checks.AnySetting]struct{ good, bad []string }{
		spaceFreeSetting:    {[]string{"0", "12.5", "100"}, []string{"-1", "101"}},
		inodesFreeSetting:   {[]string{"0", "100"}, []string{"-0.1"}},
		plannedUsersSetting: {[]string{"0", "150"}, []string{"-1"}},
		userQuotaSetting:    {[]string{"0", "0.5"}, []string{"-5"}},
	} {
		for _, v := range values.good {
			_, err := setting.Decode(checkstest.StrictDecoder([]byte(v)))
			require.NoError(t, err, setting.About().Key)
		}

		for _, v := range values.bad {
			_, err := setting.Decode(checkstest.StrictDecoder([]byte(v)))
			require.ErrorContains(t, err, "out of range", setting.About().Key)
		}
	}

	_, err := spaceFreeSetting.Decode(func(into any) error { *into.(*float64) = math.NaN(); return nil })
	require.Error(t, err)
}
