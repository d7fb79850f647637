package access

// This file finds where nginx serves webmail and IMAP, and which of its rules may turn a request away.
// Carbonio generates the configuration from proxy/conf/nginx/templates in carbonio-proxy, and administrators add to it.

import (
	"context"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/dial"
)

const (
	// webRoot holds the login page and the web client. The Admin Panel has its own directory.
	webRoot    = "/opt/zextras/web"
	loginFile  = webRoot + "/login/index.html"
	clientFile = webRoot + "/iris/carbonio-shell-ui/current/index.html"
	// statusHangUp makes nginx close the connection without a response.
	statusHangUp = 444
)

// nginxConfig holds what the probes need to know of nginx's configuration.
type nginxConfig struct {
	servers []*nginxServer
	// rules are those of the http block, which every server inherits.
	rules []accessRule
	// lookupHandlers are the URLs at which nginx looks up the mailstore of a user.
	lookupHandlers []string
}

// An nginxServer is a server block for HTTP or for mail.
type nginxServer struct {
	names     []string
	listeners []nginxListener
	rules     []accessRule

	servesWebmail, servesIMAP bool
}

// An nginxListener is a listen directive. Its address is invalid if it listens on all addresses.
type nginxListener struct {
	address netip.Addr
	port    uint16

	hasTLS, hasProxyProtocol, isDefault bool
}

// An accessRule is a directive that can turn a request away with a status.
type accessRule struct {
	status int
	// location is the head of the innermost location block around the rule, or nil if there is none.
	location directive
}

func readNginxConfig(ctx context.Context, host checks.Host, path string) (nginxConfig, error) {
	var config nginxConfig
	walker := nginxWalker{host: host, visit: config.add}
	if err := walker.walkFile(ctx, path, 0); err != nil {
		return nginxConfig{}, err
	}
	return config, nil
}

func (c *nginxConfig) add(blocks []directive, current directive) {
	switch {
	case current.name() == "zm_lookup_handlers":
		c.lookupHandlers = append(c.lookupHandlers, current[1:]...)
	case len(blocks) == 0 || blocks[0].name() != "http" && blocks[0].name() != "mail":
	case len(blocks) == 1 && current.name() == "server":
		c.servers = append(c.servers, &nginxServer{})
	case len(blocks) == 1:
		c.rules = appendAccessRule(c.rules, blocks, current)
	case blocks[1].name() == "server":
		c.servers[len(c.servers)-1].add(blocks, current)
	}
}

func (s *nginxServer) add(blocks []directive, current directive) {
	switch current.name() {
	case "listen":
		if listener, ok := parseListener(current); ok {
			s.listeners = append(s.listeners, listener)
		}
	case "server_name":
		s.names = append(s.names, current[1:]...)
	case "protocol":
		s.servesIMAP = current.firstArgument() == "imap"
	case "alias":
		isWebRoot := strings.HasPrefix(current.firstArgument(), webRoot)
		s.servesWebmail = s.servesWebmail || isWebRoot && locationMayMatch(innermostLocation(blocks), webpage.Login)
	default:
		s.rules = appendAccessRule(s.rules, blocks, current)
	}
}

// parseListener parses a directive such as "listen [::]:443 default_server ssl". A Unix socket is not ok.
func parseListener(listen directive) (nginxListener, bool) {
	address := listen.firstArgument()
	colon := strings.LastIndexByte(address, ':')
	port, err := strconv.ParseUint(address[colon+1:], 10, 16)

	listener := nginxListener{
		port:             uint16(port),
		hasTLS:           slices.Contains(listen, "ssl"),
		hasProxyProtocol: slices.Contains(listen, "proxy_protocol"),
		isDefault:        slices.Contains(listen, "default_server"),
	}
	if specific, err := netip.ParseAddrPort(address); err == nil && !specific.Addr().IsUnspecified() {
		listener.address = specific.Addr()
	}
	return listener, err == nil && !slices.Contains(listen, "quic")
}

// appendAccessRule appends the directive to the rules, if it is one. A 5xx is an outage even if it is meant.
func appendAccessRule(rules []accessRule, blocks []directive, current directive) []accessRule {
	status := 0
	switch current.name() {
	case "deny":
		status = http.StatusForbidden
	case "auth_request":
		if current.firstArgument() != "off" {
			status = http.StatusForbidden
		}
	case "internal":
		status = http.StatusNotFound
	case "return":
		status, _ = strconv.Atoi(current.firstArgument()) // Anything else is the URL of a redirect.
	}

	if status < http.StatusBadRequest || status >= http.StatusInternalServerError {
		return rules
	}
	return append(rules, accessRule{status: status, location: innermostLocation(blocks)})
}

