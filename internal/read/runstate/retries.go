package runstate

import (
	"slices"
	"time"

	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
)

// This file tells the failures with which a unit waits for another program from its crashes.

const (
	// MaxWait is how long after its first attempt a unit's failures may be put down to a program that it needs.
	MaxWait = 10 * time.Minute
	// maxGuessedWait replaces MaxWait if the times of the failures are unknown.
	maxGuessedWait = 2 * time.Minute
	// These are the lowest and the highest usual RestartSec of Carbonio's units.
	shortestRestartDelay = 3 * time.Second
	longestRestartDelay  = 15 * time.Second
)

// countCrashes returns how many of the unit's restarts were crashes, and whether its latest failure was only a wait.
func (n Node) countCrashes(program *programs.Program) (crashes int, hasWaited bool) {
	unit, history := n.Unit(program), n.Histories[program.Unit]
	if !hasBeenRetried(unit) {
		return 0, false
	}

	if len(history.Failures) == 0 {
		if n.mayHaveWaited(program) {
			return 0, true
		}
		return unit.Restarts, false
	}

	for _, failure := range slices.Backward(history.Failures) {
		if failure.At.Sub(history.FirstAttempt) <= MaxWait && n.wasNeedStarting(program, failure) {
			return crashes, crashes == 0
		}
		crashes++
	}
	return unit.Restarts, false
}

// hasBeenRetried reports whether a unit has failed since it was last started by hand, and has not run steadily since.
func hasBeenRetried(unit systemd.UnitDetails) bool {
	return AwaitsRestart(unit.Unit) || unit.Restarts > 0 && unit.For < SteadyUptime
}

// wasNeedStarting reports whether anything that the program needs had not finished its start at the time of a failure.
func (n Node) wasNeedStarting(program *programs.Program, failure Failure) bool {
	return slices.ContainsFunc(program.Needs(), func(need *programs.Program) bool {
		warmUp := Margin
		switch {
		case need == programs.Configd && failure.IsSilentPreparation && n.Unit(program).Active == "active":
			return true // configd has served a later request, whatever has happened to it since.
		case need == programs.Configd && failure.IsSilentPreparation:
			warmUp = MaxWait // Its unit is active long before it listens, which only the refused request shows.
		case need == programs.Consul:
			warmUp = gracePeriod // It serves nobody until the servers have elected a leader.
		}
		return n.wasStarting(need, failure.At, warmUp)
	})
}

// mayHaveWaited guesses whether a unit's latest failure was a wait, if the times of its failures are unknown. Only root
// can read them, and observations of 0.6.0 and earlier lack them.
func (n Node) mayHaveWaited(program *programs.Program) bool {
	unit := n.Unit(program)
	if len(n.Histories[program.Unit].ErrorLines) > 0 || time.Duration(unit.Restarts)*shortestRestartDelay > maxGuessedWait {
		return false
	}

	return slices.ContainsFunc(program.Needs(), func(need *programs.Program) bool {
		warmUp := Margin
		if need == programs.Consul || need == programs.Configd && program.AsksConfigd && !n.hadConfigdServedBefore(unit) {
			warmUp = gracePeriod
		}
		return n.wasStarting(need, n.At.Add(-unit.For), warmUp)
	})
}

// hadConfigdServedBefore reports whether the running configd had let another program start before the unit's latest failure.
func (n Node) hadConfigdServedBefore(unit systemd.UnitDetails) bool {
	return slices.ContainsFunc(programs.All, func(program *programs.Program) bool {
		other := n.Unit(program)
		return program.AsksConfigd && other.Active == "active" &&
			other.For <= n.Unit(programs.Configd).For && other.For > unit.For+longestRestartDelay+Margin
	})
}

// wasStarting reports whether a program is starting, or had been active for less than warmUp at the given time.
func (n Node) wasStarting(program *programs.Program, at time.Time, warmUp time.Duration) bool {
	state, uptime := n.StatusOf(program).State, n.Unit(program).For
	return state == Starting || state == Running && uptime > 0 && at.Before(n.At.Add(warmUp-uptime))
}
