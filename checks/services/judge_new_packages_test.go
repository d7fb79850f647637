package services

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/platform"
)

func TestPackagesOfARelease(t *testing.T) {
	inv, err := platform.ParseInventory("inventory", strings.NewReader("[masterDirectoryServers]\na\nb\n[mtaServers]\na\nb\n[postgresServers]\na\n"))
	require.NoError(t, err)
	missing := func(r platform.Release, installed ...string) (targets []string) {
		scope := checks.Scope{Topology: inv.Topology(), Release: r}
		var observations []checks.Observation
		for i, names := range installed {
			var held packagesData
			for name := range strings.FieldsSeq(names) {
				held.Packages = append(held.Packages, packages.Package{Name: "carbonio-" + name})
			}
			data, err := json.Marshal(held)
			require.NoError(t, err)
			node := scope.Topology.Nodes[i].Name
			scope.Vantages = append(scope.Vantages, checks.Vantage{Node: node, Release: r, ReleaseFrom: "/opt/zextras/.version"})
			observations = append(observations, checks.Observation{Kind: packagesProbe.Kind, Vantage: node, Data: data})
		}

		for _, f := range judgePackages(scope, checks.NewObservations(observations)) {
			if strings.Contains(f.Message.String(), "the playbooks install from") {
				targets = append(targets, f.Target)
			}
		}
		return targets
	}

	assert.Equal(t, []string{"carbonio-storages on b", "carbonio-license-service on a"}, missing(platform.R26_9, "advanced storages", "core"))
	assert.Empty(t, missing(platform.R26_9, "advanced storages", "storages license-service"))
	assert.Empty(t, missing(platform.R26_9, "advanced storages"), "the other master was not observations")
	assert.Empty(t, missing(platform.R26_9, "core", "core"), "Community Edition")
	assert.Empty(t, missing(platform.R26_6, "advanced", "core"))
}
