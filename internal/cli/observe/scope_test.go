package observe

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/control"
	"carbonio-check/checks/network"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/platform"
)

// The settings of a fleet node hold only values that the user set. Inputs and notes have their own fields.
func TestScopeOfAFleetNode(t *testing.T) {
	inventory, err := platform.ParseInventory("inventory", strings.NewReader("[mtaServers]\nmta1.example.com\n"))
	require.NoError(t, err)
	opts := Options{
		Root:         t.TempDir(),
		Phase:        checks.Preinstall,
		NodeName:     "mta1",
		FlagSettings: checks.Settings{"--trace": true},
		ListenFile:   "/run/listening",
		FleetRequest: &fleetproto.Request{
			Inventory:              inventory,
			Config:                 []config.File{{Path: "/etc/config.yaml", Content: []byte("policy: {mtu: 0}")}},
			ControlNodeTestsLogins: true,
		},
	}

	env := newTestEnv(t)
	selection, err := SelectChecks(env.Suite, []string{"inventory"}, nil)
	require.NoError(t, err)
	scope, _, err := BuildScope(t.Context(), env, opts, selection)
	require.NoError(t, err)

	assert.Equal(t, "mta1.example.com", scope.Self().Node)
	assert.Equal(t, checks.Settings{"--trace": true, "policy.mtu": 576}, scope.Settings)
	require.Len(t, scope.Notes, 1)
	assert.Contains(t, scope.Notes[0], "policy.mtu: 0 is out of range")

	listenFile, _ := network.ListenFile.Value(scope)
	assert.Equal(t, "/run/listening", listenFile)
	_, hasVisits := control.FleetVisits.Value(scope)
	assert.True(t, hasVisits)
}
