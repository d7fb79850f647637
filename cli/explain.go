package cli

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
		Short:             "Explain a check and how to fix its problems",
		Example:           "  carbonio-check explain hosts.syntax",
		ValidArgsFunction: completeCheckNames(suite),
		RunE: func(cmd *cobra.Command, names []string) error {
			if len(names) == 0 {
				return errors.New("specify a check to explain, such as hosts.syntax; carbonio-check list shows all checks")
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
