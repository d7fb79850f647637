package hosts

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/paste"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

func coreScope() checks.Scope {
	return checks.Scope{
		Topology: platform.Topology{Nodes: []platform.Node{
			{Name: "core.example.com"},
			{Name: "mbox1.example.com", Components: []platform.Component{platform.ComponentMailstore}},
		}},
		Release:  platform.Release26_6,
		Vantages: []checks.Vantage{{Node: "core.example.com", Phase: checks.Preinstall}},
	}
}

func coreMachine() checkstest.FakeMachine {
	return checkstest.FakeMachine{
		Name: "core.example.com",
		Links: []checks.Interface{
			{
				Name:      "lo",
				Loopback:  true,
				Addresses: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/8"), netip.MustParsePrefix("10.9.9.9/32")},
			},
			{Name: "eth0", Addresses: []netip.Prefix{netip.MustParsePrefix("10.0.0.1/24")}},
		},
	}
}

// Other subjects refer to these checks through package checks, so the IDs must match.
func TestRefsMatchCheckIDs(t *testing.T) {
	require.Equal(t, checks.HostsEntryRef("core.example.com"), nodeEntriesCheck.Ref("core.example.com"))
	require.Equal(t, checks.HostsSelfRef("core.example.com"), ownHostnameCheck.Ref("core.example.com"))
}

func TestNoObservationsGiveNoFindings(t *testing.T) { require.Empty(t, judgeAndValidate(t, nil)) }

func TestObserve(t *testing.T) {
	const text = "127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.2 mbox1.example.com mbox1\n"
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/hosts": text}), Machine: coreMachine()}

	observations := checkstest.Observe(t, Module, coreScope(), host)
	require.Len(t, observations, 5)
	require.JSONEq(t,
		`{"text":"127.0.0.1 localhost\n10.0.0.1 core.example.com core\n10.0.0.2 mbox1.example.com mbox1\n"}`,
		string(observations[0].Data))
	require.JSONEq(t, `{"hostname":"core.example.com","addresses":["10.0.0.1"]}`, string(observations[1].Data),
		"loopback addresses do not count")

	for _, finding := range judgeAndValidate(t, observations) {
		require.Contains(t, []checks.Status{checks.Pass, checks.Skip}, finding.Status, "%+v", finding)
	}
}

func FuzzOrder(f *testing.F) {
	ss := []string{
		"hosts: files dns\n",
		"hosts: dns [!UNAVAIL=return NOTFOUND=continue] files",
		"hosts:[",
		"passwd: x [y=z]",
		"hosts: files [SUCCESS=merge] dns # x",
	}

	for _, s := range ss {
		f.Add(s)
	}

	f.Fuzz(func(t *testing.T, text string) {
		order := parseNsswitch(text)
		require.LessOrEqual(t, len(order.Services), maxNSSServices)

		for _, s := range order.Services {
			require.NotContains(t, s.Name, "\n")
			for _, r := range s.ReturnsOn {
				require.Contains(t, nssStatuses, r)
			}
		}

		require.NotContains(t, order.describe(), "\n")
	})
}

func TestObserveUnreadableInput(t *testing.T) {
	deniedMachine := checkstest.FakeMachine{Err: errors.New("no such luck")}

	tests := map[string]struct {
		host       checks.Host
		errorLike  string
		wantSyntax checks.Status
	}{
		"no file": {host: checks.Host{Files: fstest.MapFS{}, Machine: coreMachine()}, wantSyntax: checks.Fail},
		"a directory": {
			host:       checks.Host{Files: fstest.MapFS{"etc/hosts": {Mode: fs.ModeDir}}, Machine: coreMachine()},
			errorLike:  "not a regular file",
			wantSyntax: checks.Unknown,
		},
		"a pipe": {
			host:       checks.Host{Files: fstest.MapFS{"etc/hosts": {Mode: fs.ModeNamedPipe}}, Machine: coreMachine()},
			errorLike:  "not a regular file",
			wantSyntax: checks.Unknown,
		},
		"no interfaces": {
			host: checks.Host{
				Files:   checkstest.FakeFiles(map[string]string{"etc/hosts": "10.0.0.1 core.example.com"}),
				Machine: deniedMachine,
			},
			errorLike:  "no such luck",
			wantSyntax: checks.Pass,
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			observations := checkstest.Observe(t, Module, coreScope(), test.host)
			probeErr := checks.ProbeError{}
			for _, o := range observations[:2] {
				probeErr = *cmp.Or(o.Unseen, &probeErr)
			}

			require.Contains(t, probeErr.String(), test.errorLike)

			for _, finding := range judgeAndValidate(t, observations) {
				if finding.Check == syntaxCheck {
					require.Equal(t, test.wantSyntax, finding.Status)
				}
				if finding.Check == ownHostnameCheck {
					require.NotEqual(t, checks.Pass, finding.Status, "the node's addresses are unknown")
				}
			}
		})
	}
}

func TestNewEntry(t *testing.T) {
	file := nodeHostsFile{hostsIndex: newHostsIndex("", nodeNameIndex{})}
	a := netip.MustParseAddr("10.0.0.1")
	tests := map[string][]string{
		"10.0.0.1 core.example.com core":      {"core.example.com"},
		"10.0.0.1 core.example.com core mail": {"core", "mail", "core.example.com"},
		"10.0.0.1 core":                       {"core"},
	}

	for want, names := range tests {
		require.Equal(t, want, file.newEntry(a, names...).String())
	}

	require.Equal(t, "ADDRESS core.example.com core", file.newEntry(netip.Addr{}, "core.example.com").String())
}

