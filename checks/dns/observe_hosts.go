package dns

import (
	"context"
	"errors"
	"io/fs"
	"net/netip"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const hostsPath = "/etc/hosts"

// hostsFileAddressMap maps the lower-case name of each node in /etc/hosts to its sorted IPv4 addresses.
// IPv6 addresses are left out, because the nodes' AAAA records are not queried either.
type hostsFileAddressMap map[string][]string

// hostsFileTargets returns a single probe target, the file /etc/hosts. The target carries the names of all nodes, which
// the probe looks up in the file.
func hostsFileTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[[]string], error) {
	names := xslices.Map(scope.Topology.Nodes, func(node platform.Node) string { return node.Name })
	return []checks.Target[[]string]{{Name: hostsPath, Ask: names}}, nil
}

func observeHostsFile(_ context.Context, host checks.Host, target checks.Target[[]string]) (hostsFileAddressMap, error) {
	content, err := host.ReadFile(hostsPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	entries := platform.AddressesByHostName(platform.ParseHosts(content))
	data := hostsFileAddressMap{}
	for _, name := range target.Ask {
		name = strings.ToLower(name)
		if addresses, listed := entries[name]; listed {
			data[name] = sortedIPv4Addresses(addresses)
		}
	}
	return data, nil
}

// sortedIPv4Addresses returns the addresses that an IPv4 lookup in /etc/hosts yields. The result is never nil.
func sortedIPv4Addresses(addresses []netip.Addr) []string {
	ipv4 := []string{}
	for _, address := range addresses {
		// glibc answers an IPv4 lookup from a ::1 line with 127.0.0.1 (nss/nss_files/files-hosts.c).
		if address == netip.IPv6Loopback() {
			address = netip.AddrFrom4([4]byte{127, 0, 0, 1})
		}
		if address = address.Unmap(); address.Is4() {
			ipv4 = append(ipv4, address.String())
		}
	}
	return xslices.SortedUnique(ipv4)
}

// namesAndAddresses returns the set of all names and addresses in h.
func (h hostsFileAddressMap) namesAndAddresses() map[string]bool {
	set := map[string]bool{}
	for name, addresses := range h {
		set[name] = true
		for _, address := range addresses {
			set[address] = true
		}
	}
	return set
}
