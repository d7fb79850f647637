package network

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// interfacesData holds a node's network interfaces, and the addresses to which it resolves its own name.
type interfacesData struct {
	Interfaces []checks.Interface `json:"interfaces"`
	Resolved   []netip.Addr       `json:"resolved,omitempty"`
	// LookupError is the error text if the node's name does not resolve.
	LookupError string `json:"unresolved,omitempty"`
}

// interfacesTargets returns a single probe target: the node that runs the probe, under its name in the topology.
func interfacesTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	self := scope.Node(scope.Self().Node)
	return []checks.Target[checks.NoParams]{{Name: self.Name, Node: self.Name}}, nil
}

func observeInterfaces(
	ctx context.Context, host checks.Host, target checks.Target[checks.NoParams],
) (interfacesData, error) {
	interfaces, err := host.Machine.Interfaces()
	if err != nil {
		return interfacesData{}, err
	}

	data := interfacesData{Interfaces: interfaces}
	if data.Resolved, err = host.Network.Lookup(ctx, target.Name); err != nil {
		if ctx.Err() != nil || checks.IsResourceExhausted(err) {
			return data, cmp.Or(ctx.Err(), err)
		}
		data.LookupError = err.Error()
	}
	return data, nil
}

// interfaceWith returns the interface that has address, or the zero value if none has it.
func (d interfacesData) interfaceWith(address netip.Addr) checks.Interface {
	for _, iface := range d.Interfaces {
		if slices.ContainsFunc(iface.Addresses, func(prefix netip.Prefix) bool { return prefix.Addr() == address }) {
			return iface
		}
	}
	return checks.Interface{}
}

// hasAddress reports whether address is on one of the node's interfaces.
func (d interfacesData) hasAddress(address netip.Addr) bool {
	return d.interfaceWith(address).Name != ""
}

// isOffline reports whether no interface has an address that other machines can use.
func (d interfacesData) isOffline() bool {
	isUsable := func(prefix netip.Prefix) bool { return prefix.Addr().IsGlobalUnicast() }
	return !slices.ContainsFunc(d.Interfaces, func(iface checks.Interface) bool {
		return slices.ContainsFunc(iface.Addresses, isUsable)
	})
}

// resolvedLocalAddress returns an address to which the node's name resolves and which is on one of the node's
// interfaces. If several addresses qualify, the one passed as an argument is preferred. If none qualifies, it returns
// the zero address.
func (d interfacesData) resolvedLocalAddress(preferred netip.Addr) netip.Addr {
	var found netip.Addr
	for _, address := range d.Resolved {
		if d.hasAddress(address) && (!found.IsValid() || address == preferred) {
			found = address
		}
	}
	return found
}

// String returns the interfaces except loopback, in the form "eth0 10.0.0.7/24, eth1 192.0.2.7/24".
func (d interfacesData) String() string {
	var entries []string
	for _, iface := range d.Interfaces {
		if iface.Loopback {
			continue
		}
		for _, prefix := range iface.Addresses {
			entries = append(entries, prefix.String()+" on "+iface.Name)
		}
	}
	return cmp.Or(strings.Join(entries, ", "), "no interface with an address")
}

