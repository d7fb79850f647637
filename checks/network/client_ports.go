package network

import (
	"context"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/movedports"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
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
	{"webmail", userservice.Webmail, platform.ComponentProxy, []int{httpsPort}},
	{"submission", userservice.MailClients, platform.ComponentMTA, []int{587, 465}},
	{"IMAP", userservice.MailClients, platform.ComponentProxy, []int{993, 143}},
}

// clientServicesOf returns the services that a node offers. A node whose roles are unknown may offer all.
func clientServicesOf(scope checks.Scope, name string) []clientService {
	if soleserver.MayBe(scope, name) {
		return clientServices
	}
	node := scope.Node(name)
	return xslices.Filter(clientServices, func(service clientService) bool { return node.Has(service.component) })
}

type clientPortsParams struct {
	// ReadsIPTables is set if the kernel's rules are judged too. That is so only before the installation, because the scheduled
	// runs of an installed node may not read them, and would disagree with a run by hand. Later they are only named.
	ReadsIPTables bool `json:",omitempty"`
}

type clientPortsResult = checks.ProbeResult[clientPortsParams, clientPortsData]

// clientPortsData holds what decides whether clients get past a node's own firewall.
type clientPortsData struct {
	// Listening lists the ports of clientServices on which the node listens, other than on loopback.
	// A protocol that is switched off in LDAP has no listener.
	Listening []int          `json:"listening"`
	Firewall  firewall.State `json:"firewall"`
	// IPTables holds the kernel's rules, if they refuse what they do not list. They apply in addition to Firewall.
	IPTables firewall.State `json:",omitzero"`
	// NFTables names the native tables that drop incoming packets by default. Their rules are not interpreted.
	NFTables []string `json:",omitempty"`

	// moved holds the ports that LDAP has moved. The judge sets it.
	moved movedports.Table
	// openElsewhere is the result of [findOpenedServices]. The judge sets it.
	openElsewhere []string
}

// clientPortsTargets returns this node, if it serves clients.
func clientPortsTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[clientPortsParams], error) {
	self := scope.Self()
	if len(clientServicesOf(scope, self.Node)) == 0 {
		return nil, nil
	}

	params := clientPortsParams{ReadsIPTables: self.Phase == checks.Preinstall}
	return []checks.Target[clientPortsParams]{{Name: self.Node, Node: self.Node, Ask: params}}, nil
}

func observeClientPorts(ctx context.Context, host checks.Host, target checks.Target[clientPortsParams]) (clientPortsData, error) {
	state, err := firewall.Read(ctx, host)
	data := clientPortsData{Firewall: state, NFTables: firewall.FindDroppingTables(ctx, host, state.Program)}
	if err == nil && (target.Ask.ReadsIPTables || state.Program == firewall.None) {
		data.IPTables = firewall.ReadIPTables(ctx, host)
	}
	if err != nil || !state.HasRules() {
		return data, err
	}

	listeners, err := host.Machine.Listeners(ctx)
	for _, listener := range listeners {
		isForClients := slices.Contains(allClientPorts(), listener.Port)
		if isForClients && listener.Protocol == protocolTCP && !listener.Address.Unmap().IsLoopback() {
			data.Listening = append(data.Listening, listener.Port)
		}
	}
	data.Listening = xslices.SortedUnique(data.Listening)
	return data, err
}

// findOpenedServices returns the names of the services that the firewall of a listed node with unknown roles opens. That node
// is presumably meant to offer them, so the others are right to keep them closed.
func findOpenedServices(scope checks.Scope, observations checks.Observations) []string {
	nodes := nodeAddresses(scope)

	var names []string
	for result := range clientPortsProbe.Results(observations) {
		data, _ := result.Data()
		if !soleserver.IsOneOfListed(scope, result.Vantage) || !data.Firewall.HasRules() {
			continue
		}

		data.Listening = allClientPorts()
		for _, service := range clientServices {
			if _, access := data.widestAccess(service, nodes); access == firewall.Open {
				names = xslices.AppendMissing(names, service.name)
			}
		}
	}
	return names
}

func nodeAddresses(scope checks.Scope) []netip.Addr {
	return xslices.Map(scope.Topology.Nodes, func(node platform.Node) netip.Addr { return node.Address })
}

