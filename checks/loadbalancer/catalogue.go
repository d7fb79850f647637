package loadbalancer

import (
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// allChecks lists this package's checks in the order in which reports show them.
var allChecks = []*checks.Check{forwardedPortsCheck, proxyProtocolCheck, backendsCheck, webSocketCheck, idleTimeoutCheck}

var publicNamesSetting = &checks.Setting[platform.PublicNames]{
	Key: "loadbalancer",
	Doc: "The public names that the load balancer answers for: of the proxies and of the MTAs, which may be the " +
		"same. Without it, that of the proxies is webmailHostname of the inventory or the name in LDAP, and that " +
		"of the MTAs is not checked. A single server is checked only with this setting.",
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
		"Hold connections through the load balancer for %s without using them, to see whether it cuts them.",
		idleTestDuration),
}

// componentsThatRunProbes are the components whose nodes run these checks. Mailstores are used because they are never
// behind the load balancer. A backend often cannot connect to itself through the load balancer.
var componentsThatRunProbes = []platform.Component{platform.ComponentMailstore}

var forwardedPortsCheck = &checks.Check{
	ID:    "loadbalancer.ports",
	Title: "Every service responds through its public name",
	Why: "Users and other mail servers know the platform only by its public names. A port that the load " +
		"balancer does not forward, or forwards to the wrong one, is seen by nobody inside.",
	Manual: "curl -sSI https://mail.example.com/robots.txt\n" +
		"openssl s_client -connect mail.example.com:993 -servername mail.example.com -quiet\n" +
		"openssl s_client -connect mx.example.com:587 -starttls smtp -quiet",
	Remedy: checks.Fixf("On the load balancer, forward the port in TCP mode to the same port of each member."),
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
	ID:    "loadbalancer.proxyprotocol",
	Title: "The load balancer sends no PROXY header that the nodes do not expect",
	Why: "Neither Carbonio's nginx nor its Postfix is configured for the PROXY protocol. They take its header " +
		"for the first words of the user: TLS fails, and the first command is an error.",
	Manual: "openssl s_client -connect mail.example.com:443 -servername mail.example.com </dev/null   # \"wrong version number\"",
	Remedy: checks.Fixf("Turn off the PROXY protocol on the load balancer. " +
		"In HAProxy, remove send-proxy and send-proxy-v2 from the server lines."),
	Sources: []platform.Source{
		platform.SourceProxyRepo.WithDetail("nginx templates"),
		platform.SourceHAProxyDocs.WithDetail("send-proxy"),
	},
	Phases:     []checks.Phase{checks.Health},
	Components: componentsThatRunProbes,
	Probes:     []checks.AnyProbe{portProbe},
}

var backendsCheck = &checks.Check{
	ID:    "loadbalancer.backends",
	Title: "The load balancer uses every proxy and every MTA, and only those that respond",
	Why: "With one member that is never used there is no redundancy, and nobody notices until the other one " +
		"fails. With one that is used though it is dead, every second connection fails.",
	Manual: "for i in 1 2 3 4; do openssl s_client -connect mail.example.com:443 -servername mail.example.com </dev/null 2>/dev/null | openssl x509 -noout -fingerprint; done",
	Remedy: checks.Fixf("On the load balancer, check the state of each member, and the health check that decides it."),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA.WithDetail("load balancers"),
		platform.SourceRFC8446.WithDetail("§2.2, resumption"),
	},
	Phases:     []checks.Phase{checks.Health},
	Components: componentsThatRunProbes,
	Probes:     []checks.AnyProbe{backendsProbe},
}

var webSocketCheck = &checks.Check{
	ID:    "loadbalancer.websocket",
	Title: "WebSocket gets through to Chats",
	Why: "A load balancer that speaks HTTP, or a firewall that inspects packets, may let pages through on port " +
		"443 and not WebSocket. Mail works then, and Chats does not connect. Only what is between a mailstore " +
		"and the public name is seen.",
	Manual: "curl -si --http1.1 -m 3 -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Protocol: xmpp' -H 'Sec-WebSocket-Key: " + sampleWebSocketKey + "' https://mail.example.com" + chatsWebSocketPath + "   # 101",
	Remedy: checks.Fixf("On the load balancer, forward port 443 in TCP mode, or pass on the headers Upgrade and " +
		"Connection over HTTP/1.1. On a firewall that inspects packets, allow WebSocket on port 443."),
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
	ID:    "loadbalancer.timeouts",
	Title: "The load balancer leaves idle connections open",
	Why: "Mail clients wait for new mail on connections on which nothing happens for up to half an hour (IMAP " +
		"IDLE), and so do Chats. A load balancer that cuts them after a minute makes every client connect, and " +
		"log in, again and again.",
	Manual: "time openssl s_client -connect mail.example.com:993 -quiet   # and again to a proxy itself",
	Remedy: checks.Fixf(`Raise the idle timeout of the load balancer to 30 minutes. ` +
		`In HAProxy, set "timeout client 30m" and "timeout server 30m".`),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("haproxy.cfg: 30 minutes"),
		platform.SourceRFC2177,
	},
	Phases:     []checks.Phase{checks.Health},
	Components: componentsThatRunProbes,
	Probes:     []checks.AnyProbe{idleTimeoutProbe},
	Wants:      idleTestSetting,
}
