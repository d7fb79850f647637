package checks

import (
	"cmp"
	"net"
	"strconv"
	"strings"

	"carbonio-check/platform"
)

// A FindingRef names a finding that would explain another one: a check on a target. It
// is made by [Check.On] and, across subjects, by the constructors here, which the
// subject that owns the check uses too.
type FindingRef struct{ check, target string }

// Check is the ID of the check.
func (n FindingRef) Check() string { return n.check }

// Target is the target of the finding.
func (n FindingRef) Target() string { return n.target }

// String gives "network.ping mbox2.example.com".
func (n FindingRef) String() string {
	if n.target == "" {
		return n.check
	}
	return n.check + " " + n.target
}

// Ref names the finding of a check on a target.
func (c *Check) Ref(target string) FindingRef { return FindingRef{c.ID, target} }

// The checks that others need, by their IDs.
const (
	NetworkPingID         = "network.ping"
	NetworkPortID         = "network.port"
	HostsNodesID          = "hosts.nodes"
	DNSForwardID          = "dns.forward"
	DNSPublicID           = "dns.public"
	DNSResolversID        = "dns.resolvers"
	SystemOSID            = "system.os"
	KafkaBrokersID        = "kafka.brokers"
	ZooKeeperModeID       = "zookeeper.mode"
	MeshAgentID           = "mesh.agent"
	MeshLDAPID            = "mesh.ldap"
	MeshMembersID         = "mesh.members"
	MeshLeaderID          = "mesh.leader"
	HostsSelfID           = "hosts.self"
	HostsAgreeID          = "hosts.agree"
	DirectoryReachableID  = "directory.reachable"
	DirectoryPasswordsID  = "directory.passwords"
	NetworkOutboundID     = "network.outbound"
	StorageSpaceID        = "storage.space"
	PostgresAgreementID   = "postgres.agreement"
	PostgresReplicasID    = "postgres.replicas"
	ControlNodesID        = "control.nodes"
	HostsDuplicatesID     = "hosts.duplicates"
	ClockOffsetID         = "clock.offset"
	ResilienceToleranceID = "resilience.tolerance"
	S3CarbonioID          = "s3.carbonio"
	SystemInstallationID  = "system.installation"
	ServicesUnitsID       = "services.units"
	ServicesPortsID       = "services.ports"
	PostgresLeaderID      = "postgres.leader"
	UpgradeWindowID       = "upgrade.window"
	ResilienceOrderID     = "resilience.order"
)

// TransientCheckIDs are the checks that warn of what is in motion, or still to be done, in a
// cluster: replicas that catch up, setups that wait.
var TransientCheckIDs = []string{
	"directory.csn", "directory.monitor", "kafka.partitions", "kafka.quorum", "mesh.autopilot", MeshMembersID,
	"mesh.pending", "postgres.paused", "postgres.pending", "postgres.replicas", ZooKeeperModeID,
}

// ServiceTarget is the target of a finding on a service of a node: "carbonio-files on
// filesdocs1.example.com".
func ServiceTarget(service, node string) string { return service + " on " + node }

// UnitRef: the service runs on the node, which looked itself. It is the name of the unit,
// without its suffix.
func UnitRef(service, node string) FindingRef {
	return FindingRef{ServicesUnitsID, ServiceTarget(service, node)}
}

// unitsOf are the units of services that the mesh knows by another name.
var unitsOf = map[string]string{
	"":                                   "service-discover", // the node itself
	"carbonio-mailbox":                   "carbonio-appserver",
	"carbonio-mailbox-admin":             "carbonio-appserver",
	"carbonio-mailbox-nslookup":          "carbonio-appserver",
	"carbonio-mailbox-internal-api":      "carbonio-appserver",
	"carbonio-advanced":                  "carbonio-appserver",
	"carbonio-auth":                      "carbonio-appserver",
	"carbonio-address-book":              "carbonio-appserver",
	"carbonio-license":                   "carbonio-appserver",
	"carbonio-mta":                       "carbonio-postfix",
	"carbonio-clamav":                    "carbonio-antivirus",
	"carbonio-proxy":                     "carbonio-nginx",
	"carbonio-clamav-signature-provider": "carbonio-nginx",
	"carbonio-message-dispatcher-http":   "carbonio-message-dispatcher",
	"carbonio-message-dispatcher-xmpp":   "carbonio-message-dispatcher",
}

// UnitOfMeshService is the unit of a service of the mesh; without a service, that of the agent.
func UnitOfMeshService(service string) string {
	name, beside := strings.CutSuffix(service, "-sidecar-proxy")
	if beside {
		return name + "-sidecar"
	}
	return cmp.Or(unitsOf[name], name)
}

// PortOwnerRefs: the unit that listens on a port of a node runs there; nothing where it is
// none of Carbonio's.
func PortOwnerRefs(node string, p platform.Port) []FindingRef {
	unit := map[platform.Component]string{
		platform.Directory: "carbonio-openldap", platform.Replica: "carbonio-openldap",
		platform.MTA: "carbonio-postfix", platform.Proxy: "carbonio-nginx", platform.Mailstore: "carbonio-appserver",
		platform.Mesh: "service-discover", platform.Video: "carbonio-videoserver",
		platform.Kafka: "carbonio-kafka", platform.ZooKeeper: "carbonio-zookeeper",
	}[p.Component]
	switch p.Number {
	case 3310:
		unit = "carbonio-antivirus"
	case 7026:
		unit = "carbonio-milter"
	case 8301:
		unit = "service-discover"
	case 11211:
		unit = "carbonio-memcached"
	}
	if unit == "" || p.Exporter {
		return nil
	}
	return []FindingRef{UnitRef(unit, node)}
}

