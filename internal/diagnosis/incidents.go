package diagnosis

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// This file reads the incidents off the graph.

// A draft is an incident with the vertices from which it is made.
type draft struct {
	incident.Incident
	head *graph.Vertex
	// findings holds the head, the members and the blocked findings.
	findings []*graph.Vertex
	harm     harm
}

// draftOf returns the incident that lists the finding or its root cause, or nil.
func (d *diagnosis) draftOf(v *graph.Vertex) *draft {
	if v.IsFolded {
		v = d.findListedAs(v.RootCause(), v)
	}
	if v == nil || !v.IsListed() {
		return nil
	}
	return d.draftsByHead[v.Head()]
}

// gatherIncidents makes an incident for each head, in the order of the findings.
func (d *diagnosis) gatherIncidents() {
	d.draftsByHead = map[*graph.Vertex]*draft{}
	for _, v := range d.listed() {
		if v.Head() == v {
			d.draftsByHead[v] = &draft{head: v}
			d.drafts = append(d.drafts, d.draftsByHead[v])
		}
	}

	for _, v := range d.graph.Vertices {
		if draft := d.draftOf(v); draft != nil {
			draft.findings = append(draft.findings, v)
		}
	}
	for _, draft := range d.drafts {
		draft.listFindings()
		draft.listServices(d.result.Services)
	}
}

func (i *draft) listFindings() {
	var members []incident.Member
	for _, v := range i.findings {
		switch {
		case v.IsFolded:
			i.Blocked = append(i.Blocked, v.Position)
		case v != i.head:
			member := newMember(v)
			member.Relation = relationOf(v, i.head)
			members = append(members, member)
		}
	}
	i.SetProblems(newMember(i.head), members)
	i.TooBusy = isTooBusy(i.head)
}

func newMember(v *graph.Vertex) incident.Member {
	refOf := func(v *graph.Vertex) incident.Ref { return incident.Ref{Check: v.Check.ID, Target: v.Target} }
	member := incident.Member{
		Finding: v.Position,
		Ref:     refOf(v),
		Vantage: v.Vantage,
		Status:  v.Status,
		Stopped: v.Stopped,
	}

	switch contributors := v.Contributors(); {
	case v.RootCause() == nil:
	case len(contributors) > 1:
		member.Causes = xslices.Map(contributors, refOf)
	default:
		member.Causes = []incident.Ref{refOf(v.RootCause())}
	}
	return member
}

// relationOf returns how a problem belongs to the incident that has the given head.
func relationOf(v, head *graph.Vertex) incident.Relation {
	switch {
	case isSimilarTo(v, head):
		return incident.Similar
	case v.RootCause() != nil:
		return incident.Outage
	case explainsUnits(v):
		return incident.Cause
	case v.Check.ID == head.Check.ID && v.Status == head.Status && hasErrorLines(v) && errorKeyOf(v) == errorKeyOf(head):
		return incident.SameError
	case v.Stopped:
		return incident.Outage
	case v.Status == checks.Unknown:
		return incident.Unknown
	}
	return incident.Related
}

// isSimilarTo reports whether only edges between similar problems lead from v to the head.
func isSimilarTo(v, head *graph.Vertex) bool {
	next := v.Follow(graph.Similar)
	return next == head || next != nil && isSimilarTo(next, head)
}

// listServices records which of the run's services the incident affects, and whether their users notice.
func (i *draft) listServices(statuses []availability.Status) {
	for _, status := range statuses {
		var effects []userservice.Effect
		for _, v := range i.findings {
			effects = append(effects, badEffectsOn(status, v)...)
		}
		if len(effects) == 0 {
			continue
		}

		worst := slices.MaxFunc(effects, func(a, b userservice.Effect) int {
			return slices.Index(userservice.States, a.State) - slices.Index(userservice.States, b.State)
		})
		i.Services = append(i.Services, incident.Service{Name: status.Service, State: worst.State})
		i.harm = max(i.harm, slices.Max(xslices.Map(effects, harmOfEffect)))
	}
}

// badEffectsOn returns what a problem shows about a service, apart from successes. A report does not store the effects, so
// the service's state stands in for those of the problem that decided it.
func badEffectsOn(status availability.Status, v *graph.Vertex) []userservice.Effect {
	effects := v.Effects
	if len(effects) == 0 && status.Finding == v.Position {
		effects = []userservice.Effect{{Service: status.Service, State: status.State}}
	}
	return xslices.Filter(effects, func(effect userservice.Effect) bool {
		return effect.Service == status.Service && effect.State != userservice.Works
	})
}
