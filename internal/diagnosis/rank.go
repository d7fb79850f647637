package diagnosis

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/checklist"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// This file puts the incidents in the order in which to fix them. docs/reference/report.md outlines that order for users.

// A harm is what an incident does to the platform. A greater one is worse.
type harm int

const (
	harmsNeither harm = iota
	costsRedundancy
	hurtsUsers
	// splitsData is worse than an outage, because each further write may be lost.
	splitsData
)

func (h harm) String() string {
	return [...]string{"neither hurts users nor costs redundancy", "costs redundancy", "hurts users", "splits data"}[h]
}

func harmOfEffect(effect userservice.Effect) harm {
	switch {
	case effect.Impact == userservice.OnRedundancy:
		return costsRedundancy
	case effect.HarmsUsers():
		return hurtsUsers
	}
	return harmsNeither
}

// rank sorts and numbers the incidents.
func (d *diagnosis) rank() {
	d.weighOutagesAndRedundancy()
	slices.SortStableFunc(d.drafts, compareUrgency)

	incidents := &d.result.Incidents
	var waived []incident.Incident
	for _, draft := range d.withPrerequisitesFirst(d.drafts) {
		if draft.head.IsWaived() {
			waived = append(waived, draft.Incident)
		} else {
			draft.Number = len(incidents.Open) + 1
			incidents.Open = append(incidents.Open, draft.Incident)
		}
	}
	incidents.AcceptedOutages = incident.Select(waived, func(member incident.Member) bool { return member.Stopped })
}

// compareUrgency orders the more urgent incident first. Among equals the order of the catalogue remains.
func compareUrgency(a, b *draft) int {
	stepA, stepB := a.upgradeStep(), b.upgradeStep()
	return cmp.Or(
		compareSections(a, b),
		trueFirst(stepA.IsDangerous, stepB.IsDangerous),
		cmp.Compare(stepA.Position, stepB.Position),

		cmp.Compare(b.harm, a.harm),
		cmp.Compare(b.countBrokenServices(), a.countBrokenServices()),
		cmp.Compare(len(b.Services), len(a.Services)),
		cmp.Compare(a.foundationRank(), b.foundationRank()),
	)
}

// foundations lists the checks whose failures keep many other fixes from working, the most basic first. A fix may run
// Carbonio's commands, log in to a node, install a package or query a time server.
var foundations = []string{
	checks.NetworkGatewayID, checks.NetworkPingID, checks.DNSResolversID, checks.SystemInstallationID, checks.DirectoryPasswordsID,
}

// foundationRank returns a number that is smallest for what frees a machine for Carbonio. Next are
// [checks.Check.FixFirst] and the next step of an installation, which only its prerequisites precede. The number is
// greater if no other fix needs this one, and greatest for the installer's tools, which are needed only after all else.
func (i *draft) foundationRank() int {
	switch position := slices.Index(foundations, i.head.Check.ID); {
	case i.head.Marks.Has(mark.EndsOtherUse) && i.head.Marks.Prerequisites() == nil:
		return -2 // Until then, all other fixes of the machine are withheld.
	case i.head.Check.FixFirst, i.head.Marks.Prerequisites() != nil:
		return -1
	case position >= 0 && i.Status == checks.Fail:
		return position
	case i.head.Check.ID == checkid.ControlAnsible, i.head.Check.ID == checkid.ControlCollections:
		return len(foundations) + 1
	}
	return len(foundations)
}

// compareSections orders failures, unknown results, warnings, and then the stages of an upgrade's checklist.
func compareSections(a, b *draft) int {
	return cmp.Or(
		cmp.Compare(slices.Index(checklist.Stages, a.upgradeStep().Stage), slices.Index(checklist.Stages, b.upgradeStep().Stage)),
		cmp.Compare(judged.Severity(b.Status), judged.Severity(a.Status)),
	)
}

// upgradeStep returns the incident's place in the checklist of an upgrade, which has no room for related problems.
func (i *draft) upgradeStep() checklist.Item {
	isSimilar := func(member incident.Member) bool { return member.Relation == incident.Similar }
	if i.head.Checklist.Stage == "" || !xslices.All(i.Members, isSimilar) {
		return checklist.Item{}
	}
	return i.head.Checklist
}

