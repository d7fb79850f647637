package repository

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

const (
	zextrasList = "etc/apt/sources.list.d/zextras.list"
	jammyLine   = "deb [arch=amd64 signed-by=/usr/share/keyrings/zextras.gpg] https://repo.zextras.io/release/ubuntu jammy main\n"
	pgdgList    = "etc/apt/sources.list.d/pgdg.list"
	jammyPGDG   = "deb [signed-by=/usr/share/keyrings/postgres.gpg] https://apt.postgresql.org/pub/repos/apt jammy-pgdg main\n"
	oneStanza   = "Types: deb\nURIs: https://repo.zextras.io/release/ubuntu\nSuites: jammy\nComponents: main\nSigned-By: /usr/share/keyrings/zextras.gpg\n"
	noList      = ", and apt therefore reads no list at all"
)

// These are source lists that administrators really had. fixtures/real verifies the verdicts against apt 2.6.
// An expected finding has the form "status check [target]: part of the message".
func TestRealWorldLists(t *testing.T) {
	for name, tt := range map[string]struct {
		files map[string]string
		want  []string
		fix   string // This is a part of the first finding's remedy.
	}{
		"as in the manual": {nil, nil, ""},
		"apt-no-space-after-bracket": {
			map[string]string{zextrasList: strings.Replace(jammyLine, "] ", "]", 1)},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: line 1: there must be a blank between the closing bracket and the URL" + noList},
			"|c " + strings.TrimSpace(jammyLine) + "' /etc/apt/sources.list.d/zextras.list",
		},
		"no space before the bracket": {
			map[string]string{zextrasList: strings.Replace(jammyLine, "deb ", "deb", 1)},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: line 1: the entry does not begin with deb or deb-src but with deb[arch=amd64" + noList},
			"|c " + strings.TrimSpace(jammyLine),
		},
		"an option without a value": {
			map[string]string{zextrasList: strings.Replace(jammyLine, "arch=amd64 ", "arch ", 1)},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: line 1: the option arch is not of the form name=value" + noList},
			"zextras.gpg] https://repo.zextras.io/release/ubuntu jammy main\" > /etc/apt/sources.list.d/zextras.list\napt update",
		},
		"a path with a component": {
			map[string]string{zextrasList: strings.Replace(jammyLine, "jammy", "jammy/", 1)},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: line 1: the suite jammy/ ends with a slash, which makes it a path, and a path has no components" + noList},
			"|c " + strings.TrimSpace(jammyLine),
		},
		"apt-bom-list": {
			map[string]string{zextrasList: "\ufeff" + jammyLine},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: it has a byte order mark at line 1, column 1" + noList},
			`s/\xef\xbb\xbf//g`,
		},
		"apt-typographic-quotes": {
			map[string]string{zextrasList: strings.Replace(jammyLine, "/usr/share/keyrings/zextras.gpg", "\u201c/usr/share/keyrings/zextras.gpg\u201d", 1)},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: it has a typographic quotation mark at line 1, column 27" + noList},
			`'s/\xe2\x80\x9c`,
		},
		"blanks copied from a page": {
			map[string]string{zextrasList: strings.ReplaceAll(jammyLine, " ", "\u00a0")},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: it has a no-break space at line 1, column 4" + noList},
			`s/\xc2\xa0/ /g`,
		},
		"apt-another-list-malformed": {
			map[string]string{"etc/apt/sources.list.d/docker.list": "https://download.docker.com/linux/ubuntu jammy stable\n"},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/docker.list]: line 1: the entry does not begin with deb or deb-src but with https://download.docker.com/linux/ubuntu" + noList},
			"|s/^/# /' /etc/apt/sources.list.d/docker.list",
		},
		"garbage in sources.list": {
			map[string]string{"etc/apt/sources.list": "deb http://archive.ubuntu.com/ubuntu jammy main\n<<<<<<< HEAD\n"},
			[]string{"fail repository.syntax [/etc/apt/sources.list]: line 2: the entry does not begin with deb"},
			"|s/^/# /' /etc/apt/sources.list",
		},
		"somebody's stanza without a type": {
			map[string]string{"etc/apt/sources.list.d/vendor.sources": "# x\nURIs: https://vendor.example.com\n"},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/vendor.sources]: line 2: there is no field Types" + noList},
			"mv --backup=numbered /etc/apt/sources.list.d/vendor.sources /etc/apt/sources.list.d/vendor.sources.disabled",
		},
		"two keys for one archive": {
			map[string]string{"etc/apt/sources.list.d/zextras2.list": strings.Replace(jammyLine, "zextras.gpg", "other.gpg", 1)},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/zextras2.list]: line 1: another entry for the same URL and suite has another value of signed-by" + noList},
			"|s/^/# /' /etc/apt/sources.list.d/zextras2.list",
		},
		"apt-signed-by-conflict, in the order in which apt refuses it": {
			map[string]string{"etc/apt/sources.list.d/zextras2.list": "deb [arch=amd64] http://repo.zextras.io/release/ubuntu/ jammy main\n"},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/zextras2.list]: line 1: another entry for the same URL and suite has another value of signed-by" + noList},
			"|s/^/# /' /etc/apt/sources.list.d/zextras2.list",
		},
		"apt-signed-by-conflict, in the order in which apt takes it": {
			map[string]string{"etc/apt/sources.list.d/zextras-old.list": "deb [arch=amd64] https://repo.zextras.io/release/ubuntu jammy main\n"},
			[]string{
				"warn repository.syntax [/etc/apt/sources.list.d/zextras.list]: /etc/apt/sources.list.d/zextras-old.list:1 names no key for the same URL and suite",
				"warn repository.key", "warn repository.mixed [db1.example.com]: the same repository is configured more than once",
			},
			"|s/^/# /' /etc/apt/sources.list.d/zextras-old.list",
		},
		"somebody's two keys for one archive": {
			map[string]string{"etc/apt/sources.list.d/a.list": "deb [signed-by=/a] https://vendor.example.com x main", "etc/apt/sources.list.d/b.list": "deb https://vendor.example.com x main"},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/b.list]: line 1: another entry for the same URL and suite"},
			"|s/^/# /' /etc/apt/sources.list.d/b.list",
		},
		"disabled by another word": {
			map[string]string{zextrasList: "", "etc/apt/sources.list.d/zextras.sources": oneStanza + "Enabled: without\n"},
			[]string{"fail repository.file", "fail repository.syntax [/etc/apt/sources.list.d/zextras.sources]: it has no enabled entry"},
			"",
		},
		"two URIs in one stanza": {
			map[string]string{zextrasList: "# x\n", "etc/apt/sources.list.d/zextras.sources": strings.Replace(oneStanza, "URIs: ", "URIs: https://repo.zextras.io/rc/ubuntu ", 1)},
			[]string{"warn repository.channel [/etc/apt/sources.list.d/zextras.sources:1]: RC is not for production", "fail repository.mixed [db1.example.com]: the node takes Carbonio from 2 channels: rc, release"},
			"",
		},
		"a mirror with a login, and RC behind it": {
			map[string]string{zextrasList: "deb [arch=amd64 signed-by=/usr/share/keyrings/zextras.gpg] https://me:secret@mirror.example.com/rc/ubuntu jammy main\n"},
			[]string{"warn repository.channel [/etc/apt/sources.list.d/zextras.list:1]: RC is not for production"},
			"",
		},
		"a suite that a shell should have filled in": {
			map[string]string{zextrasList: strings.Replace(jammyLine, "jammy", "$(lsb_release -sc)", 1)},
			[]string{"fail repository.suite [/etc/apt/sources.list.d/zextras.list:1]: the suite is not the one for this system"},
			"",
		},
		"tabs, a key elsewhere and another suite": {
			map[string]string{zextrasList: "deb\t[signed-by=/etc/apt/keyrings/zextras.gpg]\thttps://repo.zextras.io/release/ubuntu\tfocal\tmain\n", "etc/apt/keyrings/zextras.gpg": binary},
			[]string{"fail repository.suite [/etc/apt/sources.list.d/zextras.list:1]: the suite is not the one for this system"},
			"|c deb [signed-by=/etc/apt/keyrings/zextras.gpg] https://repo.zextras.io/release/ubuntu jammy main' /etc/apt/sources.list.d/zextras.list",
		},
		"a login in the URL and another suite": {
			map[string]string{zextrasList: "deb [signed-by=/usr/share/keyrings/zextras.gpg] https://me:secret@mirror.example.com/zextras/release focal main\n"},
			[]string{"fail repository.suite [/etc/apt/sources.list.d/zextras.list:1]: the suite is not the one for this system"},
			"", // A redacted login must not end up in a remedy.
		},
		"another key in the stanza itself": {
			map[string]string{zextrasList: "", "etc/apt/sources.list.d/carbonio.sources": strings.Replace(oneStanza, " /usr/share/keyrings/zextras.gpg\n", "\n "+armourHeader+"\n .\n mQINBGc=\n -----END PGP PUBLIC KEY BLOCK-----\n", 1)},
			[]string{"warn repository.key [/etc/apt/sources.list.d/carbonio.sources:1]: the key in the entry is not the one that the manual names"},
			"",
		},
		"another architecture besides": {map[string]string{zextrasList: strings.Replace(jammyLine, "arch=amd64", "arch+=arm64", 1)}, nil, ""},
		"all but this architecture": {
			map[string]string{zextrasList: strings.Replace(jammyLine, "arch=amd64", "arch-=amd64", 1)},
			[]string{"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: line 1 is not for amd64"},
			"|c " + strings.TrimSpace(jammyLine),
		},
		"apt-pgdg-without-main": {
			map[string]string{pgdgList: strings.Replace(jammyPGDG, "main", "15", 1)},
			[]string{"fail repository.pgdg [PostgreSQL's repository]: /etc/apt/sources.list.d/pgdg.list:1 does not take the component main for amd64, in which PostgreSQL 16 is"},
			"|c " + strings.TrimSpace(jammyPGDG) + "' /etc/apt/sources.list.d/pgdg.list",
		},
		"PGDG that apt does not understand": {
			map[string]string{pgdgList: strings.Replace(jammyPGDG, "] ", "]", 1)},
			[]string{
				"fail repository.syntax [/etc/apt/sources.list.d/pgdg.list]: line 1: there must be a blank",
				"fail repository.pgdg [PostgreSQL's repository]: /etc/apt/sources.list.d/pgdg.list:1 is not understood: there must be a blank",
			},
			"|c " + strings.TrimSpace(jammyPGDG),
		},
		"a fingerprint that apt's keyring lacks": {
			map[string]string{zextrasList: strings.Replace(jammyLine, "/usr/share/keyrings/zextras.gpg", "5DC7680BC4378C471A7FA80F52FD40243E584A21", 1)},
			[]string{"fail repository.key [/etc/apt/sources.list.d/zextras.list:1]: the entry names its key by its fingerprint"},
			"wget -O-",
		},
		"a fingerprint that it has": {map[string]string{
			zextrasList:                         strings.Replace(jammyLine, "/usr/share/keyrings/zextras.gpg", "5DC7680BC4378C471A7FA80F52FD40243E584A21", 1),
			"etc/apt/trusted.gpg.d/zextras.gpg": binary,
		}, nil, ""},
		"names that apt does not read": {map[string]string{"etc/apt/sources.list.d/.hidden.list": "x", "etc/apt/sources.list.d/a b.list": "x", "etc/apt/sources.list.d/docker.list.save": "x"}, nil, ""},
		"a name with a colon":          {map[string]string{"etc/apt/sources.list.d/a:b.list": "x"}, []string{"fail repository.syntax [/etc/apt/sources.list.d/a:b.list]: line 1"}, "/!s/^/# /' /etc/apt/sources.list.d/a:b.list"},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{
				"etc/apt/sources.list": "deb http://archive.ubuntu.com/ubuntu jammy main\n", zextrasList: jammyLine, pgdgList: jammyPGDG,
				"usr/share/keyrings/zextras.gpg": binary, "usr/share/keyrings/postgres.gpg": binary,
			}
			maps.Copy(files, tt.files)
			applyRemediesUntilClean(t, files)
			bad := problemFindings(t, jammy, checks.Host{Files: checkstest.FakeFiles(files), Run: checkstest.FakeCommands(nil), Machine: checkstest.FakeMachine{}})
			require.Len(t, bad, len(tt.want), "%s", checkstest.RenderFindings(bad))

			for i, f := range bad {
				require.Contains(t, string(f.Status)+" "+f.Check.ID+" ["+f.Target+"]: "+f.Message.String(), tt.want[i])
				if i == 0 && tt.fix != "" {
					remedy := f.Remedy.ForVantage(f.Vantage).String()
					require.Contains(t, remedy, tt.fix)
					require.True(t, strings.HasPrefix(remedy, "# on db1.example.com\n"))
				}
			}
		})
	}
}

