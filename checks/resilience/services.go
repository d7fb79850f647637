package resilience

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/failover"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// A serviceSet holds the clustered services of a platform, with one merged cluster for each service.
type serviceSet []checks.Cluster

// possiblyWorkingNodes returns the sorted nodes whose services work or could not be checked.
// All other nodes have already failed, so losing them changes nothing.
func (s serviceSet) possiblyWorkingNodes() []string {
	var nodes []string
	for _, service := range s {
		nodes = cluster.Union(nodes, slices.Concat(service.Able, service.Unseen))
	}
	return nodes
}

// failedMembers returns the members of a service that are known not to work.
func failedMembers(service checks.Cluster) []string {
	return cluster.Difference(cluster.Difference(service.Members, service.Able), service.Unseen)
}

// describeFailedNodes returns each failed node with its affected services: "svc1.example.com (Kafka, Consul)".
func (s serviceSet) describeFailedNodes() []string {
	return s.describeNodes(failedMembers)
}

// describeUncheckedNodes returns each node that could not be checked, with its affected services.
func (s serviceSet) describeUncheckedNodes() []string {
	return s.describeNodes(func(service checks.Cluster) []string { return service.Unseen })
}

// describeNodes returns "node (service, service)" for each node that selectMembers picks from any service.
func (s serviceSet) describeNodes(selectMembers func(checks.Cluster) []string) []string {
	servicesByNode := map[string][]string{}
	for _, service := range s {
		for _, node := range selectMembers(service) {
			servicesByNode[node] = append(servicesByNode[node], service.Service)
		}
	}

	return xslices.Map(slices.Sorted(maps.Keys(servicesByNode)), func(node string) string {
		return fmt.Sprintf("%s (%s)", node, strings.Join(servicesByNode[node], ", "))
	})
}

// withMember returns the services that node is a member of.
func (s serviceSet) withMember(node string) serviceSet {
	return xslices.Filter(s, func(service checks.Cluster) bool { return slices.Contains(service.Members, node) })
}

// servicesOn returns the names of the services that node is a member of.
func (s serviceSet) servicesOn(node string) []string {
	return xslices.Map(s.withMember(node), func(service checks.Cluster) string { return service.Service })
}

// hasModule reports whether the named module has reported one of the services.
func (s serviceSet) hasModule(name string) bool {
	return slices.ContainsFunc(s, func(service checks.Cluster) bool { return moduleName(service.Check) == name })
}

// firstObstacle returns a failure that may keep one of the services from failing over, and whether there is one.
func (s serviceSet) firstObstacle() (checks.FindingRef, bool) {
	for _, service := range s {
		if obstacle, ok := failover.FirstObstacle(service); ok {
			return obstacle, true
		}
	}
	return checks.FindingRef{}, false
}

// partlyCheckedServicesOn returns the names of the services that run on the node and have an unchecked member.
func (s serviceSet) partlyCheckedServicesOn(node string) []string {
	partlyChecked := xslices.Filter(s, func(service checks.Cluster) bool { return len(service.Unseen) > 0 })
	return serviceSet(partlyChecked).servicesOn(node)
}

// withUncheckedMembersWorking returns a copy of the services in which every unchecked member counts as working.
func (s serviceSet) withUncheckedMembersWorking() serviceSet {
	optimistic := slices.Clone(s)
	for i, service := range optimistic {
		optimistic[i].Able = cluster.Union(service.Able, service.Unseen)
	}
	return optimistic
}

// withAllMembersWorking returns a copy of the services as they were designed, with every member working.
//
// A service may list sets of nodes that hold copies of the same data, such as the replicas of a Kafka partition. The
// copy keeps only the sets of full size, which is the size of the service's largest set and at least two. A smaller set
// has lost replicas, and its original members are unknown.
func (s serviceSet) withAllMembersWorking() serviceSet {
	healthy := slices.Clone(s)
	for i, service := range healthy {
		fullSize := 2
		for _, replicas := range service.Together {
			fullSize = max(fullSize, len(replicas))
		}

		healthy[i].Able = service.Members
		healthy[i].Together = xslices.Filter(service.Together, func(replicas []string) bool {
			return len(replicas) == fullSize
		})
	}
	return healthy
}

// A nodeLossImpact lists the services that stop when some nodes are lost.
type nodeLossImpact struct {
	// direct holds the services that stop because they have too few members left.
	direct []string
	// indirect holds the services that stop because they depend on a stopped service.
	indirect []string
}

