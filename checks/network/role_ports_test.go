package network

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/platform"
)

// A portFilter reports whether a firewall blocks a connection. The nodes are 'a', 'b' and 'c'.
type portFilter func(from, to byte, port int) bool

func closedEverywhere(ports ...int) portFilter {
	return func(_, _ byte, port int) bool { return slices.Contains(ports, port) }
}

// judgeListedNodes returns the finding on the roles' ports of three nodes that listen.
func judgeListedNodes(t *testing.T, isBlocked portFilter, whenBlocked peer.Contact) checks.Finding {
	t.Helper()
	list, err := platform.ReadInventory("a.example.com,b.example.com,c.example.com")
	require.NoError(t, err)
	scope := checks.Scope{Topology: list.Topology(), Release: platform.Newest}
	soleserver.NodesListen.Set(&scope.Inputs, true)
	ListenFile.Set(&scope.Inputs, "/listening")

	var all []checks.Observation
	for _, from := range scope.Topology.Nodes {
		scope.Vantages = []checks.Vantage{{Node: from.Name, Phase: checks.Preinstall}}
		add := func(kind, node string, data any) {
			observation := checks.Observation{Subject: Module.Name, Kind: kind, Vantage: from.Name}
			observation.Target.Name, observation.Target.Node = node, node
			observation.Data, err = json.Marshal(data)
			require.NoError(t, err)
			all = append(all, observation)
		}

		listeners, _ := listenerTargets(scope, checks.Host{})
		add(listenerProbe.Kind, from.Name, listenerData{Ports: listeners[0].Ask.Ports})

		targets, _ := rolePortTargets(scope, checks.Host{})
		for _, target := range targets {
			ports := target.Ask.flatten()
			outcomes := make([]portOutcome, len(ports))
			for i, port := range ports {
				outcomes[i].State = peer.Open
				if isBlocked(from.Name[0], target.Node[0], port.number) {
					outcomes[i].Contact = whenBlocked
				}
			}
			add(rolePortsProbe.Kind, target.Node, groupByOutcome(ports, outcomes, make([]error, len(ports))))
		}
	}

	observations := checks.NewObservations(all)
	return newPlatformIndex(scope, observations).judgeRolePorts(observations)
}

func describeOutcome(finding checks.Finding) string {
	if finding.Marks.Guess() != nil {
		return "guess " + finding.Message.String()
	}
	return string(finding.Status) + " " + finding.Message.String()
}

func TestRolePortsFailOnlyIfNoNodeCanServeThem(t *testing.T) {
	for name, test := range map[string]struct {
		isBlocked portFilter
		want      string
	}{
		"no firewall": {func(_, _ byte, _ int) bool { return false }, "^skip .*remain to be checked.*names the roles$"},
		"only the mesh is open": {
			func(_, _ byte, port int) bool { return !slices.Contains(lifeSignPorts, port) }, "^fail .*for LDAP and the Consul server$",
		},
		"one port is closed":    {closedEverywhere(7025), "^fail .*for the mailstore$"},
		"no database connector": {closedEverywhere(5432), "^guess .*port 5432 on a.*, b.*, c"},
		"MTA on the mailstore":  {closedEverywhere(7025, 7073), "^guess .*ports 7025, 7073 on a"},
		"proxy on it too": {
			closedEverywhere(5432, 7025, 7071, 7072, 7073, 7110, 7143, 7993, 7995, 8080), "^guess .*ports 5432, ",
		},
		"one node serves LDAP":  {func(_, to byte, port int) bool { return port == 389 && to != 'a' }, "^guess .*port 389 on b.*, c"},
		"but not to all nodes":  {func(from, to byte, port int) bool { return port == 389 && (to != 'a' || from == 'c') }, "^fail .*for LDAP$"},
		"LMTP only for the MTA": {func(from, to byte, port int) bool { return port == 7025 && (to != 'a' || from == 'c') }, "^guess"},
		"an optional port":      {func(_, _ byte, port int) bool { return port == 8008 || port == 8742 }, "^skip"},
	} {
		for _, whenBlocked := range []peer.Contact{{State: peer.NoResponse}, {State: peer.Rejected}, {State: peer.Refused}} {
			finding := judgeListedNodes(t, test.isBlocked, whenBlocked)
			assert.Regexp(t, test.want, describeOutcome(finding), "%s, %s", name, whenBlocked.State)
		}
	}
}

func TestOnlyFixesThatNeedTheRolesGetAnInventory(t *testing.T) {
	list, err := platform.ReadInventory("a.example.com,b.example.com,c.example.com")
	require.NoError(t, err)
	index := newPlatformIndex(checks.Scope{Topology: list.Topology()}, checks.NewObservations(nil))
	blocked := portCheck.Fail(inferredFromAllNodes, allNodesTarget, "blocked")

	findings := []checks.Finding{
		judgeListedNodes(t, closedEverywhere(389), peer.Contact{State: peer.NoResponse}),
		blocked.WithRemedy(index.withRolePortsLeft(checks.Fixf("Open port 8301."))),
		blocked.WithRemedy(unreachableNodeRemedy("b.example.com", "192.0.2.2")),
	}
	addExampleInventory(index.scope, findings)

	assert.Contains(t, findings[0].Marks.ExampleInventory(), "\nc.example.com\n")
	assert.NotEmpty(t, findings[1].Marks.ExampleInventory())
	assert.Empty(t, findings[2].Marks.ExampleInventory())
}

func TestUnreachableNodeMayStillServeARole(t *testing.T) {
	isBlocked := func(_, to byte, port int) bool { return to == 'c' || port == 389 }
	assert.Regexp(t, "^guess", describeOutcome(judgeListedNodes(t, isBlocked, peer.Contact{State: peer.NoResponse})))
}

func TestRolePortsJoinTheEntryOfTheCommonPorts(t *testing.T) {
	rolePorts := judgeListedNodes(t, func(_, _ byte, port int) bool { return port != 22 }, peer.Contact{State: peer.NoResponse})
	findings := addRolePorts([]checks.Finding{portCheck.Fail(inferredFromAllNodes, allNodesTarget, "blocked")}, rolePorts)

	assert.Contains(t, findings[0].Evidence["also"].String(), "389")
	assert.Contains(t, findings[1].Needs, portCheck.Ref(allNodesTarget))
}
