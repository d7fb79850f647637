package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/bench"
	"carbonio-check/internal/cli/output"
)

func newFleetS3benchCommand(suite checks.Suite) *cobra.Command {
	var opts bench.FleetOptions
	cmd := &cobra.Command{
		Use:   "s3bench -i INVENTORY [-- OPTIONS OF ansible-playbook]",
		Short: "Measure the object storage from all mailstores: one by one, then all at once",
		Long: `Measure a bucket from every mailstore of the inventory: from one after the other,
then from all of them, which begin each step at the same instant. So it shows what
each gets when the others are busy too, and what the storage gives in all.

What carbonio-check s3bench says of the bucket, the keys and the limits holds here
too. Every mailstore writes no more than --bytes, twice.`,
		Example: `  carbonio-check fleet s3bench -i inventory -c config.yaml
  carbonio-check fleet s3bench -i inventory -c config.yaml --sizes 4MiB --threads 4 -o json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && cmd.ArgsLenAtDash() != 0 {
				return fmt.Errorf("%s: fleet s3bench takes no arguments but options of ansible-playbook, after --", args[0])
			}

			opts.AnsibleArgs = args
			opts.Bucket.CleanCommand = s3benchCleanCommandLine(cmd)
			opts.Workload.HasSeed = cmd.Flags().Changed("seed")
			return bench.RunOnFleet(cmd.Context(), newCommandEnv(cmd, suite), opts)
		},
	}

	cmd.Flags().StringArrayVarP(&opts.InventoryPaths, "inventory", "i", nil, "Ansible inventory `PATH` (repeatable)")
	addBucketFlags(cmd, &opts.Bucket)
	addWorkloadFlags(cmd, &opts.Workload)
	addOutputFlag(cmd, &opts.Outputs, output.FormatNames(bench.FleetFormats))
	return cmd
}
