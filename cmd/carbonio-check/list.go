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
		Short: "List the checks, and which apply here",
		Long: `List the checks, one on each line, which begins with its name. A check that does not
apply to this node, or not at present, is followed by the reason. Nothing is probed, so
a run may skip a few more.`,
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
