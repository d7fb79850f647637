package postgres

import (
	"bytes"
	"context"
	"encoding/json"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// twoDatabaseScope returns the scope of a platform with two database nodes, as seen from the node self.
func twoDatabaseScope(self string, inventory bool) checks.Scope {
	scope := checkstest.Scope(
		checkstest.Node("svc1.example.com", "10.0.0.1", platform.ComponentDatabase, platform.ComponentDirectory),
		checkstest.Node("svc2.example.com", "10.0.0.2", platform.ComponentDatabase, platform.ComponentDirectory),
		checkstest.Node("mbox1.example.com", "", platform.ComponentDBConnector, platform.ComponentMailstore),
		checkstest.Node("mta1.example.com", "", platform.ComponentMTA),
	)

	scope.Vantages[0].Node = self
	if inventory {
		scope.Topology.Inventory = &platform.Inventory{}
	}

	return scope
}

// singleObservation returns the observations of a run that made only one probe.
func singleObservation(t *testing.T, vantage, kind, node string, data any) checks.Observations {
	t.Helper()
	return checks.NewObservations([]checks.Observation{newObservation(t, vantage, kind, node, data)})
}

func newObservation(t *testing.T, vantage, kind, node string, data any) checks.Observation {
	t.Helper()

	raw, err := json.Marshal(data)
	require.NoError(t, err)

	return checks.Observation{
		Subject: Module.Name,
		Kind:    kind,
		Vantage: vantage,
		Data:    raw,
		Target:  checks.Target[json.RawMessage]{Name: node, Node: node},
	}
}

func TestTargets(t *testing.T) {
	members := []string{"member svc1.example.com 10.0.0.1:8008", "member svc2.example.com 10.0.0.2:8008"}
	const server = "server svc1.example.com 10.0.0.1:5432"
	asRoot := checks.Host{DialAsUser: func(context.Context, string, string) (net.Conn, error) { return nil, nil }}
	withSecret := checks.Host{Secret: func(platform.SecretRef) (string, error) { return "", nil }}
	withLogin := twoDatabaseScope("svc1.example.com", true)
	loginSetting.Set(withLogin.Settings,
		platform.Login{User: "carbonio_adm", Password: platform.SecretRef{File: "/root/pg"}})
	one := twoDatabaseScope("svc1.example.com", true)
	one.Topology.Nodes = one.Topology.Nodes[:1]

	tests := map[string]struct {
		scope checks.Scope
		host  checks.Host
		want  []string
	}{
		"database node": {
			scope: twoDatabaseScope("svc1.example.com", true),
			host:  checks.Host{},
			want:  append(members, server, "service svc1.example.com "),
		},
		"connector": {
			scope: twoDatabaseScope("mbox1.example.com", true),
			host:  checks.Host{},
			want:  append(members, "haproxy mbox1.example.com "),
		},
		"neither": {
			scope: twoDatabaseScope("mta1.example.com", true),
			host:  checks.Host{},
			want:  append(members, "haproxy mta1.example.com "),
		},
		"no inventory":      {scope: twoDatabaseScope("mbox1.example.com", false), host: checks.Host{}, want: members},
		"one database node": {scope: one, host: checks.Host{}, want: []string{"server svc1.example.com 127.0.0.1:5432"}},
		"root on a database node": {
			scope: twoDatabaseScope("svc1.example.com", true),
			host:  asRoot,
			want:  append(members, "sql svc1.example.com ", server, "service svc1.example.com "),
		},
		"root on a connector": {
			scope: twoDatabaseScope("mbox1.example.com", true),
			host:  asRoot,
			want:  append(members, "haproxy mbox1.example.com "),
		},
		"a login, and no secrets": {
			scope: withLogin,
			host:  checks.Host{},
			want:  append(members, server, "service svc1.example.com "),
		},
		"a login": {
			scope: withLogin,
			host:  withSecret,
			want: append(members,
				"sql svc1.example.com 10.0.0.1:5432", "sql svc2.example.com 10.0.0.2:5432",
				server, "service svc1.example.com "),
		},
	}

	for name, test := range tests {
		var got []string
		for _, probe := range Module.Probes() {
			plan, err := probe.Plan(test.scope, test.host)
			require.NoError(t, err)
			for _, p := range plan {
				// The package redundancy tests the targets of its own probes.
				if probe == standbyPort.Probe || probe == forwarding.Probe {
					continue
				}
				got = append(got, p.Kind+" "+p.Target.Name+" "+p.Target.Address)
				require.NotContains(t, string(p.Target.Ask), `"password":""`)
			}
		}

		require.ElementsMatch(t, test.want, got, name)
	}

	require.Equal(t, []int{389, 7000},
		expectedHAProxyPorts(twoDatabaseScope("mta1.example.com", true), "mta1.example.com"))
}

func TestLoginSetting(t *testing.T) {
	require.Empty(t, loginSetting.Value(twoDatabaseScope("svc1.example.com", true)))

	tests := map[string]string{
		`{"user": "carbonio_adm", "password": {"file": "/root/pg"}}`: "",
		`{}`:                            "",
		`{"user": "carbonio_adm"}`:      "logins.postgres: password: expected either env",
		`{"password": {"env": "PG"}}`:   "logins.postgres: user is missing",
		`{"user": "x", "pass": "word"}`: "unknown field",
	}

	for text, invalid := range tests {
		_, err := loginSetting.Decode(checkstest.StrictDecoder([]byte(text)))
		if invalid == "" {
			require.NoError(t, err, text)
			continue
		}
		require.ErrorContains(t, err, invalid, text)
	}
}

func TestOneDatabaseNode(t *testing.T) {
	scope := twoDatabaseScope("svc1.example.com", true)
	scope.Topology.Nodes = scope.Topology.Nodes[:1]

	findings, clusters := judgePostgres(scope, checks.NewObservations(nil))
	require.Empty(t, clusters)

	outcomes := map[*checks.Check]checks.Status{}
	for _, finding := range findings {
		outcomes[finding.Check] = finding.Status
	}

	for _, c := range allChecks {
		if c != serverCheck && c != versionCheck && c.Wants == nil { // The other checks need no Patroni.
			require.Equal(t, checks.Skip, outcomes[c], c.ID)
		}
	}

	findings, _ = judgePostgres(scope,
		singleObservation(t, "svc1.example.com", "sql", "svc1.example.com", sqlSessionData{Version: 160004}))
	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == versionCheck })
	require.Equal(t, checks.Pass, findings[i].Status)
}

