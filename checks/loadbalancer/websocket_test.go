package loadbalancer

import (
	"encoding/json"
	"io"
	"net"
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
		"fail.*though it does on proxy1":      {http("403"), open, open},
		"fail.*though it does on proxy2":      {{State: peer.AcceptsButSilent}, {State: peer.Refused}, open},
		"fail.*nor on proxy2 without":         {http("502"), open, http("502")},
		"fail.*nor on proxy1, proxy2 without": {http("502"), http("502"), http("502")},
		"unknown.*on a proxy either":          {http("404"), http("404"), http("404")},
		"unknown.*was not reached":            {{State: peer.NoResponse}, open, open},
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
