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
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/read/haproxy"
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
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/;csv" {
			_, _ = io.WriteString(w, sampleHAProxyStats)
		}
	}))

	defer server.Close()
	anyIPv4 := netip.MustParseAddr("0.0.0.0")

	host := checks.Host{
		Files: checkstest.FakeFiles(nil),
		Machine: checkstest.FakeMachine{Sockets: []checks.Listener{
			{Protocol: "tcp", Address: anyIPv4, Port: 5432, Process: "haproxy"},
			// Each HAProxy thread has its own socket.
			{Protocol: "tcp", Address: anyIPv4, Port: 5432, Process: "haproxy"},
			{Protocol: "udp", Address: anyIPv4, Port: 389},
			// This one is not on localhost.
			{Protocol: "tcp", Address: netip.MustParseAddr("10.0.0.7"), Port: 389, Process: "slapd"},
			{Protocol: "tcp", Address: anyIPv4, Port: 22, Process: "sshd"},
			{Protocol: "tcp", Address: anyIPv4, Port: 7000},
		}},
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			require.Equal(t, "127.0.0.1:7000", address)
			return (&net.Dialer{}).DialContext(ctx, network, server.Listener.Addr().String())
		}},
	}

	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()

	got, err := observeHAProxy(ctx, host, checks.Target[haproxyParams]{})
	require.NoError(t, err)
	require.Equal(t, haproxyData{
		Ports: map[int]string{5432: "haproxy", 7000: ""},
		Servers: []haproxy.Server{
			{Proxy: "ldap_service_back", Name: "ldap-1", Address: "", Status: "UP", CheckStatus: "L7OK"},
			{Proxy: "ldap_service_back", Name: "ldap-2", Address: "", Status: "UP", CheckStatus: "L7OK"},
			{Proxy: "region_one", Name: "svc1.example.com", Address: "", Status: "UP", CheckStatus: "L7OK"},
			{Proxy: "region_one", Name: "svc2.example.com", Address: "", Status: "DOWN", CheckStatus: "L7STS"},
		},
	}, got)
}