// judgeInterface judges whether node resolves its own name to the private address by which the others know it.
func judgeInterface(scope checks.Scope, result checks.LocalResult[interfacesData], node platform.Node) checks.Finding {
	data, ok := result.Data()
	name := result.Target.Name
	if !ok || result.ProbeError() != (checks.ProbeError{}) {
		return interfaceCheck.UnknownFromProbe(result, name)
	}

	resolved := formatAddresses(data.Resolved)
	local := data.resolvedLocalAddress(node.Address)
	loopback := slices.IndexFunc(data.Resolved, func(address netip.Addr) bool {
		return address.IsLoopback() || data.interfaceWith(address).Loopback
	})

	var finding checks.Finding
	remedy := hostsLineRemedy(scope, data, node)
	switch {
	case len(data.Resolved) == 0:
		finding = interfaceCheck.Fail(result, name,
			"%s cannot resolve its own name%s", name, errortext.LookupSuffix(data.LookupError)).
			CausedBy(checks.HostsSelfRef(name), fault.WrongHostname.On(name).Ref())
	case loopback >= 0:
		finding = interfaceCheck.Fail(result, name,
			"%s resolves to the loopback address %s, so Consul cannot start", name, data.Resolved[loopback]).
			CausedBy(checks.HostsSelfRef(name), fault.WrongHostname.On(name).Ref())
	case !local.IsValid():
		finding = interfaceCheck.Fail(result, name,
			"%s resolves to %s, but the node does not have that address", name, resolved).
			CausedBy(checks.HostsSelfRef(name), fault.WrongHostname.On(name).Ref())
	case node.Address.IsValid() && !data.hasAddress(node.Address):
		finding = interfaceCheck.Warn(result, name,
			"the other nodes connect to %s at %s (%s), but it does not have that address",
			name, node.Address, node.AddressFrom)
	case node.Address.IsValid() && local != node.Address:
		finding = interfaceCheck.Fail(result, name,
			"%s resolves to %s on the node itself, but the other nodes use %s (%s)",
			name, resolved, node.Address, node.AddressFrom)
	case !local.IsPrivate() && scope.IsSingleServer():
		return interfaceCheck.Skip(result, name,
			"%s resolves to %s on %s, and a single server needs no private address", name, local, data.interfaceWith(local).Name)
	case !local.IsPrivate():
		finding = interfaceCheck.Warn(result, name, "%s uses %s, which is not a private address", name, local)
		finding = headline.Mark(finding, "the node's IP is not private", "the node's IP is private now")
		remedy = privateAddressRemedy(scope, name)
	default:
		return interfaceCheck.Pass(result, name, "%s resolves to %s on %s", name, local, data.interfaceWith(local).Name)
	}

	if data.isOffline() {
		finding = finding.CausedBy(checks.DefaultRouteRef(name))
	}

	wanted := "a private address"
	if scope.IsSingleServer() {
		wanted = "an address"
	}
	return finding.
		Got("%s for %s, while the node has %s", cmp.Or(resolved, "no address"), name, data).
		Want("%s on one of the node's interfaces", wanted).
		WithRemedy(remedy)
}

// privateAddressRemedy returns the remedy for a node whose name resolves to a public address. A node that may be a single
// server is not told to change its address, because its hosts file would then disagree with DNS.
func privateAddressRemedy(scope checks.Scope, node string) checks.Remedy {
	if areOtherNodesAssumed(scope, node) {
		return checks.Fixf("Keep the address for now. Only a platform of several nodes should use private addresses, and " +
			"the other nodes are only assumed, because /etc/hosts lists them.").
			Then(soleserver.HowToNameRoles(scope))
	}

	return checks.Fixf("Assign the internal interface an address in 10.0.0.0/8, 172.16.0.0/12 or 192.168.0.0/16, "+
		"and use it in %s.", placesOfAddress(scope)).InspectHere("ip -br addr")
}

// placesOfAddress returns the files in which the administrator states a node's address, for use in a remedy.
func placesOfAddress(scope checks.Scope) shell.Command {
	if scope.Topology.Inventory == nil {
		return shell.Sentencef("/etc/hosts")
	}
	return shell.Sentencef("the inventory and in /etc/hosts")
}

// hostsLineRemedy returns the advice to put the node's line into /etc/hosts.
// If the node's expected address is on none of its interfaces, it returns commands that help to find the right address.
func hostsLineRemedy(scope checks.Scope, data interfacesData, node platform.Node) checks.Remedy {
	if !data.hasAddress(node.Address) {
		return checks.Fixf("Map %s to the address of its internal interface in %s.", node.Name, placesOfAddress(scope)).
			InspectHere("ip -br addr\ngetent ahostsv4 %s", node.Name)
	}

	shortName, _, _ := strings.Cut(node.Name, ".")
	return checks.Fixf("Add this line to /etc/hosts on %s, and remove the name from all other lines.", node.Name).
		Run("# %s %s %s", node.Address, node.Name, shortName).AsText()
}

// formatAddresses returns the addresses in ascending order, separated by commas.
func formatAddresses(addresses []netip.Addr) string {
	sorted := slices.SortedStableFunc(slices.Values(addresses), netip.Addr.Compare)
	return strings.Join(xslices.Map(sorted, netip.Addr.String), ", ")
}
