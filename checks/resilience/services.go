package resilience

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/failover"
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
