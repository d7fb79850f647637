package loadbalancer

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// A publicService is a service that the load balancer forwards, with a short dialogue that shows whether it works.
type publicService struct {
	component platform.Component
	port      int
	purpose   string
	// implicitTLS is set if the connection uses TLS from its first byte.
	implicitTLS bool
	// greeting is the start of the server's first line. It is empty if the client speaks first.
	greeting string
	// request is the text that the probe sends, in which %s stands for the public name. It may be empty.
	request string
	// replyPattern matches the first line of a correct reply to the request.
	replyPattern *lazyregexp.Regexp
	// isWebSocket is set if the probe opens a WebSocket in place of the dialogue.
	isWebSocket bool
	// essential is set if every platform needs the service.
	// Other services may be left off the load balancer on purpose.
	essential bool
}

const (
	chatsPort      = 5222
	adminPanelPort = 6071
)

// publicServices are the services that the Carbonio manual puts behind the load balancer.
// The HTTP requests are ones that nginx answers by itself, because any other page would test a mailstore.
var publicServices = []publicService{
	{
		component:    platform.ComponentProxy,
		port:         80,
		purpose:      "HTTP",
		request:      httpGetRequest("/"),
		replyPattern: httpOKOrRedirectPattern,
	},
	{
		component:    platform.ComponentProxy,
		port:         443,
		purpose:      "HTTPS",
		implicitTLS:  true,
		request:      httpGetRequest("/robots.txt"),
		replyPattern: httpOKOrRedirectPattern,
		essential:    true,
	},
	{
		component:    platform.ComponentProxy,
		port:         110,
		purpose:      "POP3",
		greeting:     peer.POP3Greeting,
		request:      "QUIT\r\n",
		replyPattern: lazyregexp.New(`^\+OK`),
	},
	{
		component:    platform.ComponentProxy,
		port:         143,
		purpose:      "IMAP",
		greeting:     peer.IMAPGreeting,
		request:      "a LOGOUT\r\n",
		replyPattern: lazyregexp.New(`^(\* BYE|a OK)`),
	},
	{component: platform.ComponentProxy, port: 993, purpose: "IMAPS", implicitTLS: true, greeting: peer.IMAPGreeting},
	{component: platform.ComponentProxy, port: 995, purpose: "POP3S", implicitTLS: true, greeting: peer.POP3Greeting},
	{component: platform.ComponentProxy, port: chatsPort, purpose: "Chats", implicitTLS: true},
	{component: platform.ComponentProxy, port: adminPanelPort, purpose: "Admin Panel", implicitTLS: true},
	{component: platform.ComponentProxy, port: 8636, purpose: "address book", implicitTLS: true},

	// Nothing is sent on port 25, because postscreen penalizes a client that speaks before the greeting is complete.
	{component: platform.ComponentMTA, port: 25, purpose: "SMTP", greeting: peer.SMTPGreeting, essential: true},
	{component: platform.ComponentMTA, port: 465, purpose: "submission over TLS", implicitTLS: true, greeting: peer.SMTPGreeting},
	{
		component:    platform.ComponentMTA,
		port:         587,
		purpose:      "submission",
		greeting:     peer.SMTPGreeting,
		request:      "QUIT\r\n",
		replyPattern: lazyregexp.New(`^221`),
	},
}

var httpOKOrRedirectPattern = lazyregexp.New(`^HTTP/1\.[01] [23]`)

// httpGetRequest returns a request for path, with %s in place of the host name.
func httpGetRequest(path string) string {
	return "GET " + path + " HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n"
}

// requestFor returns the service's request with the public name filled in.
func (s publicService) requestFor(name string) string {
	return strings.ReplaceAll(s.request, "%s", name)
}

// serviceOnPort returns the entry of publicServices for port.
// For any other port it returns an entry with no greeting or request.
func serviceOnPort(port int) publicService {
	for _, service := range publicServices {
		if service.port == port {
			return service
		}
	}
	return publicService{port: port}
}

// serviceParams names the port of a public service and the nodes behind it.
type serviceParams struct {
	Port     int           `json:"port"`
	Backends []backendNode `json:"nodes,omitempty"`
}

// A backendNode is a node behind a public name.
type backendNode struct {
	Name string `json:"name"`
	// Address is the IP address and port for a direct connection. It is empty if the node's address is not known.
	Address string `json:"address,omitempty"`
}

// publicName returns the name by which users reach the proxies or the MTAs, or "" if it is not known.
func publicName(scope checks.Scope, component platform.Component) string {
	configured := publicNamesSetting.Value(scope)
	if component == platform.ComponentMTA {
		return configured.MTA
	}

	// The webmail name of a single server is the server itself, unless the user says that a load balancer has it.
	if configured.Proxy != "" || scope.IsSingleServer() {
		return configured.Proxy
	}
	webmail, _ := scope.Topology.WebmailHostname()
	return webmail
}

// targetHostname returns the public name in a target such as "mail.example.com:443".
func targetHostname(target string) string {
	// Splitting cannot fail, because this package built the target from a host and a port.
	name, _, _ := net.SplitHostPort(target)
	return name
}

func hasChats(scope checks.Scope) bool {
	return len(scope.Topology.NodesWith(platform.ComponentChats)) > 0
}

// serviceTargets returns a probe target for each public service that uses one of the given ports. It leaves out a
// service whose public host name is not known, and the Chats service on a platform without Chats.
func serviceTargets(scope checks.Scope, ports ...int) []serviceTarget {
	var targets []serviceTarget
	for _, service := range publicServices {
		name := publicName(scope, service.component)
		if name == "" || !slices.Contains(ports, service.port) || service.port == chatsPort && !hasChats(scope) {
			continue
		}

		params := serviceParams{Port: service.port}
		for _, node := range scope.Topology.NodesWith(service.component) {
			backend := backendNode{Name: node.Name}
			if node.Address.IsValid() {
				backend.Address = node.AddressWithPort(service.port)
			}
			params.Backends = append(params.Backends, backend)
		}

		address := net.JoinHostPort(name, strconv.Itoa(service.port))
		targets = append(targets, serviceTarget{Name: address, Address: address, Ask: params})
	}
	return targets
}
