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
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/probe/movedports"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// publicPortsData holds the public addresses of a node, and the ports that listen on them.
type publicPortsData struct {
	Public []netip.Addr  `json:"public,omitempty"`
	Ports  []exposedPort `json:"ports,omitempty"`
	// Firewall is the zero value if the node has no public address, and in observations of 0.3.0.
	Firewall firewall.State `json:"firewall,omitzero"`
	// EphemeralPorts is the range from which the kernel picks a port for a socket that asks for none. It is the zero value
	// if it could not be read, and in observations of 0.4.0 and earlier.
	EphemeralPorts portInterval `json:"ephemeral_ports,omitzero"`
	// HidesProcesses is set if the probe did not run as root, and so could not see the processes of other users.
	HidesProcesses bool `json:"hides_processes,omitempty"`
}

// exposedPort is a port that listens on a public address.
type exposedPort struct {
	Port     int    `json:"port"`
	Protocol string `json:"protocol"`
	Process  string `json:"process,omitempty"`
	// Origin is the zero value if the process is unknown, and in observations of 0.4.0 and earlier.
	Origin processOrigin `json:"origin,omitzero"`

	// movedFrom is the default number of a port that LDAP has moved, or 0. The judge sets it.
	movedFrom int
}

type movedPortsResult = checks.ProbeResult[[]int, movedports.Table]

// defaultPort returns the number by which the tables know the port.
func (p exposedPort) defaultPort() int { return cmp.Or(p.movedFrom, p.Port) }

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

	data.EphemeralPorts = readEphemeralPorts(host)
	data.HidesProcesses = host.Machine.UID() != 0

	hasPublicIPv4 := slices.ContainsFunc(data.Public, netip.Addr.Is4)
	sockets, err := host.Machine.Listeners(ctx)
	for _, socket := range sockets {
		// A socket on "::" accepts IPv4 connections too.
		isWildcard := socket.Address.IsUnspecified() && (socket.Address.Is6() || hasPublicIPv4)
		if isWildcard || slices.Contains(data.Public, socket.Address.Unmap()) {
			data.Ports = append(data.Ports, exposedPort{
				Port:     socket.Port,
				Protocol: socket.Protocol,
				Process:  socket.Process,
				Origin:   readProcessOrigin(host, socket.PID),
			})
		}
	}

	// Sort by port, protocol and descending process name.
	// If a port is listed twice, the entry with a process name then comes first and survives the removal of duplicates.
	// Different programs on one port all stay, because only some of them may be Carbonio's.
	slices.SortStableFunc(data.Ports, func(a, b exposedPort) int {
		return cmp.Or(cmp.Compare(a.Port, b.Port), cmp.Compare(a.Protocol, b.Protocol), cmp.Compare(b.Process, a.Process))
	})
	data.Ports = slices.CompactFunc(data.Ports, func(a, b exposedPort) bool {
		return a == b || a.hasSamePort(b) && (a.Process == "" || b.Process == "")
	})
	return data, err
}

// readEphemeralPorts returns the kernel's range of ephemeral ports, or the zero value if it cannot be read.
func readEphemeralPorts(host checks.Host) portInterval {
	content, _ := host.ReadFile("proc/sys/net/ipv4/ip_local_port_range")

	var ports portInterval
	if _, err := fmt.Sscan(content, &ports.First, &ports.Last); err != nil {
		return portInterval{}
	}
	return ports
}

