package streak

// This file finds the faults that hit only some attempts, so that the count since the last success stays low.

import (
	"slices"

	"carbonio-check/internal/x/xslices"
)

const (
	// ShareWindow is the number of the newest messages or logins among which a fifth, and at least minShare, must have failed.
	ShareWindow = 50
	minShare    = 5

	// A run is a series of failures without a success. minRuns of them are no longer explained by a restart or two.
	minRuns = 4
	// A run of outageRun failures was an outage, which the next success has ended.
	outageRun = 10
	// LongRun failures since the last success are no chance, even on a route that fails every second attempt.
	LongRun = 20

	// These keep one sender, recipient or account from making up the share.
	maxRunsOfOne     = 2
	maxRefusalsOfOne = 5
)

// FindIntermittent returns the failures among a route's newest attempts, and the number of those attempts, if the route keeps
// failing between its successes. The failures are in the order of the log, without retries. successes counts all of the route's.
func FindIntermittent[T any](failures []T, successes int, describe func(T) Failure) (newest []T, outOf int) {
	described := xslices.Map(failures, describe)
	runLengths := map[int]int{}
	for _, failure := range described {
		runLengths[failure.LaterSuccesses]++
	}

	runs, people := map[int]bool{}, set{}
	runsOf, refusalsOf := quota{}, quota{}
	for i, failure := range slices.Backward(described) {
		run := failure.LaterSuccesses
		if run+len(newest) >= ShareWindow {
			break
		}
		if run > 0 && runLengths[run] >= outageRun || failure.IsRefusal && !refusalsOf.take(failure.parties(), maxRefusalsOfOne) {
			continue
		}

		newest = append(newest, failures[i])
		people[failure.Person] = true
		if !runs[run] && runsOf.take(failure.parties(), maxRunsOfOne) {
			runs[run] = true
		}
	}

	outOf = min(successes+len(newest), ShareWindow)
	if !isLarge(len(newest), outOf) || len(runs) < minRuns || len(people) < several {
		return nil, 0
	}
	if runLengths[0] >= LongRun || hasTurnedIntoOutage(xslices.Map(newest, describe)) {
		return nil, 0
	}

	slices.Reverse(newest)
	return newest, outOf
}

// IsLargeShare reports whether several people's failures are a large share of a route's newest attempts, and have come back after a
// success. That is too little for a warning, because two short outages look the same. The arguments are as for [FindIntermittent].
func IsLargeShare(failures []Failure, successes int) bool {
	count, runs, people := 0, map[int]bool{}, set{}
	for _, failure := range slices.Backward(failures) {
		if failure.LaterSuccesses+count >= ShareWindow {
			break
		}
		count++
		runs[failure.LaterSuccesses] = true
		people[failure.Person] = true
	}
	return isLarge(count, min(successes+count, ShareWindow)) && len(runs) > 1 && len(people) >= several
}

func isLarge(failures, outOf int) bool { return failures >= minShare && 5*failures >= outOf }

// hasTurnedIntoOutage reports whether the run since the last success is long, and the earlier failures do not explain it,
// because too few of them have its reasons.
func hasTurnedIntoOutage(failures []Failure) bool {
	current := xslices.Filter(failures, func(failure Failure) bool { return failure.LaterSuccesses == 0 })
	alike := xslices.Filter(failures, func(failure Failure) bool { return slices.ContainsFunc(current, failure.isLike) })
	return len(current) >= MinLostMessages && len(alike)-len(current) < minShare
}

// isLike reports whether two failures may have one cause. Each provider words its refusals in its own way.
func (f Failure) isLike(other Failure) bool {
	return f.IsRefusal && other.IsRefusal || Gist(f.Reason) == Gist(other.Reason)
}

// A quota counts something for each party.
type quota map[string]int

// take counts one for each of the parties and reports true, unless one of them has reached the limit.
func (q quota) take(parties []string, limit int) bool {
	if slices.ContainsFunc(parties, func(party string) bool { return q[party] >= limit }) {
		return false
	}
	for _, party := range parties {
		q[party]++
	}
	return true
}