// applyRemediesUntilClean runs the remedies on the files until no problem is left.
func applyRemediesUntilClean(t *testing.T, files map[string]string) {
	t.Helper()
	disk := checkstest.NewDisk(t, files)
	require.NoError(t, os.WriteFile(filepath.Join(string(disk), "usr/share/fetched"), []byte(binary), 0o600))

	var bad []checks.Finding
	for range 4 { // One round is not enough, because apt reads no list until all are valid.
		bad = problemFindings(t, jammy, checks.Host{Files: disk.Files(), Run: checkstest.FakeCommands(nil), Machine: checkstest.FakeMachine{}})
		for _, f := range bad {
			require.NotRegexp(t, `sed [^']*'[1-9]`, f.Remedy.String(), "a line is named by its number")

			disk.RunRemedy(t, f.Remedy.String(), "wget() { cat /usr/share/fetched; }", "gpg() { cat; }")
			for _, step := range f.Remedy {
				if step.State != "" && !strings.Contains(step.Run, "wget") {
					disk.RunRemedy(t, `before=$(`+step.State+")\n"+step.Run+"\n"+`[ "$before" = "$(`+step.State+`)" ]`)
					checkstest.NewDisk(t, nil).RunRemedy(t, step.Run) // The remedy must also be harmless if the file is gone.
				}
			}
		}
	}
	require.Empty(t, checkstest.RenderFindings(bad))
}