func TestClusters(t *testing.T) {
	two := []string{"svc1.example.com", "svc2.example.com"}
	three := append(two, "svc3.example.com")

	tests := map[string]struct{ members, able, wantUnknown []string }{
		"well-patroni-4":           {two, two, nil},
		"replica-not-streaming":    {two, two[:1], nil},
		"two-vantages-one-cut-off": {two, two, nil}, // The leader streams to the unreachable member.
		"real-replica-killed":      {three, two, nil},
		"no-leader":                {two, nil, two},
		"nobody-responds":          {two, nil, two},
		"two-leaders":              {two, nil, two},
		"leader-silent":            {two, nil, two},
		"old-leader-hangs":         {three, nil, three},
		"replica-gone-of-two":      {two, two[:1], nil},
	}

	for name, test := range tests {
		testCase := checkstest.ReadCase(t, Module, name)
		_, clusters := judgePostgres(testCase.Scope, checks.NewObservations(testCase.Seen))
		require.Len(t, clusters, len(testCase.Scope.Vantages), name)

		for i, got := range clusters {
			want := checks.Cluster{
				Check:   failureToleranceCheck,
				Vantage: testCase.Scope.Vantages[i].Node,
				Service: "PostgreSQL",
				Members: test.members,
				Able:    test.able,
				Unseen:  test.wantUnknown,
				Needs:   1,
				Rests:   []string{"mesh"},
			}
			want.Requires = failoverRequirements(want.Vantage, want.Members)

			require.Equal(t, want.Members, got.Members, name)
			require.ElementsMatch(t, want.Able, got.Able, name)
			require.ElementsMatch(t, want.Unseen, got.Unseen, name)

			if len(test.able) > 0 {
				want.Leader = test.able[0]
			}

			got.Able = nil
			got.Unseen = nil
			got.Statuses = nil // The recorded cases compare them.
			want.Able = nil
			want.Unseen = nil

			require.Equal(t, want, got, name)
		}
	}
}

