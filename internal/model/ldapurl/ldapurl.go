// Package ldapurl reads ldap_url, the list of the LDAP servers to which a node's programs connect.
package ldapurl

import (
	"cmp"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
)

// A Server is where an LDAP URL leads.
type Server struct {
	Scheme string
	// Host is a name or an address.
	Host string
	Port int
}

var defaultPorts = map[string]string{"ldap": "389", "ldaps": "636"}

// Parse returns the servers in a list of URLs that are separated by spaces. It leaves out a socket and an invalid URL.
func Parse(urls string) []Server {
	var servers []Server
	for field := range strings.FieldsSeq(urls) {
		parsed, err := url.Parse(field)
		if err != nil || parsed.Hostname() == "" {
			continue
		}

		if port, err := strconv.Atoi(cmp.Or(parsed.Port(), defaultPorts[parsed.Scheme])); err == nil {
			servers = append(servers, Server{Scheme: parsed.Scheme, Host: parsed.Hostname(), Port: port})
		}
	}
	return servers
}

// Normalize returns the list of URLs with nothing but their schemes, hosts and ports, so that it cannot hold a secret.
func Normalize(urls string) string {
	var normalized []string
	for _, server := range Parse(urls) {
		normalized = append(normalized, server.Scheme+"://"+net.JoinHostPort(server.Host, strconv.Itoa(server.Port)))
	}
	return strings.Join(normalized, " ")
}

// IsLocal reports whether the host is the loopback interface, on which the HA playbook lets HAProxy listen.
func (s Server) IsLocal() bool {
	address, _ := netip.ParseAddr(s.Host) // A name gives the zero address.
	return strings.EqualFold(s.Host, "localhost") || address.IsLoopback()
}
