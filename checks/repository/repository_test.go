package repository

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/paste"
	"carbonio-check/platform"
)

// configurationModule is the module without the check that downloads from the repositories.
var configurationModule = &checks.Module{Name: Module.Name, Checks: configurationChecks, Judge: judge, Local: true}

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

const (
	line   = "deb [arch=amd64 signed-by=/usr/share/keyrings/zextras.gpg] https://repo.zextras.io/release/ubuntu noble main\n"
	binary = "\x99\x02\x0d\x04the rest of a key in its binary form \x52\xfd\x40\x24\x3e\x58\x4a\x21 and more"
)

func singleNodeScope(os checks.OS) checks.Scope {
	return checks.Scope{
		Release: platform.Release26_6,
		Vantages: []checks.Vantage{
			{Node: "db1.example.com", Phase: checks.Preinstall, Release: platform.Release26_6, OS: os},
		},
	}
}

var ubuntuNoble = checks.OS{ID: "ubuntu", Version: "24.04", Codename: "noble"}

func TestObserve(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		"etc/apt/sources.list":                     "deb http://archive.ubuntu.com/ubuntu noble main\n",
		"etc/apt/sources.list.d/zextras.list":      line,
		"etc/apt/sources.list.d/zextras.list.save": line,
		"etc/apt/sources.list.d/ubuntu.sources":    "Types: deb\nURIs: http://archive.ubuntu.com/ubuntu\n",
		"etc/apt/sources.list.d/mirror.list":       "deb https://user:secret@repo.zextras.io/rc/ubuntu noble main\n",
		"etc/yum.repos.d/zextras.repo": "[z]\nbaseurl=https://me@h/zextras?key=secret\n" +
			"password = secret\n" +
			"proxy_password=secret\n",
		"etc/dnf/modules.d/postgresql.module":        "[postgresql]\nstate=disabled\n",
		"usr/share/keyrings/zextras.gpg":             binary,
		"etc/apt/trusted.gpg.d/ubuntu-keyring-1.gpg": "\x99 another",
	})

	files["usr/share/keyrings"] = &fstest.MapFile{Mode: fs.ModeDir | 0o700}
	files["etc/apt/sources.list.d/carbonio.list"] = &fstest.MapFile{Mode: fs.ModeNamedPipe}

	observations := checkstest.Observe(t, configurationModule, singleNodeScope(ubuntuNoble), checks.Host{
		Files:   files,
		Run:     checkstest.FakeCommands(nil),
		Machine: checkstest.FakeMachine{User: 1000},
	})

	require.Len(t, observations, 1)
	require.Nil(t, observations[0].Unseen)
	require.NotContains(t, string(observations[0].Data), "secret")

	var data sourcesData
	require.NoError(t, json.Unmarshal(observations[0].Data, &data))

	var paths []string
	for _, f := range data.Files {
		paths = append(paths, f.Path)
	}

	require.Equal(t, []string{
		"/etc/apt/sources.list.d/carbonio.list", "/etc/apt/sources.list.d/mirror.list",
		"/etc/apt/sources.list.d/zextras.list", "/etc/yum.repos.d/zextras.repo",
	}, paths, "files that do not concern us stay where they are")
	require.Contains(t, data.Files[0].ReadErr.Words, "not a regular file")
	require.Equal(t, []string{"/etc/apt/sources.list.d/zextras.list.save"}, data.IgnoredPaths)
	require.Equal(t, "[postgresql]\nstate=disabled\n", data.PostgresModule)
	require.Equal(t, 1000, data.UID)

	require.Equal(t, "/etc/apt/trusted.gpg.d/ubuntu-keyring-1.gpg", data.Keys[0].Path, "mirror.list names no key")
	require.Equal(t, keyFile{Path: "/etc/apt/trusted.gpg", Missing: true}, data.Keys[1])
	require.Equal(t, keyFile{
		Path:         "/usr/share/keyrings/zextras.gpg",
		Mode:         0o644,
		ClosedDir:    "/usr/share/keyrings",
		Size:         int64(len(binary)),
		Head:         []byte(binary)[:keyHeadBytes],
		HasZextrasID: true,
	}, data.Keys[2])
}

