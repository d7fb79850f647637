package platform

import (
	"net/netip"
	"slices"
	"strings"
)

// A Node is one machine of the platform.
type Node struct {
	Name       string      `json:"name"` // fully qualified
	Components []Component `json:"components,omitempty"`
	// Address is the node's address inside the platform; the zero value when
	// nothing names one. AddressFrom says who did: "/etc/hosts", "DNS", "inventory"
	// for a node that is named by its address, or see [Node.Guessed].
	Address     netip.Addr `json:"address,omitzero"`
	AddressFrom string     `json:"address_from,omitempty"`
}

// Where an address is from that only ansible_host gives: before /etc/hosts and DNS were asked, as
// in observations before 0.3.0, and after neither had the name.
const (
	ansibleHost = "ansible_host"
	guessed     = "guessed from " + ansibleHost
)

// Guessed says whether the address is only the one by which the control node logs in. It may
// be of a management network, over which the nodes do not reach each other.
func (n Node) Guessed() bool { return n.AddressFrom == ansibleHost || n.AddressFrom == guessed }

// Has says whether the node holds any of the components; Every matches all nodes.
func (n Node) Has(any ...Component) bool {
	for _, c := range any {
		if c == Every || slices.Contains(n.Components, c) {
			return true
		}
	}
	return false
}

// At is the address of a port of the node; empty when no address is known.
func (n Node) At(port int) string {
	if !n.Address.IsValid() {
		return ""
	}
	return netip.AddrPortFrom(n.Address, uint16(port)).String()
}

// A Topology is the platform as far as it is known: its nodes and, where there
// is one, the inventory that named them.
type Topology struct {
	Nodes     []Node     `json:"nodes"`
	Inventory *Inventory `json:"inventory,omitempty"`
	// Assumed says why components are what they are when no inventory named
	// them; empty when one did.
	Assumed string `json:"assumed,omitempty"`
}

// Node finds a node by its name, whatever the case.
func (t Topology) Node(name string) (Node, bool) {
	for _, n := range t.Nodes {
		if strings.EqualFold(n.Name, name) {
			return n, true
		}
	}
	return Node{}, false
}

// With returns the nodes that hold any of the components, in inventory order.
func (t Topology) With(any ...Component) []Node {
	var out []Node
	for _, n := range t.Nodes {
		if n.Has(any...) {
			out = append(out, n)
		}
	}
	return out
}

// Domain returns the mail domain to look up: default_domain of the inventory
// where it is set, else the domain of the directory server (or, without one, of
// the first node), which is the one carbonio-bootstrap creates (the installer's README).
// It is empty where only Ansible knows it.
func (t Topology) Domain() string {
	if t.Inventory != nil {
		if v, ok := t.Inventory.GroupVar(Directory, "default_domain"); ok {
			if v.Opaque != "" {
				return ""
			}
			return v.Value
		}
	}
	if len(t.Nodes) == 0 {
		return ""
	}
	first := max(0, slices.IndexFunc(t.Nodes, func(n Node) bool { return n.Has(Directory) }))
	_, domain, _ := strings.Cut(t.Nodes[first].Name, ".")
	return domain
}

// Webmail is the public name of the webmail, or why it cannot be used.
func (t Topology) Webmail() (name, problem string) {
	if t.Inventory != nil {
		v, _ := t.Inventory.GroupVar(Proxy, "webmailHostname")
		if name = v.Value; v.Opaque != "" {
			return "", "the inventory does not tell webmailHostname" // a finding of its own
		}
	}
	switch {
	case name == "":
		return "", "the inventory sets no webmailHostname"
	case !ValidFQDN(name): // the manual's own example is webmailPublicHostname
		return "", "the inventory's webmailHostname is not a fully qualified name: " + name
	}
	return name, ""
}
