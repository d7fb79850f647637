package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/fixtures/demo"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

// demoProbeTimeout is the default of --timeout in the demo. The demo's servers run in this process,
// so only a server that is meant to be unresponsive takes this long.
const demoProbeTimeout = 2 * time.Second

// errNoStateForSimulation keeps invented problems out of this machine's history.
var errNoStateForSimulation = errors.New("simulated runs are not kept in " + defaultStateDir + ", so --changes needs --state DIR")

// demoOptions are the flags of carbonio-check demo.
type demoOptions struct {
	platform demo.Options
	release  string
	timeout  time.Duration
	report   reporting.Options
}

func newDemoCommand(suite checks.Suite) *cobra.Command {
	var opts demoOptions
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Show a sample report from a simulated platform",
		Long: `Check a simulated high-availability platform of 15 nodes, or a single server.
By default, it is healthy and Carbonio is not installed yet. All of its services
run inside this process, so the demo contacts no other machine.`,
		Example: `  carbonio-check demo
  carbonio-check demo --single --installed --broken
  carbonio-check demo --broken
  carbonio-check demo --installed
  carbonio-check demo --installed --broken
  carbonio-check demo --installed --release 26.3
  carbonio-check demo --upgrade`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return checkDemoPlatform(cmd.Context(), newCommandEnv(cmd, suite), opts)
		},
	}

	flags := cmd.Flags()
	flags.SortFlags = false
	flags.BoolVar(&opts.platform.Single, "single", false, "Simulate a single server instead of 15 nodes")
	flags.BoolVar(&opts.platform.Broken, "broken", false, "Simulate problems")
	flags.BoolVar(&opts.platform.Installed, "installed", false, "Simulate an installed platform with running clusters")
	flags.BoolVar(&opts.platform.Upgrade, "upgrade", false, "Simulate an installed platform before an upgrade")
	flags.StringVar(&opts.release, "release", "",
		"Simulate Carbonio `RELEASE`, "+demo.Releases[0].String()+" or later. Default: the newest, or with --upgrade the one before it")
	addTimeoutFlag(cmd, &opts.timeout, demoProbeTimeout)
	help.GroupFlags(flags, "Simulation")
	addReportFlags(cmd, &opts.report)
	opts.report.StateDir = ""
	flags.Lookup("state").Usage += ". There is no default, because the runs are simulated"
	addDebugFlag(cmd)
	return cmd
}

// checkDemoPlatform starts the simulated platform, probes it from all of its nodes, and writes the report.
func checkDemoPlatform(ctx context.Context, env app.Env, opts demoOptions) error {
	if err := cmp.Or(opts.report.Validate(), observe.ValidateTimeLimits(opts.timeout)); err != nil {
		return err
	}
	if opts.report.ShowsChanges() && opts.report.StateDir == "" {
		return errNoStateForSimulation
	}
	publisher, err := reporting.NewPublisher(env, opts.report)
	if err != nil {
		return err
	}
	defer publisher.Close()

	opts.platform.Installed = opts.platform.Installed || opts.platform.Upgrade
	if opts.release != "" {
		if opts.platform.Release, err = demo.ParseRelease(opts.release); err != nil {
			return fmt.Errorf("--release: %w", err)
		}
	}

	progress, stopProgress := env.StartProgress()
	defer stopProgress()
	if progress != nil {
		// The label never ends, so that the line also stays while the nodes start, and while their data is judged.
		progress.Start(0)
		progress.Began("the simulated nodes")
	}

	runOptions := runner.Options{Timeout: opts.timeout, Tool: env.Version, Progress: progress}
	record, err := demo.Observe(ctx, env.Suite, opts.platform, runOptions)
	if err != nil {
		return err
	}
	if record, err = markAsSimulated(record, opts.report.Pseudonymise); err != nil {
		return err
	}
	result := reporting.Build(env.Suite, record, nil, opts.report)

	stopProgress()
	return publisher.Publish(result, record.Nodes())
}

// markAsSimulated returns the run with a mark in the observations of each node, which stays with them in a bundle.
func markAsSimulated(record runner.MergedRun, pseudonymise bool) (runner.MergedRun, error) {
	nodes := record.Nodes()
	for node := range xslices.Pointers(nodes) {
		node.Run.Simulated = true
	}

	marked, err := records.NewMerger(pseudonymise).Merge(nodes)
	marked.Scope.Settings = record.Scope.Settings
	return marked, err
}
