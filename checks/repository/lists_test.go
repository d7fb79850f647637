package repository

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/paste"
	"carbonio-check/platform"
)

const (
	zextrasList = "etc/apt/sources.list.d/zextras.list"
	jammyLine   = "deb [arch=amd64 signed-by=/usr/share/keyrings/zextras.gpg] https://repo.zextras.io/release/ubuntu jammy main\n"
	pgdgList    = "etc/apt/sources.list.d/pgdg.list"
	jammyPGDG   = "deb [signed-by=/usr/share/keyrings/postgres.gpg] https://apt.postgresql.org/pub/repos/apt jammy-pgdg main\n"
	oneStanza   = "Types: deb\n" +
		"URIs: https://repo.zextras.io/release/ubuntu\n" +
		"Suites: jammy\n" +
		"Components: main\n" +
		"Signed-By: /usr/share/keyrings/zextras.gpg\n"
	noList = ", so apt rejects all source lists"
)

// These are source lists that administrators really had. fixtures/real verifies the verdicts against apt 2.6.
// An expected finding has the form "status check [target]: part of the message".
func TestRealWorldLists(t *testing.T) {
	// A fix keeps the channel that it finds, because another fix may have changed it.
	writesJammyLine := "%" + strings.Replace(strings.TrimSpace(jammyLine), "/release/", `/\1/`, 1)

	tests := map[string]struct {
		files map[string]string
		want  []string
		fix   string // This is a part of the first finding's remedy.
	}{
		"as in the manual": {want: nil, fix: ""},
		"apt-no-space-after-bracket": {
			files: map[string]string{zextrasList: strings.Replace(jammyLine, "] ", "]", 1)},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: " +
					"at line 1 of /etc/apt/sources.list.d/zextras.list, a space is missing between the closing bracket and the URL" + noList,
			},
			fix: writesJammyLine + `\2%'` + scriptRunsOn("/etc/apt/sources.list.d/zextras.list"),
		},
		"no space before the bracket": {
			files: map[string]string{zextrasList: strings.Replace(jammyLine, "deb ", "deb", 1)},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: " +
					"at line 1 of /etc/apt/sources.list.d/zextras.list, the entry starts with deb[arch=amd64 instead of deb or deb-src" + noList,
			},
			fix: writesJammyLine,
		},
		"an option without a value": {
			files: map[string]string{zextrasList: strings.Replace(jammyLine, "arch=amd64 ", "arch ", 1)},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: " +
					"at line 1 of /etc/apt/sources.list.d/zextras.list, the option arch does not have the form name=value" + noList,
			},
			fix: "zextras.gpg] https://repo.zextras.io/release/ubuntu jammy main' >> /etc/apt/sources.list.d/zextras.list\n",
		},
		"a path with a component": {
			files: map[string]string{zextrasList: strings.Replace(jammyLine, "jammy", "jammy/", 1)},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: " +
					"at line 1 of /etc/apt/sources.list.d/zextras.list, the suite jammy/ ends with a slash and so cannot have components" + noList,
			},
			fix: writesJammyLine,
		},
		"apt-bom-list": {
			files: map[string]string{zextrasList: "\ufeff" + jammyLine},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: /etc/apt/sources.list.d/zextras.list has a byte order mark at line 1, " +
					"column 1" + noList,
			},
			fix: `s/\xef\xbb\xbf//g`,
		},
		"apt-typographic-quotes": {
			files: map[string]string{
				zextrasList: strings.Replace(jammyLine, "/usr/share/keyrings/zextras.gpg",
					"\u201c/usr/share/keyrings/zextras.gpg\u201d", 1),
			},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: /etc/apt/sources.list.d/zextras.list has a typographic quotation mark at line 1, column 27" + noList,
			},
			fix: `'s/\xe2\x80\x9c`,
		},
		"blanks copied from a page": {
			files: map[string]string{zextrasList: strings.ReplaceAll(jammyLine, " ", "\u00a0")},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: /etc/apt/sources.list.d/zextras.list has a no-break space at line 1, " +
					"column 4" + noList,
			},
			fix: `s/\xc2\xa0/ /g`,
		},
		"apt-another-list-malformed": {
			files: map[string]string{
				"etc/apt/sources.list.d/docker.list": "https://download.docker.com/linux/ubuntu jammy stable\n",
			},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/docker.list]: " +
					"at line 1 of /etc/apt/sources.list.d/docker.list, the entry starts with https://download.docker.com/linux/ubuntu instead of deb or deb-src" + noList,
			},
			fix: `%# \1\2%'` + scriptRunsOn("/etc/apt/sources.list.d/docker.list"),
		},
		"garbage in sources.list": {
			files: map[string]string{
				"etc/apt/sources.list": "deb http://archive.ubuntu.com/ubuntu jammy main\n<<<<<<< HEAD\n",
			},
			want: []string{"fail repository.syntax [/etc/apt/sources.list]: " +
				"at line 2 of /etc/apt/sources.list, the entry starts with"},
			fix: "/! s/^/# /'" + scriptRunsOn("/etc/apt/sources.list"),
		},
		"somebody's stanza without a type": {
			files: map[string]string{
				"etc/apt/sources.list.d/vendor.sources": "# x\nURIs: https://vendor.example.com\n",
			},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/vendor.sources]: " +
					"at line 2 of /etc/apt/sources.list.d/vendor.sources, the Types field is missing" + noList,
			},
			fix: "mv --backup=numbered /etc/apt/sources.list.d/vendor.sources /etc/apt/sources.list.d/vendor.sources.disabled",
		},
		"two keys for one archive": {
			files: map[string]string{
				"etc/apt/sources.list.d/zextras2.list": strings.Replace(jammyLine, "zextras.gpg", "other.gpg", 1),
			},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/zextras2.list]: " +
					"at line 1 of /etc/apt/sources.list.d/zextras2.list, another entry for the same URL and suite has a different value for signed-by" + noList,
			},
			fix: `%# \1\2%'` + scriptRunsOn("/etc/apt/sources.list.d/zextras2.list"),
		},
		"apt-signed-by-conflict, in the order in which apt refuses it": {
			files: map[string]string{
				"etc/apt/sources.list.d/zextras2.list": "deb [arch=amd64] http://repo.zextras.io/release/ubuntu/ jammy main\n",
			},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/zextras2.list]: " +
					"at line 1 of /etc/apt/sources.list.d/zextras2.list, another entry for the same URL and suite has a different value for signed-by" + noList,
			},
			fix: `%# \1\2%'` + scriptRunsOn("/etc/apt/sources.list.d/zextras2.list"),
		},
		"apt-signed-by-conflict, in the order in which apt takes it": {
			files: map[string]string{
				"etc/apt/sources.list.d/zextras-old.list": "deb [arch=amd64] https://repo.zextras.io/release/ubuntu jammy main\n",
			},
			want: []string{
				"warn repository.syntax [/etc/apt/sources.list.d/zextras.list]: another entry at /etc/apt/sources.list.d/zextras-old.list:1 has the same URL and suite but no signing key",
				"warn repository.key",
				"warn repository.mixed [db1.example.com]: the same repository is configured more than once",
			},
			fix: `%# \1\2%'` + scriptRunsOn("/etc/apt/sources.list.d/zextras-old.list"),
		},
		"somebody's two keys for one archive": {
			files: map[string]string{
				"etc/apt/sources.list.d/a.list": "deb [signed-by=/a] https://vendor.example.com x main",
				"etc/apt/sources.list.d/b.list": "deb https://vendor.example.com x main",
			},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/b.list]: " +
					"at line 1 of /etc/apt/sources.list.d/b.list, another entry for the same URL and suite",
			},
			fix: `%# \1\2%'` + scriptRunsOn("/etc/apt/sources.list.d/b.list"),
		},
		"disabled by another word": {
			files: map[string]string{
				zextrasList:                              "",
				"etc/apt/sources.list.d/zextras.sources": oneStanza + "Enabled: without\n",
			},
			want: []string{
				"fail repository.file",
				"fail repository.syntax [/etc/apt/sources.list.d/zextras.sources]: /etc/apt/sources.list.d/zextras.sources contains only comments",
			},
		},
		"two URIs in one stanza": {
			files: map[string]string{
				zextrasList: "# x\n",
				"etc/apt/sources.list.d/zextras.sources": strings.Replace(oneStanza, "URIs: ",
					"URIs: https://repo.zextras.io/rc/ubuntu ", 1),
			},
			want: []string{
				"warn repository.channel [/etc/apt/sources.list.d/zextras.sources:1]: the Carbonio repository at /etc/apt/sources.list.d/zextras.sources:1 is set to the RC channel, which is not suitable for production",
				"fail repository.mixed [db1.example.com]: the node uses 2 Carbonio channels (rc and release)",
			},
		},
		"a login, and RC behind it": {
			files: map[string]string{
				zextrasList: "deb [arch=amd64 signed-by=/usr/share/keyrings/zextras.gpg] https://me:secret@repo.zextras.io/rc/ubuntu jammy main\n",
			},
			want: []string{
				"warn repository.channel [/etc/apt/sources.list.d/zextras.list:1]: the Carbonio repository at /etc/apt/sources.list.d/zextras.list:1 is set to the RC channel, which is not suitable for production",
			},
		},
		"a suite that a shell should have filled in": {
			files: map[string]string{zextrasList: strings.Replace(jammyLine, "jammy", "$(lsb_release -sc)", 1)},
			want: []string{
				"fail repository.suite [/etc/apt/sources.list.d/zextras.list:1]: the Carbonio repository at /etc/apt/sources.list.d/zextras.list:1 is set to the suite",
			},
		},
		"tabs, a key elsewhere and another suite": {
			files: map[string]string{
				zextrasList:                    "deb\t[signed-by=/etc/apt/keyrings/zextras.gpg]\thttps://repo.zextras.io/release/ubuntu\tfocal\tmain\n",
				"etc/apt/keyrings/zextras.gpg": binary,
			},
			want: []string{
				"fail repository.suite [/etc/apt/sources.list.d/zextras.list:1]: the Carbonio repository at /etc/apt/sources.list.d/zextras.list:1 is set to the suite",
			},
			fix: `'s%(repo\.zextras\.io/release/ubuntu\s+)focal(\s)%\1jammy\2%'`,
		},
		"a login in the URL and another suite": {
			files: map[string]string{
				zextrasList: "deb [signed-by=/usr/share/keyrings/zextras.gpg] https://me:secret@repo.zextras.io/release/ubuntu focal main\n",
			},
			// A redacted login must not end up in a remedy.
			want: []string{
				"fail repository.suite [/etc/apt/sources.list.d/zextras.list:1]: the Carbonio repository at /etc/apt/sources.list.d/zextras.list:1 is set to the suite",
			},
		},
		"another key in the stanza itself": {
			files: map[string]string{
				zextrasList: "",
				"etc/apt/sources.list.d/carbonio.sources": strings.Replace(oneStanza,
					" /usr/share/keyrings/zextras.gpg\n",
					"\n "+armourHeader+"\n .\n mQINBGc=\n -----END PGP PUBLIC KEY BLOCK-----\n", 1),
			},
			want: []string{
				"warn repository.key [/etc/apt/sources.list.d/carbonio.sources:1]: the key in the entry at " +
					"/etc/apt/sources.list.d/carbonio.sources:1 is not Zextras' documented signing key",
			},
		},
		"another architecture besides": {
			files: map[string]string{zextrasList: strings.Replace(jammyLine, "arch=amd64", "arch+=arm64", 1)},
			want:  nil,
			fix:   "",
		},
		"all but this architecture": {
			files: map[string]string{zextrasList: strings.Replace(jammyLine, "arch=amd64", "arch-=amd64", 1)},
			want: []string{"fail repository.syntax [/etc/apt/sources.list.d/zextras.list]: the entry at " +
				"/etc/apt/sources.list.d/zextras.list:1 is not for amd64"},
			fix: writesJammyLine,
		},
		"apt-pgdg-without-main": {
			files: map[string]string{pgdgList: strings.Replace(jammyPGDG, "main", "15", 1)},
			want: []string{
				"fail repository.pgdg [PostgreSQL's repository]: the entry at /etc/apt/sources.list.d/pgdg.list:1 is missing the amd64 \"main\" component",
			},
			fix: "%" + strings.TrimSpace(jammyPGDG) + ` 15\1%'` + scriptRunsOn("/etc/apt/sources.list.d/pgdg.list"),
		},
		"PGDG that apt does not understand": {
			files: map[string]string{pgdgList: strings.Replace(jammyPGDG, "] ", "]", 1)},
			want: []string{
				"fail repository.syntax [/etc/apt/sources.list.d/pgdg.list]: " +
					"at line 1 of /etc/apt/sources.list.d/pgdg.list, a space is missing",
				"fail repository.pgdg [PostgreSQL's repository]: the entry at /etc/apt/sources.list.d/pgdg.list:1 cannot be used because a space is missing",
			},
			fix: "%" + strings.TrimSpace(jammyPGDG),
		},
		"a fingerprint that apt's keyring lacks": {
			files: map[string]string{
				zextrasList: strings.Replace(jammyLine, "/usr/share/keyrings/zextras.gpg",
					"5DC7680BC4378C471A7FA80F52FD40243E584A21", 1),
			},
			want: []string{
				"fail repository.key [/etc/apt/sources.list.d/zextras.list:1]: the entry at " +
					"/etc/apt/sources.list.d/zextras.list:1 specifies a key fingerprint",
			},
			fix: "%signed-by=/usr/share/keyrings/zextras.gpg",
		},
		"a fingerprint that it has": {
			files: map[string]string{
				zextrasList: strings.Replace(jammyLine, "/usr/share/keyrings/zextras.gpg",
					"5DC7680BC4378C471A7FA80F52FD40243E584A21", 1),
				"etc/apt/trusted.gpg.d/zextras.gpg": binary,
			},
			want: nil,
			fix:  "",
		},
		"names that apt does not read": {
			files: map[string]string{
				"etc/apt/sources.list.d/.hidden.list":     "x",
				"etc/apt/sources.list.d/a b.list":         "x",
				"etc/apt/sources.list.d/docker.list.save": "x",
			},
			want: nil,
			fix:  "",
		},
		"a name with a colon": {
			files: map[string]string{"etc/apt/sources.list.d/a:b.list": "x"},
			want: []string{"fail repository.syntax [/etc/apt/sources.list.d/a:b.list]: " +
				"at line 1 of /etc/apt/sources.list.d/a:b.list,"},
			fix: "/! s/^/# /'" + scriptRunsOn("/etc/apt/sources.list.d/a:b.list"),
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{
				"etc/apt/sources.list":            "deb http://archive.ubuntu.com/ubuntu jammy main\n",
				zextrasList:                       jammyLine,
				pgdgList:                          jammyPGDG,
				"usr/share/keyrings/zextras.gpg":  binary,
				"usr/share/keyrings/postgres.gpg": binary,
			}

			maps.Copy(files, test.files)
			applyRemediesUntilClean(t, files)

			problems := problemFindings(t, jammy, checks.Host{
				Files:   checkstest.FakeFiles(files),
				Run:     checkstest.FakeCommands(nil),
				Machine: checkstest.FakeMachine{},
			})

			require.Len(t, problems, len(test.want), "%s", checkstest.RenderFindings(problems))

			for i, f := range problems {
				require.Contains(t, string(f.Status)+" "+f.Check.ID+" ["+f.Target+"]: "+f.Message.String(),
					test.want[i])

				if i == 0 && test.fix != "" {
					remedy := f.Remedy.ForVantage(f.Vantage).String()
					require.Contains(t, paste.Unwrap(remedy), test.fix)
					require.Contains(t, remedy, ".\n# on db1.example.com\n")
				}
			}
		})
	}
}