func TestJudgeHAProxy(t *testing.T) {
	const node = "mbox1.example.com"
	heldBy := func(process string) map[int]string {
		return map[int]string{5432: process, 389: process, 7000: process}
	}

	all := heldBy("haproxy")

	tests := map[string]struct {
		ports    map[int]string
		old, new string // The test replaces old with new in the statistics.
		unread   string
		want     []string // want holds the findings for ports 5432, 389 and 7000.
	}{
		"well": {
			ports:  all,
			old:    "",
			new:    "",
			unread: "",
			want: []string{
				"unknown HAProxy is forwarding only to svc1.example.com, which could not be confirmed as the leader",
				"pass 2 LDAP servers",
				"pass",
			},
		},
		"process not seen": {
			ports:  heldBy(""),
			old:    "",
			new:    "",
			unread: "",
			want:   []string{"unknown HAProxy is forwarding only", "pass", "pass"},
		},
		"not there": {
			ports:  nil,
			old:    "",
			new:    "",
			unread: "",
			want:   []string{"fail not listening on port 5432", "fail not listening", "fail not listening"},
		},
		"pgpool": {
			ports:  map[int]string{5432: "pgpool", 389: "haproxy", 7000: "haproxy"},
			old:    "",
			new:    "",
			unread: "",
			want:   []string{"fail port 5432 on mbox1.example.com is used by pgpool", "pass", "pass"},
		},
		"no statistics": {
			ports:  all,
			old:    "",
			new:    "",
			unread: "no",
			want:   []string{"unknown", "unknown", "unknown statistics cannot be read"},
		},
		"no leader": {
			ports:  all,
			old:    "svc1.example.com,0,UP",
			new:    "svc1.example.com,0,DOWN",
			unread: "",
			want:   []string{"fail marked every database node as down", "pass", "pass"},
		},
		"writes to both": {
			ports:  all,
			old:    "0,DOWN,1,L7STS",
			new:    "0,UP,1,L7OK",
			unread: "",
			want:   []string{"fail several nodes (svc1.example.com and svc2.example.com)", "pass", "pass"},
		},
		"not asked": {
			ports:  all,
			old:    "svc1.example.com,0,UP",
			new:    "svc1.example.com,0,no check",
			unread: "",
			want:   []string{"fail no Patroni health check", "pass", "pass"},
		},
		"a node unknown": {
			ports:  all,
			old:    "one,svc2",
			new:    "one,old",
			unread: "",
			want:   []string{"warn does not include every database node", "pass", "pass"},
		},
		"about to fail": {
			ports:  all,
			old:    "svc1.example.com,0,UP",
			new:    "svc1.example.com,0,UP 1/3",
			unread: "",
			want:   []string{"warn the state of svc1.example.com is changing", "pass", "pass"},
		},
		"none known": {
			ports:  all,
			old:    "region_one,svc",
			new:    "region_one,pg",
			unread: "",
			want:   []string{"fail has no database node", "pass", "pass"},
		},
		"a directory down": {
			ports:  all,
			old:    "ldap-2,0,UP",
			new:    "ldap-2,0,DOWN",
			unread: "",
			want:   []string{"unknown", "fail HAProxy has marked svc2.example.com as down", "pass"},
		},
		"a directory missed": {
			ports:  all,
			old:    "ldap-2",
			new:    "other",
			unread: "",
			want:   []string{"unknown", "warn does not include every LDAP server", "pass"},
		},
		"missed, other down": {
			ports:  all,
			old:    "ldap-1,0,UP,1,L7OK,0,,\nldap_service_back,ldap-2",
			new:    "ldap-1,0,DOWN,1,L4CON,0,,\nldap_service_back,other",
			unread: "",
			want: []string{
				"unknown",
				"fail HAProxy has marked svc1.example.com as down, and its configuration does not include svc2.example.com",
				"pass",
			},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			text := strings.ReplaceAll(sampleHAProxyStats, test.old, test.new)
			if test.old == "" {
				text = sampleHAProxyStats
			}

			if name == "none known" {
				text = strings.ReplaceAll(text, "pg1.example.com", "pg1")
			}

			stats, err := haproxy.ParseStats([]byte(text))
			require.NoError(t, err)

			scope := twoDatabaseScope(node, true)
			seen := singleObservation(t, node, "haproxy", node, haproxyData{Ports: test.ports, Servers: stats.Servers, StatsError: test.unread})

			got, _ := judgePostgres(scope, seen)
			require.Len(t, got, 3)

			for i, f := range got {
				status, message, _ := strings.Cut(test.want[i], " ")
				require.Equal(t, checks.Status(status), f.Status, f.Message)
				require.Contains(t, f.Message.String(), message)
			}

			if name == "a directory down" {
				require.Equal(t, []checks.FindingRef{address.Port("svc2.example.com", ldapPort)}, got[1].Needs)
			}
		})
	}
}

// If the probe is interrupted before it reads the statistics, the forwarding targets are unknown.
func TestHAProxyInterrupted(t *testing.T) {
	const node = "mbox1.example.com"
	ctx, cancel := context.WithCancel(t.Context())

	host := checks.Host{
		Files: checkstest.FakeFiles(nil),
		Machine: checkstest.FakeMachine{Sockets: []checks.Listener{
			{Protocol: "tcp", Address: localhostAddresses[0], Port: 389, Process: "haproxy"},
			{Protocol: "tcp", Address: localhostAddresses[0], Port: 7000, Process: "haproxy"},
		}},
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			cancel()
			return nil, context.Canceled
		}},
	}

	data, err := observeHAProxy(ctx, host, checks.Target[haproxyParams]{})
	require.ErrorIs(t, err, context.Canceled)

	raw, err := json.Marshal(data)
	require.NoError(t, err)

	got, _ := judgePostgres(twoDatabaseScope(node, true), checks.NewObservations([]checks.Observation{{
		Subject: Module.Name,
		Kind:    "haproxy",
		Vantage: node,
		Data:    raw,
		Unseen:  &checks.ProbeError{Code: checks.CodeInterrupted},
		Target:  checks.Target[json.RawMessage]{Name: node, Node: node},
	}}))

	outcomes := map[string]string{}
	for _, f := range got {
		outcomes[f.Target] = string(f.Status) + " " + f.Message.String()
	}

	const unseen = "unknown not checked because the run was interrupted"
	require.Equal(t, map[string]string{
		node + ":5432": "fail HAProxy is not listening on port 5432 (PostgreSQL) on " + node, // The listeners were read before the interrupt.
		node + ":389":  unseen,
		node + ":7000": unseen,
	}, outcomes)
}

