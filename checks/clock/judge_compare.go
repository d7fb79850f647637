package clock

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// combinedProvenance returns the record of the probe results on which a comparison of the nodes rests.
// The record counts as complete even if some nodes returned no data.
func combinedProvenance(nodes []nodeClock) checks.Provenance {
	var bases []checks.Provenance
	for _, node := range nodes {
		bases = append(bases, node.basis, checks.Combine(node.servers...))
	}
	return checks.Combine(bases...).AcceptPartial().PlatformWide()
}

// compareClocks compares the nodes' clocks with each other. Two groups of nodes that share no time server cannot be
// compared. In that case it warns if no node of some group has more than one trusted time server, because a wrong time
// on such a server would go unnoticed.
func (l offsetLimits) compareClocks(nodes []nodeClock) []checks.Finding {
	spreadFindings := l.judgeSpreadBetweenNodes(nodes)
	groups := groupByTimeSource(nodes)
	if len(groups) < 2 || len(spreadFindings) > 0 && spreadFindings[0].Status != checks.Pass {
		return spreadFindings
	}

	hasSeveralServers := func(node nodeClock) bool { return len(node.trusted) > 1 }
	if xslices.All(groups, func(group []nodeClock) bool { return slices.ContainsFunc(group, hasSeveralServers) }) {
		return spreadFindings
	}

	var lines checks.TextLines
	for _, group := range groups {
		servers := strings.Join(cluster.NodeNames(group[0].trusted), ", ")
		members := checks.TruncateErrorDetail(strings.Join(cluster.NodeNames(group), ", "))
		lines = append(lines, checks.Textf("%s used by %s", servers, members))
	}

	finding := offsetCheck.Warn(combinedProvenance(nodes), allNodesTargetName,
		"the clocks cannot be compared because %d groups of nodes have no time server in common", len(groups)).
		Got("%s", lines).
		Want("a time server that all nodes use").
		WithRemedy(checks.Fixf("Configure the same time servers on every node, preferably three or more."))
	return []checks.Finding{finding}
}

// sharesTimeSource reports whether two nodes trust the same time server, or one node is the other's time server.
func (n nodeClock) sharesTimeSource(other nodeClock) bool {
	sharesServer := slices.ContainsFunc(n.trusted, func(server timeServerResult) bool {
		return slices.ContainsFunc(other.trusted, server.isSameServer)
	})
	return sharesServer || n.isTimeServerOf(other) || other.isTimeServerOf(n)
}

// groupByTimeSource returns the groups of nodes that share a time source, directly or through other nodes.
// Nodes without a trusted server are left out.
func groupByTimeSource(nodes []nodeClock) [][]nodeClock {
	remaining := xslices.Filter(nodes, func(node nodeClock) bool { return len(node.trusted) > 0 })

	var groups [][]nodeClock
	for len(remaining) > 0 {
		group := []nodeClock{remaining[0]}
		remaining = remaining[1:]
		for i := 0; i < len(group); i++ {
			group = append(group, xslices.Filter(remaining, group[i].sharesTimeSource)...)
			remaining = slices.DeleteFunc(remaining, group[i].sharesTimeSource)
		}
		groups = append(groups, group)
	}
	return groups
}

