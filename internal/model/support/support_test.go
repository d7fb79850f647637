package support_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/internal/model/support"
	"carbonio-check/platform"
)

var laterRelease = platform.Release{Year: 99, Month: 1}

func TestOfSystem(t *testing.T) {
	patchOfNewest := platform.Newest
	patchOfNewest.Patch = 9

	for _, test := range []struct {
		release     platform.Release
		id, version string
		want        support.Level
	}{
		{platform.Release26_9, "ubuntu", "24.04", support.Full},
		{platform.Release26_9, "rocky", "9.5", support.Full},
		{platform.Release25_3, "rhel", "9.4", support.Beta},
		{platform.Release25_3, "ubuntu", "24.04", support.None},
		{patchOfNewest, "ubuntu", "98.04", support.None},
		{laterRelease, "ubuntu", "24.04", support.Full},
		{laterRelease, "ubuntu", "98.04", support.Unknown},
		{laterRelease, "rhel", "70.1", support.Unknown},
		{laterRelease, "ubuntu", "20.04", support.None},
		{laterRelease, "ubuntu", "23.10", support.None},
		{laterRelease, "ubuntu", "", support.None},
		{laterRelease, "rhel", "7.9", support.None},
		{laterRelease, "debian", "98", support.None},
	} {
		assert.Equal(t, test.want, support.OfSystem(test.release, checks.OS{ID: test.id, Version: test.version}), test)
	}
}

func TestPackageEnds(t *testing.T) {
	ended := platform.AddedPackage{Until: platform.Release26_6}
	assert.True(t, support.NeedsPackage(platform.Release26_3, ended))
	assert.False(t, support.NeedsPackage(platform.Release26_6, ended))

	assert.True(t, support.NeedsPackage(platform.Newest, platform.AddedPackage{}))
	assert.False(t, support.NeedsPackage(laterRelease, platform.AddedPackage{}))
}

func TestOnlyALaterReleaseMayUseANewerPostgres(t *testing.T) {
	assert.True(t, support.MayUsePostgres(laterRelease, support.PostgresVersion+1))
	assert.False(t, support.MayUsePostgres(laterRelease, support.PostgresVersion-1))
	assert.False(t, support.MayUsePostgres(platform.Newest, support.PostgresVersion+1))
}

func TestNodeWithoutVersionFileFollowsALaterRelease(t *testing.T) {
	const versionFile = "/opt/zextras/.version"
	scope := checks.Scope{Vantages: []checks.Vantage{
		{Node: "broker", Release: platform.Newest, ReleaseFrom: checks.ReleaseFromDefault},
		{Node: "outdated", Release: platform.Release26_6, ReleaseFrom: versionFile},
		{Node: "upgraded", Release: laterRelease, ReleaseFrom: versionFile},
	}}

	assert.Equal(t, laterRelease, support.ReleaseOn(scope, "broker"))
	assert.Equal(t, platform.Release26_6, support.ReleaseOn(scope, "outdated"))
}
