package checks

import (
	"cmp"
	"net"
	"strconv"
	"strings"

	"carbonio-check/platform"
)

// A Need names a finding that would explain another one: a check on a target. It
// is made by [Check.On] and, across subjects, by the constructors here, which the
// subject that owns the check uses too.
type Need struct{ check, target string }

// Check is the ID of the check.
func (n Need) Check() string { return n.check }

// Target is the target of the finding.
func (n Need) Target() string { return n.target }

// String gives "network.ping mbox2.example.com".
func (n Need) String() string {
	if n.target == "" {
		return n.check
	}
	return n.check + " " + n.target
}

// On names the finding of a check on a target.
func (c *Check) On(target string) Need { return Need{c.ID, target} }

// The checks that others need, by their IDs.
const (
	PingID         = "network.ping"
	PortID         = "network.port"
	LineID         = "hosts.nodes"
	NameID         = "dns.forward"
	PublicID       = "dns.public"
	ServerID       = "dns.resolvers"
	OSID           = "system.os"
	BrokerID       = "kafka.brokers"
	ZooID          = "zookeeper.mode"
	AgentID        = "mesh.agent"
	ListingID      = "mesh.ldap"
	MemberID       = "mesh.members"
	LeaderID       = "mesh.leader"
	SelfID         = "hosts.self"
	AgreeID        = "hosts.agree"
	DirectoryID    = "directory.reachable"
	PasswordsID    = "directory.passwords"
	OutboundID     = "network.outbound"
	SpaceID        = "storage.space"
	PatroniID      = "postgres.agreement"
	StandbyID      = "postgres.replicas"
	VisitID        = "control.nodes"
	TwiceID        = "hosts.duplicates"
	OffsetID       = "clock.offset"
	LossID         = "resilience.tolerance"
	StoreID        = "s3.carbonio"
	InstallationID = "system.installation"
	UnitID         = "services.units"
	AnswerID       = "services.ports"
	DatabaseID     = "postgres.leader"
	WindowID       = "upgrade.window"
	OrderID        = "resilience.order"
)

// Restless are the checks that warn of what is in motion, or still to be done, in a
// cluster: replicas that catch up, setups that wait.
var Restless = []string{
	"directory.csn", "directory.monitor", "kafka.partitions", "kafka.quorum", "mesh.autopilot", MemberID,
	"mesh.pending", "postgres.paused", "postgres.pending", "postgres.replicas", ZooID,
}

// ServiceOn is the target of a finding on a service of a node: "carbonio-files on
// filesdocs1.example.com".
func ServiceOn(service, node string) string { return service + " on " + node }

// UnitOf: the service runs on the node, which looked itself. It is the name of the unit,
// without its suffix.
func UnitOf(service, node string) Need { return Need{UnitID, ServiceOn(service, node)} }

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

// MeshUnit is the unit of a service of the mesh; without a service, that of the agent.
func MeshUnit(service string) string {
	name, beside := strings.CutSuffix(service, "-sidecar-proxy")
	if beside {
		return name + "-sidecar"
	}
	return cmp.Or(unitsOf[name], name)
}

// ListenerOf: the unit that listens on a port of a node runs there; nothing where it is
// none of Carbonio's.
func ListenerOf(node string, p platform.Port) []Need {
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
	return []Need{UnitOf(unit, node)}
}

// AnswerOf: what listens on the TCP port of the node answers, as the node itself saw.
func AnswerOf(node string, port int) Need { return Need{AnswerID, PortOf(node, port, "tcp").target} }

// Of says whether the need is of a node, or of something on it: what a node found of
// itself explains what others see of it.
func (n Need) Of(node string) bool {
	return n.target == node || strings.HasSuffix(n.target, " on "+node) || strings.HasPrefix(n.target, node+":")
}

// PingOf: the node responds to ping.
func PingOf(node string) Need { return Need{PingID, node} }

// PortOf: the port of the node can be reached. protocol is "tcp" or "udp".
func PortOf(node string, port int, protocol string) Need {
	return Need{PortID, net.JoinHostPort(node, strconv.Itoa(port)) + "/" + protocol}
}

// LineOf: the node has its line in /etc/hosts.
func LineOf(node string) Need { return Need{LineID, node} }

// AgreeOf: all nodes have the same address for the node.
func AgreeOf(node string) Need { return Need{AgreeID, node} }

// OnceOf: the node has only one address in /etc/hosts.
func OnceOf(node string) Need { return Need{TwiceID, node} }

// NameOf: the node resolves in DNS.
func NameOf(node string) Need { return Need{NameID, node} }

// PublicNameOf: the public name of the webmail resolves.
func PublicNameOf(name string) Need { return Need{PublicID, name} }

// ResolversOf: the node has a resolver that answers.
func ResolversOf(node string) Need { return Need{ServerID, node} }

// OSOf: the operating system of the node is supported.
func OSOf(node string) Need { return Need{OSID, node} }

// BrokerOf: the Kafka broker of the node works.
func BrokerOf(node string) Need { return Need{BrokerID, node} }

// ZooKeeperOf: the ZooKeeper server of the node works.
func ZooKeeperOf(node string) Need { return Need{ZooID, node} }

// DatabaseLeader: PostgreSQL has a leader.
func DatabaseLeader() Need { return Need{DatabaseID, "postgres"} }

// AgentOf: the mesh agent of the node works.
func AgentOf(node string) Need { return Need{AgentID, node} }

// MemberOf: the node is alive in the mesh.
func MemberOf(node string) Need { return Need{MemberID, node} }

// ListingOf: the directory agrees with the role of the node in the mesh.
func ListingOf(node string) Need { return Need{ListingID, node} }

// LeaderOf: the mesh has a leader.
func LeaderOf(mesh string) Need { return Need{LeaderID, mesh} }

// SelfOf: the node's own name is on the line of its own address.
func SelfOf(node string) Need { return Need{SelfID, node} }

// InstallationOf: the installation of the node was completed.
func InstallationOf(node string) Need { return Need{InstallationID, node} }

// ClockOf: the clock of the node is right.
func ClockOf(node string) Need { return Need{OffsetID, node} }

// AddressOf is what explains that no address of a node is known.
func AddressOf(node string) []Need { return []Need{LineOf(node), NameOf(node)} }

// DirectoryOf: the directory server of the node responds.
func DirectoryOf(node string) Need { return Need{DirectoryID, node} }

// PasswordsOf: the directory accepts the passwords that the node has for it.
func PasswordsOf(node string) Need { return Need{PasswordsID, node} }

// OutgoingMail: the node reaches port 25 on the Internet.
func OutgoingMail() Need { return Need{OutboundID, platform.MailProvider + ":25"} }

// SpaceOf: the file system that is mounted there has free space.
func SpaceOf(point string) Need { return Need{SpaceID, point} }

// PatroniOf: Patroni on the node responds, and its PostgreSQL leads or follows.
func PatroniOf(node string) []Need { return []Need{{PatroniID, node}, {StandbyID, node}} }
