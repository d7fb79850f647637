// Package address lets a judge name where its failed probe went, instead of listing the findings that might explain why:
//
//	failure = failure.CausedBy(address.Port(mailstore, 7025))
//
// No finding has such a reference as its name. The diagnosis replaces it with whatever owns or blocks the address; see
// the package owners. An address is a reference so that it keeps its place among a finding's other possible causes.
package address

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
)

const (
	// SSHUnit stands for the SSH server in [checks.Finding.Units], whatever the node's system calls it.
	SSHUnit = "sshd"
	// SSHPort is its usual port.
	SSHPort = 22
)

// A Kind says how much of the way to a server an address includes.
type Kind mark.Kind

// The kinds. Each has a function that describes it.
const (
	OfPort       Kind = "connection to"
	OfProgram    Kind = "program at"
	OfLDAP       Kind = "LDAP of"
	OfPostgreSQL Kind = "PostgreSQL of"
	OfDiscovery  Kind = "discovery on"
)

var kinds = []Kind{OfPort, OfProgram, OfLDAP, OfPostgreSQL, OfDiscovery}

// An Address is where a probe went.
type Address struct {
	Kind Kind
	Node string
	// Port is 0 if the node's configuration decides where the connection goes.
	Port int
}

// Port returns the address of a connection from the probing node to a TCP port of the node.
func Port(node string, port int) checks.FindingRef { return Address{OfPort, node, port}.ref() }

// Program is like [Port] if the network cannot be at fault, because the program has replied, or because the connection
// was made on its own node.
func Program(node string, port int) checks.FindingRef { return Address{OfProgram, node, port}.ref() }

// SSH returns the address through which a node's observations are collected, for a finding that lacks them.
func SSH(node string) checks.FindingRef { return Port(node, SSHPort) }

// LDAP returns the address at which the node's programs query LDAP.
func LDAP(node string) checks.FindingRef { return Address{Kind: OfLDAP, Node: node}.ref() }

// PostgreSQL returns the address at which the node's services reach their databases.
func PostgreSQL(node string) checks.FindingRef { return Address{Kind: OfPostgreSQL, Node: node}.ref() }

// Discovery is like [LDAP] for a finding that lacks nodes. It leads nowhere unless the discovery could not read LDAP.
func Discovery(node string) checks.FindingRef { return Address{Kind: OfDiscovery, Node: node}.ref() }

func (a Address) ref() checks.FindingRef {
	place := mark.Fault{Kind: mark.Kind(a.Kind), Node: a.Node}
	if a.Port != 0 {
		place.Part = strconv.Itoa(a.Port)
	}
	return checks.FaultRef(place)
}

// Parse returns the address that a reference stands for, and whether it stands for one.
func Parse(ref checks.FindingRef) (Address, bool) {
	if ref.Check() != "" {
		return Address{}, false
	}

	name := checks.ParseTargetName(ref.Target())
	port, _ := strconv.Atoi(name.Service) // An address without a port has 0.

	i := slices.IndexFunc(kinds, func(kind Kind) bool { return Address{kind, name.Node, port}.ref() == ref })
	if i < 0 {
		return Address{}, false
	}
	return Address{kinds[i], name.Node, port}, true
}
