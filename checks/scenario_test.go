package checks_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestScenarioOfAnInventory(t *testing.T) {
	for inventory, want := range map[string]checks.Scenario{
		"[mtaServers]\na.example.com\n[proxyServers]\na.example.com\n": checks.SingleServer,
		"balancer.example.com\n[mtaServers]\na.example.com\n":          checks.SingleServer,
		"[mtaServers]\na.example.com\nb.example.com\n":                 checks.MultiServer,
		"[mtaServers]\na.example.com\n[kafka]\nb.example.com\n":        checks.HA,
		"[postgresServers]\na.example.com\nb.example.com\n":            checks.HA,
		"[masterDirectoryServers]\na.example.com\nb.example.com\n":     checks.HA,
	} {
		parsed, err := platform.ParseInventory("inventory", strings.NewReader(inventory))
		require.NoError(t, err)
		assert.Equal(t, want, checks.Scope{Topology: parsed.Topology()}.Scenario(), inventory)
	}
}

func TestPartialDiscoveryDoesNotProveASingleServer(t *testing.T) {
	discovery := &platform.Discovery{}
	scope := checks.Scope{
		Topology: platform.Topology{Nodes: []platform.Node{{Name: "a.example.com"}}, Discovery: discovery},
		Settings: checks.Settings{},
	}
	assert.True(t, scope.IsSingleServer())

	discovery.Gaps = []platform.DiscoveryGap{{Source: platform.DiscoveredInLDAP, Reason: "no answer"}}
	assert.False(t, scope.IsSingleServer())

	checks.ScenarioSetting.Set(scope.Settings, "single-server")
	assert.True(t, scope.IsSingleServer())
}

func TestSettingsOverrideScenarioAndEdition(t *testing.T) {
	scope := checks.Scope{
		Vantages: []checks.Vantage{{Edition: checks.EditionCommunity}, {Edition: checks.EditionAdvanced}},
		Settings: checks.Settings{},
	}
	assert.Equal(t, checks.SingleServer, scope.Scenario())
	assert.Equal(t, checks.EditionAdvanced, scope.Edition())

	checks.ScenarioSetting.Set(scope.Settings, "ha")
	checks.EditionSetting.Set(scope.Settings, "community")
	assert.Equal(t, checks.HA, scope.Scenario())
	assert.Equal(t, checks.EditionCommunity, scope.Edition())

	assert.EqualError(t, checks.EditionSetting.Check("ce"), `"ce" is not one of community, advanced`)
}