func TestObserveBounds(t *testing.T) {
	files := fstest.MapFS{}
	for i := range maxFilesPerDir + 1 {
		files[fmt.Sprintf("etc/apt/sources.list.d/%d.list", i)] = &fstest.MapFile{Data: []byte("deb x")}
	}

	observations := checkstest.Observe(t, configurationModule, singleNodeScope(ubuntuNoble), checks.Host{
		Files:   files,
		Run:     checkstest.FakeCommands(nil),
		Machine: checkstest.FakeMachine{},
	})

	require.Contains(t, observations[0].Unseen.Words, "more than 200 files")

	for _, finding := range judgeObservations(ubuntuNoble, observations...) {
		require.Equal(t, checks.Unknown, finding.Status, "%+v", finding)
	}

	// The files that could be read are still judged, but the list of files is marked as incomplete.
	files["etc/apt/sources.list"] = &fstest.MapFile{
		Data: []byte("deb https://apt.postgresql.org/pub/repos/apt noble-pgdg main\n"),
	}

	observations = checkstest.Observe(t, configurationModule, singleNodeScope(ubuntuNoble), checks.Host{
		Files:   files,
		Run:     checkstest.FakeCommands(nil),
		Machine: checkstest.FakeMachine{},
	})

	require.Nil(t, observations[0].Unseen)

	for _, finding := range judgeObservations(ubuntuNoble, observations...) {
		switch finding.Check {
		case sourceFileCheck:
			require.Equal(t, checks.Unknown, finding.Status)
			require.Contains(t, finding.Message.String(), "more than 200 files")
		case pgdgCheck:
			require.Equal(t, checks.Pass, finding.Status)
		}
	}
}

// The key ID is found in an armoured key, where it is encoded in base64.
func TestKeyIDInArmour(t *testing.T) {
	const armoured = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n" +
		"Comment: x\n\n" +
		"mQINBHJlc3Qgb2YgYSBrZXkgUv1AJD5YSiEgYW5k\n" +
		"IG1vcmU=\n" +
		"=abcd\n" +
		"-----END PGP PUBLIC KEY BLOCK-----\n"

	files := checkstest.FakeFiles(map[string]string{"etc/apt/keyrings/zextras.asc": armoured})
	require.True(t, readKeyFile(checks.Host{Files: files}, "/etc/apt/keyrings/zextras.asc").HasZextrasID)
	require.NotPanics(t, func() { dearmor(armourHeader + "no blank line") })
}

// Whether a key file is usable depends on the package manager and on the file's name.
func TestKeyFaults(t *testing.T) {
	armoured := []byte("-----BEGIN PGP PUBLIC KEY BLOCK-----")

	tests := map[string]keyFile{
		"":                      {Path: "/k/a.gpg", Mode: 0o644, Size: 9, Head: []byte(binary)},
		"is not a regular file": {Path: "/k/b.gpg", Mode: fs.ModeDir | 0o755},
		"is binary, but apt accepts only ASCII-armored keys in an .asc file": {
			Path: "/k/d.asc",
			Mode: 0o644,
			Size: 9,
			Head: []byte(binary),
		},
		"cannot be read by the user _apt": {Path: "/k/it's.asc", Mode: 0o600, Size: 9},
	}

	for want, key := range tests {
		require.Equal(t, want, key.findFault(true).predicate)
	}

	require.Empty(t, keyFile{Path: "/k/c.key", Mode: 0o644, Size: 9, Head: armoured}.findFault(true))
	require.Empty(t, keyFile{Path: "/k/c.gpg", Mode: 0o600, Size: 9, Head: armoured}.findFault(false),
		"dnf reads it as root, whatever its name")
}

