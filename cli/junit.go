package cli

import (
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/output"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/platform"
	"carbonio-check/report"
)

// addJUnitFallback makes cmd write an error to its JUnit files if it ends without a report.
// A CI server would otherwise show the file of an earlier run, which may be green.
func addJUnitFallback(cmd *cobra.Command, suite checks.Suite, opts *reporting.Options) {
	runCommand := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		run := report.RunInfo{Tool: cmd.Root().Version, Started: time.Now()}
		files := output.WatchFiles("junit", opts.Outputs)

		err := runCommand(cmd, args)
		if hasEndedEarly(err) && hasValidSkipAndRelease(cmd, suite) {
			for _, file := range files {
				// The command's own error is the one to print. If the file cannot be written, it is usually the same.
				_ = file.WriteIfUnchanged(func(w io.Writer) error { return report.WriteJUnitNotRun(w, run) })
			}
		}
		return err
	}
}

// hasEndedEarly reports whether err is an interruption or a failure to run, as opposed to a verdict or a usage error.
func hasEndedEarly(err error) bool {
	if status, ok := errors.AsType[app.ExitStatus](err); ok {
		return status == app.ExitInterrupted
	}

	_, isUsageError := errors.AsType[app.UsageError](err)
	return err != nil && !isUsageError
}

// hasValidSkipAndRelease reports whether these flags are valid or absent. Unlike the others, they are parsed only
// during the run, so their errors are no app.UsageError.
func hasValidSkipAndRelease(cmd *cobra.Command, suite checks.Suite) bool {
	skipped, _ := cmd.Flags().GetStringSlice("skip")
	if _, err := config.SelectSkipped(suite, skipped); err != nil {
		return false
	}

	name, _ := cmd.Flags().GetString("release")
	_, err := platform.ParseRelease(name)
	return name == "" || err == nil
}
