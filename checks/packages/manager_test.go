package packages

import (
	"context"
	"io/fs"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
)

// rhelHost returns a host on which rpm answers by a keyword in its format, and no other program exists.
// fixtures/real compares the answers with those of the real dnf and rpm.
func rhelHost(files, rpmOutputs map[string]string) checks.Host {
	return checks.Host{
		Files: checkstest.FakeFiles(files),
		Run: func(_ context.Context, name string, args ...string) (string, error) {
			if name != "rpm" {
				return "", fs.ErrNotExist
			}
			for _, keyword := range []string{"INSTALLTIME", "PROVIDENAME"} {
				if strings.Contains(args[2], keyword) {
					return rpmOutputs[keyword], nil
				}
			}
			return rpmOutputs["VERSION"], nil
		},
	}
}

func TestHeldByDNF(t *testing.T) {
	const (
		conf     = "etc/dnf/dnf.conf"
		carbonio = "etc/yum.repos.d/zextras.repo"
		plugin   = "etc/dnf/plugins/versionlock.conf"
		locks    = "etc/dnf/plugins/versionlock.list"
		entry    = "[zextras]\nbaseurl=https://repo.zextras.io/release/rhel9\n"
		pgdg     = "etc/yum.repos.d/pgdg.repo"
	)

	tests := map[string]struct {
		files map[string]string
		want  string
	}{
		"nothing":               {nil, ""},
		"a pattern":             {map[string]string{conf: "[main]\nexclude=kernel* carbonio*\n"}, "carbonio-core, carbonio-mta"},
		"a continued line":      {map[string]string{conf: "[main]\nexcludepkgs=a,\n carbonio-mta.x86_64\n"}, "carbonio-mta"},
		"the next release":      {map[string]string{conf: "[main]\nexclude=carbonio-core-26.9*\n"}, "carbonio-core"},
		"all of this year":      {map[string]string{conf: "[main]\nexclude=carbonio-core-26.*\n"}, "carbonio-core"},
		"a past release":        {map[string]string{conf: "[main]\nexclude=carbonio-core-26.3* carbonio-mta-26.6.0*\n"}, ""},
		"filters switched off":  {map[string]string{conf: "[main]\nexclude=carbonio*\ndisable_excludes=main\n"}, ""},
		"in its own repository": {map[string]string{carbonio: entry + "exclude=*-mta\n"}, "carbonio-mta"},
		"not included":          {map[string]string{carbonio: entry + "includepkgs=*-mta\n"}, "carbonio-core"},
		"in one of two":         {map[string]string{carbonio: entry + "[zextras-rc]\nexclude=*\n"}, ""},
		"in the system's":       {map[string]string{pgdg: "[pgdg16]\n", "etc/yum.repos.d/a.repo": "[appstream]\nexclude=postgresql*\n"}, ""},
		"in PostgreSQL's":       {map[string]string{pgdg: "[pgdg-common]\n[pgdg16]\nexclude=postgresql*\n"}, "postgresql16-server"},
		"a version lock":        {map[string]string{locks: "# carbonio-mta-0:1-1.*\ncarbonio-core-0:26.6.0-1.*\n"}, "carbonio-core"},
		"a lock in yum's form":  {map[string]string{locks: "0:postgresql16-server-16.4-1.*\n"}, ""},
		"an excluded version":   {map[string]string{locks: "!carbonio-mta-0:26.9.0-1.*\n!carbonio-core-0:25.3.0-1.*\n"}, "carbonio-mta"},
		"the plugin switched off": {
			map[string]string{locks: "carbonio-core-0:26.6.0-1.*\n", plugin: "[main]\nenabled=0\nlocklist=/" + locks + "\n"}, "",
		},
	}

	for name, test := range tests {
		files := map[string]string{carbonio: entry, plugin: "[main]\nenabled = 1\nlocklist = /" + locks + "\n"}
		maps.Copy(files, test.files)
		host := rhelHost(files, map[string]string{
			"VERSION": "carbonio-core 26.6.0-1\ncarbonio-mta 26.6.0-1\npostgresql16-server 16.4-1\n",
		})

		held, err := ManagerOf(host).Held(t.Context())

		require.NoError(t, err, name)
		assert.Equal(t, test.want, strings.Join(xslices.Map(held, packageName), ", "), name)
	}
}

