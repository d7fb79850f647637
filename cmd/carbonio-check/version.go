package main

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
			fmt.Fprintln(cmd.OutOrStdout(), "carbonio-check version", buildinfo.VersionLine(release))
			return nil
		},
	}
}
