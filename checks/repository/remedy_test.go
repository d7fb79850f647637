package repository

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

// isAutomatable reports whether a playbook may apply any step of the remedy.
func isAutomatable(remedy checks.Remedy) bool {
	return slices.ContainsFunc(remedy, func(step checks.Step) bool { return step.State != "" })
}

// A playbook may install the vendor's key only for apt and the vendor's own host.
func TestVendorKeyRemedyIsAutomatable(t *testing.T) {
	remedy := func(os checks.OS, uri string) checks.Remedy {
		node := nodeSources{packageSystem: packageSystemFor(checks.Vantage{OS: os})}
		return node.installVendorKeyRemedy(repoEntry{URIs: []string{uri}}, "true", "/key.gpg")
	}

	assert.True(t, isAutomatable(remedy(jammy, "https://repo.zextras.io/release/ubuntu")))
	assert.False(t, isAutomatable(remedy(jammy, "https://mirror.example.com/release/ubuntu")))
	assert.False(t, isAutomatable(remedy(rhel9, "https://repo.zextras.io/release/rhel9")))
}

// A playbook may remove a duplicate only if it repeats the same line, because otherwise somebody has to choose.
func TestKeepOneEntryRemedyIsAutomatable(t *testing.T) {
	remedy := func(entries ...repoEntry) checks.Remedy {
		node := nodeSources{packageSystem: packageSystemFor(checks.Vantage{OS: jammy}), carbonioEntries: entries}
		return node.keepOneEntryRemedy()
	}

	entry := func(file, raw string) repoEntry { return repoEntry{File: file, Line: 1, Raw: raw} }

	assert.True(t, isAutomatable(remedy(entry("/zextras.list", "deb a"), entry("/carbonio.list", "deb a"))))
	assert.False(t, isAutomatable(remedy(entry("/zextras.list", "deb a"), entry("/carbonio.list", "deb b"))))
	assert.False(t,
		isAutomatable(remedy(entry("/zextras.sources", "Types: deb"), entry("/carbonio.sources", "Types: deb"))))
}
