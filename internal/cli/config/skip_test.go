package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/runner"
)

func TestSkipTakesTheNamesOfTheFlag(t *testing.T) {
	suite := assembleSuite(t)
	apply := func(skip string, requested ...string) runner.Selection {
		loaded, err := Load(suite, writeConfig(t, "skip:\n- reason: none\n  check: "+skip))
		require.NoError(t, err)
		selection, err := runner.Select(suite, requested)
		require.NoError(t, err)
		return WithoutSkipped(suite, loaded.Scope(), selection)
	}

	assert.Equal(t, []string{"clock", "dns", "hosts.syntax"}, apply("dns,ntp, hosts.syntax").SkippedNames())
	assert.False(t, apply("dns", "dns.mx").Has("dns.mx"))
	assert.Empty(t, apply("dns", "hosts.syntax").SkippedNames())
	assert.False(t, apply("control").Has("control.ssh"))
	assert.True(t, apply("control").Has("control.nodes"))

	_, err := Load(suite, writeConfig(t, "skip: [{check: all, reason: none}]"))
	assert.ErrorContains(t, err, ":1: skip: no checks are left to run")
}
