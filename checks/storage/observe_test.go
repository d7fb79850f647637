package storage

import (
	"context"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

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

	tests := map[string]struct {
		files map[string]string
		links map[string]string
		want  func(t *testing.T, l mountLayoutData)
	}{
		"fstab by UUID": {
			files: map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": fstab},
			want: func(t *testing.T, l mountLayoutData) {
				require.Equal(t, "/dev/vdb1", l.OptMount.Source)
				require.Equal(t, "/opt", l.ZextrasMount.Point)
				require.Equal(t, nextBootMount{
					Fstab: &mountEntry{
						Spec:         "UUID=0c6d",
						Type:         "ext4",
						Options:      []string{"defaults", "nofail"},
						Line:         3,
						WrittenPoint: "/opt/",
						point:        "/opt",
					},
					UUID:          "0c6d",
					Enabled:       true,
					BootDevice:    "/dev/vdb1",
					CurrentDevice: "/dev/vdb1",
				}, l.OptBoot)
			},
		},
		"fstab by a UUID that is gone": {
			files: map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": "UUID=\"dead\" /opt ext4\n"},
			want: func(t *testing.T, l mountLayoutData) {
				require.True(t, l.OptBoot.DiskMissing)
			},
		},
		"fstab by a device that is gone": {
			files: map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": "/dev/vdz1 /opt ext4\n"},
			want: func(t *testing.T, l mountLayoutData) {
				require.True(t, l.OptBoot.DiskMissing)
			},
		},
		"fstab by a share": {
			files: map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "etc/fstab": "nas:/opt /opt nfs\n"},
			want: func(t *testing.T, l mountLayoutData) {
				require.False(t, l.OptBoot.DiskMissing)
			},
		},
		"logical volume": {
			files: map[string]string{
				"proc/self/mountinfo": lvm,
				"etc/fstab":           "/dev/mapper/vg-opt /opt xfs defaults 0 0",
			},
			want: func(t *testing.T, l mountLayoutData) {
				require.Equal(t, "77aa", l.OptBoot.UUID)
				require.False(t, l.OptBoot.DiskMissing)
			},
		},
		"no fstab": {
			files: map[string]string{"proc/self/mountinfo": ubuntuMountinfo},
			want: func(t *testing.T, l mountLayoutData) {
				require.Equal(t, nextBootMount{UUID: "0c6d"}, l.OptBoot)
			},
		},
		"systemd unit": {
			files: map[string]string{
				"proc/self/mountinfo":          ubuntuMountinfo,
				"etc/systemd/system/opt.mount": "[Mount]\n",
			},
			links: map[string]string{
				"etc/systemd/system/local-fs.target.wants/opt.mount": "/etc/systemd/system/opt.mount",
			},
			want: func(t *testing.T, l mountLayoutData) {
				require.Equal(t, "/etc/systemd/system/opt.mount", l.OptBoot.Unit)
				require.True(t, l.OptBoot.Enabled)
			},
		},
		"systemd unit that nothing wants": {
			files: map[string]string{
				"proc/self/mountinfo":          ubuntuMountinfo,
				"etc/systemd/system/opt.mount": "[Mount]\n",
			},
			want: func(t *testing.T, l mountLayoutData) {
				require.NotEmpty(t, l.OptBoot.Unit)
				require.False(t, l.OptBoot.Enabled)
			},
		},
		"symbolic link": {
			files: map[string]string{"proc/self/mountinfo": ubuntuMountinfo},
			links: map[string]string{"opt": "var/lib/queue/opt"},
			want: func(t *testing.T, l mountLayoutData) {
				require.Equal(t, "/var/lib/queue/opt", l.OptPath)
				require.Equal(t, "/dev/vdd", l.OptMount.Source)
				require.Equal(t, "/dev/vdd", l.ZextrasMount.Source)
			},
		},
		"symbolic link to itself": {
			files: map[string]string{"proc/self/mountinfo": ubuntuMountinfo},
			links: map[string]string{"opt": "/opt"},
			want: func(t *testing.T, l mountLayoutData) {
				require.Equal(t, "/opt", l.OptPath)
			},
		},
		"container": {
			files: map[string]string{"proc/self/mountinfo": ubuntuMountinfo, "run/systemd/container": "lxc"},
			want: func(t *testing.T, l mountLayoutData) {
				require.True(t, l.InContainer)
			},
		},
		"/sys is read-only for a service": {
			files: map[string]string{
				"proc/self/mountinfo": ubuntuMountinfo + "\n150 30 0:21 / /sys ro - sysfs sysfs rw",
				"etc/fstab":           "UUID=0c6d /opt ext4 defaults 0 2\n",
			},
			want: func(t *testing.T, l mountLayoutData) {
				require.NotNil(t, l.OptBoot.Fstab)
			},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := withUdevDisks(test.files)
			for link, destination := range test.links {
				files[link] = symlinkTo(destination)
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
	const (
		etc   = "etc/systemd/system/"
		local = "usr/local/lib/systemd/system/"
		usr   = "usr/lib/systemd/system/"
	)

	const fstab = "UUID=0c6d /opt ext4 defaults 0 2\n"
	const noauto = "UUID=0c6d /opt ext4 noauto 0 2\n"
	const unit = "[Unit]\nDescription=Mail\n[Mount]\n# Where=/else\nWhat = /dev/disk/by-uuid/0c6d\nWhere=/opt\nType=ext4\nOptions=noexec, \\\n; a comment\nnoatime\n"
	mounted := func(b nextBootMount) *mountEntry { return b.Entry }

	tests := map[string]struct {
		files, links map[string]string
		want         func(t *testing.T, b nextBootMount)
	}{
		"a unit of the administrator, instead of fstab": {
			files: map[string]string{"etc/fstab": fstab, etc + "opt.mount": unit},
			want: func(t *testing.T, b nextBootMount) {
				require.Equal(t, "/"+etc+"opt.mount", b.Unit)
				require.Equal(t, &mountEntry{
					Spec:    "/dev/disk/by-uuid/0c6d",
					Type:    "ext4",
					Options: []string{"noexec", "noatime"},
				}, mounted(b))

				require.Equal(t, "/dev/vdb1", b.BootDevice)
			},
		},
		"fstab, instead of a unit of a package": {
			files: map[string]string{"etc/fstab": fstab, usr + "opt.mount": unit},
			want: func(t *testing.T, b nextBootMount) {
				require.Empty(t, b.Unit)
				require.Equal(t, "UUID=0c6d", b.effectiveEntry().Spec)
				require.True(t, b.Enabled)
			},
		},
		"a unit in /usr/local, wanted from /etc": {
			files: map[string]string{local + "opt.mount": unit},
			links: map[string]string{etc + "multi-user.target.wants/opt.mount": "/" + local + "opt.mount"},
			want: func(t *testing.T, b nextBootMount) {
				require.Equal(t, "/"+local+"opt.mount", b.Unit)
				require.True(t, b.Enabled)
			},
		},
		"a unit that the link of an alias leads to": {
			files: map[string]string{"srv/units/opt.mount": unit},
			links: map[string]string{etc + "opt.mount": "/srv/units/opt.mount"},
			want: func(t *testing.T, b nextBootMount) {
				require.NotNil(t, b.Entry)
			},
		},
		"a unit of this boot only": {
			files: map[string]string{"run/systemd/system/opt.mount": unit},
			want:  func(t *testing.T, b nextBootMount) { require.Nil(t, b.effectiveEntry()) },
		},
		"wanted by what no boot reaches": {
			files: map[string]string{etc + "opt.mount": unit},
			links: map[string]string{etc + "rescue.target.wants/opt.mount": "../opt.mount"},
			want: func(t *testing.T, b nextBootMount) {
				require.False(t, b.Enabled)
			},
		},
		"wanted by a service that is wanted": {
			files: map[string]string{etc + "opt.mount": unit, usr + "mail.service": "[Unit]\nRequires=opt.mount\n"},
			links: map[string]string{etc + "multi-user.target.wants/mail.service": "/" + usr + "mail.service"},
			want:  func(t *testing.T, b nextBootMount) { require.True(t, b.Enabled) },
		},
		"noauto, for a service that works there": {
			files: map[string]string{
				"etc/fstab":          noauto,
				usr + "mail.service": "[Service]\nWorkingDirectory=-/opt/zextras\n",
			},
			links: map[string]string{etc + "multi-user.target.wants/mail.service": "/" + usr + "mail.service"},
			want:  func(t *testing.T, b nextBootMount) { require.True(t, b.Enabled) },
		},
		"noauto, for a mount below it": {
			files: map[string]string{"etc/fstab": noauto + "/dev/vdc /opt/zextras/store xfs\n"},
			want:  func(t *testing.T, b nextBootMount) { require.True(t, b.Enabled) },
		},
		"masked": {
			files: map[string]string{"etc/fstab": fstab},
			links: map[string]string{etc + "opt.mount": "/dev/null"},
			want:  func(t *testing.T, b nextBootMount) { require.Equal(t, unitFaultMasked, b.Fault) },
		},
		"masked by an empty file": {
			files: map[string]string{"etc/fstab": fstab, etc + "opt.mount": "\n"},
			want:  func(t *testing.T, b nextBootMount) { require.Equal(t, unitFaultMasked, b.Fault) },
		},
		"for another directory": {
			files: map[string]string{etc + "opt.mount": "[Mount]\nWhat=/dev/vdb1\nWhere=/mail\n"},
			want:  func(t *testing.T, b nextBootMount) { require.Equal(t, unitFaultWrongMountPoint, b.Fault) },
		},
		"of nothing": {
			files: map[string]string{etc + "opt.mount": "[Mount]\nWhere=/opt\n"},
			want:  func(t *testing.T, b nextBootMount) { require.Equal(t, unitFaultNoDevice, b.Fault) },
		},
		"a drop-in for fstab": {
			files: map[string]string{"etc/fstab": fstab, etc + "opt.mount.d/10-ro.conf": "[Mount]\nOptions=ro\n"},
			want: func(t *testing.T, b nextBootMount) {
				require.Equal(t, "/"+etc+"opt.mount.d/10-ro.conf", b.Unit)
				require.Equal(t, []string{"ro"}, mounted(b).Options)
				require.True(t, b.Enabled)
			},
		},
		"a drop-in that one of the same name replaces": {
			files: map[string]string{
				etc + "opt.mount":          unit,
				usr + "opt.mount.d/a.conf": "[Mount]\nType=xfs\n",
				etc + "opt.mount.d/a.conf": "[Mount]\nOptions=\n",
			},
			want: func(t *testing.T, b nextBootMount) {
				require.Equal(t, "ext4", mounted(b).Type)
				require.Empty(t, mounted(b).Options)
			},
		},
		"an automount unit": {
			files: map[string]string{etc + "opt.mount": unit, etc + "opt.automount": "[Automount]\nWhere=/opt\n"},
			links: map[string]string{etc + "local-fs.target.wants/opt.automount": "../opt.automount"},
			want: func(t *testing.T, b nextBootMount) {
				require.True(t, b.Automount)
				require.False(t, b.Enabled)
			},
		},
		"the automount of fstab, masked": {
			files: map[string]string{"etc/fstab": "UUID=0c6d /opt ext4 x-systemd.automount\n"},
			links: map[string]string{etc + "opt.automount": "/dev/null"},
			want: func(t *testing.T, b nextBootMount) {
				require.False(t, b.isMountedAfterBoot())
			},
		},
		"a direct map of autofs": {
			files: map[string]string{
				"etc/auto.master": "+auto.master\n/- auto.direct --timeout=60 -nosuid\n",
				"etc/auto.direct": "# mail\n/opt -fstype=ext4,noatime :/dev/vdb1\n",
			},
			links: map[string]string{etc + "multi-user.target.wants/autofs.service": "/" + usr + "autofs.service"},
			want: func(t *testing.T, b nextBootMount) {
				require.Equal(t, "/etc/auto.direct", b.AutofsMap)
				require.Equal(t, []string{"nosuid"}, mounted(b).restrictiveOptions())
				require.Equal(t, "ext4", mounted(b).Type)
				require.Equal(t, b.CurrentDevice, b.BootDevice)
				require.True(t, b.isMountedAfterBoot())
			},
		},
		"autofs, not started": {
			files: map[string]string{
				"etc/auto.master.d/mail.autofs": "/- file:/etc/auto.direct\n",
				"etc/auto.direct":               "/opt nas:/mail\n",
			},
			want: func(t *testing.T, b nextBootMount) {
				require.Equal(t, "nas:/mail", mounted(b).Spec)
				require.False(t, b.isMountedAfterBoot())
			},
		},
		"fstab that the kernel's command line turns off": {
			files: map[string]string{"etc/fstab": fstab, "proc/cmdline": "ro quiet fstab=no\n"},
			want:  func(t *testing.T, b nextBootMount) { require.Nil(t, b.effectiveEntry()) },
		},
		"a device, in a container": {
			files: map[string]string{
				"etc/fstab":             fstab,
				"run/systemd/container": "lxc",
				"proc/self/mountinfo":   ubuntuMountinfo + "9 1 0:3 / /sys ro - sysfs sysfs ro\n",
			},
			want: func(t *testing.T, b nextBootMount) {
				require.Nil(t, b.effectiveEntry())
			},
		},
		"another disk": {
			files: map[string]string{"etc/fstab": "UUID=77aa /opt ext4\n"},
			want:  func(t *testing.T, b nextBootMount) { require.NotEqual(t, b.CurrentDevice, b.BootDevice) },
		},
		"the disk by its number": {
			files: map[string]string{
				"etc/fstab":           "/dev/disk/by-uuid/0c6d /opt ext4\n",
				"proc/self/mountinfo": strings.ReplaceAll(ubuntuMountinfo, "/dev/vdb1", "/dev/root"),
			},
			links: map[string]string{"dev/block/252:17": "../vdb1"},
			want: func(t *testing.T, b nextBootMount) {
				require.Equal(t, "/dev/vdb1", b.CurrentDevice)
				require.Equal(t, b.CurrentDevice, b.BootDevice)
			},
		},
		"a logical volume by both its names": {
			files: map[string]string{
				"etc/fstab":           "/dev/vg-0/opt /opt ext4\n",
				"proc/self/mountinfo": strings.ReplaceAll(ubuntuMountinfo, "/dev/vdb1", "/dev/mapper/vg--0-opt"),
			},
			want: func(t *testing.T, b nextBootMount) {
				require.Equal(t, b.CurrentDevice, b.BootDevice)
			},
		},
		"another disk of the same btrfs": {
			files: map[string]string{
				"etc/fstab":                    "/dev/vdc /opt btrfs\n",
				"sys/fs/btrfs/77/devices/vdb1": "",
				"sys/fs/btrfs/77/devices/vdc":  "",
			},
			want: func(t *testing.T, b nextBootMount) { require.Equal(t, b.CurrentDevice, b.BootDevice) },
		},
		"a directory that is bound, by a link": {
			files: map[string]string{
				"etc/fstab": "/srv/queue/mail /opt none bind\n",
				"proc/self/mountinfo": strings.ReplaceAll(ubuntuMountinfo, "252:17 / /opt rw",
					"252:49 /queue/mail /opt rw"),
			},
			links: map[string]string{"srv": "var/lib"},
			want: func(t *testing.T, b nextBootMount) {
				require.Equal(t, b.CurrentDevice, b.BootDevice)
			},
		},
		"a drop-in about something else": {
			files: map[string]string{"etc/fstab": fstab, etc + "opt.mount.d/a.conf": "[Unit]\nAfter=x.service\n"},
			want:  func(t *testing.T, b nextBootMount) { require.Empty(t, b.Unit) },
		},
		"a directory that is bound": {
			files: map[string]string{
				"etc/fstab": "/var/lib/queue/mail /opt none bind\n",
				"proc/self/mountinfo": strings.ReplaceAll(ubuntuMountinfo, "252:17 / /opt rw",
					"252:49 /queue/mail /opt rw"),
			},
			want: func(t *testing.T, b nextBootMount) {
				require.Equal(t, "252:49 /queue/mail", b.BootDevice)
				require.Equal(t, b.CurrentDevice, b.BootDevice)
			},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := withUdevDisks(map[string]string{"proc/self/mountinfo": ubuntuMountinfo})
			for filePath, text := range test.files {
				files[filePath] = &fstest.MapFile{Data: []byte(text)}
			}

			for filePath, to := range test.links {
				files[filePath] = symlinkTo(to)
			}

			l, err := observeLayout(t.Context(), checks.Host{Files: files})
			require.NoError(t, err)

			test.want(t, l.OptBoot)
		})
	}
}

