package main

import (
	"strings"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/bench"
	"carbonio-check/internal/cli/output"
	"carbonio-check/s3bench"
)

const s3benchHelp = `Measure the speed of an S3 bucket with an increasing number of threads. Reads
must meet Carbonio's limits for primary storage: at least 100 MB/s and less than
50 ms to the first byte, and both must be stable. Slow writes cause a warning.

Each step ends as soon as its result is clear, so a run usually takes less than
a minute. For more precise figures, set --duration or --bytes. Each step then
runs until its rate has settled or it reaches a limit.

Test objects are written below carbonio-check/<random ID>/ and are deleted
afterward, even after Ctrl-C. Nothing else in the bucket is changed. A bucket
with object lock is refused.

The bucket comes from the s3 list in the configuration, or from --endpoint and
--bucket. With --endpoint, the keys are read from key files, or from
AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.

Exit status:
  0    the limits are met, or the workload has no limits
  1    a limit is not met
  2    the benchmark or its cleanup could not run
  3    too little was measured for a verdict
  130  interrupted`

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
			opts.Bucket.CleanCommand = s3benchCleanCommandLine(cmd)
			opts.Workload.HasSeed = cmd.Flags().Changed("seed")
			opts.Quick = !cmd.Flags().Changed("duration") && !cmd.Flags().Changed("bytes")
			return bench.Run(cmd.Context(), newCommandEnv(cmd, suite), opts)
		},
	}

	addBucketFlags(cmd, &opts.Bucket)
	addWorkloadFlags(cmd, &opts.Workload)
	cmd.Flags().DurationVar(&opts.Deadline, "deadline", 0,
		"time limit for the whole run, including cleanup (default: twice the planned time plus 1m)")
	cmd.Flags().BoolVarP(&opts.Verbose, "verbose", "v", false, "show the percentiles of each step")
	addFleetNodeFlags(cmd, &opts.FleetNode)
	addOutputFlag(cmd, &opts.Outputs, output.FormatNames(bench.ResultFormats))

	cmd.AddCommand(newS3benchCleanCommand(suite))
	return cmd
}

// addBucketFlags adds the flags that select the bucket. The list bucketFlagNames must name each of them.
func addBucketFlags(cmd *cobra.Command, opts *bench.BucketOptions) {
	flags := cmd.Flags()
	flags.SortFlags = false

	flags.StringVarP(&opts.ConfigPath, "config", "c", "", "read buckets and limits from this YAML `FILE`")
	flags.StringVar(&opts.Bucket.Bucket, "bucket", "", "bucket `NAME`; required if the configuration lists several")
	flags.StringVar(&opts.Bucket.Endpoint, "endpoint", "", "use the object storage at this `URL` instead of a configured one")
	flags.StringVar(&opts.Bucket.Region, "region", "", "bucket region (default: the region that the server reports)")
	flags.BoolVar(&opts.Bucket.PathStyle, "path-style", false, "put the bucket name in the URL path instead of the hostname")
	flags.StringVar(&opts.Bucket.CAFile, "ca-file", "", "also trust the CA certificate in this PEM `FILE`")

	flags.StringVar(&opts.AccessKeyPath, "access-key-file", "",
		"read the access key from `FILE` (default: $AWS_ACCESS_KEY_ID)")
	flags.StringVar(&opts.SecretKeyPath, "secret-key-file", "",
		"read the secret key from `FILE` (default: $AWS_SECRET_ACCESS_KEY)")
}

// addWorkloadFlags adds the flags that define the benchmark's load.
func addWorkloadFlags(cmd *cobra.Command, opts *bench.WorkloadOptions) {
	flags := cmd.Flags()

	flags.StringVar(&opts.Config.Workload, "workload", s3bench.WorkloadLadder, "workload `NAME`, one of "+strings.Join(s3bench.Workloads, ", "))
	completeFlagValues(cmd, "workload", s3bench.Workloads...)

	flags.StringSliceVar(&opts.ObjectSizes, "sizes", nil, "object sizes (default: 64KiB,1MiB,4MiB)")
	flags.IntSliceVar(&opts.Config.Threads, "threads", []int{2, 4, 6}, "numbers of parallel requests, one for each step")
	flags.DurationVar(&opts.Config.Duration, "duration", s3bench.DefaultStepDuration,
		"time limit for each step; a step ends earlier if its rate has settled")
	flags.Int64Var(&opts.Config.Objects, "objects", s3bench.DefaultMaxObjects, "maximum number of requests in each step")
	flags.StringVar(&opts.MaxBytes, "bytes", "4GiB", "maximum amount of data to write")
	flags.Uint64Var(&opts.Config.Seed, "seed", 0, "seed for the random content (default: a new seed for each run)")
	flags.BoolVar(&opts.Config.AllowObjectLock, "allow-object-lock", false,
		"write to a bucket with object lock, even if the objects cannot be deleted")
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
