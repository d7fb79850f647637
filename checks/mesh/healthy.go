package mesh

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
)

// watchedServices are the services of the MTA, the proxy and the mailstore. No node connects to a proxy, so without fleet
// only Consul can tell that it is up.
var watchedServices = []string{"carbonio-mta", "carbonio-proxy", "carbonio-mailbox"}

// markHealthyInstances marks the first of the findings with the instances whose checks pass, on nodes whose own checks pass.
func (s meshState) markHealthyInstances(findings []checks.Finding) []checks.Finding {
	health := s.Services.Value

	isFailing := map[serviceInstance]bool{}
	for _, check := range health.Failing {
		isFailing[serviceInstance{check.ServiceName, s.nodeOfMember(check.Node)}] = true
	}

	var healthy []mark.Instance
	for _, service := range watchedServices {
		for _, member := range health.NodesByService[service] {
			if node := s.nodeOfMember(member); !isFailing[serviceInstance{service, node}] && !isFailing[serviceInstance{node: node}] {
				healthy = append(healthy, mark.Instance{Service: service, Node: node})
			}
		}
	}

	if len(healthy) > 0 {
		findings[0].Marks.SetLayout(mark.Layout{HealthyInstances: healthy})
	}
	return findings
}
