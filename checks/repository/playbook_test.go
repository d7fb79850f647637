package repository

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// Those of apt are in fixtures/conformance.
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
		{"https://mirror.example.com/release/rhel9", checks.Health, false}, // no playbook is run next
	} {
		s := scope(checks.OS{ID: "rhel", Version: "9.4"})
		s.Vantages[0].Release, s.Vantages[0].Phase = platform.R26_9, c.phase
		files := checkstest.FakeFiles(map[string]string{"etc/yum.repos.d/zextras.repo": "[zextras]\nbaseurl=" + c.baseurl + "\n"})
		all := checkstest.ObserveAndJudge(t, Module, s, checks.Host{Files: files, Run: checkstest.FakeCommands(nil), Machine: checkstest.FakeMachine{}})
		assert.Equal(t, c.stops, slices.ContainsFunc(all, func(f checks.Finding) bool { return f.Check == mixed && f.Status == checks.Fail }), c)
	}
}