func innermostLocation(blocks []directive) directive {
	for _, block := range slices.Backward(blocks) {
		if block.name() == "location" {
			return block
		}
	}
	return nil
}

// locationMayMatch reports whether the head of a location block matches a path, even if nginx prefers another block.
// A nil location matches every path, and so does a regular expression that Go cannot compile.
func locationMayMatch(location directive, path string) bool {
	if location == nil {
		return true
	}

	// nginx allows the modifier and the pattern in one word, as in "~/static/(.*)".
	pattern := strings.Join(location[1:], "")
	if exact, ok := strings.CutPrefix(pattern, "="); ok {
		return path == exact
	}
	expression, ok := strings.CutPrefix(pattern, "~")
	if !ok {
		return strings.HasPrefix(path, strings.TrimPrefix(pattern, "^~"))
	}

	if rest, ignoresCase := strings.CutPrefix(expression, "*"); ignoresCase {
		expression = "(?i)" + rest
	}
	matches, err := regexp.MatchString(expression, path)
	return matches || err != nil
}

// hasRuleFor reports whether a rule of the server or of the http block may answer a request for the path with the status.
func (c nginxConfig) hasRuleFor(server *nginxServer, path string, status int) bool {
	return slices.ContainsFunc(slices.Concat(c.rules, server.rules), func(rule accessRule) bool {
		return rule.status == status && locationMayMatch(rule.location, path)
	})
}

// findWebmail returns the server that a browser gets for the name, and its endpoint. The server is nil if there is none.
// HTTPS is preferred, then a server with that name, then the default server.
func (c nginxConfig) findWebmail(name string, own ownAddresses) (*nginxServer, dial.Endpoint) {
	var bestServer *nginxServer
	var bestListener nginxListener
	bestRank := -1

	for _, server := range c.servers {
		for _, listener := range server.listeners {
			if !server.servesWebmail || !own.includes(listener.address) {
				continue
			}

			rank := 0
			if listener.hasTLS {
				rank += 4
			}
			if slices.ContainsFunc(server.names, func(other string) bool { return strings.EqualFold(other, name) }) {
				rank += 2
			}
			if listener.isDefault {
				rank++
			}

			if rank > bestRank {
				bestServer = server
				bestListener = listener
				bestRank = rank
			}
		}
	}
	return bestServer, c.endpointOf(bestListener, own)
}

// findIMAP returns one endpoint for each port on which nginx serves IMAP.
func (c nginxConfig) findIMAP(own ownAddresses) []dial.Endpoint {
	var endpoints []dial.Endpoint
	for _, server := range c.servers {
		for _, listener := range server.listeners {
			isKnown := slices.ContainsFunc(endpoints, func(e dial.Endpoint) bool { return e.Address.Port() == listener.port })
			if server.servesIMAP && !isKnown && own.includes(listener.address) {
				endpoints = append(endpoints, c.endpointOf(listener, own))
			}
		}
	}
	return endpoints
}

// endpointOf returns the endpoint of a listener. The PROXY protocol applies if any server asks for it on that socket.
func (c nginxConfig) endpointOf(listener nginxListener, own ownAddresses) dial.Endpoint {
	address := listener.address
	if !address.IsValid() {
		address = own.primary
	}

	hasProxyProtocol := slices.ContainsFunc(c.servers, func(server *nginxServer) bool {
		return slices.ContainsFunc(server.listeners, func(other nginxListener) bool {
			return other.hasProxyProtocol && other.port == listener.port && other.address == listener.address
		})
	})
	return dial.Endpoint{Address: netip.AddrPortFrom(address, listener.port), HasTLS: listener.hasTLS, HasProxyProtocol: hasProxyProtocol}
}

// ownAddresses are the addresses of the local node. A virtual host may name an address that another proxy holds.
type ownAddresses struct {
	// primary is the address at which other nodes reach this one.
	primary    netip.Addr
	interfaces []checks.Interface
}

func listOwnAddresses(host checks.Host, primary netip.Addr) (ownAddresses, error) {
	if !primary.IsValid() {
		return ownAddresses{}, checks.ErrNoAddress
	}
	interfaces, err := host.Machine.Interfaces()
	return ownAddresses{primary: primary, interfaces: interfaces}, err
}

// includes reports whether the node has the address. An invalid address stands for all addresses.
func (o ownAddresses) includes(address netip.Addr) bool {
	return !address.IsValid() || slices.ContainsFunc(o.interfaces, func(link checks.Interface) bool {
		return slices.ContainsFunc(link.Addresses, func(prefix netip.Prefix) bool { return prefix.Addr() == address })
	})
}
