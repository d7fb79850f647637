package services

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// carrierNATNetwork is the shared address space of RFC 6598, which the Internet does not route.
var carrierNATNetwork = netip.MustParsePrefix("100.64.0.0/10")

// clientFacingPorts are the ports that may be open to the Internet: SSH, and those that the Carbonio manual lists under
// "Requirements".
var clientFacingPorts = []int{22, 25, 80, 110, 143, 443, 465, 587, 993, 995, 5222, 8636}

// publicPortsData holds the public addresses of a node, and the ports that listen on them.
type publicPortsData struct {
	Public []netip.Addr  `json:"public,omitempty"`
	Ports  []exposedPort `json:"ports,omitempty"`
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
			if isPublicAddress(prefix.Addr()) {
				data.Public = append(data.Public, prefix.Addr())
			}
		}
	}
	if len(data.Public) == 0 {
		return data, nil
	}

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

func isPublicAddress(address netip.Addr) bool {
	return address.IsGlobalUnicast() && !address.IsPrivate() && !carrierNATNetwork.Contains(address)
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

	system := scope.Vantage(node).OS
	var ports, gotLines, commands []string
	for _, port := range data.Ports {
		purpose := internalPortPurpose(port)
		if purpose == "" {
			continue
		}

		ports = append(ports, fmt.Sprintf("%d/%s", port.Port, port.Protocol))
		line := fmt.Sprintf("%d/%s (%s) %s", port.Port, port.Protocol, purpose, port.Process)
		gotLines = append(gotLines, strings.TrimSpace(line))
		for _, address := range data.Public {
			commands = append(commands, blockPortCommand(system, address, port))
		}
	}

	addresses := strings.Join(xslices.Map(data.Public, netip.Addr.String), ", ")
	if len(ports) == 0 {
		return exposedPortsCheck.Pass(result, node, "only ports for clients are open on the public address of %s", node).
			Got("%s", addresses)
	}

	remedy := checks.Advise("unless a firewall in front of the node does it:").
		Then(checks.RunHere(strings.Join(commands, "\n")))
	return exposedPortsCheck.Warn(result, node,
		"internal ports of %s are open on its public address %s, unless a firewall closes them: %s",
		node, addresses, strings.Join(ports, ", ")).
		Got("%s", strings.Join(gotLines, "\n")).
		Want("only ports for clients").
		WithRemedy(remedy, ports...)
}

// internalPortPurpose returns the purpose of a Carbonio port that no outside client needs, or "" for any other port.
func internalPortPurpose(port exposedPort) string {
	if slices.Contains(clientFacingPorts, port.Port) {
		return ""
	}

	switch port.Port {
	case 4369:
		return "Erlang's port mapper"
	case 6071:
		return "admin panel: for a VPN"
	case 15692:
		return "message broker, metrics"
	}

	for _, known := range platform.Ports {
		if known.Covers(port.Port, port.Protocol) && (known.Protocol == "tcp" || known.Last == 0) {
			return known.Purpose
		}
	}
	return ""
}

// blockPortCommand returns the firewalld or ufw command that blocks a port on one address.
func blockPortCommand(system checks.OS, address netip.Addr, port exposedPort) string {
	number := strconv.Itoa(port.Port)
	if system.Family() != "rhel" {
		return fmt.Sprintf("ufw prepend deny proto %s to %s port %s", port.Protocol, address, number)
	}

	family := "ipv4"
	if address.Is6() {
		family = "ipv6"
	}
	return fmt.Sprintf(
		"firewall-cmd --permanent --add-rich-rule='rule family=%s destination address=%s port port=%s protocol=%s reject'",
		family, address, number, port.Protocol)
}
