package directory

// This file finds the server that an LDAP URL points to. The host usually decides, because a typed port may be that of a
// tunnel, and a provider may be reached through LDAPS. The port counts only if the host has several servers.

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/internal/x/xslices"
)

// parseLDAPURL returns the first URL in a space-separated list, or an empty URL if that one is invalid.
func parseLDAPURL(urls string) *url.URL {
	first, _, _ := strings.Cut(strings.TrimSpace(urls), " ")
	parsed, err := url.Parse(first)
	if err != nil {
		return &url.URL{}
	}
	return parsed
}

func ldapURLHost(urls string) string { return parseLDAPURL(urls).Hostname() }

// ldapURLPort returns the port of a URL for plain LDAP or StartTLS, and "" for any other URL.
func ldapURLPort(urls string) string {
	parsed := parseLDAPURL(urls)
	if parsed.Scheme != "ldap" {
		return ""
	}
	return cmp.Or(parsed.Port(), strconv.Itoa(ldapPort))
}

// serverAtURL returns the server that an LDAP URL points to, or nil if that is not one of the platform's servers.
func (s directorySnapshot) serverAtURL(ldapURL string) *serverState {
	for _, server := range s.Members {
		if server.isAtURL(ldapURL) {
			return server
		}
	}
	return nil
}

// isAtURL reports whether an LDAP URL points to this server; see [directorySnapshot.findSharedHosts].
func (s *serverState) isAtURL(ldapURL string) bool {
	return s.isOnHostOf(ldapURL) && (!s.sharesHost || s.hasPortOf(ldapURL))
}

// isOnHostOf reports whether the URL has this server's host, under its own name or that of a neighbor.
func (s *serverState) isOnHostOf(ldapURL string) bool {
	host := ldapURLHost(ldapURL)
	return s.matchesHost(host) || slices.ContainsFunc(s.neighbors, func(other ldapServer) bool { return other.matchesHost(host) })
}

func (s *serverState) hasPortOf(ldapURL string) bool {
	return ldapURLPort(ldapURL) == strconv.Itoa(int(s.port()))
}

// neighborsOf returns the other typed servers on the host of a typed server.
func neighborsOf(server ldapServer, all []*serverState) []ldapServer {
	var neighbors []ldapServer
	for _, other := range all {
		isSameHost := other.host() == server.host() || other.Address.IsValid() && other.Address == server.Address
		if server.isTyped() && other.Name != server.Name && isSameHost {
			neighbors = append(neighbors, other.ldapServer)
		}
	}
	return neighbors
}

// findSharedHosts marks the typed servers whose host has another server, which need not have been typed. Call it after
// the servers were read, and before any URL is matched.
func (s directorySnapshot) findSharedHosts() {
	var knownURLs []string
	for _, server := range s.Members {
		knownURLs = slices.Concat(knownURLs, server.providerURLs(), server.serverIDURLs())
	}
	knownURLs = xslices.SortedUnique(knownURLs)

	for _, server := range xslices.Filter(s.Members, (*serverState).isTyped) {
		server.neighbors = neighborsOf(server.ldapServer, s.Members)

		hasOwnPort := func(ldapURL string) bool { return server.isOnHostOf(ldapURL) && server.hasPortOf(ldapURL) }
		hasOtherPort := func(ldapURL string) bool {
			return server.isOnHostOf(ldapURL) && !server.hasPortOf(ldapURL) && ldapURLPort(ldapURL) != ""
		}
		isOneOfSeveralPorts := slices.ContainsFunc(knownURLs, hasOwnPort) && slices.ContainsFunc(knownURLs, hasOtherPort)

		// No server replicates only from itself.
		providers := server.providerURLs()
		hasOnlyLocalProviders := len(providers) > 0 && xslices.All(providers, hasOtherPort)

		server.sharesHost = len(server.neighbors) > 0 || isOneOfSeveralPorts || hasOnlyLocalProviders
	}
}

// providerURLs returns the URLs from which the server replicates, as cn=config or else cn=monitor has them.
func (s *serverState) providerURLs() []string {
	switch {
	case s.Config != nil:
		return xslices.Map(s.Config.Agreements, func(agreement syncAgreement) string { return agreement.Provider })
	case s.Last != nil:
		return xslices.Map(s.Last.Links, func(link replicationLink) string { return link.Provider })
	}
	return nil
}

// serverIDURLs returns the URLs in the values of olcServerID, such as "1 ldap://srv1:389".
func (s *serverState) serverIDURLs() []string {
	if s.Config == nil {
		return nil
	}

	var urls []string
	for _, value := range s.Config.ServerIDs {
		if _, ldapURL, hasURL := strings.Cut(strings.TrimSpace(value), " "); hasURL {
			urls = append(urls, ldapURL)
		}
	}
	return urls
}

// providerNames returns the hosts of the URLs in the form that --servers takes, with a port unless it is the usual one.
// The port of an ldaps:// URL is left out, because --servers cannot use it.
func providerNames(urls []string) []string {
	var names []string
	for _, ldapURL := range urls {
		switch host, port := ldapURLHost(ldapURL), ldapURLPort(ldapURL); {
		case host == "":
		case port == "" || port == strconv.Itoa(ldapPort):
			names = append(names, host)
		default:
			names = append(names, net.JoinHostPort(host, port))
		}
	}
	return xslices.SortedUnique(names)
}
