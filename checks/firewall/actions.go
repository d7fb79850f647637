package firewall

import (
	"net/netip"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// OpenPorts lets the given sources, and nobody else, reach ports of a node.
type OpenPorts struct {
	// Firewall is the node's firewall. If it was not observed, the remedy only gives advice.
	Firewall State
	// Address is the address at which the sources reach the node. It selects firewalld's zone.
	Address netip.Addr
	// Sources are the addresses of the nodes that need the ports. Invalid ones are left out.
	Sources []netip.Addr
	Ports   []PortRange
}

// Remedy returns the action with its sentence, for the node that made the finding.
// If a new rule would change nothing, or no source is known, it returns advice instead.
func (a OpenPorts) Remedy() checks.Remedy {
	ports := portTexts(a.Ports)
	switch {
	case len(a.connections()) == 0:
		return checks.Fixf("Open %s to the other nodes in the firewall.", ports)
	case a.Firewall.Program == "":
		return checks.Fixf("Find the firewall that blocks the other nodes, and open %s to them. Check the node's own rules, and "+
			"then any network or cloud firewall.", ports).
			Do(ShowRules{})
	case a.Firewall.Program == None:
		return checks.Fixf("Find the firewall that blocks the other nodes, and open %s to them. Neither ufw nor firewalld is "+
			"active on the destination, so check its nftables rules, and then any network or cloud firewall.", ports).
			Do(ShowRules{})
	case a.isAlreadyOpen():
		return checks.Fixf("Find the firewall that blocks the other nodes, and open %s to them. The %s rules already allow "+
			"this traffic, so check the node's other rules, and then any network or cloud firewall.",
			ports, a.Firewall.Program).
			Do(ShowRules{})
	case a.Firewall.priorityToOpen(a.connections()) < 0:
		return checks.Fixf("A %s rule blocks these ports. Open them to the other nodes, unless the rule is meant to "+
			"block those nodes. The new rules take precedence over the existing rule.", a.Firewall.Program).Do(a)
	}
	return checks.Fixf("In %s, open the blocked ports only to the nodes that need them.%s",
		a.Firewall.Program, a.Firewall.zoneHint()).Do(a)
}

// Command implements [checks.Action].
func (a OpenPorts) Command() shell.Command {
	priority := a.Firewall.priorityToOpen(a.connections())
	if a.Firewall.Program == Firewalld {
		return a.richRuleCommands(priority)
	}
	return ufwCommands(ufwAllowVerb(priority), addressTexts(a.validSources()), "any", a.Ports)
}

// richRuleCommands returns the commands that add the rules for each source to the zone that already handles it.
func (a OpenPorts) richRuleCommands(priority int) shell.Command {
	var sets []richRuleSet
	for _, source := range a.validSources() {
		for _, zone := range a.Firewall.zoneNamesFor(connection{source: source, destination: a.Address}) {
			i := slices.IndexFunc(sets, func(set richRuleSet) bool {
				return set.zone == zone && set.addresses[0].Is4() == source.Is4()
			})
			if i < 0 {
				i = len(sets)
				sets = append(sets, richRuleSet{zone: zone, priority: priority, side: "source", action: "accept", ports: a.Ports})
			}
			sets[i].addresses = append(sets[i].addresses, source)
		}
	}
	return shell.Lines(xslices.Map(sets, richRuleSet.commands)...)
}

func (a OpenPorts) validSources() []netip.Addr { return xslices.Filter(a.Sources, netip.Addr.IsValid) }

func (a OpenPorts) connections() []connection {
	var connections []connection
	for _, source := range a.validSources() {
		for _, ports := range a.Ports {
			connections = append(connections, connection{source, a.Address, ports})
		}
	}
	return connections
}

// isAlreadyOpen reports whether the firewall lets all connections in, and has no rule that closes a part of a range.
func (a OpenPorts) isAlreadyOpen() bool {
	return xslices.All(withRangeEnds(a.connections()), func(attempt connection) bool {
		access, _ := a.Firewall.decide(attempt)
		return access == Open
	})
}

// IsNeeded reports whether the firewall's rules are known, and close all the ports to all the sources.
func (a OpenPorts) IsNeeded() bool {
	connections := a.connections()
	return len(connections) > 0 && xslices.All(connections, func(attempt connection) bool {
		access, _ := a.Firewall.decide(attempt)
		return access == Closed
	})
}

// withRangeEnds returns the connections, and for each range of ports also those to its first and its last port.
func withRangeEnds(connections []connection) []connection {
	all := slices.Clone(connections)
	for _, attempt := range connections {
		if ports := attempt.ports; ports.Last != 0 {
			for _, number := range []int{ports.First, ports.Last} {
				attempt.ports = PortRange{Protocol: ports.Protocol, First: number}
				all = append(all, attempt)
			}
		}
	}
	return all
}

// OpenToEveryone lets every source reach ports of a node. It is only for the ports that serve the Internet.
type OpenToEveryone struct {
	// Firewall is the node's firewall, whose rules must be known.
	Firewall State
	// Address is the node's address in the platform. Clients are assumed to use it if the node has no public address.
	Address netip.Addr
	Ports   []PortRange
}

// Remedy returns the action with its sentence, for the node that made the finding. A port that a rule closes is left to
// a person, because somebody chose that, and a new rule in front of it would also let banned addresses in.
func (a OpenToEveryone) Remedy() checks.Remedy {
	isClosedByRule := func(port PortRange) bool { return a.Firewall.priorityToOpen(a.connections(port)) < 0 }
	closedByRule := xslices.Filter(a.Ports, isClosedByRule)
	a.Ports = slices.DeleteFunc(slices.Clone(a.Ports), isClosedByRule)

	var remedy checks.Remedy
	switch {
	case len(a.Ports) == 0:
	case a.Firewall.Program == iptables && slices.ContainsFunc(a.Firewall.Zones[0].Rules, Rule.bansSource):
		// The command would put its rule first, where it would also let the banned addresses in.
		remedy = checks.Fixf("In the chain INPUT, accept %s after the rules that block single addresses, and save the rules.",
			portTexts(a.Ports)).Do(ShowRules{iptables})
	default:
		remedy = checks.Fixf("If clients connect from the Internet, open %s to everyone. If they connect only through "+
			"a VPN, a load balancer or a mail gateway, allow access only from the addresses of that system.", portTexts(a.Ports)).Do(a)
		if a.Firewall.Program == iptables {
			remedy = remedy.Then(saveIPTablesRemedy)
		}
	}
	if len(closedByRule) > 0 {
		remedy = remedy.Then(checks.Fixf("Find the rule that blocks %s, and delete the rule unless it is intentional.",
			portTexts(closedByRule)).Do(ShowRules{a.Firewall.Program}))
	}
	return remedy
}

// These are the files from which iptables loads its rules at boot.
const (
	ubuntuRulesPath = "/etc/iptables/rules.v4"
	rhelRulesPath   = "/etc/sysconfig/iptables"
)

var saveIPTablesRemedy = checks.Fixf("Save the rules, so that they outlast a reboot. If a script of your own loads them, " +
	"add the rule to that script instead. On Ubuntu, the file comes from the package iptables-persistent.").
	Do(managed.Edit(shell.PerOS(saveIPTablesCommand(ubuntuRulesPath), saveIPTablesCommand(rhelRulesPath)),
		ubuntuRulesPath, rhelRulesPath))

// saveIPTablesCommand returns the commands that replace the saved rules with the active ones. The file may hold comments
// and rules that are not active. Unlike "netfilter-persistent save", they leave the rules for IPv6 alone.
func saveIPTablesCommand(file string) shell.Command {
	return safecmd.Replace(file, shell.Commandf(`iptables-save > "$new"`)).
		ByHand(safecmd.Backup(file), shell.Commandf("iptables-save -f %s", file))
}

// Command implements [checks.Action].
func (a OpenToEveryone) Command() shell.Command {
	if a.Firewall.Program == iptables {
		return iptablesCommands(a.Ports)
	}
	if a.Firewall.Program != Firewalld {
		return ufwCommands(shell.Commandf("allow"), []string{"any"}, "any", a.Ports)
	}

	options := xslices.Map(a.Ports, func(port PortRange) shell.Command { return shell.Commandf("--add-port=%s", port) })
	return shell.Lines(xslices.Map(a.Firewall.mainZoneNames(a.connections(a.Ports...)), func(zone string) shell.Command {
		return firewalldCommands(zone, shell.Join(" ", options...)).command()
	})...)
}

func (a OpenToEveryone) connections(ports ...PortRange) []connection {
	var connections []connection
	for _, address := range a.clientAddresses() {
		for _, port := range ports {
			connections = append(connections, a.Firewall.connectionsFromInternet(port, address)...)
		}
	}
	return connections
}

// clientAddresses returns the node's public addresses. Without any, it returns its address in the platform, or all.
func (a OpenToEveryone) clientAddresses() []netip.Addr {
	all := a.Firewall.addressesForClients([]netip.Addr{a.Address})
	public := xslices.Filter(all, func(address netip.Addr) bool { return !address.IsPrivate() })
	switch {
	case len(public) > 0:
		return public
	case slices.Contains(all, a.Address):
		return []netip.Addr{a.Address}
	}
	return all
}

// ClosePorts closes ports at one address of a node, to everybody but the given sources.
type ClosePorts struct {
	// Firewall is the node's firewall. If it was not observed, the remedy only gives advice.
	Firewall State
	Address  netip.Addr
	// Except lists the nodes that use the address.
	Except []netip.Addr
	Ports  []PortRange
}

// Remedy returns the action with its sentence, for the node that made the finding.
// It returns advice instead if no firewall is active or known, or if the commands would lock out a node or a chosen source.
func (a ClosePorts) Remedy() checks.Remedy {
	switch {
	case a.Firewall.Program == None:
		return checks.Fixf("Block access to %s on %s in a firewall in front of the node. Neither ufw nor firewalld is "+
			"active on the node. Before you enable either one, add rules that allow SSH, the client ports and traffic from any other nodes.", portTexts(a.Ports), a.Address)
	case a.Firewall.Program == "", a.repeatsUFWRule(), a.overridesChosenSource(), slices.Contains(a.Except, netip.Addr{}):
		return a.Advice()
	}
	return checks.Fixf("Block the internal ports on %s, unless a firewall in front of the node already blocks them. "+
		"Before you do, allow access for any administrator, monitoring system or other program that needs these ports.%s",
		a.Address, a.Firewall.zoneHint()).Do(a)
}

// Advice returns a remedy that leaves the change to a person. Use it if Except may lack a node.
func (a ClosePorts) Advice() checks.Remedy {
	return checks.Fixf("Allow access to %s on %s only from the other nodes and the administrators.",
		portTexts(a.Ports), a.Address).
		Do(ShowRules{a.Firewall.Program})
}

// Command implements [checks.Action].
func (a ClosePorts) Command() shell.Command {
	except := xslices.Filter(a.Except, func(source netip.Addr) bool { return source.Is4() == a.Address.Is4() })
	if a.Firewall.Program != Firewalld {
		// Each rule goes to the top of the list, so the exceptions must be added last.
		return shell.Lines(
			ufwCommands(shell.Commandf("prepend deny"), []string{"any"}, a.Address.String(), a.Ports),
			ufwCommands(shell.Commandf("prepend allow"), addressTexts(except), a.Address.String(), a.Ports))
	}

	var connections []connection
	for _, port := range a.Ports {
		connections = append(connections, a.Firewall.connectionsFromInternet(port, a.Address)...)
	}

	commands := OpenPorts{Firewall: a.Firewall, Address: a.Address, Sources: except, Ports: a.Ports}.richRuleCommands(-1)
	for _, zone := range a.Firewall.mainZoneNames(connections) {
		rules := richRuleSet{zone: zone, side: "destination", action: "reject", addresses: []netip.Addr{a.Address}, ports: a.Ports}
		commands = shell.Lines(commands, rules.commands())
	}

	// The ports must stay open if an exception could not be added. "&&" cannot ensure that, because a loop reports only
	// the result of its last command. The subshell keeps the option from ending the administrator's session.
	return shell.Commandf("(set -e\n%s\n)", commands)
}

// overridesChosenSource reports whether a rule opens one of the ports to an interface or a source, such as an office,
// that the new rules would shut out. Machines on the node's private networks do not need the public address.
func (a ClosePorts) overridesChosenSource() bool {
	isOnPrivateLink := func(source netip.Addr) bool {
		return source.IsPrivate() && slices.ContainsFunc(a.Firewall.Interfaces, func(link checks.Interface) bool {
			return containsAddress(link.Addresses, source)
		})
	}
	isOverridden := func(rule Rule) bool {
		source := rule.Source.Addr()
		isException := rule.Source.IsSingleIP() && slices.Contains(a.Except, source)
		namesSource := rule.Source.Bits() > maxInternetPrefixBits && !isException && !isOnPrivateLink(source)
		return rule.Access == Open && slices.ContainsFunc(a.Ports, rule.coversPorts) && (namesSource || rule.Interface != "")
	}

	return slices.ContainsFunc(a.Firewall.Zones, func(zone Zone) bool { return slices.ContainsFunc(zone.Rules, isOverridden) })
}

// repeatsUFWRule reports whether ufw may already have one of the exceptions. It would not move that rule to the top.
func (a ClosePorts) repeatsUFWRule() bool {
	return a.Firewall.Program == UFW && a.Firewall.HasRules() &&
		slices.ContainsFunc(a.Firewall.Zones[0].Rules, func(rule Rule) bool {
			return rule.Destination.Addr() == a.Address && slices.Contains(a.Except, rule.Source.Addr()) &&
				slices.ContainsFunc(a.Ports, rule.coversPorts)
		})
}

// ShowRules lists the rules of a firewall, and changes nothing. Without a program, it lists the kernel's rules.
type ShowRules struct{ Program Program }

// IsReadOnly reports that the command changes nothing; see [checks.Step.ReadOnly].
func (ShowRules) IsReadOnly() bool { return true }

// Command implements [checks.Action].
func (a ShowRules) Command() shell.Command {
	switch a.Program {
	case UFW:
		return shell.Commandf("ufw status numbered")
	case Firewalld:
		return shell.Commandf("firewall-cmd --list-all-zones")
	case iptables:
		return shell.Commandf("iptables -S INPUT")
	default:
		return shell.Commandf("nft list ruleset\niptables -S")
	}
}

// zoneHint returns a sentence, with a space before it, for commands that have to assume firewalld's default zone.
func (s State) zoneHint() shell.Command {
	if s.Program != Firewalld || s.HasRules() {
		return shell.Command{}
	}
	return shell.Sentencef(" The commands change the default zone. If firewall-cmd --get-active-zones shows that the " +
		"interface or the source addresses belong to another zone, add --zone with the name of that zone.")
}

// zoneNamesFor returns the names of the zones that may handle a connection. If the zones are not known, it returns the
// empty name, which stands for the default zone. A zone that may only be a blocklist is left out.
func (s State) zoneNamesFor(attempt connection) []string {
	zones := s.zonesFor(attempt)
	if len(zones) == 0 {
		return []string{""}
	}

	names := []string{zones[0].Name}
	for _, zone := range zones[1:] {
		if zone.Name != "drop" && zone.Name != "block" {
			names = append(names, zone.Name)
		}
	}
	return names
}

// mainZoneNames returns the sorted names of the zones that handle the connections unless an IP set claims them.
func (s State) mainZoneNames(connections []connection) []string {
	return xslices.SortedUnique(xslices.Map(connections, func(attempt connection) string { return s.zoneNamesFor(attempt)[0] }))
}

// minPriority is the lowest priority that firewalld allows for a rich rule.
const minPriority = -32768

// priorityToOpen returns the priority that a new rule needs to come before every rule that closes one of the
// connections. It is negative if there is such a rule, and 0 otherwise.
func (s State) priorityToOpen(connections []connection) int {
	priority := 0
	for _, attempt := range withRangeEnds(connections) {
		if _, rule := s.decide(attempt); rule != nil {
			priority = min(priority, rule.Priority-1)
		}
	}
	return max(priority, minPriority)
}

// ufwAllowVerb returns the verb for a new rule of the given priority. ufw appends a rule unless it is told otherwise.
func ufwAllowVerb(priority int) shell.Command {
	if priority < 0 {
		return shell.Commandf("prepend allow")
	}
	return shell.Commandf("allow")
}
