package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"carbonio-check/internal/cli/buildinfo"
)

func newVersionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			fmt.Fprint(cmd.OutOrStdout(), versionLine(cmd.Root().Version))
			return nil
		},
	}
}

// versionLine returns the output of the command version and of --version.
func versionLine(version string) string {
	return "carbonio-check version " + version + buildinfo.Details() + "\n"
}
