package mesh

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// consulDaemonMode records whether the systemd unit starts service-discoverd as a Consul server or as a client agent.
type consulDaemonMode struct {
	Agent bool `json:"agent,omitempty"`
}

var consulDaemonModePattern = lazyregexp.New(`(?m)^ExecStart=\S*/service-discoverd (agent|server)\b`)

var removeServerFromLDAPRemedy = checks.Fixf("Remove this node from the Consul servers in LDAP, and start its agent.").
	RunHere("%s &&\n%s",
		fix.AsZextras("zmprov -l ms $(zmhostname) -zimbraServiceEnabled service-discover"), fix.StartUnit{Unit: programs.Consul.Unit}.Command())

// ldapTargets lists what the LDAP probe examines: a single item for the local node. The item records whether the node's
// systemd unit starts a Consul server or a client agent. The inventory is not trusted for this, because it may omit a
// real server. The check would then advise a change that takes that server out of the mesh.
func ldapTargets(scope checks.Scope, host checks.Host) ([]checks.Target[consulDaemonMode], error) {
	self := scope.Self().Node

	// If the unit cannot be read, the node is checked only if the inventory lists it as a mesh server.
	unit, _ := host.ReadFile("/lib/systemd/system/service-discover.service")
	match := consulDaemonModePattern.FindStringSubmatch(unit)
	if match == nil && !scope.Node(self).Has(platform.ComponentMesh) {
		return nil, nil
	}

	role := consulDaemonMode{Agent: match != nil && match[1] == "agent"}
	return []checks.Target[consulDaemonMode]{{Name: self, Node: self, Ask: role}}, nil
}

// observeEnabledServices returns the values of zimbraServiceEnabled in the local node's LDAP entry.
func observeEnabledServices(ctx context.Context, host checks.Host, _ checks.Target[consulDaemonMode]) ([]string, error) {
	snapshot, err := provisioning.Read(ctx, host)
	if err != nil {
		return nil, err
	}
	return snapshot.Server.Values(provisioning.ServiceEnabled), nil
}

// judgeLDAPServerEntry returns a failure if a node's LDAP entry is wrong.
// The entry must list the service service-discover if the node runs a mesh server, and must not list it otherwise.
func judgeLDAPServerEntry(result checks.ProbeResult[consulDaemonMode, []string]) checks.Finding {
	node := result.Target.Name
	enabled, ok := result.Data()
	if !ok {
		return ldapServerEntryCheck.UnknownFromProbe(result, node).CausedBy(address.LDAP(node))
	}

	isAgent := result.Target.Ask.Agent
	isListed := slices.Contains(enabled, "service-discover")
	enabledText := cmp.Or(strings.Join(enabled, ", "), "nothing")

	switch {
	case isAgent && isListed:
		return ldapServerEntryCheck.Fail(result, node,
			"LDAP lists %s as a Consul server, but it is a client agent, so service-discover will fail at its next "+
				"start",
			node).
			Got("zimbraServiceEnabled: %s", enabledText).
			Want("a list without service-discover").
			WithRemedy(removeServerFromLDAPRemedy)
	case isAgent:
		return ldapServerEntryCheck.Pass(result, node,
			"%s is a Consul client agent, and LDAP does not list it as a server", node)
	case !isListed:
		finding := ldapServerEntryCheck.Fail(result, node,
			"LDAP does not list %s as a Consul server, so service-discover will fail at its next start", node).
			Got("zimbraServiceEnabled: %s", enabledText).
			Want("zimbraServiceEnabled: service-discover")
		return headline.Mark(finding, "LDAP does not list this Consul server", "LDAP lists this Consul server now")
	}
	return ldapServerEntryCheck.Pass(result, node, "LDAP lists %s as a Consul server", node)
}
