// Package firewall reads a node's own firewall, ufw or firewalld, and builds the fixes that change it.
//
// [Read] translates the rules of either program into one [State], which a probe stores. It does not rely on the kernel's
// rules, because reading them needs CAP_NET_ADMIN, which would also allow changing them. So it does not see rules that
// were added with nft or iptables; [ReadIPTables] sees the latter, and [FindDroppingTables] notices the former.
// A judge asks the State who can reach a port (access.go).
//
// [OpenPorts], [OpenToEveryone] and [ClosePorts] are the only fixes that change a firewall. They add rules, and never
// reload or enable a firewall, because that drops rules that exist only at run time and can lock the administrator out.
package firewall

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/words/limits"
)

// RootReason explains why [Read] needs root, for use in [checks.Probe.Root].
const RootReason = "the rules of ufw or firewalld are read"

// A Program is the program that manages a node's firewall.
type Program string

// The programs. None means that neither of the others is active.
const (
	None      Program = "none"
	UFW       Program = "ufw"
	Firewalld Program = "firewalld"
)

// A State describes how a node's firewall treats incoming connections. The zero value means that it was not observed.
type State struct {
	Program Program `json:"program"`
	// Zones holds firewalld's default zone and its active zones, sorted by name. ufw has one zone without a name.
	// The list is empty if the rules that are in force are not known.
	Zones []Zone `json:"zones,omitempty"`
	// Interfaces are the node's network interfaces, which rules and zones refer to by name.
	Interfaces []checks.Interface `json:"interfaces,omitempty"`
	// ExceededRuleLimit is the limit on the number of rules if Zones is empty because there are more, and otherwise 0.
	ExceededRuleLimit int `json:",omitempty"`
}

// A Zone is a list of rules, together with the traffic that it handles.
type Zone struct {
	Name string `json:"name,omitempty"`
	// IsDefault is set if the zone handles the traffic that no other zone claims.
	IsDefault  bool           `json:"default,omitempty"`
	Interfaces []string       `json:"interfaces,omitempty"`
	Sources    []netip.Prefix `json:"sources,omitempty"`
	// HasOtherSources is set if the zone also claims sources by IP set or MAC address, which we do not interpret.
	HasOtherSources bool `json:"other_sources,omitempty"`

	// Rules are in the order in which the firewall tries them.
	Rules []Rule `json:"rules,omitempty"`
	// Policy applies if no rule matches.
	Policy Access `json:"policy"`
}

// Access is what a firewall does with a connection.
type Access string

// The kinds of access. Uncertain means that a rule that we cannot interpret may let the connection in.
const (
	Open      Access = "open"
	Closed    Access = "closed"
	Uncertain Access = "uncertain"
)

// A Rule decides the connections that match all of its fields. An empty field matches everything.
type Rule struct {
	Access      Access       `json:"access"`
	Ports       []PortRange  `json:"ports,omitempty"`
	Source      netip.Prefix `json:"source,omitzero"`
	Destination netip.Prefix `json:"destination,omitzero"`
	Interface   string       `json:"interface,omitempty"`
	// Priority is the priority of a rich rule of firewalld. Lower numbers come first.
	Priority int `json:"priority,omitempty"`
}

// withUnknownCondition returns what is known of a rule that also has a condition that we cannot interpret.
// Such a rule may open its ports. If it closes them, as a rate limit or a blocklist does, it does so only for some
// connections, and is left out.
func (r Rule) withUnknownCondition() []Rule {
	if r.Access == Closed {
		return nil
	}
	r.Access = Uncertain
	return []Rule{r}
}

// A PortRange is one port or several consecutive ones.
type PortRange struct {
	// Protocol is "tcp" or "udp".
	Protocol string `json:"protocol"`
	First    int    `json:"first"`
	// Last is 0 for a single port.
	Last int `json:"last,omitempty"`
}

// String returns the range in the form "25/tcp" or "20000-21255/tcp".
func (p PortRange) String() string { return p.numbers("-") + "/" + p.Protocol }

// numbers returns the port's number, or the ends of the range with the separator between them.
func (p PortRange) numbers(separator string) string {
	if p.Last == 0 {
		return strconv.Itoa(p.First)
	}
	return fmt.Sprintf("%d%s%d", p.First, separator, p.Last)
}

// covers reports whether all ports of other are in p.
func (p PortRange) covers(other PortRange) bool {
	return p.Protocol == other.Protocol && p.First <= other.First && other.end() <= p.end()
}

func (p PortRange) end() int { return cmp.Or(p.Last, p.First) }

// allPorts returns the range of all ports of a protocol.
func allPorts(protocol string) PortRange { return PortRange{Protocol: protocol, First: 1, Last: 65535} }

// parsePortRange parses "25", "6000-6007" or "6000:6007". It reports false for anything else, such as a port's name.
func parsePortRange(protocol, text string) (PortRange, bool) {
	first, last, isRange := strings.Cut(strings.ReplaceAll(text, ":", "-"), "-")

	ports := PortRange{Protocol: protocol}
	var firstErr, lastErr error
	ports.First, firstErr = strconv.Atoi(first)
	if isRange {
		ports.Last, lastErr = strconv.Atoi(last)
	}
	return ports, firstErr == nil && lastErr == nil
}

// parseNetwork parses an address with or without a prefix length. It reports false for anything else.
func parseNetwork(text string) (netip.Prefix, bool) {
	if address, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(address, address.BitLen()), true
	}
	network, err := netip.ParsePrefix(text)
	return network.Masked(), err == nil
}

// The networks that stand for all addresses of one family.
var (
	allIPv4 = netip.PrefixFrom(netip.IPv4Unspecified(), 0)
	allIPv6 = netip.PrefixFrom(netip.IPv6Unspecified(), 0)
)

// Read returns the state of this node's firewall. If both programs are active, it describes firewalld.
// If the rules cannot be read, it returns the error together with a State that names the program.
func Read(ctx context.Context, host checks.Host) (State, error) {
	state, err := readFirewalld(ctx, host)
	if err == nil && state.Program == None {
		state, err = readUFW(ctx, host)
	}
	if err != nil || len(state.Zones) == 0 {
		return State{Program: state.Program}, err
	}

	ruleCount := 0
	for _, zone := range state.Zones {
		ruleCount += len(zone.Rules)
	}
	if ruleCount > limits.MaxFirewallRules {
		return State{Program: state.Program, ExceededRuleLimit: limits.MaxFirewallRules}, nil
	}

	if state.Interfaces, err = host.Machine.Interfaces(); err != nil {
		return State{Program: state.Program}, err
	}
	return state, nil
}

// isInstalled reports whether a file exists, or may exist.
func isInstalled(host checks.Host, path string) bool {
	exists, err := host.Exists(path)
	return exists || err != nil
}

// HasRules reports whether the rules that are in force are known.
func (s State) HasRules() bool { return len(s.Zones) > 0 }
