package directory

import (
	"context"
	"encoding/json"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { checkstest.Main(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestManualsSayWhereTheClientToolsAre(t *testing.T) {
	for _, check := range allChecks {
		runsElsewhere := len(check.Components) == 0 || slices.Contains(check.Components, platform.ComponentMailstore)
		if runsElsewhere && strings.Contains(check.Manual, " -H ldap") {
			require.Contains(t, check.Manual, "on an LDAP server", check.ID)
		}
	}
}

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// judgeObservation returns the findings for the data and the error of a single probe.
func judgeObservation[Ask, Seen any](
	t *testing.T, scope checks.Scope, probe *checks.Probe[Ask, Seen], target checks.Target[Ask], data any, err error,
) []checks.Finding {
	t.Helper()
	findings, clusters := judgeDirectory(scope, singleObservation(t, probe.Kind, target, data, err))
	checkstest.RequireValidFindings(t, Module, findings, clusters)
	return findings
}

func singleObservation[Ask any](
	t *testing.T, kind string, target checks.Target[Ask], data any, err error,
) checks.Observations {
	t.Helper()

	observation := checks.Observation{Subject: Module.Name, Kind: kind, Vantage: firstMaster, At: time.Now()}
	observation.Target = checks.Target[json.RawMessage]{
		Name: target.Name,
		Node: target.Node,
		Ask:  mustMarshal(t, target.Ask),
	}

	if data != nil {
		observation.Data = mustMarshal(t, data)
	}
	if err != nil {
		probeErr := checks.ClassifyError(err)
		observation.Unseen = &probeErr
	}

	return checks.NewObservations([]checks.Observation{observation})
}

func mustMarshal(t *testing.T, v any) json.RawMessage {
	t.Helper()
	text, err := json.Marshal(v)
	require.NoError(t, err)
	return text
}

// stateWithInventory returns the state of a directory whose inventory has exactly these servers.
func stateWithInventory(t *testing.T, members ...*serverState) directoryState {
	t.Helper()
	observations := singleObservation(t, serversProbe.Kind,
		checks.Target[serversParams]{Name: directoryTarget}, directorySnapshot{Members: members}, nil)
	return buildDirectoryStates(checks.Scope{Topology: platform.Topology{Inventory: &platform.Inventory{}}}, observations)[0]
}

func TestTargets(t *testing.T) {
	env := newTestPlatform(t)
	require.Equal(t, []ldapServer{
		{Name: firstMaster, Address: netip.MustParseAddr("10.0.0.1")},
		{Name: secondMaster, Address: netip.MustParseAddr("10.0.0.2")},
	}, env.target(t).Ask.Servers)
	require.True(t, env.target(t).Ask.HasLocalLogin)

	tools, err := replicationToolsTargets(env.scope, env.host)
	require.NoError(t, err)
	require.Equal(t, []checks.Target[toolsParams]{{Name: firstMaster, Node: firstMaster}}, tools)

	canaries, err := canaryTargets(env.scope, env.host)
	require.NoError(t, err)
	require.Empty(t, canaries, "the canary is written only on request")

	canarySetting.Set(env.scope.Settings, true)
	canaries, err = canaryTargets(env.scope, env.host)
	require.NoError(t, err)
	require.Len(t, canaries, 1)

	env.scope.Topology.Nodes = append([]platform.Node{
		checkstest.Node("r.example.com", "10.0.0.3", platform.ComponentDirectoryReplica),
	}, env.scope.Topology.Nodes...)

	env.scope.Vantages[0].Node = "mbox1.example.com"
	require.False(t, env.target(t).Ask.HasLocalLogin, "no JVM is started there")
	require.True(t, env.target(t).Ask.Servers[2].Replica, "the masters come first")

	tools, err = replicationToolsTargets(env.scope, env.host)
	require.NoError(t, err)
	require.Empty(t, tools)

	env.scope.Topology.Nodes = nil
	none, err := serversTargets(env.scope, env.host)
	require.NoError(t, err)
	require.Empty(t, none)
}

func TestSettings(t *testing.T) {
	require.NoError(t, loginSetting.Check(platform.Login{}))
	require.NoError(t, loginSetting.Check(platform.Login{User: rootDN, Password: platform.SecretRef{Env: "X"}}))
	require.Error(t, loginSetting.Check(platform.Login{User: rootDN}))
	require.Error(t, loginSetting.Check(platform.Login{Password: platform.SecretRef{Env: "X"}}))
}

// If the probe returned no data, the judge still returns a cluster, with every member unknown.
func TestNothingSeen(t *testing.T) {
	l := newTestPlatform(t)
	findings, clusters := judgeDirectory(l.scope,
		singleObservation(t, serversProbe.Kind, l.target(t), nil, context.DeadlineExceeded))
	checkstest.RequireValidFindings(t, Module, findings, clusters)

	for _, finding := range findings {
		require.Equal(t, checks.Unknown, finding.Status, finding.Message)
	}

	require.Len(t, clusters, 1)
	require.Equal(t, []string{firstMaster, secondMaster}, clusters[0].Unseen)
	require.Empty(t, clusters[0].Able)
}

func TestIDs(t *testing.T) {
	member := &serverState{Name: firstMaster, Address: netip.MustParseAddr("10.0.0.1")}

	tests := []struct{ values, want []string }{
		{[]string{"1"}, []string{"001"}},
		{[]string{"0x10"}, []string{"010"}},
		{[]string{"1 ldap://" + firstMaster + ":389/", "2 ldap://" + secondMaster + ":389/"}, []string{"001"}},
		{[]string{"2 ldap://10.0.0.1"}, []string{"002"}},
		{[]string{"4096", "x", ""}, nil},
	}

	for _, test := range tests {
		member.Config = &replicationConfig{ServerIDs: test.values}
		require.Equal(t, test.want, member.serverIDs(), test.values)
	}
}

func TestHostOf(t *testing.T) {
	tests := map[string]string{
		"ldap://srv1.example.com:389/": "srv1.example.com",
		"ldaps://srv1":                 "srv1",
		"ldap://[fd00::1]:389":         "fd00::1",
		"ldap://a:389 ldap://b:389":    "a",
		"nonsense":                     "",
		"":                             "",
		"ldap://[":                     "",
	}

	for url, want := range tests {
		require.Equal(t, want, ldapURLHost(url), url)
	}
}

// No part of the replication password is ever parsed as another option.
func FuzzAgreement(f *testing.F) {
	f.Add("hunter2")
	f.Add("a rid=7 provider=b starttls=no")

	f.Fuzz(func(t *testing.T, password string) {
		value := `{0}rid=100 provider=ldap://srv2:389/ credentials="` + strings.ReplaceAll(password, `"`, "") +
			`" starttls=critical`
		require.Equal(t, syncAgreement{"100", "ldap://srv2:389/", "critical"}, parseAgreement(value))
	})
}

func FuzzReplchk(f *testing.F) {
	f.Add(carbonio.Output("zmreplchk/ahead"))
	f.Fuzz(func(t *testing.T, s string) {
		require.LessOrEqual(t, len(parseReplchk(s)), maxRecordedValues)
		parseMMRTool(s)
	})
}

// The judge returns valid findings for any content of an observations file.
func FuzzJudge(f *testing.F) {
	f.Add([]byte(`{"members":[null,{"node":"a"},{"node":"b","last":{"csns":["x"]},"config":{}}],"rounds":1}`))
	f.Add([]byte(`{"members":[{"node":"a","ldap":{"contact":{"state":"silent"}}}]}`))
	f.Add([]byte(`{"members":[{"node":"a","ldap":{"contact":{"state":"open"}},"last":{"csns":["` + csn1 +
		`"]}},{"node":"b","ldap":{"contact":{"state":"open"}},"first":{}}]}`))

	f.Add([]byte(`{"members":[{"node":"a","user":"cn=config","glue":["x"],` +
		`"root":true,"ldap":{"contact":{"state":"open"}},` +
		`"last":{"entries":3,"databases":[{"suffix":"","max":9,"used":8,"free":-1}],` +
		`"csns":["29261122004857.148561Z#000000#001#000000"]},"config":{"server_ids":["1"],` +
		`"agreements":[{"rid":"7","provider":"ldap://b"}],` +
		`"barred":[{"entry":"cn=config","attribute":"olcReadOnly"}]}},` +
		`{"node":"b","ldap":{"contact":{"state":"open"}},"last":{}}]}`))

	f.Add([]byte(`[{"node":"a","arrivals":[{"node":"b"},{"node":"c","unasked":{"code":"x"}}]}]`))

	f.Fuzz(func(t *testing.T, data []byte) {
		if !json.Valid(data) {
			return
		}

		var seen []checks.Observation
		for _, kind := range []string{serversProbe.Kind, replicationToolsProbe.Kind, canaryProbe.Kind} {
			seen = append(seen, checks.Observation{Subject: Module.Name, Kind: kind, Vantage: firstMaster, Data: data})
		}

		scope := checkstest.Scope(checkstest.Node(firstMaster, "10.0.0.1", platform.ComponentDirectory),
			checkstest.Node(secondMaster, "", platform.ComponentDirectory))
		findings, clusters := judgeDirectory(scope, checks.NewObservations(seen))
		checkstest.RequireValidFindings(t, Module, findings, clusters)
	})
}

// A garblingConn corrupts the bytes that it reads. Each pair in changes holds the distance to the next corrupted
// byte, and the value that is added to that byte.
type garblingConn struct {
	net.Conn
	changes []byte
	next    int
}

func (g *garblingConn) Read(p []byte) (int, error) {
	n, err := g.Conn.Read(p)
	at := 0
	for len(g.changes) >= 2 {
		if at += g.next + int(g.changes[0]); at >= n {
			g.next = at - n - int(g.changes[0])
			break
		}

		p[at] += g.changes[1]
		g.changes = g.changes[2:]
		g.next = 0
	}

	return n, err
}

// The probe and the judge survive any corruption of the servers' responses.
func FuzzResponses(f *testing.F) {
	f.Add([]byte{})
	f.Add([]byte{1, 1})
	f.Add([]byte{20, 3, 9, 250, 40, 7})
	f.Add([]byte{60, 127, 60, 127, 60, 127, 60, 127})

	f.Fuzz(func(t *testing.T, changes []byte) {
		env := newTestPlatform(t)
		for i := range 2 {
			server := env.healthyServer(t, i, nil)
			server.tls = nil
			env.serve(i, server)
		}

		env.host.Network = checkstest.FakeNetwork{
			DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
				if env.servers[address] == nil {
					return nil, env.dialError
				}
				conn, err := pipe.Dialer(env.servers[address])(ctx, network, address)
				return &garblingConn{Conn: conn, changes: changes}, err
			},
		}

		env.observeAndJudge(t, 200*time.Millisecond)
	})
}

// A missing certificate is a warning even without Carbonio's CA files, which are needed only to judge an issuer.
func TestMissingCertificateWithoutKnownCA(t *testing.T) {
	server := serverWithCSNs("a", csn1)
	server.LDAP.Certificate = &peer.Certificate{None: true}

	state := stateWithInventory(t, server)
	require.Equal(t, checks.Warn, state.judgeReachable(state.Members[0]).Status)
}
