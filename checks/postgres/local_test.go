package postgres

import (
	"context"
	"encoding/json"
	"io"
	"io/fs"
	"iter"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/systemd"
)

// sampleHAProxyStats is the CSV output of HAProxy 2.6, reduced to a few columns.
const sampleHAProxyStats = `# pxname,svname,scur,status,weight,check_status,check_code,last_chk,addr
stats,FRONTEND,1,OPEN,,,,,
stats,BACKEND,0,UP,0,,,,
ldap_service_front,FRONTEND,0,OPEN,,,,,
ldap_service_back,ldap-1,0,UP,1,L7OK,0,,
ldap_service_back,ldap-2,0,UP,1,L7OK,0,,
ldap_service_back,BACKEND,0,UP,1,,,,
region_one,FRONTEND,0,OPEN,,,,,
region_one,svc1.example.com,0,UP,1,L7OK,200,"OK, with a comma",
region_one,svc2.example.com,0,DOWN,1,L7STS,503,,
region_one,BACKEND,0,UP,1,,,,
`

func TestObserveHAProxy(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/;csv" {
			_, _ = io.WriteString(w, sampleHAProxyStats)
		}
	}))

	defer s.Close()
	any4 := netip.MustParseAddr("0.0.0.0")
	host := checks.Host{
		Machine: checkstest.FakeMachine{Sockets: []checks.Listener{
			{Protocol: "tcp", Address: any4, Port: 5432, Process: "haproxy"},
			{Protocol: "tcp", Address: any4, Port: 5432, Process: "haproxy"}, // Each HAProxy thread has its own socket.
			{Protocol: "udp", Address: any4, Port: 389},
			{Protocol: "tcp", Address: netip.MustParseAddr("10.0.0.7"), Port: 389, Process: "slapd"}, // This one is not on localhost.
			{Protocol: "tcp", Address: any4, Port: 22, Process: "sshd"},
			{Protocol: "tcp", Address: any4, Port: 7000},
		}},
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			require.Equal(t, "127.0.0.1:7000", address)
			return (&net.Dialer{}).DialContext(ctx, network, s.Listener.Addr().String())
		}},
	}

	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	got, err := observeHAProxy(ctx, host, parameterlessTarget{})
	require.NoError(t, err)
	require.Equal(t, haproxyData{
		Ports: map[int]string{5432: "haproxy", 7000: ""},
		Servers: []haproxyServer{
			{"ldap_service_back", "ldap-1", "", "UP", "L7OK"},
			{"ldap_service_back", "ldap-2", "", "UP", "L7OK"},
			{"region_one", "svc1.example.com", "", "UP", "L7OK"},
			{"region_one", "svc2.example.com", "", "DOWN", "L7STS"},
		},
	}, got)
}

