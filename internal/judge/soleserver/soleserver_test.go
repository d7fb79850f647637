package soleserver

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestRoles(t *testing.T) {
	mail := platform.Node{
		Name:       "mail",
		Components: []platform.Component{platform.ComponentMailstore, platform.ComponentMTA, platform.ComponentProxy},
	}
	relay := platform.Node{Name: "relay", Components: []platform.Component{platform.ComponentMTA}}
	alone, both := []platform.Node{mail}, []platform.Node{mail, relay}
	all := []string{"mailstore", "MTA", "proxy"}
	partial := &platform.Discovery{Gaps: []platform.DiscoveryGap{{}}}

	tests := map[string]struct {
		topology platform.Topology
		scenario checks.Scenario
		want     []string
	}{
		"a discovered single server":    {platform.Topology{Nodes: alone, Discovery: &platform.Discovery{}}, "", all},
		"a second MTA":                  {platform.Topology{Nodes: both, Inventory: &platform.Inventory{}}, "", []string{"mailstore", "proxy"}},
		"a partial discovery":           {platform.Topology{Nodes: alone, Discovery: partial}, "", nil},
		"no discovery":                  {platform.Topology{Nodes: alone}, "", nil},
		"configured as single server":   {platform.Topology{Nodes: alone, Discovery: partial}, checks.SingleServer, all},
		"configured as several servers": {platform.Topology{Nodes: alone, Discovery: partial}, checks.MultiServer, nil},
	}

	for name, test := range tests {
		scope := checks.Scope{Topology: test.topology, Settings: checks.Settings{checks.ScenarioSetting.Name(): string(test.scenario)}}
		assert.Equal(t, test.want, Roles(scope, "mail"), name)
		assert.Empty(t, Roles(scope, "relay"), name)
	}
}
