package repository

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// This test covers the playbook's URL rule for dnf. The cases for apt are in fixtures/conformance.
func TestPlaybookURLsOfDNF(t *testing.T) {
	const vendor = "https://repo.zextras.io/release/rhel"
	for _, c := range []struct {
		baseurl string
		phase   checks.Phase
		stops   bool
	}{
		{vendor + "9/ " + vendor + "$releasever", checks.Preinstall, true},
		{vendor + "9 https://zextras.example.com/release/rhel9", checks.Preinstall, true},
		{"https://mirror.example.com/release/rhel9", checks.Preinstall, true},
		{"https://mirror.example.com/release/rhel9", checks.Health, false}, // No playbook is about to run on an installed node.
	} {
		s := singleNodeScope(checks.OS{ID: "rhel", Version: "9.4"})
		s.Vantages[0].Release, s.Vantages[0].Phase = platform.Release26_9, c.phase
		files := checkstest.FakeFiles(map[string]string{"etc/yum.repos.d/zextras.repo": "[zextras]\nbaseurl=" + c.baseurl + "\n"})
		all := checkstest.ObserveAndJudge(t, Module, s, checks.Host{Files: files, Run: checkstest.FakeCommands(nil), Machine: checkstest.FakeMachine{}})
		assert.Equal(t, c.stops, slices.ContainsFunc(all, func(f checks.Finding) bool { return f.Check == mixedCheck && f.Status == checks.Fail }), c)
	}
}
