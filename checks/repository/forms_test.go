package repository

import (
	"context"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

const (
	zextrasRepo = "etc/yum.repos.d/zextras.repo"
	rhel9Repo   = "[zextras]\nname=Zextras\u00a0– ours\n and more\nbaseurl=https://repo.zextras.io/release/rhel9\n"
)

// withHealthyFiles returns the files together with the others that a healthy node has.
func withHealthyFiles(files map[string]string) map[string]string {
	all := map[string]string{
		pgdgList: jammyPGDG, "usr/share/keyrings/zextras.gpg": binary, "usr/share/keyrings/postgres.gpg": binary,
		"etc/yum.repos.d/pgdg.repo": "[pgdg16]\nbaseurl=https://download.postgresql.org/pub/repos/yum/16/redhat/rhel-$releasever-$basearch\n",
	}
	maps.Copy(all, files)
	return all
}

func hostWithoutPackageManager(files fs.FS) checks.Host {
	return checks.Host{Files: files, Run: checkstest.FakeCommands(nil), Machine: checkstest.FakeMachine{}}
}

// Each typo gives one finding that names it.
// The remedy works even if the lines have moved, and when it is run twice.
func TestTyposAreReportedAndFixed(t *testing.T) {
	const stanzas, url = "etc/apt/sources.list.d/zextras.sources", "https://repo.zextras.io/release/ubuntu"
	for _, tt := range []struct{ file, good, right, wrong, want string }{
		{zextrasList, jammyLine, "https", "htpps", "no method for a URL that begins with htpps"},
		{zextrasList, jammyLine, url, "<" + url + ">", "begins with <https"},
		{zextrasList, jammyLine, url, "'" + url + "'", "begins with 'https"},
		{zextrasList, jammyLine, "://", ":/", "is not a URL"},
		{zextrasList, jammyLine, "ubuntu", "debian", "is not where the manual has"},
		{zextrasList, jammyLine, "ubuntu", "ubuntu,", "is not where the manual has"},
		{zextrasList, jammyLine, "ubuntu", "ubuntu/dists/jammy", "is not where the manual has"},
		{zextrasList, jammyLine, "/ubuntu", "", "is not where the manual has"},
		{zextrasList, jammyLine, "jammy main", "focal main # ours", "the suite is not"},
		{zextrasList, jammyLine, "main", "main\u200b", "a zero-width space at line 1, column 109"},
		{zextrasList, jammyLine, jammyLine, jammyLine + jammyLine, "more than once"},
		{zextrasList, jammyLine, "deb", "# ours\rdeb", "a carriage return"},
		{"etc/apt/sources.list", jammyLine, "main", "main\necho 'deb [a] ^*\\&' | tee $(x)", "but with echo"},
		{stanzas, oneStanza, "https", "htpps", "begins with htpps"},
		{stanzas, oneStanza, "jammy", "focal  noble", "the suite is not"},
		{stanzas, oneStanza, " deb", "\u00a0deb", "a no-break space at line 1, column 7" + noList},
		{stanzas, oneStanza, " jammy", "\u00a0jammy", "a no-break space at line 3, column 8"},
		{zextrasRepo, rhel9Repo, "https", "htpps", "a protocol that dnf knows"},
		{zextrasRepo, rhel9Repo, "https://", "", "is not a URL"},
		{zextrasRepo, rhel9Repo, "rhel9", "rhel9 # ours", "no comment after a value"},
		{zextrasRepo, rhel9Repo, "rhel9", "rhel9\u00a0", "a no-break space at line 4, column 46"},
		{zextrasRepo, rhel9Repo, "rhel9", "rocky9", "is not where the manual has"},
	} {
		system, content := jammy, strings.Replace(tt.good, tt.right, tt.wrong, 1)
		if tt.file == zextrasRepo {
			system = rhel9
		}

		disk := checkstest.NewDisk(t, withHealthyFiles(map[string]string{tt.file: content}))
		bad := slices.DeleteFunc(problemFindings(t, system, hostWithoutPackageManager(disk.Files())), func(f checks.Finding) bool { return len(f.Needs) > 0 })
		if !assert.Len(t, bad, 1, "%q\n%s", content, checkstest.RenderFindings(bad)) {
			continue
		}
		assert.Contains(t, bad[0].Message.String(), tt.want)
		require.NoError(t, os.WriteFile(filepath.Join(string(disk), tt.file), []byte("# added since\n"+content), 0o600))

		disk.RunRemedy(t, bad[0].Remedy.String()+"\n"+bad[0].Remedy.String())
		assert.Empty(t, checkstest.RenderFindings(problemFindings(t, system, hostWithoutPackageManager(disk.Files()))), bad[0].Remedy)
	}
}

// The error messages in this test are those of apt 2.6.
func TestEveryErrorOfAptCounts(t *testing.T) {
	files := checkstest.FakeFiles(withHealthyFiles(map[string]string{
		zextrasList: jammyLine, "etc/apt/apt.conf.d/95proxy": "Acquire::http::Proxy \"http://me:secret@proxy:3128\"\n", "etc/apt/preferences.d/pin": "Pin: origin x\n",
	}))

	for _, tt := range []struct{ command, says, want string }{
		{AptListsCommand, "E: Syntax error /etc/apt/apt.conf.d/95proxy:2: Extra junk at end of file", `fail .*95proxy.*\n.*semicolon`},
		{AptListsCommand, "E: Words of a later release", `fail .*the configuration of apt`},
		{AptListsCommand, "W: Unable to read /etc/apt/apt.conf.d/95proxy - open (13: Permission denied)", `unknown .*95proxy`},
		{AptListsCommand, "E: Could not get lock /var/lib/apt/lists/lock", `^unknown .*the configuration of apt`},
		{AptPinsCommand, "E: Invalid record in the preferences file /etc/apt/preferences.d/pin, no Package header", `fail .*preferences.d/pin`},
	} {
		host := hostWithoutPackageManager(files)
		host.Run = func(_ context.Context, _ string, args ...string) (string, error) {
			if args[1] != tt.command {
				return "", fs.ErrNotExist
			}
			return tt.says + "\n", &checks.ExitError{Code: 100}
		}

		bad := problemFindings(t, jammy, host)
		assert.Len(t, bad, 1)
		assert.Regexp(t, tt.want, checkstest.RenderFindings(bad))
	}
}

func TestUnqueriedConfigDoesNotPass(t *testing.T) {
	for file, content := range map[string]string{
		"etc/apt/apt.conf.d/95proxy": "x", "etc/apt/preferences": "x", "etc/dnf/dnf.conf": "x",
		"etc/apt/sources.list.d/s3.list": "deb s3://bucket jammy main\n",
		"etc/apt/sources.list":           strings.Repeat("#", checks.MaxFileSize+1), zextrasList: strings.Repeat("#", checks.MaxFileSize+1),
		zextrasRepo: strings.Replace(rhel9Repo, "rhel9", "$ours", 1),
	} {
		files, system := withHealthyFiles(map[string]string{zextrasList: jammyLine, zextrasRepo: rhel9Repo}), rhel9
		if files[file] = content; strings.HasPrefix(file, "etc/apt") {
			system = jammy
		}

		got := checkstest.RenderFindings(problemFindings(t, system, hostWithoutPackageManager(checkstest.FakeFiles(files))))
		assert.Contains(t, got, "unknown repository.syntax", file)
		assert.NotContains(t, got, "fail ", file)
	}
}

func TestNoSecretIsKeptInAnotherEncoding(t *testing.T) {
	for _, pad := range []string{"\x00", "\x00\x00\x00"} {
		content := "\xff\xfe" + pad[1:] + strings.Join(strings.Split("deb https://me:~@repo.zextras.io/release/ubuntu jammy main # ~\n", ""), pad) + pad
		host := hostWithoutPackageManager(checkstest.FakeFiles(withHealthyFiles(map[string]string{zextrasList: content})))
		assert.NotContains(t, string(checkstest.Observe(t, Module, singleNodeScope(jammy), host)[0].Data), "~")
		assert.Contains(t, checkstest.RenderFindings(problemFindings(t, jammy, host)), "it has the encoding UTF-")
	}
}

func TestSilentlyIgnoredOptions(t *testing.T) {
	for content, flawed := range map[string]bool{
		"\ufeffAcquire::http::Proxy \"x\";": true, "Acquire::http::Proxy\u00a0\"x\";": true, "/* “a”\n– */ A \"–\"; // it’s\r\n": false,
	} {
		files := checkstest.FakeFiles(withHealthyFiles(map[string]string{zextrasList: jammyLine, "etc/apt/apt.conf.d/95proxy": content}))
		assert.Equal(t, flawed, strings.Contains(checkstest.RenderFindings(problemFindings(t, jammy, hostWithoutPackageManager(files))), "apt may ignore"), content)
	}
	files := checkstest.FakeFiles(withHealthyFiles(map[string]string{zextrasRepo: rhel9Repo, "etc/dnf/dnf.conf": "\ufeff[main]\nproxy\u00a0=x\n"}))
	assert.Contains(t, checkstest.RenderFindings(problemFindings(t, rhel9, hostWithoutPackageManager(files))), "a no-break space at line 2, column 6, so dnf may ignore")
}
