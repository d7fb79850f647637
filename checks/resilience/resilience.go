// Package resilience reports which services stop if one more node is lost, and in which order nodes can be restarted.
//
// It has no probes. The other modules each return a [checks.Cluster] for every service that several nodes run, and
// this package combines them, so that the effect of the next failure is reported once and not by every module.
// Start reading at concludeResilience in conclude.go. services.go simulates the loss of nodes, and order.go plans
// the restarts.
package resilience

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module holds the resilience checks, which are derived from the clusters of the other modules.
var Module = &checks.Module{
	Name:         "resilience",
	Checks:       []*checks.Check{failureToleranceCheck, restartOrderCheck},
	Conclude:     concludeResilience,
	RemedyScope:  checks.RemedyInCluster,
	BlamesNoNode: true,
}

// severalServers lists the scenarios in which a platform can lose one node and keep another.
var severalServers = []checks.Scenario{checks.MultiServer, checks.HA}

var failureToleranceCheck = &checks.Check{
	ID:    "resilience.tolerance",
	Title: "The loss of one more node stops nothing that a healthy platform survives",
	Why: "The clusters share their nodes and depend on each other: PostgreSQL finds its leader through the " +
		"mesh, and each node is a member of several. Each may still work today, and the loss of one more node " +
		"may take all of them down together.",
	Manual: "carbonio-check kafka postgres directory mesh     # and add up, node by node",
	Remedy: checks.Fixf("Bring back the cluster members that are down or behind, before this node is restarted or switched off.").
		Run("carbonio-check kafka postgres directory mesh"),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA,
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml.j2: the mesh decides who leads; server.properties.j2: min.isr 2 of 2 replicas"),
	},
	Phases:    []checks.Phase{checks.Health},
	Scenarios: severalServers,
}

// restartOrderCheck is a check and not a separate command because the restart order follows from the clusters that the
// other checks observe. It therefore also works from a single node, and from recorded observations.
var restartOrderCheck = &checks.Check{
	ID:    checks.ResilienceOrderID,
	Title: "It is known which nodes can be restarted together, and in which order",
	Why: "For a kernel update each node has to restart. One after the other takes a night; two that should not " +
		"be down together take a service with them.",
	Manual:    "carbonio-check resilience     # after each restart, before the next",
	Remedy:    checks.Fixf("First bring back the cluster members that are down.").Run("carbonio-check kafka postgres directory mesh"),
	Sources:   []platform.Source{platform.SourceManualScenarioHA},
	Phases:    []checks.Phase{checks.Health},
	Scenarios: severalServers,
}
