package remote

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/platform"
)

// MaxServers limits the members of a cluster in a remote run. Carbonio's clusters have two or three.
const MaxServers = 64

// ErrSharedHost is the reason for refusing a cluster with several members on one host.
var ErrSharedHost = errors.New("several members on one host are not supported, because a member is identified by its host")

// Servers is the value of --servers.
type Servers struct {
	Cluster Cluster
	// Hosts holds distinct IP addresses, and names in lower case.
	Hosts []string
	Port  int
}

// ParseServers reads a list of the form "HOST[:PORT],…". A host without a port has the cluster's default port.
func ParseServers(cluster Cluster, list string) (Servers, error) {
	servers := Servers{Cluster: cluster}
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item == "" {
			continue
		}

		host, port, err := parseServer(item, cluster.DefaultPort)
		if err != nil {
			return Servers{}, err
		}
		if err := servers.add(host, port); err != nil {
			return Servers{}, err
		}
	}

	if len(servers.Hosts) == 0 {
		return Servers{}, fmt.Errorf("the list names no host; example: %s", cluster.Example())
	}
	return servers, nil
}

func (s *Servers) add(host string, port int) error {
	isListed := slices.Contains(s.Hosts, host)
	switch {
	case isListed && port == s.Port:
		return nil
	case isListed:
		return fmt.Errorf("%s has the ports %d and %d; %w", host, s.Port, port, ErrSharedHost)
	case len(s.Hosts) > 0 && port != s.Port:
		return fmt.Errorf("%s has port %d and %s has port %d, but all members must use the same port", s.Hosts[0], s.Port, host, port)
	case len(s.Hosts) == MaxServers:
		return fmt.Errorf("the list names more than %d hosts", MaxServers)
	}

	s.Hosts = append(s.Hosts, host)
	s.Port = port
	return nil
}

func parseServer(item string, defaultPort int) (host string, port int, err error) {
	// These errors do not quote the item, because it may hold a password.
	if strings.ContainsAny(item, "@=") {
		return "", 0, errors.New("expected HOST or HOST:PORT; a login belongs in a configuration (-c)")
	}
	if strings.Contains(item, "/") {
		return "", 0, errors.New("expected HOST or HOST:PORT, not a URL or a path")
	}

	host, portText, err := net.SplitHostPort(item)
	if err != nil {
		host, portText = strings.Trim(item, "[]"), strconv.Itoa(defaultPort)
	}
	if host = NormalizeHost(host); host == "" {
		return "", 0, fmt.Errorf("%.80q is not a hostname or an IP address; separate the servers with commas", item)
	}

	number, err := strconv.ParseUint(portText, 10, 16)
	if err != nil || number == 0 {
		return "", 0, fmt.Errorf("the port of %s must be a number from 1 to 65535", host)
	}
	return host, int(number), nil
}

// NormalizeHost returns the one spelling of an IP address or a host name, or "" if host is neither. A name needs no domain,
// and may have underscores, as the names of containers do.
func NormalizeHost(host string) string {
	name := strings.ToLower(strings.TrimSuffix(host, "."))
	if address, err := netip.ParseAddr(name); err == nil && address.Zone() == "" {
		return address.Unmap().String()
	}
	if !platform.IsValidFQDN(strings.ReplaceAll(name, "_", "-") + ".example") {
		return ""
	}
	return name
}
