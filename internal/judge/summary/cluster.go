package summary

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/x/xslices"
)

// A Cluster holds what the line of a cluster needs to know about its module.
type Cluster struct {
	// Members is a plural noun, such as "brokers".
	Members string
	// Tolerance is the check that describes the cluster.
	Tolerance *checks.Check
	// Leader is the check that fails unless there is exactly one leader. It is nil if the cluster has none by design.
	Leader *checks.Check
	// Replication lists the checks whose problems would make "no lag" misleading.
	Replication []*checks.Check
	// IsReplicationUnproven is set if the members may be level only because nothing was written since replication stopped.
	IsReplicationUnproven bool
}

// Cluster returns a line such as "3 of 3 brokers up, leader svc2, no lag, can lose 1". A single server has none.
func (s Subject) Cluster(terms Cluster) string {
	all := cluster.Merge(s.clusters)
	services := xslices.Filter(all, func(service checks.Cluster) bool { return service.Check == terms.Tolerance })
	if len(services) == 0 || len(services[0].Statuses) < 2 {
		return ""
	}

	main := services[0]
	if countMembers(main, member.NotSeen) == len(main.Statuses) {
		return ""
	}
	return Join(describeMembers(terms, main), describeReady(main), s.describeLeader(terms, main), s.describeLag(terms, main), s.describeTolerance(services, all))
}

func countMembers(service checks.Cluster, presence member.Presence) int {
	return len(xslices.Filter(service.Statuses, func(status member.Status) bool { return status.Presence == presence }))
}

// describeMembers returns "2 of 3 brokers up" only if the others are known to be down.
func describeMembers(terms Cluster, service checks.Cluster) string {
	total := len(service.Statuses)
	if up := countMembers(service, member.Up); up+countMembers(service, member.Down) == total {
		return fmt.Sprintf("%d of %d %s up", up, total, terms.Members)
	}

	var counts []string
	for _, presence := range []member.Presence{member.Up, member.Down, member.Silent, member.NotSeen} {
		if count := countMembers(service, presence); count > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", count, presence))
		}
	}
	return fmt.Sprintf("%d %s (%s)", total, terms.Members, Join(counts...))
}

// describeReady returns how many members can vote or take over now, if a fault keeps one that is up from doing so. The entries
// and the table of clusters count those. If another one that is up may or may not be ready, it counts the hindered ones instead.
func describeReady(service checks.Cluster) string {
	var hindered, undecided int
	for _, status := range service.Statuses {
		_, isObstructed := service.Obstacles[status.Node]
		switch {
		case status.Presence != member.Up, slices.Contains(service.Able, status.Node):
		case slices.Contains(service.Unseen, status.Node) && !isObstructed:
			undecided++
		default:
			hindered++
		}
	}

	switch {
	case hindered == 0:
		return ""
	case undecided > 0:
		return fmt.Sprintf("%d not ready", hindered)
	}
	return fmt.Sprintf("%d ready", len(service.Able))
}

func (s Subject) describeLeader(terms Cluster, service checks.Cluster) string {
	// The other members may still name a leader that has just stopped.
	isLiveLeader := func(status member.Status) bool { return status.Node == service.Leader && status.Presence == member.Up }
	if !slices.ContainsFunc(service.Statuses, isLiveLeader) || s.has(terms.Leader, checks.Fail) {
		return ""
	}
	return "leader " + s.ShortName(service.Leader)
}

func (s Subject) describeLag(terms Cluster, service checks.Cluster) string {
	worst := slices.MaxFunc(service.Statuses, func(a, b member.Status) int { return a.Lag.Compare(b.Lag) })
	if worst.Lag.Amount > 0 {
		return s.ShortName(worst.Node) + " " + worst.Lag.Predicate()
	}

	isCurrent := func(status member.Status) bool {
		return status.Presence == member.Up && (status.Lag.IsMeasured() || status.Node == service.Leader)
	}
	if !xslices.All(service.Statuses, isCurrent) || s.HasProblem(terms.Replication...) {
		return ""
	}
	if terms.IsReplicationUnproven {
		return "no change missing"
	}
	return "no lag"
}

// describeTolerance returns how many members the first service can lose, and names the others that can lose fewer.
// It returns "" if the number is not certain, or if the cluster has stopped.
func (s Subject) describeTolerance(services, all []checks.Cluster) string {
	main := services[0]
	spare, atBest := toleranceOf(main, all)
	isCertain := spare == atBest && countMembers(main, member.Up) >= main.Needs+spare
	if spare < 0 || !isCertain || spare > 0 && !s.Passes(main.Check) {
		return ""
	}

	var weaker []string
	for _, part := range services[1:] {
		if _, ofPart := toleranceOf(part, all); ofPart >= 0 && ofPart < spare {
			weaker = append(weaker, strings.TrimPrefix(cluster.DisplayName(part.Service), cluster.DisplayName(main.Service)+" "))
		}
	}

	var limits []string
	if len(weaker) > 0 {
		limits = append(limits, "that may stop "+List(weaker))
	}
	if sharing := remote.DescribeSharedHosts(s.Scope, main.Members); sharing != "" && spare > 0 {
		limits = append(limits, sharing)
	}
	if len(limits) > 0 {
		return fmt.Sprintf("can lose %d, but %s", spare, strings.Join(limits, ", and "))
	}
	return fmt.Sprintf("can lose %d", spare)
}

// toleranceOf is like [cluster.FailureTolerance], but allows for the services on which this one rests. PostgreSQL
// cannot lose a node that Consul needs for its quorum.
func toleranceOf(service checks.Cluster, all []checks.Cluster) (lower, upper int) {
	lower, upper = cluster.FailureTolerance(service)
	for _, base := range all {
		if !slices.Contains(service.Rests, base.Service) {
			continue
		}

		baseLower, baseUpper := cluster.FailureTolerance(base)
		sharesNode := len(cluster.Difference(service.Able, base.Able)) < len(service.Able)
		if sharesNode || baseLower < 0 {
			lower, upper = min(lower, baseLower), min(upper, baseUpper)
		}
	}
	return lower, upper
}

// PresenceAfter returns what a connection without a usable reply shows about a member.
func PresenceAfter(contact peer.Contact) member.Presence {
	switch contact.State {
	case peer.Refused:
		return member.Down
	case "", peer.Open:
		return member.NotSeen
	}
	return member.Silent
}
