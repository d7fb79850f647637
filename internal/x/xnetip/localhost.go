package xnetip

import (
	"net/netip"
	"slices"
	"strings"
)

// localhostNames are the names that the hosts files of Ubuntu and RHEL give to the loopback addresses.
var localhostNames = []string{
	"localhost", "localhost.localdomain", "localhost4", "localhost4.localdomain4", "localhost6", "localhost6.localdomain6",
	"ip6-localhost", "ip6-loopback",
}

// IsLocalhost reports whether every machine takes a name or an address to mean itself.
func IsLocalhost(host string) bool {
	if slices.Contains(localhostNames, strings.ToLower(strings.TrimSuffix(host, "."))) {
		return true
	}

	address, err := netip.ParseAddr(host)
	return err == nil && address.IsLoopback()
}
