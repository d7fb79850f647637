package system

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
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
