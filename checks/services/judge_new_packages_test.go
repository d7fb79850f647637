package services

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/platform"
)

func TestPackagesOfARelease(t *testing.T) {
	inventory, err := platform.ParseInventory("inventory",
		strings.NewReader("[masterDirectoryServers]\na\nb\n[mtaServers]\na\nb\n[postgresServers]\na\n"))
	require.NoError(t, err)

	missingPackages := func(release platform.Release, installed ...string) (targets []string) {
		scope := checks.Scope{Topology: inventory.Topology(), Release: release}
		var observations []checks.Observation
		for i, names := range installed {
			data := encodePackages(t, names)
			node := scope.Topology.Nodes[i].Name
			scope.Vantages = append(scope.Vantages,
				checks.Vantage{Node: node, Release: release, ReleaseFrom: "/opt/zextras/.version"})
			observations = append(observations, checks.Observation{Kind: packagesProbe.Kind, Vantage: node, Data: data})
		}

		for _, finding := range make(servicesByNode).judgePackages(scope, checks.NewObservations(observations)) {
			if strings.Contains(finding.Message.String(), "is missing the package") {
				targets = append(targets, finding.Target)
			}
		}

		return targets
	}

	assert.Equal(t, []string{"carbonio-storages on b", "carbonio-license-service on a"},
		missingPackages(platform.Release26_9, "advanced storages", "core"))
	assert.Empty(t, missingPackages(platform.Release26_9, "advanced storages", "storages license-service"))
	assert.Empty(t, missingPackages(platform.Release26_9, "advanced storages"), "the other master was not probed")
	assert.Empty(t, missingPackages(platform.Release26_9, "core", "core"), "Community Edition")
	assert.Empty(t, missingPackages(platform.Release26_6, "advanced", "core"))
	assert.Empty(t, missingPackages(platform.Release{Year: 99, Month: 1}, "advanced", "core"), "a later release may drop any")
}

func TestWhichNodeShouldGetANewPackage(t *testing.T) {
	const previewAndDatabase = "[previewServers]\na\n[postgresServers]\nb\n"
	const unreadable = "?"

	tests := map[string]struct {
		inventory string
		// installed holds the packages of nodes a and b, without the prefix "carbonio-".
		installed [2]string
		change    func(*checks.Scope)
		want      []string
	}{
		"without a DB connector, the database node": {
			inventory: previewAndDatabase,
			installed: [2]string{"advanced", "core"},
			want:      []string{"warn carbonio-preview-db on b"},
		},
		"none, if any node has the package": {
			inventory: previewAndDatabase,
			installed: [2]string{"advanced preview-db", "core"},
		},
		"none, if the candidate's packages are unknown": {
			inventory: previewAndDatabase,
			installed: [2]string{"advanced", unreadable},
		},
		"none, if no node could host the package": {
			inventory: "[previewServers]\na\nb\n",
			installed: [2]string{"advanced", "core"},
		},
		"none without an inventory": {
			inventory: previewAndDatabase,
			installed: [2]string{"advanced", "core"},
			change:    func(scope *checks.Scope) { scope.Topology.Inventory = nil },
		},
		"none, if the candidate's release is only assumed": {
			inventory: previewAndDatabase,
			installed: [2]string{"advanced", "core"},
			change:    func(scope *checks.Scope) { scope.Vantages[1].ReleaseFrom = checks.ReleaseFromDefault },
		},
	}

	for name, test := range tests {
		inventory, err := platform.ParseInventory("inventory", strings.NewReader(test.inventory))
		require.NoError(t, err, name)

		scope := checks.Scope{Topology: inventory.Topology(), Release: platform.Release26_9}

		var observations []checks.Observation
		for i, node := range []string{"a", "b"} {
			scope.Vantages = append(scope.Vantages,
				checks.Vantage{Node: node, Release: scope.Release, ReleaseFrom: "/opt/zextras/.version"})

			observation := checks.Observation{Kind: packagesProbe.Kind, Vantage: node}
			if test.installed[i] == unreadable {
				observation.Unseen = &checks.ProbeError{Code: checks.CodeTimeout}
			} else {
				observation.Data = encodePackages(t, test.installed[i])
			}

			observations = append(observations, observation)
		}

		if test.change != nil {
			test.change(&scope)
		}

		var got []string
		results := slices.Collect(packagesProbe.Results(checks.NewObservations(observations)))

		for _, finding := range judgeMissingNewPackages(scope, results) {
			got = append(got, string(finding.Status)+" "+finding.Target)
		}

		assert.Equal(t, test.want, got, name)
	}
}

// encodePackages returns the data of the packages probe for a list of names without the prefix "carbonio-".
func encodePackages(t *testing.T, names string) json.RawMessage {
	t.Helper()

	var data packagesData
	for name := range strings.FieldsSeq(names) {
		data.Packages = append(data.Packages, packages.Package{Name: "carbonio-" + name})
	}

	encoded, err := json.Marshal(data)
	require.NoError(t, err)

	return encoded
}