// The probe finds the data directories that the next boot will mount but that are not mounted now.
func TestObserveMissing(t *testing.T) {
	const (
		queue = "/var/lib/queue"
		unit  = "etc/systemd/system/var-lib-queue.mount"
	)

	const wanted = "etc/systemd/system/local-fs.target.wants/var-lib-queue.mount"

	// These mounts include /opt but nothing below /var.
	system := strings.Join(strings.SplitAfter(ubuntuMountinfo, "\n")[:5], "")

	tests := map[string]struct {
		files, links map[string]string
		want         []string
	}{
		"in fstab": {
			files: map[string]string{
				"etc/fstab": "/dev/vdc /var/lib/queue xfs nofail\n/dev/vdb1 /opt/mail\\040store xfs\n",
			},
			want: []string{"/opt/mail store", queue},
		},
		"a bind mount, and a share": {
			files: map[string]string{
				"etc/fstab": "/srv/queue /var/lib/queue none bind\nnas:/mail /opt/zextras/store nfs _netdev\n",
			},
			want: []string{"/opt/zextras/store", queue},
		},
		"noauto": {files: map[string]string{"etc/fstab": "/dev/vdc /var/lib/queue xfs noauto\n"}, want: nil},
		"masked": {
			files: map[string]string{"etc/fstab": "/dev/vdc /var/lib/queue xfs\n"},
			links: map[string]string{unit: "/dev/null"},
			want:  nil,
		},
		"swap, memory, and other places": {
			files: map[string]string{
				"etc/fstab": "/dev/vdc none swap\n/var/swap /var/swap swap\ntmpfs /var/tmp tmpfs\n/dev/vdc /srv xfs\n",
			},
			want: nil,
		},
		"an automount that waits": {
			files: map[string]string{
				"etc/fstab":           "/dev/vdc /var/lib/queue xfs x-systemd.automount\n",
				"proc/self/mountinfo": system + "150 30 0:60 / /var/lib/queue rw - autofs systemd-1 rw\n",
			},
			want: nil,
		},
		"an automount that was not set up": {
			files: map[string]string{"etc/fstab": "/dev/vdc /var/lib/queue xfs x-systemd.automount\n"},
			want:  []string{queue},
		},
		"a unit": {
			files: map[string]string{unit: "[Mount]\nWhat=/dev/vdc\nWhere=/var/lib/queue\n"},
			links: map[string]string{wanted: "../var-lib-queue.mount"},
			want:  []string{queue},
		},
		"a unit that nothing wants": {
			files: map[string]string{unit: "[Mount]\nWhat=/dev/vdc\nWhere=/var/lib/queue\n"},
			want:  nil,
		},
		"a unit of a package": {
			files: map[string]string{
				"usr/lib/systemd/system/var-lib-machines.mount": "[Unit]\nConditionPathExists=/var/lib/machines.raw\n[Mount]\nWhat=/var/lib/machines.raw\nWhere=/var/lib/machines\n",
			},
			links: map[string]string{
				"usr/lib/systemd/system/remote-fs.target.wants/var-lib-machines.mount": "../var-lib-machines.mount",
			},
			want: nil,
		},
		"a unit that cannot be read": {
			files: map[string]string{unit + "/directory": ""},
			links: map[string]string{wanted: "../var-lib-queue.mount"},
			want:  []string{queue + " unseen"},
		},
	}

	for name, test := range tests {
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
		require.ErrorContains(t, err, "does not list the root file system")
	}
}

