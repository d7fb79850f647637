// Package resilience reports which services stop if one more node is lost, and in which order nodes can be restarted.
//
// It has no probes. It asks the model of the platform, the package impact, what stops without each node, so that the
// effect of the next failure is reported once and not by every module. Start reading at concludeResilience in
// conclude.go. node_loss.go judges the loss of one node, and order.go plans the restarts.
package resilience

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/impact"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// Module holds the resilience checks, which are derived from the clusters and findings of the other modules.
var Module = &checks.Module{
	Name:         "resilience",
	Topic:        "redundancy",
	Checks:       []*checks.Check{failureToleranceCheck, restartOrderCheck},
	Conclude:     concludeResilience,
	RemedyScope:  checks.RemedyInCluster,
	BlamesNoNode: true,
}

// severalServers lists the scenarios in which a platform can lose one node and keep another.
var severalServers = []checks.Scenario{checks.MultiServer, checks.HA}

var failureToleranceCheck = &checks.Check{
	ID:       "resilience.tolerance",
	Title:    "The platform can tolerate the loss of a node as well as a healthy platform can",
	Headline: checks.Headline{Problem: "the platform has lost redundancy", Repair: "the platform is redundant again"},
	Why: "A node often has several components, and components depend on each other, so losing one more node can stop several services at once. " +
		"For example, PostgreSQL needs Consul to elect its leader, and mail needs the last working MTA. This risk can exist even " +
		"if everything is currently working.",
	Manual: "carbonio-check kafka postgres directory mesh     # then combine the results for each node",
	Remedy: checks.Fixf("Repair the cluster members that are down or behind before you restart or shut down this node.").
		Inspect("carbonio-check kafka postgres directory mesh"),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA,
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml.j2: Consul holds the leader lock; server.properties.j2: min.isr 2 of 2 replicas"),
	},
	Phases:    []checks.Phase{checks.Health},
	Scenarios: severalServers,
	Consults:  impact.EvidenceChecks,
	Limits: []string{
		limits.Sentence("The result is unknown if a cluster has more than %s members.", impact.MaxClusterMembers),
		limits.OwnConnections,
		limits.Spares,
	},
}

// restartOrderCheck is a check and not a separate command because the restart order follows from the clusters that the
// other checks observe. It therefore also works from a single node, and from recorded observations.
var restartOrderCheck = &checks.Check{
	ID:       checks.ResilienceOrderID,
	Title:    "A safe restart order is known for all nodes",
	Headline: checks.Headline{Problem: "no safe restart order is known", Repair: "a safe restart order is known"},
	Why: "Restarting the wrong nodes at the same time causes an outage, but restarting all nodes one at a time can take hours. This " +
		"check lists groups of nodes that can restart together, for example after a kernel update.",
	Manual:    "carbonio-check resilience     # after each restart, before the next",
	Remedy:    checks.Fixf("First restore the cluster members that are down.").Inspect("carbonio-check kafka postgres directory mesh"),
	Sources:   []platform.Source{platform.SourceManualScenarioHA},
	Phases:    []checks.Phase{checks.Health},
	Scenarios: severalServers,
	Consults:  impact.EvidenceChecks,
	Plan:      true,
	Limits: []string{
		limits.Sentence("The check is skipped if a cluster has more than %s members.", impact.MaxClusterMembers),
		limits.Sentence("A round has at most %s nodes.", maxRoundSize),
		limits.OwnConnections,
	},
}