func FuzzParseStats(f *testing.F) {
	f.Add([]byte(sampleHAProxyStats))
	f.Add([]byte("# pxname,svname,status\n\"\n"))
	f.Add([]byte("<html>"))

	f.Fuzz(func(t *testing.T, text []byte) {
		stats, err := haproxy.ParseStats(text)
		require.True(t, err == nil || stats.Servers == nil)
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

	_, err = observeUnits(t.Context(),
		checks.Host{Run: func(context.Context, string, ...string) (string, error) { return "", nil }},
		parameterlessTarget{})
	require.EqualError(t, err, "systemctl show returned no units")
}

// parseUnits returns the units in the output of systemctl show.
func parseUnits(text string) []systemd.Unit {
	units, _ := systemd.Show(context.Background(), checks.Host{
		Run: func(context.Context, string, ...string) (string, error) { return text, nil },
	})
	return units
}

func TestService(t *testing.T) {
	const node = "svc1.example.com"
	change := func(old, new string) []systemd.Unit {
		return parseUnits(strings.Replace(ubuntuUnitsOutput, old, new, 1))
	}

	instance := parseUnits(ubuntuUnitsOutput +
		"\nId=postgresql@16-main.service\n" +
		"LoadState=loaded\n" +
		"ActiveState=active\n" +
		"SubState=running\n" +
		"UnitFileState=enabled-runtime\n")

	tests := map[string]struct {
		units   []systemd.Unit
		want    checks.Status
		message string
	}{
		"well": {units: parseUnits(ubuntuUnitsOutput), want: checks.Pass},
		"enabled": {
			units:   change("UnitFileState=disabled", "UnitFileState=enabled"),
			want:    checks.Fail,
			message: "postgresql.service",
		},
		"active without doing": {
			units: change("inactive\nSubState=dead\nUnitFileState=disabled",
				"active\nSubState=exited\nUnitFileState=disabled"),
			want: checks.Pass,
		},
		"instance runs": {units: instance, want: checks.Fail, message: "postgresql@16-main.service"},
		"Patroni at boot": {
			units:   change("UnitFileState=enabled", "UnitFileState=disabled"),
			want:    checks.Fail,
			message: "will not start at boot",
		},
		"Patroni stopped": {
			units:   change("ActiveState=active", "ActiveState=failed"),
			want:    checks.Fail,
			message: `patroni.service is not running on svc1.example.com, and its state is "failed"`,
		},
		"no Patroni": {
			units:   parseUnits(ubuntuUnitsOutput)[1:],
			want:    checks.Fail,
			message: "patroni.service is not installed",
		},
	}

	for name, test := range tests {
		f := judgeOnlyResult(t, systemdUnitsProbe.Results(singleObservation(t, node, "service", node, test.units)),
			clusterState{}.judgeSystemdUnits)
		require.Equal(t, test.want, f.Status, name)
		require.Contains(t, f.Message.String(), test.message, name)
	}

	failedObservation := checks.NewObservations([]checks.Observation{
		{Kind: "service", Unseen: &checks.ProbeError{Code: checks.CodeOther}},
	})

	require.Equal(t, checks.Unknown,
		judgeOnlyResult(t, systemdUnitsProbe.Results(failedObservation), clusterState{}.judgeSystemdUnits).Status)
}

// judgeOnlyResult requires exactly one probe result and returns the judge's finding for it.
func judgeOnlyResult[S, F any](t *testing.T, results iter.Seq[S], judge func(S) F) F {
	t.Helper()
	collected := slices.Collect(results)
	require.Len(t, collected, 1)
	return judge(collected[0])
}
