// Package fault is the vocabulary in which judges tell each other, and the diagnosis, what they have found.
//
// Several checks can find that a service has stopped, and the check of a closed port cannot know which of them did. So
// one judge marks its failure with a [Fault], and the other names the same fault as a possible cause:
//
//	failure = fault.Stopped.OnPort(node, 389).Mark(failure)
//	closed = closed.CausedBy(fault.Stopped.OnPort(node, 389).Ref())
package fault

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
)

// A Kind names a class of faults.
type Kind mark.Kind

// The faults of a node; see [Kind.On].
const (
	// Silent means that nothing returns from the node, for no known reason.
	Silent Kind = "silent"
	// Down means that the other nodes find the node silent. No finding has this mark: the diagnosis gives whoever names
	// it the [WitnessedSilence] of each of those nodes as a cause.
	Down Kind = "down"
	// Slow means that a service on the node responds, or receives its data, too slowly.
	Slow Kind = "slow"
	// OutOfAction means that the node answers pings, but none of its programs serves anybody.
	OutOfAction Kind = "out of action"
	// Starved means that the node has no memory left, or no space on its root file system.
	Starved Kind = "starved"
	// BadLink means that many of the node's packets are lost, or its large ones.
	BadLink Kind = "bad link"
	// Rejoining means that a member on the node runs, and is about to take its place in its cluster again.
	Rejoining Kind = "rejoining"
	// NoPathToConsul means that the node cannot reach a Consul server which other nodes reach.
	NoPathToConsul Kind = "no path to Consul"
	// NoWebAccess means that a firewall keeps the node from all web servers on the Internet, and not just from some.
	NoWebAccess Kind = "no web access"
	// NoWayOut means that a firewall blocks every connection to the Internet that the node has tried. That also explains
	// a silent resolver or time server.
	NoWayOut Kind = "no way out"
	// NoWayForMail means that the node cannot connect to port 25 of a server on the Internet.
	NoWayForMail Kind = "no way for mail"
	// NoKeyServer means that the node cannot download the signing key of a package repository.
	NoKeyServer Kind = "no key server"
	// NoResolver means that none of the node's DNS resolvers responds.
	NoResolver Kind = "no resolver"
	// WrongHostname means that the node must get another name before the installation. A hostname that only /etc/hosts
	// or /etc/hostname gets wrong is not this fault.
	WrongHostname Kind = "wrong hostname"
	// HasZimbra means that Zimbra is installed on the node.
	HasZimbra Kind = "has Zimbra"
	// Ungrouped means that the inventory lists the host in no Carbonio group.
	Ungrouped Kind = "ungrouped"
	// DisputedAddress means that /etc/hosts and DNS give a node different addresses, and the node itself was not asked.
	DisputedAddress Kind = "disputed address"
	// SharedMachine means that the inventory leads to the node's machine under two names.
	SharedMachine Kind = "shared machine"
	// StoppedPatroni means that the node itself has found that its Patroni does not run.
	StoppedPatroni Kind = "stopped Patroni"
	// LockedOutOfLDAP means that LDAP rejects the password with which the node's services and commands log in.
	LockedOutOfLDAP Kind = "locked out of LDAP"
	// RefusedReplication means that LDAP rejects a replication password, which the node's agreements may have too.
	RefusedReplication Kind = "refused replication"
	// RetainsWAL means that an unused replication slot keeps PostgreSQL from removing WAL.
	RetainsWAL Kind = "retains WAL"
	// PendingSetups means that a package's script, which gives its service access to Consul, has not been run. It may also
	// have that service as its part.
	PendingSetups Kind = "pending setups"
	// SilentMilter means that Postfix cannot consult a milter of its sessions, and so refuses even STARTTLS.
	SilentMilter Kind = "silent milter"
	// DiscardsMail means that a rule of Postfix has dropped the latest messages of several users.
	DiscardsMail Kind = "discards mail"
	// FailsRequests means that the node's mailbox has just answered deliveries or route lookups with an error.
	FailsRequests Kind = "fails requests"
	// BehindNAT means that Postfix cannot deliver mail to the public address of the mailstore.
	BehindNAT Kind = "behind NAT"
	// DistrustsOwnNode means that the MTA refuses its users' mail because of mynetworks.
	DistrustsOwnNode Kind = "distrusts an own node"
)

// The faults of a port; see [Kind.OnPort].
const (
	// Blocked means that packets do not reach the TCP port. A port whose service may have stopped is not blocked.
	Blocked Kind = "blocked"
	// Stopped means that the service which should listen on the port has stopped. It stands for both TCP and UDP.
	Stopped Kind = "stopped"
	// Hung means that the port's program does not respond on its own node.
	Hung Kind = "hung"
	// SilentToConsul is like Hung, according to the node's Consul agent. Other nodes see that too, but it explains nothing.
	SilentToConsul Kind = "silent to Consul"
	// NotForwarded means that something listens on the port of the node's HAProxy, but clients reach no server through it.
	NotForwarded Kind = "not forwarded"
	// PartlyForwarded means that the node's HAProxy forwards the port to only some of the servers.
	PartlyForwarded Kind = "partly forwarded"
)

// The faults of another part of a node; see [Kind.Of].
const (
	// Unhealthy means that Consul reports a service of the unit as critical. Every node can see that, whereas only the
	// unit's own node sees the unit. For a member of a cluster, the part may also be the cluster's service.
	Unhealthy Kind = "unhealthy"
	// NoCertificate means that the unit cannot load its certificate, and so serves no TLS client.
	NoCertificate Kind = "no certificate"
	// LacksPorts means that the unit runs without some of its ports, so its configuration is wrong.
	LacksPorts Kind = "lacks ports"
	// NoPackage means that a role's package has been removed. The part is the role, or a unit that has stopped with it.
	NoPackage Kind = "no package"
	// BrokenPath means that the node cannot ping another one, although both are running.
	BrokenPath Kind = "broken path"
	// WitnessedSilence means that the node has found another one silent, which shows no sign of life to anybody.
	WitnessedSilence Kind = "witnessed silence"
)

// A Fault is a fault of one kind in one place.
type Fault mark.Fault

// On returns the fault of a node.
func (k Kind) On(node string) Fault { return k.Of("", node) }

// OnPort returns the fault of a node's port.
func (k Kind) OnPort(node string, port int) Fault { return k.Of(strconv.Itoa(port), node) }

// Of returns the fault of a part of a node, such as a unit or its path to another node.
func (k Kind) Of(part, node string) Fault { return Fault{Kind: mark.Kind(k), Node: node, Part: part} }

// IsShownBy reports whether the finding is marked with a fault of this kind, in any place.
func (k Kind) IsShownBy(finding *checks.Finding) bool {
	return slices.ContainsFunc(finding.Marks.Faults(), func(shown mark.Fault) bool { return Kind(shown.Kind) == k })
}

// Mark returns the finding, marked as showing the fault.
func (f Fault) Mark(finding checks.Finding) checks.Finding {
	finding.Marks.AddFault(mark.Fault(f))
	return finding
}

// IsShownBy reports whether the finding is marked with the fault.
func (f Fault) IsShownBy(finding *checks.Finding) bool {
	return slices.Contains(finding.Marks.Faults(), mark.Fault(f))
}

// Ref returns a reference to the findings that are marked with the fault.
func (f Fault) Ref() checks.FindingRef { return checks.FaultRef(mark.Fault(f)) }
