package impact

// This file answers questions about single nodes.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Nodes returns the members of all roles that may still do any of their jobs, sorted.
func (m Model) Nodes() []string {
	var nodes []string
	for _, l := range m.lanes {
		for _, member := range l.members {
			if l.breaksService && !member.severity.isDown() {
				nodes = append(nodes, member.node)
			}
		}
	}
	return xslices.SortedUnique(nodes)
}

// ServicesWithoutUsers returns the services that the users of every mailstore lose in the stops.
func (m Model) ServicesWithoutUsers(stops Stops) Stops {
	l := m.lane(incoming, mailstore)
	isLostToAll := func(service userservice.Service) bool {
		return len(l.members) > 0 && !anyUsed(l, func(other *member) bool { return !stops.mailboxes[serviceOnNode{service, other.node}] })
	}

	lost := xslices.Filter(userservice.All, func(service userservice.Service) bool {
		return isLostToAll(service) || service == outgoing && isLostToAll(webmail) && isLostToAll(clients)
	})
	return Stops{Services: xslices.Map(lost, userservice.Service.Title)}
}

// MustRestartApart reports whether one of the nodes may hold the replicas of the other's mailboxes.
func (m Model) MustRestartApart(a, b platform.Node) bool {
	mayHoldReplicasOf := func(holder, source platform.Node) bool {
		return m.evidence.has(mark.HasReplicatedAccounts, source.Name) ||
			m.evidence.has(mark.HasNoAccounts, holder.Name) && !m.evidence.has(mark.HasNoAccounts, source.Name)
	}
	return a.Has(mailstore.components...) && b.Has(mailstore.components...) && (mayHoldReplicasOf(a, b) || mayHoldReplicasOf(b, a))
}

// A DownMember is a node that is down in some of its roles.
type DownMember struct {
	Node   string
	Roles  []string
	Faults []Fault
}

// DownMembers returns the nodes that are down in any role, in the order of their names.
func (i Impact) DownMembers() []DownMember {
	var down []DownMember
	indexOf := map[string]int{}

	for _, harm := range i.Harms {
		if harm.Extent == Doubt || len(harm.Faults) == 0 {
			continue
		}
		if _, isListed := indexOf[harm.Node]; !isListed {
			indexOf[harm.Node] = len(down)
			down = append(down, DownMember{Node: harm.Node})
		}

		member := &down[indexOf[harm.Node]]
		member.Roles = xslices.AppendMissing(member.Roles, harm.Role.Name)
		member.Faults = append(member.Faults, harm.Faults...)
	}

	slices.SortFunc(down, func(a, b DownMember) int { return cmp.Compare(a.Node, b.Node) })
	return down
}

// Describe returns a sentence about the member's first fault, such as "nginx is down on edge2.example.com".
func (d DownMember) Describe() string {
	fault := d.Faults[0]
	if strings.Contains(fault.Evidence, fault.Node) {
		return fault.Evidence
	}
	return fault.Evidence + " on " + fault.Node
}