// scriptRunsOn returns the text that follows a sed script in a remedy, if the script is for the given file.
func scriptRunsOn(file string) string { return " &&\nif ! sed -E \"$script\" " + file + " " }

// applyRemediesUntilClean runs the remedies on the files until no problem is left.
func applyRemediesUntilClean(t *testing.T, files map[string]string) {
	t.Helper()

	disk := checkstest.NewDisk(t, files)

	var problems []checks.Finding
	for range 4 { // One round is not enough, because apt reads no list until all are valid.
		problems = problemFindings(t, jammy, checks.Host{
			Files:   disk.Files(),
			Run:     checkstest.FakeCommands(nil),
			Machine: checkstest.FakeMachine{},
		})

		for _, finding := range problems {
			require.NotRegexp(t, `sed [^']*'[1-9]`, finding.Remedy.String(), "a line is named by its number")

			pasteRemedy(t, disk, finding.Remedy)
		}
	}

	require.Empty(t, checkstest.RenderFindings(problems))
}

var (
	jammy = checks.OS{ID: "ubuntu", Version: "22.04", Codename: "jammy"}
	rhel9 = checks.OS{ID: "rhel", Version: "9.4"}
)

// problemFindings returns the host's findings that neither pass nor are skipped.
func problemFindings(t *testing.T, os checks.OS, host checks.Host) []checks.Finding {
	t.Helper()
	return slices.DeleteFunc(checkstest.ObserveAndJudge(t, configurationModule, singleNodeScope(os), host),
		func(f checks.Finding) bool {
			return f.Status == checks.Pass || f.Status == checks.Skip
		})
}

