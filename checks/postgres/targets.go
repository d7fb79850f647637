package postgres

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// postgresSocketPath is the Unix socket on which PostgreSQL accepts local logins, on both Ubuntu and RHEL.
const postgresSocketPath = "/var/run/postgresql/.s.PGSQL.5432"

// loopbackAddress is where the services on a database node reach PostgreSQL if there is no cluster.
const loopbackAddress = "127.0.0.1:5432"

// A parameterlessTarget names the thing that a probe examines, such as a node, for a probe that has no parameters.
type parameterlessTarget = checks.Target[checks.NoParams]

// isPatroniCluster reports whether the platform runs Patroni. The playbook installs Patroni if the inventory has at
// least two database nodes. With --servers, even one server is a Patroni.
func isPatroniCluster(scope checks.Scope) bool {
	return len(scope.Topology.NodesWith(platform.ComponentDatabase)) > 1 || remote.HasTypedServers(scope)
}

// knowsAllDatabaseNodes reports whether the topology has every database node, from an inventory or from a discovery.
func knowsAllDatabaseNodes(scope checks.Scope) bool {
	return scope.Topology.KnowsAllNodesWith(platform.ComponentDatabase)
}

// serverTargets lists the PostgreSQL server of the local node, if that is a database node. Other nodes are left out,
// because a single server may listen only on the loopback address.
func serverTargets(scope checks.Scope, _ checks.Host) ([]parameterlessTarget, error) {
	node := scope.Node(scope.Self().Node)
	if !node.Has(platform.ComponentDatabase) {
		return nil, nil
	}

	address := loopbackAddress
	if isPatroniCluster(scope) && node.Address.IsValid() {
		address = node.AddressWithPort(postgresPort)
	}
	return []parameterlessTarget{{Name: node.Name, Node: node.Name, Address: address}}, nil
}

// instancesTargets lists the local node, if that is a database node whose files and programs are accessible.
func instancesTargets(scope checks.Scope, host checks.Host) ([]parameterlessTarget, error) {
	if host.Files == nil || host.Run == nil || !scope.Node(scope.Self().Node).Has(platform.ComponentDatabase) {
		return nil, nil
	}
	return checks.ThisNode(scope, host)
}

// patroniTargets lists what the Patroni probe examines: the address of Patroni's API on every database node. The list
// is empty if the platform has no Patroni cluster.
func patroniTargets(scope checks.Scope, _ checks.Host) ([]patroniTarget, error) {
	if !isPatroniCluster(scope) {
		return nil, nil
	}

	targets := xslices.Map(scope.Topology.NodesWith(platform.ComponentDatabase), func(node platform.Node) patroniTarget {
		params := patroniParams{
			Member:         discoveredMember(scope, node.Name),
			isRemote:       remote.IsRun(scope),
			mayLackPatroni: lacksMemberList(scope) && node.Port == patroniPort && !sharesHost(node.Name),
			replayLagLimit: replayLagLimit(scope),
		}
		return patroniTarget{Name: node.Name, Node: node.Name, Address: remote.Patroni.Address(node), Ask: params}
	})

	members := xslices.Filter(targets, func(target patroniTarget) bool { return target.Address != "" })
	for i := range targets {
		targets[i].Ask.members = members
	}
	return targets, nil
}

