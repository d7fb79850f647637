package impact

import (
	"iter"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Model holds the members of all roles as a run has found them. It refers to the run's findings.
type Model struct {
	scope    checks.Scope
	evidence *evidence
	clusters []checks.Cluster
	lanes    []*lane
	routes   []route
	// unchecked lists the clusters that no probing node has checked.
	unchecked []uncheckedCluster
	// isKnownToUser is nil if all findings are reported.
	isKnownToUser func(failure *checks.Finding) bool
}

// New returns the model of a run. The clusters are the reports of all probing nodes.
func New(scope checks.Scope, findings iter.Seq[*checks.Finding], clusters []checks.Cluster) Model {
	m := newIntactModel(scope, collectEvidence(scope, findings))
	for _, job := range jobs {
		if job.appliesTo != nil && !job.appliesTo(scope) {
			continue
		}
		for _, node := range m.nodesOf(job.role) {
			jobOnNode{job: job, node: node, model: &m}.addEvidence()
		}
	}
	m.addNeeds()
	// Symptoms come last, because a member's first fault stands for all.
	m.addJudgedEffects()

	m.addRoutes()
	return m.WithClusters(clusters)
}

// Input hands the model from the diagnosis to the modules. It includes the checks that were only consulted.
var Input = checks.Input[Model]{Name: "impact"}

// For returns the model for [checks.Module.Conclude], with the given clusters. If the scope has none, as in the tests of
// one module, it is made from the findings.
func For(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) Model {
	if model, isSet := Input.Value(scope); isSet {
		return model.WithClusters(clusters)
	}
	return New(scope, xslices.Pointers(findings), clusters)
}

// WithVisibility returns the model of a run that reports only some of its failures. The function also returns true for
// those that the user has accepted.
func (m Model) WithVisibility(isKnownToUser func(failure *checks.Finding) bool) Model {
	m.isKnownToUser = isKnownToUser
	return m
}

// IsKnownToUser reports whether the run reports any of the faults, or the user has accepted one.
func (m Model) IsKnownToUser(faults []Fault) bool {
	return m.isKnownToUser == nil || slices.ContainsFunc(faults, func(fault Fault) bool { return m.isKnownToUser(fault.Finding) })
}

// AsDesigned returns the model of the same platform with every member up.
func (m Model) AsDesigned() Model {
	designed := newIntactModel(m.scope, m.evidence)
	for _, lane := range designed.lanes {
		for _, member := range lane.members {
			member.wasSeen = true
		}
	}

	designed.addRoutes()
	designed.clusters = xslices.Map(m.clusters, withAllMembersWorking)
	return designed
}

// newIntactModel returns a model whose members are all unseen, and have no fault.
func newIntactModel(scope checks.Scope, evidence *evidence) Model {
	m := Model{scope: scope, evidence: evidence}
	for _, role := range roles {
		nodes := m.nodesOf(role)
		for _, service := range userservice.All {
			m.lanes = append(m.lanes, m.newLane(service, role, nodes))
		}
	}
	return m
}

// nodesOf returns the members of a role. A node that is still to be installed is none.
func (m *Model) nodesOf(role *Role) []string {
	nodes := platform.NodeNames(m.scope.Topology.NodesWith(role.components...))
	return slices.DeleteFunc(nodes, m.scope.IsJoining)
}

// newLane returns a lane without members if the service does not depend on the role.
func (m *Model) newLane(service userservice.Service, role *Role, nodes []string) *lane {
	l := &lane{service: service, role: role, byNode: map[string]*member{}}
	ofRole := xslices.Filter(jobs, func(job job) bool { return job.role == role })
	l.breaksService = slices.ContainsFunc(ofRole, func(job job) bool { return slices.Contains(job.breaks, service) })
	if !l.breaksService && !slices.ContainsFunc(ofRole, func(job job) bool { return slices.Contains(job.mayAffect, service) }) {
		return l
	}

	for _, node := range nodes {
		l.byNode[node] = &member{node: node}
		l.members = append(l.members, l.byNode[node])
	}

	switch {
	case role.facesUsers:
		m.applyEntrances(l)
	case role.hasOwnUsers && !xslices.All(nodes, func(node string) bool { return m.evidence.has(mark.HasNoAccounts, node) }):
		for _, member := range l.members {
			member.isUnused = m.evidence.has(mark.HasNoAccounts, member.node)
		}
	}
	return l
}

// applyEntrances marks the members to which DNS does not lead the clients, or only in the second place.
func (m *Model) applyEntrances(l *lane) {
	entrances := m.evidence.entrances[l.service]
	leadsElsewhere := func(entrance mark.Entrance) bool {
		return len(entrance.Preferred) == 0 || !xslices.All(entrance.Nodes(), func(node string) bool { return l.byNode[node] != nil })
	}
	if len(entrances) == 0 || slices.ContainsFunc(entrances, leadsElsewhere) {
		return
	}

	isListed, isPreferred := map[string]bool{}, map[string]bool{}
	for _, entrance := range entrances {
		for _, node := range entrance.Nodes() {
			isListed[node] = true
			isPreferred[node] = isPreferred[node] || slices.Contains(entrance.Preferred, node)
		}
	}

	l.hasKnownRoute = true
	for _, member := range l.members {
		// The Internet may see other records than the nodes do. Mail from there proves that it reaches the member.
		hasTakenMail := l.service == incoming && m.evidence.worksThrough[serviceOnNode{incoming, member.node}]
		member.isUnused = !isListed[member.node] && !hasTakenMail
		member.isStandby = isListed[member.node] && !isPreferred[member.node]
	}
}

func (m *Model) lane(service userservice.Service, role *Role) *lane {
	return m.lanes[slices.Index(roles, role)*len(userservice.All)+slices.Index(userservice.All, service)]
}

// placesOf returns the node's member in each lane of the callers.
func (m *Model) placesOf(node string, callers []caller) []place {
	var places []place
	for _, caller := range callers {
		for _, service := range caller.services {
			if l := m.lane(service, caller.role); l.byNode[node] != nil {
				places = append(places, place{l.byNode[node], l})
			}
		}
	}
	return places
}

func (m *Model) addNeeds() {
	for _, need := range needs {
		evidence := need.evidence
		if need.severity == doubtful {
			evidence = userservice.AsDoubt(evidence)
		}

		for _, node := range m.scope.Topology.Nodes {
			// On an LDAP server, the port that HAProxy has elsewhere is the server's own.
			if need.severity == lacksLDAP && node.Has(ldap.components...) {
				continue
			}

			if need.confirmedBy != "" && !m.evidence.has(need.confirmedBy, node.Name) {
				continue
			}

			for _, failure := range m.evidence.failures(need.fault(node.Name).Ref()) {
				for _, caller := range m.placesOf(node.Name, need.callers) {
					caller.lane.addFault(Fault{Finding: failure, Node: node.Name, Evidence: evidence, severity: need.severity})
				}
			}
		}
	}
}