// If apt is installed, its verdict overrides that of our parser,
// both when it accepts a list and when it rejects one.
func TestAptOverridesOurParser(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		zextrasList:                       jammyLine,
		pgdgList:                          jammyPGDG,
		"usr/share/keyrings/zextras.gpg":  binary,
		"usr/share/keyrings/postgres.gpg": binary,
	})

	run := func(output string, code int) checks.Command {
		return func(_ context.Context, name string, args ...string) (string, error) {
			require.Equal(t, []string{"sh", "-c", "exec apt-get update --print-uris 2>&1"},
				append([]string{name}, args...), "nothing else is run")
			if code != 0 {
				return output, &checks.ExitError{Name: name, Code: code}
			}
			return output, nil
		}
	}

	findingsFor := func(output string, code int) []checks.Finding {
		return problemFindings(t, jammy,
			checks.Host{Files: files, Run: run(output, code), Machine: checkstest.FakeMachine{}})
	}

	const indexes = "'https://repo.zextras.io/release/ubuntu/dists/jammy/InRelease' x 0 \n" +
		"'https://repo.zextras.io/release/ubuntu/dists/jammy/main/binary-amd64/Packages.xz' x 0 \n" +
		"'https://apt.postgresql.org/pub/repos/apt/dists/jammy-pgdg/main/binary-amd64/Packages.xz' x 0 \n"

	require.Empty(t, findingsFor(indexes, 0))
	require.Empty(t, findingsFor("", 127), "apt is not installed")
	require.Empty(t, findingsFor("E: Could not open lock file /var/lib/apt/lists/lock\n", 100),
		"the error is not about the source lists")

	problems := findingsFor(indexes[:strings.LastIndex(indexes, "'https")], 0)
	require.Len(t, problems, 2, "apt reads other directories")
	require.Equal(t, "PostgreSQL's repository", problems[1].Target)

	problems = findingsFor("E: Malformed entry 7 in list file /etc/apt/sources.list.d/zextras.list (a new rule)\n"+
		"E: The list of sources could not be read.\n", 100)
	require.Len(t, problems, 1)
	require.Equal(t, syntaxCheck, problems[0].Check)
	require.Equal(t, "Malformed entry 7 in list file /etc/apt/sources.list.d/zextras.list (a new rule)",
		problems[0].Evidence["apt"].String())

	problems = findingsFor("E: Type 'x' is not known on line 1 in source list /etc/apt/sources.list.d/other.list\n"+
		"E: Conflicting values set for option Signed-By regarding source https://me:secret@h/ x: a != b\n", 100)
	require.Len(t, problems, 2)
	require.Equal(t, "/etc/apt/sources.list.d/other.list", problems[0].Target)
	require.NotContains(t, checkstest.RenderFindings(problems), "secret")

	files[zextrasList].Data = []byte("deb [arch=amd64 new] https://repo.zextras.io/release/ubuntu jammy main\n")
	require.Len(t, findingsFor("", 127), 1)

	problems = findingsFor(indexes, 0)
	require.Len(t, problems, 1)
	require.Equal(t, checks.Unknown, problems[0].Status, "a newer apt may accept more")
}

