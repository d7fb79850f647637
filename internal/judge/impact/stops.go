package impact

// This file puts into words what stops when nodes are taken away.

import (
	"fmt"
	"maps"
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
	// Services holds what all users lose, and Partly what those of one MTA or proxy lose.
	Services, Partly []string
	// Possibly holds the services that may be affected, WithUnseenSpare those that depend on a member which nobody has
	// seen, and Unchecked the clusters that nobody has checked.
	Possibly, WithUnseenSpare, Unchecked []string

	// mailboxes holds the services that the users of each mailstore lose.
	mailboxes map[serviceOnNode]bool
	// balanced holds the nodes whose users only a balancer leads to another one.
	balanced map[string]bool
}

// Stops returns the impact in words.
func (i Impact) Stops() Stops {
	stops := Stops{
		Clusters:  i.Clusters,
		Unchecked: cluster.Difference(i.Unchecked, i.Clusters.All()),
		mailboxes: map[serviceOnNode]bool{},
		balanced:  map[string]bool{},
	}

	for _, service := range userservice.All {
		harms := xslices.Filter(i.Harms, func(harm Harm) bool { return harm.Service == service })
		isBroken := slices.ContainsFunc(harms, func(harm Harm) bool { return harm.Extent == Everyone })
		isBrokenByOtherRole := slices.ContainsFunc(harms, func(harm Harm) bool { return harm.Extent == Everyone && !harm.hasOwnUsers() })
		if isBroken {
			stops.Services = append(stops.Services, service.Title())
		}

		for _, harm := range harms {
			switch {
			case harm.hasOwnUsers() && service == outgoing:
				// These users have lost their webmail too.
			case harm.Extent >= ItsUsers && harm.hasOwnUsers() && (!harm.isCutOff || !isBrokenByOtherRole):
				stops.mailboxes[serviceOnNode{service, harm.Node}] = true
			case isBroken:
			case harm.Extent == ItsUsers:
				stops.Partly = xslices.AppendMissing(stops.Partly, service.Title()+" through "+harm.Node)
			case harm.Extent == UnseenSpare:
				stops.WithUnseenSpare = xslices.AppendMissing(stops.WithUnseenSpare, service.Title())
			case harm.Extent == Doubt && !harm.isOnlyForItsUsers:
				stops.Possibly = xslices.AppendMissing(stops.Possibly, service.Title())
			case harm.AssumesBalancer && len(harm.Faults) == 0:
				stops.balanced[harm.Node] = true
			}
		}
	}

	stops.Possibly = cluster.Difference(stops.Possibly, stops.WithUnseenSpare)
	return stops
}

func (h Harm) hasOwnUsers() bool { return h.Role != nil && h.Role.hasOwnUsers }

// Excluding returns what stops apart from what the other lists too.
func (s Stops) Excluding(other Stops) Stops {
	mailboxes := maps.Clone(s.mailboxes)
	maps.DeleteFunc(mailboxes, func(loss serviceOnNode, _ bool) bool { return other.mailboxes[loss] })

	return Stops{
		Clusters:        s.Clusters.excluding(other.Clusters),
		Services:        cluster.Difference(s.Services, other.Services),
		Partly:          cluster.Difference(s.Partly, other.Partly),
		Possibly:        cluster.Difference(s.Possibly, slices.Concat(other.Possibly, other.Services)),
		WithUnseenSpare: cluster.Difference(s.WithUnseenSpare, slices.Concat(other.WithUnseenSpare, other.Services)),
		Unchecked:       cluster.Difference(s.Unchecked, other.Unchecked),
		mailboxes:       mailboxes,
		balanced:        s.balanced,
	}
}

// With returns what stops in either.
func (s Stops) With(other Stops) Stops {
	other = other.Excluding(s)
	mailboxes := map[serviceOnNode]bool{}
	maps.Copy(mailboxes, s.mailboxes)
	maps.Copy(mailboxes, other.mailboxes)

	return Stops{
		Clusters: ClusterOutage{
			Direct:   slices.Concat(s.Clusters.Direct, other.Clusters.Direct),
			Indirect: slices.Concat(s.Clusters.Indirect, other.Clusters.Indirect),
		},
		Services:        slices.Concat(s.Services, other.Services),
		Partly:          slices.Concat(s.Partly, other.Partly),
		Possibly:        slices.Concat(s.Possibly, other.Possibly),
		WithUnseenSpare: slices.Concat(s.WithUnseenSpare, other.WithUnseenSpare),
		mailboxes:       mailboxes,
	}
}

// IsEmpty reports whether nothing is certain to stop.
func (s Stops) IsEmpty() bool {
	return s.Clusters.IsEmpty() && len(s.mailboxes)+len(s.Services)+len(s.Partly) == 0
}

// Names returns all that is certain to stop.
func (s Stops) Names() []string { return slices.Concat(s.Clusters.All(), s.namesForUsers()) }

func (s Stops) namesForUsers() []string {
	mailboxes := xslices.Map(s.mailstores(), func(node string) string { return "access to the mailboxes on " + node })
	return slices.Concat(mailboxes, s.Services, s.Partly)
}

// mailstores returns the nodes whose own users lose a service.
func (s Stops) mailstores() []string {
	var nodes []string
	for loss := range s.mailboxes {
		nodes = append(nodes, loss.node)
	}
	return xslices.SortedUnique(nodes)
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

// DescribeRestart returns what stops while a batch of the nodes restarts, and for whom, apart from what has stopped
// already. It also names the components that no other node has.
func (m Model) DescribeRestart(nodes, batch []platform.Node) string {
	stops := m.Without(platform.NodeNames(batch)...).Stops().Excluding(m.Without().Stops())

	forEveryone := slices.Concat(stops.Services, stops.Clusters.All())

	var components []string
	for _, info := range platform.Components {
		if cluster.LeavesNoNodeWith(nodes, batch, info.Component) {
			components = append(components, info.Name)
		}
	}

	var clauses []string
	add := func(format string, names []string) {
		if len(names) > 0 {
			clauses = append(clauses, fmt.Sprintf(format, english.List(names)))
		}
	}

	add("stops %s for everyone", forEveryone)
	add("stops access to the mailboxes on %s for their users", stops.mailstores())
	add("stops %s for those who connect there", stops.Partly)
	add("stops %s, which no other node has", cluster.Difference(components, forEveryone))
	add("possibly stops %s", stops.Possibly)
	add("possibly stops %s (no standby was seen)", stops.WithUnseenSpare)
	add("possibly stops %s (not checked)", stops.Unchecked)
	if len(clauses) == 0 {
		clauses = []string{"nothing stops"}
	}

	// A balancer has no other proxy to offer if webmail stops.
	if !slices.Contains(stops.Services, userservice.Webmail.Title()) {
		add("assumes that a balancer takes the users off %s", slices.Sorted(maps.Keys(stops.balanced)))
	}
	return strings.Join(clauses, "; ")
}