// editedCase reads a recorded case and replaces strings in its data. pairs alternates old and new strings.
func editedCase(t *testing.T, name string, pairs ...string) checkstest.Case {
	t.Helper()
	testCase := checkstest.ReadCase(t, Module, name)
	for i, o := range testCase.Seen {
		testCase.Seen[i].Data = []byte(strings.NewReplacer(pairs...).Replace(string(o.Data)))
	}
	return testCase
}

const loopbackAPIFragment = `"api_url": "http://127.0.0.1:8008/patroni", "host"`

// Failsafe mode keeps the leader working without Consul only if the leader can reach every other member.
func TestFailsafeMode(t *testing.T) {
	tests := map[string]struct {
		host             string
		colocated        platform.Component
		wantDependencies string
	}{
		"on nodes of their own": {`"host"`, platform.ComponentDirectory, "PostgreSQL failover"},
		"on mesh servers":       {`"host"`, platform.ComponentMesh, "PostgreSQL"},
		"advertising loopback":  {loopbackAPIFragment, platform.ComponentDirectory, "PostgreSQL"},
	}

	for name, test := range tests {
		testCase := editedCase(t, "synchronous", `"ttl"`, `"failsafe_mode": true, "ttl"`, `"host"`, test.host)
		for i, n := range testCase.Scope.Topology.Nodes {
			if n.Has(platform.ComponentDatabase) {
				testCase.Scope.Topology.Nodes[i].Components = []platform.Component{
					platform.ComponentDatabase, test.colocated,
				}
			}
		}

		_, clusters := judgePostgres(testCase.Scope, checks.NewObservations(testCase.Seen))
		i := slices.IndexFunc(clusters, func(c checks.Cluster) bool { return len(c.Rests) > 0 })
		require.Equal(t, test.wantDependencies, clusters[i].Service, name)
	}
}

func TestSwitchoverOnLoopback(t *testing.T) {
	c := editedCase(t, "pending", `"host"`, loopbackAPIFragment)
	findings, _ := judgePostgres(c.Scope, checks.NewObservations(c.Seen))
	require.Contains(t, checkstest.RenderFindings(findings), "but it will fail")
}

// The leader's own replication state decides whether writes wait, even if the DCS disagrees.
func TestWritesWait(t *testing.T) {
	for _, name := range []string{"synchronous-strict", "synchronous-strict-without-standby"} {
		for state, want := range map[string]bool{"sync": false, "quorum": false, "async": true} {
			c := editedCase(t, name, `"application_name"`, `"sync_state": "`+state+`", "application_name"`)
			findings, _ := judgePostgres(c.Scope, checks.NewObservations(c.Seen))
			require.Equal(t, want, slices.ContainsFunc(findings, func(f checks.Finding) bool { return f.Stopped }),
				"%s: %s", name, state)
		}
	}
}

