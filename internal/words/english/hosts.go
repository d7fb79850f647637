package english

import (
	"net"
	"net/netip"
	"strings"
)

// ShortenNodeNames maps each node name to its [ShortenNodeName].
// It returns nil if that is the same for two nodes.
func ShortenNodeNames(nodes []string) map[string]string {
	shortNames := map[string]string{}
	isTaken := map[string]bool{}
	for _, node := range nodes {
		if shortNames[node] != "" {
			continue
		}

		label := ShortenNodeName(node)
		if isTaken[label] {
			return nil
		}
		isTaken[label] = true
		shortNames[node] = label
	}
	return shortNames
}

// ShortenNodeName returns a host name without its domain, or an IP address unchanged. A port stays.
func ShortenNodeName(node string) string {
	if host, port, err := net.SplitHostPort(node); err == nil {
		return net.JoinHostPort(ShortenNodeName(host), port)
	}
	if _, err := netip.ParseAddr(node); err == nil {
		return node
	}
	label, _, _ := strings.Cut(node, ".")
	return label
}
