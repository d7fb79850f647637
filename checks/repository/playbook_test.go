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

	tests := []struct {
		baseurl     string
		phase       checks.Phase
		wantFailure bool
	}{
		{vendor + "9/ " + vendor + "$releasever", checks.Preinstall, true},
		{vendor + "9 https://zextras.example.com/release/rhel9", checks.Preinstall, true},
		{"https://mirror.example.com/release/rhel9", checks.Preinstall, true},
		// No playbook is about to run on an installed node.
		{"https://mirror.example.com/release/rhel9", checks.Health, false},
	}

	for _, test := range tests {
		scope := singleNodeScope(rhel9)
		scope.Vantages[0].Release = platform.Release26_9
		scope.Vantages[0].Phase = test.phase
		files := checkstest.FakeFiles(map[string]string{zextrasRepo: "[zextras]\nbaseurl=" + test.baseurl + "\n"})

		findings := checkstest.ObserveAndJudge(t, configurationModule, scope, hostWithoutPackageManager(files))

		hasFailure := slices.ContainsFunc(findings, func(finding checks.Finding) bool {
			return finding.Check == mixedChannelsCheck && finding.Status == checks.Fail
		})

		assert.Equal(t, test.wantFailure, hasFailure, test)
	}
}