var (
	jammy = checks.OS{ID: "ubuntu", Version: "22.04", Codename: "jammy"}
	rhel9 = checks.OS{ID: "rhel", Version: "9.4"}
)

// problemFindings returns the host's findings that neither pass nor are skipped.
func problemFindings(t *testing.T, os checks.OS, host checks.Host) []checks.Finding {
	t.Helper()
	return slices.DeleteFunc(checkstest.ObserveAndJudge(t, Module, singleNodeScope(os), host), func(f checks.Finding) bool {
		return f.Status == checks.Pass || f.Status == checks.Skip
	})
}

// If apt is installed, its verdict overrides that of our parser,
// both when it accepts a list and when it rejects one.
func TestAptOverridesOurParser(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		zextrasList: jammyLine, pgdgList: jammyPGDG, "usr/share/keyrings/zextras.gpg": binary, "usr/share/keyrings/postgres.gpg": binary,
	})

	run := func(out string, code int) checks.Command {
		return func(_ context.Context, name string, args ...string) (string, error) {
			require.Equal(t, []string{"sh", "-c", "exec apt-get update --print-uris 2>&1"}, append([]string{name}, args...), "nothing else is run")
			if code != 0 {
				return out, &checks.ExitError{Name: name, Code: code}
			}
			return out, nil
		}
	}

	findingsFor := func(out string, code int) []checks.Finding {
		return problemFindings(t, jammy, checks.Host{Files: files, Run: run(out, code), Machine: checkstest.FakeMachine{}})
	}

	const indexes = "'https://repo.zextras.io/release/ubuntu/dists/jammy/InRelease' x 0 \n" +
		"'https://repo.zextras.io/release/ubuntu/dists/jammy/main/binary-amd64/Packages.xz' x 0 \n" +
		"'https://apt.postgresql.org/pub/repos/apt/dists/jammy-pgdg/main/binary-amd64/Packages.xz' x 0 \n"
	require.Empty(t, findingsFor(indexes, 0))
	require.Empty(t, findingsFor("", 127), "apt is not there")
	require.Empty(t, findingsFor("E: Could not open lock file /var/lib/apt/lists/lock\n", 100), "not about its lists")

	bad := findingsFor(indexes[:strings.LastIndex(indexes, "'https")], 0)
	require.Len(t, bad, 2, "apt reads other directories")
	require.Equal(t, "PostgreSQL's repository", bad[1].Target)

	bad = findingsFor("E: Malformed entry 7 in list file /etc/apt/sources.list.d/zextras.list (a new rule)\nE: The list of sources could not be read.\n", 100)
	require.Len(t, bad, 1)
	require.Equal(t, syntaxCheck, bad[0].Check)
	require.Equal(t, "Malformed entry 7 in list file /etc/apt/sources.list.d/zextras.list (a new rule)", bad[0].Evidence["apt"].String())

	bad = findingsFor("E: Type 'x' is not known on line 1 in source list /etc/apt/sources.list.d/other.list\nE: Conflicting values set for option Signed-By regarding source https://me:secret@h/ x: a != b\n", 100)
	require.Len(t, bad, 2)
	require.Equal(t, "/etc/apt/sources.list.d/other.list", bad[0].Target)
	require.NotContains(t, checkstest.RenderFindings(bad), "secret")

	files[zextrasList].Data = []byte("deb [arch=amd64 new] https://repo.zextras.io/release/ubuntu jammy main\n")
	require.Len(t, findingsFor("", 127), 1)

	bad = findingsFor(indexes, 0)
	require.Len(t, bad, 1)
	require.Equal(t, checks.Unknown, bad[0].Status, "a newer apt may take more")
}

