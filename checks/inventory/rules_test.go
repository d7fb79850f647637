package inventory

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

const (
	singleServerInventory = "standard-single-26.6"
	redundantInventory    = "healthy-rur-26.6"
)

// A ruleCase is a healthy inventory with a small change, and the problems that the change must cause.
type ruleCase struct {
	// base names the inventory in testdata. Its first line supplies the default release and phase.
	base string
	// replace holds pairs of old and new text.
	replace []string
	// extra is appended to the inventory.
	extra            string
	release, upgrade string
	phase            checks.Phase
	// want holds the beginning of each problem's line: its status, check, target and message.
	want []string
}

func (c ruleCase) scope(t *testing.T) checks.Scope {
	t.Helper()

	file := "testdata/" + c.base + ".ini"
	content, err := os.ReadFile(file)
	require.NoError(t, err)

	edited := strings.NewReplacer(c.replace...).Replace(string(content)) + c.extra
	inventory, err := platform.ParseInventory("inventory", strings.NewReader(edited))
	require.NoError(t, err)

	scope := scopeFromInventoryFile(t, file)
	scope.Topology = inventory.Topology()
	scope.Vantages[0].Phase = cmp.Or(c.phase, scope.Vantages[0].Phase)

	if c.release != "" {
		scope.Release, err = platform.ParseRelease(c.release)
		require.NoError(t, err)
	}

	if c.upgrade != "" {
		scope.Upgrade, err = platform.ParseRelease(c.upgrade)
		require.NoError(t, err)
	}

	return scope
}

// problemsIn returns the findings for the scope that neither pass nor are skipped.
func problemsIn(t *testing.T, scope checks.Scope) []checks.Finding {
	t.Helper()
	findings := checkstest.ObserveAndJudge(t, Module, scope, hostWithSecretFiles(secretFileSuffixes...))
	return slices.DeleteFunc(findings, func(f checks.Finding) bool {
		return f.Status == checks.Pass || f.Status == checks.Skip
	})
}

// requireProblems requires one problem for each wanted line, in order, and no others.
func requireProblems(t *testing.T, scope checks.Scope, want ...string) []checks.Finding {
	t.Helper()

	problems := problemsIn(t, scope)
	require.Len(t, problems, len(want), checkstest.RenderFindings(problems))

	for i, problem := range problems {
		line := string(problem.Status) + " " + problem.Check.ID + " " + problem.Target + ": " + problem.Message.String()
		require.True(t, strings.HasPrefix(line, want[i]), "got  %s\nwant %s", line, want[i])
	}

	return problems
}

func TestGroupRules(t *testing.T) {
	const (
		chats = "[workStreamServers]\nsrv1.example.com\n"
		video = "srv1.example.com public_ip_address=8.9.10.11\n"
	)

	runRuleCases(t, map[string]ruleCase{
		"before 25.3 the Chats group is optional, even with a video server": {
			base: singleServerInventory, release: "24.12", replace: []string{chats, ""},
		},
		"before 25.3 the other groups are required": {
			base: singleServerInventory, release: "24.12", replace: []string{"[docsServers]\nsrv1.example.com\n", ""},
			want: []string{"fail inventory.groups [docsServers]"},
		},
		"since 25.3 the Chats group is required": {
			base: singleServerInventory, release: "25.3", replace: []string{chats, "", video, ""},
			want: []string{"fail inventory.groups [workStreamServers]"},
		},
		"before 25.9 a missing ZooKeeper group is reported only as missing servers": {
			base: redundantInventory, release: "25.6", replace: []string{"[zookeeper_servers]\n", ""},
			want: []string{"fail inventory.brokers [zookeeper_servers]"},
		},
		"a missing Kafka group is reported only as missing brokers": {
			base: redundantInventory, replace: []string{"[kafka]", "[spare]"},
			want: []string{"warn inventory.brokers [kafka]"},
		},
		"a custom group with the longest examined name is reported": {
			base:    singleServerInventory,
			release: "26.3",
			extra:   "[" + strings.Repeat("g", 64) + "]\nsrv2.example.com\n",
			want:    []string{"warn inventory.groups [ggg"},
		},
		"a custom group with a longer name is ignored": {
			base:    singleServerInventory,
			release: "26.3",
			extra:   "[" + strings.Repeat("g", 65) + "]\nsrv2.example.com\n",
		},
	})
}

