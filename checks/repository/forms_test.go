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
	merged := map[string]string{
		pgdgList:                          jammyPGDG,
		"usr/share/keyrings/zextras.gpg":  binary,
		"usr/share/keyrings/postgres.gpg": binary,
		"etc/yum.repos.d/pgdg.repo":       "[pgdg16]\nbaseurl=https://download.postgresql.org/pub/repos/yum/16/redhat/rhel-$releasever-$basearch\n",
	}

	maps.Copy(merged, files)
	return merged
}

func hostWithoutPackageManager(files fs.FS) checks.Host {
	return checks.Host{Files: files, Run: checkstest.FakeCommands(nil), Machine: checkstest.FakeMachine{}}
}

// Each typo gives one finding that names it.
// The remedy works even if the lines have moved, and when it is run twice.
func TestTyposAreReportedAndFixed(t *testing.T) {
	const (
		stanzas = "etc/apt/sources.list.d/zextras.sources"
		url     = "https://repo.zextras.io/release/ubuntu"
	)

	tests := []struct{ file, good, right, wrong, want string }{
		{
			file:  zextrasList,
			good:  jammyLine,
			right: "https",
			wrong: "htpps",
			want:  "URL scheme htpps",
		},
		{file: zextrasList, good: jammyLine, right: url, wrong: "<" + url + ">", want: "URL scheme <https"},
		{file: zextrasList, good: jammyLine, right: url, wrong: "'" + url + "'", want: "URL scheme 'https"},
		{file: zextrasList, good: jammyLine, right: "://", wrong: ":/", want: "is not a URL"},
		{file: zextrasList, good: jammyLine, right: "ubuntu", wrong: "debian", want: "is not the documented URL"},
		{file: zextrasList, good: jammyLine, right: "ubuntu", wrong: "ubuntu,", want: "is not the documented URL"},
		{
			file:  zextrasList,
			good:  jammyLine,
			right: "ubuntu",
			wrong: "ubuntu/dists/jammy",
			want:  "is not the documented URL",
		},
		{file: zextrasList, good: jammyLine, right: "/ubuntu", wrong: "", want: "is not the documented URL"},
		{file: zextrasList, good: jammyLine, right: "jammy main", wrong: "focal main # ours", want: "but this system needs"},
		{
			file:  zextrasList,
			good:  jammyLine,
			right: "main",
			wrong: "main\u200b",
			want:  "a zero-width space at line 1, column 109",
		},
		{file: zextrasList, good: jammyLine, right: jammyLine, wrong: jammyLine + jammyLine, want: "more than once"},
		{file: zextrasList, good: jammyLine, right: "deb", wrong: "# ours\rdeb", want: "a carriage return"},
		{
			file:  "etc/apt/sources.list",
			good:  jammyLine,
			right: "main",
			wrong: "main\necho 'deb [a] ^*\\&' | tee $(x)",
			want:  "starts with echo",
		},
		{file: stanzas, good: oneStanza, right: "https", wrong: "htpps", want: "URL scheme htpps"},
		{file: stanzas, good: oneStanza, right: "jammy", wrong: "focal  noble", want: "but this system needs"},
		{
			file:  stanzas,
			good:  oneStanza,
			right: " deb",
			wrong: "\u00a0deb",
			want:  "a no-break space at line 1, column 7" + noList,
		},
		{
			file:  stanzas,
			good:  oneStanza,
			right: " jammy",
			wrong: "\u00a0jammy",
			want:  "a no-break space at line 3, column 8",
		},
		{file: zextrasRepo, good: rhel9Repo, right: "https", wrong: "htpps", want: "a protocol that dnf supports"},
		{file: zextrasRepo, good: rhel9Repo, right: "https://", wrong: "", want: "is not a URL"},
		{file: zextrasRepo, good: rhel9Repo, right: "rhel9", wrong: "rhel9 # ours", want: "a comment after a value"},
		{
			file:  zextrasRepo,
			good:  rhel9Repo,
			right: "rhel9",
			wrong: "rhel9\u00a0",
			want:  "a no-break space at line 4, column 46",
		},
		{file: zextrasRepo, good: rhel9Repo, right: "rhel9", wrong: "rocky9", want: "is not the documented URL"},
	}

	for _, test := range tests {
		system := jammy
		content := strings.Replace(test.good, test.right, test.wrong, 1)

		if test.file == zextrasRepo {
			system = rhel9
		}

		disk := checkstest.NewDisk(t, withHealthyFiles(map[string]string{test.file: content}))
		problems := slices.DeleteFunc(problemFindings(t, system, hostWithoutPackageManager(disk.Files())),
			func(f checks.Finding) bool { return len(f.Needs) > 0 })

		if !assert.Len(t, problems, 1, "%q\n%s", content, checkstest.RenderFindings(problems)) {
			continue
		}

		assert.Contains(t, problems[0].Message.String(), test.want)
		require.NoError(t,
			os.WriteFile(filepath.Join(string(disk), test.file), []byte("# added since\n"+content), 0o600))

		disk.RunRemedy(t, problems[0].Remedy.String()+"\n"+problems[0].Remedy.String())
		assert.Empty(t, checkstest.RenderFindings(problemFindings(t, system, hostWithoutPackageManager(disk.Files()))),
			problems[0].Remedy)
	}
}

