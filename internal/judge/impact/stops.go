package impact

// This file puts into words what stops when nodes are taken away.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// Stops lists what stops, by the names that messages use.
type Stops struct {
	Clusters ClusterOutage
	// Mailboxes holds the mailstores whose users lose a service, and Services what all users or those of a node lose.
	Mailboxes, Services []string
	// Possibly holds the services that may be affected, WithUnseenSpare those that depend on a member which nobody has
	// seen, and Unchecked the clusters that nobody has checked.
	Possibly, WithUnseenSpare, Unchecked []string
	// Balanced holds the nodes whose users only a balancer leads to another one.
	Balanced []string
}

// Stops returns the impact in words.
func (i Impact) Stops() Stops {
	stops := Stops{Clusters: i.Clusters, Unchecked: cluster.Difference(i.Unchecked, i.Clusters.All())}

	for _, service := range userservice.All {
		harms := xslices.Filter(i.Harms, func(harm Harm) bool { return harm.Service == service })
		isBroken := slices.ContainsFunc(harms, func(harm Harm) bool { return harm.Extent == Everyone })
		isBrokenByOtherRole := slices.ContainsFunc(harms, func(harm Harm) bool { return harm.Extent == Everyone && !harm.hasOwnUsers() })
		if isBroken {
			stops.Services = append(stops.Services, service.Title())
		}

		for _, harm := range harms {
			switch {
			case harm.Extent >= ItsUsers && harm.hasOwnUsers() && (!harm.isCutOff || !isBrokenByOtherRole):
				stops.Mailboxes = appendOnce(stops.Mailboxes, harm.Node)
			case isBroken:
			case harm.Extent == ItsUsers:
				stops.Services = appendOnce(stops.Services, service.Title()+" through "+harm.Node)
			case harm.Extent == UnseenSpare:
				stops.WithUnseenSpare = appendOnce(stops.WithUnseenSpare, service.Title())
			case harm.Extent == Doubt && !harm.hasOwnUsers():
				stops.Possibly = appendOnce(stops.Possibly, service.Title())
			case harm.AssumesBalancer && len(harm.Faults) == 0:
				stops.Balanced = appendOnce(stops.Balanced, harm.Node)
			}
		}
	}

	stops.Possibly = cluster.Difference(stops.Possibly, stops.WithUnseenSpare)
	return stops
}

func (h Harm) hasOwnUsers() bool { return h.Role != nil && h.Role.hasOwnUsers }

func appendOnce(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}

// Excluding returns what stops apart from what the other lists too.
func (s Stops) Excluding(other Stops) Stops {
	return Stops{
		Clusters:        s.Clusters.excluding(other.Clusters),
		Mailboxes:       cluster.Difference(s.Mailboxes, other.Mailboxes),
		Services:        cluster.Difference(s.Services, other.Services),
		Possibly:        cluster.Difference(s.Possibly, slices.Concat(other.Possibly, other.Services)),
		WithUnseenSpare: cluster.Difference(s.WithUnseenSpare, slices.Concat(other.WithUnseenSpare, other.Services)),
		Unchecked:       cluster.Difference(s.Unchecked, other.Unchecked),
		Balanced:        s.Balanced,
	}
}

// With returns what stops in either.
func (s Stops) With(other Stops) Stops {
	other = other.Excluding(s)
	return Stops{
		Clusters: ClusterOutage{
			Direct:   slices.Concat(s.Clusters.Direct, other.Clusters.Direct),
			Indirect: slices.Concat(s.Clusters.Indirect, other.Clusters.Indirect),
		},
		Mailboxes:       slices.Concat(s.Mailboxes, other.Mailboxes),
		Services:        slices.Concat(s.Services, other.Services),
		Possibly:        slices.Concat(s.Possibly, other.Possibly),
		WithUnseenSpare: slices.Concat(s.WithUnseenSpare, other.WithUnseenSpare),
	}
}

// IsEmpty reports whether nothing is certain to stop.
func (s Stops) IsEmpty() bool { return s.Clusters.IsEmpty() && len(s.Mailboxes)+len(s.Services) == 0 }

// Names returns all that is certain to stop.
func (s Stops) Names() []string { return slices.Concat(s.Clusters.All(), s.namesForUsers()) }

func (s Stops) namesForUsers() []string {
	mailboxes := xslices.Map(s.Mailboxes, func(node string) string { return "access to the mailboxes on " + node })
	return slices.Concat(mailboxes, s.Services)
}

// String returns what is certain to stop, such as "Consul, and therefore PostgreSQL, webmail".
func (s Stops) String() string {
	return strings.Join(slices.DeleteFunc(slices.Concat([]string{s.Clusters.String()}, s.namesForUsers()), isEmpty), ", ")
}

func isEmpty(text string) bool { return text == "" }

// Describe returns what is certain to stop as part of a sentence. What users lose stands first.
func (s Stops) Describe() string {
	if len(s.Clusters.Direct) == 0 || len(s.Clusters.Indirect) == 0 {
		return english.List(slices.Concat(s.namesForUsers(), s.Clusters.All()))
	}
	return ClusterOutage{Direct: slices.Concat(s.namesForUsers(), s.Clusters.Direct), Indirect: s.Clusters.Indirect}.Describe()
}

// DescribeRestart returns what is unavailable while a batch of the nodes restarts, apart from what is unavailable now.
// It also names the components that no other node has.
func (m Model) DescribeRestart(nodes, batch []platform.Node) string {
	stops := m.Without(platform.NodeNames(batch)...).Stops().Excluding(m.Without().Stops())

	parts := []string{stops.String()}
	for _, info := range platform.Components {
		if cluster.LeavesNoNodeWith(nodes, batch, info.Component) {
			parts = append(parts, info.Name)
		}
	}
	if len(stops.Possibly) > 0 {
		parts = append(parts, "possibly "+english.List(stops.Possibly))
	}
	if len(stops.WithUnseenSpare) > 0 {
		parts = append(parts, "possibly "+english.List(stops.WithUnseenSpare)+" (no spare was seen)")
	}
	if len(stops.Unchecked) > 0 {
		parts = append(parts, "possibly "+english.List(stops.Unchecked)+" (not checked)")
	}

	text := cmp.Or(strings.Join(slices.DeleteFunc(parts, isEmpty), ", "), "nothing stops")
	if len(stops.Balanced) > 0 {
		text += "; assumes that a balancer takes the users off " + english.List(stops.Balanced)
	}
	return text
}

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

// HasUsersApartFrom reports whether a mailstore other than the given ones has users, or none is known.
func (m Model) HasUsersApartFrom(mailstores []string) bool {
	l := m.lane(incoming, mailstore)
	return len(l.members) == 0 || anyUsed(l, func(other *member) bool { return !slices.Contains(mailstores, other.node) })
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
		member.Roles = appendOnce(member.Roles, harm.Role.Name)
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
