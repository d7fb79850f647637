// Package incident defines the result of the diagnosis. The JSON report stores these types as its entries, so their keys
// and values are promised; see docs/report.schema.json.
package incident

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// An Incident is one fault with the problems that belong to it, or several problems that are fixed alike.
type Incident struct {
	// Number is the place in the order in which to fix the incidents, from 1.
	Number int `json:"number"`
	// Status is the worst status among the head and the members.
	Status checks.Status `json:"status"`
	// Head is the most specific cause.
	Head Member `json:"head"`
	// Members are the other problems, in the order of [Relations].
	Members []Member `json:"members,omitempty"`
	// Blocked holds the indexes of the findings that are skipped because of these problems.
	Blocked []int `json:"blocked,omitempty"`
	// Outage is set if the head or a member is an outage. However many are, the incident counts as one.
	Outage   bool      `json:"outage"`
	Services []Service `json:"services,omitempty"`
	// TooBusy is set if the incident holds the results that are missing because their nodes were too busy.
	TooBusy bool `json:"too_busy,omitempty"`
	// WaitingMail lists the MTAs whose deferred mail can be retried once this incident is fixed. At most one incident has any.
	WaitingMail []string `json:"waiting_mail,omitempty"`
}

// A Member is one problem of an incident.
type Member struct {
	Identity
	// Relation is empty for the head.
	Relation Relation `json:"relation,omitempty"`
	// Causes are all root causes of an outage that other failures explain. They may belong to other incidents.
	Causes []Ref `json:"causes,omitempty"`
}

// An Identity is a finding's index, with enough of its fields to notice if somebody has edited the findings.
type Identity struct {
	Finding int `json:"finding"`
	Ref
	Vantage string        `json:"vantage"`
	Status  checks.Status `json:"status"`
	Stopped bool          `json:"stopped,omitempty"`
}

// A Ref identifies the findings of one check on one target.
type Ref struct {
	Check  string `json:"check"`
	Target string `json:"target"`
}

// A Service is a service that an incident affects. Its state is the worst that the incident's findings show, which is
// [userservice.NotSeen] if they only put it in doubt.
type Service struct {
	Name  userservice.Service `json:"name"`
	State userservice.State   `json:"state"`
}

// A Relation says how a member belongs to the head.
type Relation string

// The relations.
const (
	Similar   Relation = "similar"    // it says the same as the head, or has the same fix
	Cause     Relation = "cause"      // another reason why the units fail, with a fix of its own
	SameError Relation = "same-error" // another unit or port with the head's check, status and error
	Related   Relation = "related"    // another problem of the units, or a warning that follows from the incident
	Outage    Relation = "outage"     // an outage that the incident has caused
	Unknown   Relation = "unknown"    // a check that the incident has kept from being decided
)

// Relations lists the relations, causes before their effects.
var Relations = []Relation{Similar, Cause, SameError, Related, Outage, Unknown}

// All returns the head, followed by the members.
func (i Incident) All() []Member { return append([]Member{i.Head}, i.Members...) }

// IsPeerOfHead reports whether the member is the head, or a fault of the same kind that the head does not explain.
func (m Member) IsPeerOfHead() bool {
	return m.Relation == "" || m.Relation == Similar || m.Relation == SameError
}

// IsConsequence reports whether the incident is an outage whose cause has no incident, as during maintenance.
func (i Incident) IsConsequence() bool { return len(i.Head.Causes) > 0 }

// Has reports whether the finding with the given index is the head, a member or blocked.
func (i Incident) Has(finding int) bool {
	return slices.Contains(i.Blocked, finding) || slices.ContainsFunc(i.All(), func(member Member) bool { return member.Finding == finding })
}

// MostSpecificCause returns what to name in place of the root cause of one of the incident's findings. That is the head,
// unless the head has a cause itself, or the root cause is of the head's own kind. One closed port does not explain another.
func (i Incident) MostSpecificCause(root Ref) Ref {
	isRootAndPeer := func(member Member) bool {
		return member.Ref == root && (member.IsPeerOfHead() || member.Check == i.Head.Check)
	}
	if i.IsConsequence() || slices.ContainsFunc(i.Members, isRootAndPeer) {
		return root
	}
	return i.Head.Ref
}

// SetProblems sets the head and the members, and what follows from them.
func (i *Incident) SetProblems(head Member, members []Member) {
	i.Head = head
	i.Members = slices.SortedStableFunc(slices.Values(members), func(a, b Member) int {
		return slices.Index(Relations, a.Relation) - slices.Index(Relations, b.Relation)
	})

	all := i.All()
	i.Status = slices.MaxFunc(all, func(a, b Member) int { return judged.Severity(a.Status) - judged.Severity(b.Status) }).Status
	i.Outage = slices.ContainsFunc(all, func(member Member) bool { return member.Stopped })
}

// Select returns the incidents that have a problem for which keep returns true, each with only those problems. They keep
// their numbers. If a head is left out, the first remaining member takes its place and keeps its relation.
func Select(incidents []Incident, keep func(Member) bool) []Incident {
	var selected []Incident
	for _, incident := range incidents {
		kept := xslices.Filter(incident.All(), keep)
		if len(kept) == 0 {
			continue
		}

		head, members := kept[0], kept[1:]
		for i, member := range members {
			isLikeHead := member.Relation == head.Relation && member.Check == head.Check && member.Status == head.Status
			if isLikeHead && !head.IsPeerOfHead() {
				members[i].Relation = Similar
			}
		}
		incident.SetProblems(head, members)
		selected = append(selected, incident)
	}
	return selected
}
