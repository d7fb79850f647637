package history

// This file decides which run stands for a day on which there were many.

import (
	"time"

	"carbonio-check/runner"
)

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

func (r Run) startOfDay() time.Time { return r.Started.Truncate(24 * time.Hour) }

// isMoreCompleteThan reports whether r has checked more than the other run. It uses only the summary.
func (r Run) isMoreCompleteThan(other Run) bool {
	return !other.isKnownComplete() && (r.isKnownComplete() || r.countResults() > other.countResults())
}

// isKnownComplete reports whether the verdict shows that all checks were selected. No release stores the selection. A
// run of all checks that is undetermined, or has a configured skip, can be told only by the number of its results.
func (r Run) isKnownComplete() bool {
	return r.Verdict == runner.VerdictReady || r.Verdict == runner.VerdictNotReady
}

func (r Run) countResults() int {
	return r.Summary.Pass + r.Summary.Warn + r.Summary.Fail + r.Summary.Skip + r.Summary.Unknown
}
