package platform

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
)

// A Node is one machine of the platform.
type Node struct {
	Name       string      `json:"name"` // Name is the fully qualified host name.
	Components []Component `json:"components,omitempty"`
	// HasStatedRoles is set if the user has named Components without an inventory.
	HasStatedRoles bool `json:"has_stated_roles,omitempty"`

	// Address is the address at which the other nodes reach this node. It is the zero value if it is unknown.
	Address netip.Addr `json:"address,omitzero"`

	// AddressFrom names the origin of Address: "/etc/hosts", "DNS", or "inventory" if the inventory lists the node by
	// its IP address, or "configuration" if a discovery found it by its IP address.
	// Any other value means that the address was guessed from ansible_host; see [Node.HasGuessedAddress].
	AddressFrom string `json:"address_from,omitempty"`

	// ListedIn names the sources in which a discovery found the node. It is empty for a node of an inventory.
	ListedIn []DiscoverySource `json:"listed_in,omitempty"`

	// Port is the port on which a run with --servers queries the node. It is zero in any other run.
	Port int `json:"port,omitempty"`
}

// These are the values of Node.AddressFrom.
const (
	addressFromHostsFile = "/etc/hosts"
	addressFromDNS       = "DNS"
	addressFromInventory = "inventory"

	// AddressFromConfiguration marks the address of a node that a discovery found by its IP address.
	AddressFromConfiguration = "configuration"

	// addressFromAnsibleHost marks an address that was copied from the inventory variable ansible_host, before the
	// node's name was looked up in /etc/hosts and DNS. Observation files from before carbonio-check 0.3.0 also contain
	// this value.
	addressFromAnsibleHost = ansibleHostVar

	// addressGuessedFromAnsibleHost marks an address from ansible_host for a node that /etc/hosts and DNS do not know.
	addressGuessedFromAnsibleHost = "guessed from " + ansibleHostVar
)

// ansibleHostVar is the inventory variable that holds the address at which Ansible logs in to a host.
const ansibleHostVar = "ansible_host"

// HasGuessedAddress reports whether the node's address comes only from the inventory variable ansible_host. Ansible
// logs in at that address. The address is only a guess, because it may belong to a management network that the nodes do
// not use to reach each other.
func (n Node) HasGuessedAddress() bool {
	return n.AddressFrom == addressFromAnsibleHost || n.AddressFrom == addressGuessedFromAnsibleHost
}

// HasAddressFromDNS reports whether the node's address comes from the system's resolver, because /etc/hosts lacks it.
func (n Node) HasAddressFromDNS() bool { return n.AddressFrom == addressFromDNS }

// Has reports whether the node has at least one of the components. Every node has [ComponentAny].
func (n Node) Has(components ...Component) bool {
	for _, component := range components {
		if component == ComponentAny || slices.Contains(n.Components, component) {
			return true
		}
	}
	return false
}

// AddressWithPort returns "address:port" for dialling the node, or "" if its address is unknown.
func (n Node) AddressWithPort(port int) string {
	if !n.Address.IsValid() {
		return ""
	}
	return netip.AddrPortFrom(n.Address, uint16(port)).String()
}

// A Topology is the known nodes of a platform, with the inventory that lists them or the discovery that found them.
// It has at most one of the two.
type Topology struct {
	Nodes     []Node     `json:"nodes"`
	Inventory *Inventory `json:"inventory,omitempty"`
	Discovery *Discovery `json:"discovery,omitempty"`

	// HostList is the list of names that was given in place of an inventory. It states no roles, so Inventory is nil, and
	// installed nodes add a Discovery.
	HostList *Inventory `json:"host_list,omitempty"`

	// Assumed records how the components were determined without an inventory. See [Topology.DescribeAssumption].
	// It is empty if the user has given an inventory or a list of names, or if there is a discovery.
	Assumed string `json:"assumed,omitempty"`
}

// InventoryOrList returns what the user has given to name the nodes, or nil.
func (t Topology) InventoryOrList() *Inventory { return cmp.Or(t.Inventory, t.HostList) }

// Node returns the node with the given name, ignoring case.
func (t Topology) Node(name string) (Node, bool) {
	for _, node := range t.Nodes {
		if strings.EqualFold(node.Name, name) {
			return node, true
		}
	}
	return Node{}, false
}

// NodeNames returns the names of the nodes, in their order.
func NodeNames(nodes []Node) []string {
	return xslices.Map(nodes, func(node Node) string { return node.Name })
}

// NodesWith returns the nodes that have at least one of the components, in inventory order.
func (t Topology) NodesWith(components ...Component) []Node {
	return xslices.Filter(t.Nodes, func(node Node) bool { return node.Has(components...) })
}

// MailDomain returns the platform's mail domain, which is the inventory variable default_domain. The result is "" if
// that variable is encrypted or is a template that only Ansible can evaluate. After a discovery, it is the default
// domain in LDAP.
//
// If neither is set, MailDomain returns the DNS domain of the directory server, as carbonio-bootstrap does
// (see the installer's README). Without a directory server, it returns the DNS domain of the first node.
func (t Topology) MailDomain() string {
	if t.Discovery != nil && len(t.Discovery.MailDomains) > 0 {
		return t.Discovery.MailDomains[0]
	}

	if t.Inventory != nil {
		if variable, ok := t.Inventory.GroupVar(ComponentDirectory, "default_domain"); ok {
			if variable.Opaque != "" {
				return ""
			}
			return variable.Value
		}
	}

	if len(t.Nodes) == 0 {
		return ""
	}

	i := max(0, slices.IndexFunc(t.Nodes, func(node Node) bool { return node.Has(ComponentDirectory) }))
	_, domain, _ := strings.Cut(t.Nodes[i].Name, ".")
	return domain
}

// WebmailHostname returns the public name of the webmail, as set in the inventory or discovered in LDAP.
// If there is no usable name, it returns a message that explains why.
func (t Topology) WebmailHostname() (name, problem string) {
	if t.Discovery != nil && t.Discovery.WebmailHostname != "" {
		return t.Discovery.WebmailHostname, ""
	}

	var variable InventoryVar
	if t.Inventory != nil {
		variable, _ = t.Inventory.GroupVar(ComponentProxy, "webmailHostname")
	}

	switch {
	case variable.Opaque != "":
		// The value is encrypted or a template, so only Ansible can evaluate it. A separate finding reports that.
		return "", "webmailHostname cannot be determined from the inventory"
	case variable.Value == "":
		return "", "the inventory does not set webmailHostname"
	case !IsValidFQDN(variable.Value):
		// An unqualified name is a likely mistake, because the example in the Carbonio manual has the placeholder
		// "webmailPublicHostname".
		return "", "the inventory's webmailHostname is not a fully qualified name: " + variable.Value
	}
	return variable.Value, ""
}
