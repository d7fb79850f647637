package directory

import (
	"cmp"
	"net/netip"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// serversParams lists the LDAP servers that a probe connects to, and the login that it uses.
type serversParams struct {
	Servers []ldapServer   `json:"servers"`
	Login   platform.Login `json:"login,omitzero"`
	// HasLocalLogin is set if the probing node is an LDAP server, whose local configuration has the cn=config password.
	HasLocalLogin bool `json:"installed,omitempty"`
	// LocalNode is the name of the probing node.
	LocalNode string `json:"-"`
	// IsRemote is set in a remote run, in which the probe reads none of Carbonio's files.
	IsRemote bool `json:"is_remote,omitempty"`

	// privateCAs holds the PEM certificates of --ca-file.
	privateCAs string
}

// An ldapServer identifies one of the platform's LDAP servers.
type ldapServer struct {
	Name    string     `json:"node"`
	Address netip.Addr `json:"address,omitzero"`
	Replica bool       `json:"replica,omitempty"`
	// Unconfirmed is set if the server must get no password; see [platform.Node.MayReceiveLogins].
	Unconfirmed bool `json:"unconfirmed,omitempty"`
	// Port is the port of --servers, and zero in any other run.
	Port uint16 `json:"port,omitempty"`
}

func newLDAPServer(node platform.Node) ldapServer {
	return ldapServer{
		Name:        node.Name,
		Address:     node.Address,
		Replica:     !node.Has(platform.ComponentDirectory),
		Unconfirmed: !node.MayReceiveLogins(),
		Port:        uint16(node.Port),
	}
}

// Node returns the name of the node that the server runs on.
func (s ldapServer) Node() string { return s.Name }

func (s ldapServer) isMaster() bool { return !s.Replica }

// isTyped reports whether the server was named with --servers; see typed_servers.go.
func (s ldapServer) isTyped() bool { return s.Port != 0 }

// port returns the port for plain LDAP and StartTLS.
func (s ldapServer) port() uint16 { return cmp.Or(s.Port, ldapPort) }

// host returns the server's name without the port that it has if another server shares the host.
func (s ldapServer) host() string { return remote.HostOf(s.Name) }

// matchesHost reports whether the host part of an LDAP URL, which is a name or an address, refers to this server's host.
func (s ldapServer) matchesHost(host string) bool {
	if address, err := netip.ParseAddr(host); err == nil {
		return address == s.Address
	}
	return strings.EqualFold(strings.TrimSuffix(host, "."), s.host())
}

// listLDAPServers returns the platform's LDAP servers, masters first.
func listLDAPServers(topology platform.Topology) []ldapServer {
	var servers []ldapServer
	for _, node := range topology.NodesWith(platform.ComponentDirectory) {
		servers = append(servers, newLDAPServer(node))
	}
	for _, node := range topology.NodesWith(platform.ComponentDirectoryReplica) {
		if !node.Has(platform.ComponentDirectory) {
			servers = append(servers, newLDAPServer(node))
		}
	}
	return servers
}

// isInstalledLocally reports whether Carbonio is installed on the local node with at least one of the components.
func isInstalledLocally(scope checks.Scope, components ...platform.Component) bool {
	return scope.Self().Phase == checks.Health && scope.Node(scope.Self().Node).Has(components...)
}

// serversTargets lists what the main LDAP probe examines: a single item that holds all LDAP servers. The list is empty
// if no LDAP server is known.
func serversTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[serversParams], error) {
	params := serversParams{
		Servers:       listLDAPServers(scope.Topology),
		Login:         loginSetting.Value(scope),
		HasLocalLogin: isInstalledLocally(scope, serverComponents...),
		LocalNode:     scope.Self().Node,
		IsRemote:      remote.IsRun(scope),
	}
	params.privateCAs, _ = remote.PrivateCAs.Value(scope)
	if len(params.Servers) == 0 {
		return nil, nil
	}
	return []checks.Target[serversParams]{{Name: directoryTarget, Ask: params}}, nil
}

// canaryTargets lists what the probe that writes test entries examines: a single item that holds all LDAP servers. The
// list is empty unless the option --canary is given.
func canaryTargets(scope checks.Scope, host checks.Host) ([]checks.Target[serversParams], error) {
	if !canarySetting.Value(scope) {
		return nil, nil
	}
	return serversTargets(scope, host)
}

// replicationToolsTargets lists the nodes on which the probe runs Carbonio's replication tools. That is the local node
// if an LDAP master is installed on it, and no node otherwise.
func replicationToolsTargets(scope checks.Scope, host checks.Host) ([]checks.Target[toolsParams], error) {
	if !isInstalledLocally(scope, platform.ComponentDirectory) {
		return nil, nil
	}

	// A server that replicates has peers, even if the topology lacks them. The tools then show that it is incomplete.
	providers, _ := ReadSyncreplProviders(host) // Only root may read the files, and the tools need root too.
	params := toolsParams{IsOnlyServer: len(listLDAPServers(scope.Topology)) < 2 && len(providers) == 0}

	node := scope.Node(scope.Self().Node).Name
	return []checks.Target[toolsParams]{{Name: node, Node: node, Ask: params}}, nil
}

// passwordTargets lists what the password probe examines: a single item for the local node. The item names the LDAP
// masters on which the node's passwords can be tried.
func passwordTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[passwordParams], error) {
	node := scope.Node(scope.Self().Node)
	params := passwordParams{
		Masters:    xslices.Filter(listLDAPServers(scope.Topology), ldapServer.isMaster),
		Components: node.Components,
	}
	return []checks.Target[passwordParams]{{Name: node.Name, Node: node.Name, Ask: params}}, nil
}