// A list that the current user cannot read is unknown, because it may stop apt when root runs it.
func TestUnreadableListIsUnknown(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		zextrasList:                          jammyLine,
		pgdgList:                             jammyPGDG,
		"usr/share/keyrings/zextras.gpg":     binary,
		"usr/share/keyrings/postgres.gpg":    binary,
		"etc/apt/sources.list.d/vendor.list": "x",
	})

	problems := problemFindings(t, jammy, checks.Host{
		Files: checkstest.DenyingFS{
			MapFS: files,
			Shut:  func(name string) bool { return name == "etc/apt/sources.list.d/vendor.list" },
		},
		Run:     checkstest.FakeCommands(nil),
		Machine: checkstest.FakeMachine{User: 1000},
	})

	require.Equal(t, syntaxCheck, problems[0].Check)
	require.Equal(t, checks.Unknown, problems[0].Status)
	require.Equal(t, "/etc/apt/sources.list.d/vendor.list", problems[0].Target)
}

// The answer of dnf's library overrides that of our parser, and has dnf's variables expanded.
func TestDNFOverridesOurParser(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		"etc/yum.repos.d/zextras.repo": "[zextras]\nname=x\n" +
			"baseurl=https://repo.zextras.io/$channel/rhel9\n" +
			"enabled=1\n" +
			"repo_gpgcheck=1\n" +
			"gpgkey=https://k\n",
		"etc/dnf/modules.d/postgresql.module": "[postgresql]\nstate=disabled\n",
	})

	repos := []dnfRepo{
		{
			ID:               "zextras",
			Path:             "/etc/yum.repos.d/zextras.repo",
			URLs:             []string{"https://u:secret@repo.zextras.io/rc/rhel9", ""},
			Enabled:          true,
			ChecksSignatures: true,
			Keys:             []string{"https://k"},
		},
	}

	findingsFor := func() string {
		output, err := json.Marshal(dnfScriptOutput{Repos: repos})
		require.NoError(t, err)

		return checkstest.RenderFindings(problemFindings(t, rhel9, checks.Host{
			Files:   files,
			Machine: checkstest.FakeMachine{},
			Run: func(_ context.Context, name string, args ...string) (string, error) {
				if name != "/usr/libexec/platform-python" || len(args) < 3 || args[0] != "-I" {
					return "", os.ErrNotExist
				}
				return string(output), nil
			},
		}))
	}

	require.Contains(t, findingsFor(), "the Carbonio repository at /etc/yum.repos.d/zextras.repo:1 is set to the RC channel, "+
		"which is not suitable for production")
	require.NotContains(t, findingsFor(), "secret")

	repos[0].Enabled = false
	require.Contains(t, findingsFor(), " contains only comments")

	repos = nil
	require.Contains(t, findingsFor(), "is configured to read other files")
}

