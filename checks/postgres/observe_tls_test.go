package postgres

import (
	"context"
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
)

// A silentListener drops what a server writes before TLS begins. Like Patroni, the server then hangs up on plain HTTP.
type silentListener struct{ net.Listener }

func (l silentListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return silentConn{conn}, err
}

type silentConn struct{ net.Conn }

func (c silentConn) Write(p []byte) (int, error) {
	if strings.HasPrefix(string(p), "HTTP/") {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func TestPatroniOverTLS(t *testing.T) {
	observe := func(clientAuth tls.ClientAuthType) (patroniData, error) {
		responses := map[string]string{"/patroni": leaderStatusJSON, "/cluster": clusterJSON, "/history": historyJSON}
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.WriteString(w, responses[r.URL.Path])
		}))
		server.Listener = silentListener{server.Listener}
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		server.TLS = &tls.Config{ClientAuth: clientAuth}
		server.StartTLS()
		defer server.Close()

		return observePatroniAt(t, timeoutContext(t, time.Minute), server.Listener.Addr().String())
	}

	for _, clientAuth := range []tls.ClientAuthType{tls.NoClientCert, tls.RequestClientCert} {
		data, err := observe(clientAuth)
		require.NoError(t, err)
		require.Empty(t, data.Contact)
		require.NotNil(t, data.Status)
		require.NotNil(t, data.Cluster)
	}

	data, err := observe(tls.RequireAnyClientCert)
	require.ErrorContains(t, err, "client certificate")
	require.Empty(t, data.Contact)
}

// A leader counts as full, or as hanging, only if it fails two connections in a row.
func TestAdmission(t *testing.T) {
	refuse := replyWith(&pgproto3.ErrorResponse{Code: sqlStateTooManyConnections})
	admit := func(t *testing.T, failures int, fail func(net.Conn)) patroniData {
		var attempts atomic.Int32
		network := checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			if int(attempts.Add(1)) <= failures {
				go fail(server)
			} else {
				go handleConnection(server, replyWith(&pgproto3.AuthenticationMD5Password{}))
			}
			return client, nil
		}}

		data := patroniData{Status: &memberStatus{State: stateRunning, Role: "primary"}}
		data.testAdmission(t.Context(), network, "10.0.0.1:5432")
		return data
	}

	for failures, want := range []bool{false, false, true} {
		synctest.Test(t, func(t *testing.T) {
			full := admit(t, failures, func(server net.Conn) { handleConnection(server, refuse) })
			require.Equal(t, want, full.IsFull)

			hanging := admit(t, failures, func(server net.Conn) { _, _ = io.Copy(io.Discard, server) })
			require.Equal(t, want, hanging.PostgresContact.State == peer.AcceptsButSilent)
		})
	}
}
