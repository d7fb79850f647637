package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/runner"
)

func newObserveCommand(suite checks.Suite) *cobra.Command {
	var opts observe.Options
	var isFleetNode bool
	cmd := &cobra.Command{
		Use:   "observe [all | SUBJECT… | CHECK…]",
		Short: "Collect data from this node, to evaluate later",
		Long: `Collect data from this node and write it to standard output as JSON Lines. Use
the judge command to evaluate it later, on another machine, or together with the data of
other nodes.

Known secrets are removed, but names and addresses remain. Before you share the data, read
docs/reference/security.md.`,
		Example: `  carbonio-check observe -i inventory > $(hostname -f).json
  carbonio-check observe dns network | ssh ctl carbonio-check judge -`,
		ValidArgsFunction: completeCheckNames(suite),
		RunE: func(cmd *cobra.Command, names []string) error {
			if isFleetNode {
				// The configuration comes from the control node.
				return writeObservations(cmd.Context(), newCommandEnv(cmd, suite), opts, isFleetNode, names)
			}

			opts, names = observe.ExpandOutages(opts, names)
			env, err := newConfiguredEnv(cmd, suite, &opts.ConfigPaths)
			if err != nil {
				return err
			}
			env.Warn(env.ConfigNotes...)
			return writeObservations(cmd.Context(), env, opts, isFleetNode, names)
		},
	}

	addProbeFlags(cmd, suite, &opts)
	addServersFlags(cmd.Flags(), &opts)
	addS3CheckFlags(cmd, &opts.Bucket)
	addDebugFlag(cmd)
	addFleetRequestFlag(cmd, &isFleetNode)
	help.SetCommonFlags(cmd, "inventory", "config")
	return cmd
}

// writeObservations probes this machine for the named modules and checks, and writes the observations to standard
// output. If isFleetNode is true, it first reads the control node's request from standard input, and writes the
// observations compressed and in base64.
func writeObservations(ctx context.Context, env app.Env, opts observe.Options, isFleetNode bool, names []string) error {
	ctx, cancel := app.WithDeadline(ctx, opts.Deadline)
	defer cancel()

	write := runner.WriteObservations
	if isFleetNode {
		var err error
		if opts.FleetRequest, err = fleetproto.ReadRequest(env.Stdin); err != nil {
			return err
		}
		write = fleetproto.WriteObservations
	}

	opts.RoundTrips = observe.NewRoundTrips(env, opts, defaultStateDir, names)
	observer, err := observe.NewObserver(ctx, env, opts, names)
	if err != nil {
		return err
	}
	node := observer.Observe(ctx, observer.Selection)
	observer.ReviewRefusals(ctx, node)

	if err := write(env.Stdout, node); err != nil {
		return fmt.Errorf("cannot write the collected data: %w", err)
	}
	if node.Run.Interrupted {
		return app.ExitInterrupted
	}
	return nil
}