// judgeClientPorts judges whether the node's own firewall lets any machine outside the platform reach each service.
// It reads the rules, because a node's connection to itself passes its firewall whatever they say.
func judgeClientPorts(scope checks.Scope, result clientPortsResult, moved movedports.Table, openElsewhere []string) checks.Finding {
	target := result.Vantage
	data, _ := result.Data()
	data.moved, data.openElsewhere = moved, openElsewhere
	isInstalled := scope.Vantage(target).Phase != checks.Preinstall

	// Closed ports do not stop the installation, so rules that cannot be read leave no doubt about being ready for it.
	switch {
	case result.Proof().IsComplete():
	case isInstalled:
		return firewallCheck.UnknownFromProbe(result, target)
	default:
		return firewallCheck.Skip(checks.Unobserved(target), target, "the firewall's rules were not read: %s", result.ProbeError())
	}

	if !isInstalled {
		data.Listening = allClientPorts()
	}
	finding := judgeFirewallRules(scope, result, data)
	if finding.Status != checks.Warn && data.IPTables.HasRules() && !isInstalled {
		isOnlyFirewall := data.Firewall.Program == firewall.None
		data.Firewall = data.IPTables
		inKernel := judgeFirewallRules(scope, result, data)
		if inKernel.Status == checks.Warn || isOnlyFirewall {
			finding = inKernel
		}
	}

	if !isInstalled {
		finding.Effects = nil
	} else if data.IPTables.HasRules() {
		finding.Marks.SetOmission(mark.Omission{Name: "iptables rules", Reason: "the chain INPUT refuses what it does not list"})
	}
	return data.withUncheckedNFTables(finding, clientServicesOf(scope, target))
}

// withUncheckedNFTables returns the finding with the native tables that may close the services' ports, whatever the other
// firewalls allow. The status stays, because the exit status of a run of this check alone depends on it.
func (d clientPortsData) withUncheckedNFTables(finding checks.Finding, services []clientService) checks.Finding {
	if len(d.NFTables) == 0 || len(services) == 0 {
		return finding
	}

	ports := xslices.Map(services, func(service clientService) string { return strconv.Itoa(d.moved.Actual(service.ports[0])) })
	tables := english.Named("table", d.NFTables)
	finding.Marks.SetOmission(mark.Omission{
		Name: "nftables rules for " + english.Named("port", ports),
		Reason: tables + english.ByCount(len(d.NFTables), " drops", " drop") + ` incoming packets by default; if "nft list ruleset" ` +
			`does not accept one of these ports, add it to the file that holds the rules`,
	})

	if finding.Status != checks.Warn {
		finding.Message = checks.Textf("%s, but the nftables rules in %s were not checked", finding.Message, tables)
	}
	return finding
}

// allClientPorts returns the ports of all client services, on which a new installation listens.
func allClientPorts() []int {
	var ports []int
	for _, service := range clientServices {
		ports = append(ports, service.ports...)
	}
	return ports
}

