package impact

// This file has the one function over the model, and the rule for each kind of role.

import (
	"slices"

	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// An Impact says what does not work on a platform.
type Impact struct {
	// Clusters lists the clusters that have stopped, even if all their unseen members work.
	Clusters ClusterOutage
	Harms    []Harm
	// Unchecked lists the clusters that nobody has checked, and that may stop with the nodes that were taken away.
	Unchecked []string
}

// An Extent says how far a harm goes. A greater one is worse.
type Extent int

// The extents.
const (
	// NoSpare means that users notice nothing, because another member serves them.
	NoSpare Extent = iota
	// Doubt means that a problem may affect the service.
	Doubt
	// UnseenSpare means that the node's users depend on another member, and that none was seen to be up.
	UnseenSpare
	// ReadOnly means that users can log in, but cannot change a password or a setting.
	ReadOnly
	// ItsUsers means that the service fails for the node's users.
	ItsUsers
	// Everyone means that the service is broken.
	Everyone
)

// A Harm is what becomes of one service because of one member, or of a cluster.
type Harm struct {
	Service userservice.Service
	Extent  Extent
	// Role and Node name the member. They are empty for a cluster.
	Role *Role
	Node string
	// Faults are the reasons. There may be none for a node that was taken away.
	Faults []Fault

	// Members counts the role's nodes, and Up those that are up, up to two.
	Members, Up int
	// AssumesBalancer is set if only a balancer, of which the run knows nothing, leads the users to another member.
	AssumesBalancer bool

	// isCutOff is set if the member runs, but has no server left on one of its routes.
	isCutOff bool
	// isOnlyForItsUsers is set if a doubt does not concern the users of the other members.
	isOnlyForItsUsers bool
}

// IsProven reports whether a check of the program itself has found one of the faults. Otherwise they are inferred from
// connections, from Consul or from needs.
func (h Harm) IsProven() bool {
	return slices.ContainsFunc(h.Faults, func(fault Fault) bool { return fault.isProven })
}

// Without returns what does not work once the nodes are taken away. Without nodes, that is what does not work now.
func (m Model) Without(nodes ...string) Impact {
	s := lossSimulation{isGone: map[string]bool{}, cutOff: map[*member]cutOffMember{}}
	for _, node := range nodes {
		s.isGone[node] = true
	}
	s.gone = nodes
	s.hasLDAP = len(nodes) == 0 && m.evidence.hasUsedLDAP
	for _, route := range m.routes {
		s.followRoute(route)
	}

	impact := Impact{Clusters: stoppedClusters(m.clusters, nodes), Unchecked: m.uncheckedOn(nodes)}
	for _, l := range m.lanes {
		if l.role.hasOwnUsers {
			impact.Harms = append(impact.Harms, s.weighOwnUsers(l)...)
		} else {
			impact.Harms = append(impact.Harms, s.weighAnyMember(l)...)
		}
	}

	impact.Harms = append(impact.Harms, harmsOfSenders(impact.Harms)...)
	impact.Harms = append(impact.Harms, m.harmsOfClusters(impact.Clusters)...)
	m.addLDAP(&impact, s)
	return impact
}

// A lossSimulation is a model from which some nodes are gone.
type lossSimulation struct {
	gone   []string
	isGone map[string]bool
	// hasLDAP is set if one of the LDAP servers is known to be up.
	hasLDAP bool
	// cutOff holds the members whose route has no server left, and cutOffInOrder lists them.
	cutOff        map[*member]cutOffMember
	cutOffInOrder []place
}

type cutOffMember struct {
	severity severity
	faults   []Fault
}

// followRoute cuts off the route's callers if all its servers are down.
func (s *lossSimulation) followRoute(r route) {
	if !xslices.All(r.servers, func(server *member) bool { return s.severity(server).isDown() }) {
		return
	}

	faults := slices.Clone(r.cuts)
	for _, server := range r.servers {
		faults = append(faults, s.faultsFrom(failing, server)...)
	}
	for _, caller := range r.callers {
		if _, isCutOff := s.cutOff[caller.member]; !isCutOff {
			s.cutOff[caller.member] = cutOffMember{r.severity.in(caller.lane), faults}
			s.cutOffInOrder = append(s.cutOffInOrder, caller)
		}
	}
}

func (s *lossSimulation) severity(m *member) severity {
	if s.isGone[m.node] {
		return closed
	}
	return max(m.severity, s.cutOff[m].severity)
}

// faultsFrom returns the member's faults that have at least the given severity.
func (s *lossSimulation) faultsFrom(least severity, m *member) []Fault {
	return slices.Concat(xslices.Filter(m.faults, func(fault Fault) bool { return fault.severity >= least }), s.cutOff[m].faults)
}

// troubled returns the lane's members that may not be up.
func (s *lossSimulation) troubled(l *lane) []*member {
	members := slices.Clone(l.troubled)
	isListed := func(m *member) bool { return len(m.faults) > 0 || len(m.cuts) > 0 }

	for _, node := range s.gone {
		if m := l.byNode[node]; m != nil && !isListed(m) {
			members = append(members, m)
		}
	}
	for _, caller := range s.cutOffInOrder {
		if caller.lane == l && !isListed(caller.member) && !s.isGone[caller.node] {
			members = append(members, caller.member)
		}
	}
	return members
}

// anyUsed reports whether a member that clients use fulfils the condition.
func anyUsed(l *lane, holds func(*member) bool) bool {
	return slices.ContainsFunc(l.members, func(m *member) bool { return !m.isUnused && holds(m) })
}

// hasClients reports whether clients come to the member and stay with it.
func (s *lossSimulation) hasClients(p place) bool {
	isPreferredAndOpen := func(m *member) bool { return !m.isStandby && s.severity(m) != closed }
	return !p.isUnused && s.severity(p.member) != closed && (!p.isStandby || !anyUsed(p.lane, isPreferredAndOpen))
}

// countUp returns the number of used members that are up, but stops at two.
func (s *lossSimulation) countUp(l *lane) int {
	up := 0
	anyUsed(l, func(m *member) bool {
		if m.wasSeen && s.severity(m) == faultless {
			up++
		}
		return up == 2
	})
	if l.role == ldap && s.hasLDAP {
		return max(up, 1)
	}
	return up
}

// weighAnyMember returns the harms in a lane in which any member suffices.
func (s *lossSimulation) weighAnyMember(l *lane) []Harm {
	troubled := s.troubled(l)
	if len(troubled) == 0 {
		return nil
	}

	up := s.countUp(l)
	areAllDown := !anyUsed(l, func(m *member) bool { return !s.severity(m).isDown() })
	areAllInDoubt := !anyUsed(l, func(m *member) bool { return s.severity(m) == faultless })

	var harms []Harm
	for _, m := range troubled {
		harm := Harm{Service: l.service, Role: l.role, Node: m.node, Members: len(l.members), Up: up, Faults: s.faultsFrom(impaired, m)}

		switch severity := s.severity(m); {
		case !l.breaksService:
			// A node that is gone is as doubtful as one that has failed.
			if areAllInDoubt && s.isGone[m.node] {
				harm.Extent = Doubt
				harms = append(harms, harm)
			}
		case severity >= impaired:
			harm.Extent = s.extentOfLoss(place{m, l}, up, areAllDown)
			harm.AssumesBalancer = harm.Extent == NoSpare && l.role.facesUsers && !l.hasKnownRoute
			harms = append(harms, harm)
		}

		// No other member helps the users who come to one whose own check has found a problem.
		keepsItsUsers := l.role.facesUsers && s.hasClients(place{m, l}) && slices.ContainsFunc(m.faults, Fault.isProvenDoubt)
		if areAllInDoubt && !m.isUnused || keepsItsUsers {
			harms = appendDoubts(harms, place{m, l}, !areAllInDoubt)
		}
	}
	return harms
}

// extentOfLoss returns how far the loss of a member goes in a lane in which any member suffices.
func (s *lossSimulation) extentOfLoss(p place, up int, areAllDown bool) Extent {
	switch {
	case p.isUnused:
		return NoSpare
	case areAllDown:
		return Everyone
	case p.lane.role.facesUsers && s.hasClients(p):
		return ItsUsers
	case up == 0 && s.severity(p.member).isDown():
		return UnseenSpare
	}
	return NoSpare
}

// weighOwnUsers returns the harms in a lane in which each member has its own users.
func (s *lossSimulation) weighOwnUsers(l *lane) []Harm {
	troubled := s.troubled(l)
	if len(troubled) == 0 {
		return nil
	}

	isLost := func(m *member) bool { return s.severity(m).isDown() || s.isCutFromAll(m) }
	areAllLost := !anyUsed(l, func(m *member) bool { return !isLost(m) })

	var harms []Harm
	for _, m := range troubled {
		harm := Harm{Service: l.service, Role: l.role, Node: m.node, Members: len(l.members), Faults: s.faultsFrom(impaired, m)}
		harm.isCutOff = s.cutOff[m].severity.isDown() && !s.isGone[m.node] && !m.severity.isDown()
		for _, cut := range m.cuts {
			if !s.severity(m).isDown() && s.hasClients(cut.caller) {
				harm.Faults = append(harm.Faults, cut.fault)
			}
		}

		switch {
		case m.isUnused:
			harm.Extent = NoSpare
		case areAllLost:
			harm.Extent = Everyone
		default:
			harm.Extent = ItsUsers
		}

		if len(harm.Faults) > 0 || isLost(m) {
			harms = append(harms, harm)
		}
		if !m.isUnused {
			harms = appendDoubts(harms, place{m, l}, true)
		}
	}
	return harms
}

// isCutFromAll reports whether the connections to the server fail from every caller that has clients.
func (s *lossSimulation) isCutFromAll(server *member) bool {
	if len(server.cuts) == 0 {
		return false
	}

	isCut := map[*member]bool{}
	for _, cut := range server.cuts {
		isCut[cut.caller.member] = true
	}

	callers := server.cuts[0].caller.lane
	serves := func(m *member) bool { return s.hasClients(place{m, callers}) }
	return anyUsed(callers, serves) && !anyUsed(callers, func(m *member) bool { return serves(m) && !isCut[m] })
}

// harmsOfSenders returns the harms to outgoing mail for the users who can send neither from webmail nor from a mail client.
// If all users depend on one node, that is only a doubt, because the server may still send for applications.
func harmsOfSenders(harms []Harm) []Harm {
	ofSubmission := xslices.Filter(harms, func(harm Harm) bool {
		return harm.Service == clients && harm.Extent >= ItsUsers && (harm.Role == mta || harm.Role == loginServer)
	})
	ofWebmail := xslices.Filter(harms, func(harm Harm) bool {
		return harm.Service == webmail && harm.Extent >= ItsUsers && harm.Role != ldap
	})
	if len(ofSubmission) == 0 || len(ofWebmail) == 0 {
		return nil
	}

	ofWebmail = xslices.Filter(ofWebmail, func(harm Harm) bool { return harm.Members > 1 })
	if len(ofWebmail) == 0 {
		return xslices.Map(ofSubmission, asDoubtOfSenders)
	}

	// The way that fails for fewer users says who cannot send.
	isForEveryone := func(harm Harm) bool { return harm.Extent == Everyone }
	narrower := ofWebmail
	if slices.ContainsFunc(ofWebmail, isForEveryone) && !slices.ContainsFunc(ofSubmission, isForEveryone) {
		narrower = ofSubmission
	}

	for i := range narrower {
		narrower[i].Service = outgoing
	}
	return narrower
}

func asDoubtOfSenders(harm Harm) Harm {
	harm.Service, harm.Extent = outgoing, Doubt
	harm.Faults = xslices.Map(harm.Faults, func(fault Fault) Fault {
		fault.Evidence = userservice.AsDoubt(fault.Evidence)
		return fault
	})
	return harm
}

// appendDoubts appends a harm for the doubts about a member, if there are any.
func appendDoubts(harms []Harm, p place, isOnlyForItsUsers bool) []Harm {
	doubts := xslices.Filter(p.faults, func(fault Fault) bool { return fault.severity == doubtful })
	if len(doubts) == 0 {
		return harms
	}
	return append(harms, Harm{
		Service:           p.lane.service,
		Extent:            Doubt,
		Role:              p.lane.role,
		Node:              p.node,
		Members:           len(p.lane.members),
		Faults:            doubts,
		isOnlyForItsUsers: isOnlyForItsUsers,
	})
}
