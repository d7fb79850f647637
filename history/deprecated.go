// This file keeps the names of earlier releases working. Nothing in the project uses them.

package history

import (
	"fmt"
	"io"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// Deprecated: Use [Run.WithChangesUnreported].
func (r Run) Untold(last Run) Run { return r.WithChangesUnreported(last) }

// Deprecated: Use [Run.Advance].
func (last Run) Next(r report.Report, remind time.Duration) (Run, []report.Change) {
	return last.Advance(r, remind)
}

// Deprecated: Use [ReadRuns].
func Runs(dir string, choice RunFilter) (runs []Run, damaged []string, err error) {
	return ReadRuns(dir, choice)
}

// Deprecated: Use [ReadLatestSummary].
func Latest(dir string) (Run, []string, error) { return ReadLatestSummary(dir) }

// Deprecated: Use [RunFilter].
type Choice = RunFilter

// Deprecated: Use [NewestRuns].
func Newest(newer, runs int) bool { return NewestRuns(newer, runs) }

// Deprecated: Use [EvenlySpacedRuns].
func Spread(newer, runs int) bool { return EvenlySpacedRuns(newer, runs) }

// Deprecated: Use [WriteTerminal].
func TTY(w io.Writer, runs []Run, t terminal.Terminal) error { return WriteTerminal(w, runs, t) }

// Deprecated: Use [Trend.PredictZero].
func (t Trend) Empty() (time.Time, bool) { return t.PredictZero() }

// Deprecated: Use [Store.Save].
func (s *Store) Keep(run Run) error { return s.Save(run) }

// Deprecated: Use [Store.LastComparableRun].
func (s *Store) Last(r report.Report, machine string) (last Run, damaged []string, err error) {
	return s.LastComparableRun(r, machine)
}

// Charts returns a chart for each metric, whether or not its values have moved.
//
// Deprecated: Use [WriteHTML].
func Charts(runs []Run) []report.Chart { return drawCharts(followValues(runs, checks.Suite{})) }

// String returns the run's verdict and counts, padded so that the lines of several runs align.
func (r Run) String() string {
	verdict := strings.ReplaceAll(string(r.Verdict), "-", " ")
	return fmt.Sprintf("%-15s %3d failed  %3d unknown  %3d warnings  %5d passed",
		verdict, r.Summary.Fail, r.Summary.Unknown, r.Summary.Warn, r.Summary.Pass)
}
