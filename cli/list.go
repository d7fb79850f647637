package cli

import (
	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/report/terminal"
)

func newListCommand(suite checks.Suite) *cobra.Command {
	var opts observe.Options
	cmd := &cobra.Command{
		Use:   "list [SUBJECT…]",
		Short: "List the checks and show which apply to this node",
		Long: `List the checks that apply to this node, by subject. Name a subject to see the titles of
its checks, and why some are skipped. This command runs no probes, so a real run may
skip a few more checks.

In a pipe or a file, every check has one line, with the check ID first. If a check does
not apply to this node, the line ends with the reason.`,
		Example: `  carbonio-check list
  carbonio-check list dns network
  carbonio-check list -i inventory --as mbox1.example.com`,
		ValidArgsFunction: completeCheckNames(suite),
		RunE: func(cmd *cobra.Command, names []string) error {
			selection, err := observe.SelectChecks(suite, names, opts.Skip)
			if err != nil {
				return err
			}

			env, err := newConfiguredEnv(cmd, suite, &opts.ConfigPaths)
			if err != nil {
				return err
			}
			list, err := observe.ListChecks(cmd.Context(), env, opts, selection)
			if err != nil {
				return err
			}

			switch _, isTerminal := terminal.AsLiveTerminal(env.Stdout); {
			case !isTerminal:
				list.WriteLines(env.Stdout)
			case selection.IsAll():
				list.WriteOverview(env.Stdout, terminal.Detect(env.Stdout))
			default:
				list.WriteTitles(env.Stdout, terminal.Detect(env.Stdout))
			}
			return nil
		},
	}

	addProbeFlags(cmd, suite, &opts)
	hideFlags(cmd, "timeout", "deadline", "parallel") // They concern only probes.
	help.SetCommonFlags(cmd, "inventory", "as", "role", "phase", "config")
	return cmd
}
