package cli

import (
	"errors"
	"io"
	"slices"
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

// addJUnitFallback makes cmd write an error to its JUnit outputs if it ends without a report.
// A CI server would otherwise show the file of an earlier run, which may be green, or reject an empty one.
func addJUnitFallback(cmd *cobra.Command, suite checks.Suite, opts *reporting.Options) {
	runCommand := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		run := report.RunInfo{Tool: cmd.Root().Version, Started: time.Now()}
		render := func(w io.Writer) error { return report.WriteJUnitNotRun(w, run) }

		files := output.WatchFiles("junit", opts.Outputs)
		stdout := &watchedWriter{Writer: cmd.OutOrStdout()}
		writesToStdout := slices.Contains(opts.Outputs, "junit")
		if writesToStdout {
			cmd.SetOut(stdout)
		}

		err := runCommand(cmd, args)
		if !hasEndedEarly(err) || !hasValidSkipAndRelease(cmd, suite) {
			return err
		}

		// The command's own error is the one to print. If an output cannot be written, it is usually the same.
		for _, file := range files {
			_ = file.WriteIfUnchanged(render)
		}
		if writesToStdout && !stdout.wasUsed {
			_ = render(stdout)
		}
		return err
	}
}

// A watchedWriter notes whether anything was written to it.
type watchedWriter struct {
	io.Writer
	wasUsed bool
}

func (w *watchedWriter) Write(data []byte) (int, error) {
	w.wasUsed = true
	return w.Writer.Write(data)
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
