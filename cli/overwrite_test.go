package cli

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/cli/help"
)

// testdata/script/overwrite.txtar tries the flags that exist today. This test catches a new one.
func TestEveryFlagWithAFileCountsAsAnInput(t *testing.T) {
	visitFlags(newTestCommand(t), func(cmd *cobra.Command, flag *pflag.Flag) {
		placeholder, _ := help.DescribeFlag(flag)
		if (placeholder == "FILE" || placeholder == "PATH") && flag.Name != "bundle" && cmd.Flags().Lookup("output") != nil {
			assert.Contains(t, inputFlagNames, flag.Name, cmd.CommandPath())
		}
	})
}
