package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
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

// judgeOptions are the flags of carbonio-check judge.
type judgeOptions struct {
	read     records.ReadOptions
	report   reporting.Options
	deadline time.Duration
	// hasOwnState is set if --state was typed.
	hasOwnState bool
}

func newJudgeCommand(suite checks.Suite) *cobra.Command {
	var opts judgeOptions
	cmd := &cobra.Command{
		Use:   "judge FILE…",
		Short: "Create a report from collected data",
		Long: `Evaluate the data files that the observe command wrote, and show a report. To check the
whole platform, specify the files of all nodes. To read standard input, use "-" as the
file name. An archive from --bundle counts as its data files. The same files always
produce the same report.

If a file is truncated or damaged, the affected checks have the result "unknown". The
default thresholds apply unless you specify a configuration file with -c.`,
		Example: `  carbonio-check judge node*.json
  carbonio-check judge -c stricter.yaml yesterday.json -o json`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, paths []string) error {
			if err := rejectOutputOverInput(cmd, suite, paths...); err != nil {
				return err
			}
			if os.Getenv("GOMEMLIMIT") == "" {
				debug.SetMemoryLimit(judgeMemoryLimit)
			}

			opts.report.Invocation.Program = repeatProgram()
			opts.report.Invocation.IsUnderSudo = isUnderSudo()
			opts.read.Pseudonymise = opts.report.Pseudonymise
			opts.hasOwnState = cmd.Flags().Changed("state")
			return judgeFiles(cmd.Context(), newEnvForSavedData(cmd, suite, opts.read.ConfigPaths), opts, paths)
		},
	}

	cmd.Flags().SortFlags = false
	addReleaseFlag(cmd, &opts.read.Release)
	addConfigFlag(cmd, &opts.read.ConfigPaths)
	opts.read.FlagSettings = checks.Settings{}
	addStatementFlags(cmd.Flags(), suite, opts.read.FlagSettings)
	addDeadlineFlag(cmd, &opts.deadline)
	addDebugFlag(cmd)
	help.GroupFlags(cmd.Flags(), "Evaluation")
	addReportFlags(cmd, &opts.report)
	help.SetCommonFlags(cmd, "config", "output", "verbose", "brief")
	return cmd
}

// judgeMemoryLimit is a soft limit for the garbage collector, which otherwise lets the heap grow to twice the data in
// use. It keeps the process within 1 GiB for a thousand nodes. A larger platform still gets the memory that it needs.
const judgeMemoryLimit = 900 << 20

// judgeFiles judges the observation files at paths together, and writes the report.
func judgeFiles(ctx context.Context, env app.Env, opts judgeOptions, paths []string) error {
	if err := cmp.Or(opts.report.Validate(), observe.ValidateTimeLimits(opts.deadline)); err != nil {
		return err
	}
	publisher, err := reporting.NewPublisher(env, opts.report)
	if err != nil {
		return err
	}
	defer publisher.Close()

	ctx, cancel := app.WithDeadline(ctx, opts.deadline)
	defer cancel()

	// The files are read in a goroutine that can be abandoned, because a pipe without a writer blocks for ever.
	var record runner.MergedRun
	var result report.Report
	finished := make(chan error, 1)
	go func() {
		var err error
		if record, err = records.Read(env, paths, opts.read); err == nil {
			result = reporting.Build(env.Suite, record, opts.read.ConfigPaths, opts.report)
		}
		finished <- err
	}()

	select {
	case err := <-finished:
		if err != nil {
			return err
		}
		if record.Run.Simulated && opts.report.ShowsChanges() && !opts.hasOwnState {
			return errNoStateForSimulation
		}
		return publisher.Publish(result, record.Nodes())

	case <-ctx.Done():
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return fmt.Errorf("could not read and evaluate the files within the --deadline of %v", opts.deadline)
		}
		return app.ExitInterrupted
	}
}
