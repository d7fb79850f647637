// Package member describes the members of a cluster for people: their roles, their states and their lag.
// No verdict depends on it.
package member

import (
	"cmp"
	"time"

	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
)

// A Status is what one node has seen of one member.
type Status struct {
	Node string
	// Role is the cluster's own word, such as "leader" or "replica". It is empty if it is unknown.
	Role     string
	Presence Presence
	// Detail is the cluster's own word for the state, such as "streaming", if it says more than Presence.
	Detail string
	Lag    Lag
}

// State returns the member's state in a few words.
func (s Status) State() string { return cmp.Or(s.Detail, s.Presence.String()) }

// A Presence says whether a member runs. If nodes disagree about it, the higher value holds.
type Presence int

// A member is Silent if it has not responded, which may be the fault of the network.
const (
	NotSeen Presence = iota
	Silent
	Down
	Up
)

func (p Presence) String() string {
	return [...]string{NotSeen: "not seen", Silent: "not responding", Down: "down", Up: "up"}[p]
}

// A Lag is how far a member is behind. The zero value means that it was not measured.
type Lag struct {
	Unit   Unit
	Amount int64
	// MinAge is how long [Changes] have been missing at least, or zero if that is unknown.
	MinAge time.Duration
}

// A Unit is what a cluster counts its lag in.
type Unit int

// Kafka has two units, and a partition that is out of sync outweighs any number of records.
const (
	Bytes Unit = iota + 1
	// Changes are those of LDAP, which does not count them. The amount is 1 if any is missing.
	Changes
	Commits
	Transactions
	Records
	Partitions
)

// Behind returns a measured lag. A member that was read after its leader may seem to be ahead, and has no lag.
func Behind(amount int64, unit Unit) Lag { return Lag{Unit: unit, Amount: max(amount, 0)} }

// MissingChanges returns the state of a member that lacks changes; see [Lag.MinAge].
func MissingChanges(minAge time.Duration) Lag { return Lag{Unit: Changes, Amount: 1, MinAge: minAge} }

// IsMeasured reports whether the lag is known.
func (l Lag) IsMeasured() bool { return l.Unit != 0 }

// Compare orders the lags of one cluster, from the unmeasured to the worst.
func (l Lag) Compare(other Lag) int {
	return cmp.Or(cmp.Compare(l.Unit, other.Unit), cmp.Compare(l.Amount, other.Amount), cmp.Compare(l.MinAge, other.MinAge))
}

// Heading returns the words that stand above or before the text of [Lag.String].
func (l Lag) Heading() string {
	if l.Unit == Changes {
		return "missing changes"
	}
	return "lag"
}

// Predicate returns the words that follow the name of a member that is behind, such as "lags by 3 GiB".
func (l Lag) Predicate() string {
	switch {
	case l.Unit != Changes:
		return "lags by " + l.String()
	case l.MinAge == 0:
		return "is missing changes"
	}
	return "has been missing changes " + l.String()
}

// String returns a text such as "3 GiB" or "none", or "" if the lag was not measured.
func (l Lag) String() string {
	if l.IsMeasured() && l.Amount == 0 {
		return "none"
	}

	switch l.Unit {
	case Bytes:
		return amount.BinarySize(l.Amount).String()
	case Changes:
		if l.MinAge == 0 {
			return "some"
		}
		return "for at least " + amount.Age(l.MinAge).String()
	case Commits:
		return english.Count(int(l.Amount), "commit")
	case Transactions:
		return english.Count(int(l.Amount), "transaction")
	case Records:
		return english.Count(int(l.Amount), "record")
	case Partitions:
		return english.Count(int(l.Amount), "partition")
	}
	return ""
}
