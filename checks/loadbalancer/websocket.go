package loadbalancer

import (
	"bufio"
	"context"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

const (
	// chatsPath is the WebSocket of Chats that opens before the login. The other one,
	// /services/chats/events, answers 401 whether or not the upgrade arrives.
	chatsPath = "/services/messaging/ws-xmpp"
	// The key of RFC 6455, 1.3, and what a server makes of it.
	sampleKey    = "dGhlIHNhbXBsZSBub25jZQ==" //nolint:gosec // no secret
	sampleAccept = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="
	// Masked frames without data.
	pingFrame  = "\x89\x80mask"
	closeFrame = "\x88\x80mask"

	maxResponse = 64 << 10
)

var chats = service{port: 443, tls: true, upgrades: true}

func upgradeTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[members], error) {
	return targets(scope, func(s service) bool { return s.port == chats.port && len(scope.Topology.With(platform.Chats)) > 0 }), nil
}

// upgrade opens a WebSocket and waits for the reply to a ping: a firewall may let the
// handshake through, and drop the frames.
func upgrade(ctx context.Context, conn net.Conn, name string) (answer, error) {
	request := "GET " + chatsPath + " HTTP/1.1\r\nHost: " + name + "\r\nOrigin: https://" + name + "\r\nUser-Agent: carbonio-check\r\n" +
		"Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: xmpp\r\nSec-WebSocket-Key: " + sampleKey + "\r\n\r\n"
	if _, err := io.WriteString(conn, request); err != nil {
		return ended(ctx, err)
	}
	in := bufio.NewReader(io.LimitReader(conn, maxResponse))
	response, err := http.ReadResponse(in, nil) //nolint:bodyclose // that would wait for all of it; the caller closes the connection
	if err != nil {
		seen, err := ended(ctx, err)
		seen.Words = short([]byte(seen.Words))
		return seen, err
	}
	if response.StatusCode != http.StatusSwitchingProtocols || response.Header.Get("Sec-WebSocket-Accept") != sampleAccept {
		return answer{Contact: peer.Contact{State: peer.WrongProtocol, Words: "HTTP " + strconv.Itoa(response.StatusCode)}}, nil
	}
	if _, err = io.WriteString(conn, pingFrame); err == nil {
		_, err = in.ReadByte()
	}
	if err != nil {
		return ended(ctx, err)
	}
	_, _ = io.WriteString(conn, closeFrame) // what matters was said
	return answer{Contact: peer.Contact{State: peer.Open}}, nil
}

func judgeUpgrades(scope checks.Scope, seen checks.Observations) []checks.Finding {
	closed := map[string]bool{} // by vantage
	for s := range entrances.Results(seen) {
		if a, got := s.Data(); got && s.Target.Ask.Port == chats.port {
			closed[s.Vantage] = a.State != peer.Open
		}
	}
	var out []checks.Finding
	for s := range upgrades.Results(seen) {
		if closed[s.Vantage] {
			out = append(out, webSocket.Skip(s, s.Target.Name, "%s does not respond to HTTPS", s.Target.Name))
		} else {
			out = append(out, judgeUpgrade(scope, s))
		}
	}
	return out
}

// judgeUpgrade blames the load balancer only for an answer that no proxy gives itself.
func judgeUpgrade(scope checks.Scope, s entrance) checks.Finding {
	at := s.Target.Name
	a, got := s.Data()
	alive := a.alive()
	alike := slices.DeleteFunc(slices.Sorted(maps.Keys(a.Direct)), func(name string) bool { return a.Direct[name] != a.Contact })
	var f checks.Finding
	switch {
	case !got || !s.Proof().IsComplete():
		return webSocket.UnknownFromProbe(s, at).CausedBy(checks.PublicNameRef(host(at)))
	case a.State == peer.Open:
		return webSocket.Pass(s, at, "a WebSocket to Chats opens through %s", at)
	case !a.ReachedHost(): // many firewalls do not let a node connect to the platform's own public address
		return webSocket.Unknown(s, at, "%s was not reached from this node", at).CausedBy(backends.Ref(at))
	case len(alike) > 0 && (len(alive) > 0 || strings.HasPrefix(a.Words, "HTTP 5")):
		f = webSocket.Fail(s, at, "no WebSocket to Chats opens through %s, nor on %s without the load balancer", at, strings.Join(alike, ", ")).
			WithRemedy(checks.RunOn(alike[0], "grep ws-xmpp /opt/zextras/log/nginx.log | tail     # why nginx does not reach the message dispatcher").Repeatable()).
			CausedBy(checks.UnitRef("carbonio-proxy-sidecar", alike[0]), checks.PingRef(alike[0]))
	case len(alive) > 0:
		return webSocket.Fail(s, at, "no WebSocket to Chats opens through %s, though it does on %s without the load balancer", at, alive[0]).
			Got("it %s", a.says()).Want("HTTP 101, and a reply to a ping").CausedBy(backends.Ref(at))
	default:
		f = webSocket.Unknown(s, at, "could not check whether %s lets WebSocket through: none could be opened on a proxy either", at)
	}
	if nodes := scope.Topology.With(platform.Chats); len(nodes) > 0 { // the dispatcher is on the first
		first := nodes[0].Name
		f = f.CausedBy(checks.PingRef(first), checks.UnitRef("carbonio-message-dispatcher", first), checks.UnitRef("carbonio-message-dispatcher-http-sidecar", first))
	}
	return f.Got("it %s", a.says()).Want("HTTP 101, and a reply to a ping")
}
