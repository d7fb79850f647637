package observe

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// observeDemoNode runs the named checks on one node of the demo.
func observeDemoNode(t *testing.T, p *demo.Platform, node string, opts Options, names ...string) (runner.Node, error) {
	t.Helper()
	env := newTestEnv(t)
	env.NewHost = func(string, time.Duration) (checks.Host, error) { return p.Host(node), nil }

	observer, err := NewObserver(t.Context(), env, opts, names)
	if err != nil {
		return runner.Node{}, err
	}
	return observer.ObserveWithProgress(t.Context(), observer.Selection, nil), nil
}

func describeFindings(t *testing.T, run runner.Node) []string {
	t.Helper()
	merged, err := runner.Merge([]runner.Node{run})
	require.NoError(t, err)

	return xslices.Map(runner.Judge(newTestEnv(t).Suite, merged).Findings, func(f checks.Finding) string {
		return strings.Join([]string{string(f.Status), f.Check.ID, f.Target, f.Message.String()}, " ")
	})
}

func TestStatedRolesAreJudgedAsWithAnInventory(t *testing.T) {
	ownChecks := []string{"system.cpu", "system.memory", "system.ports", "storage.size", "storage.opt-mount", "network.firewall"}

	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{})
		request := &fleetproto.Request{Inventory: p.Topology().Inventory}

		for _, node := range p.Topology().Nodes {
			roles := xslices.Map(node.Components, func(component platform.Component) string { return string(component) })
			stated, err := observeDemoNode(t, p, node.Name, Options{Roles: roles}, ownChecks...)
			require.NoError(t, err)
			listed, err := observeDemoNode(t, p, node.Name, Options{FleetRequest: request}, ownChecks...)
			require.NoError(t, err)

			assert.Equal(t, describeFindings(t, listed), describeFindings(t, stated), node.Name)
			assert.ElementsMatch(t, node.Components, stated.Scope.Node(node.Name).Components)
			for _, other := range stated.Scope.Topology.Nodes {
				assert.Equal(t, other.Name == node.Name, len(other.Components) > 0, other.Name)
			}
		}
	})
}

func TestNodesWithStatedRolesCanBeJudgedTogether(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{})

		var runs []runner.Node
		for node, role := range map[string]string{"mbox1.example.com": "mailstore", "mta1.example.com": "mta"} {
			run, err := observeDemoNode(t, p, node, Options{Roles: []string{role}}, "system.cpu")
			require.NoError(t, err)
			runs = append(runs, run)
		}

		merged, err := runner.Merge(runs)
		require.NoError(t, err)
		assert.Equal(t, []platform.Component{platform.ComponentMailstore}, merged.Scope.Node("mbox1.example.com").Components)
		assert.Equal(t, []platform.Component{platform.ComponentMTA}, merged.Scope.Node("mta1.example.com").Components)
	})
}

func TestInstalledNodeRefusesRoles(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{Installed: true})

		for _, phase := range []checks.Phase{"", checks.Preinstall} {
			_, err := observeDemoNode(t, p, "mbox1.example.com", Options{Roles: []string{"mta"}, Phase: phase}, "hosts")
			assert.ErrorContains(t, err, "after the installation", phase)
		}
	})
}

func TestThisMachineJoinsAListForNetworkAndDNS(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{})
		opts := Options{InventoryPaths: []string{"mta1.example.com,"}}

		run, err := observeDemoNode(t, p, "mbox1.example.com", opts, "network.path", "dns.forward")
		require.NoError(t, err)
		assert.Equal(t, []string{"mbox1.example.com", "mta1.example.com"}, platform.NodeNames(run.Scope.Topology.Nodes))
		assert.Contains(t, strings.Join(describeFindings(t, run), "\n"), "pass network.path mta1.example.com")

		_, err = observeDemoNode(t, p, "mbox1.example.com", opts, "network.ping", "hosts")
		assert.ErrorContains(t, err, "is not in the list")
	})
}