func TestJudgeHAProxy(t *testing.T) {
	const node = "mbox1.example.com"
	held := func(process string) map[int]string {
		return map[int]string{5432: process, 389: process, 7000: process}
	}

	all := held("haproxy")

	for name, c := range map[string]struct {
		ports    map[int]string
		old, new string // The test replaces old with new in the statistics.
		unread   string
		want     []string // want holds the findings for ports 5432, 389 and 7000.
	}{
		"well":               {all, "", "", "", []string{"unknown HAProxy forwards only to svc1.example.com, which could not be confirmed as the leader", "pass 2 directory servers", "pass"}},
		"process not seen":   {held(""), "", "", "", []string{"unknown HAProxy forwards only", "pass", "pass"}},
		"not there":          {nil, "", "", "", []string{"fail nothing listens on port 5432", "fail nothing", "fail nothing"}},
		"pgpool":             {map[int]string{5432: "pgpool", 389: "haproxy", 7000: "haproxy"}, "", "", "", []string{"fail port 5432 of mbox1.example.com is taken by pgpool", "pass", "pass"}},
		"no statistics":      {all, "", "", "no", []string{"unknown", "unknown", "unknown the statistics cannot be read"}},
		"no leader":          {all, "svc1.example.com,0,UP", "svc1.example.com,0,DOWN", "", []string{"fail HAProxy has no leader to forward to", "pass", "pass"}},
		"writes to both":     {all, "0,DOWN,1,L7STS", "0,UP,1,L7OK", "", []string{"fail sends writes to svc1.example.com, svc2.example.com", "pass", "pass"}},
		"not asked":          {all, "svc1.example.com,0,UP", "svc1.example.com,0,no check", "", []string{"fail does not ask Patroni", "pass", "pass"}},
		"a node unknown":     {all, "one,svc2", "one,old", "", []string{"warn does not know every database node", "pass", "pass"}},
		"about to fail":      {all, "svc1.example.com,0,UP", "svc1.example.com,0,UP 1/3", "", []string{"warn the state of svc1.example.com is changing", "pass", "pass"}},
		"none known":         {all, "region_one,svc", "region_one,pg", "", []string{"fail knows no database node", "pass", "pass"}},
		"a directory down":   {all, "ldap-2,0,UP", "ldap-2,0,DOWN", "", []string{"unknown", "fail HAProxy considers svc2.example.com down", "pass"}},
		"a directory missed": {all, "ldap-2", "other", "", []string{"unknown", "warn does not know every directory server", "pass"}},
		"missed, other down": {all, "ldap-1,0,UP,1,L7OK,0,,\nldap_service_back,ldap-2", "ldap-1,0,DOWN,1,L4CON,0,,\nldap_service_back,other", "", []string{"unknown", "fail HAProxy considers svc1.example.com down, and does not know svc2.example.com", "pass"}},
	} {
		t.Run(name, func(t *testing.T) {
			text := strings.ReplaceAll(sampleHAProxyStats, c.old, c.new)
			if c.old == "" {
				text = sampleHAProxyStats
			}
			if name == "none known" {
				text = strings.ReplaceAll(text, "pg1.example.com", "pg1")
			}
			backends, err := parseHAProxyStats([]byte(text))
			require.NoError(t, err)
			scope := twoDatabaseScope(node, true)
			seen := singleObservation(t, node, "haproxy", node, haproxyData{c.ports, backends, c.unread})
			got, _ := judgePostgres(scope, seen)
			require.Len(t, got, 3)
			for i, f := range got {
				status, message, _ := strings.Cut(c.want[i], " ")
				require.Equal(t, checks.Status(status), f.Status, f.Message)
				require.Contains(t, f.Message.String(), message)
			}
			if name == "a directory down" {
				require.Equal(t, []checks.FindingRef{checks.PortRef("svc2.example.com", ldapPort, "tcp"), checks.PingRef("svc2.example.com")}, got[1].Needs)
			}
		})
	}
}

// If the probe is interrupted before it reads the statistics, the forwarding targets are unknown.
func TestHAProxyInterrupted(t *testing.T) {
	const node = "mbox1.example.com"
	ctx, cancel := context.WithCancel(t.Context())
	host := checks.Host{
		Machine: checkstest.FakeMachine{Sockets: []checks.Listener{
			{Protocol: "tcp", Address: localhostAddresses[0], Port: 389, Process: "haproxy"},
			{Protocol: "tcp", Address: localhostAddresses[0], Port: 7000, Process: "haproxy"},
		}},
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			cancel()
			return nil, context.Canceled
		}},
	}

	seen, err := observeHAProxy(ctx, host, parameterlessTarget{})
	require.ErrorIs(t, err, context.Canceled)

	raw, err := json.Marshal(seen)
	require.NoError(t, err)

	got, _ := judgePostgres(twoDatabaseScope(node, true), checks.NewObservations([]checks.Observation{{
		Subject: Module.Name, Kind: "haproxy", Vantage: node, Data: raw, Unseen: &checks.ProbeError{Code: checks.CodeInterrupted},
		Target: checks.Target[json.RawMessage]{Name: node, Node: node},
	}}))
	outcomes := map[string]string{}
	for _, f := range got {
		outcomes[f.Target] = string(f.Status) + " " + f.Message.String()
	}

	const unseen = "unknown could not check: the run was interrupted"
	require.Equal(t, map[string]string{
		node + ":5432": "fail nothing listens on port 5432 of " + node, // The listeners were read before the interrupt.
		node + ":389":  unseen,
		node + ":7000": unseen,
	}, outcomes)
}

func FuzzParseStats(f *testing.F) {
	f.Add([]byte(sampleHAProxyStats))
	f.Add([]byte("# pxname,svname,status\n\"\n"))
	f.Add([]byte("<html>"))
	f.Fuzz(func(t *testing.T, text []byte) {
		backends, err := parseHAProxyStats(text)
		require.True(t, err == nil || backends == nil)
	})
}

