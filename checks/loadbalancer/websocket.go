package loadbalancer

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// chatsWebSocketPath is the WebSocket of Chats that opens without a login. The other one, /services/chats/events,
	// returns 401 whether or not the upgrade request arrives.
	chatsWebSocketPath = "/services/messaging/ws-xmpp"

	// These are the example key from RFC 6455 §1.3, and the Sec-WebSocket-Accept value that a server derives from it.
	sampleWebSocketKey    = "dGhlIHNhbXBsZSBub25jZQ==" // This example key is public.
	sampleWebSocketAccept = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="

	// These two WebSocket frames are masked, as a client's frames must be, and have no payload.
	webSocketPingFrame  = "\x89\x80mask"
	webSocketCloseFrame = "\x88\x80mask"

	maxHTTPResponseBytes = 64 << 10
)

var chatsWebSocketService = publicService{port: 443, implicitTLS: true, isWebSocket: true}

// webSocketTargets returns the HTTPS service, if the platform has Chats.
func webSocketTargets(scope checks.Scope, _ checks.Host) ([]serviceTarget, error) {
	if !hasChats(scope) {
		return nil, nil
	}
	return serviceTargets(scope, chatsWebSocketService.port), nil
}

// webSocketUpgradeRequest returns the HTTP request that opens the WebSocket of Chats at a public name.
func webSocketUpgradeRequest(name string) string {
	return "GET " + chatsWebSocketPath + " HTTP/1.1\r\n" +
		"Host: " + name + "\r\n" +
		"Origin: https://" + name + "\r\n" +
		"User-Agent: carbonio-check\r\n" +
		"Connection: Upgrade\r\n" +
		"Upgrade: websocket\r\n" +
		"Sec-WebSocket-Version: 13\r\n" +
		"Sec-WebSocket-Protocol: xmpp\r\n" +
		"Sec-WebSocket-Key: " + sampleWebSocketKey + "\r\n\r\n"
}

// tryWebSocket opens a WebSocket on conn and waits for the reply to a ping.
// The ping is needed because a firewall may let the handshake through and then drop the frames.
func tryWebSocket(ctx context.Context, conn net.Conn, name string) (serviceData, error) {
	if _, err := io.WriteString(conn, webSocketUpgradeRequest(name)); err != nil {
		return serviceDataFromError(ctx, err)
	}

	reader := bufio.NewReader(io.LimitReader(conn, maxHTTPResponseBytes))
	response, err := http.ReadResponse(reader, nil) // Closing the body would read all of it, and the caller closes conn.
	if err != nil {
		data, err := serviceDataFromError(ctx, err)
		data.Words = truncateReply([]byte(data.Words))
		return data, err
	}
	if response.StatusCode != http.StatusSwitchingProtocols ||
		response.Header.Get("Sec-WebSocket-Accept") != sampleWebSocketAccept {
		status := "HTTP " + strconv.Itoa(response.StatusCode)
		return serviceData{State: peer.WrongProtocol, Words: status}, nil
	}

	if _, err = io.WriteString(conn, webSocketPingFrame); err != nil {
		return serviceDataFromError(ctx, err)
	}
	unexpected, err := awaitPong(reader)
	if err != nil {
		return serviceDataFromError(ctx, err)
	}
	if unexpected != "" {
		return serviceData{State: peer.WrongProtocol, Words: unexpected}, nil
	}

	_, _ = io.WriteString(conn, webSocketCloseFrame) // The WebSocket has worked, even if closing it fails.
	return serviceData{State: peer.Open}, nil
}

// judgeWebSockets returns a finding for each probing node's WebSocket probe.
// The check is skipped where HTTPS itself fails.
func judgeWebSockets(scope checks.Scope, observations checks.Observations) []checks.Finding {
	httpsFailsFrom := map[string]bool{}
	for result := range portProbe.Results(observations) {
		if data, ok := result.Data(); ok && result.Target.Ask.Port == chatsWebSocketService.port {
			httpsFailsFrom[result.Vantage] = data.State != peer.Open
		}
	}

	var findings []checks.Finding
	for result := range webSocketProbe.Results(observations) {
		target := result.Target.Name
		if httpsFailsFrom[result.Vantage] {
			findings = append(findings, webSocketCheck.Skip(result, target, "%s does not respond to HTTPS", target))
		} else {
			findings = append(findings, judgeWebSocket(scope, result))
		}
	}
	return findings
}

// judgeWebSocket judges whether a WebSocket to Chats opens through the public name.
// It blames the load balancer only if every proxy responds differently when it is contacted directly.
func judgeWebSocket(scope checks.Scope, result serviceResult) checks.Finding {
	target := result.Target.Name
	data, ok := result.Data()
	switch {
	case !ok || !result.Proof().IsComplete():
		return webSocketCheck.UnknownFromProbe(result, target).CausedBy(checks.PublicNameRef(targetHostname(target)))
	case data.State == peer.Open:
		return webSocketCheck.Pass(result, target, "WebSocket connections to Chats work through %s", target)
	case !data.ReachedHost(): // Many firewalls do not let a node connect to the platform's own public address.
		return webSocketCheck.Unknown(result, target, "%s is not reachable from this node", target).
			CausedBy(backendsCheck.Ref(target))
	}

	working := data.respondingBackends()
	failingAlike := xslices.Filter(data.backendNames(), func(name string) bool { return data.Direct[name] == data.Contact })

	var finding checks.Finding
	switch {
	case len(failingAlike) > 0 && (len(working) > 0 || strings.HasPrefix(data.Words, "HTTP 5")):
		proxy := failingAlike[0]
		showLog := checks.Fixf("Find out why nginx cannot reach the message dispatcher.").
			InspectOn(proxy, "grep ws-xmpp %s | tail", programs.NginxLog)
		finding = webSocketCheck.Fail(result, target,
			"WebSocket connections to Chats fail both through %s and directly on %s",
			target, english.List(failingAlike)).
			WithRemedy(showLog).
			CausedBy(programs.ProxySidecar.Ref(proxy), checks.PingRef(proxy)).
			CausedBy(messageDispatcherCauses(scope)...)

	case len(working) > 0:
		finding = webSocketCheck.Fail(result, target,
			"WebSocket connections to Chats fail through %s, but work directly on %s", target, working[0]).
			CausedBy(backendsCheck.Ref(target))

	default:
		finding = webSocketCheck.Unknown(result, target,
			"could not check whether %s forwards WebSocket connections, because they also fail directly on the proxies", target).
			CausedBy(messageDispatcherCauses(scope)...)
	}
	return finding.Got("a server that %s", data.describeResponse()).Want("HTTP 101, and a reply to a ping")
}

// messageDispatcherCauses returns references to the findings that would explain a failure of the message dispatcher.
// The dispatcher runs on the first Chats node.
func messageDispatcherCauses(scope checks.Scope) []checks.FindingRef {
	chatsNodes := scope.Topology.NodesWith(platform.ComponentChats)
	if len(chatsNodes) == 0 {
		return nil
	}

	node := chatsNodes[0].Name
	return []checks.FindingRef{
		checks.PingRef(node),
		programs.Dispatcher.Ref(node),
		programs.DispatcherHTTPSidecar.Ref(node),
	}
}
