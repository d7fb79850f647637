package main

import (
	"strings"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/bench"
	"carbonio-check/internal/cli/output"
	"carbonio-check/s3bench"
)

const s3benchHelp = `Measure a bucket of the object storage: the throughput, and the times to the
first and to the last byte, with an increasing number of threads. Reads are judged
by the manual's limits for primary storage: 100 MB/s, 50 ms, and both stable.

Every object is written below carbonio-check/<random run>/ and deleted again, even
after Ctrl-C; nothing else in the bucket is touched. No more than --bytes is
written. A bucket with object lock is refused.

The bucket is taken from the s3: list of the configuration, or from --endpoint and
--bucket. The keys are taken from where the configuration says, from
AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from files; never from the command
line.

Exit status: 0 within the limits, or nothing to judge; 1 not within the limits;
2 could not measure or clean up; 3 too little was measured to judge;
130 interrupted.`

const s3benchExamples = `  carbonio-check s3bench -c config.yaml
  carbonio-check s3bench -c config.yaml --bucket carbonio-ha -o tty -o html=bench.html
  carbonio-check s3bench --endpoint https://s3.example.com --bucket test --workload mail
  carbonio-check s3bench clean -c config.yaml      what a killed run left behind
  carbonio-check diff before.json after.json`

func newS3benchCommand(suite checks.Suite) *cobra.Command {
	var opts bench.Options
	cmd := &cobra.Command{
		Use:     "s3bench",
		Short:   "Measure the object storage",
		Long:    s3benchHelp,
		Example: s3benchExamples,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			opts.Bucket.CleanCommand = s3benchCleanCommandLine(cmd)
			opts.Workload.HasSeed = cmd.Flags().Changed("seed")
			return bench.Run(cmd.Context(), newCommandEnv(cmd, suite), opts)
		},
	}

	addBucketFlags(cmd, &opts.Bucket)
	addWorkloadFlags(cmd, &opts.Workload)
	cmd.Flags().DurationVar(&opts.Deadline, "deadline", 0,
		"how long the whole run may take, including cleanup (default: a minute, and twice what its steps take)")
	addFleetNodeFlags(cmd, &opts.FleetNode)
	addOutputFlag(cmd, &opts.Outputs, output.FormatNames(bench.ResultFormats))

	cmd.AddCommand(newS3benchCleanCommand(suite))
	return cmd
}

// addBucketFlags adds the flags that select the bucket. The list bucketFlagNames must name each of them.
func addBucketFlags(cmd *cobra.Command, opts *bench.BucketOptions) {
	flags := cmd.Flags()
	flags.SortFlags = false

	flags.StringVarP(&opts.ConfigPath, "config", "c", "", "YAML `FILE` with buckets and policy thresholds")
	flags.StringVar(&opts.Bucket.Bucket, "bucket", "", "`NAME` of the bucket; needed if the configuration has several")
	flags.StringVar(&opts.Bucket.Endpoint, "endpoint", "", "`URL` of the object storage, instead of the configuration's")
	flags.StringVar(&opts.Bucket.Region, "region", "", "region of the bucket (default: as the server reports it)")
	flags.BoolVar(&opts.Bucket.PathStyle, "path-style", false, "endpoint/bucket/key, not bucket.endpoint/key")
	flags.StringVar(&opts.Bucket.CAFile, "ca-file", "", "PEM `FILE` of a CA to trust, in addition to the system's")

	flags.StringVar(&opts.AccessKeyPath, "access-key-file", "",
		"`FILE` with the access key (default: $AWS_ACCESS_KEY_ID)")
	flags.StringVar(&opts.SecretKeyPath, "secret-key-file", "",
		"`FILE` with the secret key (default: $AWS_SECRET_ACCESS_KEY)")
}

// addWorkloadFlags adds the flags that define the benchmark's load.
func addWorkloadFlags(cmd *cobra.Command, opts *bench.WorkloadOptions) {
	flags := cmd.Flags()

	flags.StringVar(&opts.Config.Workload, "workload", s3bench.WorkloadLadder, "`NAME`: "+strings.Join(s3bench.Workloads, ", "))
	completeFlagValues(cmd, "workload", s3bench.Workloads...)

	flags.StringSliceVar(&opts.ObjectSizes, "sizes", nil, "sizes of the objects (default: 64KiB,1MiB,4MiB)")
	flags.IntSliceVar(&opts.Config.Threads, "threads", []int{2, 4, 6}, "how many requests at once, step by step")
	flags.DurationVar(&opts.Config.Duration, "duration", s3bench.DefaultStepDuration,
		"how long one step may take; it ends when its rate has settled")
	flags.Int64Var(&opts.Config.Objects, "objects", s3bench.DefaultMaxObjects, "how many requests one step may make")
	flags.StringVar(&opts.MaxBytes, "bytes", "4GiB", "how much may be written in total")
	flags.Uint64Var(&opts.Config.Seed, "seed", 0, "seed of the random content (default: a new one each time)")
	flags.BoolVar(&opts.Config.AllowObjectLock, "allow-object-lock", false,
		"write into a bucket with object lock, even if the objects cannot be deleted")
}

// addFleetNodeFlags adds the hidden flags with which the playbook of fleet s3bench runs the benchmark on a node.
func addFleetNodeFlags(cmd *cobra.Command, opts *bench.FleetNodeOptions) {
	flags := cmd.Flags()
	flags.BoolVar(&opts.Enabled, "brief", false, "read from standard input what carbonio-check fleet s3bench sends")
	flags.StringVar(&opts.NodeName, "as", "", "`NAME` of this node in the inventory")
	flags.Float64Var(&opts.StartUnix, "begin", 0, "when all begin, in seconds since 1970")
	flags.Float64Var(&opts.ControlNodeUnix, "now", 0, "what time it is on the control node, in seconds since 1970")

	hideFlags(cmd, "brief", "as", "begin", "now")
}
