package repository

import (
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

const (
	zextrasSources = "etc/apt/sources.list.d/zextras.sources"
	vendorList     = "etc/apt/sources.list.d/vendor.list"
	vendorSources  = "etc/apt/sources.list.d/vendor.sources"
)

// assertNoSecret fails the test if an observation of the host contains "hunter", which is part of every test password.
func assertNoSecret(t *testing.T, host checks.Host, input string) {
	t.Helper()
	observations := checkstest.Observe(t, configurationModule, singleNodeScope(jammy), host)

	require.NotEmpty(t, observations[0].Data)
	assert.NotContains(t, string(observations[0].Data), "hunter", "%q", input)
}

func hostWithFile(file, content string) checks.Host {
	return hostWithoutPackageManager(checkstest.FakeFiles(withHealthyFiles(map[string]string{file: content})))
}

// urlsWithLogins are URLs whose login a package manager misreads, or that are mistyped.
var urlsWithLogins = []string{
	"https://me:hunter/hunter@m.example.com/zextras",
	"https://me:12/hunter@m.example.com/zextras",
	"https://me:hunter#hunter@m.example.com/zextras",
	"https://me:hunter hunter hunter@m.example.com/zextras",
	"https://me:hunter,hunter@m.example.com/zextras",
	`https://me:hunter"hunter'hunter@m.example.com/zextras`,
	"https://me:hunter]hunter[@m.example.com/zextras",
	"https://me:hunter%40m.example.com/zextras",
	"https://me:hunter",
	"https:/me:hunter@m.example.com/zextras",
	"https//me:hunter@m.example.com/zextras",
	"https:/hunter@m.example.com/zextras",
	"me:hunter@m.example.com/zextras",
	"https://me:" + strings.Repeat("hunter/", 50) + "@m.example.com/zextras",
}

func TestLoginsAreNotRecorded(t *testing.T) {
	for _, url := range urlsWithLogins {
		tests := map[string]string{
			zextrasList:    "deb " + url + " jammy main\n",
			vendorList:     url + " jammy main\n",
			zextrasSources: "URIs: " + url + "\nTypes: deb\nSuites: jammy\nComponents: main\n",
			zextrasRepo:    "[zextras]\nbaseurl=" + url + "\n " + url + "\ngpgkey=" + url + "\n",
		}

		for file, content := range tests {
			assertNoSecret(t, hostWithFile(file, content), content)
		}
	}
}

func TestStrayLinesAreNotRecorded(t *testing.T) {
	strays := []string{
		"password hunter2", "hunter2", "hunter2==", "password hunter2=", "Password: hunter2", "X-Note: hunter2",
		"X-Note: a\n hunter2", "me:hunter2", "hunter:hunter", "pasword=hunter2", "password = my hunter2",
		"  password hunter2", "machine m.example.com login me\tpassword\thunter2", "secrethunter", "zextrashunter",
		"curl -u me:hunter2 https://m.example.com/key", "[hunter2", "[a] hunter2", "[a] # hunter2", "\ufeffhunter2",
		"password\u00a0hunter2", " # hunter2", "/hunter2+A/x",
	}

	for _, stray := range strays {
		tests := map[string]string{
			zextrasList:    jammyLine,
			vendorList:     "",
			zextrasSources: oneStanza,
			vendorSources:  "",
			zextrasRepo:    rhel9Repo,
		}

		for file, valid := range tests {
			contents := []string{
				valid + stray + "\n",
				stray + "\n" + valid,
				strings.ReplaceAll(valid+stray+"\n", "\n", "\r\n"),
				strings.ReplaceAll(valid+stray+"\n", "\n", "\r"),
			}

			for _, content := range contents {
				assertNoSecret(t, hostWithFile(file, content), file+": "+content)
			}
		}
	}
}

func TestSecretsWithinEntriesAreNotRecorded(t *testing.T) {
	tests := []struct{ file, content string }{
		{zextrasList, "deb [pw=hunter2 arch=amd64] https://m.example.com/ jammy main\n"},
		{zextrasList, "deb [arch=amd64 hunter2] https://m.example.com/ jammy main\n"},
		{zextrasList, "deb [auth=me:hunter2 https://m.example.com/ jammy main\n"},
		{zextrasList, "deb [arch=amd64 https://m.example.com/ jammy main # hunter2\n"},
		{zextrasList, "deb https://m.example.com/ jammy main password hunter2\n"},
		{zextrasList, "deb https://m.example.com/ jammy main\x00hunter2\n"},
		{zextrasSources, "Types: deb hunter2\n"},
		{zextrasSources, strings.Replace(oneStanza, "ubuntu", "ubuntu hunter2", 1)},
		{zextrasSources, strings.Replace(oneStanza, "main", "main # hunter2", 1)},
		{zextrasRepo, "[zextras]\nbaseurl=https://m.example.com/ ; hunter2\n  hunter2\nenabled=1 hunter2\n"},
		{"etc/dnf/dnf.conf", "[main]\ngpgcheck=1\n proxy_pasword hunter2\n"},
	}

	for _, test := range tests {
		assertNoSecret(t, hostWithFile(test.file, test.content), test.content)
	}
}

func TestPackageManagersDoNotRepeatSecrets(t *testing.T) {
	dnfOutput := func(output dnfScriptOutput) string {
		encoded, err := json.Marshal(output)
		require.NoError(t, err)
		return string(encoded)
	}

	misreadURLs := []string{"https://me:hunter", "hunter", "hunter@m.example.com/zextras"}

	outputs := []string{
		"E: Type 'hunter2' is not known on line 2 in source list /etc/apt/sources.list.d/zextras.list",
		"E: Conflicting values set for option Trusted regarding source https://me/hunter@m.example.com/ jammy",
		"'https://me:12/hunter%40m.example.com/dists/jammy/main/binary-amd64/Packages.xz' x 0",
		dnfOutput(dnfScriptOutput{Repos: []dnfRepo{{ID: "zextras", Path: "/" + zextrasRepo, URLs: misreadURLs}}}),
		dnfOutput(dnfScriptOutput{
			Logged: []string{"Invalid configuration value: proxy=me:hunter2 in /etc/dnf/dnf.conf; x"},
		}),
		dnfOutput(dnfScriptOutput{Error: "Error parsing 'me:hunter2@proxy': URL must be http, ftp, file or https"}),
	}

	for _, output := range outputs {
		host := hostWithoutPackageManager(checkstest.FakeFiles(map[string]string{
			zextrasList: "deb https://me:12/hunter@m.example.com jammy main\n",
			zextrasRepo: rhel9Repo,
		}))

		host.Run = func(_ context.Context, program string, _ ...string) (string, error) {
			if isApt := program == "sh"; isApt == strings.HasPrefix(output, "{") {
				return "", fs.ErrNotExist
			}
			return output + "\n", nil
		}

		assertNoSecret(t, host, output)
	}
}

// apt takes the text before the slash for a host and a port, so the redacted URL must not pass as a valid one.
func TestSlashInPasswordStillFails(t *testing.T) {
	content := strings.Replace(jammyLine, "://", "://me:hunter/hunter@", 1)

	findings := checkstest.RenderFindings(problemFindings(t, jammy, hostWithFile(zextrasList, content)))

	assert.Regexp(t, `(?s)fail repository.syntax .* is not a URL`, findings)
}

func TestRemedyForHiddenLineKeepsValidEntries(t *testing.T) {
	const valid = "# ours\n\ndeb http://me:pw@archive.example.com:8080/ubuntu jammy main\n"

	for _, stray := range []string{"hunter2", "password hunter2", "hunter hunter hunter hunter"} {
		disk := checkstest.NewDisk(t, withHealthyFiles(map[string]string{
			zextrasList: jammyLine,
			vendorList:  valid + stray + "\n",
		}))

		findings := problemFindings(t, jammy, hostWithoutPackageManager(disk.Files()))
		require.Len(t, findings, 1)

		remedy := findings[0].Remedy.String()
		assert.NotContains(t, remedy, "hunter")

		disk.RunRemedy(t, remedy+"\n"+remedy)

		repaired, err := os.ReadFile(filepath.Join(string(disk), vendorList))
		require.NoError(t, err)
		assert.Equal(t, valid+"# "+stray+"\n", string(repaired))
	}
}

func TestEntriesWithoutSecretsAreRecordedUnchanged(t *testing.T) {
	tests := []struct{ file, content string }{
		{zextrasList, jammyLine},
		{zextrasList, "deb [ arch+=arm64 lang=de by-hash=force ] http://nexus:8081/zextras@26.6/ compass extra\n"},
		{zextrasList, "deb [signed-by=/etc/keys/bob@example.com.gpg] file:/srv/@repo ./\n"},
		{zextrasList, "deb cdrom:[Ubuntu 22.04 LTS]/ jammy main\n"},
		{zextrasList, "dev [arch=amd64] https://repo.zextras.io/release/ubuntu jammy main\n"},
		{zextrasSources, oneStanza + "Architectures-Add: riscv64\nValid-Until-Max: 86400\n"},
		{zextrasSources, "Types: deb deb-src\nURIs: http://a/\n http://[fd00::1]:81/b\nSuites: ours\n theirs\n"},
		{zextrasRepo, "[ours]x\nbaseurl=http://a:$port/@b,http://c:81\n /mnt/repo\n $mirror/rhel9\nenabled = True\n"},
		{
			zextrasRepo,
			"[ours]\nbaseurl=https ://repo.zextras.io/rc\n ht\u00a0tp://a/$b\n https://repo\r.zextras.io/rc\n",
		},
	}

	for _, test := range tests {
		assert.Equal(t, test.content, stripSecrets(test.file, test.content))
	}
}

// Redaction must not change which entries a file has, whose they are, or whether they are valid.
func TestRedactionKeepsTheStructure(t *testing.T) {
	tests := []struct{ file, content string }{
		{
			vendorList,
			"deb [password=x arch=amd64] http://a/ jammy main\ndeb [arch=i386 foo=bar] http://a/ jammy main\n",
		},
		{vendorList, "install the-zextras-repository\nhunter[#\ndeb [foo] http://a/ jammy main\n"},
		{vendorSources, "X-Repolib-Name: Our Zextras mirror\nTypes: deb\nURIs: http://a/\nSuites: ./\n"},
		{vendorSources, "Types: deb\nstray\nURIs: http://a/\n\nDescription:\n text\nTypes: deb\n\nstray\n"},
		{zextrasRepo, "[a] # ours\nfoo=bar\n more\nbaseurl=http://a/\n[b] x\nenabled=0\n"},
		{zextrasRepo, "[a] text\n"},
		{zextrasRepo, "[a]\n name=x\n"},
		{zextrasRepo, "[a]\n=x\n"},
	}

	for _, test := range tests {
		want := parseSourceFile(test.file, test.content)
		got := parseSourceFile(test.file, stripSecrets(test.file, test.content))
		require.Len(t, got, len(want), test.content)

		for i := range want {
			assert.Equal(t, want[i].Line, got[i].Line, test.content)
			assert.Equal(t, want[i].Problem, got[i].Problem, test.content)
			assert.Equal(t, want[i].URIs, got[i].URIs, test.content)
			assert.Equal(t, want[i].Arches, got[i].Arches, test.content)
			assert.Equal(t, want[i].isCarbonio(), got[i].isCarbonio(), test.content)
		}
	}
}
