// Package news defines what scheduled runs keep about a problem, to decide when to report it and in which words.
//
// The report derives the [Facts] of each problem from its incident. The history follows the problem's [Course] by the
// [Rules] of the run, and returns the changes to report. The report groups those into an [Item] for each incident, from
// which the messages are made. The state stores Facts, Course and Sighting, so their keys and values are promised.
package news

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/model/userservice"
)

// Facts describe a problem for a message, also after it has ended. The state of releases up to 0.5.0 has none.
type Facts struct {
	Headline mark.Headline `json:"headline"`
	// Nodes are the nodes that have the fault. There are none for a fault of DNS, a bucket or a whole cluster.
	Nodes []string `json:"nodes,omitempty"`

	// Harm is that of the problem's incident, and Services are those whose users suffer from it.
	Harm     Harm                  `json:"harm,omitempty"`
	Services []userservice.Service `json:"services,omitempty"`
	// MayHarm is set if the incident is a failure that may affect a service, but no harm was seen.
	MayHarm bool `json:"may_harm,omitempty"`
	// Cluster is set if the problem itself says that a cluster has stopped, or is split.
	Cluster *ClusterOutage `json:"cluster,omitempty"`
	// Explains holds the keys of the failures that are folded into an incident which may harm users, if this is its head.
	// A run without the head's check finds them as problems of their own.
	Explains []string `json:"explains,omitempty"`

	// IsSecondary is set if the problem only follows from the head of its incident, and so is no news by itself.
	IsSecondary bool `json:"secondary,omitempty"`
	// IsOfUnit is set if the problem belongs to a systemd unit.
	IsOfUnit bool `json:"of_unit,omitempty"`
	// IsEvent and IsInTransition hold the traits [mark.Event] and [mark.InTransition].
	IsEvent        bool          `json:"event,omitempty"`
	IsInTransition bool          `json:"in_transition,omitempty"`
	Reserve        *mark.Reserve `json:"reserve,omitempty"`
	// Failures are the attempts in a log that the problem rests on; see [mark.Set.Failures].
	Failures mark.Attempts `json:"failures,omitempty"`
	// Spares is set if the problem only says that these are lost or not confirmed.
	Spares []mark.Spare `json:"spares,omitempty"`
	// CostSpares names the clusters that the incident has left without a spare, if this is its head.
	CostSpares []string `json:"cost_spares,omitempty"`

	// IsRemoved is set in the change that ends a problem of a custom check which no longer runs.
	IsRemoved bool `json:"-"`
	// IsDeparture is set in the change that says that a node is gone. That change has no check.
	IsDeparture bool `json:"-"`
	// MayBeBehindBalancer holds the trait [mark.OfServedCertificate].
	MayBeBehindBalancer bool `json:"-"`
	// IsTooBusy is set if an overload has spoiled the result. The state keeps that, and SilentPorts, in its [Overload].
	IsTooBusy bool `json:"-"`
	// SilentPorts holds the targets in the incident that have the trait [mark.OfSilentProgram], if this is its head.
	SilentPorts []string `json:"-"`
}

// AreKnown reports whether the facts come from a release that records them.
func (f Facts) AreKnown() bool { return f.Headline != mark.Headline{} }

// LostNodes returns the nodes without which the problem cannot be found any more, if the known nodes lack them. These are
// the node that has found it, or else all those that have the fault.
func (f Facts) LostNodes(vantage string, known []string) []string {
	isKnown := func(node string) bool { return slices.Contains(known, node) }

	switch {
	case vantage != "" && !isKnown(vantage):
		return []string{vantage}
	case slices.ContainsFunc(f.Nodes, isKnown):
		return nil
	}
	return f.Nodes
}

// HarmsUsers reports whether one of the four services fails for some or all of its users.
func (f Facts) HarmsUsers() bool { return len(f.Services) > 0 }

// IsUrgent reports whether the five-minute run reports the problem.
func (f Facts) IsUrgent() bool { return f.Harm != Harmless || f.MayHarm }

