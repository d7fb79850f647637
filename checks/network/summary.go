package network

import (
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/english"
)

// summarize returns a line such as "pings reach all 15 nodes within 0.2 ms, 7 external hosts reached".
func summarize(subject summary.Subject) string {
	return summary.Join(describePings(subject), describeExternalHosts(subject))
}

// describePings counts the nodes that have answered pings, or the paths between them if some have failed.
func describePings(subject summary.Subject) string {
	var answered, unanswered, mostPeers int
	var slowest *checks.Finding
	var slowestSeconds float64
	peersByVantage := map[string]int{}
	for _, finding := range subject.Findings(pingCheck) {
		count := max(1, finding.Passes, finding.Nodes)
		seconds, isAnswered := summary.MeasurementOf(finding, rttMetric)
		if _, wasPinged := summary.MeasurementOf(finding, packetLossMetric); wasPinged && !isAnswered {
			unanswered += count
		}
		if !isAnswered {
			continue
		}

		answered += count
		peersByVantage[finding.Vantage] += count
		mostPeers = max(mostPeers, peersByVantage[finding.Vantage])
		if slowest == nil || seconds > slowestSeconds {
			slowest, slowestSeconds = finding, seconds
		}
	}
	if answered+unanswered == 0 {
		return ""
	}

	text := "pings work on " + describeShare(answered, answered+unanswered, "path")
	switch nodes := len(peersByVantage); {
	case len(subject.Scope.Vantages) == 1:
		text = "pings reach " + describeShare(answered, answered+unanswered, "other node")
	case unanswered == 0 && nodes == len(subject.Scope.Topology.Nodes) && nodes == mostPeers+1 && answered == nodes*mostPeers:
		text = "pings reach " + english.All(nodes) + " nodes"
	}
	if slowest == nil {
		return text
	}

	text += " within " + string(formatMillis(time.Duration(slowestSeconds*float64(time.Second))))
	if summary.StatusOf(slowest) != checks.Pass && answered > 1 {
		text += " (slowest: " + subject.ShortName(slowest.Target) + ")"
	}
	return text
}

// describeExternalHosts counts the hosts that every node which needs them can use. If the nodes differ, it counts
// the other hosts, and names the nodes that miss them.
func describeExternalHosts(subject summary.Subject) string {
	isTried := map[string]bool{}
	reachedBy, missedBy := map[string][]string{}, map[string][]string{}
	for _, finding := range subject.Findings(outboundCheck) {
		status, host := summary.StatusOf(finding), checks.ParseTargetName(finding.Target).Node
		if finding.Sums || host == "" || status == checks.Skip || status == checks.Unknown {
			continue
		}

		isTried[host] = true
		if status == checks.Pass {
			reachedBy[host] = append(reachedBy[host], finding.Vantage)
		} else {
			missedBy[host] = append(missedBy[host], finding.Vantage)
		}
	}

	if len(isTried) == 0 {
		return ""
	}

	var missing []string
	var nodesDiffer bool
	for host, nodes := range missedBy {
		missing = append(missing, nodes...)
		nodesDiffer = nodesDiffer || len(cluster.Difference(reachedBy[host], nodes)) > 0
	}
	if nodesDiffer {
		return describeShare(len(missedBy), len(isTried), "external host") + " not reached" + subject.On(missing...)
	}
	return describeShare(len(isTried)-len(missedBy), len(isTried), "external host") + " reached"
}

// describeShare returns a text such as "6 of 7 paths", or "7 paths" if none is missing.
func describeShare(part, total int, noun string) string {
	if part == total {
		return english.Count(total, noun)
	}
	return fmt.Sprintf("%d of %s", part, english.Count(total, noun))
}
