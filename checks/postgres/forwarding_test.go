package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/pipe"
)

// These are rows of HAProxy 2.6's statistics, reduced to a few columns. The backend's slim is no limit.
const (
	forwardingStatsFormat = "# pxname,svname,qcur,scur,slim,status,lastchg,check_status\n" +
		"region_one,FRONTEND,,300,2000,OPEN,,\n" +
		"region_one,svc1.example.com,%s\n" +
		"region_one,svc2.example.com,%s\n" +
		"region_one,BACKEND,0,300,200,UP,900,\n"
	leaderRow  = "0,300,500,UP,900,L7OK"
	standbyRow = "0,0,500,DOWN,900,L7STS"
)

// noHBAEntry is PostgreSQL 15's refusal of a client for which pg_hba.conf has no line.
var noHBAEntry = &pgproto3.ErrorResponse{
	Code:    "28000",
	Message: `no pg_hba.conf entry for host "10.0.0.7", user "core", database "core", no encryption`,
}

// replyToStartup returns a PostgreSQL without TLS that sends one reply, or none if the reply is nil.
// The test fails if the client sends anything after the request for a password.
func replyToStartup(t *testing.T, reply func() pgproto3.BackendMessage) func(net.Conn) {
	return func(conn net.Conn) {
		backend := pgproto3.NewBackend(conn, conn)
		first, _ := backend.ReceiveStartupMessage()
		if _, asksForTLS := first.(*pgproto3.SSLRequest); asksForTLS {
			_, _ = io.WriteString(conn, "N")
			_, _ = backend.ReceiveStartupMessage()
		}

		if message := reply(); message != nil {
			backend.Send(message)
			_ = backend.Flush()
		}
		rest, _ := io.ReadAll(conn)
		assert.Empty(t, rest)
	}
}

func TestForwarding(t *testing.T) {
	const (
		port      = " postgres.haproxy [mbox1.example.com:5432]"
		toStandby = " postgres.haproxy [mbox1.example.com:5432 to svc2.example.com]"
	)
	password := &pgproto3.AuthenticationMD5Password{}

	tests := map[string]struct {
		leaderRow, standbyRow string
		// reply is the leader's reply once silence has passed.
		reply, standbyReply pgproto3.BackendMessage
		silence             time.Duration
		want                []string
		maxTime             time.Duration
	}{
		"healthy": {reply: password, want: []string{"pass" + port, "admitted: core"}},
		"pg_hba.conf refuses": {
			reply: noHBAEntry,
			want:  []string{"fail" + port, "pg_hba.conf on svc1.example.com refuses", "host core core 10.0.0.7/32 md5"},
		},
		"pg_hba.conf of the standby refuses": {
			reply:        password,
			standbyReply: noHBAEntry,
			want:         []string{"pass" + port, "fail" + toStandby, "pg_hba.conf on svc2.example.com would refuse"},
		},
		"maxconn keeps clients out": {
			leaderRow: "0,100,100,UP,900,L7OK",
			want:      []string{"fail" + port, "100 of 100 connections"},
			maxTime:   5 * time.Second,
		},
		"maxconn delays clients": {leaderRow: "2,100,100,UP,900,L7OK", reply: password, want: []string{"warn" + port, "2 waiting"}},
		"no answer":              {want: []string{"fail" + port, "longer than a failover takes"}, maxTime: haproxyTimeout},
		"an answer within the time of a failover": {
			reply:   password,
			silence: 30 * time.Second,
			want:    []string{"pass" + port},
			maxTime: 36 * time.Second,
		},
		"HAProxy has not noticed the new leader yet": {
			leaderRow: "0,0,500,DOWN,900,L7STS", standbyRow: "0,0,500,DOWN,20,L7STS",
			want:    []string{"warn" + port, "as during a failover"},
			maxTime: 5 * time.Second,
		},
		"HAProxy has had no node for long": {
			leaderRow: "0,0,500,DOWN,900,L7STS",
			want:      []string{"fail" + port, "marked every database node as down"},
			maxTime:   5 * time.Second,
		},
		"HAProxy cannot check the leader": {
			leaderRow: "0,0,500,DOWN,5,L4CON",
			want:      []string{"fail" + port, "marked every database node as down"},
			maxTime:   10 * time.Second,
		},
		"HAProxy cannot check the standby": {
			standbyRow: "0,0,500,DOWN,900,* L4TOUT",
			reply:      password,
			want:       []string{"pass" + port, "fail" + toStandby, "does not reach Patroni"},
			maxTime:    5 * time.Second,
		},
		"the standby is disabled": {standbyRow: "0,0,500,MAINT,900,", reply: password, want: []string{"fail" + toStandby}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				stats := fmt.Sprintf(forwardingStatsFormat, cmp.Or(test.leaderRow, leaderRow), cmp.Or(test.standbyRow, standbyRow))

				rendered := judgeHAProxyWith(t, map[string]func(net.Conn){
					"127.0.0.1:7000": func(conn net.Conn) {
						_, _ = conn.Read(make([]byte, 1024))
						_, _ = io.WriteString(conn, "HTTP/1.0 200 OK\r\n\r\n"+stats)
					},
					"127.0.0.1:5432": replyToStartup(t, func() pgproto3.BackendMessage {
						if time.Since(start) < test.silence {
							return nil
						}
						return test.reply
					}),
					"10.0.0.1:5432": replyToStartup(t, func() pgproto3.BackendMessage { return password }),
					"10.0.0.2:5432": replyToStartup(t, func() pgproto3.BackendMessage {
						return cmp.Or[pgproto3.BackendMessage](test.standbyReply, password)
					}),
					"10.0.0.1:8008": func(net.Conn) {},
					"10.0.0.2:8008": func(net.Conn) {},
				})

				for _, text := range test.want {
					require.Contains(t, rendered, text)
				}
				require.LessOrEqual(t, time.Since(start), test.maxTime)
			})
		})
	}
}