// judgeSpreadBetweenNodes judges how far apart the nodes' clocks are, as measured by the time server that most nodes
// reached. The spread is correct even if that server's time is wrong.
func (l offsetLimits) judgeSpreadBetweenNodes(nodes []nodeClock) []checks.Finding {
	server, offsets := offsetsFromCommonServer(nodes)
	if len(offsets) < 2 {
		return nil
	}

	fastest, slowest := offsets[0], offsets[len(offsets)-1]
	spread := slowest.offset - fastest.offset
	minSpread := spread - fastest.uncertainty - slowest.uncertainty

	farthest := nodeFarthestFromMedian(offsets)
	summary := checks.Textf("up to %v apart according to %s, and %s is the furthest off",
		roundDuration(spread), server, farthest)
	extremes := checks.Textf("%s running %s, and %s running %s", fastest.node, formatOffset(fastest.offset), slowest.node,
		formatOffset(slowest.offset))

	var remedy checks.Remedy
	for _, node := range nodes {
		if node.name == farthest {
			// The clock agrees with the node's own time servers, but not with the other nodes.
			node.hasConfirmedTime = false
			remedy = node.stepClockRemedy().OnNode(node.name)
		}
	}

	notCompared := xslices.Filter(nodes, func(node nodeClock) bool {
		return !slices.ContainsFunc(offsets, func(measured nodeOffset) bool { return measured.node == node.name })
	})
	unknown := cluster.NodeNames(xslices.Filter(notCompared, func(node nodeClock) bool { return node.offsetUnknown }))

	basis := combinedProvenance(nodes)
	var finding checks.Finding
	switch {
	case minSpread > l.fail:
		finding = offsetCheck.Fail(basis, allNodesTargetName, "the nodes' clocks are %s", summary).
			Got("%s", extremes).
			Want("within %s", l.fail).
			WithRemedy(remedy)
	case minSpread > l.warn:
		finding = offsetCheck.Warn(basis, allNodesTargetName, "the nodes' clocks are %s", summary).
			Got("%s", extremes).
			Want("within %s", l.warn).
			WithRemedy(remedy)
	case spread > l.warn:
		finding = offsetCheck.Unknown(basis, allNodesTargetName,
			"the nodes' clocks cannot be compared because %s responded too slowly", server)
	case len(unknown) > 0:
		finding = offsetCheck.Unknown(basis, allNodesTargetName,
			"the clocks of %d nodes are within %v of each other according to %s, but the time on %s is unknown",
			len(offsets), max(roundDuration(spread), smallestShownOffset), server, english.List(unknown))
		if len(unknown) == 1 {
			finding = finding.CausedBy(timeSourcesCheck.Ref(unknown[0]))
		}
	default:
		finding = offsetCheck.Pass(basis, allNodesTargetName,
			"the clocks of %d nodes are within %v of each other according to %s",
			len(offsets), max(roundDuration(spread), smallestShownOffset), server)
		if len(notCompared) > 0 {
			names := checks.TruncateErrorDetail(strings.Join(cluster.NodeNames(notCompared), ", "))
			finding = finding.WithEvidence("not compared", "%s (different time sources)", names)
		}
	}
	return []checks.Finding{finding}
}

// A nodeOffset is one node's clock offset from a time server.
type nodeOffset struct {
	node   string
	offset time.Duration
	// uncertainty is half the round-trip time of the measurement.
	uncertainty time.Duration
}

// nodeFarthestFromMedian returns the name of the node whose offset is farthest from the median. The offsets must be
// sorted.
func nodeFarthestFromMedian(offsets []nodeOffset) string {
	first, last := offsets[0], offsets[len(offsets)-1]
	median := offsets[len(offsets)/2].offset
	if last.offset-median > median-first.offset {
		return last.node
	}
	return first.node
}

// offsetsFromCommonServer returns the time server that is usable on the most nodes, and those nodes' offsets in
// ascending order. If several servers qualify, it takes the first by name.
func offsetsFromCommonServer(nodes []nodeClock) (string, []nodeOffset) {
	byServer := map[string][]nodeOffset{}
	for _, node := range nodes {
		for _, server := range xslices.Filter(node.servers, timeServerResult.isUsable) {
			measured := nodeOffset{node: node.name, offset: server.Best.Offset, uncertainty: server.Best.Delay / 2}
			byServer[server.Node()] = append(byServer[server.Node()], measured)
		}
	}

	var common string
	for _, name := range slices.Sorted(maps.Keys(byServer)) {
		if len(byServer[name]) > len(byServer[common]) {
			common = name
		}
	}

	offsets := byServer[common]
	slices.SortStableFunc(offsets, func(a, b nodeOffset) int {
		return cmp.Or(cmp.Compare(a.offset, b.offset), cmp.Compare(a.node, b.node))
	})
	return common, offsets
}