func (i *draft) countBrokenServices() int {
	return len(xslices.Filter(i.Services, func(service incident.Service) bool { return service.State == userservice.Broken }))
}

// weighOutagesAndRedundancy raises the harm of the failures that have split a cluster, have an outage or have cost redundancy,
// and of all that have contributed to that.
func (d *diagnosis) weighOutagesAndRedundancy() {
	raise := func(to harm, findings []*graph.Vertex) {
		for _, v := range findings {
			if draft := d.draftOf(v); draft != nil && draft.Status == checks.Fail {
				draft.harm = max(draft.harm, to)
			}
		}
	}

	for _, v := range d.graph.Vertices {
		switch {
		case v.Marks.Has(mark.SeveralLeaders):
			raise(splitsData, []*graph.Vertex{v})
		case v.Stopped:
			raise(hurtsUsers, append(v.Contributors(), v))
		case showsLostRedundancy(v), v.Status == checks.Fail && checkid.SubjectOf(v.Check.ID) == checkid.Replica:
			raise(costsRedundancy, append(v.Contributors(), v))
		}
	}

	// A promise names only its first obstacle, and a cluster without a spare has none.
	for ref := range requiredForFailover(d.result.Clusters) {
		raise(costsRedundancy, d.graph.Find(ref, checks.Fail))
	}
}

// requiredForFailover returns the set of findings that must not fail if the clusters are to survive a failure.
func requiredForFailover(clusters []checks.Cluster) map[checks.FindingRef]bool {
	required := map[checks.FindingRef]bool{}
	for _, cluster := range clusters {
		if len(cluster.Members) < 2 {
			continue
		}
		for _, refs := range cluster.Requires {
			for _, ref := range refs {
				required[ref] = true
			}
		}
	}
	return required
}

// withPrerequisitesFirst returns the incidents, each preceded by those of its section that must be fixed before it.
func (d *diagnosis) withPrerequisitesFirst(drafts []*draft) []*draft {
	ordered := make([]*draft, 0, len(drafts))
	isPlaced := map[*draft]bool{}

	var place func(*draft)
	place = func(next *draft) {
		if isPlaced[next] {
			return
		}
		isPlaced[next] = true

		for _, problem := range d.findPrerequisites(next.head) {
			earlier := d.draftOf(problem)
			if earlier != nil && earlier.head.IsWaived() == next.head.IsWaived() && compareSections(earlier, next) == 0 {
				place(earlier)
			}
		}
		if names := next.head.Marks.Prerequisites(); names != nil {
			for _, earlier := range drafts {
				if earlier.obstructsStep(next, names) {
					place(earlier)
				}
			}
		}
		ordered = append(ordered, next)
	}

	for _, draft := range drafts {
		place(draft)
	}
	return ordered
}

// obstructsStep reports whether the incident has a failure of the named subjects or checks, on a node that is to take
// the step of an installation.
func (i *draft) obstructsStep(step *draft, names []string) bool {
	if i.head.IsWaived() != step.head.IsWaived() || compareSections(i, step) != 0 {
		return false
	}

	return slices.ContainsFunc(i.findings, func(v *graph.Vertex) bool {
		isNamed := slices.Contains(names, v.Check.ID) || slices.Contains(names, checkid.SubjectOf(v.Check.ID))
		isOnSameNode := func(other *graph.Vertex) bool { return v.Vantage == "" || v.Vantage == other.Vantage }
		return isNamed && slices.ContainsFunc(step.findings, isOnSameNode)
	})
}

// findPrerequisites returns the problems that v names as possible causes, and those whose fix its own fix needs.
func (d *diagnosis) findPrerequisites(v *graph.Vertex) []*graph.Vertex {
	refs := causes.NamedBy(v.Finding)
	switch checkid.SubjectOf(v.Check.ID) {
	case checkid.Hosts:
		refs = append(slices.Clip(refs), fault.Ref(checkid.SystemHostname, v.Vantage))
	case checkid.Repository:
		refs = append(slices.Clip(refs), fault.NoKeyServer.On(v.Vantage).Ref())
	}
	return slices.Collect(d.graph.CausesAmong(refs, v, causes.Any, v.Status))
}

// trueFirst orders true before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
