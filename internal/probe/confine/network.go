package confine

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/internal/model/ldapurl"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/platform"
)

const dnsPort = "53"

// A siteNetwork looks up only the names of the platform. It reaches their addresses, private ones, and DNS resolvers.
type siteNetwork struct {
	network checks.Network
	starts  *startWatcher
	// names holds the allowed names in lower case.
	names map[string]bool
	// addresses has the known addresses of the nodes as its keys. Each lookup adds to them.
	addresses sync.Map
}

// Network returns the host with a network that is limited to the platform in the scope, and to its site.
func Network(host checks.Host, scope checks.Scope) checks.Host {
	site := &siteNetwork{network: host.Network, starts: &startWatcher{host: host}, names: map[string]bool{"localhost": true}}
	for _, node := range scope.Topology.Nodes {
		site.names[strings.ToLower(node.Name)] = true
		site.names[strings.ToLower(platform.ShortHostname(node.Name))] = true
		site.addresses.Store(node.Address, nil)
	}
	for _, server := range ldapurl.Parse(scope.Self().LDAPURL) {
		site.names[strings.ToLower(server.Host)] = true
	}

	interfaces, _ := host.Machine.Interfaces() // A probe that needs them reports the error.
	for _, link := range interfaces {
		for _, prefix := range link.Addresses {
			site.addresses.Store(prefix.Addr(), nil)
		}
	}

	host.Network = site
	return host
}

// IsConfined reports whether the host is a result of [Network]. A probe tests that to leave out what the network
// would allow, such as a question about an outside name to a resolver.
func IsConfined(host checks.Host) bool {
	_, isConfined := host.Network.(*siteNetwork)
	return isConfined
}

// Admit lets a confined host reach an address that DNS has given for a name, if that is a node's. Behind NAT, it is the
// site's own public address.
func Admit(host checks.Host, name string, address netip.Addr) {
	if site, isConfined := host.Network.(*siteNetwork); isConfined && site.names[strings.ToLower(name)] {
		site.addresses.Store(address.Unmap(), nil)
	}
}

func (n *siteNetwork) allowsAddress(address netip.Addr) bool {
	_, isOfNode := n.addresses.Load(address.Unmap())
	return isOfNode || !xnetip.IsPublic(address.Unmap())
}

// allowsHost reports whether a name or an address belongs to the site.
func (n *siteNetwork) allowsHost(host string) bool {
	if n.names[strings.ToLower(strings.TrimSuffix(host, "."))] {
		return true
	}

	address, err := netip.ParseAddr(host)
	return err == nil && n.allowsAddress(address)
}

func (n *siteNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(address) // The empty host of a wrong address is refused.
	if network != "unix" && port != dnsPort && !n.allowsHost(host) {
		return nil, refuse(ctx)
	}

	conn, err := n.network.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return n.starts.watch(ctx, conn), nil
}

func (n *siteNetwork) Lookup(ctx context.Context, name string) ([]netip.Addr, error) {
	if !n.allowsHost(name) {
		return nil, refuse(ctx)
	}

	addresses, err := n.network.Lookup(ctx, name)
	for _, address := range addresses {
		n.addresses.Store(address.Unmap(), nil)
	}
	return addresses, err
}

func (n *siteNetwork) Connect(ctx context.Context, address netip.Addr, ports []int) []error {
	if !n.allowsAddress(address) {
		return slices.Repeat([]error{refuse(ctx)}, len(ports))
	}
	return n.network.Connect(ctx, address, ports)
}

func (n *siteNetwork) Ping(ctx context.Context, address netip.Addr, count int) (checks.Echo, error) {
	if !n.allowsAddress(address) {
		return checks.Echo{}, refuse(ctx)
	}
	return n.network.Ping(ctx, address, count)
}

func (n *siteNetwork) Trace(ctx context.Context, address netip.Addr) (checks.Path, error) {
	if !n.allowsAddress(address) {
		return checks.Path{}, refuse(ctx)
	}
	return n.network.Trace(ctx, address)
}

func (n *siteNetwork) PathMTU(ctx context.Context, address netip.Addr, limit int) (checks.MTU, error) {
	if !n.allowsAddress(address) {
		return checks.MTU{}, refuse(ctx)
	}
	return n.network.PathMTU(ctx, address, limit)
}
