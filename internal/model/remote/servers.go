package remote

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// MaxServers limits the members of a cluster in a remote run. Carbonio's clusters have two or three.
const MaxServers = 64

// Servers is the value of --servers.
type Servers struct {
	Cluster Cluster
	// List has no duplicates.
	List []Server
}

// A Server is one item of --servers.
type Server struct {
	// Host has the spelling of [NormalizeHost].
	Host string
	Port int
}

// String returns "HOST:PORT", which is also the name of a member that shares its host with another.
func (s Server) String() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) }

// HostOf returns a member's name without its port, if it has one.
func HostOf(name string) string {
	host, port, _ := net.SplitHostPort(name) // After an error, the port is empty.
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return name
	}
	return host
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
		if servers.List = xslices.AppendMissing(servers.List, Server{Host: host, Port: port}); len(servers.List) > MaxServers {
			return Servers{}, fmt.Errorf("the list names more than %d servers", MaxServers)
		}
	}

	if len(servers.List) == 0 {
		return Servers{}, fmt.Errorf("the list names no host; example: %s", cluster.Example())
	}
	return servers, nil
}

func parseServer(item string, defaultPort int) (host string, port int, err error) {
	// These errors do not quote the item, because it may hold a password.
	if strings.ContainsAny(item, "@=") {
		return "", 0, errors.New("expected HOST or HOST:PORT; give a login with --user and --password-file")
	}
	if strings.HasPrefix(strings.ToLower(item), "ldaps://") {
		return "", 0, errors.New("LDAPS is not supported; name the port for plain LDAP or StartTLS as HOST or HOST:PORT, usually 389")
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
