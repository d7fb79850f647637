package mesh

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/platform"
)

// daemonRole records whether the systemd unit starts service-discoverd as a Consul server or as a client agent.
type daemonRole struct {
	Agent bool `json:"agent,omitempty"`
}

var daemonRolePattern = regexp.MustCompile(`(?m)^ExecStart=\S*/service-discoverd (agent|server)\b`)

const unlistServerCommand = "su - zextras -c 'zmprov -l ms $(zmhostname) -zimbraServiceEnabled service-discover' && systemctl start service-discover"

// ldapTargets returns the local node, marked as a Consul server or a client agent according to its systemd unit. The
// inventory is not trusted for this. If it omitted a real server, the remedy would take that server out of the mesh.
func ldapTargets(scope checks.Scope, host checks.Host) ([]checks.Target[daemonRole], error) {
	self := scope.Self().Node

	// If the unit cannot be read, the node is checked only if the inventory lists it as a mesh server.
	unit, _ := host.ReadFile("/lib/systemd/system/service-discover.service")
	match := daemonRolePattern.FindStringSubmatch(unit)
	if match == nil && !scope.Node(self).Has(platform.ComponentMesh) {
		return nil, nil
	}

	role := daemonRole{Agent: match != nil && match[1] == "agent"}
	return []checks.Target[daemonRole]{{Name: self, Node: self, Ask: role}}, nil
}

// observeEnabledServices returns the values of zimbraServiceEnabled in the local node's LDAP entry.
func observeEnabledServices(ctx context.Context, host checks.Host, _ checks.Target[daemonRole]) ([]string, error) {
	return carbonio.EnabledServices(ctx, host)
}

// judgeLDAP returns a failure if a node's LDAP entry is wrong.
// The entry must list the service service-discover if the node runs a mesh server, and must not list it otherwise.
func judgeLDAP(result checks.ProbeResult[daemonRole, []string]) checks.Finding {
	node := result.Target.Name
	enabled, ok := result.Data()
	if !ok {
		return ldapCheck.UnknownFromProbe(result, node)
	}

	isAgent := result.Target.Ask.Agent
	isListed := slices.Contains(enabled, "service-discover")
	enabledText := cmp.Or(strings.Join(enabled, ", "), "nothing")

	switch {
	case isAgent && isListed:
		return ldapCheck.Fail(result, node,
			"the directory lists %s as a mesh server, but it has only an agent: service-discover will not start there again",
			node).
			Got("zimbraServiceEnabled: %s", enabledText).
			Want("no service-discover").
			WithRemedy(checks.RunHere(unlistServerCommand))
	case isAgent:
		return ldapCheck.Pass(result, node, "%s has a mesh agent, and the directory does not list it as a server", node)
	case !isListed:
		return ldapCheck.Fail(result, node,
			"the directory does not list %s as a mesh server: service-discover will not start there again", node).
			Got("zimbraServiceEnabled: %s", enabledText).
			Want("zimbraServiceEnabled: service-discover")
	}
	return ldapCheck.Pass(result, node, "the directory lists %s as a mesh server", node)
}