// The error messages in this test are those of apt 2.6.
func TestEveryErrorOfAptCounts(t *testing.T) {
	files := checkstest.FakeFiles(withHealthyFiles(map[string]string{
		zextrasList:                  jammyLine,
		"etc/apt/apt.conf.d/95proxy": "Acquire::http::Proxy \"http://me:secret@proxy:3128\"\n",
		"etc/apt/preferences.d/pin":  "Pin: origin x\n",
	}))

	tests := []struct{ command, says, want string }{
		{
			command: AptListsCommand,
			says:    "E: Syntax error /etc/apt/apt.conf.d/95proxy:2: Extra junk at end of file",
			want:    `fail .*95proxy.*\n.*semicolon`,
		},
		{command: AptListsCommand, says: "E: Words of a later release", want: `fail .*the configuration of apt`},
		{
			command: AptListsCommand,
			says:    "W: Unable to read /etc/apt/apt.conf.d/95proxy - open (13: Permission denied)",
			want:    `unknown .*95proxy`,
		},
		{
			command: AptListsCommand,
			says:    "E: Could not get lock /var/lib/apt/lists/lock",
			want:    `^unknown .*the configuration of apt`,
		},
		{
			command: AptPinsCommand,
			says:    "E: Invalid record in the preferences file /etc/apt/preferences.d/pin, no Package header",
			want:    `fail .*preferences.d/pin`,
		},
	}

	for _, test := range tests {
		host := hostWithoutPackageManager(files)

		host.Run = func(_ context.Context, _ string, args ...string) (string, error) {
			if args[1] != test.command {
				return "", fs.ErrNotExist
			}
			return test.says + "\n", &checks.ExitError{Code: 100}
		}

		problems := problemFindings(t, jammy, host)
		assert.Len(t, problems, 1)
		assert.Regexp(t, test.want, checkstest.RenderFindings(problems))
	}
}

