package services

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/internal/xnetip"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// clientFacingPorts are the ports that may be open to the Internet: SSH, and those that the Carbonio manual lists under
// "Requirements".
var clientFacingPorts = []int{22, 25, 80, 110, 143, 443, 465, 587, 993, 995, 5222, 8636}

// publicPortsData holds the public addresses of a node, and the ports that listen on them.
type publicPortsData struct {
	Public []netip.Addr  `json:"public,omitempty"`
	Ports  []exposedPort `json:"ports,omitempty"`
	// Firewall is the zero value if the node has no public address, and in observations of 0.3.0.
	Firewall firewall.State `json:"firewall,omitzero"`
}

// exposedPort is a port that listens on a public address.
type exposedPort struct {
	Port     int    `json:"port"`
	Protocol string `json:"protocol"`
	Process  string `json:"process,omitempty"`
}

// observePublicPorts returns the public addresses of the node, and the ports that are bound to them or to all
// addresses.
func observePublicPorts(ctx context.Context, host checks.Host, _ targetWithoutParams) (publicPortsData, error) {
	interfaces, err := host.Machine.Interfaces()
	if err != nil {
		return publicPortsData{}, err
	}

	var data publicPortsData
	for _, link := range interfaces {
		for _, prefix := range link.Addresses {
			if xnetip.IsPublic(prefix.Addr()) {
				data.Public = append(data.Public, prefix.Addr())
			}
		}
	}
	if len(data.Public) == 0 {
		return data, nil
	}

	// If the firewall's rules cannot be read, the judge assumes that they close nothing.
	data.Firewall, _ = firewall.Read(ctx, host)

	hasPublicIPv4 := slices.ContainsFunc(data.Public, netip.Addr.Is4)
	sockets, err := host.Machine.Listeners(ctx)
	for _, socket := range sockets {
		// A socket on "::" accepts IPv4 connections too.
		isWildcard := socket.Address.IsUnspecified() && (socket.Address.Is6() || hasPublicIPv4)
		if isWildcard || slices.Contains(data.Public, socket.Address.Unmap()) {
			data.Ports = append(data.Ports,
				exposedPort{Port: socket.Port, Protocol: socket.Protocol, Process: socket.Process})
		}
	}

	// Sort by port, protocol and descending process name.
	// If a port is listed twice, the entry with a process name then comes first and survives the removal of duplicates.
	slices.SortStableFunc(data.Ports, func(a, b exposedPort) int {
		return cmp.Or(cmp.Compare(a.Port, b.Port), cmp.Compare(a.Protocol, b.Protocol), cmp.Compare(b.Process, a.Process))
	})
	data.Ports = slices.CompactFunc(data.Ports, func(a, b exposedPort) bool {
		return a.Port == b.Port && a.Protocol == b.Protocol
	})
	return data, err
}

// judgeExposedPorts returns a warning if any of Carbonio's internal ports listens on a public address.
func judgeExposedPorts(scope checks.Scope, result checks.LocalResult[publicPortsData]) checks.Finding {
	node := result.Vantage
	if !result.Proof().IsComplete() {
		return exposedPortsCheck.UnknownFromProbe(result, node)
	}
	data, _ := result.Data()
	if len(data.Public) == 0 {
		return exposedPortsCheck.Pass(result, node, "%s has no public address", node)
	}

	internal := xslices.Filter(data.Ports, func(port exposedPort) bool { return internalPortPurpose(port) != "" })
	addresses := strings.Join(xslices.Map(data.Public, netip.Addr.String), ", ")
	if len(internal) == 0 {
		return exposedPortsCheck.Pass(result, node, "only client ports are open on the public address of %s", node).
			Got("%s", addresses)
	}

	var ports, gotLines []string
	for _, port := range internal {
		if slices.ContainsFunc(data.Public, func(address netip.Addr) bool { return data.isExposed(port, address) }) {
			ports = append(ports, port.portRange().String())
			line := fmt.Sprintf("%s (%s) %s", port.portRange(), internalPortPurpose(port), port.Process)
			gotLines = append(gotLines, strings.TrimSpace(line))
		}
	}
	if len(ports) == 0 {
		return exposedPortsCheck.Pass(result, node,
			"%s blocks the internal ports on the public address of %s", data.Firewall.Program, node).
			Got("%s", addresses)
	}

	return exposedPortsCheck.Warn(result, node,
		"%s exposes internal ports on its public address %s, unless a firewall blocks them: %s",
		node, addresses, strings.Join(ports, ", ")).
		Got("%s", strings.Join(gotLines, "\n")).
		Want("only client ports").
		WithRemedy(closePortsRemedy(scope, node, data, internal))
}

func (p exposedPort) portRange() firewall.PortRange {
	return firewall.PortRange{Protocol: p.Protocol, First: p.Port}
}

// isExposed reports whether the node's own firewall may let the Internet reach a port at one of the public addresses.
func (d publicPortsData) isExposed(port exposedPort, address netip.Addr) bool {
	return d.Firewall.AccessFromInternet(port.portRange(), address) != firewall.Closed
}

// closePortsRemedy returns the remedy that closes the exposed ones among the internal ports, at each public address.
func closePortsRemedy(scope checks.Scope, node string, data publicPortsData, internal []exposedPort) checks.Remedy {
	self := scope.Node(node)
	others := xslices.Filter(scope.Topology.Nodes, func(other platform.Node) bool { return other.Name != self.Name })

	// A new rule could cut off a node that we do not know. In a platform of several nodes, a discovery can miss those
	// that LDAP does not list.
	knowsAllNodes := scope.Topology.Inventory != nil || scope.Topology.IsMembershipKnown() && len(others) == 0

	var remedy checks.Remedy
	for _, address := range data.Public {
		exposed := xslices.Filter(internal, func(port exposedPort) bool { return data.isExposed(port, address) })
		if len(exposed) == 0 {
			continue
		}

		action := firewall.ClosePorts{
			Firewall: data.Firewall.OrUsualFor(scope.Vantage(node).OS),
			Address:  address,
			Ports:    xslices.Map(exposed, exposedPort.portRange),
		}
		mayUseAddress := self.Address == address || !self.Address.IsValid() || self.HasGuessedAddress()
		if mayUseAddress {
			action.Except = xslices.Map(others, func(other platform.Node) netip.Addr { return other.Address })
		}

		if mayUseAddress && !knowsAllNodes {
			remedy = remedy.Then(action.Advice())
		} else {
			remedy = remedy.Then(action.Remedy())
		}
	}
	return remedy
}

// internalPortPurpose returns the purpose of a Carbonio port that no outside client needs, or "" for any other port.
func internalPortPurpose(port exposedPort) string {
	if slices.Contains(clientFacingPorts, port.Port) {
		return ""
	}

	switch port.Port {
	case 4369:
		return "Erlang port mapper"
	case 6071:
		return "Admin Panel, for VPN access only"
	case 15692:
		return "message broker metrics"
	}

	for _, known := range platform.Ports {
		if known.Covers(port.Port, port.Protocol) && (known.Protocol == "tcp" || known.Last == 0) {
			return known.Purpose
		}
	}
	return ""
}