// judgeHAProxyWith runs the HAProxy probe against the servers, and returns the findings for a cluster that svc1 leads.
func judgeHAProxyWith(t *testing.T, servers map[string]func(net.Conn)) string {
	const node = "mbox1.example.com"
	scope := twoDatabaseScope(node, true)
	host := checks.Host{
		Files: checkstest.FakeFiles(nil),
		Machine: checkstest.FakeMachine{Sockets: []checks.Listener{
			{Protocol: "tcp", Address: localhostAddresses[0], Port: 5432, Process: "haproxy"},
			{Protocol: "tcp", Address: localhostAddresses[0], Port: 7000, Process: "haproxy"},
		}},
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			return pipe.Dialer(servers[address])(ctx, network, address)
		}},
	}

	targets, err := haproxyTargets(scope, host)
	require.NoError(t, err)
	data, err := observeHAProxy(timeoutContext(t, haproxyTimeout), host, targets[0])
	require.NoError(t, err)

	observation := func(kind, target string, data any) checks.Observation {
		encoded, err := json.Marshal(data)
		require.NoError(t, err)
		return checks.Observation{
			Subject: Module.Name,
			Kind:    kind,
			Vantage: node,
			Target:  checks.Target[json.RawMessage]{Name: target, Node: target},
			Data:    encoded,
		}
	}
	findings, _ := judgePostgres(scope, checks.NewObservations([]checks.Observation{
		observation("haproxy", node, data),
		observation("member", "svc1.example.com", patroniData{Status: &memberStatus{State: stateRunning, Role: "primary"}}),
		observation("member", "svc2.example.com", patroniData{Status: &memberStatus{State: stateRunning, Role: "replica"}}),
	}))
	return checkstest.RenderFindings(findings)
}

func TestOnlyInstalledClientsAreTried(t *testing.T) {
	scope := twoDatabaseScope("mbox1.example.com", true)
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"etc/zextras/service-discover/carbonio-tasks-db.hcl": `services { name = "carbonio-tasks-db" }`,
	})}

	require.Equal(t, []string{"carbonio-tasks-db"}, installedClientRoles(scope, host))
	require.Equal(t, []string{"core"}, installedClientRoles(scope, checks.Host{}))
}

func TestLoginThatHBARefusesIsNoWrongPassword(t *testing.T) {
	const node = "svc1.example.com"
	data := sqlSessionData{Refusal: loginRefusal{Code: noHBAEntry.Code, Message: noHBAEntry.Message}}

	findings, _ := judgePostgres(twoDatabaseScope(node, true), singleObservation(t, node, "sql", node, data))
	require.Contains(t, checkstest.RenderFindings(findings), "pg_hba.conf on svc1.example.com does not allow the user")
}