// An unreachable member can take over only if the leader lists it with little lag and without excluding tags.
func TestSeenThroughTheLeader(t *testing.T) {
	const silent = `{"contact":{"state":"silent"}}`

	tests := map[string]struct {
		lag, contact string
		want         checks.Status
	}{
		"close behind": {`"lag": 0`, silent, checks.Pass},
		"unplanned": {
			`"lag": 0, "tags": {"clonefrom": true, "nofailover": false, "failover_priority": 0}`,
			silent,
			checks.Pass,
		},
		// nosync matters only in synchronous mode.
		"nosync":           {`"lag": 0, "tags": {"nosync": true}`, silent, checks.Pass},
		"far behind":       {`"lag": 2097152`, silent, checks.Unknown},
		"lag unknown":      {`"lag": "unknown"`, silent, checks.Unknown},
		"nofailover":       {`"lag": 0, "tags": {"nofailover": true}`, silent, checks.Fail},
		"priority 0":       {`"lag": 0, "tags": {"failover_priority": "0"}`, silent, checks.Fail},
		"Patroni is stuck": {`"lag": 0`, `{"contact":{"state":"mute"}}`, checks.Unknown},
	}

	for name, test := range tests {
		testCase := checkstest.ReadCase(t, Module, "two-vantages-one-cut-off")
		for i, o := range testCase.Seen {
			testCase.Seen[i].Data = bytes.ReplaceAll(o.Data, []byte(`"lag": 0`), []byte(test.lag))
			if bytes.Contains(o.Data, []byte("silent")) {
				testCase.Seen[i].Data = []byte(test.contact)
			}
		}

		findings, clusters := judgePostgres(testCase.Scope, checks.NewObservations(testCase.Seen))
		i := slices.IndexFunc(findings, func(f checks.Finding) bool {
			return f.Check == failureToleranceCheck && f.Vantage == "mbox2.example.com"
		})

		require.Equal(t, test.want, findings[i].Status, name)
		require.Equal(t, test.want == checks.Unknown, slices.Contains(clusters[1].Unseen, "svc2.example.com"), name)
	}
}

// A missing leader is not an outage if another node finds a working one.
func TestNoLeaderFromHereOnly(t *testing.T) {
	testCase := checkstest.ReadCase(t, Module, "two-vantages-one-cut-off")
	testCase.Seen = slices.DeleteFunc(testCase.Seen, func(o checks.Observation) bool {
		return o.Vantage == "mbox2.example.com"
	})

	for _, o := range checkstest.ReadCase(t, Module, "no-leader").Seen {
		o.Vantage = "mbox2.example.com"
		testCase.Seen = append(testCase.Seen, o)
	}

	findings, _ := judgePostgres(testCase.Scope, checks.NewObservations(testCase.Seen))
	outcomes := map[string]checks.Finding{}
	for _, finding := range findings {
		if finding.Check == leaderCheck {
			outcomes[finding.Vantage] = finding
		}
	}

	require.Equal(t, checks.Pass, outcomes["mbox1.example.com"].Status)
	require.Equal(t, checks.Fail, outcomes["mbox2.example.com"].Status)
	require.False(t, outcomes["mbox2.example.com"].Stopped)
}

// Without an inventory, the leader may be a node that was not probed.
func TestPartOfACluster(t *testing.T) {
	for name, want := range map[string]*checks.Check{"no-leader": leaderCheck, "a-stranger": memberListAgreementCheck} {
		c := checkstest.ReadCase(t, Module, name)
		c.Scope.Topology.Inventory = nil
		findings, _ := judgePostgres(c.Scope, checks.NewObservations(c.Seen))

		i := slices.IndexFunc(findings, func(f checks.Finding) bool {
			return f.Check == want && f.Target == clusterTarget
		})

		require.Equal(t, checks.Unknown, findings[i].Status, name)
		require.NotContains(t, findings[i].Message.String(), "not in the inventory")
	}
}

func TestInterruptedProbesPassNothing(t *testing.T) {
	testCase := checkstest.ReadCase(t, Module, "well-patroni-4")
	for i, o := range testCase.Seen {
		if o.Kind == patroniProbe.Kind {
			testCase.Seen[i].Unseen = &checks.ProbeError{Code: checks.CodeInterrupted}
		}
	}

	findings, _ := judgePostgres(testCase.Scope, checks.NewObservations(testCase.Seen))
	for _, finding := range findings {
		if finding.Target == clusterTarget && finding.Check.Wants == nil {
			require.Equal(t, checks.Unknown, finding.Status, finding.Check.ID)
		}
	}
}

