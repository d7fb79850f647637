// Package movedports reads the ports of nginx and the mailbox that a server's LDAP entry sets to another number.
//
// Probes are planned without the network, and the tables of ports and services cannot know an installation. So they all
// name a port by its default number, and a probe translates that when it connects. The check services.ports reports a
// moved port under its real number, with the default one as an alias.
package movedports

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/provisioning"
)

// attributesByPort maps a default port to the attribute that sets it. The sources are ProxyConfGen.java in carbonio-proxy,
// and MailboxServerBuilder.java, ImapConfig.java, Pop3Config.java and LmtpConfig.java in carbonio-mailbox.
var attributesByPort = map[int]provisioning.Attribute{
	80:   provisioning.MailProxyPort,
	110:  provisioning.Pop3ProxyBindPort,
	143:  provisioning.ImapProxyBindPort,
	443:  provisioning.MailSSLProxyPort,
	993:  provisioning.ImapSSLProxyBindPort,
	995:  provisioning.Pop3SSLProxyBindPort,
	6071: provisioning.AdminPanelProxyPort,

	7025: provisioning.LmtpBindPort,
	7071: provisioning.AdminPort,
	7072: provisioning.ExtensionBindPort,
	7073: provisioning.MtaAuthPort,
	7110: provisioning.Pop3BindPort,
	7143: provisioning.ImapBindPort,
	7993: provisioning.ImapSSLBindPort,
	7995: provisioning.Pop3SSLBindPort,
	8080: provisioning.MailPort,
}

// AttributeOf returns the attribute that sets a default port, or "" if the port cannot be moved.
func AttributeOf(port int) provisioning.Attribute { return attributesByPort[port] }

// A Table maps the default number of each moved port to its real number.
type Table map[int]int

// Actual returns the real number of a default port.
func (t Table) Actual(port int) int { return cmp.Or(t[port], port) }

// Default returns the default number of a real port.
func (t Table) Default(port int) int {
	for original, actual := range t {
		if actual == port {
			return original
		}
	}
	return port
}

// Read returns those of the local node's default ports that are moved. It may take as long as
// [provisioning.Read].
func Read(ctx context.Context, host checks.Host, ports ...int) (Table, error) {
	if !slices.ContainsFunc(ports, func(port int) bool { return AttributeOf(port) != "" }) {
		return Table{}, nil
	}

	snapshot, err := provisioning.Read(ctx, host)
	if errors.Is(err, fs.ErrNotExist) {
		return Table{}, nil
	}
	if err != nil {
		return nil, err
	}

	return findMoved(snapshot.Server, ports), nil
}

func findMoved(server provisioning.Entry, ports []int) Table {
	moved := Table{}
	for _, port := range ports {
		if actual, isSet := server.Port(attributesByPort[port]); isSet && actual != port {
			moved[port] = actual
		}
	}
	return moved
}

// NewProbe returns the probe with which a module's judge learns the moved ports of each probing node.
func NewProbe() *checks.Probe[[]int, Table] {
	return &checks.Probe[[]int, Table]{
		Kind:     "moved-ports",
		Optional: true,
		Root:     provisioning.RootReason,
		Timeout:  checks.CarbonioCommandTimeout,
		Targets:  targets,
		Observe: func(ctx context.Context, host checks.Host, target checks.Target[[]int]) (Table, error) {
			return Read(ctx, host, target.Ask...)
		},
		Certain: checks.AlwaysConclusive[Table],
	}
}

// targets returns the local node with its movable ports, if it is installed and has any.
func targets(scope checks.Scope, _ checks.Host) ([]checks.Target[[]int], error) {
	self := scope.Self()

	var ports []int
	for _, port := range scope.Node(self.Node).ListeningPorts(self.Release) {
		if attributesByPort[port.Number] != "" {
			ports = append(ports, port.Number)
		}
	}
	if len(ports) == 0 || self.Phase != checks.Health {
		return nil, nil
	}
	return []checks.Target[[]int]{{Name: self.Node, Node: self.Node, Ask: ports}}, nil
}
