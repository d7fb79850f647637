package cli

import (
	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/bench"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/output"
	"carbonio-check/s3bench"
)

const s3benchHelp = `Measure the speed of an S3 bucket. Carbonio requires primary storage to deliver at
least 100 MB/s, with a time to first byte below 50 ms. Both values must be stable.
Slow writes cause a warning. The result shows each of these values as a bar against
its limit, and ends with the verdict, such as FAST ENOUGH or TOO SLOW.

The benchmark runs in steps, each with a different object size or number of threads.
A step ends as soon as it is clear whether the requirements are met, so a run usually
takes less than a minute. For more precise figures, set --duration or --bytes. Each
step then runs until the speed is stable, or until the time or data limit is reached.

The benchmark writes its test objects below carbonio-check/<random ID>/ and deletes
them afterward, even if you press Ctrl-C. It changes nothing else in the bucket. It
does not run on a bucket with object lock, unless you use --allow-object-lock.

Specify the bucket in the s3 section of the configuration file, or with --endpoint and
--bucket. With --endpoint, the access keys are read from the key files, or from the
variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.

The exit status is 0 if the requirements are met or none apply to the workload, and 1
if a requirement is not met. It is 2 if the benchmark or its cleanup could not run, 3
if there is not enough data for a result, and 130 if the run was interrupted.`

const s3benchExamples = `  carbonio-check s3bench -c config.yaml
  carbonio-check s3bench -c config.yaml --bucket carbonio-ha -o tty -o html=bench.html
  carbonio-check s3bench --endpoint https://s3.example.com --bucket test --workload mail
  carbonio-check s3bench clean -c config.yaml
  carbonio-check diff before.json after.json`

func newS3benchCommand(suite checks.Suite) *cobra.Command {
	var opts bench.Options
	cmd := &cobra.Command{
		Use:     "s3bench",
		Short:   "Measure the speed of the S3 object storage",
		Long:    s3benchHelp,
		Example: s3benchExamples,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			opts.Workload.HasSeed = cmd.Flags().Changed("seed")
			opts.Quick = !cmd.Flags().Changed("duration") && !cmd.Flags().Changed("bytes")
			opts.Bucket.CleanCommand = s3benchCleanCommandLine(cmd)
			if opts.FleetNode.Enabled {
				// The configuration comes from the control node.
				return bench.Run(cmd.Context(), newCommandEnv(cmd, suite), opts)
			}

			env, err := newConfiguredEnv(cmd, suite, &opts.Bucket.ConfigPaths)
			if err != nil {
				return err
			}
			if err := rejectOutputOverInput(cmd, suite); err != nil {
				return err
			}
			return bench.Run(cmd.Context(), env, opts)
		},
	}

	addBucketFlags(cmd, &opts.Bucket)
	addWorkloadFlags(cmd, &opts.Workload)
	cmd.Flags().DurationVar(&opts.Deadline, "deadline", 0,
		"Stop the whole run, including the cleanup, after `DURATION`. Default: twice the maximum duration of all steps, plus one minute")
	cmd.Flags().BoolVarP(&opts.Verbose, "verbose", "v", false, "Also show the latency percentiles of each step")
	addFleetNodeFlags(cmd, &opts.FleetNode)
	addOutputFlag(cmd, &opts.Outputs, output.FormatNames(bench.ResultFormats))
	help.SetCommonFlags(cmd, "endpoint", "bucket", "config", "output")

	cmd.AddCommand(newS3benchCleanCommand(suite))
	return cmd
}

// addBucketFlags adds the flags that select the bucket. The list bucketFlagNames must name each of them.
func addBucketFlags(cmd *cobra.Command, opts *bench.BucketOptions) {
	flags := cmd.Flags()
	flags.SortFlags = false

	addSystemConfigFlag(cmd, &opts.ConfigPaths)
	addNoConfigFlag(cmd)
	defineBucketFlags(flags, &opts.Flags, "Use the bucket `NAME`. This flag is required if the configuration lists more than one bucket")
}

// addWorkloadFlags adds the flags that define the benchmark's load.
func addWorkloadFlags(cmd *cobra.Command, opts *bench.WorkloadOptions) {
	flags := cmd.Flags()

	flags.StringVar(&opts.Config.Workload, "workload", s3bench.WorkloadLadder,
		"Run the test `NAME`: "+`"ladder" (fixed object sizes with an increasing number of threads), "mail" (simulated mail traffic), `+
			`"multipart" (multipart uploads) or "list" (object listings)`)
	setFlagChoices(cmd, "workload", s3bench.Workloads...)

	flags.StringSliceVar(&opts.ObjectSizes, "sizes", nil,
		"Test the object sizes in the comma-separated `LIST`. Default: 64KiB,1MiB,4MiB")
	flags.IntSliceVar(&opts.Config.Threads, "threads", []int{2, 4, 6},
		"Run one step for each thread count in the comma-separated `LIST`")
	flags.DurationVar(&opts.Config.Duration, "duration", s3bench.DefaultStepDuration,
		"Run each step for at most `DURATION`. A step ends earlier if the measured speed is stable")
	flags.Int64Var(&opts.Config.Objects, "objects", s3bench.DefaultMaxObjects, "Send at most `N` requests in each step")
	flags.StringVar(&opts.MaxBytes, "bytes", "4GiB", "Write at most `SIZE` of data")
	flags.Uint64Var(&opts.Config.Seed, "seed", 0,
		"Generate the random test data from the seed `N`. Default: a new seed for each run")
	flags.BoolVar(&opts.Config.AllowObjectLock, "allow-object-lock", false,
		"Write to a bucket with object lock, even if the test objects cannot be deleted")
}

// addFleetNodeFlags adds the hidden flags with which the playbook of fleet s3bench runs the benchmark on a node.
func addFleetNodeFlags(cmd *cobra.Command, opts *bench.FleetNodeOptions) {
	flags := cmd.Flags()
	flags.BoolVar(&opts.Enabled, "brief", false, "read the request of fleet s3bench from standard input")
	flags.StringVar(&opts.NodeName, "as", "", "`NAME` of this node in the inventory")
	flags.Float64Var(&opts.StartUnix, "begin", 0, "start time for all nodes, in seconds since 1970")
	flags.Float64Var(&opts.ControlNodeUnix, "now", 0, "current time on the control node, in seconds since 1970")

	hideFlags(cmd, "brief", "as", "begin", "now")
}
