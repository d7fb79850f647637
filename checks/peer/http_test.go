package peer_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
)

// A closedConn returns io.EOF before anything can be written to it.
type closedConn struct {
	net.Conn
	closed chan struct{}
}

func (closedConn) Read([]byte) (int, error) { return 0, io.EOF }

func (g closedConn) Write([]byte) (int, error) {
	<-g.closed
	return 0, net.ErrClosed
}

func (g closedConn) Close() error {
	close(g.closed)
	return nil
}

// A server that hangs up at once gives the same error, whether the read or the write notices first.
func TestHTTPServerThatHangsUp(t *testing.T) {
	client := peer.NewHTTPClient(
		checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
			return closedConn{closed: make(chan struct{})}, nil
		}}, 1, time.Minute)
	defer client.Close()

	_, err := client.Get(t.Context(), "http://127.0.0.1/", nil)
	contact, probeErr := peer.ClassifyIOError(t.Context(), err)
	require.NoError(t, probeErr)
	require.Equal(t, peer.Contact{State: peer.HungUp}, contact)
}

func TestHTTPClientLimits(t *testing.T) {
	tests := map[string]struct {
		handler http.HandlerFunc
		err     string
	}{
		"fine": {func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `[{"a":1}]`) }, ""},
		"large": {
			func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, strings.Repeat(" ", 2<<20)) },
			"larger than 1048576 bytes",
		},
		"many": {func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, "["+strings.Repeat("{},", 300_000)+"{}]")
		}, "more than 200000 values"},
		"deep": {
			func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, strings.Repeat("[", 100)) },
			"nested deeper than 64",
		},
		"no JSON": {
			func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "<html>") },
			"not the expected JSON",
		},
		"broken": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "10")
			io.WriteString(w, "x")
		}, "is incomplete"},
		"quoted": {func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `[{"b\"[[":"{{{"}]`) }, ""},
		"redirect": {func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "http://198.51.100.1/", http.StatusFound)
		}, "not the expected JSON"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			network, url := serveHTTP(t, test.handler)
			client := peer.NewHTTPClient(network, 1<<20, time.Minute)
			defer client.Close()

			response, err := client.Get(t.Context(), url, http.Header{"X-Token": {"s"}})
			var decoded []map[string]any
			if err == nil {
				err = response.DecodeJSON(&decoded)
			}

			if test.err == "" {
				require.NoError(t, err)
				assert.Len(t, decoded, 1)
				return
			}

			require.ErrorContains(t, err, test.err)
		})
	}
}

func TestHTTPClientErrors(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, listener.Close())

	client := peer.NewHTTPClient(checkstest.FakeNetwork{}, 1, 0)
	_, err = client.Get(t.Context(), "http://"+listener.Addr().String()+"/secret", nil)
	require.ErrorContains(t, err, "refused")
	assert.NotContains(t, err.Error(), "/secret")

	_, err = client.Get(t.Context(), "http://\x00", nil)
	require.Error(t, err)

	_, err = netip.ParseAddrPort(listener.Addr().String())
	require.NoError(t, err)
}

// A server's error text is cut to one short line, without our secrets.
func TestErrorText(t *testing.T) {
	errorText := func(body string, secrets ...string) string {
		return peer.HTTPResponse{Body: []byte(body)}.ErrorText(secrets...)
	}
	assert.Equal(t, "bad token [redacted]", errorText("  bad token hunter2\nmore", "hunter2", ""))
	assert.Len(t, errorText(strings.Repeat("x", 1000)), 200)
	assert.NotContains(t, errorText(strings.Repeat("x", 199)+"é"), "\xc3")
}

func TestMalformedResponseIsNotQuoted(t *testing.T) {
	for _, response := range []string{
		"Plum7\r\n",
		"Plum7 200 OK\r\n",
		"HTTP/1.1 Plum7\r\n",
		"HTTP/1.1 200 OK\r\nPlum7\r\n\r\n",
		"HTTP/1.1 200 OK\r\n Plum7\r\n\r\n",
		"HTTP/1.1 200 OK\r\nContent-Length: Plum7\r\n\r\n",
		"HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: Plum7\r\n\r\n",
		"HTTP/1.1 200 OK\r\nTransfer-Encoding: Plum7\r\n\r\n",
	} {
		_, err := http.ReadResponse(bufio.NewReader(strings.NewReader(response)), nil)
		require.ErrorContains(t, err, "Plum7")

		contact, _ := peer.ClassifyIOError(t.Context(), err)
		require.NotContains(t, contact.Words, "Plum7")

		network := checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go func() {
				defer server.Close()
				_, _ = http.ReadRequest(bufio.NewReader(server))
				_, _ = io.WriteString(server, response)
			}()
			return client, nil
		}}
		_, err = peer.NewHTTPClient(network, 100, 0).Get(t.Context(), "http://server/", nil)
		require.Error(t, err)
		require.NotContains(t, err.Error(), "Plum7")
	}
}
