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

// A daemon is service-discoverd, as its unit starts it: as a server, or as an agent.
type daemon struct {
	Agent bool `json:"agent,omitempty"`
}

var startedAs = regexp.MustCompile(`(?m)^ExecStart=\S*/service-discoverd (agent|server)\b`)

// listingTargets takes the role from the unit. The inventory alone makes no node an agent: the
// remedy would take a server that it does not know out of the mesh.
func listingTargets(scope checks.Scope, host checks.Host) ([]checks.Target[daemon], error) {
	self := scope.Self().Node
	unit, _ := host.ReadFile("/lib/systemd/system/service-discover.service") // without it the inventory decides
	role := startedAs.FindStringSubmatch(unit)
	if role == nil && !scope.Node(self).Has(platform.Mesh) {
		return nil, nil
	}
	return []checks.Target[daemon]{{Name: self, Node: self, Ask: daemon{Agent: role != nil && role[1] == "agent"}}}, nil
}

func observeDirectory(ctx context.Context, host checks.Host, _ checks.Target[daemon]) ([]string, error) {
	return carbonio.EnabledServices(ctx, host)
}

const unlist = "su - zextras -c 'zmprov -l ms $(zmhostname) -zimbraServiceEnabled service-discover' && systemctl start service-discover"

func judgeLDAP(s checks.ProbeResult[daemon, []string]) checks.Finding {
	name := s.Target.Name
	enabled, got := s.Data()
	saw := cmp.Or(strings.Join(enabled, ", "), "nothing")
	switch listed := slices.Contains(enabled, "service-discover"); {
	case !got:
		return ldap.UnknownFromProbe(s, name)
	case s.Target.Ask.Agent && listed:
		return ldap.Fail(s, name, "the directory lists %s as a mesh server, but it has only an agent: service-discover will not start there again", name).
			Got("zimbraServiceEnabled: %s", saw).Want("no service-discover").WithRemedy(checks.RunHere(unlist))
	case s.Target.Ask.Agent:
		return ldap.Pass(s, name, "%s has a mesh agent, and the directory does not list it as a server", name)
	case !listed:
		return ldap.Fail(s, name, "the directory does not list %s as a mesh server: service-discover will not start there again", name).
			Got("zimbraServiceEnabled: %s", saw).Want("zimbraServiceEnabled: service-discover")
	}
	return ldap.Pass(s, name, "the directory lists %s as a mesh server", name)
}