// A list that the current user cannot read is unknown, because it may stop apt when root runs it.
func TestUnreadableListIsUnknown(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{zextrasList: jammyLine, pgdgList: jammyPGDG, "usr/share/keyrings/zextras.gpg": binary, "usr/share/keyrings/postgres.gpg": binary, "etc/apt/sources.list.d/vendor.list": "x"})
	bad := problemFindings(t, jammy, checks.Host{Files: checkstest.DenyingFS{MapFS: files, Shut: func(name string) bool { return name == "etc/apt/sources.list.d/vendor.list" }}, Run: checkstest.FakeCommands(nil), Machine: checkstest.FakeMachine{User: 1000}})
	require.Equal(t, syntaxCheck, bad[0].Check)
	require.Equal(t, checks.Unknown, bad[0].Status)
	require.Equal(t, "/etc/apt/sources.list.d/vendor.list", bad[0].Target)
}

// The answer of dnf's library overrides that of our parser, and has dnf's variables expanded.
func TestDNFOverridesOurParser(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		"etc/yum.repos.d/zextras.repo":        "[zextras]\nname=x\nbaseurl=https://repo.zextras.io/$channel/rhel9\nenabled=1\nrepo_gpgcheck=1\ngpgkey=https://k\n",
		"etc/dnf/modules.d/postgresql.module": "[postgresql]\nstate=disabled\n",
	})

	answer := []dnfRepo{{ID: "zextras", Path: "/etc/yum.repos.d/zextras.repo", URLs: []string{"https://u:secret@repo.zextras.io/rc/rhel9", ""}, Enabled: true, ChecksSignatures: true, Keys: []string{"https://k"}}}
	findingsFor := func() string {
		out, err := json.Marshal(dnfScriptOutput{Repos: answer})
		require.NoError(t, err)
		return checkstest.RenderFindings(problemFindings(t, rhel9, checks.Host{Files: files, Machine: checkstest.FakeMachine{}, Run: func(_ context.Context, name string, args ...string) (string, error) {
			if name != "/usr/libexec/platform-python" || len(args) < 3 || args[0] != "-I" {
				return "", os.ErrNotExist
			}
			return string(out), nil
		}}))
	}
	require.Contains(t, findingsFor(), "RC is not for production")
	require.NotContains(t, findingsFor(), "secret")

	answer[0].Enabled = false
	require.Contains(t, findingsFor(), "it has no enabled entry")

	answer = nil
	require.Contains(t, findingsFor(), "the package manager does not read it")
}

