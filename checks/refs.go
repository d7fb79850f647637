package checks

import (
	"net"
	"strconv"
	"strings"

	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

// A FindingRef refers to a finding by its check ID and target, usually to name it as a possible cause.
//
// Within a module, [Check.Ref] creates a reference. Modules do not import each other, so a module cannot call Ref on
// another module's check. It calls a constructor such as [PingRef] instead. The module that owns the check calls the
// same constructor, so that both modules spell the target alike.
type FindingRef struct {
	check, target string
	// kind takes the place of check in a reference to a fault; see [FaultRef].
	kind mark.Kind
}

// FaultRef returns a reference to whichever findings are marked with the fault. It names no check. Like
// [Finding.Marks], it is for this project's own modules.
func FaultRef(fault mark.Fault) FindingRef {
	return FindingRef{kind: fault.Kind, target: TargetName{Service: fault.Part, Node: fault.Node}.String()}
}

func newRef(checkID, target string) FindingRef { return FindingRef{check: checkID, target: target} }

// Ref returns a reference to the check's finding on a target.
func (c *Check) Ref(target string) FindingRef { return newRef(c.ID, target) }

// Check returns the ID of the check.
func (r FindingRef) Check() string { return r.check }

// Target returns the target of the finding.
func (r FindingRef) Target() string { return r.target }

// String returns the check ID and the target: "network.ping mbox2.example.com".
func (r FindingRef) String() string {
	switch {
	case r.kind != "":
		return "(" + string(r.kind) + ") " + r.target
	case r.target == "":
		return r.check
	}
	return r.check + " " + r.target
}

// IsAboutNode reports whether the target is the node, or a service or port on it.
func (r FindingRef) IsAboutNode(node string) bool {
	return r.target == node || strings.HasSuffix(r.target, serviceSeparator+node) || strings.HasPrefix(r.target, node+":")
}

// The IDs of the checks that other modules refer to.
const (
	NetworkPingID         = "network.ping"
	NetworkPortID         = "network.port"
	NetworkGatewayID      = "network.gateway"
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
	PostgresServerID      = "postgres.server"
	CertificateExpiryID   = "certificate.expiry"
	UpgradeWindowID       = "upgrade.window"
	AdvancedLicenceID     = "advanced.licence"
	AdvancedModulesID     = "advanced.modules"
	BackupModuleID        = "backup.module"
	ReplicaServiceID      = "replica.service"
	RepositoryDownloadID  = "repository.download"
	ResilienceOrderID     = "resilience.order"
)

// ClusterTransitionCheckIDs lists the checks whose warnings describe a cluster in transition, such as a replica that is
// catching up or a pending setup. An upgrade should wait until those warnings are gone.
var ClusterTransitionCheckIDs = []string{
	"directory.csn", "directory.monitor", "kafka.partitions", "kafka.quorum", "mesh.autopilot", MeshMembersID,
	"mesh.pending", "postgres.paused", "postgres.pending", "postgres.replicas", ZooKeeperModeID,
}

// PingRef returns a reference to the finding that the node responds to ping.
func PingRef(node string) FindingRef { return newRef(NetworkPingID, node) }

// DefaultRouteRef returns a reference to the finding that the node has a route to the Internet.
func DefaultRouteRef(node string) FindingRef { return newRef(NetworkGatewayID, node) }

// HostsEntryRef returns a reference to the finding that the node has an entry in /etc/hosts.
func HostsEntryRef(node string) FindingRef { return newRef(HostsNodesID, node) }

// HostsAgreementRef returns a reference to the finding that all hosts files give the node the same address.
func HostsAgreementRef(node string) FindingRef { return newRef(HostsAgreeID, node) }

// HostsDuplicateRef returns a reference to the finding on whether /etc/hosts has duplicate entries for the node. That
// finding passes if the file gives the node only one address.
func HostsDuplicateRef(node string) FindingRef { return newRef(HostsDuplicatesID, node) }

// HostsSelfRef returns a reference to the finding that /etc/hosts maps the node's name to its own address.
func HostsSelfRef(node string) FindingRef { return newRef(HostsSelfID, node) }

// DNSForwardRef returns a reference to the finding that the node resolves in DNS.
func DNSForwardRef(node string) FindingRef { return newRef(DNSForwardID, node) }

// PublicNameRef returns a reference to the finding that the public webmail name resolves.
func PublicNameRef(name string) FindingRef { return newRef(DNSPublicID, name) }

// ResolversRef returns a reference to the finding that the node has a working DNS resolver.
func ResolversRef(node string) FindingRef { return newRef(DNSResolversID, node) }

// ExternalNamesRef returns a reference to the group that reports that the node's resolvers fail for all external names.
// The group is reported only if a finding joins it, which shows that the node needs such names. Other findings name
// [ResolversRef] as their cause, which is an alias of the group.
func ExternalNamesRef(node string) FindingRef {
	return newRef(DNSResolversID, ServiceTarget("external names", node))
}

// SupportedOSRef returns a reference to the finding that the node's operating system is supported.
func SupportedOSRef(node string) FindingRef { return newRef(SystemOSID, node) }

// InstallationRef returns a reference to the finding that the node's installation was completed.
func InstallationRef(node string) FindingRef { return newRef(SystemInstallationID, node) }

// ServerNameRef returns a reference to the failure that the node no longer has the name with which Carbonio was
// installed. Other faults of the hostname do not match it, because they stop no service.
func ServerNameRef(node string) FindingRef {
	return newRef(checkid.SystemHostname, ServiceTarget("server name", node))
}

// ClockOffsetRef returns a reference to the finding that the node's clock is right.
func ClockOffsetRef(node string) FindingRef { return newRef(ClockOffsetID, node) }

// FreeSpaceRef returns a reference to the finding that a file system has free space.
func FreeSpaceRef(mountPoint string) FindingRef { return newRef(StorageSpaceID, mountPoint) }

// CertificateExpiryRef returns a reference to the finding that the certificate in a file has not expired.
func CertificateExpiryRef(file string) FindingRef { return newRef(CertificateExpiryID, file) }

// KafkaBrokerRef returns a reference to the finding that the node's Kafka broker works.
func KafkaBrokerRef(node string) FindingRef { return newRef(KafkaBrokersID, node) }

// ZooKeeperRef returns a reference to the finding that the node's ZooKeeper server works.
func ZooKeeperRef(node string) FindingRef { return newRef(ZooKeeperModeID, node) }

// PostgresLeaderRef returns a reference to the finding that PostgreSQL has a leader.
func PostgresLeaderRef() FindingRef { return newRef(PostgresLeaderID, "postgres") }

// PostgresServerRef returns a reference to a database node's own finding that its PostgreSQL accepts connections.
func PostgresServerRef(node string) FindingRef { return newRef(PostgresServerID, node) }

// MeshAgentRef returns a reference to the finding that the node's Consul agent works.
func MeshAgentRef(node string) FindingRef { return newRef(MeshAgentID, node) }

// MeshMemberRef returns a reference to the finding that Consul considers the node alive.
func MeshMemberRef(node string) FindingRef { return newRef(MeshMembersID, node) }

// MeshLDAPRef returns a reference to the finding that LDAP agrees with the node's role in Consul.
func MeshLDAPRef(node string) FindingRef { return newRef(MeshLDAPID, node) }

// MeshLeaderRef returns a reference to the finding that Consul has a leader.
func MeshLeaderRef(mesh string) FindingRef { return newRef(MeshLeaderID, mesh) }

// LDAPReachableRef returns a reference to the finding that the node's LDAP server responds.
func LDAPReachableRef(node string) FindingRef { return newRef(DirectoryReachableID, node) }

// DirectoryPasswordsRef returns a reference to the finding that LDAP accepts the passwords stored on the node.
func DirectoryPasswordsRef(node string) FindingRef { return newRef(DirectoryPasswordsID, node) }

// LicenceRef returns a reference to the finding that the licence of Carbonio Advanced is valid.
func LicenceRef() FindingRef { return newRef(AdvancedLicenceID, "licence") }

// AdvancedRef returns a reference to the finding that Carbonio Advanced responds on a mailstore.
func AdvancedRef(node string) FindingRef { return newRef(AdvancedModulesID, node) }

// BackupModuleRef returns a reference to the finding that the backup of a mailstore runs.
func BackupModuleRef(node string) FindingRef { return newRef(BackupModuleID, node) }

// ReplicationServiceRef returns a reference to the finding that a mailstore's replication service runs.
func ReplicationServiceRef(node string) FindingRef { return newRef(ReplicaServiceID, node) }

// OutboundRef returns a reference to the finding that the node reaches an outside service, given as "host:port".
func OutboundRef(address string) FindingRef { return newRef(NetworkOutboundID, address) }

// PackageProxyRef returns a reference to the group finding that the proxy of the node's package manager does not work.
func PackageProxyRef(node string) FindingRef {
	return newRef(RepositoryDownloadID, ServiceTarget("proxy", node))
}

// OutboundSMTPRef returns a reference to the finding that the node reaches port 25 on the Internet.
func OutboundSMTPRef() FindingRef {
	return newRef(NetworkOutboundID, platform.PublicMailExchanger+":25")
}

// AddressRefs returns references to the findings that explain why a node has no known address.
func AddressRefs(node string) []FindingRef {
	return []FindingRef{HostsEntryRef(node), DNSForwardRef(node)}
}

// PatroniRefs returns references to the findings that the node's Patroni responds and that its PostgreSQL replicates.
func PatroniRefs(node string) []FindingRef {
	return []FindingRef{newRef(PostgresAgreementID, node), newRef(PostgresReplicasID, node)}
}

// PortRef returns a reference to the finding that other nodes reach a port. The protocol is "tcp" or "udp".
func PortRef(node string, port int, protocol string) FindingRef {
	return newRef(NetworkPortID, net.JoinHostPort(node, strconv.Itoa(port))+"/"+protocol)
}

// LocalPortRef returns a reference to the finding on whether the service on a TCP port responds, as tested by the node
// that runs the service.
func LocalPortRef(node string, port int) FindingRef {
	return newRef(ServicesPortsID, PortRef(node, port, "tcp").target)
}

// ServiceTarget returns the target for a finding about a service: "carbonio-files on filesdocs1.example.com".
func ServiceTarget(service, node string) string { return service + serviceSeparator + node }

// UnitRef returns a reference to a node's own finding that a systemd unit runs. The unit name has no suffix.
func UnitRef(unit, node string) FindingRef {
	return newRef(ServicesUnitsID, ServiceTarget(unit, node))
}
