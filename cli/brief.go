package cli

import (
	"encoding/json"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/fleetrun"
	"carbonio-check/internal/cli/observe"
)

// newFleetRequestCommand returns the hidden command that writes a fleet request: the inventory, configuration and
// secrets of all nodes.
// The playbook calls it when the user runs ansible-playbook directly instead of carbonio-check fleet.
func newFleetRequestCommand(suite checks.Suite) *cobra.Command {
	var inventoryPaths, configPaths []string
	cmd := &cobra.Command{
		Use:    "brief -i INVENTORY",
		Short:  "Print the request that the playbook carbonio.check.all sends to the nodes",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			env := newCommandEnv(cmd, suite)
			request, err := fleetproto.NewRequest(suite, env.Version, inventoryPaths, configPaths)
			if err != nil {
				return err
			}
			return json.NewEncoder(env.Stdout).Encode(request)
		},
	}

	cmd.Flags().StringArrayVarP(&inventoryPaths, "inventory", "i", nil, "Ansible inventory `PATH`")
	addConfigFlag(cmd, &configPaths)
	cmd.AddCommand(newNodeScopeCommand(suite), newNarrowRequestCommand(suite), newRedactReplyCommand(suite))
	return cmd
}

// newNodeScopeCommand returns the hidden command that reports a node's stage and roles, which decide the secrets that it
// gets. The playbook calls it on the node, with the arguments that "observe" gets there.
func newNodeScopeCommand(suite checks.Suite) *cobra.Command {
	var opts observe.Options
	cmd := &cobra.Command{
		Use:    "scope --as NAME [SUBJECT… | CHECK…]",
		Short:  "Print the scope in which this node would run the request on standard input",
		Args:   cobra.ArbitraryArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, names []string) error {
			var err error
			if opts.FleetRequest, err = fleetproto.ReadRequest(cmd.InOrStdin()); err != nil {
				return err
			}

			ctx, cancel := app.WithDeadline(cmd.Context(), opts.Deadline)
			defer cancel()
			observer, err := observe.NewObserver(ctx, newCommandEnv(cmd, suite), opts, names)
			if err != nil {
				return err
			}
			return json.NewEncoder(cmd.OutOrStdout()).Encode(observer.Scope())
		},
	}

	addProbeFlags(cmd, suite, &opts)
	addDebugFlag(cmd)
	return cmd
}

// newNarrowRequestCommand returns the hidden command that reduces the fleet request on standard input to what one node
// needs. The playbook calls it on the control node, with the arguments that "observe" gets on that node.
func newNarrowRequestCommand(suite checks.Suite) *cobra.Command {
	var opts observe.Options
	cmd := &cobra.Command{
		Use:    "narrow --as NAME [SUBJECT… | CHECK…]",
		Short:  "Print the request for one node, with only the secrets that its checks need",
		Args:   cobra.ArbitraryArgs,
		Hidden: true,
		RunE: func(cmd *cobra.Command, names []string) error {
			var err error
			if opts.FleetRequest, err = fleetproto.ReadRequest(cmd.InOrStdin()); err != nil {
				return err
			}

			request, err := observe.NarrowRequest(suite, opts, names)
			if err != nil {
				return err
			}
			return json.NewEncoder(cmd.OutOrStdout()).Encode(request)
		},
	}

	addProbeFlags(cmd, suite, &opts)
	addDebugFlag(cmd)
	return cmd
}

// newRedactReplyCommand returns the hidden command that removes the secrets of the configuration from a node's
// observations. The playbook calls it on the control node when it runs without carbonio-check fleet, and keeps those files.
func newRedactReplyCommand(suite checks.Suite) *cobra.Command {
	var configPaths []string
	cmd := &cobra.Command{
		Use:    "redact FILE",
		Short:  "Remove the secrets of the configuration from the observations of one node",
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(_ *cobra.Command, paths []string) error {
			loaded, err := config.Load(suite, configPaths...)
			if err != nil {
				return err
			}
			return fleetrun.RedactReplyFile(loaded, paths[0])
		},
	}

	addConfigFlag(cmd, &configPaths)
	return cmd
}
