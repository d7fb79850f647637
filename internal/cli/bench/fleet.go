package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"carbonio-check/checks/s3"
	"carbonio-check/fleet"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/fleetrun"
	"carbonio-check/internal/cli/output"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
	"carbonio-check/s3bench"
	"carbonio-check/s3bench/store"
)

// maxNodeResultBytes limits the size of the benchmark result that one node sends.
const maxNodeResultBytes = 4 << 20

// FleetFormats are the output formats of a benchmark on several nodes.
var FleetFormats = []output.Format[s3bench.MultiNodeResult]{
	{Name: "tty", Render: s3bench.WriteMultiNodeTTY},
	output.PlainFormat("json", func(w io.Writer, result s3bench.MultiNodeResult) error { return s3bench.WriteJSON(w, result) }),
}

// FleetOptions are the flags of carbonio-check fleet s3bench.
type FleetOptions struct {
	InventoryPaths []string
	Bucket         BucketOptions
	Workload       WorkloadOptions
	// Outputs holds the values of --output, each of the form FORMAT or FORMAT=FILE.
	Outputs []string
	// AnsibleArgs are the arguments after --, which are passed to ansible-playbook.
	AnsibleArgs []string
}

// RunOnFleet measures the bucket from each mailstore in turn, then from all at once, and writes the result.
// If the verdict calls for a non-zero exit status, RunOnFleet returns that status as an [app.ExitStatus].
func RunOnFleet(ctx context.Context, env app.Env, opts FleetOptions) error {
	destinations, err := output.Open(FleetFormats, opts.Outputs, env.Stdout)
	if err != nil {
		return err
	}
	defer destinations.Close()

	workload, err := parseWorkload(opts.Workload)
	if err != nil {
		return err
	}
	bucket, loaded, err := selectBucket(env.Suite, opts.Bucket)
	if err != nil {
		return err
	}

	request, err := newBenchmarkRequest(env, opts.InventoryPaths, bucket, loaded)
	if err != nil {
		return err
	}

	workDir, release, err := fleetrun.AcquireWorkDir()
	if err != nil {
		return err
	}
	defer release()

	play := newBenchmarkPlay(opts, request, workload)
	if play.Nodes == 0 {
		return fmt.Errorf("%s has no mailstore, because the group %s is empty", request.Inventory.File, platform.ComponentMailstore)
	}

	fmt.Fprintf(env.Stderr, "writing at most %s per run below %s in %s, in two runs on %s; "+
		"the test objects are deleted afterward\n",
		s3bench.FormatSize(workload.Bytes), store.RootPrefix, bucket, english.List(play.Hosts))
	outcome, err := fleetrun.RunPlay(ctx, env, play, workDir)
	if err != nil {
		return err
	}
	env.Warn(fleetrun.LeftoverNotes(outcome, request.RunID)...)
	if ctx.Err() != nil {
		return app.ExitInterrupted
	}

	result := s3bench.NewMultiNodeResult(readNodeResults(outcome, opts.Bucket.CleanCommand), s3.BenchmarkLimits(loaded.Scope()))
	if err := destinations.Write(result); err != nil {
		return err
	}
	return exitErrorForVerdict(result.Verdict)
}

// newBenchmarkRequest returns a fleet request with the bucket and its keys, and no other configuration.
func newBenchmarkRequest(
	env app.Env, inventoryPaths []string, bucket platform.Bucket, loaded config.Config,
) (*fleetproto.Request, error) {
	request, err := fleetproto.NewRequest(env.Suite, env.Version, inventoryPaths, nil)
	if err != nil {
		return nil, err
	}

	request.Bucket = bucket
	request.Secrets = fleetproto.ResolveSecrets(loaded, bucket.AccessKey, bucket.SecretKey)
	for _, secret := range request.Secrets {
		if secret.Error != "" {
			return nil, errors.New(secret.Error)
		}
	}
	return request, nil
}

// newBenchmarkPlay returns the description of an ansible-playbook run that benchmarks the bucket from every mailstore
// in the request's inventory. In a list of names, any node may be a mailstore.
func newBenchmarkPlay(opts FleetOptions, request *fleetproto.Request, workload s3bench.Config) fleet.Play {
	topology := request.Inventory.Topology()
	mailstores := topology.NodesWith(platform.ComponentMailstore)
	if topology.HostList != nil {
		mailstores = topology.Nodes
	}

	return fleet.Play{
		Playbook:   fleet.PlaybookBenchmark,
		Inventory:  opts.InventoryPaths,
		Hosts:      xslices.Map(mailstores, func(node platform.Node) string { return node.Name }),
		Program:    request.Program.Path,
		ID:         request.RunID,
		Brief:      request,
		Options:    workloadArgs(workload.WithDefaults()),
		Time:       2*workload.MaxRunTime() + fleetrun.DefaultDeadline,
		Nodes:      len(mailstores),
		Ansible:    opts.AnsibleArgs,
		SearchPath: machine.InheritedSearchPath(),
	}
}

// workloadArgs returns the flags with which the nodes run carbonio-check s3bench.
func workloadArgs(workload s3bench.Config) []string {
	args := []string{
		"--workload=" + workload.Workload,
		"--threads=" + joinNumbers(workload.Threads),
		"--duration=" + workload.Duration.String(),
		fmt.Sprintf("--objects=%d", workload.Objects),
		fmt.Sprintf("--bytes=%d", workload.Bytes),
		fmt.Sprintf("--seed=%d", workload.Seed),
	}

	if len(workload.Sizes) > 0 {
		args = append(args, "--sizes="+joinNumbers(workload.Sizes))
	}
	if workload.AllowObjectLock {
		args = append(args, "--allow-object-lock")
	}
	return args
}

// joinNumbers returns the numbers separated by commas.
func joinNumbers[T int | int64](numbers []T) string {
	return strings.Join(xslices.Map(numbers, func(number T) string { return fmt.Sprint(number) }), ",")
}

// readNodeResults returns the measurements of each node, or the reason why the node has none.
func readNodeResults(outcome fleet.Outcome, cleanCommand string) []s3bench.NodeResults {
	var shares []s3bench.NodeResults
	for host, failure := range outcome.Failed {
		shares = append(shares, s3bench.NodeResults{Node: host, Failed: failure.Why})
	}

	for host, path := range outcome.Files {
		if _, hasFailed := outcome.Failed[host]; hasFailed {
			continue
		}

		alone, aloneErr := readNodeResult(host, path+fleet.SoloBenchmarkFileSuffix, cleanCommand)
		together, togetherErr := readNodeResult(host, path, cleanCommand)

		share := s3bench.NodeResults{Node: host, Alone: alone, Together: together}
		if err := errors.Join(aloneErr, togetherErr); err != nil {
			share.Failed = err.Error()
		}
		shares = append(shares, share)
	}
	return shares
}

// readNodeResult returns the benchmark result in the file at path, which must be from host.
// It replaces the node's command for removing leftovers with cleanCommand, because the user pastes that command
// on the control node.
func readNodeResult(host, path, cleanCommand string) (*s3bench.Result, error) {
	content, err := text.ReadFile(path, maxNodeResultBytes)
	if err != nil {
		return nil, err
	}

	result, err := s3bench.ParseResult([]byte(text.DecodeToUTF8(content)))
	if err != nil {
		return nil, fmt.Errorf("the node's output is not a benchmark result: %w", err)
	}
	if !strings.EqualFold(result.Node, host) {
		return nil, errors.New("the node's output is from another node")
	}

	result.Remove = ""
	if len(result.Left) > 0 {
		result.Remove = cleanCommand
	}
	return &result, nil
}