// On RHEL, every remedy uses dnf and not apt.
func TestRemediesFollowTheFamily(t *testing.T) {
	const manual = "[zextras]\nname=zextras\n" +
		"baseurl=https://repo.zextras.io/release/rhel9\n" +
		"enabled=1\n" +
		"repo_gpgcheck=1\n" +
		"gpgcheck=0\n" +
		"gpgkey=https://repo.zextras.io/repomd.xml.key\n"

	texts := []string{
		"",
		"#",
		"x\n",
		"[zextras\n",
		strings.Replace(manual, "enabled=1", "enabled=0", 1),
		strings.Replace(manual, "release", "rc", 1),
		strings.Replace(manual, "rhel9", "rhel8", 1),
		manual + strings.Replace(strings.Replace(manual, "release", "rc", 1), "[zextras]", "[rc]", 1),
		strings.Replace(manual, "gpgkey=https://repo.zextras.io/repomd.xml.key\n", "", 1),
		strings.Replace(manual, "gpgkey=https://repo.zextras.io/repomd.xml.key", "gpgkey=file:///etc/pki/it's", 1),
		strings.Replace(manual, "baseurl=", "baseurl ", 1),
		manual,
	}

	for _, text := range texts {
		problems := problemFindings(t, rhel9, checks.Host{
			Files:   checkstest.FakeFiles(map[string]string{"etc/yum.repos.d/zextras.repo": text}),
			Run:     checkstest.FakeCommands(nil),
			Machine: checkstest.FakeMachine{},
		})

		require.NotEmpty(t, problems) // The files do not configure the PostgreSQL repository.

		for _, finding := range problems {
			remedy := finding.Remedy
			if len(remedy) == 0 {
				remedy = finding.Check.Remedy
			}
			require.NotRegexp(t, `(?m)^[^#]*(\bapt\b|dearmor|sources\.list)`, remedy.String(), "%s of %q",
				finding.Check.ID, text)
		}
	}
}