func (i nodeLossImpact) isEmpty() bool { return len(i.direct)+len(i.indirect) == 0 }

func (i nodeLossImpact) stoppedServices() []string { return slices.Concat(i.direct, i.indirect) }

// String returns a list such as "Kafka, Consul, and therefore PostgreSQL".
func (i nodeLossImpact) String() string {
	text := strings.Join(i.direct, ", ")
	if len(i.indirect) > 0 {
		text += ", and therefore " + strings.Join(i.indirect, ", ")
	}
	return text
}

// describe returns the services as part of a sentence, such as "Kafka and Consul (and therefore PostgreSQL)".
func (i nodeLossImpact) describe() string {
	if len(i.direct) == 0 || len(i.indirect) == 0 {
		return english.List(i.stoppedServices())
	}
	return english.List(i.direct) + " (and therefore " + english.List(i.indirect) + ")"
}

// excluding returns a copy of the impact without the services that the other impact also lists.
func (i nodeLossImpact) excluding(other nodeLossImpact) nodeLossImpact {
	excluded := other.stoppedServices()
	return nodeLossImpact{
		direct:   cluster.Difference(i.direct, excluded),
		indirect: cluster.Difference(i.indirect, excluded),
	}
}

// impactOfLosing returns the services that are stopped once the nodes are lost.
// Without arguments it returns the services that have already stopped.
func (s serviceSet) impactOfLosing(nodes ...string) nodeLossImpact {
	var impact nodeLossImpact
	for _, service := range s {
		if spare, _ := cluster.FailureTolerance(service, nodes...); spare < 0 {
			impact.direct = append(impact.direct, service.Service)
		}
	}

	isStopped := func(name string) bool { return slices.Contains(impact.stoppedServices(), name) }
	for changed := true; changed; {
		changed = false
		for _, service := range s {
			if !isStopped(service.Service) && slices.ContainsFunc(service.Rests, isStopped) {
				impact.indirect = append(impact.indirect, service.Service)
				changed = true
			}
		}
	}
	return impact
}

// describeTolerances returns one line for each service with the number of nodes that it can lose.
// A service can lose no more nodes than the services that it depends on. The argument stopped names the services that
// have certainly stopped.
func (s serviceSet) describeTolerances(stopped []string) checks.TextLines {
	spare := map[string]int{}
	uncertain := map[string]bool{}
	for _, service := range s {
		spare[service.Service], _ = cluster.FailureTolerance(service)
		uncertain[service.Service] = len(service.Unseen) > 0
	}

	// A service may need a second service, which needs a third, and so on. Each pass follows such a chain one service
	// further, so as many passes as there are services always reach the end.
	for range s {
		for _, service := range s {
			name := service.Service
			for _, dependency := range service.Rests {
				if dependencySpare, ok := spare[dependency]; ok {
					spare[name] = min(spare[name], dependencySpare)
					uncertain[name] = uncertain[name] || uncertain[dependency]
				}
			}
		}
	}

	return xslices.Map(s, func(service checks.Cluster) checks.Text {
		if slices.Contains(stopped, service.Service) && uncertain[service.Service] {
			return checks.Textf("%s: stopped", service.Service)
		}
		return describeTolerance(service, spare[service.Service], uncertain[service.Service])
	})
}

// describeTolerance returns the report line for a service. spare is the number of further nodes that the service can
// lose. uncertain is set if a member of the service, or of another service that it needs, could not be checked.
func describeTolerance(service checks.Cluster, spare int, uncertain bool) checks.Text {
	name := service.Service
	dependencies := strings.Join(service.Rests, ", ")

	if len(service.Unseen) > 0 {
		return checks.Textf("%s: %d of %d members could not be checked", name, len(service.Unseen), len(service.Members))
	}
	if uncertain {
		return checks.Textf("%s: unknown, because it depends on %s", name, dependencies)
	}

	obstacle, hasObstacle := failover.FirstObstacle(service)

	var line checks.Text
	switch {
	case spare < 0:
		line = checks.Textf("%s: stopped", name)
	case spare == 0:
		line = checks.Textf("%s: no redundancy", name)
	case hasObstacle:
		line = checks.Textf("%s: redundancy is not confirmed because of %s", name, obstacle)
	default:
		line = checks.Textf("%s: can lose %s", name, checks.CountOf(spare, "more node"))
	}

	if len(service.Rests) > 0 {
		return checks.Textf("%s (depends on %s)", line, dependencies)
	}
	return line
}
