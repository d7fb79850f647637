// Package resilience says what the loss of one more node stops. It looks at
// nothing: it concludes from what the clusters were seen to be able to lose.
package resilience

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:         "resilience",
	Checks:       []*checks.Check{tolerance, order},
	Conclude:     conclude,
	RemedyScope:  checks.RemedyInCluster,
	BlamesNoNode: true,
}

var tolerance = &checks.Check{
	ID:    "resilience.tolerance",
	Title: "The loss of one more node stops nothing that a healthy platform survives",
	Why: "The clusters share their nodes and depend on each other: PostgreSQL finds its leader through the " +
		"mesh, and each node is a member of several. Each may still work today, and the loss of one more node " +
		"may take all of them down together.",
	Manual:  "carbonio-check kafka postgres directory mesh     # and add up, node by node",
	Remedy:  checks.Run("carbonio-check kafka postgres directory mesh   # bring back what is down, and let what is behind catch up, before the node named here is restarted, upgraded or switched off"),
	Sources: []platform.Source{platform.ScenarioHA, platform.Cluster.On("patroni.config.yaml.j2: the mesh decides who leads; server.properties.j2: min.isr 2 of 2 replicas")},
	Phases:  []checks.Phase{checks.Health},
}

var order = &checks.Check{
	ID:    checks.ResilienceOrderID,
	Title: "It is known which nodes can be restarted together, and in which order",
	Why: "For a kernel update each node has to restart. One after the other takes a night; two that should not " +
		"be down together take a service with them.",
	Manual:  "carbonio-check resilience     # after each restart, before the next",
	Remedy:  checks.Run("carbonio-check kafka postgres directory mesh   # bring back what is down first"),
	Sources: []platform.Source{platform.ScenarioHA},
	Phases:  []checks.Phase{checks.Health},
}
