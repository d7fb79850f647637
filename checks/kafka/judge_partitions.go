package kafka

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// partitionProblemFormats holds, for each kind of partition problem, the format string of the message that states how
// many partitions have it.
var partitionProblemFormats = []string{
	partitionUnderReplicated: "%s out-of-sync replicas",
	partitionUnwritable:      "%s too few in-sync replicas to accept writes",
	partitionLeaderless:      "%s no working leader",
}

// judgePartitions checks that every partition has a leader and all of its replicas in sync.
func (c clusterState) judgePartitions() checks.Finding {
	unhealthy := xslices.Filter(c.partitions, func(p partitionState) bool { return p.health() != partitionHealthy })
	withOfflineDirs := xslices.Filter(c.responding, func(b brokerState) bool { return len(b.OfflineLogDirs) > 0 })
	moving := xslices.Filter(c.partitions, func(p partitionState) bool { return p.isMoving })
	maybeMoving := xslices.Filter(c.partitions, func(p partitionState) bool { return p.mayBeMoving })
	unconfirmed := c.unconfirmedReplicaHolders(c.partitions)

	switch {
	case len(unhealthy) > 0:
		return addOfflineLogDirs(c.reportUnhealthyPartitions(unhealthy), withOfflineDirs)
	case len(withOfflineDirs) > 0:
		finding := partitionsCheck.Fail(c, clusterTarget,
			"Kafka log directories are offline on %s", english.List(cluster.NodeNames(withOfflineDirs)))
		return addOfflineLogDirs(finding, withOfflineDirs)
	case len(maybeMoving) > 0:
		return partitionsCheck.Warn(c, clusterTarget,
			"an extra Kafka replica is out of sync in %s, probably because of a reassignment",
			checks.CountOf(len(maybeMoving), "partition")).
			Got("%s", formatTopicCounts(maybeMoving)).
			WithRemedy(checks.Fixf("On a broker, check whether a reassignment is in progress.").Inspect("%s", listReassignmentsCommand(c.toolAddress())))
	case !c.listsAllTopics():
		return c.unknownWithHiddenTopics(partitionsCheck)
	case c.hasStaleMetadata():
		return c.unknownWithStaleMetadata(partitionsCheck)
	case len(unconfirmed) > 0:
		return c.unknownWithUnconfirmedReplicas(partitionsCheck, unconfirmed)
	case len(c.partitions) == 0:
		return partitionsCheck.Pass(c, clusterTarget, "Kafka has no partitions yet")
	case len(moving) > 0:
		return partitionsCheck.Pass(c, clusterTarget,
			"every Kafka partition has a leader, and all existing replicas are in sync (%s being moved)",
			checks.CountOf(len(moving), "partition")).
			Got("%s", formatTopicCounts(moving))
	}
	return partitionsCheck.Pass(c, clusterTarget,
		"every Kafka partition has a leader, and all replicas are in sync (%s checked)",
		checks.CountOf(len(c.partitions), "partition"))
}

// partitionsHave returns the start of a clause about n partitions, such as "2 of 18 Kafka partitions have".
func (c clusterState) partitionsHave(n int) checks.Amount {
	if len(c.partitions) == 1 {
		return "Kafka's only partition has"
	}
	return checks.Amount(fmt.Sprintf("%d of %d Kafka partitions %s", n, len(c.partitions), english.ByCount(n, "has", "have")))
}

