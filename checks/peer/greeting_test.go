package peer_test

import (
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/pipe"
)

func contextWithTimeout(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

func TestFetchGreeting(t *testing.T) {
	tests := map[string]struct {
		greeting, line string
		want           peer.Contact
	}{
		"LMTP": {
			"220 mbox1.example.com LMTP ready\r\n",
			"220 mbox1.example.com LMTP ready",
			peer.Contact{State: peer.Open},
		},
		"postscreen": {"220-mta1.example.com ESMTP\r\n", "220-mta1.example.com ESMTP", peer.Contact{State: peer.Open}},
		"busy": {
			"421 4.3.2 too many connections\r\n",
			"",
			peer.Contact{State: peer.WrongProtocol, Words: "421 4.3.2 too many connections"},
		},
		"HTTP": {
			"HTTP/1.1 400 Bad Request\r\n\r\n",
			"",
			peer.Contact{State: peer.WrongProtocol, Words: "HTTP/1.1 400 Bad Request"},
		},
		"hangs up": {"", "", peer.Contact{State: peer.HungUp}},
		"a flood": {
			strings.Repeat("x", 1<<16),
			"",
			peer.Contact{State: peer.WrongProtocol, Words: strings.Repeat("x", 100)},
		},
		"binary": {"\xff\xfe\x00\n", "", peer.Contact{State: peer.WrongProtocol, Words: "\x00"}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			address := checkstest.Serve(t, func(conn net.Conn) { _, _ = io.WriteString(conn, test.greeting) })
			line, got, err := peer.FetchGreeting(contextWithTimeout(t, time.Minute), checkstest.FakeNetwork{}, address,
				peer.LMTPGreeting)
			require.NoError(t, err)
			require.Equal(t, test.line, line)
			require.Equal(t, test.want, got)
		})
	}
}

func TestFetchGreetingOfASilentServer(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		network := checkstest.FakeNetwork{DialFunc: pipe.Dialer(func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) })}
		_, got, err := peer.FetchGreeting(contextWithTimeout(t, 50*time.Millisecond), network, "10.0.0.1:7025", peer.LMTPGreeting)
		require.NoError(t, err)
		require.Equal(t, peer.Contact{State: peer.AcceptsButSilent}, got)
	})
}

// A server may hang up because many nodes connect at once, so the greeting is fetched again.
func TestFetchGreetingRetries(t *testing.T) {
	var mu sync.Mutex
	busy := []string{"", "Exceeded MaxStartups\r\n"}

	address := checkstest.Serve(t, func(conn net.Conn) {
		mu.Lock()
		defer mu.Unlock()
		greeting := "SSH-2.0-OpenSSH_9.6p1\r\n"

		if len(busy) > 0 {
			greeting = busy[0]
			busy = busy[1:]
		}

		_, _ = io.WriteString(conn, greeting)
	})

	line, got, err := peer.FetchGreeting(contextWithTimeout(t, time.Minute), checkstest.FakeNetwork{}, address,
		peer.SSHGreeting)
	require.NoError(t, err)
	require.Equal(t, "SSH-2.0-OpenSSH_9.6p1", line)
	require.Equal(t, peer.Contact{State: peer.Open}, got)
}
