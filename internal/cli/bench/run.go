// Package bench implements the commands around package s3bench, which measures an object storage:
// [Run] is carbonio-check s3bench, [RunOnFleet] is fleet s3bench, and [Clean] is s3bench clean.
// It selects the bucket, parses the flags, shows progress, and turns the verdict into an exit status.
package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/s3"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/cli/output"
	"carbonio-check/internal/probe/s3host"
	"carbonio-check/internal/words/english"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/s3bench"
	"carbonio-check/s3bench/store"
)

// ResultFormats are the output formats of a benchmark on one node.
var ResultFormats = []output.Format[s3bench.Result]{
	{Name: "tty", Render: s3bench.WriteTTY},
	output.PlainFormat("json", func(w io.Writer, result s3bench.Result) error { return s3bench.WriteJSON(w, result) }),
	output.PlainFormat("csv", s3bench.WriteCSV),
	output.PlainFormat("html", s3bench.WriteHTML),
}

// Options are the flags of carbonio-check s3bench.
type Options struct {
	Bucket   BucketOptions
	Workload WorkloadOptions
	// Deadline limits the whole run, including the cleanup. Zero leaves the limit to package s3bench.
	Deadline time.Duration
	// Outputs holds the values of --output, each of the form FORMAT or FORMAT=FILE.
	Outputs []string
	// Quick ends each step as soon as the verdict allows. It is set unless --duration or --bytes was given.
	Quick bool
	// Verbose adds the percentiles to the terminal report.
	Verbose   bool
	FleetNode FleetNodeOptions
}

// Run measures the bucket from this machine and writes the result.
// If the verdict calls for a non-zero exit status, Run returns that status as an [app.ExitStatus].
func Run(ctx context.Context, env app.Env, opts Options) error {
	destinations, err := output.Open(ResultFormats, opts.Outputs, env.Stdout)
	if err != nil {
		return err
	}
	defer destinations.Close()
	if opts.Verbose {
		destinations.SetVerbose()
	}

	workload, err := parseWorkload(opts.Workload)
	if opts.Deadline < 0 {
		err = errors.New("--deadline cannot be negative")
	}

	var request *fleetproto.Request
	var requestErr error
	if opts.FleetNode.Enabled {
		// On a fleet node, discard notices, because the control node would show them as part of the node's error.
		env.Stderr = io.Discard
		request, requestErr = fleetproto.ReadRequest(env.Stdin)
		workload.Begin = opts.FleetNode.localStartTime()
	}
	if err := errors.Join(err, requestErr); err != nil {
		return err
	}

	bucket, loaded, err := bucketFromRequestOrFlags(env.Suite, opts.Bucket, request)
	if err != nil {
		return err
	}
	env.Warn(loaded.Notes...)

	access, err := newBucketAccess(ctx, bucket, loaded, request)
	if err != nil {
		return err
	}
	client, err := access.open()
	if err != nil {
		return err
	}
	defer client.Close()

	limits := s3.BenchmarkLimits(loaded.Scope())
	if opts.Quick {
		workload.DecideBy = &limits
	}

	fmt.Fprintf(env.Stderr, "writing at most %s below %s in %s\nthe test objects are deleted afterward\n",
		s3bench.FormatSize(workload.Bytes), store.RootPrefix, bucket)

	// The deadline covers the explanation too. That writes test objects, so it is left out if some could not be deleted.
	explainCtx, cancel := app.WithDeadline(ctx, opts.Deadline)
	defer cancel()

	result, err := measureWithProgress(ctx, env, opts, client, workload)
	if err != nil && len(result.Left) == 0 {
		err = access.explainFailedStart(explainCtx, env.Suite, err)
	}
	if err != nil {
		return err
	}

	if note := s3host.ExplainStyle(access.bucket); note != "" {
		result.Notes = append(result.Notes, note)
	}
	result.ApplyLimits(limits)
	if err := destinations.Write(result); err != nil {
		return err
	}
	return exitErrorForResult(result)
}

// bucketFromRequestOrFlags returns the bucket and the configuration of the fleet request.
// If request is nil, it returns those that the flags select.
func bucketFromRequestOrFlags(
	suite checks.Suite, opts BucketOptions, request *fleetproto.Request,
) (platform.Bucket, config.Config, error) {
	if request == nil {
		return selectBucket(suite, opts)
	}

	loaded, err := request.Config.Decode(suite)
	return request.Bucket, loaded, err
}

// measureWithProgress runs the benchmark, shows its progress on a terminal, and returns the result before it is judged.
func measureWithProgress(
	ctx context.Context, env app.Env, opts Options, client *store.Store, workload s3bench.Config,
) (s3bench.Result, error) {
	showProgress, stopProgress := startProgress(env)
	stopWatchingInterrupt := context.AfterFunc(ctx, func() {
		stopProgress()
		fmt.Fprintln(env.Stderr, "interrupted; deleting the test objects")
	})

	runCtx, cancel := app.WithDeadline(ctx, opts.Deadline)
	defer cancel()
	result, err := s3bench.Run(runCtx, client, workload, showProgress)
	stopWatchingInterrupt()
	stopProgress()

	if len(result.Left) > 0 {
		result.Remove = opts.Bucket.CleanCommand
		if err != nil {
			err = fmt.Errorf("%w; to clean up, run: %s", err, result.Remove)
		}
	}
	if err != nil && ctx.Err() != nil {
		fmt.Fprintf(env.Stderr, "carbonio-check: %v\n", err)
		return result, app.ExitInterrupted
	}

	result.Tool = env.Version
	result.Node = opts.FleetNode.NodeName
	if result.Node == "" {
		result.Node = localHostname(context.WithoutCancel(ctx))
	}
	return result, err
}

// localHostname returns this machine's full hostname, or "" on a system that cannot be probed.
func localHostname(ctx context.Context) string {
	host, err := machine.Local("/", 0)
	if err != nil {
		return ""
	}
	return observe.FullHostname(ctx, host)
}

// exitErrorForResult returns the error with which the command ends, or nil if the benchmark passed and cleaned up.
func exitErrorForResult(result s3bench.Result) error {
	switch {
	case result.Interrupted:
		return app.ExitInterrupted
	case len(result.Left) > 0:
		return fmt.Errorf("%s could not be deleted; to clean up, run: %s",
			english.Count(len(result.Left), "object"), result.Remove)
	}
	return exitErrorForVerdict(result.Verdict)
}

// exitErrorForVerdict returns the non-zero exit status for a benchmark's verdict, or nil if the verdict is good.
func exitErrorForVerdict(verdict string) error {
	switch verdict {
	case s3bench.VerdictBelowPolicy:
		return app.ExitFailed
	case s3bench.VerdictUndetermined:
		return app.ExitUndetermined
	}
	return nil
}