// reportUnhealthyPartitions returns the failure that counts the partitions in the worst condition.
// Its evidence counts those in the other unhealthy conditions.
func (c clusterState) reportUnhealthyPartitions(unhealthy []partitionState) checks.Finding {
	var problems []checks.Text
	for health := partitionLeaderless; health > partitionHealthy; health-- {
		affected := xslices.Filter(unhealthy, func(p partitionState) bool { return p.health() == health })
		if len(affected) > 0 {
			problems = append(problems, checks.Textf(partitionProblemFormats[health], c.partitionsHave(len(affected))))
		}
	}
	finding := partitionsCheck.Fail(c, clusterTarget, "%s", problems[0]).
		Got("%s", formatTopicCounts(unhealthy)).
		Want("every replica in sync")
	if len(problems) > 1 {
		finding = finding.WithEvidence("also", "%s", checks.TextLines(problems[1:]))
	}

	// An unwritable transaction log does not count as an outage here, because the check kafka.transactions reports it.
	isOutage := slices.ContainsFunc(unhealthy, func(p partitionState) bool {
		return p.health() == partitionLeaderless || p.health() == partitionUnwritable && p.topic != transactionLogTopic
	})
	if isOutage {
		finding = headline.Mark(c.asOutageIfCertain(finding), "Kafka refuses some writes", "Kafka takes all writes again")
	}

	finding = c.addOutOfSyncBrokers(finding, unhealthy)
	return c.addPartitionCauses(finding, unhealthy)
}

// addOutOfSyncBrokers adds to the finding the brokers that hold out-of-sync replicas of the unhealthy partitions, and a
// remedy for each broker. If a partition's leader advertises a wrong address, its followers cannot fetch from it, so
// the finding names the leader instead of the followers.
func (c clusterState) addOutOfSyncBrokers(finding checks.Finding, unhealthy []partitionState) checks.Finding {
	wrongEndpoints := c.wrongEndpointFailures()

	var unreachableLeaders []string
	var remedy checks.Remedy
	outOfSyncCount := map[string]int{}
	for _, partition := range unhealthy {
		failure, leaderUnreachable := wrongEndpoints[partition.leaderNode]
		if !leaderUnreachable {
			for _, node := range partition.outOfSyncNodes() {
				outOfSyncCount[node]++
			}
		} else if !slices.Contains(unreachableLeaders, partition.leaderNode) {
			unreachableLeaders = append(unreachableLeaders, partition.leaderNode)
			remedy = remedy.Then(failure.Remedy)
		}
	}
	if len(unreachableLeaders) > 0 {
		finding = finding.
			WithEvidence("led by", "%s, which the other brokers cannot reach", strings.Join(unreachableLeaders, ", ")).
			WithRemedy(remedy)
	}

	var counts []checks.Text
	for _, node := range slices.Sorted(maps.Keys(outOfSyncCount)) {
		counts = append(counts, checks.Textf("%s (%s)", node, checks.CountOf(outOfSyncCount[node], "partition")))
		// A replica on an unknown broker has a name such as "broker 7", which is no node to run commands on.
		if showStatus := showStatusRemedy(node); !showStatus.IsRefused() {
			remedy = remedy.Then(showStatus)
		}
	}

	// One full disk explains the finding only if no other broker is affected.
	if len(counts) == 1 && len(unreachableLeaders) == 0 {
		for _, broker := range brokersOnNodes(c.Members, slices.Collect(maps.Keys(outOfSyncCount))) {
			finding = finding.CausedBy(dataDiskRef(broker.Node()))
		}
	}
	if len(counts) > 0 {
		finding = finding.WithEvidence("missing from Isr", "%s", checks.JoinTexts(counts, ", ")).WithRemedy(remedy)
	}
	return finding
}

