package main

import (
	"errors"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/catalogue"
	"carbonio-check/runner"
)

func newExplainCommand(suite checks.Suite) *cobra.Command {
	return &cobra.Command{
		Use:               "explain CHECK…",
		Short:             "Explain why a check matters, how to check by hand, and how to fix it",
		Example:           "  carbonio-check explain hosts.syntax",
		ValidArgsFunction: completeCheckNames(suite),
		RunE: func(cmd *cobra.Command, names []string) error {
			if len(names) == 0 {
				return errors.New("explain which check? For example hosts.syntax; carbonio-check list shows them all")
			}
			selection, err := runner.Select(suite, names)
			if err != nil {
				return err
			}

			catalogue.WriteExplanations(cmd.OutOrStdout(), catalogue.RequestedChecks(suite, selection))
			return nil
		},
	}
}
