package report

// This file rearranges the results by node and by network path, and decides which nodes are at fault for a problem.

import (
	"math"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
)

// A nodeAndPathIndex indexes a report's results by node and by network path.
// Its exported fields are used by the HTML templates.
type nodeAndPathIndex struct {
	isNode    nodeNameSet     // the platform's nodes
	IsVantage map[string]bool // the set of the nodes that ran probes

	worstReadings   map[metricAndNodeKey]Result // the result with the worst value, for each node and displayed metric
	replicationLags map[moduleAndNodeKey]replicationLag

	Paths            map[nodePair]*networkPathSummary
	isReachable      map[string]bool // the set of the nodes that at least one other node reached
	hasCountedPasses map[string]bool // the set of the nodes that report only a count of their working connections
}

type (
	metricAndNodeKey struct{ metric, node string }
	moduleAndNodeKey struct{ subject, node string }
)

// A replicationLag is the largest value of a lag metric for one cluster member.
type replicationLag struct {
	metric string
	value  float64
}

// A nodePair identifies the network path from one node to another.
type nodePair struct{ from, to string }

// A networkPathSummary summarises the results of the network checks for one path.
type networkPathSummary struct {
	worstStatus     checks.Status
	rttSeconds      float64  // 0 if the round trip was not measured
	lossRatio       float64  // 1 if no packet came back
	failureMessages []string // the message of each failure on the path
	failedCheck     string   // the last check that failed on the path, such as "port" for the check network.port
}

// The metrics that the HTML report shades by their size.
const (
	clockOffsetMetric = "clock_offset_seconds"
	rttMetric         = "network_rtt_seconds"
)

// A nodeMetricColumn is a column of the table of nodes. It shows each node's worst value of one metric.
type nodeMetricColumn struct {
	Title   string
	metric  string
	isWorse func(a, b float64) bool
}

var nodeMetricColumns = []nodeMetricColumn{
	{"Clock", clockOffsetMetric, func(a, b float64) bool { return math.Abs(a) > math.Abs(b) }},
	{"Free space", "storage_free_ratio", func(a, b float64) bool { return a < b }},
	{"Certificate or chain", "certificate_remaining_seconds", func(a, b float64) bool { return a < b }},
	{"Deferred mail", "mail_deferred_messages", func(a, b float64) bool { return a > b }},
}

func newNodeAndPathIndex(report Report) *nodeAndPathIndex {
	survey := &nodeAndPathIndex{
		isNode:           newNodeNameSet(report.Platform.nodeNames()),
		IsVantage:        map[string]bool{},
		worstReadings:    map[metricAndNodeKey]Result{},
		replicationLags:  map[moduleAndNodeKey]replicationLag{},
		Paths:            map[nodePair]*networkPathSummary{},
		isReachable:      map[string]bool{},
		hasCountedPasses: map[string]bool{},
	}
	for _, vantage := range report.Run.Vantages {
		survey.IsVantage[vantage.Node] = true
	}

	for _, result := range report.Findings {
		survey.addMeasurements(result)
		if result.moduleDefinition().ChecksPaths {
			survey.addPathResult(result.beforeGrouping())
		}
	}

	for pair, path := range survey.Paths {
		survey.isReachable[pair.to] = survey.isReachable[pair.to] || path.lossRatio < 1
	}
	return survey
}

// addMeasurements records the values that the result measured, such as a node's free disk space or a replication lag.
// Only the worst value of each kind is kept for each node.
func (s *nodeAndPathIndex) addMeasurements(result Result) {
	for metric, value := range result.Measured {
		showsMetric := func(gauge nodeMetricColumn) bool { return gauge.metric == metric }
		if i := slices.IndexFunc(nodeMetricColumns, showsMetric); i >= 0 {
			key := metricAndNodeKey{metric, result.Vantage}
			if worst, ok := s.worstReadings[key]; !ok || nodeMetricColumns[i].isWorse(value, worst.Measured[metric]) {
				s.worstReadings[key] = result
			}
		}

		// LDAP's metric in seconds is the distance between two changes, not a time for which a server has been behind.
		member := moduleAndNodeKey{result.Subject(), result.Target}
		if strings.HasSuffix(metric, "_lag_bytes") && value > s.replicationLags[member].value {
			s.replicationLags[member] = replicationLag{metric, value}
		}
	}
}

