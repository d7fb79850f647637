package platform

import "slices"

// A Discovery records how an installed node found the other nodes of its platform without an inventory, or how a run
// with --servers found the members of a cluster.
//
// Only configuration states who should exist. The member list of a running cluster can add a node, but cannot make the
// discovery complete, because it forgets a member that has been down for a while.
type Discovery struct {
	// Sources lists the configuration that was read.
	Sources []DiscoverySource `json:"sources,omitempty"`
	// Gaps lists the sources that should have been read, but could not be. If there are any, the discovery is partial.
	Gaps []DiscoveryGap `json:"gaps,omitempty"`
	// KnownComponents lists the components for which the sources name every node. For example, LDAP names every MTA,
	// but does not record which nodes run Files. See [Topology.KnowsAllNodesWith].
	KnownComponents []Component `json:"known_components,omitempty"`
	// HasMeshPeers is set if LDAP could not be read, and this node's Consul agent remembers other members.
	HasMeshPeers bool `json:"has_mesh_peers,omitempty"`

	// MailDomains lists the domains that receive mail according to LDAP, starting with the default domain.
	MailDomains []string `json:"mail_domains,omitempty"`
	// WebmailHostname is the public name of the webmail according to LDAP, if it has one.
	WebmailHostname string `json:"webmail_hostname,omitempty"`
	// BrokerIDs holds the ID of each Kafka broker, by node name.
	BrokerIDs map[string]string `json:"broker_ids,omitempty"`
	// PatroniMembers holds the nodes that Patroni lists, by node name. It is set only with --servers.
	PatroniMembers map[string]PatroniMember `json:"patroni_members,omitempty"`
}

// A DiscoverySource is a kind of configuration that names nodes. Observations store its value.
type DiscoverySource string

// The sources of a discovery.
const (
	DiscoveredInLDAP         DiscoverySource = "LDAP"               // the entries of servers and domains
	DiscoveredInLocalConfig  DiscoverySource = "localconfig.xml"    // ldap_url and ldap_master_url
	DiscoveredInSyncrepl     DiscoverySource = "olcSyncrepl"        // the providers of this node's LDAP server
	DiscoveredInHAProxy      DiscoverySource = "haproxy.cfg"        // the backends for PostgreSQL and LDAP
	DiscoveredInKafka        DiscoverySource = "Kafka"              // the voters and the replica assignments
	DiscoveredInZooKeeper    DiscoverySource = "zoo.cfg"            // the servers of the ensemble
	DiscoveredInPatroni      DiscoverySource = "Patroni"            // the running members, if no HAProxy lists them all
	DiscoveredInHAProxyStats DiscoverySource = "HAProxy statistics" // the backends in another node's haproxy.cfg
	DiscoveredOnThisNode     DiscoverySource = "this node"          // the node that ran the discovery
	DiscoveredOnCommandLine  DiscoverySource = "--servers"          // the servers that the user has typed
)

// A PatroniMember is a node's entry in Patroni's member list.
type PatroniMember struct {
	// Name is a free text, such as "pg1".
	Name string `json:"name,omitempty"`
	// PostgresPort is zero if Patroni lists PostgreSQL at another address than the node's, as behind a tunnel.
	PostgresPort int `json:"postgres_port,omitempty"`
}

// A DiscoveryGap is a source that could not be read, or not in full.
type DiscoveryGap struct {
	Source DiscoverySource `json:"source"`
	Reason string          `json:"reason"`
}

// String returns the gap as text for the user, such as "LDAP: ldap://ldap1.example.com:389 refuses connections".
func (g DiscoveryGap) String() string { return string(g.Source) + ": " + g.Reason }

// MayReceiveLogins reports whether a password may be sent to the node, once it has proved its identity. That holds if the
// user, the inventory or a file on this machine names the node. It does not hold for a name that only another server reported:
// whoever can write to that server could name a machine of their own, and get a valid certificate for it.
func (n Node) MayReceiveLogins() bool {
	isLocal := func(source DiscoverySource) bool {
		return slices.Contains([]DiscoverySource{
			DiscoveredOnThisNode, DiscoveredInLocalConfig, DiscoveredInSyncrepl, DiscoveredInHAProxy, DiscoveredInZooKeeper,
			DiscoveredOnCommandLine,
		}, source)
	}
	return len(n.ListedIn) == 0 || n.AddressFrom == addressFromHostsFile || slices.ContainsFunc(n.ListedIn, isLocal)
}

// IsMembershipKnown reports whether the topology lists every node that should exist, because it comes from an inventory
// or from a complete discovery.
func (t Topology) IsMembershipKnown() bool {
	return t.Inventory != nil || t.Discovery != nil && len(t.Discovery.Gaps) == 0
}

// IsPartlyDiscovered reports whether the topology comes from a discovery that could not read all of its sources.
func (t Topology) IsPartlyDiscovered() bool { return t.Discovery != nil && len(t.Discovery.Gaps) > 0 }

// KnowsAllNodesWith reports whether [Topology.NodesWith] returns every node that should have the component. Test it
// before concluding that no node, or only one, has a component.
//
// It is always true with an inventory. After a discovery it depends on the component, not on
// [Topology.IsMembershipKnown]: a proxy finds every server in LDAP but no Kafka broker, and a broker finds the other
// brokers even while LDAP is down.
func (t Topology) KnowsAllNodesWith(component Component) bool {
	if component == ComponentAny {
		return t.IsMembershipKnown()
	}
	return t.Inventory != nil || t.Discovery != nil && slices.Contains(t.Discovery.KnownComponents, component)
}

// BrokerIDs returns the ID that each Kafka broker should have, by node name. It comes from the inventory variable
// broker_id, or from the discovery. A broker whose ID is unknown has no entry.
func (t Topology) BrokerIDs() map[string]string {
	switch {
	case t.Inventory != nil:
		return t.Inventory.KnownValuesByHost("broker_id")
	case t.Discovery != nil:
		return t.Discovery.BrokerIDs
	}
	return nil
}
