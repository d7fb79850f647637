package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/bench"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/cli/output"
)

func newFleetS3benchCommand(suite checks.Suite) *cobra.Command {
	var opts bench.FleetOptions
	cmd := &cobra.Command{
		Use:   "s3bench -i INVENTORY [-- OPTIONS]",
		Short: "Measure the speed of the S3 object storage from all mailstores",
		Long: `Measure the speed of an S3 bucket from each mailstore in the inventory. The mailstores run
the benchmark one at a time, and then all at the same time. The result shows the speed
of each mailstore while the others are busy, and the total speed of the storage. It
ends with the verdict, which names the mailstores that are too slow or have no result.

Each mailstore runs the benchmark twice, and the --bytes limit applies to each run.
For details on the bucket, the access keys and the requirements, run
"carbonio-check s3bench --help".`,
		Example: `  carbonio-check fleet s3bench -i inventory -c config.yaml
  carbonio-check fleet s3bench -i inventory -c config.yaml --sizes 4MiB --threads 4 -o json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := rejectSplitHostList(cmd, suite, opts.InventoryPaths); err != nil {
				return err
			}
			env, err := newConfiguredEnv(cmd, suite, &opts.Bucket.ConfigPaths)
			if err != nil {
				return err
			}
			if err := rejectOutputOverInput(cmd, suite); err != nil {
				return err
			}
			if len(args) > 0 && cmd.ArgsLenAtDash() != 0 {
				return fmt.Errorf("unexpected argument %s; options for ansible-playbook must follow --", args[0])
			}

			if opts.InventoryPaths, err = observe.NameListedHosts(opts.InventoryPaths); err != nil {
				return err
			}

			opts.AnsibleArgs = args
			opts.Bucket.CleanCommand = s3benchCleanCommandLine(cmd)
			opts.Workload.HasSeed = cmd.Flags().Changed("seed")
			return bench.RunOnFleet(cmd.Context(), env, opts)
		},
	}

	cmd.Flags().StringArrayVarP(&opts.InventoryPaths, "inventory", "i", nil,
		"Read the nodes from the Ansible inventory at `PATH`, or from hostnames with commas. Can be repeated")
	addBucketFlags(cmd, &opts.Bucket)
	addWorkloadFlags(cmd, &opts.Workload)
	addOutputFlag(cmd, &opts.Outputs, output.FormatNames(bench.FleetFormats))
	help.SetCommonFlags(cmd, "inventory", "config", "bucket", "output")
	return cmd
}