// An unobserved node in the inventory makes the channel comparison unknown, unless only one node was observed.
func TestUnobservedNodes(t *testing.T) {
	files := checkstest.FakeFiles(map[string]string{
		zextrasList:                       jammyLine,
		pgdgList:                          jammyPGDG,
		"usr/share/keyrings/zextras.gpg":  binary,
		"usr/share/keyrings/postgres.gpg": binary,
	})

	scope := checkstest.Scope(checkstest.Node("db1.example.com", "10.0.0.1", platform.ComponentDatabase),
		checkstest.Node("db2.example.com", "10.0.0.2", platform.ComponentMailstore),
		checkstest.Node("db3.example.com", "10.0.0.3", platform.ComponentProxy))

	var all []checks.Observation
	scope.Vantages = nil

	for _, n := range scope.Topology.Nodes {
		scope.Vantages = append(scope.Vantages, checks.Vantage{
			Node:    n.Name,
			Phase:   checks.Preinstall,
			Release: platform.Release26_6,
			OS:      jammy,
		})

		singleNode := checks.Scope{
			Topology: scope.Topology,
			Release:  platform.Release26_6,
			Vantages: scope.Vantages[len(scope.Vantages)-1:],
		}

		all = append(all,
			checkstest.Observe(t, configurationModule, singleNode, checks.Host{
				Files:   files,
				Run:     checkstest.FakeCommands(nil),
				Machine: checkstest.FakeMachine{},
			})...)
	}

	verdict := func(n int) string {
		partialScope := scope
		partialScope.Vantages = scope.Vantages[:n]
		findings, _ := judge(partialScope, checks.NewObservations(all[:n]))

		for _, finding := range findings {
			if finding.Target == "all nodes" {
				return string(finding.Status) + " " + finding.Evidence["unseen"].String()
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
	units := []string{
		"x\n",
		"[",
		"#",
		"[#",
		"deb [a=b",
		"deb a b c\n",
		"Types: deb\nURIs: a:\nSuites: b\nComponents: c\n\n",
		"a:b\n",
		"\n",
		"a\n\n",
		"[a]\n",
		" x\n",
		"[a]\nb=c\n d\n",
		"Types: deb\nURIs: " + strings.Repeat("a: ", 2000) + "\nSuites: " + strings.Repeat("b ", 2000) +
			"\nComponents: c\n\n",
	}

	for _, unit := range units {
		for _, p := range []string{"/x.list", "/x.sources", "/x.repo"} {
			text := strings.Repeat(unit, checks.MaxFileSize/8/len(unit))
			if p == "/x.repo" {
				text = "[z]\na=b\n" + text
			}

			files := []sourceFile{{Path: p, Text: text}}
			require.LessOrEqual(t, len(append(parseAptLists(files), parseRepoFiles(files)...)), 2*maxEntriesPerFile+2,
				"%.20q", unit)
		}
	}
}

func FuzzLists(f *testing.F) {
	f.Add(jammyLine, oneStanza, "[a]\nb=c\n d\n")
	f.Add("\ufeff"+"deb [a=\"b] c\" d]e%20\x00", "a\n\n:\n b\r\n\r\nTypes:", "[x\n[]\n[y] z\n =\n")

	f.Fuzz(func(t *testing.T, list, stanzas, repo string) {
		for _, entry := range append(parseAptLists([]sourceFile{
			{Path: "/x.list", Text: list},
			{Path: "/x.sources", Text: stanzas},
		}), parseRepoFiles([]sourceFile{{Path: "/x.repo", Text: repo}})...) {
			require.Positive(t, entry.Line)
			require.NotContains(t, entry.Problem.describe("w"), "%!")

			_, known := problemDescriptions[entry.Problem]
			require.True(t, known || entry.Problem == "", "%q", entry.Problem)
		}

		if fixed := repairAptListLine(list); fixed != "" {
			require.Empty(t, parseAptListLine(fixed).Problem)
		}
	})
}
