package inventory

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// judgeRedundancy reports for each component how many nodes it has and how many of them it can lose.
// The findings correspond to the table in the Carbonio manual's redundant scenario.
func (l *linter) judgeRedundancy() {
	if l.isStandardInstall() {
		l.addFinding(redundancyCheck.Skip(l, l.inventory.File, "the inventory describes a standard installation without redundancy"))
		return
	}
	if l.scope.IsSingleServer() {
		l.addFinding(redundancyCheck.Skip(l, l.inventory.File, "a single server is not redundant"))
		return
	}

	for _, info := range platform.Components {
		nodes := l.hostsIn(info.Component)
		if len(nodes) == 0 || info.HA == 0 || info.Component == platform.ComponentZooKeeper && l.usesKRaft() {
			continue
		}

		canLose := len(nodes) - 1
		if info.Quorum {
			canLose /= 2
		}

		// Clusters, PostgreSQL and LDAP need a fixed number of hosts.
		// If they have too few, the check inventory.sizes or inventory.brokers already reports that.
		hasFixedSize := info.Quorum || info.Component == platform.ComponentDatabase ||
			info.Component == platform.ComponentDirectory
		if canLose == 0 && info.HA != 1 && hasFixedSize {
			continue
		}

		finding := l.judgeComponentRedundancy(info, nodes, canLose)
		if caveat := l.redundancyCaveat(info.Component, nodes); caveat != "" {
			finding = finding.WithEvidence("note", "%s", caveat)
		}
		l.addFinding(finding)
	}
}

func (l *linter) judgeComponentRedundancy(info platform.ComponentInfo, nodes []string, canLose int) checks.Finding {
	name := info.Name
	nodeList := strings.Join(nodes, ", ")

	switch {
	case info.Component == platform.ComponentChats && canLose > 0:
		critical := strings.Join(l.chatsSinglePointsOfFailure(nodes), " or ")
		return redundancyCheck.Pass(l, name, "%s has %d nodes, but will still go down if %s fails", name, len(nodes), critical).
			Got("%s", nodeList)
	case info.HA == 1:
		return redundancyCheck.Pass(l, name, "%s is designed to run without redundancy", name).Got("%s", nodeList)
	case canLose == 0:
		return redundancyCheck.Warn(l, name, "the %s component runs only on %s, which is a single point of failure", name, nodes[0]).
			Got("1 node").
			Want("%d nodes", info.HA)
	}
	return redundancyCheck.Pass(l, name, "the %s component can lose %d of its %d nodes (%s)", name, canLose, len(nodes), nodeList).
		Got("%s", nodeList)
}

// chatsSinglePointsOfFailure returns the nodes that run the only instance of a service that Chats needs.
// Carbonio is designed that way, so these nodes do not cause a warning.
func (l *linter) chatsSinglePointsOfFailure(chatsNodes []string) []string {
	critical := []string{chatsNodes[0] + " (message dispatcher)"}

	// The message broker runs on the first LDAP master. Since Carbonio 26.6 it runs on the last Consul server instead.
	candidates := l.hostsIn(platform.ComponentDirectory)
	if !l.scope.Release.Before(platform.Release26_6) {
		candidates = l.hostsIn(platform.ComponentMesh)
		slices.Reverse(candidates)
	}
	if len(candidates) > 0 {
		critical = append(critical, candidates[0]+" (message broker)")
	}
	return critical
}

// redundancyCaveat returns a note on how the loss of a node still affects a redundant component, or "" if it does not.
func (l *linter) redundancyCaveat(component platform.Component, nodes []string) string {
	switch {
	case component == platform.ComponentKafka:
		return "topics have 2 replicas, so transactions wait while a broker that holds a replica is down"
	case component == platform.ComponentProxy && !l.scope.Release.Before(platform.Release26_3):
		return "memcached runs only on " + nodes[0]
	}
	return ""
}
