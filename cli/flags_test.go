package cli

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/observe"
)

// The flag of a setting, whether it is a switch or takes a word, ends up in the settings of the run.
func TestSettingFlags(t *testing.T) {
	suite := assembleSuite(t)
	var opts observe.Options
	cmd := &cobra.Command{Run: func(*cobra.Command, []string) {}}
	addProbeFlags(cmd, suite, &opts)

	cmd.SetArgs([]string{"--trace", "--of", "mbox1"})
	require.NoError(t, cmd.Execute())

	loaded, err := observe.LoadConfig(suite, opts)
	require.NoError(t, err)
	require.Equal(t, checks.Settings{"--trace": true, "--of": "mbox1"}, loaded.Settings)
}
