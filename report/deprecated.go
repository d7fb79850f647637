// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package report

import (
	_ "embed"
	"io"
	"time"

	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// Deprecated: Use [ChangeKind].
type Kind = ChangeKind

// Deprecated: Use [ChangeNew].
const Appeared = ChangeNew

// Deprecated: Use [ChangeModified].
const Changed = ChangeModified

// Deprecated: Use [ChangeSettled].
const Settled = ChangeSettled

// Deprecated: Use [ChangeReminder].
const Still = ChangeReminder

// Deprecated: Use [ChangeFlapping].
const Flapping = ChangeFlapping

// Deprecated: Use [ChangeWaived].
const Excused = ChangeWaived

// Deprecated: Use [ChangeUnchecked].
const Unchecked = ChangeUnchecked

// Deprecated: Use [ChangeGone].
const Gone = ChangeGone

// Deprecated: Use [ChangeFixed].
const Fixed = ChangeFixed

// Deprecated: Use [Result.WithCurrentNames].
func (r Result) Today() Result { return r.WithCurrentNames() }

// Deprecated: Use [NodeRenames].
type Renamed = NodeRenames

// Deprecated: Use [DetectRenames].
func Rename(earlier, now []string) NodeRenames { return DetectRenames(earlier, now) }

// Deprecated: Use [Result.UpgradeStored].
func (r Result) Stored() Result { return r.UpgradeStored() }

// Deprecated: Use [Result.IsProblem].
func (r Result) Problem() bool { return r.IsProblem() }

// Deprecated: Use [Report.KnownProblems].
func (r Report) Known() []Known { return r.KnownProblems() }

// Deprecated: Use [Report.AllNodeNames].
func (r Report) Names() []string { return r.AllNodeNames() }

// Deprecated: Use [Report.VantageNames].
func (r Report) Nodes() []string { return r.VantageNames() }

// Deprecated: Use [ExitCodeForChanges].
func Failing(changes []Change) int { return ExitCodeForChanges(changes) }

// Deprecated: Use [FormatAmount].
func Amount(metric string, value float64) string { return FormatAmount(metric, value) }

// Deprecated: Use [RunInfo].
type Run = RunInfo

// Deprecated: Use [WriteChanges].
func Changes(w io.Writer, r Report, since time.Time, changes []Change, t terminal.Terminal) error {
	return WriteChanges(w, r, since, changes, t)
}

// Deprecated: Use [WriteTerminal].
func TTY(w io.Writer, r Report, t terminal.Terminal) error { return WriteTerminal(w, r, t) }

// Deprecated: Use [WriteJSON].
func JSON(w io.Writer, r Report) error { return WriteJSON(w, r) }

// Deprecated: Use [WriteJUnit].
func JUnit(w io.Writer, r Report) error { return WriteJUnit(w, r) }

// Deprecated: Use [WriteHTML].
func HTML(w io.Writer, r Report) error { return WriteHTML(w, r) }

// Deprecated: Use [WriteHTMLWithTrends].
func HTMLWithTrends(w io.Writer, r Report, trends []Chart) error {
	return WriteHTMLWithTrends(w, r, trends)
}

// Deprecated: Use [WriteMarkdown].
func Markdown(w io.Writer, r Report) error { return WriteMarkdown(w, r) }

// Deprecated: Use [WriteGitHub].
func GitHub(w io.Writer, r Report) error { return WriteGitHub(w, r) }

// Deprecated: Use [WriteNagios].
func Nagios(w io.Writer, r Report) error { return WriteNagios(w, r) }

// Deprecated: Use [WriteCheckmk].
func Checkmk(w io.Writer, r Report) error { return WriteCheckmk(w, r) }

// Deprecated: Use [WritePrometheus].
func Prometheus(w io.Writer, r Report) error { return WritePrometheus(w, r) }

// Deprecated: Use [WriteBundle].
func Bundle(w io.Writer, r Report, nodes []runner.Node) error { return WriteBundle(w, r, nodes) }

// Deprecated: Use [WritePlaybook].
func Playbook(w io.Writer, r Report) error { return WritePlaybook(w, r) }

// Deprecated: Use [WriteDiff].
func Diff(w io.Writer, before, after Report, t terminal.Terminal) (worse bool, err error) {
	return WriteDiff(w, before, after, t)
}

// Deprecated: Use [NagiosErrorLine].
func NagiosError(err error) string { return NagiosErrorLine(err) }

// Deprecated: Use [Report.NagiosExitCode].
func (r Report) NagiosCode() int { return r.NagiosExitCode() }
