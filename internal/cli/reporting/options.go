// Package reporting turns the observations of a run into a report, writes the report, and derives the exit status.
//
// [Build] judges the observations. A [Publisher] writes the report to the outputs. With --changes the Publisher also
// compares the report with the previous run and stores the run for the next comparison (changes.go).
// [PublishAndNotify] also looks twice at a new failure (second_look.go), and sends the changes to people (notify.go),
// as well as its own troubles (troubles.go). All of them keep their state in a [StateDir].
package reporting

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/cli/notify"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/internal/model/news"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/report"
)

// These are the values of --fail-on, which decide whether a report leads to a non-zero exit status.
const (
	// FailOnFail counts failures against the exit status, but not warnings.
	FailOnFail = "fail"
	// FailOnWarn counts both failures and warnings against the exit status.
	FailOnWarn = "warn"
	// FailOnNew counts only the problems that are new since the previous run against the exit status.
	FailOnNew = "new"
)

// FailOnLevels lists the valid values of --fail-on.
var FailOnLevels = []string{FailOnFail, FailOnWarn, FailOnNew}

// ErrNegativeRepeat is the error for a negative value of --retry, --wait or --remind.
var ErrNegativeRepeat = errors.New("--retry, --wait and --remind cannot be negative")

// Options are the flags of a command that writes a report.
type Options struct {
	// Outputs holds the values of --output, each of the form FORMAT or FORMAT=FILE.
	Outputs []string
	// BundlePath is the archive for support that receives the report and its observations. It may be empty.
	BundlePath string
	// FailOn is one of [FailOnLevels].
	FailOn string

	// Pseudonymise replaces account names with pseudonyms.
	Pseudonymise bool
	// EveryPass makes the report list each passing result. If EveryPass is false, a check with many passing results
	// shows only their number.
	EveryPass bool
	// ApplicableOnly keeps the checks that do not apply out of the JUnit format.
	ApplicableOnly bool
	// Verbose shows everything on the terminal, without summaries.
	Verbose bool
	// Brief shows only the ending on the terminal, with one line for every problem and warning.
	Brief bool

	// ChangesOnly is --changes, which other flags imply; see [Options.ShowsChanges].
	ChangesOnly bool
	// Notify sends the changes to the channels in the configuration.
	Notify bool
	// StateDir is the directory that holds the results of earlier runs.
	StateDir string
	// RemindAfter is the time after which --changes reports an unchanged problem again.
	RemindAfter time.Duration
	// RemindOfOutageAfter takes its place for an outage.
	RemindOfOutageAfter time.Duration
	// Kind is that of the command, which takes a lock and may fail before it has a report.
	Kind runkind.Kind
	// IsFleet is set for the command "fleet".
	IsFleet bool

	// Invocation describes the command line. Its machine also identifies the node in the stored state, so that a renamed
	// node is still compared with its earlier runs.
	Invocation invocation.Invocation
}

// Daily is how often an outage or a failed run is reported, unless the user says otherwise.
const Daily = 24 * time.Hour

// ShowsChanges reports whether the run is compared with the previous one, and the terminal shows only the changes.
func (o Options) ShowsChanges() bool { return o.ChangesOnly || o.Notify || o.FailOn == FailOnNew }

// isOutagesRun reports whether this is the five-minute run, which reports only what users suffer from.
func (o Options) isOutagesRun() bool { return o.Kind == runkind.Outages }

// timer returns the timer whose command this is, also if it runs by hand.
func (o Options) timer() notify.Timer {
	switch {
	case o.isOutagesRun():
		return notify.OutagesTimer
	case o.IsFleet:
		return notify.FleetTimer
	}
	return notify.NodeTimer
}

// rules returns how the report is compared with earlier ones.
func (o Options) rules(result report.Report) news.Rules {
	return news.Rules{
		RemindAfter:         o.RemindAfter,
		RemindOfOutageAfter: o.RemindOfOutageAfter,
		Kind:                o.Kind,
		Config:              NewStateDir(o.StateDir).identifyConfig(result.Run.Config),
	}
}

// Validate returns an error if an option is invalid or contradicts another.
func (o Options) Validate() error {
	switch {
	case o.FailOn != "" && !slices.Contains(FailOnLevels, o.FailOn):
		return fmt.Errorf("--fail-on %q: expected one of %s", o.FailOn, strings.Join(FailOnLevels, ", "))
	case o.Pseudonymise && o.ShowsChanges():
		return errors.New("--pseudonymise cannot be used with --changes, --notify or --fail-on new, because pseudonyms differ in each run")
	case o.RemindAfter < 0:
		return ErrNegativeRepeat
	}
	return nil
}

// hideErrorLinesVariable is for those who pass on the output of any run, such as by mail.
const hideErrorLinesVariable = "CARBONIO_CHECK_HIDE_ERROR_LINES"

// reportOptions returns the options of the report. With --changes no output has the error lines of programs, because
// the outputs of a scheduled run are mailed, or kept in the state directory.
func (o Options) reportOptions() report.Options {
	invoked := o.Invocation
	invoked.ScriptPath, invoked.PlaybookPath = o.pathOf("script"), o.pathOf("playbook")

	return report.Options{
		Invocation:        invoked,
		FailOnWarn:        o.FailOn == FailOnWarn,
		ListsEveryPass:    o.EveryPass,
		ApplicableOnly:    o.ApplicableOnly,
		ShowsOnlyProblems: o.ShowsChanges(),
		WritesPlaybook:    o.HasFormat("playbook"),
		HideErrorLines:    o.Pseudonymise || o.ShowsChanges() || os.Getenv(hideErrorLinesVariable) != "",
	}
}

// HasFormat reports whether one of the outputs has the format with the given name.
func (o Options) HasFormat(name string) bool {
	return slices.ContainsFunc(o.Outputs, func(spec string) bool {
		format, _, _ := strings.Cut(spec, "=")
		return format == name
	})
}

// pathOf returns the file that an output with the named format goes to, or "".
func (o Options) pathOf(name string) string {
	for _, spec := range o.Outputs {
		if path, hasFormat := strings.CutPrefix(spec, name+"="); hasFormat {
			return path
		}
	}
	return ""
}

// isNagiosPlugin reports whether Nagios is the only reader of the report.
// The program must then use the exit statuses of a Nagios plugin.
func (o Options) isNagiosPlugin() bool { return slices.Equal(o.Outputs, []string{"nagios"}) }
