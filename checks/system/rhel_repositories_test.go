package system

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

func TestCodeReadyIsEnabledLikeTheOthers(t *testing.T) {
	for enabled, want := range map[string]string{
		"epel":                                    "subscription-manager repos --enable codeready-builder-for-rhel-9-x86_64-rpms",
		"rhel-9-for-x86_64-baseos-debug-rpms":     "subscription-manager repos --enable codeready-builder-for-rhel-9-x86_64-rpms",
		"rhel-9-for-x86_64-baseos-eus-rpms":       "subscription-manager repos --enable codeready-builder-for-rhel-9-x86_64-eus-rpms",
		"rhel-9-baseos-rhui-rpms":                 "dnf config-manager --set-enabled codeready-builder-for-rhel-9-rhui-rpms",
		"rhel-9-for-x86_64-appstream-rhui-rpms":   "dnf config-manager --set-enabled codeready-builder-for-rhel-9-x86_64-rhui-rpms",
		"rhui-rhel-9-for-x86_64-baseos-rhui-rpms": "dnf config-manager --set-enabled rhui-codeready-builder-for-rhel-9-x86_64-rhui-rpms",
	} {
		required := requiredRepositories(checks.OS{ID: "rhel", Version: "9.4"}, []string{enabled})

		assert.Equal(t, want, required[2].enable.OnRHEL(), enabled)
	}
}

func TestRHELRepositoriesDependOnTheSituation(t *testing.T) {
	const (
		rhsmConf = "etc/rhsm/rhsm.conf"
		repoFile = "etc/yum.repos.d/cloud.repo"
		allFour  = "[rhel-9-baseos-rhui-rpms]\n[rhel-9-appstream-rhui-rpms]\n[codeready-builder-for-rhel-9-rhui-rpms]\n[epel]\n"
	)
	inventory := &platform.Inventory{}

	tests := map[string]struct {
		files     map[string]string
		phase     checks.Phase
		inventory *platform.Inventory
		want      checks.Status
	}{
		"no subscription":         {map[string]string{repoFile: allFour, rhsmConf: "manage_repos = 1\n"}, checks.Preinstall, inventory, checks.Warn},
		"unmanaged repositories":  {map[string]string{repoFile: allFour, rhsmConf: "manage_repos = 0\n"}, checks.Preinstall, inventory, checks.Pass},
		"a subscription":          {map[string]string{repoFile: allFour, rhsmConf: "", "etc/pki/consumer/cert.pem": ""}, checks.Preinstall, inventory, checks.Pass},
		"no playbook":             {map[string]string{repoFile: allFour, rhsmConf: ""}, checks.Preinstall, nil, checks.Pass},
		"installed":               {map[string]string{repoFile: allFour, rhsmConf: ""}, checks.Health, inventory, checks.Pass},
		"missing":                 {nil, checks.Preinstall, nil, checks.Fail},
		"missing, when installed": {nil, checks.Health, nil, checks.Warn},
	}

	for name, test := range tests {
		scope := checks.Scope{
			Topology: platform.Topology{Inventory: test.inventory},
			Vantages: []checks.Vantage{{Node: "n1", Phase: test.phase, OS: checks.OS{ID: "rhel", Version: "9.4"}}},
		}
		module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{rhelRepositoriesCheck}}
		host := checks.Host{Files: checkstest.FakeFiles(test.files), Machine: checkstest.FakeMachine{}}
		input := judgeInput{scope: scope, observations: checks.NewObservations(checkstest.Observe(t, module, scope, host))}

		finding := pernode.Judge(scope, input.observations, rhelRepositoriesCheck, rhelRepositoriesProbe, input.judgeRHELRepositories, onlyRHEL)[0]

		assert.Equal(t, test.want, finding.Status, name)
		assert.Equal(t, name == "no subscription", finding.Marks.Has(mark.StopsAnsibleInstallation), name)
		for _, step := range finding.Remedy {
			assert.Nil(t, step.Automation, name)
		}
	}
}
