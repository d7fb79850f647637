// Package cli is the command line of carbonio-check. A program with checks of its own calls [Main] with its modules.
//
// Each command has a file with its name, flags and help text; root.go is the command without a name, flags.go has the
// flags that several commands share, help.go lays out the help, usage_errors.go words the mistakes in a command line,
// and ending.go ends a command that has no report.
// The commands pass their flags as plain options to the packages below internal/cli, where app has an overview.
package cli

import (
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/buildinfo"
	"carbonio-check/internal/cli/debuglog"
	"carbonio-check/machine"
	"carbonio-check/report/terminal"
	"carbonio-check/subjects"
)

// newLocalHost returns the checks.Host for this machine. It is a variable so that tests can substitute a simulated
// node, on which they run the example commands from the manual.
var newLocalHost = machine.Local

// Main runs the command line in os.Args with the checks of carbonio-check and of the extra modules, and exits.
//
// release is the version number of the calling program, and may be empty. With extra modules, the version that the
// program reports is that of carbonio-check, followed by a suffix that identifies these modules and the release.
func Main(release string, extra ...*checks.Module) {
	programName = os.Args[0]
	os.Exit(runCommandLine(os.Args[1:], buildinfo.Version(release, extra...), extra))
}

// runCommandLine runs the command line args and returns the exit status.
func runCommandLine(args []string, version string, extra []*checks.Module) int {
	ctx, stopWatching := app.WatchSignals()
	defer stopWatching()

	// net/http logs the misbehaviour of servers, which belongs in the report and not on standard error.
	log.SetOutput(io.Discard)

	suite, err := assembleWith(extra)
	if err != nil {
		fmt.Fprintf(os.Stderr, "carbonio-check: please report this bug in the list of checks: %v\n", err)
		return int(app.ExitCannotRun)
	}

	// With a subject, -v means --verbose, as in Ansible. Alone it has always printed the version.
	if slices.Equal(args, []string{"-v"}) {
		args = []string{"--version"}
	}

	stdout := &terminal.ErrorTrackingFile{File: os.Stdout}
	root := newRootCommand(suite, version)
	root.SetArgs(args)
	root.SetOut(stdout)

	end := prepareEnding(args, stdout)
	cmd, err := root.ExecuteContextC(ctx)

	// EPIPE is not an error, because it only means that a reader such as head has read enough.
	if err == nil && stdout.Err != nil && !errors.Is(stdout.Err, syscall.EPIPE) {
		err = fmt.Errorf("cannot write the output: %w", stdout.Err)
	}
	if err != nil {
		return end.finish(cmd, suite, err)
	}
	return int(app.ExitOK)
}

// assembleWith returns the suite of carbonio-check, followed by the extra modules.
func assembleWith(extra []*checks.Module) (checks.Suite, error) {
	suite, err := subjects.Assemble()
	if err != nil || len(extra) == 0 {
		return suite, err
	}

	// Their messages may quote another program's error, in which a port or an ID differs each time.
	for _, module := range extra {
		module.HasUnstableText = true
	}
	return checks.Assemble(slices.Concat(suite.Modules(), extra)...)
}

// newCommandEnv returns the environment in which cmd runs. If --debug was given, it also installs the debug log.
func newCommandEnv(cmd *cobra.Command, suite checks.Suite) app.Env {
	env := app.Env{
		Suite:   suite,
		Version: cmd.Root().Version,
		Stdin:   cmd.InOrStdin(),
		Stdout:  cmd.OutOrStdout(),
		Stderr:  cmd.ErrOrStderr(),
		NewHost: newLocalHost,
	}

	// GetBool returns false for a command without the flag.
	if isDebug, _ := cmd.Flags().GetBool("debug"); isDebug {
		env.DebugRedactor = debuglog.Install(env.Stderr)
	}
	return env
}
