package network

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/internal/userservice"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A clientService is a service that machines outside the platform must reach.
type clientService struct {
	name      string
	serves    userservice.Service
	component platform.Component
	// ports are alternatives, of which one must be open. A fix opens the first one that is enabled.
	ports []int
}

// clientServices leaves out POP3, plain HTTP, XMPP and the LDAP address book. The proxy listens on their ports by
// default, but many platforms do not use them, and keep them closed on purpose.
var clientServices = []clientService{
	{"incoming mail", userservice.IncomingMail, platform.ComponentMTA, []int{smtpPort}},
	{"webmail", userservice.Webmail, platform.ComponentProxy, []int{443}},
	{"submission", userservice.MailClients, platform.ComponentMTA, []int{587, 465}},
	{"IMAP", userservice.MailClients, platform.ComponentProxy, []int{993, 143}},
}

func clientServicesOf(node platform.Node) []clientService {
	return xslices.Filter(clientServices, func(service clientService) bool { return node.Has(service.component) })
}

// clientPortsData holds what decides whether clients get past a node's own firewall.
type clientPortsData struct {
	// Listening lists the ports of clientServices on which the node listens, other than on loopback.
	// A protocol that is switched off in LDAP has no listener.
	Listening []int          `json:"listening"`
	Firewall  firewall.State `json:"firewall"`
}

// clientPortsTargets returns this node, if it serves clients.
func clientPortsTargets(scope checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
	if len(clientServicesOf(scope.Node(scope.Self().Node))) == 0 {
		return nil, nil
	}
	return checks.ThisNode(scope, host)
}

func observeClientPorts(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (clientPortsData, error) {
	state, err := firewall.Read(ctx, host)
	data := clientPortsData{Firewall: state}
	if err != nil || !state.HasRules() {
		return data, err
	}

	listeners, err := host.Machine.Listeners(ctx)
	for _, listener := range listeners {
		isForClients := slices.ContainsFunc(clientServices, func(service clientService) bool {
			return slices.Contains(service.ports, listener.Port)
		})
		if isForClients && listener.Protocol == protocolTCP && !listener.Address.Unmap().IsLoopback() {
			data.Listening = append(data.Listening, listener.Port)
		}
	}
	data.Listening = xslices.SortedUnique(data.Listening)
	return data, err
}

// judgeClientPorts judges whether the node's own firewall lets any machine outside the platform reach each service.
// It reads the rules, because a node's connection to itself passes its firewall whatever they say.
func judgeClientPorts(scope checks.Scope, result checks.LocalResult[clientPortsData]) checks.Finding {
	node := scope.Node(result.Vantage)
	target := result.Vantage
	data, _ := result.Data()
	program := data.Firewall.Program

	switch {
	case !result.Proof().IsComplete():
		return firewallCheck.UnknownFromProbe(result, target)
	case program == firewall.None:
		return firewallCheck.Skip(result, target, "neither ufw nor firewalld is active")
	case !data.Firewall.HasRules():
		return firewallCheck.Skip(result, target, "%s is enabled, but its active rules are unknown", program)
	}

	nodes := xslices.Map(scope.Topology.Nodes, func(node platform.Node) netip.Addr { return node.Address })
	portsByAccess := map[firewall.Access][]firewall.PortRange{}
	var closedServices []string
	var effects []userservice.Effect
	var restricted []firewall.PortRange
	for _, service := range clientServicesOf(node) {
		port, access := data.widestAccess(service, nodes)
		if access == firewall.Closed && data.hasChoiceFor(service, nodes) {
			restricted = append(restricted, port)
			continue
		}

		portsByAccess[access] = append(portsByAccess[access], port)
		if access == firewall.Closed {
			closedServices = append(closedServices, service.name)
			effect := service.serves.MayBeAffectedBy("%s blocks port %d", program, service.ports[0])
			effects = append(effects, effect.Through(service.component, target))
		}
	}

	closed, uncertain, open := portsByAccess[firewall.Closed], portsByAccess[firewall.Uncertain], portsByAccess[firewall.Open]
	switch {
	case len(closed) > 0:
		return firewallCheck.Warn(result, target,
			"%s on %s blocks %s for all machines outside the platform", program, target, formatPortRanges(closed)).
			Got("closed: %s", strings.Join(closedServices, ", ")).
			Want("the ports are open to clients, or to the load balancer or mail gateway in front of the node").
			WithRemedy(firewall.OpenToEveryone{Firewall: data.Firewall, Address: node.Address, Ports: closed}.Remedy()).
			Shows(effects...)
	case len(uncertain) > 0:
		return firewallCheck.Skip(result, target,
			"the %s rules for %s could not be interpreted", program, formatPortRanges(uncertain))
	case len(restricted) > 0:
		return firewallCheck.Skip(result, target,
			"%s has rules that restrict access to %s, and the check assumes that this is intentional", program, formatPortRanges(restricted))
	case len(open) == 0:
		return firewallCheck.Skip(result, target, "no service listens on a client port")
	}
	return firewallCheck.Pass(result, target,
		"%s on %s allows connections to %s from outside the platform", program, target, formatPortRanges(open))
}

// widestAccess returns the enabled port of a service to which outside machines have the widest access, and that access.
// The access is empty if none of the service's ports is enabled.
func (d clientPortsData) widestAccess(service clientService, nodes []netip.Addr) (firewall.PortRange, firewall.Access) {
	narrowToWide := []firewall.Access{"", firewall.Closed, firewall.Uncertain, firewall.Open}

	var widestPort firewall.PortRange
	var widest firewall.Access
	for _, number := range service.ports {
		if !slices.Contains(d.Listening, number) {
			continue
		}
		port := firewall.PortRange{Protocol: protocolTCP, First: number}
		access := d.Firewall.AccessFromOutside(port, nodes)
		if slices.Index(narrowToWide, access) > slices.Index(narrowToWide, widest) {
			widestPort, widest = port, access
		}
	}
	return widestPort, widest
}

// hasChoiceFor reports whether the firewall's rules show a decision about any port of a service.
func (d clientPortsData) hasChoiceFor(service clientService, nodes []netip.Addr) bool {
	return slices.ContainsFunc(service.ports, func(number int) bool {
		return d.Firewall.HasChoiceFor(firewall.PortRange{Protocol: protocolTCP, First: number}, nodes)
	})
}

func formatPortRanges(ports []firewall.PortRange) string {
	return strings.Join(xslices.Map(ports, firewall.PortRange.String), ", ")
}
