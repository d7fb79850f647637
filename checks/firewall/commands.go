package firewall

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
)

// maxRulesWithoutLoop is the number of similar rules up to which each gets its own command. A loop is easier to check
// than a longer list.
const maxRulesWithoutLoop = 4

// maxPortsPerUFWRule is the limit of iptables' multiport match, which counts a range as two ports.
const maxPortsPerUFWRule = 15

// A script is a list of command lines.
type script []shell.Command

func (s script) command() shell.Command { return shell.Lines(s...) }

// forEachValue returns the lines that body gives for each of the values, as a list or as a loop over a variable.
func forEachValue(variable string, values []string, useLoop bool, body func(value shell.Command) script) script {
	if !useLoop || len(values) == 1 {
		var lines script
		for _, value := range values {
			if !shell.IsPlain(value) { // The body may put the value inside quotes.
				return script{shell.Refused}
			}
			lines = append(lines, body(shell.Commandf("%s", value))...)
		}
		return lines
	}

	lines := script{shell.Commandf("for %s in %s; do", variable, values)}
	for _, line := range body(shell.Commandf("$%s", variable)) {
		lines = append(lines, shell.Commandf("  %s", line))
	}
	return append(lines, shell.Commandf("done"))
}

// portsByProtocol returns the TCP ports and the UDP ports, leaving out an empty group.
func portsByProtocol(ports []PortRange) [][]PortRange {
	var groups [][]PortRange
	for _, protocol := range []string{"tcp", "udp"} {
		if group := xslices.Filter(ports, func(port PortRange) bool { return port.Protocol == protocol }); len(group) > 0 {
			groups = append(groups, group)
		}
	}
	return groups
}

// ufwCommands returns the ufw commands that apply a verb, such as "prepend deny", to connections from the sources to
// the ports of a destination. A source or the destination may be "any".
func ufwCommands(verb shell.Command, sources []string, destination string, ports []PortRange) shell.Command {
	var groups [][]PortRange
	for _, group := range portsByProtocol(ports) {
		rangeCount := len(xslices.Filter(group, func(port PortRange) bool { return port.Last != 0 }))
		groups = slices.AppendSeq(groups, slices.Chunk(group, max(maxPortsPerUFWRule-rangeCount, maxPortsPerUFWRule/2)))
	}

	useLoop := len(sources)*len(groups) > maxRulesWithoutLoop
	return forEachValue("node", sources, useLoop, func(source shell.Command) script {
		return xslices.Map(groups, func(group []PortRange) shell.Command {
			numbers := xslices.Map(group, func(port PortRange) string { return port.numbers(":") })
			return shell.Commandf("ufw %s proto %s from %s to %s port %s",
				verb, group[0].Protocol, source, destination, strings.Join(numbers, ","))
		})
	}).command()
}

// iptablesCommands returns the commands that accept the ports at the top of the chain INPUT, unless that rule exists.
func iptablesCommands(ports []PortRange) shell.Command {
	return shell.Lines(xslices.Map(portsByProtocol(ports), func(group []PortRange) shell.Command {
		numbers := xslices.Map(group, func(port PortRange) string { return port.numbers(":") })
		rule := shell.Commandf("INPUT -p %s -m multiport --dports %s -j ACCEPT", group[0].Protocol, strings.Join(numbers, ","))
		insert := shell.Commandf("iptables -I %s", rule)
		return shell.Commandf("iptables -C %s 2>/dev/null || %s", rule, insert).ByHand(insert)
	})...)
}

// firewalldCommands returns the commands that make one change to a zone, first at run time and then permanently.
// An empty name stands for the default zone.
func firewalldCommands(zone string, change shell.Command) script {
	if zone != "" {
		change = shell.Commandf("--zone=%s %s", zone, change)
	}
	return script{shell.Commandf("firewall-cmd %s", change), shell.Commandf("firewall-cmd --permanent %s", change)}
}

// A richRuleSet describes one rich rule of firewalld for each address and port.
type richRuleSet struct {
	zone     string
	priority int
	// side is "source" or "destination", and action is "accept" or "reject".
	side, action string
	// addresses are all of one family.
	addresses []netip.Addr
	ports     []PortRange
}

// commands returns the commands that add the rules.
func (s richRuleSet) commands() shell.Command {
	head := shell.Commandf("rule family=%s", familyName(s.addresses[0]))
	if s.priority < 0 {
		head = shell.Commandf("%s priority=-%d", head, -s.priority)
	}

	useLoop := len(s.addresses)*len(s.ports) > maxRulesWithoutLoop
	return forEachValue("node", addressTexts(s.addresses), useLoop, func(address shell.Command) script {
		var lines script
		for _, group := range portsByProtocol(s.ports) {
			addRule := func(port shell.Command) script {
				return firewalldCommands(s.zone, shell.Commandf(`--add-rich-rule="%s %s address=%s port port=%s protocol=%s %s"`,
					head, s.side, address, port, group[0].Protocol, s.action))
			}
			numbers := xslices.Map(group, func(port PortRange) string { return port.numbers("-") })
			lines = append(lines, forEachValue("port", numbers, useLoop, addRule)...)
		}
		return lines
	}).command()
}

func familyName(address netip.Addr) string {
	if address.Is4() {
		return "ipv4"
	}
	return "ipv6"
}

func addressTexts(addresses []netip.Addr) []string { return xslices.Map(addresses, netip.Addr.String) }

func portTexts(ports []PortRange) []string { return xslices.Map(ports, PortRange.String) }
