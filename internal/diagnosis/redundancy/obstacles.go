package redundancy

import (
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
)

// A failureIndex finds what can keep a member from taking over. Whichever node has found it, it holds for the cluster.
type failureIndex struct{ *causes.Findings }

func newFailureIndex(modules []judged.Output) failureIndex {
	var problems []*checks.Finding
	for _, module := range modules {
		for finding := range judged.Findings([]judged.Output{module}) {
			// A group only repeats its members, unless it is about the connection between two nodes.
			canObstruct := finding.Status == checks.Fail || finding.Status == checks.Warn && len(module.Clusters) > 0
			if canObstruct && (!finding.Sums || finding.Peer != "") {
				problems = append(problems, finding)
			}
		}
	}
	return failureIndex{causes.IndexOf(slices.Values(problems))}
}

// named returns the failures that have the name. A fault that does no harm until a failover may be only a warning. A
// cluster's module marks such a warning with a fault or an alias that the cluster requires.
func (x failureIndex) named(name checks.FindingRef) []*checks.Finding {
	return xslices.Filter(x.Find(name, checks.Fail, checks.Warn), func(problem *checks.Finding) bool {
		return problem.Status == checks.Fail || slices.Contains(fault.OtherNamesOf(problem), name)
	})
}

// A service is a cluster as all probing nodes together saw it.
type service struct {
	checks.Cluster
	// required holds what each member needs, according to any probing node.
	required map[string][]checks.FindingRef
	// disputed lists the members that one probing node counts, and another does not.
	disputed []string
	// ownFailure is a failure of the cluster's tolerance check, or nil.
	ownFailure *checks.Finding
	// obstacles holds the first obstacle of each counted member that has one.
	obstacles map[string]*checks.Finding
}

// mergeServices returns one service for the reports that all probing nodes made of each cluster.
func mergeServices(reports []checks.Cluster, failuresByCheck map[*checks.Check]*checks.Finding) []*service {
	var services []*service
	for _, merged := range cluster.Merge(reports) {
		s := &service{
			Cluster:    merged,
			required:   map[string][]checks.FindingRef{},
			ownFailure: failuresByCheck[merged.Check],
			obstacles:  map[string]*checks.Finding{},
		}
		s.addReports(reports)
		services = append(services, s)
	}
	return services
}

func (s *service) addReports(reports []checks.Cluster) {
	type requirement struct {
		member string
		ref    checks.FindingRef
	}
	isKnown := map[requirement]bool{}

	for _, report := range reports {
		if report.Service != s.Service {
			continue
		}
		for _, member := range report.Members {
			for _, ref := range report.Requires[member] {
				if key := (requirement{member, ref}); !isKnown[key] {
					isKnown[key] = true
					s.required[member] = append(s.required[member], ref)
				}
			}
			if s.counts(member) && !slices.Contains(report.Able, member) && !slices.Contains(report.Unseen, member) {
				s.disputed = cluster.Union(s.disputed, []string{member})
			}
		}
	}
}

// counts reports whether the cluster's tolerance relies on the node.
func (s *service) counts(node string) bool { return slices.Contains(s.Able, node) }

// isLost reports whether the node is a member on which the cluster's tolerance does not rely.
func (s *service) isLost(node string) bool {
	return slices.Contains(s.Members, node) && !s.counts(node)
}

// addObstacle records the failure, which may be nil, as the member's obstacle, unless the member has one.
func (s *service) addObstacle(member string, failure *checks.Finding) {
	if failure != nil && s.obstacles[member] == nil {
		s.obstacles[member] = failure
	}
}

// firstObstacle returns the obstacle of the first member that has one, or nil.
func (s *service) firstObstacle() *checks.Finding {
	if len(s.obstacles) == 0 {
		return nil
	}
	return s.obstacles[slices.Min(slices.Collect(maps.Keys(s.obstacles)))]
}