// Remedies are pasted into a root shell, so names from /etc/hosts must not inject commands.
func TestHostileNamesStayOutOfCommands(t *testing.T) {
	const text = "x';reboot;' 10.0.0.2\n" +
		"core.example.com$(reboot) 10.0.0.1\n" +
		"10.0.0.1 `reboot` core.example.com\n" +
		"127.0.0.1 core.example.com $(reboot) localhost\n"

	for _, finding := range judgeAndValidate(t, coreObservations(t, text)) {
		require.NotContains(t, finding.Remedy.String(), "reboot")
	}
}

func TestABrokenFileIsOneMistake(t *testing.T)          { requireBoundedFindings(t, 1000) }
func TestSlowALargeBrokenFileIsOneMistake(t *testing.T) { requireBoundedFindings(t, 20_000) }

func requireBoundedFindings(t *testing.T, size int) {
	var b strings.Builder
	for i := range size {
		fmt.Fprintf(&b, "what%d\nlocalhost localhost\n10.0.0.%d name\nfe80::%x name\n", i, i%256, i%65536)
	}

	fmt.Fprintln(&b, "core.example.com 10.0.0.1")
	b.WriteString("10.0.0.1 x")

	for i := range 5 * size {
		fmt.Fprintf(&b, " n%d", i)
	}

	b.WriteString(" core.example.com mbox1.example.com\n")

	findings := judgeAndValidate(t, coreObservations(t, b.String()))
	require.Less(t, len(findings), 4*maxFindingsPerCheck+10)

	for _, finding := range findings {
		require.Less(t, len(checkstest.RenderFindings([]checks.Finding{finding})), 4096)
		if finding.Check == syntaxCheck && finding.Status == checks.Fail {
			return
		}
	}

	t.Fatal("the line that matters is lost among those that do not")
}

// The expected counts are those that grep -P gives for the playbook's pattern.
func TestLocalhostIsCountedAsThePlaybookDoes(t *testing.T) {
	tests := map[string]int{
		"127.0.0.1 localhost":                                   1,
		"127.0.0.1\tlocalhost\n::1 ip6-localhost":               1,
		"127.0.0.1 localhost\n#::1 localhost":                   1,
		"127.0.0.1 localhost\n  # localhost":                    1,
		"127.0.0.1 localhost\n10.0.0.1 core # not localhost":    2,
		"127.0.0.1 localhost.localdomain localhost4":            0,
		"127.0.0.1 localhost\n::1 localhost6 localhost":         2,
		"127.0.0.1 localhost\r\n127.0.1.1 core localhost core2": 2,
	}

	for text, lines := range tests {
		count := 0
		for _, line := range platform.ParseHosts(text) {
			if playbookLocalhostPattern.MatchString(line.Raw) {
				count++
			}
		}

		require.Equal(t, lines, count, "%q", text)
	}
}

func FuzzJudge(f *testing.F) {
	ss := []string{
		"127.0.0.1 localhost\n10.0.0.1 core.example.com core\n",
		"core.example.com 10.0.0.1",
		"\ufeff::1 localhost # x\r\n",
		"127.0.1.1 core.example.com",
		"10.0.0.1",
		"fe80::1%eth0 core.example.com",
		"0.0.0.0 a\n0.0.0.0 b",
		"10.0.0.1 core.example.com mbox1.example.com",
	}

	for _, s := range ss {
		f.Add(s)
	}

	safePattern := regexp.MustCompile(`^[A-Za-z0-9.:_= /'"%\\$+>!()^|,#*&;?={}\[\]\n-]*$`)

	f.Fuzz(func(t *testing.T, text string) {
		targets := map[string]bool{}
		for _, findings := range judgeAndValidate(t, coreObservations(t, text)) {
			key := findings.Check.ID + " " + findings.Target + " " + findings.Vantage
			require.False(t, targets[key], "%s is listed twice", key)

			targets[key] = true
			for _, step := range findings.Remedy {
				require.NotContains(t, step.Run, addressPlaceholder)
				require.NotContains(t, strings.NewReplacer("case $(cut ", "", "new=$(mktemp)", "").Replace(paste.Unwrap(step.Run)), "$(")
				require.Regexp(t, safePattern, step.Run)
			}
		}
	})
}

// judgeAndValidate returns the findings for the observations, after checking that they are well formed.
func judgeAndValidate(t *testing.T, observations []checks.Observation) []checks.Finding {
	t.Helper()
	findings, clusters := checkstest.RunJudge(Module, coreScope(), observations)
	checkstest.RequireValidFindings(t, Module, findings, clusters)
	return findings
}

func coreObservations(t *testing.T, text string) []checks.Observation {
	t.Helper()

	data, err := json.Marshal(hostsFileData{Text: text})
	require.NoError(t, err)

	return []checks.Observation{
		{
			Subject: "hosts",
			Kind:    "file",
			Target:  checks.Target[json.RawMessage]{Name: hostsPath},
			Vantage: "core.example.com",
			Data:    data,
		},
		{
			Subject: "hosts",
			Kind:    "machine",
			Target:  checks.Target[json.RawMessage]{Name: "core.example.com"},
			Vantage: "core.example.com",
			Data:    json.RawMessage(`{"hostname":"core.example.com","addresses":["10.0.0.1"]}`),
		},
	}
}
