package loadbalancer

import (
	"encoding/json"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
)

func TestWebSocketFailureIsAttributed(t *testing.T) {
	http := func(status string) peer.Contact {
		return peer.Contact{State: peer.WrongProtocol, Words: "HTTP " + status}
	}

	open := peer.Contact{State: peer.Open}

	tests := map[string][3]peer.Contact{ // These are the outcomes at the public name, proxy1 and proxy2.
		"fail.*but work directly on proxy1":       {http("403"), open, open},
		"fail.*but work directly on proxy2":       {{State: peer.AcceptsButSilent}, {State: peer.Refused}, open},
		"fail.*and directly on proxy2":            {http("502"), open, http("502")},
		"fail.*and directly on proxy1 and proxy2": {http("502"), http("502"), http("502")},
		"unknown.*also fail directly":             {http("404"), http("404"), http("404")},
		"unknown.*is not reachable":               {{State: peer.NoResponse}, open, open},
	}

	for want, c := range tests {
		data, err := json.Marshal(serviceData{
			Contact: c[0],
			Direct:  map[string]peer.Contact{"proxy1": c[1], "proxy2": c[2]},
		})
		require.NoError(t, err)

		observations := checks.NewObservations([]checks.Observation{
			{
				Kind:   webSocketProbe.Kind,
				Target: checks.Target[json.RawMessage]{Name: "mail.example.com:443"},
				Data:   data,
			},
		})

		assert.Regexp(t, "(?s)^"+want, checkstest.RenderFindings(judgeWebSockets(checks.Scope{}, observations)))
	}
}

func TestAHandshakeIsNotEnough(t *testing.T) {
	client, firewall := net.Pipe()

	go func() {
		defer firewall.Close()
		_, _ = firewall.Read(make([]byte, 1000))
		_, _ = io.WriteString(firewall,
			"HTTP/1.1 101 Switching Protocols\r\nSec-WebSocket-Accept: "+sampleWebSocketAccept+"\r\n\r\n")
		_, _ = firewall.Read(make([]byte, 1000))
	}()

	data, err := tryWebSocket(t.Context(), client, "mail.example.com")
	require.NoError(t, err)
	assert.Equal(t, peer.HungUp, data.State)
}

func TestOnlyAPongAnswersThePing(t *testing.T) {
	tests := map[string]struct {
		reply string
		want  peer.Contact
	}{
		"a Pong":               {"\x8a\x00", peer.Contact{State: peer.Open}},
		"a text, then a Pong":  {"\x81\x02hi\x8a\x00", peer.Contact{State: peer.Open}},
		"a long text first":    {"\x81\x7e\x01\x00" + strings.Repeat("x", 256) + "\x8a\x00", peer.Contact{State: peer.Open}},
		"a text like a Pong":   {"\x81\x02\x8a\x00", peer.Contact{State: peer.HungUp}},
		"a Close frame":        {"\x88\x02\x03\xf3", peer.Contact{State: peer.WrongProtocol, Words: "WebSocket Close 1011"}},
		"an empty Close frame": {"\x88\x00", peer.Contact{State: peer.WrongProtocol, Words: "WebSocket Close"}},
		"an error page":        {"HTTP/1.1 403 No\r\n\r\n", peer.Contact{State: peer.WrongProtocol, Words: "no WebSocket frame"}},
	}

	for name, test := range tests {
		client, server := net.Pipe()
		go func() {
			defer server.Close()
			_, _ = server.Read(make([]byte, 1000))
			_, _ = io.WriteString(server,
				"HTTP/1.1 101 Switching Protocols\r\nSec-WebSocket-Accept: "+sampleWebSocketAccept+"\r\n\r\n")
			_, _ = server.Read(make([]byte, 1000))
			_, _ = io.WriteString(server, test.reply)
		}()

		data, err := tryWebSocket(t.Context(), client, "mail.example.com")
		require.NoError(t, err, name)
		assert.Equal(t, test.want.State, data.State, name)
		assert.Contains(t, data.Words, test.want.Words, name)
	}
}

func FuzzAwaitPong(f *testing.F) {
	f.Add("\x81\x7e\x00\x02hi\x8a\x00")
	f.Fuzz(func(_ *testing.T, frames string) { _, _ = awaitPong(strings.NewReader(frames)) })
}