// findObstacles sets the obstacles of all services that have a member to spare.
func findObstacles(services []*service, failures failureIndex) {
	brokenLinks := findBrokenLinks(services, failures)
	withSpare := slices.DeleteFunc(slices.Clone(services), func(s *service) bool { return len(s.Able) <= s.Needs })

	for _, s := range withSpare {
		s.addFailedRequirements(failures)
		for _, link := range brokenLinks {
			if s.counts(link.Node) && s.counts(link.Peer) {
				s.addObstacle(link.Node, link)
			}
		}
		for _, member := range s.disputed {
			s.addObstacle(member, s.ownFailure)
		}
	}

	// Each pass follows a chain of dependencies one service further.
	for range withSpare {
		for _, s := range withSpare {
			s.addFailedDependencies(services)
		}
	}
}

// findBrokenLinks returns the failures of the network between the members of any cluster. Such a link cannot be trusted by
// another cluster, which may not notice until its leader changes.
func findBrokenLinks(services []*service, failures failureIndex) []*checks.Finding {
	var links []*checks.Finding
	for _, s := range services {
		for _, member := range s.Members {
			for _, ref := range s.required[member] {
				for _, failure := range failures.named(ref) {
					if slices.Contains(s.Members, failure.Peer) && failures.isOfNetwork(failure) {
						links = append(links, failure)
					}
				}
			}
		}
	}
	return links
}

// isOfNetwork reports whether a failure between two nodes is that of a network probe, or has been put down to their
// connection because a ping or several services have failed. One cluster alone may just refuse a password.
func (x failureIndex) isOfNetwork(failure *checks.Finding) bool {
	isConnection := func(group *checks.Finding) bool { return group.Peer != "" }

	return checkid.SubjectOf(failure.Check.ID) == checkid.Network ||
		slices.ContainsFunc(x.named(failure.Whole), isConnection) ||
		causes.IsNamedBy(failure, fault.BrokenPath.Of(failure.Node, failure.Peer).Ref(), fault.BrokenPath.Of(failure.Peer, failure.Node).Ref())
}

func (s *service) addFailedRequirements(failures failureIndex) {
	for _, member := range s.Able {
		for _, ref := range s.required[member] {
			for _, failure := range failures.named(ref) {
				if !s.concernsOnlyLostMembers(failure, failures) {
					s.addObstacle(member, failure)
				}
			}
		}
	}
}

// concernsOnlyLostMembers reports whether the failure only says that a member is gone which is not counted anyway.
// Of three LDAP masters, two still replace each other although neither can replicate from the third.
func (s *service) concernsOnlyLostMembers(failure *checks.Finding, failures failureIndex) bool {
	if failure.Peer != "" {
		return s.isLost(failure.Node) || s.isLost(failure.Peer)
	}

	// Only the judge names members. What its check needs is about the whole cluster.
	hasCause := false
	for _, cause := range failure.Needs {
		if len(failures.named(cause)) == 0 {
			continue
		}
		if !s.isRequiredOnlyByLostMembers(cause) {
			return false
		}
		hasCause = true
	}
	return hasCause
}

func (s *service) isRequiredOnlyByLostMembers(ref checks.FindingRef) bool {
	requires := func(member string) bool { return slices.Contains(s.required[member], ref) }
	return slices.ContainsFunc(s.Members, requires) && !slices.ContainsFunc(s.Able, requires)
}

// addFailedDependencies adds an obstacle to the standby members if a service that the failover needs may stop with one
// of the members. PostgreSQL cannot replace its leader if Consul loses its quorum with the same node.
func (s *service) addFailedDependencies(services []*service) {
	for _, dependency := range services {
		if !slices.Contains(s.Rests, dependency.Service) {
			continue
		}

		stopsDependency := func(node string) bool {
			_, tolerance := cluster.FailureTolerance(dependency.Cluster, node)
			return tolerance < 0
		}
		obstacle := dependency.firstObstacle()
		if obstacle == nil && slices.ContainsFunc(s.Able, stopsDependency) {
			obstacle = dependency.ownFailure
		}

		for _, member := range s.Able {
			if member != s.Leader {
				s.addObstacle(member, obstacle)
			}
		}
	}
}