// judgeExposedPorts returns a warning if a process of Carbonio listens on a public address, on a port that is not for
// clients.
func judgeExposedPorts(scope checks.Scope, result checks.LocalResult[publicPortsData], movedResult movedPortsResult) checks.Finding {
	node := result.Vantage
	if !result.Proof().IsComplete() {
		return exposedPortsCheck.UnknownFromProbe(result, node)
	}
	data, _ := result.Data()
	if len(data.Public) == 0 {
		return exposedPortsCheck.Pass(result, node, "%s has no public address", node)
	}

	moved, _ := movedResult.Data()
	data.Ports = xslices.Map(data.Ports, func(port exposedPort) exposedPort {
		if port.Protocol == "tcp" {
			port.movedFrom = moved.Default(port.Port)
		}
		return port
	})

	internal := slices.CompactFunc(xslices.Filter(data.Ports, data.isInternal), exposedPort.hasSamePort)

	// A fix must not close what may be the port of webmail.
	mayBeMoved := func(port exposedPort) bool {
		return movedResult.ProbeError() != checks.ProbeError{} && port.Process == "nginx" && port.purpose() == ""
	}
	undecided := xslices.Filter(xslices.Filter(internal, mayBeMoved), data.isExposedAnywhere)
	internal = slices.DeleteFunc(internal, mayBeMoved)

	exposed := xslices.Filter(internal, data.isExposedAnywhere)
	unidentified := xslices.Filter(xslices.Filter(data.Ports, data.isUnidentified), data.isExposedAnywhere)
	addresses := strings.Join(xslices.Map(data.Public, netip.Addr.String), ", ")

	switch {
	case len(exposed) == 0 && len(unidentified) > 0:
		return exposedPortsCheck.Unknown(result, node,
			"could not identify what listens on %s on the public address of %s (this needs full root privileges)",
			formatPorts(unidentified), node)
	case len(exposed) == 0 && len(undecided) > 0:
		return exposedPortsCheck.Unknown(result, node,
			"nginx listens on %s on the public address of %s, and LDAP, which names the ports for clients, could not be read",
			formatPorts(undecided), node).
			CausedBy(address.LDAP(node))
	case len(internal) == 0:
		return exposedPortsCheck.Pass(result, node, "Carbonio listens only on client ports on the public address of %s", node).
			Got("%s", addresses)
	case len(exposed) == 0:
		return exposedPortsCheck.Pass(result, node,
			"%s blocks the internal ports on the public address of %s", data.Firewall.Program, node).
			Got("%s", addresses)
	}

	finding := exposedPortsCheck.Warn(result, node,
		"%s exposes internal %s on its public address %s, unless a firewall blocks %s",
		node, english.Named("port", portNames(exposed)), addresses, english.ByCount(len(exposed), "it", "them")).
		Got("%s", multiline.Join(xslices.Map(exposed, exposedPort.describe))).
		Want("only client ports")
	if len(unidentified) > 0 {
		finding = finding.WithEvidence("not checked", "%s, whose programs only root can see", formatPorts(unidentified))
	}

	remedy := closePortsRemedy(scope, node, data, internal)
	if changing := xslices.Filter(exposed, data.mayBeEphemeral); len(changing) > 0 {
		remedy = remedy.Then(checks.Fixf("%s may change when the service restarts, so it is safer to block every port "+
			"that is not explicitly allowed.", formatPorts(changing)))
	}
	return finding.WithRemedy(remedy)
}

func formatPorts(ports []exposedPort) string { return strings.Join(portNames(ports), ", ") }

func portNames(ports []exposedPort) []string {
	return xslices.Map(ports, func(port exposedPort) string { return port.portRange().String() })
}

// describe returns the port with its purpose and its program, as far as they are known.
func (p exposedPort) describe() string {
	text := p.portRange().String()
	if purpose := p.purpose(); purpose != "" {
		text += " (" + purpose + ")"
	}
	if p.Process != "" {
		text += ", opened by " + p.Process
	}
	return text
}

func (p exposedPort) hasSamePort(other exposedPort) bool { return p.portRange() == other.portRange() }

func (p exposedPort) portRange() firewall.PortRange {
	return firewall.PortRange{Protocol: p.Protocol, First: p.Port}
}

// isExposed reports whether the node's own firewall may let the Internet reach a port at one of the public addresses.
func (d publicPortsData) isExposed(port exposedPort, address netip.Addr) bool {
	return d.Firewall.AccessFromInternet(port.portRange(), address) != firewall.Closed
}

func (d publicPortsData) isExposedAnywhere(port exposedPort) bool {
	return slices.ContainsFunc(d.Public, func(address netip.Addr) bool { return d.isExposed(port, address) })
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
			Firewall: data.Firewall,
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
