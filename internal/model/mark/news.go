package mark

import (
	"maps"
	"time"
)

// The traits that decide what a scheduled run reports.
const (
	// Event marks a problem that only says what has happened, such as a crash. Nothing can show that it is fixed, so a
	// scheduled run reports it once, and not its end.
	Event Trait = "is an event"
	// HasTransientTargets marks the findings of a check whose targets exist only while they have an event. A waiver for
	// such a target matches nothing on most days, and is still needed.
	HasTransientTargets Trait = "has transient targets"
	// SawNothing marks a pass or a skip that rests on no success, such as on a log without any attempt. It does not show
	// that an earlier problem of its check is fixed. For a problem with [Set.Failures], only those decide.
	SawNothing Trait = "saw nothing"
	// EndsProblem marks a skip that has seen enough to show that an earlier problem of its check is gone.
	EndsProblem Trait = "ends a problem"
	// SeveralLeaders marks a split cluster. That is as urgent as an outage, although nothing has stopped.
	SeveralLeaders Trait = "has several leaders"
	// OfSilentProgram marks the problem of a port whose program has answered no probe.
	OfSilentProgram Trait = "of a silent program"
)

// Hidden describes the problem for which a skip stands, because "outages" leaves it to a full run. The skip has its headline.
type Hidden struct {
	IsFailure bool
	// ShowsNoOutage is set for a lesser problem of a cluster. It ends an earlier outage, and nothing else.
	ShowsNoOutage bool
}

// Hidden returns nil unless the finding is such a skip.
func (s Set) Hidden() *Hidden { return s.read().hidden }

// SetHidden sets the problem for which the finding stands.
func (s *Set) SetHidden(hidden Hidden) { s.detach().hidden = &hidden }

// A Spare is the redundancy of one cluster or role.
type Spare struct {
	// Of is a name such as "PostgreSQL" or "the MTA".
	Of string `json:"of"`
	// DownNodes are the members whose faults have cost it, if they are known.
	DownNodes []string `json:"down_nodes,omitempty"`
}

// LostSpares returns the spares without which the loss of a node would stop something.
func (s Set) LostSpares() []Spare { return s.read().lostSpares }

// SetLostSpares sets those spares.
func (s *Set) SetLostSpares(spares []Spare) { s.detach().lostSpares = spares }

// Attempts holds when something last failed, or last succeeded, in each way, such as mail to one provider or a login by
// IMAP. A success in one way says nothing about another. The state stores the names, so they must not change.
type Attempts map[string]time.Time

// With returns the latest attempts of both.
func (a Attempts) With(other Attempts) Attempts {
	latest := Attempts{}
	maps.Copy(latest, a)
	for way, at := range other {
		if at.After(latest[way]) {
			latest[way] = at
		}
	}
	return latest
}

// NotEndedBy returns the failures that no success in the same way has followed.
func (a Attempts) NotEndedBy(successes Attempts) Attempts {
	open := maps.Clone(a)
	maps.DeleteFunc(open, func(way string, failed time.Time) bool { return !successes[way].Before(failed) })
	return open
}

// Failures returns the failed attempts that a problem rests on. They leave the log after a time, so the problem is fixed
// only when the [Set.Successes] of later findings from the same node have ended all of them.
func (s Set) Failures() Attempts { return s.read().failures }

// AddFailures adds failed attempts to a problem.
func (s *Set) AddFailures(failures Attempts) { s.detach().failures = s.Failures().With(failures) }

// Successes returns the latest successes that the finding has seen, whatever its status.
func (s Set) Successes() Attempts { return s.read().successes }

// AddSuccesses adds successful attempts.
func (s *Set) AddSuccesses(successes Attempts) { s.detach().successes = s.Successes().With(successes) }

// A Reserve is the free space of a file system. A scheduled run reports a lasting problem again if that gets much worse.
type Reserve struct {
	Bytes uint64 `json:"bytes"`
	// IsRunningOut is set while there is a forecast of the day on which the space will be used up.
	IsRunningOut bool `json:"running_out,omitempty"`
}