func TestParseList(t *testing.T) {
	tests := map[string]repoEntry{
		"deb https://repo.zextras.io/release/ubuntu noble main": {
			URIs:       []string{"https://repo.zextras.io/release/ubuntu"},
			Suites:     []string{"noble"},
			Components: []string{"main"},
		},
		"deb\t[ signed-by=/k.gpg  arch=amd64,arm64 ] https://h/x/ noble main contrib # why": {
			URIs:       []string{"https://h/x/"},
			Suites:     []string{"noble"},
			Components: []string{"main", "contrib"},
			Keys:       []string{"/k.gpg"},
			Arches:     []string{"amd64", "arm64"},
		},
		"deb [trusted=with] https://h/ ./": {URIs: []string{"https://h/"}, Suites: []string{"./"}, Unsigned: true},
		"deb-src https://h/ noble main": {
			URIs:       []string{"https://h/"},
			Suites:     []string{"noble"},
			Components: []string{"main"},
			SourceOnly: true,
		},
		"deb [arch+=arm64] https://h/ a main": {
			URIs:       []string{"https://h/"},
			Suites:     []string{"a"},
			Components: []string{"main"},
			Arches:     []string{"amd64", "arm64"},
		},
		"deb [arch-=amd64] https://h/ a main": {
			URIs:       []string{"https://h/"},
			Suites:     []string{"a"},
			Components: []string{"main"},
			Arches:     []string{},
		},
		"deb https://h/%20x a \"b c\"": {
			URIs:       []string{"https://h/ x"},
			Suites:     []string{"a"},
			Components: []string{"b c"},
		},
		"deb [signed-by=] https://h/ a main": {Problem: problemBadOption, ProblemWord: "signed-by="},
		"deb [arch] https://h/ a main":       {Problem: problemBadOption, ProblemWord: "arch"},
		"deb [arch=amd64 https://h/ a main":  {Problem: problemUnclosedOptions},
		"deb [arch=amd64]https://h/ a main":  {Problem: problemNoBlankAfterBracket},
		"deb[arch=amd64] https://h/ a main":  {Problem: problemUnknownType, ProblemWord: "deb[arch=amd64]"},
		"\ufeffdeb https://h/ a main":        {Problem: problemByteOrderMark},
		"dev https://h/ noble main":          {Problem: problemUnknownType, ProblemWord: "dev"},
		"deb https://h/":                     {Problem: problemTooFewWords},
		"deb":                                {Problem: problemUnknownType, ProblemWord: "deb"},
		"deb noble https://h/ main":          {Problem: problemNotURL, ProblemWord: "noble"},
		"deb https://h/ noble":               {Problem: problemNoComponent},
		"deb https://h/ noble/ main":         {Problem: problemComponentAfterPathSuite, ProblemWord: "noble/"},
	}

	for content, want := range tests {
		got := parseSourceFile("/x.list", "\n# comment\n"+content+"\r\n")
		require.Len(t, got, 1, content)
		require.Equal(t, 3, got[0].Line)

		got[0].File = ""
		got[0].Raw = ""
		got[0].Line = 0
		got[0].options = nil

		if len(got[0].Keys) == 0 {
			got[0].Keys = nil
		}

		if want.Problem != "" {
			got[0] = repoEntry{Problem: got[0].Problem, ProblemWord: got[0].ProblemWord}
		}

		require.Equal(t, want, got[0], content)
		require.NotContains(t, got[0].Problem.describe(got[0].ProblemWord), "%", content)
	}
}

func TestParseSources(t *testing.T) {
	got := parseSourceFile("/x.sources", `# Carbonio
Types: deb
URIs: https://repo.zextras.io/release/ubuntu
Suites: noble
Components: main
# Components: x
Architectures: amd64
Signed-By:
 -----BEGIN PGP PUBLIC KEY BLOCK-----
 .
 mQINBGc=
 -----END PGP PUBLIC KEY BLOCK-----

Enabled: without
Types: deb deb-src
URIs: https://h/
Suites: a b
Components: main
Signed-By: /k.gpg


types: deb
nonsense
uris: https://h/
suites: a
components: main
`)

	require.Len(t, got, 3)
	require.Equal(t, "/x.sources:2", got[0].String())
	require.Equal(t, []string{embeddedKeyMarker}, got[0].Keys)
	require.Equal(t, []string{"amd64"}, got[0].Arches)
	require.Empty(t, got[0].Problem)
	require.True(t, got[1].Disabled)
	require.False(t, got[1].SourceOnly)
	require.Equal(t, []string{"a", "b"}, got[1].Suites)
	require.Equal(t, 22, got[2].Line)
	require.Equal(t, problemNoURL, got[2].Problem, "the line without a colon takes the next field's name")
	require.Equal(t, problemMalformedField, parseSourceFile("/x.sources", "Types: deb\nnonsense\n")[0].Problem)
	require.Equal(t, problemNoTypesField,
		parseSourceFile("/x.sources", "\ufeff"+"Types: deb\nURIs: https://h/\n")[0].Problem)
}

