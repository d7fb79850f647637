package system

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/platform"
)

func TestACLIsNeededIfAnsibleDoesNotLogInAsRoot(t *testing.T) {
	const (
		node      = "mta1.example.com"
		byAnsible = "SUDO_USER=deploy\x00SUDO_COMMAND=/bin/sh -c echo BECOME-SUCCESS-abc ; /usr/bin/python3\x00"
		byHand    = "SUDO_USER=deploy\x00SUDO_COMMAND=/usr/bin/carbonio-check all\x00"
	)

	tests := map[string]struct {
		files         map[string]string
		inventoryUser string
		isInstalled   bool
		want          []checks.Status
	}{
		"root":                       {inventoryUser: "root"},
		"sudo by hand":               {files: map[string]string{"proc/self/environ": byHand}},
		"sudo by Ansible":            {files: map[string]string{"proc/self/environ": byAnsible}, want: []checks.Status{checks.Fail}},
		"a user in the inventory":    {inventoryUser: "deploy", want: []checks.Status{checks.Fail}},
		"acl is installed":           {inventoryUser: "deploy", files: map[string]string{"usr/bin/setfacl": ""}, want: []checks.Status{checks.Pass}},
		"no installation is planned": {inventoryUser: "deploy", isInstalled: true},
	}

	for name, test := range tests {
		scope := checkstest.Scope(checkstest.Node(node, "10.0.0.21", platform.ComponentMTA))
		scope.Vantages[0].Phase = checks.Preinstall
		if test.isInstalled {
			scope.Vantages[0].Phase = checks.Health
		}
		if test.inventoryUser != "" {
			inventory, err := platform.ParseInventory("inventory", strings.NewReader("[mtaServers]\n"+node+" ansible_user="+test.inventoryUser))
			require.NoError(t, err)
			scope.Topology.Inventory = inventory
		}

		module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{requiredToolsCheck}}
		observations := checkstest.Observe(t, module, scope, checks.Host{Files: checkstest.FakeFiles(test.files)})

		var got []checks.Status
		for _, finding := range pernode.JudgeMany(scope, checks.NewObservations(observations), requiredToolsCheck, toolsProbe, judgeTools) {
			if finding.Target == "acl" {
				got = append(got, finding.Status)
			}
		}
		assert.Equal(t, test.want, got, name)
	}
}
