// Package remote describes a remote run, which queries clusters from a machine that is treated as none of their members.
// The user names the servers with --servers, or with an inventory that lacks this machine. A run of "s3 --endpoint" without
// an inventory is remote too, and has no nodes.
//
// Such a run uses the usual probes and judges. The package remoteview has the rules that only its judges need.
package remote

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// VantageName is the name of the probing machine. No host can have it, so no probe takes a member for the local one. It
// also keeps JUnit names and the state of --changes the same on runners whose hostnames change.
const VantageName = "this machine"

// A Cluster is a subject that can be checked remotely.
type Cluster struct {
	// Subject is the module's name, and Command is the name that examples use for it.
	Subject, Command string
	// Program is what answers the queries.
	Program   string
	Component platform.Component
	// PortName says which of the cluster's ports --servers means.
	PortName    string
	DefaultPort int
	// ExampleServers is a typical value of --servers.
	ExampleServers string
	// DefaultUser logs in if --password-file is given without a user. It is empty if the cluster is checked without a login.
	DefaultUser string
}

// The clusters that can be checked remotely.
var (
	Kafka = Cluster{
		Subject:        "kafka",
		Command:        "kafka",
		Program:        "Kafka",
		Component:      platform.ComponentKafka,
		PortName:       "Kafka's PLAINTEXT listener for clients",
		DefaultPort:    9092,
		ExampleServers: "svc1.example.com",
	}
	Patroni = Cluster{
		Subject:        "postgres",
		Command:        "postgres",
		Program:        "Patroni",
		Component:      platform.ComponentDatabase,
		PortName:       "Patroni's REST API",
		DefaultPort:    8008,
		ExampleServers: "10.0.0.11,10.0.0.12",
		DefaultUser:    "carbonio_adm",
	}
	LDAP = Cluster{
		Subject:        "directory",
		Command:        "ldap",
		Program:        "LDAP",
		Component:      platform.ComponentDirectory,
		PortName:       "plain LDAP or StartTLS",
		DefaultPort:    389,
		ExampleServers: "ldap1.example.com,ldap2.example.com",
		DefaultUser:    "cn=config",
	}

	Clusters = []Cluster{Kafka, Patroni, LDAP}
)

// Example returns a command that checks the cluster from any machine.
func (c Cluster) Example() string {
	return "carbonio-check " + c.Command + " --servers " + c.ExampleServers
}

// ExampleFor returns a command that checks a subject from any machine, or "" if there is none.
func ExampleFor(subject string) string {
	if subject == BucketSubject {
		return "carbonio-check s3 --endpoint https://s3.example.com --bucket mail"
	}
	for _, cluster := range Clusters {
		if cluster.Subject == subject {
			return cluster.Example()
		}
	}
	return ""
}

// Members returns the cluster's nodes.
func (c Cluster) Members(topology platform.Topology) []platform.Node {
	if c.Component == platform.ComponentDirectory {
		return topology.NodesWith(c.Component, platform.ComponentDirectoryReplica)
	}
	return topology.NodesWith(c.Component)
}

// PortOn returns the port on which a member is queried, in any run.
func (c Cluster) PortOn(node platform.Node) int { return cmp.Or(node.Port, c.DefaultPort) }

// Address returns the address and port at which a member is queried, or "" if its address is unknown.
func (c Cluster) Address(node platform.Node) string { return node.AddressWithPort(c.PortOn(node)) }

// IsRun reports whether the run is remote. Such a run is never merged with another, so it has one vantage.
func IsRun(scope checks.Scope) bool { return scope.Self().IsRemote }

// HasTypedServers reports whether the run has --servers. The cluster then need not follow Carbonio's conventions.
func HasTypedServers(scope checks.Scope) bool {
	return slices.ContainsFunc(scope.Topology.Nodes, IsTyped)
}

// IgnoresRelease reports whether no Carbonio release prescribes the cluster's versions. A remote run cannot read the
// release, so it needs both an inventory and --release for that.
func IgnoresRelease(scope checks.Scope) bool {
	return IsRun(scope) && (HasTypedServers(scope) || !scope.Self().HasKnownRelease())
}

// IsTyped reports whether the user has named the node with --servers.
func IsTyped(node platform.Node) bool {
	return slices.Contains(node.ListedIn, platform.DiscoveredOnCommandLine)
}
