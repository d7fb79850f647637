// Package app holds the parts that every command of carbonio-check shares: the environment in which a command
// runs, exit statuses, and signal handling.
//
// Package cli only parses flags into plain option structs. The work is done by the packages beside this one:
//
//   - config reads the configuration files.
//   - observe builds the scope of a run, probes this machine, and retries failed checks.
//   - records reads observation files and merges the observations of several nodes.
//   - reporting judges the observations, compares the result with the previous run, and writes the report.
//   - notify words and delivers the messages of --notify.
//   - output opens and writes the destinations of --output.
//   - fleetrun runs the probes on all nodes, and fleetproto defines the data that it exchanges with them.
//   - accountsetup writes the script of test-account.
//   - debuglog implements --debug, and help lays out --help.
//   - bench, catalogue, compare and waivers implement s3bench, list and explain, diff, and waivers.
package app

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/debuglog"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// Env is the environment in which a command runs.
type Env struct {
	// Suite holds all checks of the program.
	Suite checks.Suite
	// Version is the program's version, as it is recorded in observations and reports.
	Version string
	// ConfigNotes say why the system's configuration was not used. The report shows them.
	ConfigNotes []string

	Stdin io.Reader
	// Stdout receives the command's result and nothing else.
	Stdout io.Writer
	// Stderr receives warnings and the progress display.
	Stderr io.Writer
	// DebugRedactor removes secrets from the debug log. It is nil without --debug.
	DebugRedactor *debuglog.Redactor

	// NewHost returns the checks.Host through which probes access this machine. The Host reads files below the
	// directory root. Tests substitute a simulated node.
	NewHost func(root string, timeout time.Duration) (checks.Host, error)
}

// Warn writes each message to standard error, on a line of its own and without control characters.
func (e Env) Warn(messages ...string) {
	for _, message := range messages {
		fmt.Fprintln(e.Stderr, "carbonio-check:", terminal.SanitizeLine(message))
	}
}

// LiveTerminal returns standard error and true if it is a terminal on which progress can be shown.
// With --debug it returns false, because a progress display would overwrite the log.
func (e Env) LiveTerminal() (*os.File, bool) {
	if e.DebugRedactor != nil {
		return nil, false
	}
	return terminal.AsLiveTerminal(e.Stderr)
}

// StartProgress starts the live progress display on standard error. It returns the display and a function that stops
// the display. The display is nil with --debug, or if standard error is not a suitable terminal.
func (e Env) StartProgress() (progress runner.Progress, stop func()) {
	screen, isLive := e.LiveTerminal()
	if !isLive {
		return nil, func() {}
	}

	display := report.NewProgress(screen, terminal.DetectWidth(screen))
	return display, display.Stop
}

// WithDeadline returns a context that ends after the duration given with --deadline. Zero means no limit.
func WithDeadline(ctx context.Context, deadline time.Duration) (context.Context, context.CancelFunc) {
	if deadline > 0 {
		return context.WithTimeout(ctx, deadline)
	}
	return context.WithCancel(ctx)
}
