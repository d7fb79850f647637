package history

// This file decides which runs stand for a day on which there were many.

import (
	"time"

	"carbonio-check/runner"
)

const day = 24 * time.Hour

// findDailyRuns returns the index of the run that stands for each day in UTC, in ascending order.
//
// Only neighbours can be of the same day. If the clock was set back, a date therefore counts as a new day, and its runs
// do not displace the earlier ones.
func findDailyRuns(runs []Run) []int {
	var daily []int
	for i, run := range runs {
		last := len(daily) - 1
		switch {
		case last < 0 || !run.startOfDay().Equal(runs[daily[last]].startOfDay()):
			daily = append(daily, i)
		case run.isMoreCompleteThan(runs[daily[last]]):
			daily[last] = i
		}
	}
	return daily
}

// findTurns returns the indexes of the runs with which a failure has begun or ended, or has changed its harm. A run is
// compared with the last of its own kind, because "outages" does not see every failure.
func findTurns(runs []Run) []int {
	var turns []int
	lastFailures := map[bool]severity{} // by OnlyOutages
	for i, run := range runs {
		var failure severity
		if run.severity() >= severityFailed {
			failure = run.severity()
		}

		if failure != lastFailures[run.OnlyOutages] {
			turns = append(turns, i)
		}
		lastFailures[run.OnlyOutages] = failure
	}
	return turns
}

func (r Run) startOfDay() time.Time { return r.Started.UTC().Truncate(day) }

// isMoreCompleteThan reports whether r has checked more than the other run. It uses only the summary.
func (r Run) isMoreCompleteThan(other Run) bool {
	return !other.IsFull() && (r.IsFull() || r.countResults() > other.countResults())
}

// IsFull reports whether all checks were selected. For releases up to 0.9.0 only the verdict shows that, so a run that is
// undetermined, or has a configured skip, does not count.
func (r Run) IsFull() bool {
	return r.AllChecks || r.Verdict == runner.VerdictReady || r.Verdict == runner.VerdictNotReady
}

func (r Run) countResults() int {
	return r.Summary.Pass + r.Summary.Warn + r.Summary.Fail + r.Summary.Skip + r.Summary.Unknown
}

// checksAsMuchAs reports whether the run has nearly that many results. A failure blocks some, so equal runs differ a little.
func (r Run) checksAsMuchAs(results int) bool { return r.countResults() >= results*9/10 }