func TestSizeRules(t *testing.T) {
	syslogOnSrv1 := []string{"[syslogServer]", "[syslogServer]\nsrv1.example.com"}
	connectorOn := func(host string) []string {
		return []string{"[dbsConnectorServers]", "[dbsConnectorServers]\n" + host}
	}

	runRuleCases(t, map[string]ruleCase{
		"before 26.6 a single server may be the syslog server": {
			base: singleServerInventory, release: "26.3", replace: syslogOnSrv1,
		},
		"an installed single server may be the syslog server": {
			base: singleServerInventory, phase: checks.Health, replace: syslogOnSrv1,
		},
		"a single server that is listed in two spellings is reported once as a syslog server": {
			base:    singleServerInventory,
			replace: []string{"[syslogServer]", "[syslogServer]\nsrv1.example.com\nSRV1.example.com"},
			want:    []string{"fail inventory.sizes [syslogServer]", "fail inventory.hosts SRV1.example.com"},
		},
		"before 24.12 connectors are allowed only on a single server": {
			base: singleServerInventory, release: "24.9", replace: connectorOn("srv2.example.com"),
			want: []string{"fail inventory.sizes [dbsConnectorServers]"},
		},
		"an installed standard platform may have connectors anywhere": {
			base: singleServerInventory, phase: checks.Health, replace: connectorOn("srv2.example.com"),
		},
		"a single LDAP master on a redundant platform is reported only as a wrong size": {
			base: redundantInventory, replace: []string{"srv3.example.com ldap_role=mmr\n", ""},
			want: []string{"fail inventory.sizes [masterDirectoryServers]"},
		},
		"a single Chats node on a redundant platform warns": {
			base:    redundantInventory,
			replace: []string{"[workStreamServers]\nsrv10.example.com\n", "[workStreamServers]\n"},
			want:    []string{"warn inventory.redundancy"},
		},
	})
}

func TestHostRules(t *testing.T) {
	upperCase := []string{"srv1.", "Srv1."}

	runRuleCases(t, map[string]ruleCase{
		"capital letters stop an installation of 26.6": {
			base: singleServerInventory, replace: upperCase,
			want: []string{"fail inventory.hosts Srv1.example.com: Srv1.example.com contains uppercase letters"},
		},
		"capital letters stop an upgrade to 26.6": {
			base: singleServerInventory, replace: upperCase, phase: checks.Health, release: "26.3", upgrade: "26.6",
			want: []string{"fail inventory.hosts Srv1.example.com"},
		},
		"capital letters do not matter on a running platform": {
			base: singleServerInventory, replace: upperCase, phase: checks.Health,
		},
		"a short name may contain a hyphen and the letter z": {
			base: singleServerInventory, replace: []string{"srv1.example.com", "dmz-1"},
			want: []string{"fail inventory.hosts dmz-1: dmz-1 is not a fully qualified"},
		},
		"a host that is listed three times is reported once": {
			base:    singleServerInventory,
			replace: []string{"[mtaServers]\n", "[mtaServers]\nsrv1.example.com\nsrv1.example.com\n"},
			want:    []string{"warn inventory.hosts srv1.example.com in [mtaServers]"},
		},
	})
}

func TestBrokerRules(t *testing.T) {
	const zooKeepers = "[zookeeper_servers]\n" +
		"srv1.example.com zookeeper_id=1\n" +
		"srv2.example.com zookeeper_id=2\n" +
		"srv3.example.com zookeeper_id=3\n"

	runRuleCases(t, map[string]ruleCase{
		"with ZooKeeper the broker IDs may be in any order": {
			base: redundantInventory, release: "25.6",
			replace: []string{"[zookeeper_servers]\n", zooKeepers, "broker_id=1", "broker_id=7"},
		},
		"a broker ID that overflows is not a number": {
			base: redundantInventory, replace: []string{"broker_id=1", "broker_id=99999999999999999999"},
			want: []string{
				`fail inventory.brokers [kafka]: srv1.example.com has broker_id="99999999999999999999", but`,
			},
		},
	})
}

func TestBrokersAreRenumberedIfAnIDIsUnused(t *testing.T) {
	scope := ruleCase{base: redundantInventory, replace: []string{"broker_id=2", "broker_id=4"}}.scope(t)
	problems := requireProblems(t, scope, "fail inventory.brokers [kafka]")
	require.Contains(t, problems[0].Evidence["want"].String(), "srv2.example.com broker_id=2")
}

