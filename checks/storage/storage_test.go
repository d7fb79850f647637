package storage

import (
	"io/fs"
	"math"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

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
		{
			Device:  "8:17",
			Root:    "/my mail",
			Point:   "/opt\t\\x",
			Type:    "fuse.sshfs",
			Source:  "a b",
			Options: []string{"ro", "noatime", "user_id=[redacted]"},

			isFilesystemReadOnly: true,
		},
		{Device: "0:1", Root: "/", Point: "/", Type: "tmpfs", Source: "tmpfs", Options: []string{"rw"}},
	}, got)
}

func TestFindMount(t *testing.T) {
	mounts := parseMountinfo(ubuntuMountinfo + "141 137 252:65 / /opt rw - ext4 /dev/vde rw\n")

	tests := map[string]string{
		"/":                    "/dev/vda2",
		"/opt":                 "/dev/vde", // This mount hides /dev/vdb1.
		"/opt/zextras":         "/dev/vde",
		"/opt/zextras/store/0": "/dev/vdc",
		"/optional":            "/dev/vda2",
	}

	for path, want := range tests {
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
	f.Add("/- /etc/auto.direct -ro\n", "/opt -fstype=xfs :/dev/vdb1\n",
		"[Mount]\nWhat=LABEL=a%%b\\\n Where=/opt\nOptions=\n")

	f.Fuzz(func(t *testing.T, master, direct, unit string) {
		files := withUdevDisks(map[string]string{
			"proc/self/mountinfo":               ubuntuMountinfo,
			"etc/auto.master":                   master,
			"etc/auto.direct":                   direct,
			"etc/systemd/system/opt.mount":      unit,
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

	names := func(component platform.Component) string {
		targets, err := filesystemTargets(singleNodeScope(component), host)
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

	host.Files = checkstest.FakeFiles(map[string]string{
		"proc/self/mountinfo": ubuntuMountinfo +
			"142 30 252:1 / /boot rw - ext4 /dev/vda1 rw\n143 30 252:3 / /var/log rw - ext4 /dev/vda3 rw\n",
	})

	require.Equal(t, "/ /opt /var/log /boot /opt/zextras/store", names(platform.ComponentMailstore))

	_, err := filesystemTargets(singleNodeScope(platform.ComponentKafka), checks.Host{Files: checkstest.FakeFiles(nil)})
	require.ErrorIs(t, err, fs.ErrNotExist)

	targets, err := mountLayoutProbe.Targets(singleNodeScope(), host)
	require.NoError(t, err)
	require.Equal(t, []checks.Target[checks.NoParams]{{Name: "a.example.com", Node: "a.example.com"}}, targets)
}

// A configured list of sizing profiles replaces the built-in list.
func TestProfiles(t *testing.T) {
	scope := singleNodeScope(platform.ComponentMailstore)
	checks.SizingProfilesSetting.Set(scope.Settings, []platform.Profile{
		{Name: "large", Components: []platform.Component{platform.ComponentMailstore}, DiskGB: 500},
	})

	usage := checks.Usage{Total: 100 * bytesPerGB, Free: 90 * bytesPerGB}

	for _, finding := range checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
		Files: withUdevDisks(map[string]string{"proc/self/mountinfo": ubuntuMountinfo}),
		Machine: checkstest.FakeMachine{
			Usages: map[string]checks.Usage{"/": usage, "/opt": usage, "/opt/zextras/store": usage},
		},
	}) {
		if finding.Check == diskSizeCheck {
			require.Equal(t, checks.Warn, finding.Status)
			require.Contains(t, finding.Evidence["sum"].String(), "500 GB for the system (profile large)")
		}
	}
}

func TestSettings(t *testing.T) {
	tests := map[checks.AnySetting]struct{ good, bad []string }{
		spaceFreeSetting:    {[]string{"0", "12.5", "100"}, []string{"-1", "101"}},
		inodesFreeSetting:   {[]string{"0", "100"}, []string{"-0.1"}},
		plannedUsersSetting: {[]string{"0", "150"}, []string{"-1"}},
		userQuotaSetting:    {[]string{"0", "0.5"}, []string{"-5"}},
	}

	for setting, values := range tests {
		for _, v := range values.good {
			_, err := setting.Decode(checkstest.StrictDecoder([]byte(v)))
			require.NoError(t, err, setting.About().Key)
		}

		for _, v := range values.bad {
			_, err := setting.Decode(checkstest.StrictDecoder([]byte(v)))
			require.ErrorContains(t, err, "out of range", setting.About().Key)
		}
	}

	_, err := spaceFreeSetting.Decode(func(into any) error {
		*into.(*float64) = math.NaN()
		return nil
	})
	require.Error(t, err)
}
