package inventory

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/exampleinventory"
	"carbonio-check/platform"
)

func scopeOfList(t *testing.T, list string) checks.Scope {
	t.Helper()
	names, err := platform.ReadInventory(list)
	require.NoError(t, err)

	scope := ruleCase{base: singleServerInventory}.scope(t)
	scope.Topology = names.Topology()
	return scope
}

// The inventory that a report offers for a list of names must not be the next problem.
func TestExampleInventoryPasses(t *testing.T) {
	const fiveNodes = "a.example.com,b.example.com,c.example.com,d.example.com,e.example.com"

	for _, test := range []struct {
		list     string
		scenario checks.Scenario
		want     string
	}{
		{"a.example.com,b.example.com", "", "[applicationServers]\nb.example.com\n"},
		{"a.example.com,b.example.com:2222,c.example.com", "", "\nb.example.com:2222\n"},
		{fiveNodes, "", "\ne.example.com\n"},
		{"a.example.com,b.example.com", checks.HA, "[postgresServers]\na.example.com\n"},
		{"a.example.com,b.example.com,c.example.com", checks.HA, "\nc.example.com broker_id=3\n"},
		{fiveNodes, checks.HA, "\nb.example.com ldap_role=mmr\n"},
	} {
		t.Run(test.list+" "+string(test.scenario), func(t *testing.T) {
			scope := scopeOfList(t, test.list)
			scope.Settings = map[string]any{checks.ScenarioSetting.Key: string(test.scenario)}
			listed := platform.NodeNames(scope.Topology.Nodes)

			example := exampleinventory.Format(scope)
			assert.Contains(t, example, test.want)

			inventory, err := platform.ParseInventory("inventory", strings.NewReader(example))
			require.NoError(t, err)
			scope.Topology = inventory.Topology()
			assert.ElementsMatch(t, listed, platform.NodeNames(scope.Topology.Nodes))
			for _, problem := range problemsIn(t, scope) {
				// Three nodes leave room for only one mailstore, which is worth the warning.
				isTooSmall := problem.Check == redundancyCheck && problem.Status == checks.Warn && len(listed) == 3
				assert.True(t, isTooSmall, "%s", problem.Message)
			}
		})
	}
}

func TestGuessedHostsGetNoExampleInventory(t *testing.T) {
	scope := scopeOfList(t, "a.example.com,b.example.com")

	scope.Topology.Assumed = "the nodes are those in /etc/hosts"
	assert.Empty(t, exampleinventory.Format(scope))

	scope.Topology.HostList = nil
	assert.Empty(t, exampleinventory.Format(scope))
}