func TestUnqueriedConfigDoesNotPass(t *testing.T) {
	tests := map[string]string{
		"etc/apt/apt.conf.d/95proxy":     "x",
		"etc/apt/preferences":            "x",
		"etc/dnf/dnf.conf":               "x",
		"etc/apt/sources.list.d/s3.list": "deb s3://bucket jammy main\n",
		"etc/apt/sources.list":           strings.Repeat("#", checks.MaxFileSize+1),
		zextrasList:                      strings.Repeat("#", checks.MaxFileSize+1),
		zextrasRepo:                      strings.Replace(rhel9Repo, "rhel9", "$ours", 1),
	}

	for file, content := range tests {
		files := withHealthyFiles(map[string]string{zextrasList: jammyLine, zextrasRepo: rhel9Repo})
		system := rhel9

		if files[file] = content; strings.HasPrefix(file, "etc/apt") {
			system = jammy
		}

		got := checkstest.RenderFindings(
			problemFindings(t, system, hostWithoutPackageManager(checkstest.FakeFiles(files))),
		)

		assert.Contains(t, got, "unknown repository.syntax", file)
		assert.NotContains(t, got, "fail ", file)
	}
}

func TestNoSecretIsKeptInAnotherEncoding(t *testing.T) {
	for _, pad := range []string{"\x00", "\x00\x00\x00"} {
		content := "\xff\xfe" + pad[1:] +
			strings.Join(strings.Split("deb https://me:~@repo.zextras.io/release/ubuntu jammy main # ~\n", ""),
				pad) + pad

		host := hostWithoutPackageManager(
			checkstest.FakeFiles(withHealthyFiles(map[string]string{zextrasList: content})),
		)

		assert.NotContains(t, string(checkstest.Observe(t, configurationModule, singleNodeScope(jammy), host)[0].Data), "~")
		assert.Contains(t, checkstest.RenderFindings(problemFindings(t, jammy, host)), "zextras.list has UTF-")
	}
}

func TestUTF16WithoutAMarkIsNotConverted(t *testing.T) {
	const entry = "deb https://me:~@repo.zextras.io/release/ubuntu jammy main\r\n"

	for _, test := range []struct {
		system        checks.OS
		file, content string
	}{
		{jammy, zextrasList, entry},
		{jammy, zextrasList, "# ours\r\n" + entry},
		{jammy, "etc/apt/sources.list.d/zextras.sources", "Types: deb\r\nURIs: https://me:~@repo.zextras.io/release/ubuntu\r\n"},
		{rhel9, zextrasRepo, "[zextras]\r\nbaseurl=https://me:~@repo.zextras.io/release/rhel9\r\n"},
	} {
		wide := strings.Join(strings.Split(test.content, ""), "\x00") + "\x00"
		host := hostWithoutPackageManager(checkstest.FakeFiles(withHealthyFiles(map[string]string{test.file: wide})))

		assert.NotContains(t, string(checkstest.Observe(t, configurationModule, singleNodeScope(test.system), host)[0].Data), "~")
		got := checkstest.RenderFindings(problemFindings(t, test.system, host))
		assert.Contains(t, got, test.file+" has a NUL byte at line ")
		assert.NotRegexp(t, "iconv|sed ", got)
	}
}

func TestSilentlyIgnoredOptions(t *testing.T) {
	tests := map[string]bool{
		"\ufeffAcquire::http::Proxy \"x\";": true,
		"Acquire::http::Proxy\u00a0\"x\";":  true,
		"/* “a”\n– */ A \"–\"; // it’s\r\n": false,
	}

	for content, flawed := range tests {
		files := checkstest.FakeFiles(withHealthyFiles(map[string]string{
			zextrasList:                  jammyLine,
			"etc/apt/apt.conf.d/95proxy": content,
		}))

		assert.Equal(t, flawed,
			strings.Contains(checkstest.RenderFindings(problemFindings(t, jammy, hostWithoutPackageManager(files))),
				"apt may ignore"), content)
	}

	files := checkstest.FakeFiles(withHealthyFiles(map[string]string{
		zextrasRepo:        rhel9Repo,
		"etc/dnf/dnf.conf": "\ufeff[main]\nproxy\u00a0=x\n",
	}))

	assert.Contains(t, checkstest.RenderFindings(problemFindings(t, rhel9, hostWithoutPackageManager(files))),
		"a no-break space at line 2, column 6, so dnf may ignore")
}