const ubuntuUnitsOutput = `Id=patroni.service
LoadState=loaded
ActiveState=active
SubState=running
UnitFileState=enabled

Id=postgresql.service
LoadState=loaded
ActiveState=inactive
SubState=dead
UnitFileState=disabled

Id=postgresql-16.service
LoadState=not-found
ActiveState=inactive
SubState=dead
UnitFileState=
`

func TestObserveUnits(t *testing.T) {
	host := checks.Host{Run: func(context.Context, string, ...string) (string, error) { return ubuntuUnitsOutput, nil }}
	got, err := observeUnits(t.Context(), host, parameterlessTarget{})
	require.NoError(t, err)
	require.Equal(t, []systemd.Unit{
		{Name: "patroni.service", Load: "loaded", File: "enabled", Active: "active", Sub: "running"},
		{Name: "postgresql.service", Load: "loaded", File: "disabled", Active: "inactive", Sub: "dead"},
		{Name: "postgresql-16.service", Load: "not-found", File: "", Active: "inactive", Sub: "dead"},
	}, got)
	_, err = observeUnits(t.Context(), checks.Host{Run: checkstest.FakeCommands(nil)}, parameterlessTarget{})
	require.ErrorIs(t, err, fs.ErrNotExist)
	_, err = observeUnits(t.Context(), checks.Host{Run: func(context.Context, string, ...string) (string, error) { return "", nil }}, parameterlessTarget{})
	require.EqualError(t, err, "systemctl show lists no unit")
}

// parseUnits returns the units in the output of systemctl show.
func parseUnits(text string) []systemd.Unit {
	out, _ := systemd.Show(context.Background(), checks.Host{Run: func(context.Context, string, ...string) (string, error) { return text, nil }})
	return out
}

func TestService(t *testing.T) {
	const node = "svc1.example.com"
	change := func(old, new string) []systemd.Unit {
		return parseUnits(strings.Replace(ubuntuUnitsOutput, old, new, 1))
	}

	instance := parseUnits(ubuntuUnitsOutput + "\nId=postgresql@16-main.service\nLoadState=loaded\nActiveState=active\nSubState=running\nUnitFileState=enabled-runtime\n")

	for name, c := range map[string]struct {
		units   []systemd.Unit
		want    checks.Status
		message string
	}{
		"well":                 {parseUnits(ubuntuUnitsOutput), checks.Pass, ""},
		"enabled":              {change("UnitFileState=disabled", "UnitFileState=enabled"), checks.Fail, "postgresql.service"},
		"active without doing": {change("inactive\nSubState=dead\nUnitFileState=disabled", "active\nSubState=exited\nUnitFileState=disabled"), checks.Pass, ""},
		"instance runs":        {instance, checks.Fail, "postgresql@16-main.service"},
		"Patroni at boot":      {change("UnitFileState=enabled", "UnitFileState=disabled"), checks.Fail, "does not start at boot"},
		"Patroni stopped":      {change("ActiveState=active", "ActiveState=failed"), checks.Fail, "patroni.service is failed"},
		"no Patroni":           {parseUnits(ubuntuUnitsOutput)[1:], checks.Fail, "patroni.service is not installed"},
	} {
		f := judgeOnlyResult(t, systemdUnitsProbe.Results(singleObservation(t, node, "service", node, c.units)), judgeSystemdUnits)
		require.Equal(t, c.want, f.Status, name)
		require.Contains(t, f.Message.String(), c.message, name)
	}

	unseen := checks.NewObservations([]checks.Observation{{Kind: "service", Unseen: &checks.ProbeError{Code: checks.CodeOther}}})
	require.Equal(t, checks.Unknown, judgeOnlyResult(t, systemdUnitsProbe.Results(unseen), judgeSystemdUnits).Status)
}

// judgeOnlyResult requires exactly one probe result and returns the judge's finding for it.
func judgeOnlyResult[S, F any](t *testing.T, results iter.Seq[S], judge func(S) F) F {
	t.Helper()
	all := slices.Collect(results)
	require.Len(t, all, 1)
	return judge(all[0])
}