// Without an inventory, a single database node counts as part of a cluster only if Patroni is installed on it.
func TestOneDatabaseNodeOfMany(t *testing.T) {
	const node = "svc1.example.com"
	scope := twoDatabaseScope(node, false)
	scope.Topology.Nodes = scope.Topology.Nodes[:1]

	targets, err := systemdUnitTargets(scope, checks.Host{})
	require.NoError(t, err)
	require.Len(t, targets, 1)

	for load, want := range map[string]checks.Status{"loaded": checks.Unknown, systemd.LoadStateNotFound: checks.Skip} {
		findings, _ := judgePostgres(scope,
			singleObservation(t, node, "service", node, []systemd.Unit{{Name: programs.Patroni.UnitFile(), Load: load}}))
		require.NotEmpty(t, findings)
		for _, finding := range findings {
			require.Equal(t, want, finding.Status, finding.Check.ID)
		}
	}
}

// Before 3.1.1, Patroni promoted any replica if none had ever been synchronous (verified with 3.0.2). Only the DCS
// knows whether one ever was.
func TestNeverSynchronous(t *testing.T) {
	tests := map[string]checks.Status{
		"3.0.2": checks.Unknown,
		"3.1.0": checks.Unknown,
		"3.1.1": checks.Fail,
		"4.0.4": checks.Fail,
	}

	for version, want := range tests {
		testCase := checkstest.ReadCase(t, Module, "synchronous-without-standby")
		for i, o := range testCase.Seen {
			testCase.Seen[i].Data = bytes.ReplaceAll(o.Data, []byte(`"version": "4.0.4"`),
				[]byte(`"version": "`+version+`"`))
		}

		findings, _ := judgePostgres(testCase.Scope, checks.NewObservations(testCase.Seen))
		i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == failureToleranceCheck })
		require.Equal(t, want, findings[i].Status, version)
	}
}

func TestNewer(t *testing.T) {
	for _, c := range [][2]string{{"3.3.10", "4.0.0"}, {"3.3.9", "3.3.10"}, {"4.0", "4.0.1"}, {"", "4.0.1"}} {
		require.Equal(t, c[1], newerVersion(c[0], c[1]))
		require.Equal(t, c[1], newerVersion(c[1], c[0]))
	}
}

// The judge returns findings for any data that a member may report.
func FuzzJudgeAnswer(f *testing.F) {
	f.Add([]byte(`{"status": {"state": "running", "role": "replica", "scheduled_restart": {}},` +
		` "later": {"state": "starting"}, "date": "2026-11-22T01:00:00Z"}`))
	f.Add([]byte(`{"status": {"state": "running", "role": "primary", "tags": {"failover_priority": "x"}},` +
		` "config": {"ttl": -1, "synchronous_mode": 1e308}, "cluster": {"members": [{}]}}`))

	f.Fuzz(func(t *testing.T, data []byte) {
		raw := func(text string) checks.Observation {
			return checks.Observation{
				Subject: Module.Name,
				Kind:    patroniProbe.Kind,
				Vantage: "mbox1.example.com",
				Data:    json.RawMessage(text),
			}
		}

		observation := []checks.Observation{
			raw(`{"status": ` + leaderStatusJSON + `, "cluster": ` + clusterJSON + `}`),
			raw(string(data)),
		}

		for i, name := range []string{"svc1.example.com", "svc2.example.com"} {
			observation[i].Target = checks.Target[json.RawMessage]{Name: name, Node: name, Address: "10.0.0.1:8008"}
		}

		findings, clusters := judgePostgres(twoDatabaseScope("mbox1.example.com", true),
			checks.NewObservations(observation))
		require.NotEmpty(t, findings)
		require.NotEmpty(t, clusters)
	})
}