// addPartitionCauses returns the finding with its causes added: the brokers that are down, and the partition leaders
// that advertise a wrong address. If these do not explain every unhealthy partition, it returns the finding unchanged.
func (c clusterState) addPartitionCauses(finding checks.Finding, unhealthy []partitionState) checks.Finding {
	// The other brokers may still list one as alive that has just stopped responding.
	lostNodes := cluster.NodeNames(slices.Concat(c.lost, xslices.Filter(c.Members, func(b brokerState) bool {
		return b.isDown() && !c.isOutOfReach(b)
	})))
	for _, endpoint := range c.fenced {
		if !c.isMember(c.nodeName(endpoint.ID)) {
			lostNodes = append(lostNodes, c.nodeName(endpoint.ID))
		}
	}
	wrongEndpoints := c.wrongEndpointFailures()

	var lostReplicas, unreachableLeaders []string
	for _, partition := range unhealthy {
		if _, ok := wrongEndpoints[partition.leaderNode]; ok {
			unreachableLeaders = append(unreachableLeaders, partition.leaderNode)
			continue
		}

		outOfSync := partition.outOfSyncNodes()
		lost := xslices.Filter(outOfSync, func(node string) bool { return slices.Contains(lostNodes, node) })
		// A replica on a running broker should keep up as long as some live replica is in sync. If it lags anyway, the
		// brokers that are down are not the whole cause of this partition's problem.
		liveReplicaLags := len(lost) < len(outOfSync) && len(partition.liveISR) > 0
		if len(lost) == 0 || liveReplicaLags {
			return finding
		}
		lostReplicas = append(lostReplicas, lost...)
	}

	finding = cluster.CausedByMembers(finding, advertisedAddressCheck, brokersOnNodes(c.responding, unreachableLeaders))
	for _, node := range xslices.SortedUnique(lostReplicas) {
		finding = finding.CausedBy(brokersCheck.Ref(node))
	}
	return finding
}

// addOfflineLogDirs returns the finding with the offline log directories of the brokers, and a remedy that inspects
// them.
func addOfflineLogDirs(finding checks.Finding, brokers []brokerState) checks.Finding {
	if len(brokers) == 0 {
		return finding
	}

	for _, broker := range brokers {
		finding = finding.CausedBy(dataDiskRef(broker.Node()))
	}

	lines := xslices.Map(brokers, func(b brokerState) string {
		return b.Node() + ": " + strings.Join(b.OfflineLogDirs, ", ")
	})
	remedy := checks.Fixf("Check the disk of each offline log directory, and read the broker's log.")
	commands := shell.Commandf("%s\ndf -h %s\n%s", showPropertiesCommand("log.dirs"), kafkaDataDir, showJournalCommand)
	return finding.
		WithEvidence("offline log directories", "%s", strings.Join(lines, "; ")).
		WithRemedy(cluster.RunOnMembers(remedy, brokers, commands).AsReadOnly())
}

// formatTopicCounts returns the topics of the partitions with the number of partitions in each: "mail (3)".
func formatTopicCounts(partitions []partitionState) checks.Text {
	const maxTopics = 5

	countByTopic := map[string]int{}
	for _, partition := range partitions {
		countByTopic[partition.topic]++
	}
	texts := xslices.Map(slices.Sorted(maps.Keys(countByTopic)), func(topic string) checks.Text {
		return checks.Textf("%s of the topic %s", checks.CountOf(countByTopic[topic], "partition"), topic)
	})

	if len(texts) > maxTopics {
		texts = append(texts[:maxTopics], checks.Textf("and %s", checks.CountOf(len(texts)-maxTopics, "more topic")))
	}
	return checks.JoinTexts(texts, ", ")
}