func TestParseRepo(t *testing.T) {
	got := parseSourceFile("/x.repo",
		"\ufeff"+"# x\n[zextras] # y\n"+
			"name=zextras\n"+
			"baseurl = https://a/rhel8,\n"+
			"  https://b/rhel8\n"+
			"enabled=1\n"+
			"#repo_gpgcheck=1\n"+
			"gpgcheck=0\n"+
			"[off]\nbaseurl='https://c'\n"+
			"enabled=0\n"+
			"repo_gpgcheck=1\n"+
			"gpgkey=file:///k https://k\n"+
			"[empty]\n"+
			"name=x\n"+
			"[a/b]\n"+
			"baseurl=x\n"+
			"[main]\n"+
			"x=y\n")

	require.Len(t, got, 4)
	require.Equal(t, []string{"https://a/rhel8", "https://b/rhel8"}, got[0].URIs)
	require.True(t, got[0].Unsigned)
	require.False(t, got[0].Disabled)
	require.True(t, got[1].Disabled)
	require.Equal(t, []string{"https://c"}, got[1].URIs)
	require.False(t, got[1].Unsigned)
	require.Equal(t, []string{"file:///k", "https://k"}, got[1].Keys)
	require.Equal(t, problemNoBaseURL, got[2].Problem)
	require.Equal(t, problemBadSectionName, got[3].Problem)

	tests := map[string]entryProblem{
		"[a]\nbaseurl=x\n[bad\nbaseurl=x\n": problemUnclosedSection,
		"[a]\nbaseurl=x\n[]\n":              problemEmptySection,
		"[a] bc\nbaseurl=x\n":               problemTextAfterSection,
		"baseurl=x\n[a]\n":                  problemNoSection,
		"[a]\n baseurl=x\n":                 problemStrayIndent,
		"[a]\nbaseurl\n":                    problemMalformedOptionLine,
		"[a]\n=x\n":                         problemMalformedOptionLine,
	}

	for text, want := range tests {
		require.Equal(t, want, parseSourceFile("/x.repo", text)[0].Problem, text)
	}
}

func TestChannel(t *testing.T) {
	tests := map[string]string{
		"https://repo.zextras.io/release/ubuntu":         channelRelease,
		"https://repo.zextras.io/rc/rhel9":               channelRC,
		"https://repo.zextras.io/devel/ubuntu":           "devel",
		"https://mirror.example.com/zextras/rc/ubuntu":   channelRC,
		"https://mirror.example.com/carbonio/ubuntu":     "",
		"https://repo.zextras.io":                        "",
		"http://[::1/release":                            "",
		"https://repo.zextras.io.example.com/any/ubuntu": "",
	}

	for url, want := range tests {
		require.Equal(t, want, channelInURL(url), url)
	}
}

func TestFindingsAreUnique(t *testing.T) {
	text := strings.Repeat(line, 3) + "deb https://repo.zextras.io/rc/ubuntu jammy main\nnonsense\n"
	requireUniqueFindings(t,
		judgeObservations(ubuntuNoble,
			observationOfFile(t, sourceFile{Path: "/etc/apt/sources.list.d/zextras.list", Text: text})))
}

func FuzzJudge(f *testing.F) {
	f.Add(line, uint8(0))
	f.Add("Types: deb\nURIs: https://repo.zextras.io/rc/ubuntu\nSuites: noble\n x\nComponents: main\n", uint8(1))
	f.Add("[zextras]\nbaseurl=https://repo.zextras.io/release/rhel$releasever\n gpgkey=file:///k'$(reboot)\n", uint8(2))
	f.Add("deb [signed-by=/k;reboot.gpg] https://repo.zextras.io/rc/ubuntu jam'$(reboot)my main", uint8(0))

	f.Fuzz(func(t *testing.T, text string, kind uint8) {
		path := []string{"/a/zextras.list", "/a/zextras.sources", "/a/zextras.repo"}[kind%3]
		os := ubuntuNoble

		if kind%3 == 2 {
			os = checks.OS{ID: "rhel", Version: "9.4"}
		}

		findings := judgeObservations(os, observationOfFile(t, sourceFile{Path: path, Text: text}))
		requireUniqueFindings(t, findings)
		checkstest.RequireValidFindings(t, Module, findings, nil)

		for _, finding := range findings {
			require.NotContains(t, paste.Unwrap(finding.Remedy.String()), "$(")
			require.NotContains(t, paste.Unwrap(finding.Remedy.String()), "reboot")
		}
	})
}

// observationOfFile returns an observation that holds one source file and the keys that the file names.
func observationOfFile(t *testing.T, f sourceFile) checks.Observation {
	t.Helper()
	s := sourcesData{Files: []sourceFile{f}}
	s.Keys = readKeyFiles(checks.Host{Files: fstest.MapFS{}}, s.Files)
	data, err := json.Marshal(s)
	require.NoError(t, err)
	return checks.Observation{Kind: sourcesProbe.Kind, Vantage: "db1.example.com", Data: data}
}

// judgeObservations returns the findings for observations from a node with that operating system.
func judgeObservations(os checks.OS, observations ...checks.Observation) []checks.Finding {
	findings, _ := judge(singleNodeScope(os), checks.NewObservations(observations))
	return findings
}

func requireUniqueFindings(t *testing.T, findings []checks.Finding) {
	t.Helper()

	reported := map[string]bool{}
	for _, finding := range findings {
		key := finding.Check.ID + " " + finding.Target + " " + finding.Vantage
		require.False(t, reported[key], key)
		reported[key] = true
	}
}
