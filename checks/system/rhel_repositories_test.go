package system

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/rhel"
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
		finding := judgeRepositoriesOfRHEL(t, test.files, test.phase, test.inventory)

		assert.Equal(t, test.want, finding.Status, name)
		assert.Equal(t, name == "no subscription", finding.Marks.Has(mark.StopsAnsibleInstallation), name)
		for _, step := range finding.Remedy {
			assert.Nil(t, step.Automation, name)
		}
	}
}

func TestOnlyANodeWithoutASourceOfRHELIsToldToRegister(t *testing.T) {
	const (
		register   = "subscription-manager register"
		enable     = "subscription-manager repos --enable"
		fromMirror = "Add CodeReady from a mirror"
		medium     = "[a]\nbaseurl=file:///mnt/BaseOS\n[b]\nbaseurl=file:///mnt/AppStream\n"
	)

	for name, test := range map[string]struct {
		machine rhel.Machine
		// added is the content of a further .repo file, and rhsm replaces rhsm.conf.
		added, rhsm string
		// wantFix is a part of the fix. It is empty for a pass.
		wantFix string
	}{
		"DVD":                {machine: rhel.DVD, wantFix: register},
		"only other vendors": {machine: rhel.DVD, added: "[epel]\n[docker-ce]\nbaseurl=https://example.com/rhel/9\n", wantFix: register},
		"only sources":       {machine: rhel.DVD, added: "[baseos-source]\nbaseurl=https://example.com/baseos/source\n", wantFix: register},
		"medium":             {machine: rhel.DVD, added: medium, wantFix: fromMirror},
		"mirror by its ID":   {machine: rhel.DVD, added: "[our-baseos]\n[our-appstream]\n[epel]\n", wantFix: fromMirror},
		"mirror by its key": {
			machine: rhel.DVD,
			added:   "[ours]\ngpgkey=file:///etc/pki/rpm-gpg/RPM-GPG-KEY-redhat-release\n",
			wantFix: "Add BaseOS, AppStream and CodeReady from a mirror",
		},
		"complete mirror":   {machine: rhel.DVD, added: medium + "[c]\nbaseurl=https://m/CRB\n[d]\nbaseurl=https://m/epel/9\n"},
		"AWS":               {machine: rhel.AWS, wantFix: "codeready-builder-for-rhel-9-rhui-rpms"},
		"AWS, with manager": {machine: rhel.AWS, rhsm: "manage_repos = 1\n", wantFix: "codeready-builder-for-rhel-9-rhui-rpms"},
		"registered":        {machine: rhel.Registered},
	} {
		files := test.machine.Files()
		files["etc/yum.repos.d/added.repo"] = test.added
		if test.rhsm != "" {
			files["etc/rhsm/rhsm.conf"] = test.rhsm
		}

		finding := judgeRepositoriesOfRHEL(t, files, checks.Preinstall, nil)

		fix := checkstest.RenderFindings([]checks.Finding{finding})
		assert.Equal(t, test.wantFix == "", finding.Status == checks.Pass, name)
		assert.Contains(t, fix, test.wantFix, name)
		assert.Equal(t, test.wantFix == register, strings.Contains(fix, enable), name)
		assert.Equal(t, test.wantFix == register, finding.Marks.Prerequisites() != nil, "%s: only the registration comes first", name)
	}
}

func judgeRepositoriesOfRHEL(t *testing.T, files map[string]string, phase checks.Phase, inventory *platform.Inventory) checks.Finding {
	t.Helper()
	scope := checks.Scope{
		Topology: platform.Topology{Inventory: inventory},
		Vantages: []checks.Vantage{{Node: "n1", Phase: phase, OS: checks.OS{ID: "rhel", Version: "9.4"}}},
	}
	module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{rhelRepositoriesCheck}}
	host := checks.Host{Files: checkstest.FakeFiles(files), Machine: checkstest.FakeMachine{}}
	input := judgeInput{scope: scope, observations: checks.NewObservations(checkstest.Observe(t, module, scope, host))}

	return pernode.Judge(scope, input.observations, rhelRepositoriesCheck, rhelRepositoriesProbe, input.judgeRHELRepositories, onlyRHEL)[0]
}