// On RHEL, every remedy uses dnf and not apt.
func TestRemediesFollowTheFamily(t *testing.T) {
	const manual = "[zextras]\nname=zextras\nbaseurl=https://repo.zextras.io/release/rhel9\nenabled=1\nrepo_gpgcheck=1\ngpgcheck=0\ngpgkey=https://repo.zextras.io/repomd.xml.key\n"
	for _, text := range []string{
		"", "#", "x\n", "[zextras\n", strings.Replace(manual, "enabled=1", "enabled=0", 1), strings.Replace(manual, "release", "rc", 1), strings.Replace(manual, "rhel9", "rhel8", 1), manual + strings.Replace(strings.Replace(manual, "release", "rc", 1), "[zextras]", "[rc]", 1),
		strings.Replace(manual, "gpgkey=https://repo.zextras.io/repomd.xml.key\n", "", 1), strings.Replace(manual, "gpgkey=https://repo.zextras.io/repomd.xml.key", "gpgkey=file:///etc/pki/it's", 1), strings.Replace(manual, "baseurl=", "baseurl ", 1), manual,
	} {
		bad := problemFindings(t, rhel9, checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/yum.repos.d/zextras.repo": text}), Run: checkstest.FakeCommands(nil), Machine: checkstest.FakeMachine{}})
		require.NotEmpty(t, bad) // The files do not configure PostgreSQL's repository.
		for _, f := range bad {
			remedy := f.Remedy
			if len(remedy) == 0 {
				remedy = f.Check.Remedy
			}
			require.NotRegexp(t, `(?m)^[^#]*(\bapt\b|dearmor|sources\.list)`, remedy.String(), "%s of %q", f.Check.ID, text)
		}
	}
}

// An unobserved node in the inventory makes the channel comparison unknown, unless only one node was observed.
func TestUnobservedNodes(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{zextrasList: jammyLine, pgdgList: jammyPGDG, "usr/share/keyrings/zextras.gpg": binary, "usr/share/keyrings/postgres.gpg": binary})
	sc := checkstest.Scope(checkstest.Node("db1.example.com", "10.0.0.1", platform.ComponentDatabase), checkstest.Node("db2.example.com", "10.0.0.2", platform.ComponentMailstore), checkstest.Node("db3.example.com", "10.0.0.3", platform.ComponentProxy))
	var all []checks.Observation
	sc.Vantages = nil

	for _, n := range sc.Topology.Nodes {
		sc.Vantages = append(sc.Vantages, checks.Vantage{Node: n.Name, Phase: checks.Preinstall, Release: platform.Release26_6, OS: jammy})
		one := checks.Scope{Topology: sc.Topology, Release: platform.Release26_6, Vantages: sc.Vantages[len(sc.Vantages)-1:]}
		all = append(all, checkstest.Observe(t, Module, one, checks.Host{Files: files, Run: checkstest.FakeCommands(nil), Machine: checkstest.FakeMachine{}})...)
	}

	verdict := func(n int) string {
		part := sc
		part.Vantages = sc.Vantages[:n]
		findings, _ := judge(part, checks.NewObservations(all[:n]))
		for _, f := range findings {
			if f.Target == "all nodes" {
				return string(f.Status) + " " + f.Evidence["unseen"].String()
			}
		}

		return ""
	}
	require.Equal(t, "skip ", verdict(1))
	require.Equal(t, "unknown db3.example.com", verdict(2))
	require.Equal(t, "pass ", verdict(3))
}