// A stale mount blocks only its own probe, which ends at its deadline.
func TestObserveStaleMount(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	_, err := observeFilesystem(ctx, checks.Host{Machine: staleMountMachine{}},
		checks.Target[filesystemParams]{Name: "/opt"})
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
	usage := checks.Usage{Total: 900 * bytesPerGB, Free: 800 * bytesPerGB, Inodes: 100, InodesFree: 99}

	files := withUdevDisks(map[string]string{
		"proc/self/mountinfo":           ubuntuMountinfo,
		"etc/fstab":                     "UUID=0c6d /opt ext4 defaults 0 2\n/dev/vdc /opt/zextras/store xfs\n",
		"sys/fs/ext4/vdb1/errors_count": "0\n",
	})
	files["tmp"] = &fstest.MapFile{Mode: fs.ModeDir | 0o777}

	for _, finding := range checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
		Files: files,
		Machine: checkstest.FakeMachine{
			Usages: map[string]checks.Usage{"/": usage, "/opt": usage, "/opt/zextras/store": usage},
		},
	}) {
		require.Equal(t, checks.Pass, finding.Status, checkstest.RenderFindings([]checks.Finding{finding}))
	}
}

// The probe finds the half of the volume group that Ubuntu's installer leaves free.
// It does not examine the pool of a thin volume.
func TestSpareLVMSpace(t *testing.T) {
	sys := map[string]string{
		"sys/dev/block/253:0/dm/uuid":                       "LVM-x\n",
		"sys/dev/block/253:0/dm/name":                       "ubuntu--vg-ubuntu--lv\n",
		"sys/dev/block/253:0/slaves/sda3/size":              "1000000000\n",
		"sys/dev/block/253:0/slaves/sda3/holders/dm-0/size": "200000000\n",
		"sys/dev/block/253:0/slaves/sda3/holders/dm-1/size": "100000000\n",
		"sys/dev/block/253:4/dm/uuid":                       "CRYPT-LUKS2-x\n",
		"sys/dev/block/253:4/slaves/sdb/size":               "1000000000\n",
		"sys/dev/block/253:5/dm/uuid":                       "LVM-y\n",
		"sys/dev/block/253:5/slaves/dm-3/dm/uuid":           "LVM-y-tpool\n",
		"sys/dev/block/253:5/slaves/dm-3/size":              "1000000000\n",
	}

	tests := map[string]filesystemData{
		"253:0": {LogicalVolume: "ubuntu--vg-ubuntu--lv", SpareBytes: 700_000_000 * 512},
		"253:4": {},
		"253:5": {},
		"8:1":   {},
	}

	for device, want := range tests {
		volume, left := findSpareLVMSpace(checks.Host{Files: checkstest.FakeFiles(sys)}, device)
		require.Equal(t, want, filesystemData{LogicalVolume: volume, SpareBytes: left}, device)
	}
}
