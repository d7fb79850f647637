package postgres

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/platform"
)

// replyWith returns a script for serveScript that sends one message.
func replyWith(message pgproto3.BackendMessage) func(*pgproto3.Backend, net.Conn) {
	return func(backend *pgproto3.Backend, _ net.Conn) {
		backend.Send(message)
		_ = backend.Flush()
	}
}

func TestObserveServer(t *testing.T) {
	tests := map[string]struct {
		script func(*pgproto3.Backend, net.Conn)
		want   serverData
	}{
		"asks for a password": {script: replyWith(&pgproto3.AuthenticationSASL{AuthMechanisms: []string{"SCRAM-SHA-256"}})},
		"trusts the client":   {script: replyWith(&pgproto3.AuthenticationOk{})},
		"rejects the user":    {script: replyWith(&pgproto3.ErrorResponse{Code: sqlStateInvalidAuthorization})},
		"is full": {
			script: replyWith(&pgproto3.ErrorResponse{Code: sqlStateTooManyConnections, Message: "sorry"}),
			want:   serverData{Refusal: loginRefusal{Code: sqlStateTooManyConnections, Message: "sorry"}},
		},
		"hangs up": {
			script: func(*pgproto3.Backend, net.Conn) {},
			want:   serverData{Contact: peer.Contact{State: peer.HungUp}},
		},
		"is another program": {
			script: func(_ *pgproto3.Backend, conn net.Conn) { _, _ = io.WriteString(conn, "HTTP/1.1 400 Bad Request\r\n") },
			want:   serverData{Contact: peer.Contact{State: peer.WrongProtocol, Words: "PostgreSQL server"}},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			host := checks.Host{Network: checkstest.FakeNetwork{}, Run: checkstest.FakeCommands(nil)}
			target := parameterlessTarget{Address: serveScript(t, test.script)}

			got, err := observeServer(timeoutContext(t, time.Minute), host, target)
			require.NoError(t, err)
			require.Empty(t, got.Units)
			got.Units = nil
			require.Equal(t, test.want, got)
		})
	}
}

// Root logs in as the user postgres, but only to a server of that user, and only if no password is needed.
func TestLoginAsPostgres(t *testing.T) {
	logIn := func(owner string, script func(*pgproto3.Backend, net.Conn)) sqlSessionData {
		address := serveScript(t, script)
		host := checks.Host{
			Owner: func(net.Conn) (string, error) { return owner, nil },
			DialAsUser: func(_ context.Context, user, socketPath string) (net.Conn, error) {
				require.Equal(t, []string{"postgres", postgresSocketPath}, []string{user, socketPath})
				return net.Dial("tcp", address)
			},
		}

		data, err := observeLogin(timeoutContext(t, time.Minute), host,
			checks.Target[loginParams]{Ask: loginParams{Socket: postgresSocketPath, AsPostgres: true}})
		require.NoError(t, err)
		return data
	}
	healthy := func(backend *pgproto3.Backend, _ net.Conn) { serveHealthySession(backend) }

	require.Equal(t, 160004, logIn("postgres", healthy).Version)
	require.Contains(t, logIn("nobody", healthy).SocketError, "the user nobody listens")
	require.NotEmpty(t, logIn("postgres", replyWith(&pgproto3.AuthenticationMD5Password{})).SocketError)
	require.Equal(t, "no", logIn("postgres", replyWith(&pgproto3.ErrorResponse{Code: "28000", Message: "no"})).SocketError)
	require.Equal(t, sqlStateTooManyConnections,
		logIn("postgres", replyWith(&pgproto3.ErrorResponse{Code: sqlStateTooManyConnections})).Refusal.Code)
}

// A configured login reaches a server that listens only on 127.0.0.1, if the user postgres runs it.
func TestLoginOverLoopback(t *testing.T) {
	for owner, wantLogins := range map[string]int64{"postgres": 1, "root": 0, "nobody": 0} {
		var logins atomic.Int64
		server := serveWithTLS(t, nil, nil, &logins)

		host := checks.Host{
			Files:  checkstest.FakeFiles(nil),
			Secret: func(platform.SecretRef) (string, error) { return "hunter2", nil },
			Owner:  func(net.Conn) (string, error) { return owner, nil },
			Network: checkstest.FakeNetwork{DialFunc: func(_ context.Context, _, address string) (net.Conn, error) {
				if address != "127.0.0.1:5432" {
					return nil, syscall.ECONNREFUSED
				}
				return net.Dial("tcp", server)
			}},
		}
		scope := checkstest.Scope(checkstest.Node("mail.example.com", "10.0.0.1", platform.ComponentDatabase))
		loginSetting.Set(scope.Settings, platform.Login{User: "carbonio_adm", Password: platform.SecretRef{File: "/root/pg"}})

		targets, err := loginTargets(scope, host)
		require.NoError(t, err)
		data, err := observeLogin(timeoutContext(t, time.Minute), host, targets[0])
		require.NoError(t, err)
		require.Equal(t, wantLogins, logins.Load(), owner)
		require.Equal(t, wantLogins == 1, data.Version > 0, owner)

		// A node that /etc/hosts maps only to a loopback address has no address.
		targets[0].Address = ""
		data, err = observeLogin(timeoutContext(t, time.Minute), host, targets[0])
		require.Equal(t, wantLogins == 1, err == nil && data.Version > 0, owner)
	}
}

// A discovery sorts the nodes by name, so the number in "ldap-1" does not tell which node that is.
func TestHAProxyServersAreMatchedByTheirHosts(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"etc/haproxy/haproxy.cfg": "server ldap-1 svc2.example.com:389\nserver ldap-2 svc1.example.com:389 backup\n",
	})}
	servers := []haproxy.Server{{Name: "ldap-1"}, {Name: "ldap-2"}}
	addConfiguredAddresses(host, servers)

	state := clusterState{scope: twoDatabaseScope("mbox1.example.com", false)}
	backends := state.matchBackends(servers, platform.ComponentDirectory, ldapPort)
	require.Equal(t, []string{"svc2.example.com", "svc1.example.com"}, cluster.NodeNames(backends))
}