// loginTargets lists what the login probe examines: the PostgreSQL server on every database node if a login is
// configured, and otherwise only the local one.
func loginTargets(scope checks.Scope, host checks.Host) ([]checks.Target[loginParams], error) {
	login := loginSetting.Value(scope)
	if login.User == "" || host.Secret == nil {
		return socketLoginTargets(scope, host), nil
	}

	var targets []checks.Target[loginParams]
	for _, node := range scope.Topology.NodesWith(platform.ComponentDatabase) {
		isThisNode := func(name string) bool { return strings.EqualFold(name, remote.HostOf(node.Name)) }
		params := loginParams{
			Login:       login,
			Unverified:  slices.ContainsFunc(unverifiedLoginNodesSetting.Value(scope), isThisNode),
			Unconfirmed: !node.MayReceiveLogins(),
		}
		params.privateCAs, _ = remote.PrivateCAs.Value(scope)
		if host.Files != nil && isThisNode(scope.Self().Node) {
			params.Loopback = true
			if exists, _ := host.Exists(postgresSocketPath); exists {
				params.Socket = postgresSocketPath
			}
		}

		address := node.AddressWithPort(postgresPort)
		if member := discoveredMember(scope, node.Name); member != nil {
			address = typedLoginAddress(node, *member)
		}

		targets = append(targets, checks.Target[loginParams]{
			Name:    node.Name,
			Node:    node.Name,
			Address: address,
			Ask:     params,
		})
	}
	return targets, nil
}

// socketLoginTargets lists the local server if we can log in to it as the user postgres, which needs root.
func socketLoginTargets(scope checks.Scope, host checks.Host) []checks.Target[loginParams] {
	node := scope.Node(scope.Self().Node)
	if host.DialAsUser == nil || !node.Has(platform.ComponentDatabase) {
		return nil
	}

	params := loginParams{Socket: postgresSocketPath, AsPostgres: true}
	return []checks.Target[loginParams]{{Name: node.Name, Node: node.Name, Ask: params}}
}

// systemdUnitTargets lists the nodes whose systemd units the probe reads. That is the local node if it is a database
// node that may be part of a Patroni cluster, and no node otherwise.
func systemdUnitTargets(scope checks.Scope, _ checks.Host) ([]parameterlessTarget, error) {
	node := scope.Node(scope.Self().Node)
	mayBeClustered := isPatroniCluster(scope) || !knowsAllDatabaseNodes(scope)
	if !mayBeClustered || !node.Has(platform.ComponentDatabase) {
		return nil, nil
	}
	return []parameterlessTarget{{Name: node.Name, Node: node.Name}}, nil
}

// haproxyTargets lists the nodes whose HAProxy the probe examines. That is the local node if it should run HAProxy, and
// no node otherwise.
func haproxyTargets(scope checks.Scope, host checks.Host) ([]checks.Target[haproxyParams], error) {
	ports := expectedHAProxyPorts(scope, scope.Self().Node)
	if len(ports) == 0 {
		return nil, nil
	}

	var params haproxyParams
	if slices.Contains(ports, postgresPort) {
		params.Roles = installedClientRoles(scope, host)
		params.Databases = xslices.Map(scope.Topology.NodesWith(platform.ComponentDatabase), func(node platform.Node) databaseNode {
			return databaseNode{Name: node.Name, Address: node.AddressWithPort(postgresPort)}
		})
	}

	node := scope.Node(scope.Self().Node)
	return []checks.Target[haproxyParams]{{Name: node.Name, Node: node.Name, Ask: params}}, nil
}

// expectedHAProxyPorts returns the ports on which HAProxy must listen on a node. In a cluster the playbook installs
// HAProxy on every node except the LDAP servers, which need port 389 themselves (install_haproxy, haproxy.cfg).
func expectedHAProxyPorts(scope checks.Scope, nodeName string) []int {
	if remote.IsRun(scope) {
		return nil
	}

	node := scope.Node(nodeName)
	if !knowsAllDatabaseNodes(scope) || !isPatroniCluster(scope) || node.Has(platform.ComponentDirectory, platform.ComponentDirectoryReplica) {
		return nil
	}

	var ports []int
	if node.Has(platform.ComponentDBConnector) {
		ports = append(ports, postgresPort)
	}
	if len(scope.Topology.NodesWith(platform.ComponentDirectory)) > 1 {
		ports = append(ports, ldapPort)
	}
	return append(ports, haproxy.StatsPort)
}

// joinHostPort returns an address such as "mbox1.example.com:5432".
func joinHostPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
