package observe

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/control"
	"carbonio-check/checks/network"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/machine"
	"carbonio-check/platform"
)

// The settings of a fleet node hold only values that the user set. Inputs and notes have their own fields.
func TestScopeOfAFleetNode(t *testing.T) {
	inventory, err := platform.ParseInventory("inventory", strings.NewReader("[mtaServers]\nmta1.example.com\n"))
	require.NoError(t, err)
	env := newTestEnv(t)
	loaded, err := config.Parse(env.Suite, []config.File{{Path: "/etc/config.yaml", Content: []byte("policy: {mtu: 0}")}})
	require.NoError(t, err)
	portable, err := loaded.Portable()
	require.NoError(t, err)

	opts := Options{
		Root:         t.TempDir(),
		Phase:        checks.Preinstall,
		NodeName:     "mta1",
		FlagSettings: checks.Settings{"--trace": true},
		ListenFile:   "/run/listening",
		FleetRequest: &fleetproto.Request{
			Inventory:              inventory,
			Config:                 portable,
			ControlNodeTestsLogins: true,
		},
	}

	selection, err := SelectChecks(env.Suite, []string{"inventory"}, nil)
	require.NoError(t, err)
	scope, _, err := BuildScope(t.Context(), env, opts, selection)
	require.NoError(t, err)

	assert.Equal(t, "mta1.example.com", scope.Self().Node)
	assert.Equal(t, checks.Settings{"--trace": true, "policy.mtu": 576}, scope.Settings)
	assert.Empty(t, scope.Notes, "the control node reports that policy.mtu is out of range")

	listenFile, _ := network.ListenFile.Value(scope)
	assert.Equal(t, "/run/listening", listenFile)
	_, hasVisits := control.FleetVisits.Value(scope)
	assert.True(t, hasVisits)
}

// A userMachine is a machine on which the program runs as the given user.
type userMachine struct {
	checks.Machine
	uid int
}

func (m userMachine) UID() int { return m.uid }

func TestScopeRecordsARunWithoutRoot(t *testing.T) {
	for _, test := range []struct {
		uid           int
		subject, root string
		want          bool
	}{
		{uid: 1000, subject: "system", want: true},
		{uid: 0, subject: "system"},
		{uid: 1000, subject: "control"},
		{uid: 1000, subject: "system", root: t.TempDir()},
	} {
		env := newTestEnv(t)
		env.NewHost = func(_ string, timeout time.Duration) (checks.Host, error) {
			host, err := machine.Local(t.TempDir(), timeout)
			host.Machine = userMachine{host.Machine, test.uid}
			return host, err
		}
		selection, err := SelectChecks(env.Suite, []string{test.subject}, nil)
		require.NoError(t, err)

		opts := Options{Root: test.root, Phase: checks.Preinstall, NodeName: "192.0.2.1"}
		scope, _, err := BuildScope(t.Context(), env, opts, selection)
		require.NoError(t, err)
		assert.Equal(t, test.want, scope.Self().Unprivileged, "%+v", test)
	}
}
