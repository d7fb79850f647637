package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/buildinfo"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/platform"
	"carbonio-check/report"
)

const rootHelp = `carbonio-check checks a Carbonio node, or the whole platform: it reports what is
wrong, why it matters, and the command that fixes it.
It changes nothing, except that it writes objects of its own to a bucket that you
configure, and removes them again.`

const rootExamples = `  carbonio-check all                        every subject, on this node
  carbonio-check all -i inventory           … knowing the whole platform
  carbonio-check fleet -i inventory         from all nodes at once, through Ansible
  carbonio-check dns hosts.syntax           only these subjects or checks
  carbonio-check all -o junit=report.xml    for a CI server
  carbonio-check observe all > node.json    look only; judge later, or elsewhere
  carbonio-check judge node1.json node2.json
  carbonio-check explain hosts.syntax       why, and how to fix it

Exit status: 0 nothing failed, 1 something failed, 2 could not run,
3 nothing failed but something is unknown, or nothing was checked, 4 only warnings
(with --fail-on warn), 130 interrupted.`

// rootOptions are the flags of the root command, which checks this node.
type rootOptions struct {
	probes observe.Options
	retry  observe.RetryOptions
	report reporting.Options
}

// newRootCommand returns the command that checks this node, with all other commands below it.
func newRootCommand(suite checks.Suite) *cobra.Command {
	opts := rootOptions{retry: observe.RetryOptions{Pause: observe.DefaultRetryPause}}
	root := &cobra.Command{
		Use:               "carbonio-check {all | SUBJECT… | CHECK…}",
		Short:             "Check a Carbonio node, or the whole platform",
		Long:              rootHelp,
		Example:           rootExamples,
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: completeCheckNames(suite),
		Version:           buildinfo.VersionLine(release),
		// Keep cobra from printing errors and the usage. This program prints each error itself, as one line that names
		// the problem and suggests what was meant. Only --help prints the usage.
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE: func(cmd *cobra.Command, names []string) error {
			if len(names) == 0 {
				cmd.SetOut(cmd.ErrOrStderr())
				_ = cmd.Help()
				return app.ExitCannotRun
			}
			return checkThisNode(cmd.Context(), newCommandEnv(cmd, suite), opts, names)
		},
	}

	addProbeFlags(root, suite, &opts.probes)
	root.Flags().IntVar(&opts.retry.MaxRetries, "retry", 0,
		"retry failed checks up to this many `TIMES`, "+opts.retry.Pause.String()+" apart")
	root.Flags().DurationVar(&opts.retry.MaxWait, "wait", 0,
		"retry failed checks until they pass, for at most this `DURATION`")
	addReportFlags(root, &opts.report)
	addDebugFlag(root)
	root.SetFlagErrorFunc(explainFlagError)

	root.AddCommand(
		newFleetCommand(suite),
		newObserveCommand(suite),
		newJudgeCommand(suite),
		newDiffCommand(suite),
		newHistoryCommand(suite),
		newWaiversCommand(suite),
		newListCommand(suite),
		newExplainCommand(suite),
		newS3benchCommand(suite),
		newDemoCommand(suite),
		newFleetRequestCommand(suite),
		newListenCommand(suite),
		newVersionCommand(),
	)
	addCompletionCommand(root)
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

// checkThisNode runs the named modules and checks on this machine, judges the observations, and writes the report.
func checkThisNode(ctx context.Context, env app.Env, opts rootOptions, names []string) error {
	if err := opts.validate(); err != nil {
		return err
	}
	publisher, err := reporting.NewPublisher(env, opts.report)
	if err != nil {
		return err
	}
	defer publisher.Close()

	ctx, cancel := app.WithDeadline(ctx, opts.probes.Deadline)
	defer cancel()
	observer, err := observe.NewObserver(ctx, env, opts.probes, names)
	if err != nil {
		return err
	}
	node := observer.Observe(ctx, observer.Selection)

	merger := records.NewMerger(opts.report.Pseudonymise)
	record, err := observe.Retry(ctx, env, opts.retry, merger, node, observer.Observe)
	if err != nil {
		return err
	}

	publisher.MachineFingerprint = observe.MachineFingerprint(env, opts.probes)
	return publisher.PublishRecord(record, opts.probes.ConfigPaths)
}

// explainFlagError returns the error of the flag parser with a hint. For an unknown flag, the hint is the most
// similar flag of the command.
func explainFlagError(cmd *cobra.Command, err error) error {
	helpCommand := cmd.CommandPath() + " --help"
	_, unknownFlag, isUnknown := strings.Cut(err.Error(), "unknown flag: ")
	if !isUnknown {
		return fmt.Errorf("%w (see %s)", err, helpCommand)
	}

	var knownFlags []string
	addKnownFlag := func(flag *pflag.Flag) { knownFlags = append(knownFlags, "--"+flag.Name) }
	cmd.Flags().VisitAll(addKnownFlag)
	cmd.InheritedFlags().VisitAll(addKnownFlag)

	if suggestion := platform.NearestWord(unknownFlag, knownFlags); suggestion != "" {
		return fmt.Errorf("unknown flag %s: did you mean %s?", unknownFlag, suggestion)
	}
	return fmt.Errorf("unknown flag %s: see %s", unknownFlag, helpCommand)
}
