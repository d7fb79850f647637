package news

import (
	"time"

	"carbonio-check/checks"
)

// An Item is the news about one incident.
type Item struct {
	Kind   Kind
	Status checks.Status
	// Facts are those of the problem that leads the item, with the nodes of all its problems. If the incident has stopped
	// or split a cluster, the headline says that.
	Facts
	// Former are that problem's facts in the earlier run.
	Former Facts
	// Since is when the problem began, or zero if that is not known.
	Since time.Time
	// IsLate is set if the problem has ended, and the reader has never heard of it.
	IsLate bool
	// CustomCheck is the name of the custom check that the item is about, or "".
	CustomCheck string
	// StillDown lists what has not come back at the end of a cluster's outage.
	StillDown []DownMember

	// Details and Fix are plain text whose sentences are not wrapped. They may quote files and servers.
	Details, Fix string
}

// A DownMember is a member of a cluster that does not work.
type DownMember struct {
	// Program is a name such as "Kafka". It is empty if the whole node is silent.
	Program, Node string
}

// A Kind says what has happened to an incident.
type Kind int

// The kinds, in the order in which they stand for an incident that has several.
const (
	Began Kind = iota // it is new, or has become worse
	KeepsFailing
	Changed
	Lasts
	Repaired
	Gone      // it is no longer found, although no check has shown that it is repaired
	Unchecked // it did harm and its check no longer applies, or a custom check or a node was removed
	Waived
)

// IsOpen reports whether the incident still needs a fix.
func (k Kind) IsOpen() bool { return k <= Lasts }

// EndsHarm reports whether the item is the end of an outage or of a degraded service. The problem itself may remain.
func (i Item) EndsHarm() bool {
	if i.Former.Harm == Harmless || i.Kind == Waived || i.Kind == Unchecked {
		return false
	}
	return !i.Kind.IsOpen() || i.Kind == Changed && i.Harm == Harmless && i.Status != checks.Unknown
}