// judgeFirewallRules judges the rules in data.Firewall for the ports in data.Listening.
func judgeFirewallRules(scope checks.Scope, result clientPortsResult, data clientPortsData) checks.Finding {
	node := scope.Node(result.Vantage)
	target := result.Vantage
	program := data.Firewall.Program

	switch {
	case program == firewall.None:
		return firewallCheck.Skip(result, target, "neither ufw nor firewalld is active")
	case data.Firewall.ExceededRuleLimit > 0:
		return asUnread(firewallCheck.Skip(result, target, "%s has more than %d rules, which is too many to check",
			program, data.Firewall.ExceededRuleLimit))
	case !data.Firewall.HasRules():
		return asUnread(firewallCheck.Skip(result, target, "%s is enabled, but its active rules are unknown", program))
	}

	nodes := nodeAddresses(scope)
	portsByAccess := map[firewall.Access][]firewall.PortRange{}
	var closedServices []string
	var effects []userservice.Effect
	var restricted, leftToOthers []firewall.PortRange
	for _, service := range clientServicesOf(scope, target) {
		port, access := data.widestAccess(service, nodes)
		if access == firewall.Closed && data.hasChoiceFor(service, nodes) {
			restricted = append(restricted, port)
			continue
		}
		if access == firewall.Closed && slices.Contains(data.openElsewhere, service.name) {
			leftToOthers = append(leftToOthers, port)
			continue
		}

		portsByAccess[access] = append(portsByAccess[access], port)
		if access == firewall.Closed {
			closedServices = append(closedServices, service.name)
			effect := service.serves.MayBeAffectedBy("%s blocks port %d", program, data.moved.Actual(service.ports[0]))
			effects = append(effects, effect.Through(service.component, target))
		}
	}

	outsiders := "machines outside the platform"
	if scope.IsSingleServer() {
		outsiders = "other machines"
	}

	closed, uncertain, open := portsByAccess[firewall.Closed], portsByAccess[firewall.Uncertain], portsByAccess[firewall.Open]
	switch {
	case len(closed) > 0:
		finding := firewallCheck.Warn(result, target,
			"%s on %s is blocking access to %s from all %s", program, target, listPortRanges(closed), outsiders).
			Got("closed ports for %s", english.List(closedServices)).
			Want("ports that are open to clients, or to the load balancer or mail gateway in front of the node").
			WithRemedy(firewall.OpenToEveryone{Firewall: data.Firewall, Address: node.Address, Ports: closed}.Remedy()).
			Shows(effects...)
		if soleserver.IsOneOfListed(scope, target) {
			// For several nodes, the commands would be addressed to all of them.
			if !soleserver.CanStateRoles(scope) {
				finding.Remedy = nameRolesRemedy
			}
			finding.Remedy = checks.Fixf("Open these ports only on the nodes that will be an MTA or a proxy.").Then(finding.Remedy)
		}

		// After the installation, the lines for the services name the ports.
		if scope.Vantage(target).Phase == checks.Preinstall {
			numbers := xslices.Map(closed, func(port firewall.PortRange) int { return port.First })
			finding.Marks.SetClosedPorts(xslices.Filter(numbers, func(port int) bool { return port == smtpPort || port == httpsPort }))
		}
		return finding
	case len(uncertain) > 0:
		return asUnread(firewallCheck.Skip(result, target,
			"the %s rules for %s could not be interpreted", program, formatPortRanges(uncertain)))
	case len(restricted) > 0:
		return firewallCheck.Skip(result, target,
			"%s has rules that restrict access to %s, and the check assumes that this is intentional", program, formatPortRanges(restricted))
	case len(leftToOthers) > 0:
		return firewallCheck.Skip(result, target,
			"%s blocks %s, which another node opens; this matters only for an MTA or a proxy", program, listPortRanges(leftToOthers))
	case len(open) == 0:
		return firewallCheck.Skip(result, target, "no service listens on a client port")
	}
	return firewallCheck.Pass(result, target,
		"%s on %s allows connections to %s from outside the platform", program, target, listPortRanges(open))
}

// asUnread returns the skip for rules that were not understood, which the report names below its verdict.
func asUnread(skip checks.Finding) checks.Finding {
	skip.Marks.SetOmission(mark.Omission{Name: "firewall rules", Reason: skip.Message.String()})
	return skip
}

// widestAccess returns the enabled port of a service to which outside machines have the widest access, and that access.
// The access is empty if none of the service's ports is enabled.
func (d clientPortsData) widestAccess(service clientService, nodes []netip.Addr) (firewall.PortRange, firewall.Access) {
	narrowToWide := []firewall.Access{"", firewall.Closed, firewall.Uncertain, firewall.Open}

	var widestPort firewall.PortRange
	var widest firewall.Access
	for _, number := range service.ports {
		// Nobody moves a port that is not in use.
		if !slices.Contains(d.Listening, number) && d.moved[number] == 0 {
			continue
		}
		port := firewall.PortRange{Protocol: protocolTCP, First: d.moved.Actual(number)}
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
		return d.Firewall.HasChoiceFor(firewall.PortRange{Protocol: protocolTCP, First: d.moved.Actual(number)}, nodes)
	})
}

// listPortRanges returns the ports as a sentence lists them: "25/tcp and 443/tcp".
func listPortRanges(ports []firewall.PortRange) string {
	return english.List(xslices.Map(ports, firewall.PortRange.String))
}

func formatPortRanges(ports []firewall.PortRange) string {
	return strings.Join(xslices.Map(ports, firewall.PortRange.String), ", ")
}