// A Sighting is a problem as the list of earlier runs names it.
type Sighting struct {
	Headline string        `json:"headline"`
	Status   checks.Status `json:"status"`
	Nodes    []string      `json:"nodes,omitempty"`
	Harm     Harm          `json:"harm,omitempty"`
}

// A ClusterOutage is a stopped or split cluster.
type ClusterOutage struct {
	// Members are the nodes whose faults have caused it, as far as they are known.
	Members []string `json:"members,omitempty"`
}

// A Harm says how much an incident has stopped.
type Harm string

// The harms.
const (
	Harmless Harm = ""
	Degraded Harm = "degraded" // a service fails for some of its users
	Stopped  Harm = "stopped"  // something that the platform needs has stopped, such as a cluster, but no service is broken
	Broken   Harm = "broken"   // users cannot use a service
)

var harmsMildestFirst = []Harm{Harmless, Degraded, Stopped, Broken}

// Exceeds reports whether the harm is worse than the other.
func (h Harm) Exceeds(other Harm) bool {
	return slices.Index(harmsMildestFirst, h) > slices.Index(harmsMildestFirst, other)
}

// IsOutage reports whether something has stopped altogether.
func (h Harm) IsOutage() bool { return h.Exceeds(Degraded) }

// A Course is how a problem has developed, and what its reader knows of that.
type Course struct {
	// Onsets are the times at which the problem has lately appeared.
	Onsets []time.Time `json:"onsets,omitempty"`
	// Turned is when the problem last appeared or disappeared.
	Turned time.Time `json:"turned,omitzero"`
	// ToldReserve is the free space when the problem was last news.
	ToldReserve *mark.Reserve `json:"told_reserve,omitempty"`
	// IsUntold is set if the message about the problem's start could not be delivered.
	IsUntold bool `json:"untold,omitempty"`
	// IsUnseen is set if the last run that should have seen the problem has no evidence that it lasts, nor that it has ended.
	IsUnseen bool `json:"unseen,omitempty"`
	// IsEndTold is set if the end of the problem's incident was reported by a run that could not check this problem.
	IsEndTold bool `json:"end_told,omitempty"`
}

// An Overload is what a reader's runs have found about nodes that are too busy to be checked.
type Overload struct {
	// Since is when the runs began to find it. It is zero if the last one has not.
	Since time.Time `json:"since,omitzero"`
	Told  time.Time `json:"told,omitzero"`
	// SilentPorts are the ports of the programs that have answered no probe in the last run.
	SilentPorts []string `json:"silent_ports,omitempty"`
}

// NodeLists holds the platform's nodes as the last complete run has found them, by their source, such as "/etc/hosts".
type NodeLists map[string][]string

// EarlierSilentPorts hands [Overload.SilentPorts] to the next run with --changes.
var EarlierSilentPorts = checks.Input[[]string]{Name: "silent ports of the last run"}

// Rules say what a reader wants to hear.
type Rules struct {
	// RemindAfter is the time after which a lasting problem is reported again. Outages have a time of their own.
	RemindAfter, RemindOfOutageAfter time.Duration
	// ByIncident leaves out the changes of secondary problems, unless their incident has news too.
	ByIncident bool
	// IsGate makes every return of a problem new, also while it is flapping. A gate must not pass it to spare the reader noise.
	IsGate bool
	// Kind is that of the reader's timer. For "outages", only the start, the lasting and the end of a [Harm], or of a possible
	// one, are news. All else is left to a later run.
	Kind runkind.Kind
	// Config identifies the run's configuration files. A run cannot end a problem that only runs with other files have found.
	Config string
}

// IsDue reports whether it is time to repeat a message. That may be up to an hour early, because the daily timer's delay
// varies that much, and a run that is a minute early must not wait for the next day.
func IsDue(sent, now time.Time, interval time.Duration) bool {
	return now.Sub(sent) >= interval-min(time.Hour, interval/24)
}