// Parsing takes little time and memory, regardless of a file's content.
func TestSlowLargeFiles(t *testing.T) {
	for _, unit := range []string{
		"x\n", "[", "#", "[#", "deb [a=b", "deb a b c\n", "Types: deb\nURIs: a:\nSuites: b\nComponents: c\n\n", "a:b\n", "\n", "a\n\n", "[a]\n", " x\n", "[a]\nb=c\n d\n", "Types: deb\nURIs: " + strings.Repeat("a: ", 2000) + "\nSuites: " + strings.Repeat("b ", 2000) + "\nComponents: c\n\n",
	} {
		for _, p := range []string{"/x.list", "/x.sources", "/x.repo"} {
			text := strings.Repeat(unit, checks.MaxFileSize/8/len(unit))
			if p == "/x.repo" {
				text = "[z]\na=b\n" + text
			}
			files := []sourceFile{{Path: p, Text: text}}
			require.LessOrEqual(t, len(append(parseAptLists(files), parseRepoFiles(files)...)), 2*maxEntriesPerFile+2, "%.20q", unit)
		}
	}
}

func FuzzLists(f *testing.F) {
	f.Add(jammyLine, oneStanza, "[a]\nb=c\n d\n")
	f.Add("\ufeff"+"deb [a=\"b] c\" d]e%20\x00", "a\n\n:\n b\r\n\r\nTypes:", "[x\n[]\n[y] z\n =\n")
	f.Fuzz(func(t *testing.T, list, stanzas, repo string) {
		for _, e := range append(parseAptLists([]sourceFile{{Path: "/x.list", Text: list}, {Path: "/x.sources", Text: stanzas}}), parseRepoFiles([]sourceFile{{Path: "/x.repo", Text: repo}})...) {
			require.Positive(t, e.Line)
			require.NotContains(t, e.Problem.describe("w"), "%!")

			_, known := problemDescriptions[e.Problem]
			require.True(t, known || e.Problem == "", "%q", e.Problem)
		}

		if fixed := repairAptListLine(list); fixed != "" {
			require.Empty(t, parseAptListLine(fixed).Problem)
		}
	})
}
