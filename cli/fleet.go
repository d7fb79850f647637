package cli

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/fleetrun"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/report"
)

func newFleetCommand(suite checks.Suite) *cobra.Command {
	var opts fleetrun.Options
	var reportOpts reporting.Options
	cmd := &cobra.Command{
		Use:   "fleet -i INVENTORY [SUBJECT… | CHECK…] [-- OPTIONS]",
		Short: "Check all nodes at once through Ansible",
		Long: `Collect data from all nodes in the inventory at once, and show one report for the whole
platform. Run this command on the Ansible control node. It uses your ansible.cfg and
SSH keys, and passes any options after -- to ansible-playbook.

In place of an inventory, -i takes the nodes' full names with commas between them.

If a node does not have the same version of carbonio-check, the program is copied to the
node and removed after the run. If a node is unreachable, its result is "unknown", and the other nodes
are still checked.`,
		Example: `  carbonio-check fleet -i core.example.com,mbox.example.com,video.example.com
  carbonio-check fleet -i inventory
  carbonio-check fleet -i inventory kafka postgres -o html=report.html
  carbonio-check fleet -i inventory -- --limit mbox1.example.com,mbox2.example.com
  carbonio-check fleet -i inventory -- --user admin --become --ask-become-pass`,
		ValidArgsFunction: completeCheckNames(suite),
		RunE: func(cmd *cobra.Command, args []string) error {
			names := args
			if dash := cmd.ArgsLenAtDash(); dash >= 0 {
				names, opts.AnsibleArgs = args[:dash], args[dash:]
			}
			opts.Probes, names = observe.ExpandUpgrade(opts.Probes, names)
			reportOpts.Invocation = describeInvocation(cmd)
			env, configErr := newConfiguredEnv(cmd, suite, &opts.Probes.ConfigPaths)
			if err := rejectOutputOverInput(cmd, suite); err != nil {
				return err
			}
			return checkFleet(cmd.Context(), env, opts, reportOpts, names, newJob(cmd, opts.Probes.ConfigPaths, configErr))
		},
	}

	flags := cmd.Flags()
	addProbeFlags(cmd, suite, &opts.Probes)
	flags.Lookup("deadline").Usage = "Stop the run and clean up after `DURATION`. Default: 10m"
	// These flags describe a single node, so the help of fleet leaves them out.
	hideFlags(cmd, "root", "as", "role", "no-discovery")

	flags.BoolVar(&opts.Listen, "listen", false,
		"Before installation, listen on Carbonio's ports on each node to test the connections end to end")
	flags.BoolVar(&opts.KeepProgram, "keep", false,
		"Leave the program on the nodes to speed up the next run. A run without --keep removes it")
	flags.BoolVar(&opts.Unattended, "unattended", false,
		"For a timer: refuse an inventory that other users can change, and log in only to nodes with known SSH host keys")
	help.GroupFlags(flags, fleetFlagGroup)
	addReportFlags(cmd, &reportOpts)
	addNotifyFlag(cmd, &reportOpts)
	addDebugFlag(cmd)
	help.SetCommonFlags(cmd, "inventory", "config", "output", "verbose", "brief", "listen", "changes")

	cmd.AddCommand(newFleetS3benchCommand(suite))
	return cmd
}

// checkFleet runs the named modules and checks on all nodes, judges the observations together, and writes the report.
func checkFleet(
	ctx context.Context, env app.Env, opts fleetrun.Options, reportOpts reporting.Options, names []string, job reporting.Job,
) error {
	if err := cmp.Or(reportOpts.Validate(), opts.Probes.Validate()); err != nil {
		return err
	}
	if len(opts.Probes.Roles) > 0 {
		return errors.New("--role describes one node, so fleet needs an inventory to know the roles")
	}
	if reportOpts.HasFormat("script") {
		return report.ErrSeveralNodes
	}
	reportOpts.IsFleet = true

	var err error
	if opts.Probes.InventoryPaths, err = observe.NameListedHosts(opts.Probes.InventoryPaths); err != nil {
		return err
	}

	opts.Probes.RoundTrips = observe.NewRoundTrips(env, opts.Probes, reportOpts.StateDir, names)
	job.Deadline = cmp.Or(opts.Probes.Deadline, fleetrun.DefaultDeadline)
	job.RoundTrips = opts.Probes.RoundTrips
	job.Look = func(ctx context.Context, timeLimit time.Duration) (reporting.Outcome, error) {
		opts.Probes.Deadline = timeLimit
		record, err := fleetrun.Observe(ctx, env, opts, records.NewMerger(reportOpts.Pseudonymise), names)
		if err != nil {
			return reporting.Outcome{}, err
		}
		return reporting.Outcome{Report: reporting.Build(env.Suite, record, opts.Probes.ConfigPaths, reportOpts), Nodes: record.Nodes()}, nil
	}

	return reporting.PublishAndNotify(ctx, env, reportOpts, job)
}
