package main

import (
	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/catalogue"
	"carbonio-check/internal/cli/observe"
)

func newListCommand(suite checks.Suite) *cobra.Command {
	var opts observe.Options
	cmd := &cobra.Command{
		Use:   "list [SUBJECT…]",
		Short: "List the checks and show which apply to this node",
		Long: `List the checks, one per line, with the check ID first. If a check does not apply to this
node, the line ends with the reason. This command runs no probes, so a real run may
skip a few more checks.`,
		Example: `  carbonio-check list
  carbonio-check list dns network
  carbonio-check list -i inventory --as mbox1.example.com`,
		ValidArgsFunction: completeCheckNames(suite),
		RunE: func(cmd *cobra.Command, names []string) error {
			selection, err := observe.SelectChecks(suite, names, opts.Skip)
			if err != nil {
				return err
			}

			env := newCommandEnv(cmd, suite)
			inapplicable, err := observe.InapplicableChecks(cmd.Context(), env, opts, selection)
			if err != nil {
				return err
			}

			catalogue.WriteList(env.Stdout, catalogue.RequestedChecks(suite, selection), inapplicable)
			return nil
		},
	}

	addProbeFlags(cmd, suite, &opts)
	return cmd
}
