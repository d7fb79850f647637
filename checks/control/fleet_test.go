package control

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestNodeOfAFleetProbesNoTools(t *testing.T) {
	scope := controlNodeScope(t)
	FleetVisits.Set(&scope.Inputs, map[string]Visit{})

	host := healthyControlNode().host()
	host.Run = func(_ context.Context, name string, _ ...string) (string, error) {
		t.Error("the node has run", name)
		return "", errors.ErrUnsupported
	}

	findings := checkstest.ObserveAndJudge(t, Module, scope, host)
	assert.Contains(t, summarizeFindings(findings), "skip control.ansible control.example.com")
}

func TestUnverifiedHostKeysHaveOneFix(t *testing.T) {
	inventory, err := platform.ParseInventory("inventory", strings.NewReader(
		"[mtaServers]\na.example.com ansible_host=10.0.0.1 ansible_port=2222\nb.example.com\n"))
	require.NoError(t, err)
	scope := controlNodeScope(t)
	scope.Topology = inventory.Topology()

	visit := Visit{
		Why:      "the SSH host key is not verified, so the node did not get the secrets that its checks need",
		Withheld: []string{"--ssh-common-args"},
	}
	FleetVisits.Set(&scope.Inputs, map[string]Visit{"a.example.com": visit, "b.example.com": visit})

	findings := checkstest.ObserveAndJudge(t, Module, scope, healthyControlNode().host())
	assert.Subset(t, summarizeFindings(findings), []string{"unknown control.nodes a.example.com", "unknown control.nodes b.example.com"})
	for _, finding := range findings {
		switch finding.Check {
		case sshCheck:
			assert.Contains(t, finding.Message.String(), "Ansible logged in")
		case FleetNodesCheck:
			assert.Regexp(t, `(?s)=ask -p 2222 root@10.0.0.1 true.*=ask root@b.example.com true`, finding.Remedy.String())
		}
	}
}

func TestListOfNamesTestsOnlyTheLoginsThatFailed(t *testing.T) {
	list, err := platform.ReadInventory("a.example.com,b.example.com,c.example.com")
	require.NoError(t, err)
	scope := controlNodeScope(t)
	scope.Topology = list.Topology()

	// The errors are those of ansible-core 2.16.
	FleetVisits.Set(&scope.Inputs, map[string]Visit{
		"a.example.com": {},
		"b.example.com": {Why: "Missing sudo password"},
		"c.example.com": {Why: `Data could not be sent to remote host "c.example.com". Make sure this host can be reached over ssh: ` +
			"admin@c.example.com: Permission denied (publickey,password)."},
	})

	node := healthyControlNode()
	node.ssh = func(args []string) (string, error) {
		assert.Regexp(t, `admin.*c\.example\.com`, strings.Join(args, " "))
		return "", nil
	}

	var judged []string
	for _, finding := range checkstest.ObserveAndJudge(t, Module, scope, node.host()) {
		if finding.Check != FleetNodesCheck && finding.Status != checks.Skip {
			judged = append(judged, finding.Check.ID+" "+finding.Target)
		}
	}
	assert.Equal(t, []string{"control.ssh c.example.com"}, judged)
}
