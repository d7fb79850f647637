package packages

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestOrigins(t *testing.T) {
	const apt, dnf = "etc/apt/sources.list.d/", "etc/yum.repos.d/"
	tests := []struct {
		file, text string
		want       []string
	}{
		{
			apt + "zextras.list",
			"# deb https://repo.zextras.io/ jammy main\ndeb [arch=amd64 trusted=yes] http://Mirror.example.com/a jammy main\n",
			[]string{"mirror.example.com:80"},
		},
		{
			apt + "carbonio.list",
			"deb https://me:se/cr@et@[2001:db8::1]:8443/a jammy main\n",
			[]string{"[2001:db8::1]:8443"},
		},
		{apt + "zextras.list", "deb file:/srv/mirror jammy main\n", []string{""}},
		{apt + "zextras.list.save", "deb http://old.example.com/ jammy main\n", nil},
		{
			"etc/apt/sources.list",
			"deb http://a.example.com/ubuntu jammy main # not zextras\ndeb http://b.example.com/zextras jammy main\n",
			[]string{"b.example.com:80"},
		},
		{
			apt + "zextras.sources",
			"URIs: http://a.example.com\n# off\nEnabled: no\n\nURIs: http://b.example.com\n https://c.example.com\nSuites: noble\n",
			[]string{"b.example.com:80", "c.example.com:443"},
		},
		{
			dnf + "all.repo",
			"[zextras]\nbaseurl=https://a.example.com/rhel$releasever\ngpgkey=https://repo.zextras.io/key\n[zextras-rc]\nbaseurl=https://b.example.com\nenabled=0\n[epel]\nbaseurl=https://c.example.com\n",
			[]string{"a.example.com:443"},
		},
	}

	for _, test := range tests {
		origins, err := RepositoryOrigins(checks.Host{
			Files: checkstest.FakeFiles(map[string]string{test.file: test.text}),
		})
		require.NoError(t, err)

		var got []string
		for _, o := range origins {
			got = append(got, o.Address)
		}

		require.Equal(t, test.want, got, test.text)
	}

	_, err := RepositoryOrigins(checks.Host{Files: checkstest.DenyingFS{
		MapFS: checkstest.FakeFiles(map[string]string{apt + "zextras.list": ""}),
		Shut:  func(name string) bool { return strings.HasSuffix(name, "zextras.list") },
	}})

	require.Error(t, err)
}

func TestFindMirrorFile(t *testing.T) {
	const list, repo = "etc/apt/sources.list.d/company.list", "etc/yum.repos.d/company.repo"

	tests := []struct{ file, content, server, want string }{
		{list, "deb http://mirror.example.com/pg noble-pgdg main\n", "www.postgresql.org:443", "/" + list},
		{list, "deb http://mirror.example.com/pg noble-pgdg main\n", "api.zextras.io:443", ""},
		{list, "deb http://apt.postgresql.org/pub/repos/apt noble-pgdg main\n", "apt.postgresql.org:443", ""},
		{repo, "[epel]\nbaseurl=http://mirror.example.com/9\n", "dl.fedoraproject.org:443", "/" + repo},
		{repo, "[epel]\nmetalink=https://mirrors.fedoraproject.org/metalink\n", "dl.fedoraproject.org:443", ""},
	}
	for _, test := range tests {
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{test.file: test.content})}
		require.Equal(t, test.want, FindMirrorFile(host, test.server), test.content)
	}
}

func FuzzOrigins(f *testing.F) {
	f.Add("deb [arch=amd64] https://me:secret@mirror.example.com:8443/a jammy main\n")
	f.Fuzz(func(t *testing.T, text string) {
		for extension := range repositoryFormatByExtension {
			for _, uri := range findURIs("zextras"+extension, text, carbonioRepoPattern.MatchString) {
				require.NotContains(t, hostPortOfURI(uri), "@")
			}
		}
	})
}