func TestUnreadableDNFConfigIsAnError(t *testing.T) {
	for _, denied := range []string{"etc/dnf/dnf.conf", "etc/yum.repos.d", "etc/yum.repos.d/a.repo", "etc/locks"} {
		host := rhelHost(nil, map[string]string{"VERSION": "bash 5-1\n"})
		host.Files = checkstest.DenyingFS{
			MapFS: checkstest.FakeFiles(map[string]string{
				"etc/dnf/dnf.conf":                 "",
				"etc/yum.repos.d/a.repo":           "",
				"etc/dnf/plugins/versionlock.conf": "[main]\nlocklist=/etc/locks\n",
				"etc/locks":                        "",
			}),
			Shut: func(name string) bool { return name == denied },
		}

		_, err := ManagerOf(host).Held(t.Context())

		assert.ErrorIs(t, err, fs.ErrPermission, denied)
	}
}

func TestDuplicatesOfRPM(t *testing.T) {
	host := rhelHost(map[string]string{"etc/dnf/dnf.conf": "[main]\ninstallonlypkgs=ours\n"}, map[string]string{
		"VERSION": "carbonio-core 26.6.0-1\ncarbonio-core 26.9.0-1\nglibc 2-1\nglibc 2-2\nkmod-a 1-1\nkmod-a 2-1\nours 1-1\nours 2-1\n",
		"PROVIDENAME": "carbonio-core 26.9.0-1 x86_64 carbonio-core\ncarbonio-core 26.6.0-1 x86_64 carbonio-core\n" +
			"glibc 2-1 i686 glibc\nglibc 2-2 x86_64 glibc\nours 1-1 noarch ours\nours 2-1 noarch ours\n" +
			"kmod-a 1-1 x86_64 installonlypkg(kernel-module)\nkmod-a 2-1 x86_64 installonlypkg(kernel-module)\n",
	})

	got, err := ManagerOf(host).Incomplete(t.Context())

	require.NoError(t, err)
	assert.Equal(t, []Package{{Name: "carbonio-core", Version: "26.6.0-1, 26.9.0-1", State: StateDuplicate}}, got)

	host = rhelHost(nil, map[string]string{
		"VERSION":     "kernel-core 5-1\nkernel-core 5-2\ngpg-pubkey a-1\ngpg-pubkey b-1\n",
		"PROVIDENAME": "kernel-core 5-1 x86_64\nkernel-core 5-2 x86_64\n",
	})
	got, err = ManagerOf(host).Incomplete(t.Context())

	require.NoError(t, err)
	assert.Empty(t, got)
}

// If dpkg is killed, its database still shows the state from before.
func TestDpkgJournal(t *testing.T) {
	entry := func(name, state string) string { return "Package: " + name + "\nStatus: install ok " + state + "\n\n" }
	incomplete := func(files map[string]string) string {
		files[dpkgStatusPath] = entry("bash", "installed") + entry("old", "installed") + entry("done", "installed")
		got, err := ManagerOf(checks.Host{Files: checkstest.FakeFiles(files)}).Incomplete(t.Context())
		require.NoError(t, err)
		return FormatStates(got)
	}

	assert.Equal(t, "old: half-configured\nnew: half-installed", incomplete(map[string]string{
		dpkgJournalDir + "/0000":  entry("old", "unpacked"),
		dpkgJournalDir + "/0001":  entry("old", "half-configured"),
		dpkgJournalDir + "/0002":  entry("new", "half-installed"),
		dpkgJournalDir + "/0003":  entry("done", "installed"),
		dpkgJournalDir + "/tmp.i": entry("bash", "unpacked"),
	}))
	assert.Equal(t, "done: not recorded by dpkg", incomplete(map[string]string{dpkgJournalDir + "/0000": entry("done", "installed")}))
}

func TestRebootAfterRPMUpdates(t *testing.T) {
	// The kernel was booted at 1000, and process 1 started 50 s later.
	files := map[string]string{
		"proc/stat":   "cpu 1\nbtime 1000\n",
		"proc/1/stat": "1 (my init) S" + strings.Repeat(" 0", 18) + " 5000 0\n",
	}

	for output, want := range map[string]bool{
		"kernel 900\nglibc 1050\n":  false,
		"kernel 1051\nglibc 900\n":  true,
		"kernel 900\nothers 2000\n": false,
	} {
		got, err := ManagerOf(rhelHost(files, map[string]string{"INSTALLTIME": output})).NeedsReboot(t.Context())

		require.NoError(t, err)
		assert.Equal(t, want, got, output)
	}

	_, err := ManagerOf(rhelHost(files, map[string]string{"INSTALLTIME": "kernel (none)\n"})).NeedsReboot(t.Context())
	assert.Error(t, err)
}

