package checks

import (
	"net/netip"
	"strings"

	"carbonio-check/internal/model/stage"
)

// NodeFacts are the statements of all sources about one node: its name, its addresses, and who else uses it.
// No module sees all of them, so each adds its part with [Module.AddFacts].
type NodeFacts struct {
	// Hostname is the kernel's host name on the machine that was checked as this node.
	Hostname string
	// StaticHostname is the name that the machine gets at its next boot.
	StaticHostname string
	// Interfaces holds the addresses of the machine's interfaces, except loopback.
	Interfaces []netip.Addr

	// WasLookedUp is set if a DNS server answered the query for the node's name, even if it has no record.
	WasLookedUp bool
	// InDNS holds the addresses in the node's A records.
	InDNS []netip.Addr
	// ReverseNames holds the names that PTR records and hosts files give to the node's address in the topology.
	ReverseNames []string

	// InHostsFiles counts, for each address, the nodes whose /etc/hosts gives it to this node.
	InHostsFiles map[netip.Addr]int

	// Stage is the stage of the installation that the node's observations show.
	Stage stage.Stage
	// OtherUse is a clause with the evidence that the machine serves something else than Carbonio, such as "Zimbra is
	// installed on it". It is empty if there is none.
	OtherUse string
	// ManagedFiles maps the path of each file that says that another tool manages it to the name of that tool.
	ManagedFiles map[string]string
}

// Facts holds the facts about all nodes, by lower-case name.
type Facts map[string]*NodeFacts

// About returns the facts about a node, for reading and for adding to them.
func (f Facts) About(node string) *NodeFacts {
	key := strings.ToLower(node)
	if f[key] == nil {
		f[key] = &NodeFacts{InHostsFiles: map[netip.Addr]int{}}
	}
	return f[key]
}

// An Identity is the conclusion from a node's [NodeFacts] and the inventory; see package identity.
// A fix takes a node's address only from here.
type Identity struct {
	// Address is the address at which the other nodes reach the node. It is zero if choosing one would be a guess.
	Address netip.Addr
	// IsConfirmed is set if an independent source confirms Address, so that a playbook may write it.
	IsConfirmed bool

	// Conflict describes how the sources contradict each other, in the form of a finding's message.
	// It is empty if they do not. A node with a conflict gets no task in the playbook.
	Conflict string
	// MayBeOtherMachine is set if the conflict leaves open whether the machine that was checked is this node at all.
	// No fix may then rename the machine.
	MayBeOtherMachine bool
	// BlamesAnsibleHost is set if the inventory variable ansible_host is the likely cause of the conflict.
	BlamesAnsibleHost bool
}

// Identity returns the identity of a node. It is only available to judges.
func (s Scope) Identity(node string) Identity { return s.Identities[strings.ToLower(node)] }
