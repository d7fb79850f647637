package platform

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestChanges(t *testing.T) {
	var between []string
	for _, c := range Release26_6.ChangesSince(Release{25, 9, 2}) {
		between = append(between, c.Release.String())
	}

	assert.Equal(t, []string{"25.12", "26.3", "26.6"}, between)
	assert.False(t, Release26_6.Requires(GateValidLicence))
	assert.True(t, Release26_9.Requires(GateValidLicence))
	assert.True(t, Release26_9.Requires(GateOneLocalhost), "a gate also applies to later releases")
}

func TestUnknownReleases(t *testing.T) {
	assert.Equal(t, Newest.ChangesSince(Release25_3), Release{99, 3, 0}.ChangesSince(Release25_3))

	ubuntu, _ := Release{23, 1, 0}.SupportedSystems()
	assert.Contains(t, ubuntu, "20.04")
}

func TestReleasesAreComplete(t *testing.T) {
	names := map[string]bool{}
	for _, c := range Releases {
		assert.Equal(t, c.Ubuntu == nil, c.RHEL == nil, "%s: both systems, or none", c.Release)

		for _, s := range c.Steps {
			assert.False(t, names[s.Name], "%s is the target of two findings", s.Name)
			names[s.Name] = true
			assert.NotEqual(t, s.Advice != "", s.Run != "" && s.With != "", "%s: advice, or a command and its nodes",
				s.Name)
			assert.NotEmpty(t, s.Source.Address, s.Name)
		}
	}
}