func TestRepositoriesOfDNF(t *testing.T) {
	host := rhelHost(map[string]string{
		"etc/yum.repos.d/a.repo": "[a]\nbaseurl=https://me:se/cret@a.example.com/x?token=secret\n secret\n" +
			"gpgkey=file:///etc/pki/rpm-gpg/RPM-GPG-KEY-EPEL-9\n[off]\nenabled=0\n",
		"etc/yum.repos.d/b.repo":       "[off]\n[b]\nmetalink=https://b.example.com/\n",
		"etc/yum.repos.d/broken.repo":  "[c]\nnonsense\n",
		"etc/yum.repos.d/.hidden.repo": "[d]\n",
	}, nil)

	got, err := ManagerOf(host).Repositories(t.Context())

	require.NoError(t, err)
	assert.Equal(t, []Repository{
		{Name: "a", Origin: "EPEL-9", File: "/etc/yum.repos.d/a.repo", URLs: []string{"https://a.example.com/x"}},
		{Name: "b", File: "/etc/yum.repos.d/b.repo", URLs: []string{"https://b.example.com/"}},
	}, got)
}

func TestPublisher(t *testing.T) {
	dnf := func(id, url string) Repository { return Repository{Name: id, File: "/a.repo", URLs: []string{url}} }
	apt := func(url, origin, file string) Repository { return Repository{Name: url, Origin: origin, File: file} }

	for want, repositories := range map[Publisher][]Repository{
		PublisherCarbonio: {
			dnf("repo.zextras.io_release_rhel9", "https://repo.zextras.io/release/rhel9"),
			dnf("mail", "https://repo.zextras.io/release/rhel9"),
			dnf("Acme_Carbonio_RHEL9", "https://satellite.example.com/pulp/content/Acme/1"),
			apt("https://mirror.example.com/mail/", "", "/etc/apt/sources.list.d/zextras.list"),
			apt("file:/srv/carbonio/", "", "/etc/apt/sources.list"),
		},
		PublisherPostgreSQL: {
			dnf("db", "https://download.postgresql.org/pub/repos/yum/16/redhat/rhel-$releasever-$basearch"),
			apt("https://mirror.example.com/db/", "apt.postgresql.org", "/a.list"),
		},
		PublisherSystem: {
			dnf("os", "https://cdn.redhat.com/content/dist/rhel9/$releasever/x86_64/supplementary/os"),
			dnf("extras", "https://mirrors.rockylinux.org/mirrorlist"),
			dnf("os", "https://${mirror}.example.com/rocky/9/BaseOS/x86_64/os/"),
			{Name: "os", File: "/a.repo", Origin: "redhat-release"},
			{Name: "rhel-9-baseos-rhui-rpms"},
			apt("http://[redacted]@de.archive.ubuntu.com/ubuntu/", "", "/a.list"),
			apt("http://mirror.example.com/os/", "Ubuntu", "/a.list"),
		},
		PublisherOther: {
			dnf("epel-tools", "https://download.copr.fedorainfracloud.org/results/me/tools/epel-9-$basearch/"),
			dnf("rhel-agent", "https://notredhat.com/rhel/9/"),
			{Name: "docker-ce-stable"},
			apt("https://packages.grafana.com/oss/deb/", "grafana stable", "/a.list"),
		},
	} {
		for _, repository := range repositories {
			assert.Equal(t, want, repository.Publisher(), repository)
		}
	}
}

func FuzzDNFConfig(f *testing.F) {
	f.Add("[main]\nexclude=carbonio-core-26.* [\nreposdir=/etc/dnf ..\nlocklist=/etc/dnf/dnf.conf\n!a-1:2\n")

	f.Fuzz(func(t *testing.T, content string) {
		files := map[string]string{"etc/dnf/dnf.conf": content, "etc/dnf/plugins/versionlock.conf": content}
		manager := ManagerOf(rhelHost(files, map[string]string{"VERSION": "carbonio-core 26.6.0-1\n"}))

		assert.NotPanics(t, func() {
			_, _ = manager.Held(t.Context())
			_, _ = manager.Repositories(t.Context())
		})
	})
}
