package loadbalancer

import (
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/platform"
)

// allChecks lists this package's checks in the order in which reports show them.
var allChecks = []*checks.Check{forwardedPortsCheck, proxyProtocolCheck, backendsCheck, webSocketCheck, idleTimeoutCheck}

var publicNamesSetting = &checks.Setting[platform.PublicNames]{
	Key: "loadbalancer",
	Doc: "The load balancer's public hostnames for the proxies and for the MTAs, which may be the same. By " +
		"default, the proxy hostname comes from webmailHostname in the inventory or from LDAP, and the MTAs are " +
		"not checked. A single server is checked only if you configure this setting.",
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("load balancers"),
		platform.SourceInstallPlaybook.WithDetail("webmailHostname"),
	},
	Sample: "{proxy: mail.example.com, mta: mx.example.com}",
	Check:  platform.PublicNames.Validate,
}

var idleTestSetting = &checks.Setting[bool]{
	Flag: "idle",
	Doc: fmt.Sprintf(
		"Test whether the load balancer closes connections that are idle for %g minutes.",
		idleTestDuration.Minutes()),
}

// componentsThatRunProbes are the components whose nodes run these checks. Mailstores are used because they are never
// behind the load balancer. A backend often cannot connect to itself through the load balancer.
var componentsThatRunProbes = []platform.Component{platform.ComponentMailstore}

var forwardedPortsCheck = &checks.Check{
	ID:       checkid.LoadBalancerPorts,
	Title:    "Every service responds at its public hostname",
	Headline: checks.Headline{Problem: "a port fails at the public name", Repair: "the public name responds again"},
	Why: "Users and other mail servers cannot reach a service if the load balancer does not forward its port " +
		"correctly. Checks between the nodes do not reveal this problem.",
	Manual: "curl -sSI https://mail.example.com/robots.txt\n" +
		"openssl s_client -connect mail.example.com:993 -servername mail.example.com -quiet\n" +
		"openssl s_client -connect mx.example.com:587 -starttls smtp -quiet",
	Remedy: checks.Fixf("On the load balancer, forward the port in TCP mode to the same port on each backend."),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("load balancers"),
		platform.SourceManualRequirements.WithDetail("network"),
		platform.SourceProxyRepo.WithDetail("nginx templates"),
	},
	Phases:     []checks.Phase{checks.Health},
	Components: componentsThatRunProbes,
	Probes:     []checks.AnyProbe{portProbe},
}

var proxyProtocolCheck = &checks.Check{
	ID:       "loadbalancer.proxyprotocol",
	Title:    "The load balancer does not send an unexpected PROXY header",
	Headline: checks.Headline{Problem: "the balancer sends a PROXY header", Repair: "the PROXY header is no longer sent"},
	Why: "Carbonio's nginx and Postfix do not expect a PROXY header, so TLS handshakes and the client's first " +
		"command fail.",
	Manual: "openssl s_client -connect mail.example.com:443 -servername mail.example.com </dev/null   # \"wrong version number\"",
	Remedy: checks.Fixf("Turn off the PROXY protocol on the load balancer (in HAProxy, remove the send-proxy and send-proxy-v2 options)."),
	Sources: []platform.Source{
		platform.SourceProxyRepo.WithDetail("nginx templates"),
		platform.SourceHAProxyDocs.WithDetail("send-proxy"),
	},
	Phases:     []checks.Phase{checks.Health},
	Components: componentsThatRunProbes,
	Probes:     []checks.AnyProbe{portProbe},
}

var backendsCheck = &checks.Check{
	ID:       "loadbalancer.backends",
	Title:    "The load balancer uses every working proxy and MTA, and no failed ones",
	Headline: checks.Headline{Problem: "connections via the load balancer fail", Repair: "the load balancer works again"},
	Why: "An unused backend provides no redundancy, and a failed backend that is still in use makes some connections " +
		"fail.",
	Manual: "for i in 1 2 3 4; do openssl s_client -connect mail.example.com:443 -servername mail.example.com </dev/null 2>/dev/null | openssl x509 -noout -fingerprint; done",
	Remedy: checks.Fixf("On the load balancer, review the state and the health check of each backend."),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("load balancers"),
		platform.SourceRFC8446.WithDetail("§2.2, resumption"),
	},
	Phases:     []checks.Phase{checks.Health},
	Components: componentsThatRunProbes,
	Probes:     []checks.AnyProbe{backendsProbe},
}

var webSocketCheck = &checks.Check{
	ID:       "loadbalancer.websocket",
	Title:    "WebSocket connections reach Chats",
	Headline: checks.Headline{Problem: "WebSockets do not reach Chats", Repair: "WebSockets reach Chats again"},
	Why: "Chats cannot connect if a load balancer or firewall blocks WebSocket on port 443, even though webmail " +
		"works. The check covers only the path from a mailstore to the public hostname.",
	Manual: "curl -si --http1.1 -m 3 -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Protocol: xmpp' -H 'Sec-WebSocket-Key: " + sampleWebSocketKey + "' https://mail.example.com" + chatsWebSocketPath + "   # 101",
	Remedy: checks.Fixf("Allow WebSocket on port 443 in the load balancer and any firewall, either in TCP mode or by forwarding " +
		"the Upgrade and Connection headers over HTTP/1.1."),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("network, WebSocket"),
		platform.SourceProxyRepo.WithDetail("nginx templates"),
		platform.SourceMessageDispatcherRepo.WithDetail("mongooseim.toml"),
	},
	Phases:     []checks.Phase{checks.Health},
	Components: componentsThatRunProbes,
	Probes:     []checks.AnyProbe{webSocketProbe},
}

var idleTimeoutCheck = &checks.Check{
	ID:       "loadbalancer.timeouts",
	Title:    "The load balancer keeps idle connections open",
	Headline: checks.Headline{Problem: "the balancer drops idle connections", Repair: "idle connections now stay open"},
	Why: "If the load balancer closes idle connections early, mail and chat clients must reconnect and log in " +
		"repeatedly. Clients that use IMAP IDLE wait for new mail on a silent connection for up to 30 minutes.",
	Manual: "time openssl s_client -connect mail.example.com:993 -quiet   # repeat this directly against a proxy",
	Remedy: checks.Fixf("Raise the load balancer's idle timeout to 30 minutes " +
		"(in HAProxy, set both the client timeout and the server timeout)."),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("haproxy.cfg: 30 minutes"),
		platform.SourceRFC2177,
	},
	Phases:     []checks.Phase{checks.Health},
	Components: componentsThatRunProbes,
	Probes:     []checks.AnyProbe{idleTimeoutProbe},
	Wants:      idleTestSetting,
}
