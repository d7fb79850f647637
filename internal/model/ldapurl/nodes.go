package ldapurl

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/platform"
)

// Nodes returns the LDAP servers to which a node's list of URLs leads, in its order. The HAProxy on localhost leads to the
// masters. It returns nil if the list is empty, or names anything else, such as a balancer.
func Nodes(topology platform.Topology, node, urls string) []string {
	servers := topology.NodesWith(platform.ComponentDirectory, platform.ComponentDirectoryReplica)

	var names []string
	for _, url := range Parse(urls) {
		address, _ := netip.ParseAddr(url.Host) // A name gives the zero address.
		i := slices.IndexFunc(servers, func(server platform.Node) bool {
			return strings.EqualFold(server.Name, url.Host) || address.IsValid() && server.Address == address ||
				url.IsLocal() && server.Name == node
		})

		switch {
		case i >= 0:
			names = append(names, servers[i].Name)
		case url.IsLocal():
			names = append(names, platform.NodeNames(topology.NodesWith(platform.ComponentDirectory))...)
		default:
			return nil
		}
	}
	return names
}
