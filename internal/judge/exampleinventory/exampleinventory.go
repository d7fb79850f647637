// Package exampleinventory writes an inventory for the nodes of a list of names, which their administrator then corrects.
package exampleinventory

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/mailsetup"
	"carbonio-check/internal/model/support"
	"carbonio-check/platform"
)

// quorumSize is the number of Kafka brokers and Consul servers of an HA platform.
const quorumSize = 3

// A layout holds the lines of each inventory group.
type layout map[platform.Component][]string

// Format returns an inventory in INI format that names every node, and that Carbonio's installer accepts as it is. The roles
// are only an example. It returns "" unless the user has listed several nodes: a host that only /etc/hosts suggests may be
// no node, and no port must be opened to it.
func Format(scope checks.Scope) string {
	list, names := scope.Topology.HostList, platform.NodeNames(scope.Topology.Nodes)
	if list == nil || scope.Topology.Assumed != "" || len(names) < 2 {
		return ""
	}

	hosts := slices.Clone(names)
	ports := list.KnownValuesByHost("ansible_port")
	for i, name := range names {
		if port := ports[name]; port != "" {
			hosts[i] += ":" + port
		}
	}
	webmail := cmp.Or(mailsetup.PublicName.Value(scope), names[0])
	if !shell.IsPlain(hosts...) || !shell.IsPlain(webmail) {
		return ""
	}

	groups := standardLayout(hosts)
	if scope.Scenario() == checks.HA && len(hosts) >= quorumSize {
		groups = haLayout(hosts)
	}

	var lines []string
	for _, info := range platform.Components {
		if members, isDeclared := groups[info.Component]; isDeclared {
			lines = append(append(lines, "["+string(info.Component)+"]"), members...)
		}
	}
	return strings.Join(append(lines, "[proxyServers:vars]", "webmailHostname="+webmail), "\n")
}

// standardLayout returns the groups of an installation without redundancy. The installer expects the empty ones too. There
// is no video server, because that needs a public address.
func standardLayout(hosts []string) layout {
	core, mailstore, others := hosts[:1], hosts[1:2], hosts[min(2, len(hosts)-1):]

	return layout{
		platform.ComponentDatabase:         core,
		platform.ComponentDirectory:        core,
		platform.ComponentDirectoryReplica: nil,
		platform.ComponentMesh:             core,
		platform.ComponentDBConnector:      nil,
		platform.ComponentMTA:              core,
		platform.ComponentProxy:            core,
		platform.ComponentMailstore:        mailstore,
		platform.ComponentFiles:            mailstore,
		platform.ComponentDocs:             mailstore,
		platform.ComponentTasks:            mailstore,
		platform.ComponentPreview:          others,
		platform.ComponentVideo:            nil,
		platform.ComponentChats:            nil,
		platform.ComponentMonitoring:       core,
		platform.ComponentSyslog:           core,
	}
}

// haLayout returns the groups of an HA installation, with the variables that its playbooks need.
func haLayout(hosts []string) layout {
	groups := standardLayout(hosts)

	groups[platform.ComponentZooKeeper] = nil
	groups[platform.ComponentMesh] = hosts[:quorumSize]
	for i, host := range hosts[:quorumSize] {
		groups[platform.ComponentKafka] = append(groups[platform.ComponentKafka], fmt.Sprintf("%s broker_id=%d", host, i+1))
	}

	groups[platform.ComponentDirectory] = []string{hosts[0] + " ldap_role=master", hosts[1] + " ldap_role=mmr"}
	groups[platform.ComponentDatabase] = []string{
		fmt.Sprintf("%s postgres_version=%d patroni_role=primary", hosts[0], support.PostgresVersion),
		fmt.Sprintf("%s postgres_version=%d patroni_role=secondary", hosts[1], support.PostgresVersion),
	}

	groups[platform.ComponentMTA] = hosts[:2]
	groups[platform.ComponentProxy] = hosts[:2]
	groups[platform.ComponentPreview] = hosts[1:]

	// The database connectors belong on the mailstores, and cannot share a node with PostgreSQL.
	for _, component := range []platform.Component{
		platform.ComponentMailstore, platform.ComponentDBConnector, platform.ComponentFiles, platform.ComponentDocs, platform.ComponentTasks,
	} {
		groups[component] = hosts[2:min(4, len(hosts))]
	}
	return groups
}
