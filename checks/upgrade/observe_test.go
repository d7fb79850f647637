package upgrade

import (
	"io/fs"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/packages"
	"carbonio-check/fixtures/carbonio"
)

func TestObserveSoftware(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"var/lib/dpkg/status":                       "Package: carbonio-advanced\nStatus: install ok installed\n",
		"var/lib/postgresql/12/main/PG_VERSION":     "12",
		"var/lib/postgresql/12/main/postmaster.pid": "811",
		"var/lib/postgresql/16/main/PG_VERSION":     "16", // This version is installed but not running.
		"var/lib/postgresql/.psql_history":          "",
		"opt/kafka/config/server.properties": "# process.roles=broker\n" +
			"broker.id=1\n" +
			" zookeeper.connect=localhost:2181\n",
	})}

	got, err := observeSoftware(t.Context(), host)
	require.NoError(t, err)
	require.Equal(t, softwareData{HasAdvanced: true, PostgresVersions: []int{12}, UsesZooKeeper: true}, got)
}

func TestPackages(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		"var/lib/dpkg/status": "Package: bash\n" +
			"Status: install ok installed\n\n" +
			"Package: carbonio-mta\n" +
			"Status: hold ok installed\n",
		"proc/4711/comm": "unattended-upgr\n",
		"proc/locks": "1: POSIX  ADVISORY  WRITE 4711 fe:00:398608 0 EOF\n" +
			"2: POSIX  ADVISORY  READ 9 fe:00:398608 0 EOF\n" +
			"2: -> POSIX  ADVISORY  WRITE 12 fe:00:398608 0 EOF\n" +
			"3: FLOCK  ADVISORY  WRITE 12 fe:00:1398608 0 EOF\n",
		"run/reboot-required":                        "*** System restart required ***\n",
		"etc/janus/janus.jcfg.dpkg-dist":             "",
		"etc/carbonio/files/config.toml":             "",
		"etc/carbonio/x/mongooseim.toml.dpkg-dist":   "",
		"opt/zextras/conf/localconfig.xml.dpkg-dist": "",
	})

	files["var/lib/dpkg/lock-frontend"] = &fstest.MapFile{Sys: &syscall.Stat_t{Ino: 398608}}
	got, err := observePackages(t.Context(), checks.Host{Files: files})
	require.NoError(t, err)
	require.Equal(t, packageObstaclesData{
		HeldOrIncomplete: []packages.Package{{Name: "carbonio-mta", Want: "hold", State: "installed"}},
		LockHolders:      []packages.LockHolder{{PID: 4711, Name: "unattended-upgr"}},
		UnmergedConfigs:  []string{"/etc/janus/janus.jcfg.dpkg-dist"},
		RebootPending:    true,
	}, got)
}

// An unreadable directory is an error, and is not treated as empty.
func TestUnreadableConfiguration(t *testing.T) {
	host := checks.Host{
		Files: checkstest.DenyingFS{
			MapFS: checkstest.FakeFiles(map[string]string{
				"proc/locks": "", "var/lib/dpkg/status": "", "etc/carbonio/files/config.toml": "",
			}),
			Shut: func(name string) bool { return name == "etc/carbonio/files" },
		},
		Run: checkstest.FakeCommands(nil),
	}

	_, err := observePackages(t.Context(), host)
	require.ErrorIs(t, err, fs.ErrPermission)
}

func TestRepositories(t *testing.T) {
	apt := "apt-get indextargets --format $(REPO_URI)|$(ORIGIN)|$(SOURCESENTRY) Created-By: Packages"

	observe := func(output string) ([]packages.Repository, error) {
		return observeRepositories(t.Context(), checks.Host{
			Files: checkstest.FakeFiles(map[string]string{"var/lib/dpkg/status": ""}),
			Run:   checkstest.FakeCommands(map[string]string{apt: output}),
		})
	}

	got, err := observe("http://deb.debian.org/debian/|Debian|/etc/apt/sources.list.d/debian.sources:1\n" +
		"http://deb.debian.org/debian/|Debian|/etc/apt/sources.list.d/debian.sources:2\n" +
		"https://ann:geheim@repo.example.com/x/||/etc/apt/sources.list:7\n")
	require.NoError(t, err)
	require.Equal(t, []packages.Repository{
		{Name: "http://deb.debian.org/debian/", Origin: "Debian", File: "/etc/apt/sources.list.d/debian.sources"},
		{Name: "https://[redacted]@repo.example.com/x/", File: "/etc/apt/sources.list"},
	}, got)

	_, err = observe("")
	require.Error(t, err, "an empty repository list must be an error")
}

func TestOperations(t *testing.T) {
	const command = "carbonio --json core getAllOperations"
	observeWith := func(outputs map[string]string) (runningOperationsData, error) {
		return observeRunningOperations(t.Context(), checks.Host{Zextras: checkstest.FakeCommands(outputs)})
	}

	got, err := observeWith(map[string]string{command: carbonio.Output("carbonio/operations", "[]", "[{},{}]")})
	require.NoError(t, err)
	require.Equal(t, runningOperationsData{Count: 2}, got)

	invalidOutputs := []string{
		carbonio.Output("carbonio/empty"),
		carbonio.Output("carbonio/operations", "[]", "7"),
		"",
		`{"ok":true,"resp`,
	}

	for _, output := range invalidOutputs {
		_, err = observeWith(map[string]string{command: output})
		require.Error(t, err, "%q is not an empty list", output)
	}
}

func TestFindSmallFilesystems(t *testing.T) {
	machine := checkstest.FakeMachine{
		Usages: map[string]checks.Usage{
			"/":        {Total: 9},
			"/var":     {Total: 8},
			"/var/log": {Total: 8},
			"/boot":    {Total: 2, Free: 1},
		},
	}

	got, err := findBootAndLogFilesystems(t.Context(), checks.Host{Machine: machine})
	require.NoError(t, err)
	require.Equal(t, []freeDiskSpace{{"/boot", 1}}, got)
}

func TestObserveDiskSpace(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		"etc/zextras/a":           "1234",
		"opt/zextras/conf/x/y":    "123456",
		"bck/2025-12-30/ldap.bak": "dn:",
		"bck/2025-12-31/ldap.bak": "",
	})

	dumpedAt := time.Date(2025, 12, 30, 4, 0, 0, 0, time.UTC)
	files["bck/2025-12-30/ldap.bak"].ModTime = dumpedAt

	// This newer dump is empty, as if the disk had been full.
	files["bck/2025-12-31/ldap.bak"].ModTime = dumpedAt.Add(24 * time.Hour)
	files[ldapDatabasePath] = &fstest.MapFile{Data: make([]byte, 100), Sys: &syscall.Stat_t{Blocks: 2}}

	machine := checkstest.FakeMachine{
		Usages: map[string]checks.Usage{
			"/":            {Free: 1},
			"/opt/zextras": {Free: 2},
			"/var":         {Free: 3},
			"/bck":         {Free: 4},
		},
	}

	got, err := observeDiskSpace(t.Context(), checks.Host{Files: files, Machine: machine})
	require.NoError(t, err)
	require.Equal(t, diskSpaceData{
		Disks:       []freeDiskSpace{{"/", 1}, {"/opt/zextras", 2}, {"/var", 3}},
		Backup:      freeDiskSpace{"/bck", 4},
		BackupBytes: 10 + 2*1024,
		DumpedAt:    dumpedAt,
		DumpPath:    "/bck/2025-12-30/ldap.bak",
	}, got)
}