// LocalPortRef: what listens on the TCP port of the node answers, as the node itself saw.
func LocalPortRef(node string, port int) FindingRef {
	return FindingRef{ServicesPortsID, PortRef(node, port, "tcp").target}
}

// IsAboutNode says whether the need is of a node, or of something on it: what a node found of
// itself explains what others see of it.
func (n FindingRef) IsAboutNode(node string) bool {
	return n.target == node || strings.HasSuffix(n.target, " on "+node) || strings.HasPrefix(n.target, node+":")
}

// PingRef: the node responds to ping.
func PingRef(node string) FindingRef { return FindingRef{NetworkPingID, node} }

// PortRef: the port of the node can be reached. protocol is "tcp" or "udp".
func PortRef(node string, port int, protocol string) FindingRef {
	return FindingRef{NetworkPortID, net.JoinHostPort(node, strconv.Itoa(port)) + "/" + protocol}
}

// HostsEntryRef: the node has its line in /etc/hosts.
func HostsEntryRef(node string) FindingRef { return FindingRef{HostsNodesID, node} }

// HostsAgreementRef: all nodes have the same address for the node.
func HostsAgreementRef(node string) FindingRef { return FindingRef{HostsAgreeID, node} }

// HostsDuplicateRef: the node has only one address in /etc/hosts.
func HostsDuplicateRef(node string) FindingRef { return FindingRef{HostsDuplicatesID, node} }

// DNSForwardRef: the node resolves in DNS.
func DNSForwardRef(node string) FindingRef { return FindingRef{DNSForwardID, node} }

// PublicNameRef: the public name of the webmail resolves.
func PublicNameRef(name string) FindingRef { return FindingRef{DNSPublicID, name} }

// ResolversRef: the node has a resolver that answers.
func ResolversRef(node string) FindingRef { return FindingRef{DNSResolversID, node} }

// OSRef: the operating system of the node is supported.
func OSRef(node string) FindingRef { return FindingRef{SystemOSID, node} }

// KafkaBrokerRef: the Kafka broker of the node works.
func KafkaBrokerRef(node string) FindingRef { return FindingRef{KafkaBrokersID, node} }

// ZooKeeperRef: the ZooKeeper server of the node works.
func ZooKeeperRef(node string) FindingRef { return FindingRef{ZooKeeperModeID, node} }

// PostgresLeaderRef: PostgreSQL has a leader.
func PostgresLeaderRef() FindingRef { return FindingRef{PostgresLeaderID, "postgres"} }

// MeshAgentRef: the mesh agent of the node works.
func MeshAgentRef(node string) FindingRef { return FindingRef{MeshAgentID, node} }

// MeshMemberRef: the node is alive in the mesh.
func MeshMemberRef(node string) FindingRef { return FindingRef{MeshMembersID, node} }

// MeshLDAPRef: the directory agrees with the role of the node in the mesh.
func MeshLDAPRef(node string) FindingRef { return FindingRef{MeshLDAPID, node} }

// MeshLeaderRef: the mesh has a leader.
func MeshLeaderRef(mesh string) FindingRef { return FindingRef{MeshLeaderID, mesh} }

// HostsSelfRef: the node's own name is on the line of its own address.
func HostsSelfRef(node string) FindingRef { return FindingRef{HostsSelfID, node} }

// InstallationRef: the installation of the node was completed.
func InstallationRef(node string) FindingRef { return FindingRef{SystemInstallationID, node} }

// ClockOffsetRef: the clock of the node is right.
func ClockOffsetRef(node string) FindingRef { return FindingRef{ClockOffsetID, node} }

// AddressRefs is what explains that no address of a node is known.
func AddressRefs(node string) []FindingRef {
	return []FindingRef{HostsEntryRef(node), DNSForwardRef(node)}
}

// DirectoryRef: the directory server of the node responds.
func DirectoryRef(node string) FindingRef { return FindingRef{DirectoryReachableID, node} }

// DirectoryPasswordsRef: the directory accepts the passwords that the node has for it.
func DirectoryPasswordsRef(node string) FindingRef { return FindingRef{DirectoryPasswordsID, node} }

// OutboundSMTPRef: the node reaches port 25 on the Internet.
func OutboundSMTPRef() FindingRef {
	return FindingRef{NetworkOutboundID, platform.MailProvider + ":25"}
}

// FreeSpaceRef: the file system that is mounted there has free space.
func FreeSpaceRef(point string) FindingRef { return FindingRef{StorageSpaceID, point} }

// PatroniRefs: Patroni on the node responds, and its PostgreSQL leads or follows.
func PatroniRefs(node string) []FindingRef {
	return []FindingRef{{PostgresAgreementID, node}, {PostgresReplicasID, node}}
}