// judgeReplicationFactor checks that every partition has enough replicas, whether or not they are in sync.
func (c clusterState) judgeReplicationFactor() checks.Finding {
	if !c.knowsAllBrokers() && len(c.nodeByID) == 1 {
		return c.unknownWithoutInventory(replicationFactorCheck)
	}
	if c.knowsAllBrokers() && len(c.Members) == 1 {
		return replicationFactorCheck.Skip(c, clusterTarget, "there is only one broker, so topics cannot be replicated")
	}

	unreplicated := xslices.Filter(c.partitions, func(p partitionState) bool {
		return len(p.replicaNodes) < carbonioReplicationFactor
	})
	if len(unreplicated) > 0 {
		remedy := c.addReplicasRemedy(unreplicated)
		if slices.ContainsFunc(unreplicated, func(p partitionState) bool { return p.isMoving }) {
			remedy = checks.Fixf("Wait for the running reassignment to finish, and check again.").
				InspectOn(c.responding[0].Node(), "%s", listReassignmentsCommand(c.toolAddress()))
		}

		return replicationFactorCheck.Fail(c, clusterTarget,
			"%s just one replica instead of two", c.partitionsHave(len(unreplicated))).
			Got("%s", formatTopicCounts(unreplicated)).
			Want("%d copies", carbonioReplicationFactor).
			WithRemedy(remedy)
	}

	for _, broker := range c.responding {
		for _, key := range []string{defaultReplicationConfigKey, transactionReplicationConfigKey} {
			factor, err := strconv.Atoi(broker.TopicDefaults[key])
			if err != nil || factor >= carbonioReplicationFactor {
				continue
			}
			finding := replicationFactorCheck.Warn(c, clusterTarget, "new Kafka topics will have only one replica").
				Got("%s=%d on %s", key, factor, broker.Node()).
				Want("%s=%d", key, carbonioReplicationFactor).
				WithRemedy(raiseDefaultReplicationRemedy(broker.Node(), key))
			return headline.Mark(finding, "new Kafka topics get only one copy", "new Kafka topics get two copies")
		}
	}

	if !c.listsAllTopics() {
		return c.unknownWithHiddenTopics(replicationFactorCheck)
	}
	return replicationFactorCheck.Pass(c, clusterTarget,
		"every Kafka partition has at least %d replicas (%s checked)",
		carbonioReplicationFactor, checks.CountOf(len(c.partitions), "partition"))
}

// judgeTransactionLog checks that every partition of the transaction log can be written.
func (c clusterState) judgeTransactionLog() checks.Finding {
	logPartitions := xslices.Filter(c.partitions, func(p partitionState) bool { return p.topic == transactionLogTopic })
	if len(logPartitions) == 0 {
		if !c.listsAllTopics() {
			return c.unknownWithHiddenTopics(transactionLogCheck)
		}
		return transactionLogCheck.Pass(c, clusterTarget, "there have been no Kafka transactions yet")
	}

	minISR := logPartitions[0].minISR
	if minISR == 0 {
		return transactionLogCheck.Unknown(c, clusterTarget,
			"could not check how many in-sync replicas the transaction log requires")
	}

	unwritable := xslices.Filter(logPartitions, func(p partitionState) bool { return p.health() >= partitionUnwritable })
	if len(unwritable) > 0 {
		finding := transactionLogCheck.Fail(c, clusterTarget,
			"Kafka cannot commit transactions on %d of %s",
			len(unwritable), checks.CountOf(len(logPartitions), "transaction log partition")).
			Got("fewer than %s in sync", checks.CountOf(minISR, "replica")).
			Want("at least %d in sync", minISR)
		finding = c.addOutOfSyncBrokers(finding, unwritable)
		return c.addPartitionCauses(c.asOutageIfCertain(finding), unwritable)
	}
	if c.hasStaleMetadata() {
		return c.unknownWithStaleMetadata(transactionLogCheck)
	}
	if unconfirmed := c.unconfirmedReplicaHolders(logPartitions); len(unconfirmed) > 0 {
		return c.unknownWithUnconfirmedReplicas(transactionLogCheck, unconfirmed)
	}

	smallestISR := slices.Min(xslices.Map(logPartitions, func(p partitionState) int { return len(p.liveISR) }))
	if smallestISR == minISR {
		return transactionLogCheck.Pass(c, clusterTarget,
			"Kafka transactions are working, but some will fail if a broker goes down (%d of %d replicas must be in sync)",
			minISR, len(logPartitions[0].replicaNodes))
	}
	return transactionLogCheck.Pass(c, clusterTarget,
		"Kafka transactions can be committed, even after the loss of %s", checks.CountOf(smallestISR-minISR, "broker"))
}
