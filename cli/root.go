package cli

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/help"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/report"
	"carbonio-check/runner"
)

const rootHelp = `Run all checks on this node, or only the given subjects and checks. The report explains
why each problem matters and how to fix it. Run the command as root. Otherwise, checks
that need root have the result "unknown".

By default, a run changes no configuration and sends no mail. It connects to the
other nodes and to external hosts, such as package repositories. If you configure an S3
bucket, the run writes test objects to the bucket and then deletes them.

The exit status is 0 if no check failed, 1 if a check failed, and 2 if the run could not
start. It is 3 if a result is unknown or nothing was checked, 4 if there are warnings and
you used --fail-on warn, and 130 if the run was interrupted.

The packages install the manual in /usr/share/doc/carbonio-check. Start with README.md.
Names such as docs/troubleshooting.md refer to that directory.`

const rootExamples = `  carbonio-check all
  carbonio-check all -i inventory
  carbonio-check all -o junit=report.xml
  carbonio-check upgrade
  carbonio-check kafka --servers svc1.example.com
  carbonio-check dns hosts.syntax`

// rootOptions are the flags of the root command, which checks this node.
type rootOptions struct {
	probes observe.Options
	retry  observe.RetryOptions
	report reporting.Options
}

// newRootCommand returns the command that checks this node, with all other commands below it.
func newRootCommand(suite checks.Suite, version string) *cobra.Command {
	opts := rootOptions{retry: observe.RetryOptions{Pause: observe.DefaultRetryPause}}
	root := &cobra.Command{
		Use:               "carbonio-check {all | SUBJECT… | CHECK…}",
		Short:             "Check a Carbonio node, or the whole platform",
		Long:              rootHelp,
		Example:           rootExamples,
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: completeCheckNames(suite),
		Version:           version,
		// Keep cobra from printing errors and the usage. This program prints each error itself, as one line that names
		// the problem and suggests what was meant. Only --help prints the usage.
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE: func(cmd *cobra.Command, names []string) error {
			// With --servers, the error about the missing subject says more than the help.
			if len(names) == 0 && len(opts.probes.Servers) == 0 {
				cmd.SetOut(cmd.ErrOrStderr())
				_ = cmd.Help()
				return app.ExitCannotRun
			}
			opts.probes, names = observe.ExpandUpgrade(opts.probes, names)
			opts.probes, names = observe.ExpandOutages(opts.probes, names)
			opts.report.Invocation = describeInvocation(cmd)
			env, configErr := newConfiguredEnv(cmd, suite, &opts.probes.ConfigPaths)
			if err := rejectOutputOverInput(cmd, suite); err != nil {
				return err
			}
			return checkThisNode(cmd.Context(), env, opts, names, newJob(cmd, opts.probes.ConfigPaths, configErr))
		},
	}

	addProbeFlags(root, suite, &opts.probes)
	addServersFlags(root.Flags(), &opts.probes)
	root.Flags().IntVar(&opts.retry.MaxRetries, "retry", 0,
		"Retry failed checks up to `N` times, "+opts.retry.Pause.String()+" apart")
	root.Flags().DurationVar(&opts.retry.MaxWait, "wait", 0,
		"Retry failed checks until they pass, for at most `DURATION`")
	help.GroupFlags(root.Flags(), timingFlagGroup)
	addS3CheckFlags(root, &opts.probes.Bucket)
	addReportFlags(root, &opts.report)
	addNotifyFlag(root, &opts.report)
	addDebugFlag(root)
	root.Flags().Bool("version", false, "Print the version")
	root.SetVersionTemplate(versionLine("{{.Version}}"))
	help.SetCommonFlags(root, "inventory", "role", "config", "output", "verbose", "brief", "changes")

	root.AddCommand(
		newFleetCommand(suite),
		newObserveCommand(suite),
		newJudgeCommand(suite),
		newDiffCommand(suite),
		newHistoryCommand(suite),
		newWaiversCommand(suite),
		newNotifyTestCommand(suite),
		newTestAccountCommand(suite),
		newListCommand(suite),
		newExplainCommand(suite),
		newS3benchCommand(suite),
		newDemoCommand(suite),
		newFleetRequestCommand(suite),
		newListenCommand(suite),
		newVersionCommand(),
	)
	addCompletionCommand(root)
	addHelp(root, suite)
	rejectEmptyValues(root)
	explainUsageErrors(root)
	return root
}

// validate returns the first error in the options.
func (o rootOptions) validate() error {
	if o.report.HasFormat("playbook") && !o.probes.HasInventory() {
		// The output format "playbook" needs an inventory. Report that now, not after a run that may take minutes.
		return report.ErrNoInventory
	}

	var retryErr error
	if o.retry.MaxRetries < 0 || o.retry.MaxWait < 0 {
		retryErr = reporting.ErrNegativeRepeat
	}
	return cmp.Or(o.report.Validate(), retryErr, o.probes.Validate())
}

// allowsLazyGuards reports whether the guard probes may wait until a problem is found. A bundle needs them, because it
// may be judged again, and a deadline may leave no time for them. Beside retries or all checks, their cost is negligible.
func (o rootOptions) allowsLazyGuards(selection runner.Selection) bool {
	return o.report.BundlePath == "" && o.probes.Deadline == 0 && !o.retry.IsEnabled() && !selection.IsAll()
}

// checkThisNode runs the named modules and checks on this machine, judges the observations, and writes the report.
func checkThisNode(ctx context.Context, env app.Env, opts rootOptions, names []string, job reporting.Job) error {
	if err := opts.validate(); err != nil {
		return err
	}
	opts.report.Invocation.Machine = observe.IdentifyMachine(env, opts.probes)
	opts.report.Invocation.Servers = strings.Join(opts.probes.Servers, ",")
	opts.report.Kind = opts.probes.Kind
	opts.probes.IsScheduled = opts.report.ShowsChanges()

	roundTrips := observe.NewRoundTrips(env, opts.probes, opts.report.StateDir, names)
	opts.probes.RoundTrips, opts.retry.RoundTrips = roundTrips, roundTrips

	job.Deadline, job.RoundTrips = opts.probes.Deadline, roundTrips
	job.Look = func(ctx context.Context, timeLimit time.Duration) (reporting.Outcome, error) {
		opts.probes.Deadline = timeLimit
		return observeAndJudge(ctx, env, opts, names)
	}
	return reporting.PublishAndNotify(ctx, env, opts.report, job)
}

func observeAndJudge(ctx context.Context, env app.Env, opts rootOptions, names []string) (reporting.Outcome, error) {
	ctx, cancel := app.WithDeadline(ctx, opts.probes.Deadline)
	defer cancel()
	observer, err := observe.NewObserver(ctx, env, opts.probes, names)
	if err != nil {
		return reporting.Outcome{}, err
	}

	merger := records.NewMerger(opts.report.Pseudonymise)
	build := func(record runner.MergedRun) report.Report {
		return reporting.Build(env.Suite, record, opts.probes.ConfigPaths, opts.report)
	}

	if opts.allowsLazyGuards(observer.Selection) {
		result, err := observer.ReportWithLazyGuards(ctx, merger, build)
		return reporting.Outcome{Report: result}, err
	}

	node := observer.Observe(ctx, observer.Selection)
	record, err := observe.Retry(ctx, env, opts.retry, merger, node, observer.Observe)
	if err != nil {
		return reporting.Outcome{}, err
	}
	return reporting.Outcome{Report: build(record), Nodes: record.Nodes()}, nil
}