// addPathResult records a result about the network path from the probing node to the node that its target names.
func (s *nodeAndPathIndex) addPathResult(result Result) {
	if result.Passes > 0 {
		s.hasCountedPasses[result.Vantage] = true
		return
	}

	destinations := s.isNode.namedIn(result.Target)
	if destinations == nil || result.Vantage == "" || result.Vantage == destinations[0] || result.Status == checks.Skip {
		return
	}

	pair := nodePair{result.Vantage, destinations[0]}
	if s.Paths[pair] == nil {
		s.Paths[pair] = &networkPathSummary{worstStatus: checks.Pass}
	}
	s.Paths[pair].add(result)
}

func (p *networkPathSummary) add(result Result) {
	if judged.Severity(result.Status) > judged.Severity(p.worstStatus) {
		p.worstStatus = result.Status
	}
	p.rttSeconds = max(p.rttSeconds, result.Measured[rttMetric])
	p.lossRatio = max(p.lossRatio, result.Measured["network_loss_ratio"])

	if result.Status == checks.Fail {
		p.failureMessages = append(p.failureMessages, result.Message)
		_, p.failedCheck, _ = strings.Cut(result.Check, ".")
	}
}

// pathBetween returns the state of the path from one node to another, or nil if it was not checked.
func (s *nodeAndPathIndex) pathBetween(from, to string) *networkPathSummary {
	path := s.Paths[nodePair{from, to}]
	if path == nil && from != to && s.hasCountedPasses[from] {
		return &networkPathSummary{worstStatus: checks.Pass}
	}
	return path
}

// hasFailingPath reports whether a check fails on the path from a node to any of the given nodes.
func (s *nodeAndPathIndex) hasFailingPath(from Node, nodes []Node) bool {
	return slices.ContainsFunc(nodes, func(to Node) bool {
		path := s.pathBetween(from.Name, to.Name)
		return path != nil && path.worstStatus == checks.Fail
	})
}

// isPathBroken reports whether a check fails on the network path between two nodes, although the destination is up. If
// no node at all reaches the destination, the destination is at fault and the path does not count as broken.
func (s *nodeAndPathIndex) isPathBroken(pair nodePair) bool {
	path := s.Paths[pair]
	return path != nil && len(path.failureMessages) > 0 && s.isReachable[pair.to]
}

// nodesAtFault returns the nodes that have the result's problem.
// A node that merely reports a problem of a cluster, a bucket or a DNS zone is not among them.
func (r Result) nodesAtFault(all nodeNameSet) []string {
	switch {
	case r.isAboutProbingNode():
		return []string{r.Vantage}
	case r.moduleDefinition().BlamesNoNode:
		return nil
	}
	if nodes := all.namedIn(r.Target); nodes != nil {
		return nodes
	}

	// A node is at fault only if both the message and the remedy name it. The message alone is not enough, because it
	// also names the nodes that merely saw the problem. The remedy alone is not enough, because it may run on any
	// cluster member that has the tools.
	var nodes []string
	for _, step := range r.Steps {
		if slices.Contains(all.namedIn(r.Message), step.Node) {
			nodes = append(nodes, step.Node)
		}
	}
	return nodes
}

// nodesAffected returns the nodes that suffer from the result's problem.
// For a broken network path, that is the node that tried to connect.
func (s *nodeAndPathIndex) nodesAffected(result Result) []string {
	if !result.moduleDefinition().ChecksPaths || result.isAboutProbingNode() {
		return result.nodesAtFault(s.isNode)
	}

	destinations := s.isNode.namedIn(result.Target)
	if destinations != nil && s.isPathBroken(nodePair{result.Vantage, destinations[0]}) {
		return []string{result.Vantage}
	}
	return nil
}
