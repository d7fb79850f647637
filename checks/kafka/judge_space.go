package kafka

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
)

// minFreeBytes is the free space below which a broker's disk counts as full. Kafka needs 20 MiB for the two index files
// of each new segment.
const minFreeBytes = 20 << 20

// judgeSpace checks that the fullest log directory of a broker has free space.
func (c clusterState) judgeSpace(broker brokerState) checks.Finding {
	node := broker.Node()
	switch {
	case !broker.hasResponded() && broker.ProbeError().Code == checks.CodeInterrupted:
		return spaceCheck.UnknownFromProbe(broker, node)
	case !broker.hasResponded() && broker.runsKafka():
		return spaceCheck.Skip(broker, node, "the broker on %s %s, so its free disk space is unknown", node, broker.describeProblem())
	case !broker.hasResponded():
		return spaceCheck.Skip(broker, node, "the broker on %s did not respond, so its free disk space is unknown", node)
	case len(broker.LogDirSpace) == 0:
		return spaceCheck.Skip(broker, node,
			"the free disk space of the broker on %s is unknown, because reading it requires Kafka 3.3 or later and the necessary permission", node)
	}

	fullest := slices.MinFunc(broker.LogDirSpace, func(a, b logDirSpace) int {
		return cmp.Compare(a.freePercent(), b.freePercent())
	})
	minFreePercent := spaceFreeSetting.Value(c.scope)
	free := checks.Textf("%s%% (%s GiB)",
		checks.Amount(checks.FormatNumber(fullest.freePercent(), 2)),
		checks.Amount(checks.FormatNumber(float64(fullest.FreeBytes)/(1<<30), 3)))

	var finding checks.Finding
	switch {
	case fullest.FreeBytes < minFreeBytes:
		finding = spaceCheck.Fail(broker, node, "the Kafka disk on %s is full", node).CausedBy(dataDiskRef(node))
	case fullest.freePercent() < minFreePercent:
		finding = spaceCheck.Warn(broker, node,
			"the Kafka disk on %s has %s free, but at least %g%% is expected", node, free, minFreePercent)
	default:
		return spaceCheck.Pass(broker, node, "the Kafka disk on %s has %s free", node, free)
	}

	return finding.
		Got("%s free in %s", free, fullest.Path).
		Want("%g%% free", minFreePercent).
		WithRemedy(spaceCheck.Remedy.OnNode(node))
}

func (s logDirSpace) freePercent() float64 {
	return 100 * float64(s.FreeBytes) / float64(max(s.TotalBytes, 1))
}

// dataDiskRef returns a reference to the failure of a full or dead disk that holds Kafka's data on the node.
func dataDiskRef(node string) checks.FindingRef { return checks.DataDiskRef(checks.KafkaData, node) }
