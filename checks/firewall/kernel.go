package firewall

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/limits"
	"carbonio-check/internal/x/xslices"
)

// iptables is the program of a State that [ReadIPTables] returns.
const iptables Program = "iptables"

// ReadIPTables returns the IPv4 rules that the kernel's chain INPUT holds, whoever has loaded them. Images such as
// Oracle Cloud's reject everything but SSH there, without ufw or firewalld. A jump to another chain counts as a rule that
// may let a connection in.
//
// It returns the zero State if the chain does not end by refusing all other connections, or cannot be read. Reading it
// needs CAP_NET_ADMIN.
func ReadIPTables(ctx context.Context, host checks.Host) State {
	zone := parseInputChain(saveIPTables(ctx, host))
	if zone.Policy != Closed || len(zone.Rules) > limits.MaxFirewallRules {
		return State{}
	}

	links, err := host.Machine.Interfaces()
	if err != nil {
		return State{}
	}
	ipv4Links := xslices.Map(links, func(link checks.Interface) checks.Interface {
		link.Addresses = xslices.Filter(link.Addresses, func(prefix netip.Prefix) bool { return prefix.Addr().Is4() })
		return link
	})
	return State{Program: iptables, Zones: []Zone{zone}, Interfaces: ipv4Links}
}

// saveIPTables returns the kernel's IPv4 rules, or "" if they cannot be read.
// Unlike "iptables -S", iptables-save without a table loads no kernel module.
func saveIPTables(ctx context.Context, host checks.Host) string {
	output, err := host.Run(ctx, "iptables-save")
	if err != nil {
		return ""
	}
	return output
}

// parseInputChain returns the chain INPUT of the table filter in the output of iptables-save.
// A rule that refuses every connection becomes the policy, because no later rule is tried.
func parseInputChain(saved string) Zone {
	zone := Zone{IsDefault: true, Policy: Open}
	table := ""
	for line := range strings.Lines(saved) {
		words := splitWords(line)
		switch {
		case len(words) == 1 && strings.HasPrefix(words[0], "*"):
			table = words[0][1:]
		case len(words) < 2 || table != "filter":
		case words[0] == ":INPUT" && words[1] == "DROP":
			zone.Policy = Closed
		case words[0] == "-A" && words[1] == "INPUT":
			rules := parseIPTablesRule(words[2:], allIPv4)
			if slices.ContainsFunc(rules, Rule.refusesAllTCP) {
				zone.Policy = Closed
				return zone
			}
			zone.Rules = append(zone.Rules, rules...)
		}
	}
	return zone
}

func (r Rule) refusesAllTCP() bool {
	return r.Access == Closed && r.coversPorts(allPorts("tcp")) &&
		r.Source == allIPv4 && !r.Destination.IsValid() && r.Interface == ""
}

func (r Rule) bansSource() bool { return r.Access == Closed && r.Source.Bits() > 0 }