func TestValueRules(t *testing.T) {
	withAddress := func(address, want string) ruleCase {
		return ruleCase{base: singleServerInventory, replace: []string{"8.9.10.11", address}, want: []string{want}}
	}

	withVars := func(vars string, want ...string) ruleCase {
		return ruleCase{base: singleServerInventory, extra: "\n[proxyServers:vars]\n" + vars + "\n", want: want}
	}

	runRuleCases(t, map[string]ruleCase{
		"a public address that is a name":      withAddress("video.example.com", "fail inventory.values"),
		"a public address that is unspecified": withAddress("0.0.0.0", "fail inventory.values"),
		"a public address that is multicast":   withAddress("224.0.0.1", "fail inventory.values"),
		"a public address that is link-local":  withAddress("169.254.0.1", "fail inventory.values"),

		"a webmail name that is a URL": withVars("webmailHostname=https://mail.example.com",
			"fail inventory.values"),
		"a webmail name with capital letters": withVars("webmailHostname=Mail.example.com", "fail inventory.values"),
		"an invisible character in a name":    withVars("webmail\u200bHostname=mail.example.com", "warn inventory.values"),

		"a webmail name before 26.3": {
			base:    singleServerInventory,
			release: "25.12",
			extra:   "\n[proxyServers:vars]\nwebmailHostname=mail.example.com\n",
		},
		"an upgrade to 26.6 needs the public address": {
			base: singleServerInventory, phase: checks.Health, release: "26.3", upgrade: "26.6",
			replace: []string{" public_ip_address=8.9.10.11", ""},
			want:    []string{"fail inventory.values srv1.example.com public_ip_address"},
		},
	})
}

func runRuleCases(t *testing.T, cases map[string]ruleCase) {
	t.Helper()
	for name, test := range cases {
		t.Run(name, func(t *testing.T) { requireProblems(t, test.scope(t), test.want...) })
	}
}

// findGroup returns a pointer to the named group, so that a test can change the parsed inventory.
func findGroup(scope checks.Scope, name string) *platform.InventoryGroup {
	groups := scope.Topology.Inventory.Groups
	return &groups[slices.IndexFunc(groups, func(group platform.InventoryGroup) bool { return group.Name == name })]
}

func TestCommentsBelongToValuesOnlyInVarsSections(t *testing.T) {
	t.Run("a quoted host variable may contain a hash", func(t *testing.T) {
		scope := ruleCase{base: redundantInventory}.scope(t)
		host := &findGroup(scope, "postgresServers").Hosts[0]
		host.Vars = append(host.Vars, platform.InventoryVar{Key: "rack", Value: "row #3", Line: 12})
		host.Vars[0].Value = "16 #2"

		requireProblems(t, scope, "warn inventory.values inventory:12 postgres_version: postgres_version is not 16")
	})

	t.Run("a second file may be in INI format although the first is YAML", func(t *testing.T) {
		scope := ruleCase{base: redundantInventory}.scope(t)
		scope.Topology.Inventory.YAML = true

		findGroup(scope, "proxyServers").Vars = []platform.InventoryVar{
			{Key: "webmailHostname", Value: "mail.example.com # ours", File: "extra.ini", Line: 2},
		}

		requireProblems(t, scope, "fail inventory.values extra.ini:2 webmailHostname: the comment after")
	})
}

func TestAnotherFileMayListAHostAgain(t *testing.T) {
	scope := ruleCase{base: singleServerInventory}.scope(t)
	group := findGroup(scope, "mtaServers")
	group.Hosts = append(group.Hosts, platform.InventoryHost{Name: "srv1.example.com", File: "extra.ini", Line: 2})

	requireProblems(t, scope)
}

func TestByteOrderMarkIsHarmlessInYAML(t *testing.T) {
	scope := ruleCase{base: singleServerInventory}.scope(t)
	scope.Topology.Inventory.YAML = true
	scope.Topology.Inventory.BOM = true

	requireProblems(t, scope)
}

func TestMisspelledGroupIsRenamedOnlyIfThatIsSafe(t *testing.T) {
	tests := map[string]struct {
		group      string
		yaml, want bool
	}{
		"INI":             {group: "mtaServer", want: true},
		"YAML":            {group: "mtaServer", yaml: true},
		"quote in a name": {group: "mtaServer'"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			scope := ruleCase{base: singleServerInventory}.scope(t)
			scope.Topology.Inventory.YAML = test.yaml
			findGroup(scope, "mtaServers").Name = test.group

			problems := requireProblems(t, scope, "fail inventory.groups [mtaServers]",
				"fail inventory.sizes [mtaServers]")
			require.Equal(t, test.want, strings.Contains(problems[0].Remedy.String(), "sed -i"))
		})
	}
}

func TestSecretFileThatCannotBeExaminedMayExist(t *testing.T) {
	require.True(t, secretFile{StatErr: checks.ProbeError{Code: checks.CodePermissionDenied}}.mayExist())
	require.False(t, secretFile{}.mayExist())
}

func TestASingleServerNeedsNoRedundancy(t *testing.T) {
	scope := ruleCase{base: singleServerInventory}.scope(t)
	server := findGroup(scope, "mtaServers").Hosts
	scope.Topology.Inventory.Groups = append(scope.Topology.Inventory.Groups, platform.InventoryGroup{Name: "kafka", Hosts: server})

	l := newLinter(scope, checks.Inferred(""))
	l.judgeRedundancy()
	require.Len(t, l.findings, 1)
	require.Equal(t, checks.Skip, l.findings[0].Status)
}
